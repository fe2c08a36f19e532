/**
 * Tests the evaluation of a large cluster from Prometheus query results. By default there are three racks of ten
 * nodes, and each node runs the nine services of the built-in topology.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { evaluateFleet } from '../../../../src/diagnose/fleet/evaluate-fleet.ts';
import { type FleetReport, withFleet, withIncident } from '../../../../src/diagnose/fleet/headline.ts';
import { type Fleet, type FleetQueryResults, hostIn, type Sample } from '../../../../src/model/fleet.ts';
import { fleetRows } from '../../../../src/state/tree/fleet-rows.ts';
import { topologyFromYaml } from '../shop.ts';
import { evaluateWorld, worldWithNodes } from '../world.ts';

const topology = builtinTopology();
const labels = { node: 'instance', group: 'rack' };
const sample = (value: number, sampleLabels: Readonly<Record<string, string>>): Sample => ({
  labels: sampleLabels,
  value,
});

const EMPTY_RESULTS: FleetQueryResults = {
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

const nodeLabels = (rack: number, index: number) => ({
  instance: `node${rack}-${index}:9100`,
  rack: `r${rack}`,
});
const unitSample = (service: string, sampleLabels: Readonly<Record<string, string>>): Sample =>
  sample(0, { ...sampleLabels, name: `${service}.service` });

/** Evaluates three healthy racks, with these query results replaced. */
const evaluate = (results: Partial<FleetQueryResults>): Fleet =>
  evaluateFleet({ topology, labels, results: { ...EMPTY_RESULTS, ...racks(3), ...results } });

/** The units of these services on these nodes failed. */
const failedUnitResults = (
  instances: readonly (readonly [service: string, rack: number, index: number])[],
): Partial<FleetQueryResults> => {
  const inactive = instances.map(([service, rack, index]) => unitSample(service, nodeLabels(rack, index)));
  return {
    inactiveUnitList: inactive,
    queriedNodes: new Set(inactive.map((one) => one.labels.instance ?? '')),
    states: inactive.map((one) => sample(1, { ...one.labels, state: 'failed' })),
  };
};

describe('the evaluation of a cluster from Prometheus data', () => {
  it('a fleet in which every unit is active is healthy and has no faults', () => {
    expect(evaluate({})).toMatchObject({
      verdict: 'ok',
      sentence: 'All 9 services on 30 nodes work.',
      faults: [],
      groups: ['r1', 'r2', 'r3'],
    });
  });

  it('when the queries return no nodes or no units, the summary says that Prometheus knows no node or no service', () => {
    expect(evaluate({ nodes: [], units: [] }).sentence).toBe('Prometheus knows no node of this cluster.');
    expect(evaluate({ units: [] })).toMatchObject({
      verdict: 'unknown',
      sentence: 'Prometheus knows no service of PlasmaCloud on 30 nodes.',
    });
  });

  it('when a service fails on all nodes of a rack, the summary names the rack and counts the working instances', () => {
    const rack = Array.from({ length: 10 }, (_, index) => ['flashdns', 2, index] as const);
    const fleet = evaluate(failedUnitResults([...rack, ['fiberlb', 1, 4]]));
    expect(fleet).toMatchObject({
      verdict: 'degraded',
      sentence: 'FlashDNS failed on all 10 nodes of r2.',
      users: 'FlashDNS works on 20 of 30 nodes; 1 other service also lost instances.',
    });
    expect(fleet.causes[1]?.sentence).toBe('FiberLB failed on node1-4.');
  });

  it('failures of one service in three racks are merged into one cause', () => {
    const spread = [1, 2, 3].flatMap((rack) => [0, 1].map((index) => ['flashdns', rack, index] as const));
    expect(evaluate(failedUnitResults(spread)).causes.map(({ sentence }) => sentence)).toEqual([
      'FlashDNS failed on 6 nodes in 3 groups.',
    ]);
  });

  it('a failed database on another node explains a failed web service if every database instance is down, and not otherwise', () => {
    const site = topologyFromYaml(
      '{ name: site, services: [{ name: db, unit: db.service }, { name: web, unit: web.service, needs: [db] }] }',
    );
    const causesWith = (databases: number) => {
      const units = [
        sample(databases, { rack: 'r1', name: 'db.service' }),
        sample(5, { rack: 'r1', name: 'web.service' }),
      ];
      const results = {
        ...EMPTY_RESULTS,
        ...racks(1),
        units,
        ...failedUnitResults([
          ['db', 1, 1],
          ['web', 1, 2],
        ]),
      };
      return evaluateFleet({ topology: site, labels, results }).causes.flatMap(({ services }) => services);
    };
    expect([causesWith(1), causesWith(2)]).toEqual([['db'], ['db', 'web']]);
  });

  it('a failed service is not listed as a cause if its dependency on the same node has failed', () => {
    const { causes, faults } = evaluate(
      failedUnitResults([
        ['chainfire', 1, 1],
        ['flaredb', 1, 1],
        ['iam', 1, 1],
      ]),
    );
    expect(causes.map(({ sentence }) => sentence)).toEqual(['Chainfire failed on node1-1.']);
    expect(faults).toHaveLength(3);
  });

  it('a reloading unit, for which no state metric is set, is not reported as a fault', () => {
    const inactive = unitSample('iam', nodeLabels(1, 1));
    const fleet = evaluate({
      inactiveUnitList: [inactive],
      queriedNodes: new Set([inactive.labels.instance ?? '']),
    });
    expect(fleet).toMatchObject({ verdict: 'ok', faults: [] });
  });

  it('a node whose exporter does not respond is down if its probe fails, and unknown without a failed probe', () => {
    const silentNodeList = [sample(0, nodeLabels(1, 1)), sample(0, nodeLabels(1, 2))];
    const failedProbeList = [
      sample(0, { instance: 'https://node1-1:8080/health', port: '8080', rack: 'r1' }),
    ];
    const fleet = evaluate({ silentNodeList, failedProbeList });
    expect(fleetRows(fleet, topology).map((row) => [row.node, row.verdict, row.message])).toEqual([
      ['node1-1', 'down', 'does not answer'],
      ['node1-2', 'unknown', 'has no exporter that answers'],
    ]);
  });

  it('instances with missing or stale metrics count as unknown, not as working', () => {
    const lostUnitList = [unitSample('iam', nodeLabels(1, 1))];
    const staleUnitList = [unitSample('iam', nodeLabels(1, 2))];
    const units = racks(3).units.map((one) =>
      one.labels.rack === 'r1' && one.labels.name === 'iam.service' ? { ...one, value: 9 } : one,
    );
    const iam = evaluate({ units, lostUnitList, staleUnitList }).services.find(({ name }) => name === 'iam');
    expect(iam).toMatchObject({ total: 30, down: 0, unknown: 2, verdict: 'unknown' });
  });

  it('a node with a dead exporter is reported as not answering when all its probes fail, but not when one probe passes', () => {
    const [iam, dns] = ['8080', '8085'].map((port) =>
      sample(0, { instance: `https://node1-1:${port}/health`, port, rack: 'r1' }),
    );
    if (iam === undefined || dns === undefined) throw new Error('no probes');
    const silentNodeList = [sample(0, nodeLabels(1, 1))];
    const lostUnitList = topology.services.map(({ name }) => unitSample(name, nodeLabels(1, 1)));
    const units = racks(3).units.map((one) => (one.labels.rack === 'r1' ? { ...one, value: 9 } : one));
    const oneProbeFails = evaluate({
      ...{ units, silentNodeList, lostUnitList },
      failedProbeList: [iam],
      passingProbeList: [{ ...dns, value: 1 }],
    });
    expect(oneProbeFails.causes.map(({ sentence }) => sentence)).toEqual([
      'IAM does not answer on node1-1.',
      'node1-1 has no exporter that answers.',
    ]);
    const allProbesFail = evaluate({ units, silentNodeList, lostUnitList, failedProbeList: [iam, dns] });
    expect(allProbesFail.causes.map(({ sentence }) => sentence)).toEqual(['node1-1 does not answer.']);
    expect(allProbesFail.services.every(({ down, total }) => down === 1 && total === 30)).toBe(true);
  });

  /** No exporter answers, and no unit is reported any more. */
  const allExportersDown = (): Partial<FleetQueryResults> => {
    const all = [1, 2, 3].flatMap((rack) =>
      Array.from({ length: 10 }, (_, index) => nodeLabels(rack, index)),
    );
    return {
      units: [],
      silentNodeList: all.map((one) => sample(0, one)),
      lostUnitList: all.flatMap((one) => topology.services.map(({ name }) => unitSample(name, one))),
    };
  };

  it('all services are unknown when every exporter is down, and the cluster is down when every probe fails as well', () => {
    const noExporters = allExportersDown();
    expect(evaluate(noExporters)).toMatchObject({
      verdict: 'degraded',
      sentence: 'All 30 nodes of 3 groups have no exporter that answers.',
    });
    expect(evaluate(noExporters).services.map(({ verdict, total }) => [verdict, total])).toEqual(
      topology.services.map(() => ['unknown', 30]),
    );
    const failedProbeList = (noExporters.silentNodeList ?? []).map(
      ({ labels: { instance = '', rack = '' } }) =>
        sample(0, { instance: instance.replace('9100', '8080'), port: '8080', rack }),
    );
    expect(evaluate({ ...noExporters, failedProbeList })).toMatchObject({
      verdict: 'down',
      sentence: 'All 30 nodes of 3 groups do not answer.',
    });
  });

  it('a service that no node reports any more is unknown, with both per-node and aggregated results', () => {
    const units = racks(3).units.filter(({ labels: { name } }) => name !== 'iam.service');
    const named = [0, 1, 2].map((index) => unitSample('iam', nodeLabels(1, index)));
    for (const fleet of [
      evaluate({ units, lostUnitList: named }),
      evaluate({ units, lostUnitList: [sample(3, { name: 'iam.service', rack: 'r1' })], isCounted: true }),
    ]) {
      expect(fleet.verdict).toBe('unknown');
      expect(fleet.services.find(({ name }) => name === 'iam')).toMatchObject({ total: 3, unknown: 3 });
      expect(fleet.sentence).toMatch(/^IAM is not reported on/u);
    }
  });

  it('the units of a node with a dead exporter count as unknown after Prometheus has dropped their series', () => {
    const units = racks(3).units.map((one) => (one.labels.rack === 'r1' ? { ...one, value: 9 } : one));
    const { services } = evaluate({ units, silentNodeList: [sample(0, nodeLabels(1, 1))] });
    expect(services.every(({ total, unknown }) => total === 30 && unknown === 1)).toBe(true);
  });

  it('each sample without a node label counts as one node', () => {
    const inactiveUnitList = ['r1', 'r1', 'r2'].map((rack) => unitSample('iam', { rack }));
    const fleet = evaluate({ inactiveUnitList });
    expect(fleet.verdict).toBe('degraded');
    expect(fleet.sentence).toBe('IAM is not active on 3 nodes in 2 groups.');
  });

  it('an instance with two failing probes is counted as down once', () => {
    const addresses = ['8080', '9080'].flatMap((port) =>
      [1, 2, 3].map((index) =>
        sample(0, { instance: `node1-${index}:${port}`, port, service: 'iam', rack: 'r1' }),
      ),
    );
    const probes = ['8080', '9080'].map((port) => sample(3, { port, service: 'iam', rack: 'r1' }));
    const units = [sample(1, { name: 'iam.service', rack: 'r1' })];
    const [iam] = evaluate({ units, probes, failedProbeList: addresses }).services;
    expect(iam).toMatchObject({ total: 3, down: 3, verdict: 'down' });
  });

  it('a service with probes but no unit metrics is identified by the probed port', () => {
    const probes = [sample(30, { port: '8080', rack: 'r1' })];
    const failedProbeList = [
      sample(0, { instance: 'https://node1-1:8080/health', port: '8080', rack: 'r1' }),
    ];
    const fleet = evaluate({ units: [], probes, failedProbeList });
    expect(fleet.services).toMatchObject([{ name: 'iam', total: 30, down: 1 }]);
    expect(fleet.sentence).toBe('IAM does not answer on node1-1.');
  });

  it('per-node and aggregated results for the same failures give the same instance counts', async () => {
    const one = fc.tuple(
      fc.constantFrom(...topology.services.map(({ name }) => name)),
      fc.integer({ min: 1, max: 3 }),
      fc.integer({ min: 0, max: 9 }),
    );
    await fc.assert(
      fc.property(fc.uniqueArray(one, { selector: String, maxLength: 60 }), (broken) => {
        const named = failedUnitResults(broken);
        const groups = Map.groupBy(
          named.inactiveUnitList ?? [],
          ({ labels: { name, rack } }) => `${name} ${rack}`,
        );
        const counted = [...groups.values()].map((same) =>
          sample(same.length, { name: same[0]?.labels.name ?? '', rack: same[0]?.labels.rack ?? '' }),
        );
        const numbers = ({ services }: Fleet) =>
          services.map(({ name, total, down, byGroup }) => ({ name, total, down, byGroup }));
        expect(numbers(evaluate({ inactiveUnitList: counted, isCounted: true }))).toEqual(
          numbers(evaluate(named)),
        );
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
])('hostIn extracts the host from an instance label: %s gives %s', (instance, host) => {
  expect(hostIn(instance)).toBe(host);
});

describe('aggregated results for a rack of ten nodes', () => {
  const iamUnits = (count: number) => [sample(count, { rack: 'r1', name: 'iam.service' })];
  const iamProbes = (count: number) => [sample(count, { rack: 'r1', port: '8080' })];
  const iamWith = (results: Partial<FleetQueryResults>) =>
    evaluate({ ...racks(1), units: iamUnits(10), isCounted: true, ...results }).services[0];
  const noExporters = { units: [], silentNodeList: [sample(10, { rack: 'r1' })], lostUnitList: iamUnits(10) };

  it.each([0, 3, 10])(
    'when no exporter responds, the %i instances with a failing probe count as down and the rest as unknown',
    (down) => {
      const failedProbeList = down === 0 ? [] : iamProbes(down);
      expect(iamWith({ ...noExporters, probes: iamProbes(10), failedProbeList })).toMatchObject({
        total: 10,
        down,
        unknown: 10 - down,
      });
    },
  );

  it('eight dead exporters and three failing probes in a rack of ten nodes give 10 instances, of which 3 are down', () => {
    const results = {
      units: iamUnits(2),
      silentNodeList: [sample(8, { rack: 'r1' })],
      lostUnitList: iamUnits(8),
    };
    expect(iamWith({ ...results, failedProbeList: iamProbes(3) })).toMatchObject({ total: 10, down: 3 });
  });

  it('aggregated counts of three inactive units and four failing probes give four down instances, not seven', () => {
    expect(iamWith({ inactiveUnitList: iamUnits(3), failedProbeList: iamProbes(4) })).toMatchObject({
      total: 10,
      down: 4,
    });
  });
});

describe('the headline of a cluster that is evaluated from Prometheus data', () => {
  const cluster = evaluateWorld(worldWithNodes(1));

  it('a healthy cluster becomes unknown once the Prometheus data is outdated', () => {
    const report = { fleet: evaluate({}), dataMs: 0, staleAfterMs: 60_000 };
    expect(withFleet(cluster, report, 59_000)).toMatchObject({
      verdict: 'ok',
      counts: { ok: 270, unknown: 0 },
    });
    expect(withFleet(cluster, report, 61_000)).toMatchObject({
      verdict: 'unknown',
      counts: { ok: 0, unknown: 270 },
    });
  });

  it('when the first Prometheus query fails, the headline has the verdict "unknown" and shows the problem and its remedy', () => {
    const queryFailure = { problem: 'Access is denied', remedy: 'Check the token.' };
    expect(withFleet(cluster, { queryFailure }, 0).headline).toMatchObject({
      verdict: 'unknown',
      localProblem: 'Access is denied. Check the token.',
    });
  });
});

describe('the incident of a fleet', () => {
  const cluster = evaluateWorld(worldWithNodes(1));
  const iamProbe = sample(0, { ...nodeLabels(1, 1), port: '8080' });
  const iamFails = { failedProbeList: [iamProbe] };
  const outage = { ...failedUnitResults([['flaredb', 1, 1]]), ...iamFails };

  /** The successive headlines, if Prometheus gives each of these answers four times, 15 s apart. */
  const headlinesOf = (...answers: readonly Partial<FleetQueryResults>[]): readonly string[] => {
    let report: FleetReport = {};
    const sentences = answers
      .flatMap((answer) => [answer, answer, answer, answer])
      .map((answer, index) => {
        const nowMs = 1_000_000 + index * 15_000;
        report = withIncident(report, { fleet: evaluate(answer) }, topology, nowMs);
        return withFleet(cluster, report, nowMs).headline.sentence;
      });
    return sentences.filter((sentence, index) => sentence !== sentences[index - 1]).slice(1);
  };

  it('recovers after the repair, says if that has not helped, and closes', () => {
    expect(headlinesOf({}, outage, iamFails, {})).toEqual([
      'FlareDB failed on node1-1.',
      'The fault has ended, and the cluster is recovering.',
      'The repair has not helped so far. IAM does not answer on node1-1.',
      'All 9 services on 30 nodes work.',
    ]);
  });

  it('recovers after a lost node has returned', () => {
    const lost = {
      silentNodeList: [sample(0, nodeLabels(1, 1))],
      silentProbeList: [iamProbe],
      ...iamFails,
    };
    expect(headlinesOf({}, lost, iamFails).slice(0, 2)).toEqual([
      'node1-1 does not answer.',
      'The fault has ended, and the cluster is recovering.',
    ]);
  });

  it('does not recover while the failures spread to more nodes', () => {
    const spread = { failedProbeList: [iamProbe, sample(0, { ...nodeLabels(2, 1), port: '8080' })] };
    expect(headlinesOf({}, outage, spread).join()).not.toMatch(/recovering|repair/u);
  });

  it('does not recover because the failed unit is no longer reported', () => {
    const unreported = { ...iamFails, lostUnitList: [unitSample('flaredb', nodeLabels(1, 1))] };
    expect(headlinesOf({}, outage, unreported).join()).not.toMatch(/recovering|repair/u);
  });
});
