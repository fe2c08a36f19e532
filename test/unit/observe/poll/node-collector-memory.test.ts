/**
 * Tests that the collectors of a node keep their state when they are recreated, as after a configuration reload. The
 * fake node has two log files: a.log is readable, and b.log is not, which makes it a blind spot.
 */
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { type CollectorMemories, createNodeCollector } from '../../../../src/observe/poll/node-collector.ts';
import { evaluateWorld, makeUnit, withSnapshot, worldWithNodes } from '../../diagnose/world.ts';

it('recreated collectors keep log file offsets and blind spots if the ssh connection is the same', async () => {
  const world = withSnapshot(worldWithNodes(1), 'node01', [makeUnit('iam')]);
  const findOutput = [
    '1:1 9 1 +0000 root root 600 /var/log/iam/a.log',
    'readable',
    '1:2 9 1 +0000 root root 600 /var/log/iam/b.log',
  ];
  let readCount = 0;
  const runResult = (lines: readonly string[]) => ({
    ok: true,
    exitCode: 0,
    stdout: lines.join('\n'),
    stderr: '',
  });
  const connection = {
    state: () => ({ state: 'up', sinceMs: 0 }),
    spareChannels: () => 1,
    runLine: async (line: string) =>
      runResult(
        line.includes(' find ')
          ? ['1798711200.0', `${findOutput.join('\0')}\0`]
          : ['plasmatop:all', 'plasmatop:end'],
      ),
    run: async (argv: readonly string[]) => {
      readCount += Number(argv.includes('/var/log/iam/a.log'));
      return runResult(['plasmatop:range', 'read 9 0 0 0 0 0']);
    },
  };
  const context = {
    node: world.inventory.nodes[0],
    connection,
    topology: world.topology,
    clock: systemClock,
  };
  const options = {
    optInCollectors: [],
    memories: new WeakMap() as CollectorMemories,
    cluster: () => evaluateWorld(world),
  };
  const [original, recreated] = [1, 2].map(() => createNodeCollector(context as never, options));
  const readLogs = (node: typeof original) =>
    node?.collectors.find(({ name }) => name === 'traffic')?.collect(new AbortController().signal);
  await readLogs(original);
  expect(recreated?.blindSpots()).toMatchObject([{ subject: 'iam/b.log' }]);
  await readLogs(recreated);
  expect(readCount).toBe(1);
});
