/** Renders the metrics of table.ts in the text format of Prometheus, and feeds the counters with observations. */

import { Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { CheckTarget, Inventory } from '../../model/inventory.ts';
import type { Observation } from '../../model/observation.ts';
import { expectedTargets } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import { METRICS, type Metric, type MetricName, type ScrapedState } from './table.ts';

/** Bucket limits in seconds: from one millisecond to the longest timeout in practical use. */
const BUCKETS_S = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];

export type ExpositionOptions = {
  readonly version: string;
  readonly topology: Topology;
  readonly inventory: Inventory;
};

const settingsOf = (registry: Registry, name: MetricName) => {
  const { help, labels }: Metric = METRICS[name];
  return { name, help, labelNames: labels, registers: [registry] };
};

/** Counts observations; those of unconfigured checks and nodes are ignored. */
const createCounters = (registry: Registry, { topology, inventory }: ExpositionOptions) => {
  const probes = new Counter(settingsOf(registry, 'plasmatop_probes_total'));
  const failures = new Counter(settingsOf(registry, 'plasmatop_probe_failures_total'));
  const snapshots = new Counter(settingsOf(registry, 'plasmatop_unit_polls_total'));
  const histogram = settingsOf(registry, 'plasmatop_probe_duration_seconds');
  const durations = new Histogram({ ...histogram, buckets: BUCKETS_S });
  const targets = new Map<string, CheckTarget>();
  for (const target of expectedTargets(topology, inventory)) {
    targets.set(target.id, target);
    // Starts at 0, so that Prometheus can compute a rate from the first event on.
    probes.inc({ service: target.service, node: target.node }, 0);
    durations.zero({ service: target.service, check: target.spec.id });
  }
  const nodes = new Set(inventory.nodes.map(({ name }) => name));
  for (const node of nodes) snapshots.inc({ node }, 0);

  return (observations: readonly Observation[]): void => {
    for (const observation of observations) {
      if (observation.kind === 'units' && nodes.has(observation.node))
        snapshots.inc({ node: observation.node });
      if (observation.kind !== 'probe') continue;
      const target = targets.get(observation.check);
      if (target === undefined) continue;
      const { service, node, spec } = target;
      const { result } = observation;
      probes.inc({ service, node });
      if (result.ok) durations.observe({ service, check: spec.id }, result.phases.totalMs / 1000);
      else failures.inc({ service, node, kind: result.failure.kind });
    }
  };
};

export const createExposition = (options: ExpositionOptions) => {
  const { version, topology, inventory } = options;
  const registry = new Registry();
  const buildLabels = { version, cluster: inventory.cluster, topology: topology.name };
  const gauges = Object.entries<Metric>(METRICS).flatMap(([name, { help, labels, collect }]) =>
    collect
      ? { collect, labels, gauge: new Gauge({ name, help, labelNames: labels, registers: [registry] }) }
      : [],
  );
  return {
    contentType: registry.contentType,
    count: createCounters(registry, options),
    text: (state: ScrapedState): Promise<string> => {
      for (const { gauge, labels, collect } of gauges) {
        // Series that are no longer known would otherwise keep their last value for ever.
        gauge.reset();
        // prom-client resets a gauge without labels to 0, which would look like a known value.
        if (labels.length === 0) gauge.remove();
        for (const [seriesLabels, value] of collect({ ...state, buildLabels }))
          if (value !== undefined) gauge.set(seriesLabels, value);
      }
      return registry.metrics();
    },
  };
};
