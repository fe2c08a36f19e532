import { expect, test } from 'vitest';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { exposeSoleBlockedService, markClosedPorts } from '../../../src/discovery/closed-ports.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { ProbeFailureKind } from '../../../src/model/observation.ts';
import { fail } from '../diagnose/world.ts';
import { shop } from './shop.ts';

const nodes = shop();
const { services } = draftOf(nodes);
const port = (number: number, host?: string): ChosenCheck => ({
  check: { id: 'port', kind: 'tcp', port: number, ...(host !== undefined && { host }) },
  source: '',
});

/** How HAProxy's port is asked in the end. `toPeers`: what other nodes get there. */
const hostOfCheck = async (toPeers: ProbeFailureKind, other: ChosenCheck) => {
  const haproxy = services.find(({ name }) => name === 'haproxy');
  if (haproxy === undefined) throw new Error('no HAProxy');
  const marked = await markClosedPorts(
    haproxy,
    'node01',
    [port(80, '127.0.0.1')],
    nodes,
    async ({ node, via }) => {
      expect({ isPeer: node !== 'node01', via }).toEqual({ isPeer: true, via: 'ssh' });
      return fail(0, toPeers);
    },
  );
  const checks = new Map([
    ['haproxy', marked],
    ['patroni', [other]],
  ]);
  return exposeSoleBlockedService(services, checks).get('haproxy')?.[0]?.check.host;
};

test('the only service that nobody else reaches is asked from here', async () => {
  expect(await hostOfCheck('timeout', port(8008))).toBeUndefined();
});

test('where more services are closed to this host, that is the firewall of the site', async () => {
  expect(await hostOfCheck('timeout', port(8008, '127.0.0.1'))).toBe('127.0.0.1');
});

test('nodes that cannot be asked prove nothing', async () => {
  expect(await hostOfCheck('ssh', port(8008))).toBe('127.0.0.1');
});
