/** Relates the results of configuration tests, which a collector runs for each plan, to planned changes. Pure. */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ConfigTestResult } from '../../model/config-test.ts';
import type { NodeName } from '../../model/inventory.ts';
import { unitOn } from '../../model/lookup.ts';
import { changesOfKind, type PlannedChange, type UnitChange } from '../../model/planned-change.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { isUp } from '../../model/unit-state.ts';

/** Returns the result for the files that the change would apply; undefined if the unit's present run has none. */
export const configTestOf = (cluster: Cluster, change: UnitChange): ConfigTestResult | undefined => {
  const { node, unit: name, origin } = change;
  const unit = unitOn(cluster, node, name);
  const result = cluster.facts.configTests.get(node)?.find((one) => one.unit === name);
  const applies = origin !== 'custom-command' && isUp(unit) && result?.invocation === unit?.invocation;
  return applies ? result : undefined;
};

export const configTestsOf = (
  cluster: Cluster,
  changes: readonly PlannedChange[],
): readonly ConfigTestResult[] =>
  changesOfKind(changes, 'restart', 'reload').flatMap((change) => configTestOf(cluster, change) ?? []);

/** Describes a test that has failed, or could not run. */
export const configTestProblem = (node: NodeName, { unit, state, detail }: ConfigTestResult): string =>
  `the configuration of ${unitLabel(unit)} on ${node} ${state === 'failed' ? 'has an error' : 'could not be tested'}: ${detail}`;

/** Refuses to apply a configuration that has failed its test. For a reboot, that is a hazard instead. */
export const configTestRefusals = (cluster: Cluster, changes: readonly PlannedChange[]): readonly string[] =>
  changesOfKind(changes, 'restart', 'reload').flatMap((change) => {
    const result = change.origin === 'reboot' ? undefined : configTestOf(cluster, change);
    return result?.state === 'failed' ? configTestProblem(change.node, result) : [];
  });

/** Warns of files that may be wrong, and of files that harm the running program as soon as it reads them. */
export const configTestHazards = ({
  cluster,
  changes,
}: {
  readonly cluster: Cluster;
  readonly changes: readonly PlannedChange[];
}): readonly string[] =>
  changesOfKind(changes, 'restart', 'reload').flatMap((change) => {
    const { changedAccount, mayHaveError } = configTestOf(cluster, change) ?? {};
    const subject = `${unitLabel(change.unit)} on ${change.node}`;
    if (changedAccount)
      return `${subject} runs as ${changedAccount.running}, but its configuration now has the user ${changedAccount.configured}: even a failed test or reload takes the temporary folders from its workers, and large requests then fail`;
    const survivesError =
      change.kind === 'reload' && serviceByUnit(cluster.topology, change.unit)?.keepsOldConfiguration;
    return mayHaveError && !survivesError
      ? `${subject} may not start again: its configuration test fails, perhaps only for want of its environment variables`
      : [];
  });
