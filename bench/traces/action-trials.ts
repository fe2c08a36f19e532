/** Lists the scripts in test/lab/actions, and records and reads their traces. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { execa } from 'execa';
import { runPhase } from '../faults/incident.ts';
import type { Rig } from '../faults/rig.ts';
import { decodeTrace, encodeTrace } from './codec.ts';
import { compress, decompress } from './files.ts';
import type { Entry } from './format.ts';
import { liveResults, replayedResults } from './replay-actions.ts';

const TEST_FOLDER = join(import.meta.dirname, '../../test');

export type ActionTrial = {
  readonly name: string;
  readonly file: string;
  readonly hosts: number;
  /** The arguments of plasmatop. */
  readonly command: readonly string[];
  /** The right outcome of each step. */
  readonly outcomes: readonly string[];
};

export const actionTrials = (): readonly ActionTrial[] =>
  globSync(join(TEST_FOLDER, 'lab/actions/*.sh'))
    .toSorted()
    .map((file) => {
      const text = readFileSync(file, 'utf8');
      const wordsOf = (key: string) => new RegExp(`^# ${key}: (.+)`, 'mu').exec(text)?.[1]?.split(' ') ?? [];
      const [hosts = 1] = wordsOf('Hosts').map(Number);
      return {
        name: basename(file, '.sh'),
        file,
        hosts,
        command: wordsOf('Command'),
        outcomes: wordsOf('Outcomes'),
      };
    });

export const actionTraceFile = (name: string): string =>
  join(TEST_FOLDER, `fixtures/actions/${name}.jsonl.br`);

export const readActionTrace = (name: string): readonly Entry[] =>
  decodeTrace(decompress(readFileSync(actionTraceFile(name)))).entries;

export const outcomesOf = (results: readonly string[]): readonly string[] =>
  results.map((result) => result.slice(0, result.indexOf(':')));

/** Runs the action, and stores its trace. Rejects if the live outcomes are wrong, or if the replay has other results. */
export const recordAction = async (rig: Rig, trial: ActionTrial, traceFile: string): Promise<void> => {
  await runPhase(rig, trial.file, 'prepare');
  await runPhase(rig, trial.file, 'stage');
  const {
    command: [program = '', ...args],
    env,
  } = rig.operator;
  const options = { env, reject: false, all: true, stdin: 'ignore', cancelSignal: rig.signal } as const;
  const { all: output } = await execa(program, [...args, ...trial.command], options);
  const text = encodeTrace(readFileSync(traceFile, 'utf8').split('\n').slice(0, -1), {
    attempts: [],
    load: 0,
  });
  const { entries } = decodeTrace(text);
  const [live, replayed] = [liveResults(entries), await replayedResults(entries)];
  if (!isDeepStrictEqual(outcomesOf(live), trial.outcomes))
    throw new Error(`the outcome is wrong:\n${output}`);
  if (!isDeepStrictEqual(replayed, live))
    throw new Error(`the replay has "${replayed}" instead of "${live}"`);
  writeFileSync(actionTraceFile(trial.name), compress(text));
};
