/** Tests the headline for a node in rescue mode, in which systemd has stopped all services. */

import { expect, test } from 'vitest';
import { DOWN_ON, pattern } from '../../../helpers/screen-text.ts';
import { fail, judged, rounds, seen, worldOf } from '../world.ts';

test('the rescue mode of a node is named as the reason why all of its services refuse connections', () => {
  const refusing = rounds(rounds(worldOf(3), 3), 3, ({ node }, atMs) =>
    node === 'node02' ? fail(atMs, 'refused') : undefined,
  );
  const detail = 'the node is in rescue mode';
  const failure = { kind: 'no-systemd', detail, remedy: 'bring up the node' } as const;
  const world = seen(refusing, [
    { kind: 'connection', node: 'node02', connection: { state: 'failed', sinceMs: refusing.nowMs, failure } },
  ]);
  expect(judged(refusing).headline.sentence).not.toContain('rescue');
  expect(judged(world).headline.sentence).toMatch(
    pattern`services are ${DOWN_ON} node02: the node is in rescue mode\.$`,
  );
});
