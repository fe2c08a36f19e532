/** Tests a service whose checks are not sent, because its socket unit would start it. */

import { expect, it } from 'vitest';
import { canTakeOver } from '../../../../src/diagnose/health/serving.ts';
import { FAILED, type Setup, STOPPED, smallCluster } from '../../act/plan/small-cluster.ts';
import { type CheckResponder, failingProbe } from '../world.ts';

const SOCKET = { triggers: [{ unit: 'app.socket', active: 'active', sub: 'listening' }] };
const CHECKS = [{ id: 'port', kind: 'tcp', port: 8300 }];

const withheld: CheckResponder = ({ node }, atMs) =>
  node === 'node01'
    ? {
        ...failingProbe(atMs, 'not-run'),
        ok: false,
        failure: { kind: 'not-run', detail: '', isWithheld: true },
      }
    : undefined;

const clusterWith = (setup: Setup) =>
  smallCluster({
    services: { app: { checks: CHECKS } },
    nodes: 3,
    units: { 'app@node01': { ...STOPPED, ...SOCKET } },
    responses: withheld,
    ...setup,
  });

const appOnNode01 = (setup: Setup) => clusterWith(setup).instances.get('app@node01');

it('is no fault while it waits for its socket, and says that it was not checked', () => {
  expect(clusterWith({}).headline.evidenceLimits).toMatch(/not checked: app/u);
  expect(appOnNode01({})).toMatchObject({
    verdict: 'ok',
    label: 'on call',
    reason: { text: expect.stringContaining('not checked') },
  });
});

it('is not relied on to take over from a peer', () => {
  expect([...clusterWith({}).instances.values()].map(canTakeOver)).toEqual([false, true, true]);
});

it.each<[string, Setup]>([
  ['has failed', { units: { 'app@node01': { ...FAILED, ...SOCKET } } }],
  ['is a member of a quorum', { services: { app: { checks: CHECKS, quorum: {} } } }],
  ['has a port that refuses', { responses: (_, atMs) => failingProbe(atMs, 'refused') }],
])('is down if it %s', (_, setup) => {
  expect(appOnNode01(setup)?.verdict).toBe('down');
});
