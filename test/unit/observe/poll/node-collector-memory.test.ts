/** Tests what the collectors of a node keep when the configuration changes. */
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { type CollectorMemories, createNodeCollector } from '../../../../src/observe/poll/node-collector.ts';
import { judged, looked, unit, worldOf } from '../../diagnose/world.ts';

it('keeps the offsets of log files and the blind spots for the same connection', async () => {
  const world = looked(worldOf(1), 'node01', [unit('iam')]);
  const listing = [
    '1:1 9 1 +0000 root root 600 /var/log/iam/a.log',
    'readable',
    '1:2 9 1 +0000 root root 600 /var/log/iam/b.log',
  ];
  let readings = 0;
  const answer = (lines: readonly string[]) => ({
    ok: true,
    exitCode: 0,
    stdout: lines.join('\n'),
    stderr: '',
  });
  const connection = {
    state: () => ({ state: 'up', sinceMs: 0 }),
    spareChannels: () => 1,
    runLine: async (line: string) =>
      answer(
        line.includes(' find ')
          ? ['1798711200.0', `${listing.join('\0')}\0`]
          : ['plasmatop:all', 'plasmatop:end'],
      ),
    run: async (words: readonly string[]) => {
      readings += Number(words.includes('/var/log/iam/a.log'));
      return answer(['plasmatop:range', 'read 9 0 0 0 0 0']);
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
    cluster: () => judged(world),
  };
  const [first, second] = [1, 2].map(() => createNodeCollector(context as never, options));
  const readLogs = (node: typeof first) =>
    node?.collectors.find(({ name }) => name === 'traffic')?.collect(new AbortController().signal);
  await readLogs(first);
  expect(second?.blindSpots()).toMatchObject([{ subject: 'iam/b.log' }]);
  await readLogs(second);
  expect(readings).toBe(1);
});
