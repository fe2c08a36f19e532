/** Tests `npm run score -- --ablate` on the trace of a service that is stopped everywhere. */
import { expect, test } from 'vitest';
import { ablate } from '../../../bench/traces/ablate.ts';
import { readTrace } from '../../../bench/traces/files.ts';

test('the ablation tells the parts that a trace needs from those that it does not use', () => {
  const report = [...ablate(['network-service-is-stopped-everywhere'], readTrace)].join('\n');
  expect(report).toMatch(/^detector service-impaired is needed by .*"too mild" has risen/mu);
  expect(report).toContain('detector unreachable is active in no trace.');
});
