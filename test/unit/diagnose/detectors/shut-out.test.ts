/** A service that works, but not for new clients. */
import { expect, test } from 'vitest';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { fail, judged, rounds, worldOf } from '../world.ts';

const shutOut = (...nodes: readonly string[]) =>
  judged(
    rounds(rounds(worldOf(3), 3), 10, ({ service, node }, atMs) =>
      service === 'iam' && nodes.includes(node) ? fail(atMs, 'only-old') : undefined,
    ),
  );

test('is a cause on its node, for which no restart is proposed', () => {
  const cluster = shutOut('node02');
  expect(cluster.headline.cause).toMatch(/^iam on node02 · an old connection works, a new one does not/u);
  const steps = nextSteps(cluster);
  expect(steps.map(({ action }) => action)).toEqual([undefined]);
  expect(steps[0]?.message).toMatch(/firewall of node02 for port \d+, and the server's limit of files/u);
});

test('is a fault of the service on all nodes, too, although those that need it go on', () => {
  expect(shutOut('node01', 'node02', 'node03').causes).toMatchObject([{ kind: 'shut-out' }]);
});
