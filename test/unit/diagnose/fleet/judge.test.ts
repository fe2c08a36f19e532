import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { evaluateFleet } from '../../../../src/diagnose/fleet/evaluate-fleet.ts';
import {
  type Fleet,
  type FleetQueryResults,
  hostIn,
  type Sample,
} from '../../../../src/diagnose/fleet/fleet-types.ts';
import { fleetRows } from '../../../../src/state/tree/fleet-rows.ts';
import { topologyOf } from '../shop.ts';

const topology = builtinTopology();
const labels = { node: 'instance', group: 'rack' };
const sample = (value: number, of: Readonly<Record<string, string>>): Sample => ({ labels: of, value });

const NOTHING: FleetQueryResults = {
  ...{ nodes: [], silentNodeList: [], lostNodeList: [], staleNodeList: [] },
  ...{ units: [], inactiveUnitList: [], lostUnitList: [], staleUnitList: [] },
  ...{ probes: [], failedProbeList: [], silentProbeList: [], passingProbeList: [] },
  ...{ states: [], queriedNodes: new Set(), isCounted: false },
};

/** Racks of ten nodes on which every service runs. */
const racks = (count: number): Pick<FleetQueryResults, 'nodes' | 'units'> => {
  const names = Array.from({ length: count }, (_, index) => `r${index + 1}`);
  return {
    nodes: names.map((rack) => sample(10, { rack })),
    units: names.flatMap((rack) => topology.services.map(({ unit: name }) => sample(10, { rack, name }))),
  };
};

const node = (rack: number, index: number) => ({ instance: `node${rack}-${index}:9100`, rack: `r${rack}` });
const unit = (service: string, of: Readonly<Record<string, string>>): Sample =>
  sample(0, { ...of, name: `${service}.service` });

const judge = (results: Partial<FleetQueryResults>): Fleet =>
  evaluateFleet({ topology, labels, results: { ...NOTHING, ...racks(3), ...results } });

/** The units of these services on these nodes failed. */
const failed = (
  of: readonly (readonly [service: string, rack: number, index: number])[],
): Partial<FleetQueryResults> => {
  const inactive = of.map(([service, rack, index]) => unit(service, node(rack, index)));
  return {
    inactiveUnitList: inactive,
    queriedNodes: new Set(inactive.map((one) => one.labels.instance ?? '')),
    states: inactive.map((one) => sample(1, { ...one.labels, state: 'failed' })),
  };
};

describe('a cluster that Prometheus watches', () => {
  it('is healthy while everything works', () => {
    expect(judge({})).toMatchObject({
      verdict: 'ok',
      sentence: 'All 9 services on 30 nodes work.',
      faults: [],
      groups: ['r1', 'r2', 'r3'],
    });
  });

  it('says so if Prometheus knows none of it', () => {
    expect(judge({ nodes: [], units: [] }).sentence).toBe('Prometheus knows no node of this cluster.');
    expect(judge({ units: [] })).toMatchObject({
      verdict: 'unknown',
      sentence: 'Prometheus knows no service of PlasmaCloud on 30 nodes.',
    });
  });

  it('names the rack that its failures have in common, and what users have left', () => {
    const rack = Array.from({ length: 10 }, (_, index) => ['flashdns', 2, index] as const);
    const fleet = judge(failed([...rack, ['fiberlb', 1, 4]]));
    expect(fleet).toMatchObject({
      verdict: 'degraded',
      sentence: 'FlashDNS failed on all 10 nodes of r2.',
      users: 'FlashDNS works on 20 of 30 nodes; 1 other service also lost instances.',
    });
    expect(fleet.causes[1]?.sentence).toBe('FiberLB failed on node1-4.');
  });

  it('counts what fails here and there as one cause', () => {
    const spread = [1, 2, 3].flatMap((rack) => [0, 1].map((index) => ['flashdns', rack, index] as const));
    expect(judge(failed(spread)).causes.map(({ sentence }) => sentence)).toEqual([
      'FlashDNS failed on 6 nodes in 3 groups.',
    ]);
  });

  it('traces a fault to a dependency on other nodes only if that works nowhere', () => {
    const site = topologyOf(
      '{ name: site, services: [{ name: db, unit: db.service }, { name: web, unit: web.service, needs: [db] }] }',
    );
    const causesWith = (databases: number) => {
      const units = [
        sample(databases, { rack: 'r1', name: 'db.service' }),
        sample(5, { rack: 'r1', name: 'web.service' }),
      ];
      const results = {
        ...NOTHING,
        ...racks(1),
        units,
        ...failed([
          ['db', 1, 1],
          ['web', 1, 2],
        ]),
      };
      return evaluateFleet({ topology: site, labels, results }).causes.flatMap(({ services }) => services);
    };
    expect([causesWith(1), causesWith(2)]).toEqual([['db'], ['db', 'web']]);
  });

  it('does not name what a failed dependency on the same node explains', () => {
    const { causes, faults } = judge(
      failed([
        ['chainfire', 1, 1],
        ['flaredb', 1, 1],
        ['iam', 1, 1],
      ]),
    );
    expect(causes.map(({ sentence }) => sentence)).toEqual(['Chainfire failed on node1-1.']);
    expect(faults).toHaveLength(3);
  });

  it('is not alarmed by a unit that reloads: none of its states holds', () => {
    const inactive = unit('iam', node(1, 1));
    const fleet = judge({
      inactiveUnitList: [inactive],
      queriedNodes: new Set([inactive.labels.instance ?? '']),
    });
    expect(fleet).toMatchObject({ verdict: 'ok', faults: [] });
  });

  it('tells a dead node from a dead exporter by its probes', () => {
    const silentNodeList = [sample(0, node(1, 1)), sample(0, node(1, 2))];
    const failedProbeList = [
      sample(0, { instance: 'https://node1-1:8080/health', port: '8080', rack: 'r1' }),
    ];
    const fleet = judge({ silentNodeList, failedProbeList });
    expect(fleetRows(fleet, topology).map((row) => [row.node, row.verdict, row.message])).toEqual([
      ['node1-1', 'down', 'does not answer'],
      ['node1-2', 'unknown', 'has no exporter that answers'],
    ]);
  });

  it('never counts a service without data as working', () => {
    const lostUnitList = [unit('iam', node(1, 1))];
    const staleUnitList = [unit('iam', node(1, 2))];
    const units = racks(3).units.map((one) =>
      one.labels.rack === 'r1' && one.labels.name === 'iam.service' ? { ...one, value: 9 } : one,
    );
    const iam = judge({ units, lostUnitList, staleUnitList }).services.find(({ name }) => name === 'iam');
    expect(iam).toMatchObject({ total: 30, down: 0, unknown: 2, verdict: 'unknown' });
  });

  it('needs all probes of a node to fail before the node itself is called silent', () => {
    const [iam, dns] = ['8080', '8085'].map((port) =>
      sample(0, { instance: `https://node1-1:${port}/health`, port, rack: 'r1' }),
    );
    if (iam === undefined || dns === undefined) throw new Error('no probes');
    const silentNodeList = [sample(0, node(1, 1))];
    const lostUnitList = topology.services.map(({ name }) => unit(name, node(1, 1)));
    const units = racks(3).units.map((one) => (one.labels.rack === 'r1' ? { ...one, value: 9 } : one));
    const half = judge({
      ...{ units, silentNodeList, lostUnitList },
      failedProbeList: [iam],
      passingProbeList: [{ ...dns, value: 1 }],
    });
    expect(half.causes.map(({ sentence }) => sentence)).toEqual([
      'IAM does not answer on node1-1.',
      'node1-1 has no exporter that answers.',
    ]);
    const dead = judge({ units, silentNodeList, lostUnitList, failedProbeList: [iam, dns] });
    expect(dead.causes.map(({ sentence }) => sentence)).toEqual(['node1-1 does not answer.']);
    expect(dead.services.every(({ down, total }) => down === 1 && total === 30)).toBe(true);
  });

  /** No exporter answers, and no unit is reported any more. */
  const nothingAnswers = (): Partial<FleetQueryResults> => {
    const all = [1, 2, 3].flatMap((rack) => Array.from({ length: 10 }, (_, index) => node(rack, index)));
    return {
      units: [],
      silentNodeList: all.map((one) => sample(0, one)),
      lostUnitList: all.flatMap((one) => topology.services.map(({ name }) => unit(name, one))),
    };
  };

  it('calls everything down if no node answers, and unknown if only the exporters are gone', () => {
    const dark = nothingAnswers();
    expect(judge(dark)).toMatchObject({
      verdict: 'degraded',
      sentence: 'All 30 nodes of 3 groups have no exporter that answers.',
    });
    expect(judge(dark).services.map(({ verdict, total }) => [verdict, total])).toEqual(
      topology.services.map(() => ['unknown', 30]),
    );
    const failedProbeList = (dark.silentNodeList ?? []).map(({ labels: { instance = '', rack = '' } }) =>
      sample(0, { instance: instance.replace('9100', '8080'), port: '8080', rack }),
    );
    expect(judge({ ...dark, failedProbeList })).toMatchObject({
      verdict: 'down',
      sentence: 'All 30 nodes of 3 groups do not answer.',
    });
  });

  it('misses a service that no node reports any more, also where nodes are only counted', () => {
    const units = racks(3).units.filter(({ labels: { name } }) => name !== 'iam.service');
    const named = [0, 1, 2].map((index) => unit('iam', node(1, index)));
    for (const fleet of [
      judge({ units, lostUnitList: named }),
      judge({ units, lostUnitList: [sample(3, { name: 'iam.service', rack: 'r1' })], isCounted: true }),
    ]) {
      expect(fleet.verdict).toBe('unknown');
      expect(fleet.services.find(({ name }) => name === 'iam')).toMatchObject({ total: 3, unknown: 3 });
      expect(fleet.sentence).toMatch(/^IAM is not reported on/u);
    }
  });

  it('does not forget the units of a dead node when Prometheus has', () => {
    const units = racks(3).units.map((one) => (one.labels.rack === 'r1' ? { ...one, value: 9 } : one));
    const { services } = judge({ units, silentNodeList: [sample(0, node(1, 1))] });
    expect(services.every(({ total, unknown }) => total === 30 && unknown === 1)).toBe(true);
  });

  it('counts each sample as one node if the label for the node is missing', () => {
    const inactiveUnitList = ['r1', 'r1', 'r2'].map((rack) => unit('iam', { rack }));
    const fleet = judge({ inactiveUnitList });
    expect(fleet.verdict).toBe('degraded');
    expect(fleet.sentence).toBe('IAM is not active on 3 nodes in 2 groups.');
  });

  it('counts a node once however many of its probes fail', () => {
    const addresses = ['8080', '9080'].flatMap((port) =>
      [1, 2, 3].map((index) =>
        sample(0, { instance: `node1-${index}:${port}`, port, service: 'iam', rack: 'r1' }),
      ),
    );
    const probes = ['8080', '9080'].map((port) => sample(3, { port, service: 'iam', rack: 'r1' }));
    const units = [sample(1, { name: 'iam.service', rack: 'r1' })];
    const [iam] = judge({ units, probes, failedProbeList: addresses }).services;
    expect(iam).toMatchObject({ total: 3, down: 3, verdict: 'down' });
  });

  it('finds a service that is only probed, by its port', () => {
    const probes = [sample(30, { port: '8080', rack: 'r1' })];
    const failedProbeList = [
      sample(0, { instance: 'https://node1-1:8080/health', port: '8080', rack: 'r1' }),
    ];
    const fleet = judge({ units: [], probes, failedProbeList });
    expect(fleet.services).toMatchObject([{ name: 'iam', total: 30, down: 1 }]);
    expect(fleet.sentence).toBe('IAM does not answer on node1-1.');
  });

  it('counts the same whether each node is named or only counted', () => {
    const one = fc.tuple(
      fc.constantFrom(...topology.services.map(({ name }) => name)),
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 0, max: 9 }),
    );
    fc.assert(
      fc.property(fc.uniqueArray(one, { selector: String, maxLength: 60 }), (broken) => {
        const named = failed(broken);
        const groups = Map.groupBy(
          named.inactiveUnitList ?? [],
          ({ labels: { name, rack } }) => `${name} ${rack}`,
        );
        const counted = [...groups.values()].map((same) =>
          sample(same.length, { name: same[0]?.labels.name ?? '', rack: same[0]?.labels.rack ?? '' }),
        );
        const numbers = ({ services }: Fleet) =>
          services.map(({ name, total, down, byGroup }) => ({ name, total, down, byGroup }));
        expect(numbers(judge({ inactiveUnitList: counted, isCounted: true }))).toEqual(numbers(judge(named)));
      }),
    );
  });
});

it.each([
  ['node07:9100', 'node07'],
  ['https://node07.example:8080/health', 'node07.example'],
  ['10.0.0.7:9100', '10.0.0.7'],
  ['[fe80::7]:9100', 'fe80::7'],
  ['fe80::7', 'fe80::7'],
  ['node07', 'node07'],
])('the host in %s is %s', (instance, host) => {
  expect(hostIn(instance)).toBe(host);
});
