/** What a console keeps of a node's later answers, for months. */
import { expect, it } from 'vitest';
import type { FoundUnit } from '../../../src/discovery/found-unit.ts';
import { mergeNodeFindings, withoutExternalConnections } from '../../../src/discovery/merge-results.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { createAddressIndex } from '../../../src/discovery/node-findings.ts';
import { type FoundSockets, parseUnits, unitStateEntry } from '../../../src/discovery/node-queries.ts';

const running = (...units: readonly string[]): readonly FoundUnit[] => {
  const blocks = units.map((unit) =>
    [`Id=${unit}`, 'LoadState=loaded', 'ActiveState=active', 'Type=simple', ''].join('\n'),
  );
  return parseUnits(['plasmatop:units', ...blocks, 'plasmatop:end'].join('\n')) ?? [];
};

it('keeps new services, but no logins', () => {
  const units = running('shop.service', 'sshd@7-10.0.0.1:22-10.0.0.9:50112.service');
  const before: NodeFindings = { node: 'a', address: '10.0.0.1', units: running('web.service') };
  const later = mergeNodeFindings(before, { units }, new Set(units.map(unitStateEntry)));
  expect(later.units.map(({ unit }) => unit)).toEqual(['web.service', 'shop.service']);
});

it('knows a node by its old address until another one has that', () => {
  const at = (...addresses: readonly string[]): FoundSockets => ({
    ...{ addresses, open: new Set(), listeners: [], connections: [], closed: [] },
  });
  const found = (node: string, ...addresses: readonly string[]): NodeFindings => ({
    ...{ node, address: node, units: [], sockets: at(...addresses) },
  });
  const moved = mergeNodeFindings(
    found('a', '10.0.0.1', '10.0.0.9'),
    { units: [], sockets: at('10.0.0.5') },
    new Set(),
  );
  const holder = (...others: readonly NodeFindings[]) =>
    createAddressIndex([moved, ...others]).nodeAt('c', '10.0.0.9');
  expect(holder(found('b', '10.0.0.2'))).toBe('a');
  expect(holder(found('b', '10.0.0.2', '10.0.0.9'))).toBe('b');
});

it('keeps connections within the cluster, but not those of visitors', () => {
  const to = (host: string) => ({ local: { host: '10.0.0.1', port: 443 }, peer: { host, port: 50_112 } });
  const sockets: FoundSockets = {
    ...{ addresses: ['10.0.0.1'], open: new Set([443]), listeners: [] },
    connections: ['10.0.0.2', '192.0.2.7', '127.0.0.1'].map((host) => ({ ...to(host), unit: 'web.service' })),
    closed: ['192.0.2.8', '10.0.0.2'].map(to),
  };
  const [web] = withoutExternalConnections([
    { node: 'a', address: 'a.example', units: [], sockets },
    { node: 'b', address: '10.0.0.2', units: [] },
  ]);
  expect(web?.sockets?.connections.map(({ peer }) => peer.host)).toEqual(['10.0.0.2', '127.0.0.1']);
  expect(web?.sockets?.closed.map(({ peer }) => peer.host)).toEqual(['10.0.0.2']);
});
