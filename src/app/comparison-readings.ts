/** Reads the facts that are compared before and after an action: its units' ports, log and workers, and their peers. */

import type { RunnerOptions } from '../act/run/runner-options.ts';
import type { Observation } from '../model/observation.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { inspectionOf, inspectUnits } from '../observe/processes/inspect.ts';
import { countPeers } from '../observe/sockets/peer-counts.ts';
import { listConnections } from '../observe/sockets/sockets.ts';

/** Several actions on one node may be verified at the same time, so the facts keep this many inspections. */
const INSPECTIONS_KEPT = 4;

type ReadingOptions = Pick<RunnerOptions, 'connections' | 'clock' | 'cluster'> & {
  readonly sudo: boolean;
  /** Adds the observations to the facts at once. */
  readonly report: (observations: readonly Observation[]) => void;
};

export const comparisonReadings = ({
  connections,
  clock,
  cluster,
  sudo,
  report,
}: ReadingOptions): Pick<RunnerOptions, 'inspect' | 'readPeers'> => ({
  inspect: async (node, request, signal) => {
    const atMs = clock.now();
    const connection = connections.connection(node);
    if (connection === undefined) return;
    const inspection = inspectionOf(request, atMs, await inspectUnits(connection, request, { signal, sudo }));
    const others = (cluster().facts.inspections.get(node) ?? []).filter(
      ({ units }) => units.join() !== request.units.join(),
    );
    report([{ kind: 'inspections', node, response: [inspection, ...others].slice(0, INSPECTIONS_KEPT) }]);
  },

  readPeers: async (services, nodes, signal) => {
    const atMs = clock.now();
    const readings = [...new Set(nodes)].map(async (node) => {
      const connection = connections.connection(node);
      const listed = connection && (await listConnections(shellOn(connection, { signal })));
      return listed === undefined ? [] : [[node, listed] as const];
    });
    const byNode = new Map((await Promise.all(readings)).flat());
    const countsOn = (node: string) => [
      ...services.map((service) => ({
        service: service.name,
        atMs,
        count: countPeers(byNode, service, node),
      })),
      ...(cluster().facts.peerCounts.get(node) ?? []).filter((old) =>
        services.every(({ name }) => name !== old.service),
      ),
    ];
    report([...byNode.keys()].map((node) => ({ kind: 'peerCounts', node, response: countsOn(node) })));
  },
});
