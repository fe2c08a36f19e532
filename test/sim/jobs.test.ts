/** Tests what watching scheduled jobs costs a node that has none. */

import { expect, it } from 'vitest';
import { openSimulated } from './harness/simulated.ts';

it('reads the jobs of a quiet node once, and not again within minutes', async () => {
  const { clock, fakeSsh } = await openSimulated({ columns: 80, rows: 24 });
  await clock.advance(120_000);
  const readings = fakeSsh.sent.filter(
    ({ node, line }) => node === 'node01' && line.includes('plasmatop:crontabs'),
  );
  expect(readings).toHaveLength(1);
});
