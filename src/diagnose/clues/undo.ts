/** Turns a clue into a step, where there would be only a guess. Pure. */

import type { RootCause } from '../../model/cause.ts';
import type { Cluster } from '../../model/cluster.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { ruleFor } from '../causes/rules.ts';
import { firstAndOthers, manualStep, type Proposal } from '../next-steps/proposal.ts';
import { undoText } from './changes.ts';
import { differencesOf } from './differences.ts';

const remedyOf = (cause: RootCause, cluster: Cluster): string | undefined => {
  const undo = undoText(cause, cluster);
  if (undo !== undefined) return undo;
  const odd = differencesOf(cause, cluster).find(({ kind, paths }) => paths || kind === 'package');
  return odd && `undo what differs in ${odd.paths ? odd.name : 'its package'}`;
};

/** The steps of a cause, after one that names what was changed, if they only try a restart or send to the log. */
export const withUndo = (
  cause: RootCause,
  cluster: Cluster,
  steps: readonly Proposal[],
): readonly Proposal[] => {
  const [first] = steps;
  const instances = instancesAmong(cluster, cause.subjects);
  if (first === undefined || instances.length === 0) return steps;
  const isGuess =
    first.lastResort || first.isVague || ruleFor(cause).isPaused || cause.reason?.kind === 'other-port';
  const remedy = isGuess ? remedyOf(cause, cluster) : undefined;
  if (remedy === undefined) return steps;
  const step = manualStep(cause, cluster, `${remedy}: ${firstAndOthers(instances)}`, instances);
  const place = Math.min(...steps.map((one) => one.place)) - 0.01;
  return [{ ...step, id: `undo ${step.id}`, place, brings: [] }, ...steps];
};
