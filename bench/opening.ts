/**
 * `node bench/opening.ts [ROUNDS]`: times the first frame and the first verdict of a console on the demo, with a day's
 * recording and with an empty state folder. The day consists of copies of a short recording, one for every five minutes.
 */

import { cpSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { repository } from '../test/e2e/driver.ts';
import { commandOf, healthyOn, inTurn, SIZE, withConsole, withDemo } from './builds.ts';
import { addShiftedCopies } from './copy-recording.ts';
import { median, table } from './statistics.ts';

const ROUNDS = Number(process.argv[2] ?? 9);
const NODES = 3;
const FILE_MS = 300_000;
const FILES_PER_DAY = 288;

type Times = readonly [frameMs: number, verdictMs: number];

const timeOpening = (configFile: string, stateHome: string): Promise<Times> =>
  withConsole(
    [...commandOf(repository), '--config', configFile],
    { ...SIZE, env: { XDG_STATE_HOME: stateHome } },
    async (session, sinceMs) => {
      await session.until(/1 tree/u);
      const frameMs = sinceMs();
      await session.until(healthyOn(NODES));
      return [frameMs, sinceMs()];
    },
  );

const folder = mkdtempSync(join(tmpdir(), 'plasmatop-opening-'));
const rounds = await withDemo(NODES, 'steady', async (configFile) => {
  const day = join(folder, 'day');
  await timeOpening(configFile, day);
  const recordings = join(day, 'plasmatop', 'recordings');
  const shiftsMs = Array.from(
    { length: FILES_PER_DAY - 1 },
    (_, index) => (index + 1 - FILES_PER_DAY) * FILE_MS,
  );
  for (const entry of readdirSync(recordings, { withFileTypes: true }))
    if (entry.isDirectory()) addShiftedCopies(join(recordings, entry.name), shiftsMs);
  return inTurn([...Array(ROUNDS).keys()], async (round) => {
    cpSync(day, join(folder, `day${round}`), { recursive: true });
    return {
      empty: await timeOpening(configFile, join(folder, `empty${round}`)),
      recorded: await timeOpening(configFile, join(folder, `day${round}`)),
    };
  });
});
rmSync(folder, { recursive: true });

const rowAt = (what: string, index: 0 | 1) => {
  const emptyMs = median(rounds.map(({ empty }) => empty[index]));
  const recordedMs = median(rounds.map(({ recorded }) => recorded[index]));
  return { what, value: `${(recordedMs / emptyMs).toFixed(2)}× (${recordedMs.toFixed(0)} ms)` };
};
console.log(table("a day's recording against none", [rowAt('first frame', 0), rowAt('first verdict', 1)]));
