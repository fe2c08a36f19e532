/**
 * Tests where discovery checks a port that is only reachable from its own node. If one service alone is blocked,
 * that is probably a fault, so its check must keep using the public address. The cluster is the recorded web shop.
 */
import { expect, test } from 'vitest';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { exposeSoleBlockedService, markClosedPorts } from '../../../src/discovery/closed-ports.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import type { ProbeFailureKind } from '../../../src/model/observation.ts';
import { failingProbe } from '../diagnose/world.ts';
import { recordedShopNodes } from './shop.ts';

const nodes = recordedShopNodes();
const { services } = draftOf(nodes);
const portCheck = (number: number, host?: string): ChosenCheck => ({
  check: { id: 'port', kind: 'tcp', port: number, ...(host !== undefined && { host }) },
  source: '',
});

/** The final host of HAProxy's check: 127.0.0.1 for a check on the node, or undefined for a direct one. */
const haproxyCheckHost = async (failureFromPeers: ProbeFailureKind, patroniCheck: ChosenCheck) => {
  const haproxy = services.find(({ name }) => name === 'haproxy');
  if (haproxy === undefined) throw new Error('no HAProxy');
  const marked = await markClosedPorts(
    haproxy,
    'node01',
    [portCheck(80, '127.0.0.1')],
    nodes,
    async ({ node, via }) => {
      expect({ isPeer: node !== 'node01', via }).toEqual({ isPeer: true, via: 'ssh' });
      return failingProbe(0, failureFromPeers);
    },
  );
  const checks = new Map([
    ['haproxy', marked],
    ['patroni', [patroniCheck]],
  ]);
  return exposeSoleBlockedService(services, checks).get('haproxy')?.[0]?.check.host;
};

test('keeps a direct check, instead of one on loopback, if HAProxy is the only service whose port times out from other hosts', async () => {
  expect(await haproxyCheckHost('timeout', portCheck(8008))).toBeUndefined();
});

test('assumes a firewall and checks on loopback if several services are unreachable from outside', async () => {
  expect(await haproxyCheckHost('timeout', portCheck(8008, '127.0.0.1'))).toBe('127.0.0.1');
});

test('keeps the check on loopback if ssh to the peer nodes fails', async () => {
  expect(await haproxyCheckHost('ssh', portCheck(8008))).toBe('127.0.0.1');
});
