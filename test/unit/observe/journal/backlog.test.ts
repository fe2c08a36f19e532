/** Reads the last lines of failing units from the journal of a simulated node. */
import { expect, it } from 'vitest';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { backlogCollector } from '../../../../src/observe/journal/log-samples.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { runScriptOn } from '../../demo/shells.ts';
import { simulatedWorld } from '../../demo/worlds.ts';
import { makeUnit } from '../../diagnose/world.ts';

it('reads the last log lines of each failed unit once, even if another unit has flooded the journal', async () => {
  const world = simulatedWorld('steady');
  const log = (name: string, line: string) =>
    world.inject({ kind: 'log', node: 'node01', unit: `${name}.service`, line });
  log('novanet', 'cannot open the lease file');
  for (let count = 0; count < 200; count += 1) log('fiberlb', 'served a request');
  const connection = {
    state: () => ({ state: 'up' }),
    run: async (command: readonly string[]) => {
      const { out, err, code } = runScriptOn(world, 'node01', remoteCommand(command));
      return { ok: true, stdout: out, stderr: err, exitCode: code };
    },
  };
  const units = ['novanet', 'fiberlb'].map((name) =>
    makeUnit(name, { active: 'failed', sub: 'failed', result: 'exit-code' }),
  );
  const collect = collectorOn(backlogCollector, connection, { isOnce: true, snapshot: { atMs: 0, units } });
  expect(await collect()).toMatchObject({
    isBacklog: true,
    lines: expect.arrayContaining([
      expect.objectContaining({ unit: 'novanet.service', text: 'cannot open the lease file' }),
      expect.objectContaining({ unit: 'fiberlb.service', text: 'served a request' }),
    ]),
  });
  expect(await collect()).toBeUndefined();
});
