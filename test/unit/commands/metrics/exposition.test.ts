/** Tests the Prometheus metrics that are exported for simulated incidents on three nodes, and their documentation. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { createExposition } from '../../../../src/commands/metrics/exposition.ts';
import { METRICS, type Metric } from '../../../../src/commands/metrics/table.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { evaluateCluster } from '../../../../src/diagnose/evaluate.ts';
import { applyObservations } from '../../../../src/facts/fold-facts.ts';
import { expectedTargets } from '../../../../src/model/topology/graph.ts';
import { readPrometheus, seriesValue } from '../../../helpers/prometheus-text.ts';
import {
  failedProbeResult,
  healthyProbeResult,
  NOW_MS,
  sampleInventory,
} from '../../../helpers/sample-cluster.ts';
import { type Incident, startIncident } from '../../diagnose/situations/incident.ts';

const readProjectFile = (name: string): string =>
  readFileSync(new URL(`../../../../${name}`, import.meta.url), 'utf8');
const topology = builtinTopology();

/** Exports the metrics for the incident's current state, and parses them. */
const scrapeMetrics = async (incident: Incident, cluster = 'demo-cluster') => {
  const inventory = sampleInventory(3, cluster);
  const exposition = createExposition({ version: '1.2.3', topology, inventory });
  return readPrometheus(await exposition.text(incident.appState()));
};

describe('the exported metrics', () => {
  it('each state metric has the value 1 for the current state, and 0 for every other state', async () => {
    const incident = startIncident(3);
    incident.crash('chainfire.service', ['node01', 'node02']);
    incident.wait();
    const families = await scrapeMetrics(incident);
    const state = incident.state();
    expect(state.verdict).toBe('down');
    for (const [name, { states, labels }] of Object.entries<Metric>(METRICS)) {
      if (states === undefined) continue;
      const { samples } = families.get(name) ?? { samples: [] };
      const stateLabel = labels.at(-1) ?? '';
      const sets = Map.groupBy(samples, (sample) =>
        JSON.stringify({ ...sample.labels, [stateLabel]: undefined }),
      );
      expect(sets.size).toBeGreaterThan(0);
      for (const set of sets.values()) {
        expect(set.map((sample) => sample.labels[stateLabel])).toEqual(states);
        expect(
          set.reduce((sum, { value }) => sum + value, 0),
          JSON.stringify(set),
        ).toBe(1);
      }
    }
    for (const { service, node, verdict } of state.instances.values()) {
      expect(seriesValue(families, 'plasmatop_instance_verdict', { service, node, verdict })).toBe(1);
    }
    for (const { id, state: capabilityState } of state.capabilities) {
      const labels = { capability: id, state: capabilityState };
      expect(seriesValue(families, 'plasmatop_capability_state', labels)).toBe(1);
    }
    const service = 'chainfire';
    expect(seriesValue(families, 'plasmatop_quorum_state', { service, state: 'lost' })).toBe(1);
    expect(seriesValue(families, 'plasmatop_quorum_votes', { service })).toBe(1);
    expect(seriesValue(families, 'plasmatop_quorum_votes_needed', { service })).toBe(2);
    expect(seriesValue(families, 'plasmatop_quorum_leader_known', { service })).toBe(0);
    expect(seriesValue(families, 'plasmatop_quorum_fault', { service, fault: 'no-leader' })).toBe(1);
    expect(seriesValue(families, 'plasmatop_causes')).toBe(state.causes.length);
  });

  it('the exported metrics report both leaders of a split brain as degraded', async () => {
    const incident = startIncident(3);
    incident.split('chainfire', ['node01']);
    incident.wait(30);
    const families = await scrapeMetrics(incident);
    const service = 'chainfire';
    expect(seriesValue(families, 'plasmatop_quorum_fault', { service, fault: 'two-leaders' })).toBe(1);
    const leaders = [...incident.state().instances.values()].filter(
      ({ conditions }) => conditions.group?.reason?.kind === 'two-leaders',
    );
    expect(leaders).toHaveLength(2);
    for (const { node } of leaders) {
      const labels = { service, node };
      expect(seriesValue(families, 'plasmatop_instance_verdict', { ...labels, verdict: 'ok' })).toBe(0);
      expect(seriesValue(families, 'plasmatop_instance_verdict', { ...labels, verdict: 'degraded' })).toBe(1);
    }
  });

  it('the exported metrics match the METRICS table exactly in names, types and labels', async () => {
    const families = await scrapeMetrics(startIncident(3));
    expect([...families.keys()].toSorted()).toEqual(Object.keys(METRICS).toSorted());
    for (const [name, { kind, help, labels }] of Object.entries<Metric>(METRICS)) {
      const family = families.get(name);
      expect(family).toMatchObject({ type: kind, help });
      for (const sample of family?.samples ?? []) {
        const labelNames = Object.keys(sample.labels).filter((label) => label !== 'le');
        expect(labelNames.toSorted()).toEqual([...labels].toSorted());
      }
    }
  });

  it('the exported metrics omit the data age before the first poll', async () => {
    const incident = startIncident(3);
    const { cluster, ...inputs } = incident.appState();
    const { dataAgeMs, ...clusterBeforePoll } = cluster;
    expect(dataAgeMs).toBeDefined();
    const inventory = sampleInventory(3);
    const exposition = createExposition({ version: '1.2.3', topology, inventory });
    const samplesOf = async (state: typeof cluster) =>
      readPrometheus(await exposition.text({ ...inputs, cluster: state })).get('plasmatop_data_age_seconds')
        ?.samples;
    expect(await samplesOf(clusterBeforePoll)).toEqual([]);
    expect(await samplesOf(cluster)).toHaveLength(1);
    expect(await samplesOf(clusterBeforePoll)).toEqual([]);
  });

  it('the host fault metric has one series per fault, and no series for a healthy node', async () => {
    const inputs = startIncident(3).appState();
    const full = { mounts: ['/'], sizeKib: 1000, freeKib: 0 };
    const hosts = [
      { kind: 'host', node: 'node01', host: { atMs: NOW_MS, fileSystems: [], clockMs: 0 } },
      { kind: 'host', node: 'node02', host: { atMs: NOW_MS, fileSystems: [full], clockMs: 60_000 } },
    ] as const;
    const facts = applyObservations(inputs.facts, hosts);
    const cluster = evaluateCluster({ ...inputs, facts, previous: inputs.cluster });
    const inventory = sampleInventory(3);
    const exposition = createExposition({ version: '1.2.3', topology, inventory });
    const families = readPrometheus(await exposition.text({ ...inputs, facts, cluster }));
    const { samples = [] } = families.get('plasmatop_node_host_fault') ?? {};
    expect(samples.map(({ labels, value }) => [labels, value])).toEqual([
      [{ node: 'node02', kind: 'full' }, 1],
      [{ node: 'node02', kind: 'clock' }, 1],
    ]);
  });

  it('the exported metrics include the expiry of certificates and the state of connections', async () => {
    const incident = startIncident(3);
    incident.expireCertificateInDays('node02', 5);
    incident.refuseSsh('node03');
    incident.wait();
    const families = await scrapeMetrics(incident);
    const expirySeconds = seriesValue(families, 'plasmatop_certificate_expiry_timestamp_seconds', {
      service: 'chainfire',
      node: 'node02',
    });
    expect(expirySeconds).toBe(
      (incident.state().instances.get('chainfire@node02')?.certificateNotAfterMs ?? 0) / 1000,
    );
    expect(seriesValue(families, 'plasmatop_ssh_state', { node: 'node03', state: 'failed' })).toBe(1);
    expect(seriesValue(families, 'plasmatop_ssh_state', { node: 'node03', state: 'up' })).toBe(0);
  });

  it("the exported metrics contain no text from a node's response, and escape the cluster's name", async () => {
    const incident = startIncident(3);
    incident.respondUnhealthy('chainfire', ['node02'], { status: 'evil"}\n# HELP x', state: 'p0wned' });
    incident.wait();
    const families = await scrapeMetrics(incident, 'a "b"\\\nc');
    const labels = { version: '1.2.3', cluster: 'a "b"\\\nc', topology: 'plasmacloud' };
    expect(seriesValue(families, 'plasmatop_build_info', labels)).toBe(1);
    expect(JSON.stringify([...families])).not.toMatch(/evil|p0wned/u);
  });
});

describe('the counters', () => {
  it('the counters count probes by service and node and failures by kind, and ignore unwatched checks', async () => {
    const inventory = sampleInventory(3);
    const exposition = createExposition({ version: '1.2.3', topology, inventory });
    const incident = startIncident(3);
    const target = expectedTargets(topology, inventory).find(({ instance }) => instance === 'iam@node01');
    if (target === undefined) throw new Error('no such target');
    const before = readPrometheus(await exposition.text(incident.appState()));
    const labels = { service: 'iam', node: 'node01' };
    expect(seriesValue(before, 'plasmatop_probes_total', labels)).toBe(0);
    expect(before.get('plasmatop_probe_failures_total')?.samples).toEqual([]);
    const timeoutResult = failedProbeResult(NOW_MS, 'timeout', 'no answer');
    exposition.count([
      { kind: 'probe', check: target.id, result: healthyProbeResult(target, NOW_MS, 4) },
      { kind: 'probe', check: target.id, result: timeoutResult },
      { kind: 'probe', check: target.id, result: timeoutResult },
      { kind: 'probe', check: 'stranger@node01#https', result: timeoutResult },
    ]);
    const families = readPrometheus(await exposition.text(incident.appState()));
    expect(seriesValue(families, 'plasmatop_probes_total', labels)).toBe(3);
    const { samples = [] } = families.get('plasmatop_probe_failures_total') ?? {};
    expect(samples.map((sample) => [sample.labels, sample.value])).toEqual([
      [{ ...labels, kind: 'timeout' }, 2],
    ]);
    const durations = families.get('plasmatop_probe_duration_seconds')?.samples ?? [];
    const count = durations.filter(
      (sample) => sample.name.endsWith('_count') && sample.labels.service === 'iam',
    );
    expect(count.map(({ value }) => value)).toEqual([1]);
  });
});

/** Asserts that PromQL label matchers use only labels and states that the metric has. */
const expectValidMatchers = (seriesName: string, matchers: string, metric: Metric | undefined): void => {
  for (const [, label = '', values = ''] of matchers.matchAll(/([a-z]+)=~?"([^"]*)"/gu)) {
    expect(metric?.labels, seriesName).toContain(label);
    const states = label === metric?.labels.at(-1) ? metric?.states : undefined;
    for (const value of values.split('|'))
      if (states !== undefined) expect(states, seriesName).toContain(value);
  }
};

describe('the documentation of the metrics', () => {
  it('every metric, label and state that the alert rules and the Prometheus page refer to exists', () => {
    const { groups } = parse(readProjectFile('docs/plasmatop.rules.yaml')) as {
      readonly groups: readonly {
        readonly rules: readonly { readonly alert: string; readonly expr: string }[];
      }[];
    };
    const expressions = groups.flatMap(({ rules }) => rules.map(({ expr }) => expr));
    const inDocument = readProjectFile('docs/prometheus.md');
    expect(expressions.length).toBeGreaterThan(5);
    const references = [...expressions, inDocument]
      .join('\n')
      .matchAll(/\b(plasmatop_[a-z_]+)(?:\{([^}]*)\})?/gu);
    let referenceCount = 0;
    for (const [, seriesName = '', matchers = ''] of references) {
      const name = seriesName.replace(/_(?:bucket|sum|count)$/u, '');
      const metric = Object.entries<Metric>(METRICS).find(([metricName]) => metricName === name)?.[1];
      expect(metric, seriesName).toBeDefined();
      if (name !== seriesName) expect(metric?.kind, seriesName).toBe('histogram');
      referenceCount += 1;
      expectValidMatchers(seriesName, matchers, metric);
    }
    expect(referenceCount).toBeGreaterThan(10);
  });
});
