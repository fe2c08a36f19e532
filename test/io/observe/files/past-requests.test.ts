/** Reads the last hour of real access logs with the machine's shell, and turns it into samples for the graphs. */

import { execFileSync } from 'node:child_process';
import { appendFileSync, statSync } from 'node:fs';
import { expect, it } from 'vitest';
import { requestSamples } from '../../../../src/app/past-requests.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { LogFile } from '../../../../src/observe/files/follow.ts';
import { readPastRequests } from '../../../../src/observe/files/past-requests.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { temporaryLogFile } from '../../../helpers/count-requests.ts';

const NOW_S = Date.UTC(2026, 0, 5, 15) / 1000;
const HOUR_S = 3600;
/** For two minutes from 14:40 on, the requests take 4 s. */
const SLOW = { fromS: NOW_S - 1200, toS: NOW_S - 1080 };

const runLine = async (line: string) => {
  const stdout = execFileSync('sh', ['-c', line], { encoding: 'utf8' });
  return { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 0 };
};
const shell = shellOn({
  runLine,
  run: (argv: string[]) => runLine(remoteCommand(argv)),
  state: () => ({ state: 'up', sinceMs: 0 }),
} as unknown as SshConnection);

const lineAt = (second: number): string => {
  const time = new Date(second * 1000).toISOString().slice(11, 19);
  const duration = second >= SLOW.fromS && second < SLOW.toS ? '4.000' : '0.020';
  return `203.0.113.9 - - [05/Jan/2026:${time} +0000] "GET /cart HTTP/1.1" 200 512 "-" "curl" rt=${duration}\n`;
};

const logFile = (fromS: number, toS: number, perSecond: number): LogFile => {
  const seconds = Array.from({ length: toS - fromS }, (_, index) => fromS + index);
  const path = temporaryLogFile(seconds.map((second) => lineAt(second).repeat(perSecond)).join(''));
  const file = { id: path, path, bytes: statSync(path).size, writtenMs: toS * 1000, zone: '+0000' };
  return {
    ...file,
    unit: 'nginx.service',
    formats: [],
    settings: [],
    isAccessLog: true,
  } as unknown as LogFile;
};

const samplesOf = async (files: readonly LogFile[]) => {
  const nowMs = NOW_S * 1000;
  const logs = await readPastRequests(
    shell,
    { logs: [{ unit: 'nginx.service', files }], nowMs },
    HOUR_S * 1000,
  );
  return requestSamples([{ service: 'nginx', logs, aheadMs: 0 }], nowMs).map(({ fromMs, figures }) => ({
    fromS: fromMs / 1000,
    ...figures.get('service:nginx'),
  }));
};

it.each([
  ['a quiet log', 2, () => [logFile(NOW_S - 2 * HOUR_S, NOW_S, 2)]],
  ['a busy log, of which only pieces are read', 40, () => [logFile(NOW_S - HOUR_S - 300, NOW_S, 40)]],
  [
    'a log that was rotated after the slowdown',
    2,
    () => [logFile(NOW_S - 600, NOW_S, 2), logFile(NOW_S - 2 * HOUR_S, NOW_S - 600, 2)],
  ],
])('finds the rate and a slowdown in %s', async (_, perSecond, files) => {
  const samples = await samplesOf(files());
  expect(samples.length).toBeGreaterThanOrEqual(119);
  const slowTimes = samples.filter(({ p95 = 0 }) => p95 > 3000).map(({ fromS }) => fromS);
  expect(slowTimes.length).toBeGreaterThanOrEqual(3);
  expect(Math.min(...slowTimes)).toBeGreaterThanOrEqual(SLOW.fromS - 60);
  expect(Math.max(...slowTimes)).toBeLessThan(SLOW.toS + 60);
  for (const { requests = 0 } of samples.slice(1, 118)) expect(requests / perSecond).toBeCloseTo(1, 0);
});

it('finds a slowdown before a flood of requests', async () => {
  const file = logFile(NOW_S - HOUR_S - 300, NOW_S - 60, 2);
  for (let second = NOW_S - 60; second < NOW_S; second += 1)
    appendFileSync(file.path, lineAt(second).repeat(500));
  const samples = await samplesOf([{ ...file, bytes: statSync(file.path).size, writtenMs: NOW_S * 1000 }]);
  const slowTimes = samples.filter(({ p95 = 0 }) => p95 > 3000).map(({ fromS }) => fromS);
  expect(slowTimes).toContain(SLOW.fromS + 30);
  expect(slowTimes.length).toBeLessThanOrEqual(6);
});

it('the time before the first line of a log has no samples', async () => {
  const samples = await samplesOf([logFile(NOW_S - 600, NOW_S, 2)]);
  expect(Math.min(...samples.map(({ fromS }) => fromS))).toBeGreaterThanOrEqual(NOW_S - 630);
});
