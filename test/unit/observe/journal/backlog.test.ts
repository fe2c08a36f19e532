/** Reads the last lines of failing units from the journal of a simulated node. */

import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { backlogCollector, logSamplesCollector } from '../../../../src/observe/journal/log-samples.ts';
import { collectorOn } from '../../../helpers/collector.ts';
import { runScriptOn } from '../../demo/shells.ts';
import { simulatedWorld } from '../../demo/worlds.ts';
import { healthySite, pollSite } from '../../diagnose/site-course.ts';
import { evaluateWorld, makeUnit } from '../../diagnose/world.ts';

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

it('samples the log of a faulty unit again only after half a minute, or when the unit has changed', async () => {
  const world = simulatedWorld('steady');
  let queries = 0;
  const runLine = async (line: string) => {
    if (line.includes('--lines=300')) queries += 1;
    const { out, err, code } = runScriptOn(world, 'node01', line);
    return { ok: true, stdout: out, stderr: err, exitCode: code };
  };
  const run = (command: readonly string[]) => runLine(remoteCommand(command));
  const cluster = evaluateWorld(pollSite(healthySite, 10, ['database']));
  const [node = ''] = cluster.causes[0]?.nodes ?? [];
  const snapshot = cluster.facts.units.get(node);
  const collect = collectorOn(
    logSamplesCollector,
    { state: () => ({ state: 'up' }), run, runLine },
    { cluster, snapshot, topology: cluster.topology, node: { name: node } as never },
  );
  const queriesAt = async (ms: number, invocation?: string) => {
    const units = snapshot?.units.map((unit) => ({ ...unit, ...(invocation && { invocation }) })) ?? [];
    const samples = await collect({
      clock: { ...systemClock, monotonic: () => ms },
      snapshot: { atMs: 0, units },
    });
    expect(samples).toMatchObject([{ unit: 'database.service' }]);
    return queries;
  };
  expect([await queriesAt(0), await queriesAt(29_000), await queriesAt(31_000)]).toEqual([1, 1, 2]);
  expect(await queriesAt(32_000, 'next-run')).toBe(3);
});
