/** Tests how repeated discovery results of a node are merged, without accumulating short-lived data. */
import { expect, it } from 'vitest';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import { mergeNodeFindings, withoutExternalConnections } from '../../../src/discovery/merge-results.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { createAddressIndex } from '../../../src/discovery/node-findings.ts';
import { type FoundSockets, parseUnits, unitStateEntry } from '../../../src/discovery/node-queries.ts';

const runningUnits = (...units: readonly string[]): readonly FoundUnit[] => {
  const blocks = units.map((unit) =>
    [`Id=${unit}`, 'LoadState=loaded', 'ActiveState=active', 'Type=simple', ''].join('\n'),
  );
  return parseUnits(['plasmatop:units', ...blocks, 'plasmatop:end'].join('\n')) ?? [];
};

it('adds new services when merging, but not per-connection sshd units', () => {
  const units = runningUnits('shop.service', 'sshd@7-10.0.0.1:22-10.0.0.9:50112.service');
  const before: NodeFindings = { node: 'a', address: '10.0.0.1', units: runningUnits('web.service') };
  const merged = mergeNodeFindings(before, { units }, new Set(units.map(unitStateEntry)));
  expect(merged.units.map(({ unit }) => unit)).toEqual(['web.service', 'shop.service']);
});

it('adds the data folder of a running unit that an earlier reading did not show', () => {
  const before: NodeFindings = { node: 'a', address: '10.0.0.1', units: runningUnits('slurmctld.service') };
  const units = before.units.map((unit) => ({ ...unit, dataFolder: '/var/lib/slurm' }));
  expect(mergeNodeFindings(before, { units }, new Set()).units).toMatchObject([
    { dataFolder: '/var/lib/slurm' },
  ]);
});

it('maps an old address to its node until another node has that address', () => {
  const socketsWithAddresses = (...addresses: readonly string[]): FoundSockets => ({
    ...{ addresses, open: new Set(), listeners: [], connections: [], closed: [] },
  });
  const nodeWithAddresses = (node: string, ...addresses: readonly string[]): NodeFindings => ({
    ...{ node, address: node, units: [], sockets: socketsWithAddresses(...addresses) },
  });
  const movedNode = mergeNodeFindings(
    nodeWithAddresses('a', '10.0.0.1', '10.0.0.9'),
    { units: [], sockets: socketsWithAddresses('10.0.0.5') },
    new Set(),
  );
  const ownerOfOldAddress = (...others: readonly NodeFindings[]) =>
    createAddressIndex([movedNode, ...others]).nodeAt('c', '10.0.0.9');
  expect(ownerOfOldAddress(nodeWithAddresses('b', '10.0.0.2'))).toBe('a');
  expect(ownerOfOldAddress(nodeWithAddresses('b', '10.0.0.2', '10.0.0.9'))).toBe('b');
});

it('keeps connections within the cluster and drops those of external clients', () => {
  const connectionWith = (host: string) => ({
    local: { host: '10.0.0.1', port: 443 },
    peer: { host, port: 50_112 },
  });
  const sockets: FoundSockets = {
    ...{ addresses: ['10.0.0.1'], open: new Set([443]), listeners: [] },
    connections: ['10.0.0.2', '192.0.2.7', '127.0.0.1'].map((host) => ({
      ...connectionWith(host),
      unit: 'web.service',
    })),
    closed: ['192.0.2.8', '10.0.0.2'].map(connectionWith),
  };
  const [web] = withoutExternalConnections([
    { node: 'a', address: 'a.example', units: [], sockets },
    { node: 'b', address: '10.0.0.2', units: [] },
  ]);
  expect(web?.sockets?.connections.map(({ peer }) => peer.host)).toEqual(['10.0.0.2', '127.0.0.1']);
  expect(web?.sockets?.closed.map(({ peer }) => peer.host)).toEqual(['10.0.0.2']);
});
