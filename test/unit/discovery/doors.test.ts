/** Which ports are watched beside the checks of the services, and what later runs miss. */
import { expect, it } from 'vitest';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { discoveredEntryPoints, entryPointCandidates } from '../../../src/discovery/entry-points.ts';
import { withMemory } from '../../../src/discovery/memory.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { type FoundSockets, openPortEntry, unitStateEntry } from '../../../src/discovery/node-queries.ts';
import { userUnit } from '../../../src/model/topology/service-units.ts';
import { shop } from './shop.ts';

const found = (all: readonly NodeFindings[], checks: Record<string, ChosenCheck[]> = {}) => {
  const nodes = all.map((one) => ({
    ...one,
    running: new Set([
      ...one.units.map(unitStateEntry),
      ...(one.sockets?.listeners ?? []).map(({ port }) => openPortEntry(port)),
    ]),
  }));
  const result = { nodes, draft: draftOf(nodes), checks: new Map(Object.entries(checks)), silent: [] };
  return { ...result, ports: entryPointCandidates(result) };
};

/** What the last of these runs, 13 hours apart, knows. */
const after = (first: ReturnType<typeof found>, ...later: ReturnType<typeof found>[]) =>
  later.reduce(
    (last, now, index) => withMemory(now, last.memory, index * 13 * 3_600_000),
    withMemory(first, undefined, 0),
  ).found;

const healthy = found(shop());
const mistyped = (only?: string) =>
  found(shop((text, node) => ((only ?? node) === node ? text.replaceAll(':5000', ':5001') : text)));
const missed = (...runs: ReturnType<typeof found>[]) =>
  discoveredEntryPoints(after(healthy, ...runs)).map(
    ({ check, isMinor }) => `${check.id}${isMinor ? ' minor' : ''}`,
  );

it('misses a port that a running unit has closed, for a day', () => {
  const broken = mistyped();
  expect(missed(healthy)).toEqual([]);
  expect(missed(broken, broken)).toEqual(['10.77.0.11:5000', '10.77.0.12:5000']);
  expect(missed(mistyped('node02'))).toEqual(['10.77.0.12:5000 minor']);
  expect(missed(broken, broken, broken)).toEqual([]);
});

it('does not miss the wrong port after the repair', () => {
  expect(missed(mistyped(), healthy)).toEqual([]);
});

const withSockets = (nodes: NodeFindings[], more: Partial<FoundSockets>) =>
  found(nodes.slice(0, 1).map((one) => ({ ...one, sockets: one.sockets && { ...one.sockets, ...more } })))
    .ports;

it("finds the port of another account's unit, and takes no console for a caller", () => {
  const unit = userUnit('search.service');
  const listeners = [{ unit, protocol: 'tcp', host: '0.0.0.0', port: 8100 }] as const;
  const call = (port: number) => ({
    unit,
    local: { host: '10.77.0.11', port },
    peer: { host: '192.0.2.1', port: 40_000 },
  });
  expect(withSockets(shop(), { listeners, connections: [call(8100)] })).toMatchObject([
    { sort: 'stray', isCalled: true },
  ]);
  expect(withSockets(shop(), { listeners, connections: [call(8100), call(22)] })).toMatchObject([
    { isCalled: false },
  ]);
});

it('asks at an added address only where something moves it', () => {
  const moving = (nodes: NodeFindings[]) =>
    withSockets(nodes, { addedAddresses: ['10.77.0.100'] }).filter(({ sort }) => sort === 'moving');
  expect(moving(shop())).toEqual([]);
  expect(moving(shop((text) => text.replaceAll('dnsmasq', 'keepalived')))).toMatchObject([
    { host: '10.77.0.100', port: 80 },
  ]);
});

it('keeps a login that was answered, in place of a bare connection', () => {
  const asking = (kind: 'tcp' | 'postgresql', isProvisional?: true) =>
    found(shop(), {
      patroni: [{ check: { id: 'clients', kind, port: 5432, fall: 6 }, source: '', isProvisional }],
    });
  const kinds = (first: ReturnType<typeof found>) =>
    after(first, asking('tcp'))
      .checks.get('patroni')
      ?.map(({ check }) => check.kind);
  expect(kinds(asking('postgresql'))).toEqual(['postgresql']);
  expect(kinds(asking('postgresql', true))).toEqual(['tcp']);
});
