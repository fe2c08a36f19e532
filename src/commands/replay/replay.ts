/** `plasmatop replay`: the console on a recording. Nothing is asked of the nodes, and nothing can be changed. */
import { resolve } from 'node:path';
import type { LoadedConfig } from '../../config/load.ts';
import type { Config } from '../../config/types.ts';
import type { Moment } from '../../history/recording/moment.ts';
import type { Recording } from '../../history/recording/reader.ts';
import { codeOf, reasonIn } from '../../lib/error-code.ts';
import { formatProblems } from '../../model/problem.ts';
import { type CommandContext, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { configLoader } from '../load-config.ts';
import { readFrom, startOf, type Wrong } from './start-time.ts';

const MAX_SPEED = 1000;

/** The operator's own settings for the screen, with the cluster of the recording. */
const configOf = (own: Config, { topology, inventory }: Moment): Config => {
  const { prometheus: _, isFleet: _isFleet, isUndescribed: _isUndescribed, ...config } = own;
  return {
    ...config,
    ...{ topology, inventory, cluster: inventory.cluster, readOnly: true },
    ssh: { ...config.ssh, enabled: false },
    notify: { bell: false, terminal: false, command: [] },
    record: { ...config.record, enabled: false },
  };
};

/** A recording from another host needs no configuration here. */
const loadOwn = async (context: CommandContext): Promise<LoadedConfig> => {
  const { loadConfig } = await import('../../config/load.ts');
  const loaded = (await configLoader(context))();
  const { env, cwd, home } = context;
  const isNamed = stringFlag(context, 'config') !== undefined || context.invocation.words.length === 0;
  return loaded.ok || isNamed ? loaded : loadConfig({ env, cwd, home, nodes: 'localhost' });
};

const firstMoment = async (recording: Recording, atMs: number): Promise<Moment | undefined> => {
  const before = await recording.at(atMs);
  if (before !== undefined) return before;
  for await (const moment of recording.moments({ fromMs: atMs })) return moment;
  return undefined;
};

const writeAnonymised = async (
  { stderr, cwd }: CommandContext,
  from: string,
  to: string,
): Promise<number> => {
  const { copyAnonymised, endText } = await import('./anonymise.ts');
  try {
    stderr.write(endText(to, await copyAnonymised(from, resolve(cwd, to))));
    return exitCode.ok;
  } catch (error) {
    const isThere = codeOf(error) === 'EEXIST';
    stderr.write(
      isThere
        ? `plasmatop: ${to} holds such a copy already\n  Name another directory\n`
        : `plasmatop: ${from} cannot be copied to ${to}: ${reasonIn(error)}\n`,
    );
    return exitCode.cannotCreate;
  }
};

export const replay: CommandRun = async (context) => {
  const { stderr, clock, cwd, invocation } = context;
  const refuse = ({ problem, remedy }: Wrong, code: number = exitCode.usage): number => {
    stderr.write(`plasmatop: ${problem}\n  ${remedy}\n`);
    return code;
  };
  const speed = Number(stringFlag(context, 'speed') ?? 1);
  if (!(speed > 0 && speed <= MAX_SPEED)) {
    return refuse({
      problem: '--speed must be a number',
      remedy: `Write a number above 0, at most ${MAX_SPEED}, as in --speed 10`,
    });
  }
  const text = stringFlag(context, 'from');
  const from = readFrom(text);
  if (from !== undefined && 'problem' in from) return refuse(from);
  const to = stringFlag(context, 'anonymise');
  if (to !== undefined && text !== undefined) {
    return refuse({
      problem: '--anonymise copies whole files: --from would not leave out anything',
      remedy: 'Leave out --from, or name the one file that is to be copied',
    });
  }
  const own = await loadOwn(context);
  if (!own.ok) {
    stderr.write(`${formatProblems(own.problems)}\n`);
    return exitCode.config;
  }
  const [named] = invocation.words;
  const path = named === undefined ? own.config.record.directory : resolve(cwd, named);
  if (to !== undefined) return writeAnonymised(context, path, to);
  const { openRecording } = await import('../../history/recording/reader.ts');
  let recording: Recording;
  try {
    recording = await openRecording([path], { nowMs: clock.now() });
  } catch (error) {
    const reason = reasonIn(error);
    const remedy = 'An open console records by itself; name a file or a directory for another recording';
    return refuse({ problem: `${path}: ${reason}`, remedy }, exitCode.noInput);
  }
  const newest = await recording.at(recording.toMs);
  const startMs = startOf(from, recording, newest?.utcOffsetMinutes ?? 0);
  if (typeof startMs !== 'number') return refuse(startMs);
  const first = await firstMoment(recording, startMs);
  if (first === undefined) {
    const reason = recording.problems[0] ?? 'it holds no moment';
    return refuse({ problem: `${path}: ${reason}`, remedy: 'Name another recording' }, exitCode.noInput);
  }
  const [{ runConsole }, { createPlayer }] = await Promise.all([
    import('../console/console.ts'),
    import('./player.ts'),
  ]);
  return runConsole(configOf(own.config, first), 'past', context, ({ store }) => {
    const player = createPlayer({ open: async () => recording, store, clock, speed });
    player.play(recording, first, startMs);
    return player.stop;
  });
};
