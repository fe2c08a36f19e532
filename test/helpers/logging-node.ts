/**
 * A node with one web server, whose logs are written in virtual time. The collector's commands run in a real shell,
 * without root, on a temporary folder in place of `/`. Only `systemctl`, `journalctl` and the clock are replaced.
 */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { INTERVAL_MS } from '../../src/analyse/request-series.ts';
import { trafficText } from '../../src/diagnose/signals/requests.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { remoteCommand } from '../../src/model/text/shell-quote.ts';
import type { BlindSpotReason } from '../../src/observe/collect/blind-spots.ts';
import { shellOn } from '../../src/observe/collect/shell.ts';
import { logFilesCollector } from '../../src/observe/files/log-files-collector.ts';
import { topologyFromYaml } from '../unit/diagnose/shop.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  START_MS,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../unit/diagnose/world.ts';
import { collectorOn } from './collector.ts';

const NOBODY = 65_534;
const JOURNALCTL = `#!/bin/sh
awk -v "from=\${8#@}" -v "until=\${10#@}" '$1 > from + 0 && $1 <= until + 0' ROOT/journal | tac
`;

/** A time as the common log format has it, in UTC. */
export const commonLogTime = (atMs: number): string => {
  const [, day, month, year, time] = new Date(atMs).toUTCString().split(' ');
  return `${day}/${month}/${year}:${time} +0000`;
};

/** A line of the combined format. */
export const combinedLogLine = (
  atMs: number,
  path: string,
  status: number,
  agent = 'Mozilla/5.0 (X11)',
): string => `203.0.113.9 - - [${commonLogTime(atMs)}] "GET ${path} HTTP/1.1" ${status} 512 "-" "${agent}"\n`;

type Setup = {
  /** The unit's `ExecStart`. `ROOT` stands for the folder, here and in the files. */
  readonly command: string;
  readonly files?: Readonly<Record<string, string>>;
  /** More lines for the service in the topology. */
  readonly service?: string;
};

/** nginx with these directives in its only `server` block, and those before the block. */
export const nginxWith = (inServer: string, inHttp = ''): Setup => ({
  command: '/usr/sbin/nginx -c ROOT/nginx.conf',
  files: {
    '/nginx.conf': `http { ${inHttp}\n server { listen 80; ${inServer}\n location / { proxy_pass http://app; } } }`,
  },
});

/** The unit is named nginx.service whatever it runs, so that it owns /var/log/nginx. */
export const loggingNode = ({ command, files = {}, service = '' }: Setup) => {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'plasmatop-logs-')));
  onTestFinished(() => {
    spawnSync('chmod', ['-R', 'u+rwX', root]);
    rmSync(root, { recursive: true, force: true });
  });
  chmodSync(root, 0o755);
  // `find` compares the age of a file with the real clock. Every test begins at the same point of an interval.
  let nowMs = Math.floor(Date.now() / INTERVAL_MS) * INTERVAL_MS - 1000;
  const write = (path: string, text: string, mode = 0o644): void => {
    mkdirSync(dirname(root + path), { recursive: true });
    appendFileSync(root + path, text.replaceAll('ROOT', root), { mode });
    utimesSync(root + path, nowMs / 1000, nowMs / 1000);
  };
  const execStart = `ExecStart={ path=${command.split(' ')[0]} ; argv[]=${command} ; ignore_errors=no ; pid=0 }`;
  write(
    '/bin/systemctl',
    `#!/bin/sh\nprintf '%s\\n' Id=nginx.service ActiveState=$(cat ROOT/state) '${execStart}'\n`,
    0o755,
  );
  write('/bin/journalctl', JOURNALCTL, 0o755);
  for (const [path, text] of Object.entries({
    '/journal': '',
    '/state': 'active',
    '/var/log/wtmp': '',
    ...files,
  }))
    write(path, text);

  const runLine = async (line: string) => {
    // The programs that read a configuration name default paths, which must stay as they are.
    const relocatedLine = line.includes('MainPID')
      ? line
      : line.replaceAll(/(?<= )\/(?:var\/log|etc|srv)\b/gu, `${root}$&`);
    const result = spawnSync(
      '/bin/sh',
      ['-c', relocatedLine.replace('date +%s.%N', `echo ${(nowMs / 1000).toFixed(3)}`)],
      {
        env: { PATH: `${root}/bin:/usr/bin:/bin`, SSH_CLIENT: '192.0.2.1 50000 22' },
        encoding: 'utf8',
        cwd: root,
        ...(process.getuid?.() === 0 && { uid: NOBODY, gid: NOBODY }),
      },
    );
    const stdout = result.stdout.replaceAll(root, '');
    const stderr = result.stderr.replaceAll(root, '');
    return { ok: true, exitCode: result.status, stdout, stderr, truncated: false };
  };
  let blindSpots: BlindSpotReason[] = [];
  const sshState = { state: 'up', sinceMs: START_MS };
  const connection = {
    runLine,
    run: (argv: string[]) => runLine(remoteCommand(argv)),
    state: () => sshState,
  };
  const shell = shellOn(connection as never, {}, (found) => blindSpots.push(...found));
  const topology = topologyFromYaml(`
name: site
services:
  - name: nginx
    unit: nginx.service
    checks: [{ id: port, kind: tcp, port: 80 }]
    ${service}
`);
  const units = [makeUnit('nginx')];
  const snapshot = { atMs: nowMs, units };
  const clock = { ...systemClock, now: () => nowMs, monotonic: () => nowMs };
  const collect = collectorOn(
    logFilesCollector,
    {},
    { shell, topology, clock, units: ['nginx.service'], snapshot },
  );
  const healthy = withObservations(
    withSnapshot(afterPolls(worldWithNodes(1, ['nginx'], topology), 8), 'node01', units),
    [{ kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } }],
  );

  /** Runs the collector once, and evaluates its result on a node that is otherwise healthy. */
  const read = async () => {
    blindSpots = [];
    const response = (await collect()) ?? [];
    const cluster = evaluateWorld(withObservations(healthy, [{ kind: 'traffic', node: 'node01', response }]));
    const { verdict, sentence, users, cause } = cluster.headline;
    return { verdict, sentence, users, cause, claim: trafficText(cluster), blindSpots, traffic: response[0] };
  };

  /** Lets time pass, and calls `log` once a second. */
  const pass = (seconds: number, log: (atMs: number) => void): void => {
    for (let second = 0; second < seconds; second += 1) {
      nowMs += 1000;
      log(nowMs);
    }
  };

  /** Like `pass`, while a console reads the logs. Resolves with the result of each reading. */
  const watch = async (seconds: number, log: (atMs: number) => void) => {
    const results: Awaited<ReturnType<typeof read>>[] = [];
    for (let ms = 0; ms < seconds * 1000; ms += INTERVAL_MS) {
      pass(INTERVAL_MS / 1000, log);
      results.push(await read());
    }
    return results;
  };

  /** Adds a line to the journal, as `journalctl -o short-unix` prints it. */
  const journal = (line: string): void =>
    write('/journal', `${(nowMs / 1000).toFixed(6)} node01 web[7]: ${line.trimEnd()}\n`);

  /** Changes the state that systemd reports for the unit. */
  const setState = (active: 'active' | 'inactive'): void => {
    writeFileSync(`${root}/state`, active);
    snapshot.units = [makeUnit('nginx', { active })];
  };
  return { root, write, journal, read, pass, watch, setState };
};
