/**
 * Tests the discovery of entry points, the ports that clients use, and how later runs report a port that has closed.
 * The cluster is the recorded web shop, whose HAProxy listens on port 5000.
 */
import { expect, it } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { discoveredEntryPoints, entryPointCandidates } from '../../../src/discovery/entry-points.ts';
import { withMemory } from '../../../src/discovery/memory.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { type FoundSockets, openPortEntry, unitStateEntry } from '../../../src/discovery/node-queries.ts';
import { userUnit } from '../../../src/model/topology/service-units.ts';
import { probeFailure } from '../../../src/observe/checks/failure.ts';
import type { Prober } from '../../../src/observe/checks/prober.ts';
import { recordedShopNodes } from './shop.ts';

const discover = (findings: readonly NodeFindings[], checks: Record<string, ChosenCheck[]> = {}) => {
  const nodes = findings.map((one) => ({
    ...one,
    running: new Set([
      ...one.units.map(unitStateEntry),
      ...(one.sockets?.listeners ?? []).map(({ port }) => openPortEntry(port)),
    ]),
  }));
  const result = { nodes, draft: draftOf(nodes), checks: new Map(Object.entries(checks)), silent: [] };
  return { ...result, ports: entryPointCandidates(result) };
};

/** The result of the last run. Each run inherits the saved state, and the later ones are 13 hours apart. */
const resultAfterRuns = (first: ReturnType<typeof discover>, ...laterRuns: ReturnType<typeof discover>[]) =>
  laterRuns.reduce(
    (last, now, index) => withMemory(now, last.memory, index * 13 * 3_600_000),
    withMemory(first, undefined, 0),
  ).found;

const healthy = discover(recordedShopNodes());
/** A run in which port 5000 has become 5001, on one node or on all. */
const withWrongPort = (onlyNode?: string) =>
  discover(
    recordedShopNodes((text, node) =>
      (onlyNode ?? node) === node ? text.replaceAll(':5000', ':5001') : text,
    ),
  );
const missingPortsAfter = (...runs: ReturnType<typeof discover>[]) =>
  discoveredEntryPoints(resultAfterRuns(healthy, ...runs)).map(
    ({ check, isMinor }) => `${check.id}${isMinor ? ' minor' : ''}`,
  );

it('reports a port as missing when a running unit stops listening on it, and forgets the port after a day', () => {
  const broken = withWrongPort();
  expect(missingPortsAfter(healthy)).toEqual([]);
  expect(missingPortsAfter(broken, broken)).toEqual(['10.77.0.11:5000', '10.77.0.12:5000']);
  expect(missingPortsAfter(withWrongPort('node02'))).toEqual(['10.77.0.12:5000 minor']);
  expect(missingPortsAfter(broken, broken, broken)).toEqual([]);
});

it('reports no missing port after a unit has listened on a wrong port and then returned to its original port', () => {
  expect(missingPortsAfter(withWrongPort(), healthy)).toEqual([]);
});

it.each([
  [5432, true],
  [3306, false],
])(
  'a port that HAProxy forwards to port %i of a database is contacted: %s',
  async (serverPort, isContacted) => {
    const servers = [{ name: 'db', host: '10.77.0.13', port: serverPort, isBackup: false }];
    const listeners = [
      { name: 'db', mode: 'tcp', ports: [5000], backends: [{ name: 'db', servers }] },
    ] as const;
    const configuration = { sites: [], upstreams: [], problems: [], listeners };
    const nodes = recordedShopNodes().map((node) => ({
      ...node,
      units: node.units.map((unit) => (unit.unit === 'haproxy.service' ? { ...unit, configuration } : unit)),
    }));
    const { ports, draft } = discover(nodes);
    expect(ports.some(({ port }) => port === 5000)).toBe(isContacted);

    const probedPorts = new Set<number>();
    const probe: Prober['probe'] = async ({ port }) => {
      probedPorts.add(port);
      return { ok: false, atMs: 0, phases: { totalMs: 0 }, failure: probeFailure('refused', 'refused') };
    };
    for (const haproxy of draft.services.filter(({ name }) => name === 'haproxy'))
      await chooseChecks(
        haproxy,
        { node: 'node01', host: '10.77.0.11' },
        { probe } as Prober,
        new AbortController().signal,
      );
    expect(probedPorts.has(5000)).toBe(isContacted);
  },
);

const candidatesWithSockets = (nodes: NodeFindings[], more: Partial<FoundSockets>) =>
  discover(nodes.slice(0, 1).map((one) => ({ ...one, sockets: one.sockets && { ...one.sockets, ...more } })))
    .ports;

it('finds the port of a user unit, and does not count a host with an ssh session as a client', () => {
  const unit = userUnit('search.service');
  const listeners = [{ unit, protocol: 'tcp', host: '0.0.0.0', port: 8100 }] as const;
  const connectionTo = (port: number) => ({
    unit,
    local: { host: '10.77.0.11', port },
    peer: { host: '192.0.2.1', port: 40_000 },
  });
  expect(
    candidatesWithSockets(recordedShopNodes(), { listeners, connections: [connectionTo(8100)] }),
  ).toMatchObject([{ sort: 'stray', isCalled: true }]);
  expect(
    candidatesWithSockets(recordedShopNodes(), {
      listeners,
      connections: [connectionTo(8100), connectionTo(22)],
    }),
  ).toMatchObject([{ isCalled: false }]);
});

it('treats a secondary address as a floating IP only if keepalived runs', () => {
  const floatingCandidates = (nodes: NodeFindings[]) =>
    candidatesWithSockets(nodes, { addedAddresses: ['10.77.0.100'] }).filter(({ sort }) => sort === 'moving');
  expect(floatingCandidates(recordedShopNodes())).toEqual([]);
  expect(
    floatingCandidates(recordedShopNodes((text) => text.replaceAll('dnsmasq', 'keepalived'))),
  ).toMatchObject([{ host: '10.77.0.100', port: 80 }]);
});

it('prefers a remembered PostgreSQL check to a TCP check, unless it has never passed', () => {
  const withPatroniCheck = (kind: 'tcp' | 'postgresql', isProvisional?: true) =>
    discover(recordedShopNodes(), {
      patroni: [{ check: { id: 'clients', kind, port: 5432, fall: 6 }, source: '', isProvisional }],
    });
  const checkKindsAfter = (first: ReturnType<typeof discover>) =>
    resultAfterRuns(first, withPatroniCheck('tcp'))
      .checks.get('patroni')
      ?.map(({ check }) => check.kind);
  expect(checkKindsAfter(withPatroniCheck('postgresql'))).toEqual(['postgresql']);
  expect(checkKindsAfter(withPatroniCheck('postgresql', true))).toEqual(['tcp']);
});
