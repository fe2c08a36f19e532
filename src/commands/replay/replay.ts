/** `plasmatop replay`: the console on a recording. No node is contacted, and nothing can be changed. */

import { resolve } from 'node:path';
import type { Config } from '../../config/types.ts';
import type { Moment } from '../../history/recording/moment.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { type CommandContext, defineCommand, exitCode, Refusal, refusal, wrongConfig } from '../command.ts';
import { consoleFlags, file, speed } from '../command-line/flags.ts';
import { tryConfig } from '../load-config.ts';

/** The operator's own settings for the screen, with the cluster of the recording. */
const replayConfig = (localConfig: Config, { topology, inventory }: Moment): Config => {
  const { prometheus: _, isFleet: _isFleet, needsDiscovery: _needsDiscovery, ...config } = localConfig;
  return {
    ...config,
    topology,
    inventory,
    cluster: inventory.cluster,
    readOnly: true,
    ssh: { ...config.ssh, enabled: false },
    notify: { terminal: false, command: [] },
    record: { ...config.record, enabled: false },
  };
};

/**
 * Loads the operator's configuration. A recording that is named on the command line needs none, so a failed load is
 * then repeated with the placeholder node `localhost`, unless --config was given.
 */
const loadLocalConfig = (context: CommandContext): Config => {
  const firstAttempt = tryConfig(context);
  const needsConfig = context.flags.config !== undefined || context.args.length === 0;
  const loaded =
    firstAttempt.ok || needsConfig
      ? firstAttempt
      : tryConfig({ ...context, flags: { ...context.flags, nodes: 'localhost' } });
  if (!loaded.ok) throw wrongConfig(loaded.problems);
  return loaded.config;
};

type Playback = {
  readonly path: string;
  readonly speed: number;
  /** The playback begins this long after the start of the recording. */
  readonly skipMs?: number;
};

/** Shows a recording until the operator quits, and returns the exit code. Throws a `Refusal` if it cannot be read. */
export const replay = async (
  localConfig: Config,
  context: CommandContext,
  { path, speed, skipMs }: Playback,
): Promise<number> => {
  const { clock, unreadable } = context;
  const cannotRead = (reason: string, remedy: string): Refusal =>
    // A damaged file is reported like all stored data, when the command ends.
    unreadable.has('recording')
      ? new Refusal('', exitCode.noInput)
      : refusal(`${path}: ${reason}`, remedy, exitCode.noInput);
  const { openRecording } = await import('../../history/recording/reader.ts');
  const recording = await openRecording([path], { nowMs: clock.now() }).catch((error: unknown) => {
    const remedy = 'An open console records automatically; for another recording, name a file or directory';
    throw cannotRead(reasonIn(error), remedy);
  });
  const firstMoment =
    skipMs === undefined
      ? (await recording.moments().next()).value
      : await recording.at(recording.fromMs + skipMs);
  if (firstMoment === undefined) {
    const reason = recording.problems[0] ?? 'the recording is empty';
    throw cannotRead(reason, 'Name another recording');
  }
  const [{ runConsole }, { createPlayer }] = await Promise.all([
    import('../console/console.ts'),
    import('./player.ts'),
  ]);
  return runConsole(replayConfig(localConfig, firstMoment), 'past', context, ({ store }) => {
    const player = createPlayer({ open: async () => recording, store, clock, speed });
    player.play(recording, firstMoment);
    return { travel: player.onTravel, stop: player.stop };
  });
};

export const command = defineCommand({
  args: { usage: '[FILE|DIRECTORY]', type: file },
  flags: {
    speed: { type: speed, help: 'playback speed (default 1)' },
    ...consoleFlags,
  },
  without: ['topology', 'read-only'],
  examples: [
    ['plasmatop replay', 'the recordings of this host; < and > step, :@03:10 goes to a time'],
    ['plasmatop replay copied/ --speed 10', 'files from another host, ten times as fast'],
  ],
  run: async (context) => {
    const { speed = 1 } = context.flags;
    const localConfig = loadLocalConfig(context);
    const path = resolve(context.cwd, context.args[0] ?? localConfig.record.directory);
    return replay(localConfig, context, { path, speed });
  },
});
