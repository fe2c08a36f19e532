/** Tests the headline for a node in rescue mode, in which systemd has stopped all services. */

import { expect, test } from 'vitest';
import { DOWN_ON, pattern } from '../../../helpers/screen-text.ts';
import { afterPolls, evaluateWorld, failingProbe, withObservations, worldWithNodes } from '../world.ts';

test('the rescue mode of a node is named as the reason why all of its services refuse connections', () => {
  const refusing = afterPolls(afterPolls(worldWithNodes(3), 3), 3, ({ node }, atMs) =>
    node === 'node02' ? failingProbe(atMs, 'refused') : undefined,
  );
  const detail = 'the node is in rescue mode';
  const failure = { kind: 'no-systemd', detail, remedy: 'bring up the node' } as const;
  const world = withObservations(refusing, [
    { kind: 'connection', node: 'node02', connection: { state: 'failed', sinceMs: refusing.nowMs, failure } },
  ]);
  expect(evaluateWorld(refusing).headline.sentence).not.toContain('rescue');
  expect(evaluateWorld(world).headline.sentence).toMatch(
    pattern`services are ${DOWN_ON} node02: the node is in rescue mode\.$`,
  );
});
