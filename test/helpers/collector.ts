/** Runs one collector over a connection, without a poller. */

import { builtinTopology } from '../../src/config/topology/builtin.ts';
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
  const defaults: CollectorRun = {
    node: { name: 'node01', address: '127.0.0.1', services: [], ports: new Map() } as never,
    topology: builtinTopology(),
    sudo: false,
    clock: systemClock,
    shell: shellOn(connection as SshConnection, collector.limits),
    snapshot: { atMs: 0, units: [] },
    units: [],
    fileTallies: new Map(),
    cluster: undefined,
  };
  return (runOptions: Partial<CollectorRun> = {}) =>
    collector.read({ ...defaults, ...commonOptions, ...runOptions }, state);
};
