/** Runs one collector over a connection, without a poller. */

import { addMeasurement, newNodeAnalysis } from '../../src/analyse/analyse.ts';
import { builtinTopology } from '../../src/config/topology/builtin.ts';
import { focusOn } from '../../src/diagnose/focus.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { Collector, CollectorRun } from '../../src/observe/collect/collector.ts';
import { shellOn } from '../../src/observe/collect/shell.ts';
import type { SshConnection } from '../../src/observe/ssh/types.ts';

/** Returns a function that runs the collector, which keeps its state between the calls. */
export const collectorOn = <State, Result>(
  collector: Collector<string, State, Result>,
  connection: object,
  commonOptions: Partial<CollectorRun> = {},
) => {
  const state = collector.newState?.() as State;
  const defaults: Omit<CollectorRun, 'analyse' | 'focus'> = {
    node: { name: 'node01', address: '127.0.0.1', services: [], ports: new Map() } as never,
    topology: builtinTopology(),
    sudo: false,
    clock: systemClock,
    shell: shellOn(connection as SshConnection, collector.limits),
    snapshot: { atMs: 0, units: [] },
    units: [],
    analysis: newNodeAnalysis(),
    cluster: undefined,
  };
  return (runOptions: Partial<CollectorRun> = {}) => {
    const options = { ...defaults, ...commonOptions, ...runOptions };
    const run: CollectorRun = {
      ...options,
      focus: options.cluster && focusOn(options.cluster, options.node.name),
      analyse: (measurement) => addMeasurement(run.analysis, measurement, run),
    };
    return collector.read(run, state);
  };
};
