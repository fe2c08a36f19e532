/** Finds the interrupted members that their own program says its group cannot do without. Pure. */

import { doesNoWork } from '../../diagnose/health/serving.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { changedInstances } from './changed-instances.ts';
import type { ChangeSet } from './changes.ts';
import { unreadHazard } from './unchecked.ts';

/** Returns one sentence for each such member, and for each one that was asked and gave no answer. */
export const neededMemberHazards = ({ cluster, changes }: ChangeSet): readonly string[] =>
  changedInstances(cluster, changes, interruptedUnits).flatMap((instance) => {
    const { service, node } = instance;
    const request = serviceByName(cluster.topology, service)?.beforeStop;
    const answer = cluster.facts.stopAnswers.get(node)?.find((one) => one.service === service)?.answer;
    if (request === undefined || doesNoWork(instance)) return [];
    if (answer === 'none') return unreadHazard(`whether ${service} can do without ${node}`);
    return answer === 'needed'
      ? `${service} does not confirm that it can do without ${node}: ${request.message}`
      : [];
  });
