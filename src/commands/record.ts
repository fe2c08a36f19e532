/** `plasmatop record`: records like an open console, without a screen, until stopped. */

import { untilAborted } from '../lib/pause.ts';
import { defineCommand, exitCode } from './command.ts';
import { nodes } from './command-line/flags.ts';
import { recordConsole } from './console/record.ts';
import { withApp } from './live.ts';
import { loadConfigWithServices } from './load-config.ts';

export const command = defineCommand({
  flags: nodes,
  examples: [['plasmatop record', 'run it as a service to record around the clock; see docs/scripts.md']],
  exits: [
    ['73', 'the recording cannot be written'],
    ['130, 143', 'stopped by Ctrl-C or SIGTERM, the normal end'],
  ],
  run: async (context) => {
    const { clock, stdout, stderr, stopped } = context;
    // The command may be started during an outage, and then waits for the nodes.
    const loaded = await loadConfigWithServices(context, stopped);
    // This command records even if the configuration turns recording off for consoles.
    const config = { ...loaded, readOnly: true, record: { ...loaded.record, enabled: true } };
    const failureController = new AbortController();
    const recording = recordConsole(
      clock,
      () => config,
      (reason) => {
        stderr.write(`plasmatop: recording has stopped: ${reason}\n`);
        failureController.abort();
      },
      (text) => stderr.write(`plasmatop: ${text}\n`),
    );
    await withApp({ config, onMoment: recording.onMoment }, context, (app) => {
      stdout.write(`Recording into ${config.record.directory} until stopped (Ctrl-C).\n`);
      app.start();
      return untilAborted(AbortSignal.any([stopped, failureController.signal]));
    });
    await recording.close();
    return failureController.signal.aborted ? exitCode.cannotCreate : exitCode.ok;
  },
});
