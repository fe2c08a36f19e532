/** Tests which ports discovery expects of each member, and which units it takes for one service. */

import { expect, it } from 'vitest';
import { draftOf } from '../../../src/discovery/draft.ts';
import { type Memory, withMemory } from '../../../src/discovery/memory.ts';
import { mergeNodeFindings } from '../../../src/discovery/merge-results.ts';
import type { NodeFindings } from '../../../src/discovery/node-findings.ts';
import { parseUnits } from '../../../src/discovery/node-queries.ts';
import { toDiscoveredTopology } from '../../../src/discovery/to-topology.ts';
import { listenerLines, syntheticNode, unitsText } from './synthetic-node.ts';

const MINUTE_MS = 60_000;

/** Parses the answer of a node whose only unit started 10 s after the boot. */
const unitRunningFor = (unit: string, seconds: number) => {
  const started = { InactiveExitTimestampMonotonic: 10e6, ActiveEnterTimestampMonotonic: 10e6 };
  const before = ['plasmatop:uptime', `${10 + seconds} 0`, 'plasmatop:owners', 'plasmatop:quadlets'];
  return parseUnits([...before, unitsText({ [unit]: started })].join('\n')) ?? [];
};

/** Returns a function that runs discovery, in which the members at `listening` have the port 9283. */
const discoveryWithMemory = (
  unit = 'manager',
  unitOn = (_: number) => unit,
  runningSeconds = (_: number) => 3600,
) => {
  let saved: Memory | undefined;
  return (listening: readonly number[], nowMs = 0) => {
    const nodes = [1, 2, 3].map((number) => ({
      ...syntheticNode(number, {}, [
        ...listenerLines('ssh', 22),
        ...(listening.includes(number) ? listenerLines(unitOn(number), 9283) : []),
      ]),
      units: unitRunningFor(unitOn(number), runningSeconds(number)),
    }));
    const choices =
      listening.length > 0 ? [{ check: { id: 'port', kind: 'tcp', port: 9283 } as const, source: '' }] : [];
    const discovery = { draft: draftOf(nodes), checks: new Map([[unit, choices]]), nodes, silent: [] };
    const { found, memory } = withMemory(discovery, saved, nowMs);
    saved = memory;
    const { checks, groupChecks } = toDiscoveredTopology(found).topology.services[0] ?? {};
    return groupChecks
      ? 'any member'
      : (checks?.[0]?.nodes?.join() ?? checks?.map(() => 'every member').join());
  };
};

it('lets the port of the only active member move to a standby, and still checks it when nobody listens', () => {
  const discover = discoveryWithMemory();
  expect([[1], [1, 2], [2], []].map((listening) => discover(listening))).toEqual(Array(4).fill('any member'));
});

it('recognises a standby among the instances of a template that are named after their nodes', () => {
  expect(discoveryWithMemory('manager', (number) => `manager@node0${number}`)([1])).toBe('any member');
});

it('does not expect a port of a member that has never had it', () => {
  expect(discoveryWithMemory()([1, 3])).toBe('node01,node03');
});

it('goes on expecting a port of a member that has lost it', () => {
  const discover = discoveryWithMemory();
  expect([[1, 2, 3], [1], [1]].map((listening) => discover(listening))).toEqual(
    Array(3).fill('every member'),
  );
});

it('stops taking members for standbys once they have listened side by side for some minutes', () => {
  const discover = discoveryWithMemory();
  discover([1]);
  expect(discover([1, 2, 3], 6 * MINUTE_MS)).toBe('every member');
  expect(discover([1], 7 * MINUTE_MS)).toBe('every member');
});

it('stops taking members for standbys at once, if they had only just started', () => {
  const discover = discoveryWithMemory('api', undefined, () => 5);
  expect([[1], [1, 2, 3]].map((listening) => discover(listening))).toEqual(['any member', 'every member']);
});

it('allows for a switchover to an old standby, even if the active member has only just started', () => {
  const discover = discoveryWithMemory('manager', undefined, (number) => (number === 1 ? 5 : 3600));
  expect([[1], [1, 2]].map((listening) => discover(listening))).toEqual(['any member', 'any member']);
});

it('forgets that a unit has just started when it is read again later', () => {
  const [early, late] = [5, 3600].map((seconds) => unitRunningFor('manager', seconds));
  const findings = { ...syntheticNode(1, {}), units: early ?? [] };
  expect(findings.units[0]?.hasJustStarted).toBe(true);
  const { units } = mergeNodeFindings(findings, { units: late ?? [] }, new Set());
  expect(units.map(({ hasJustStarted }) => hasJustStarted)).toEqual([undefined]);
});

it('expects the port of known software of every member', () => {
  expect(discoveryWithMemory('etcd')([1])).toBe('every member');
});

const SERVERS = [1, 2].map((number) => ({ name: '', host: `10.0.0.${number}`, port: 8000, isBackup: false }));

/** The services of two nodes with these units, of which the first listens, beside a balancer with these servers. */
const servicesOf = (unitsOn: (node: string) => readonly string[], servers = SERVERS) => {
  const members = [1, 2].map((number) => {
    const units = unitsOn(`node0${number}`);
    return syntheticNode(
      number,
      Object.fromEntries(units.map((unit) => [unit, {}])),
      listenerLines(units[0] ?? '', 8000),
    );
  });
  const front = syntheticNode(3, { nginx: {} });
  const configuration = {
    sites: [],
    problems: [],
    upstreams: servers,
    upstreamGroups: [{ name: 'api', servers }],
  };
  const nodes: NodeFindings[] = [
    ...members,
    { ...front, units: front.units.map((unit) => ({ ...unit, configuration })) },
  ];
  const { topology } = toDiscoveredTopology({ draft: draftOf(nodes), checks: new Map(), nodes, silent: [] });
  return topology.services
    .map(({ name, unit }) => `${name} ${unit}`)
    .filter((text) => !text.startsWith('nginx'));
};

it.each([
  [(node: string) => [`api-${node}`], ['api api-*.service']],
  [(node: string) => [`${node}-api`], ['api *-api.service']],
])(
  'takes the servers of one backend for one service, although they are named after their nodes (%#)',
  (units, services) => {
    expect(servicesOf(units)).toEqual(services);
  },
);

it('takes the instances of a template for one service if their names differ only in their nodes', () => {
  expect(servicesOf((node) => [`gateway@rgw.${node}`], [])).toEqual(['gateway gateway@rgw.*.service']);
});

it('keeps such units apart if no backend joins them, or if their pattern would take in another unit', () => {
  expect(servicesOf((node) => [`api-${node}`], [])).toHaveLength(2);
  expect(servicesOf((node) => [`api-${node}`, 'api-worker'])).toHaveLength(3);
});
