/**
 * Asks a program whether its group can do without the member that an action interrupts. This is not a regular check,
 * because a program such as MinIO logs an error for each refusal.
 */

import { interpretResponse, isWrongResponse } from '../../facts/health-response.ts';
import { pause } from '../../lib/pause.ts';
import type { StopAnswer } from '../../model/before-stop.ts';
import { isHttp } from '../../model/checks/kinds.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import { membersOf } from '../../model/lookup.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';

/** A group may still be recovering from the previous step of a rollout, so a confirmed action waits this long, ms. */
const RECOVERY_MS = 60_000;
const RETRY_MS = 5000;

/** Returns the requests for the running members that have these units on the node. A sole member is always needed. */
const stopRequests = (cluster: Cluster, node: string, units: readonly UnitName[]): readonly CheckTarget[] =>
  instancesWithUnits(cluster, node, units).flatMap(({ service, unit, checks }): CheckTarget | [] => {
    const request = serviceByName(cluster.topology, service)?.beforeStop;
    if (request === undefined || !isUp(unit) || membersOf(cluster, service).length < 2) return [];
    const target = checks
      .flatMap(({ id }) => cluster.facts.checks.get(id)?.target ?? [])
      .find(({ spec }) => isHttp(spec));
    if (target === undefined || !isHttp(target.spec)) return [];
    const { text: _text, matches: _matches, samples: _samples, json: _json, ...route } = target.spec;
    const spec = { ...route, status: [200], path: request.path, fields: request.fields };
    return { ...target, id: `${target.instance}#before-stop`, spec };
  });

const answerIn = ({ spec }: CheckTarget, result: ProbeResult): StopAnswer['answer'] => {
  if (!result.ok) return isWrongResponse(result.failure.kind) ? 'needed' : 'none';
  return interpretResponse(spec, result).reason === undefined ? 'dispensable' : 'needed';
};

export const stopAnswersCollector = defineCollector({
  name: 'stopAnswers',
  dueAt: ['plan', 'send'],
  isNeededBy: ({ target, changes }, cluster) =>
    cluster !== undefined && stopRequests(cluster, target.node, interruptedUnits(changes)).length > 0,
  read: async ({ cluster, node, plans = [], isConfirmed, probe, clock, shell: { signal } }) => {
    if (cluster === undefined || probe === undefined || plans.length === 0) return undefined;
    const earlierAnswers = cluster.facts.stopAnswers.get(node.name) ?? [];
    const ask = async (target: CheckTarget): Promise<StopAnswer> => {
      const { service } = target;
      const wasDispensable = earlierAnswers.some(
        (one) => one.service === service && one.answer === 'dispensable',
      );
      const deadlineMs = clock.monotonic() + (isConfirmed && wasDispensable ? RECOVERY_MS : 0);
      for (;;) {
        const answer = answerIn(target, await probe(target, signal));
        if (answer === 'dispensable' || clock.monotonic() >= deadlineMs || signal.aborted)
          return { service, answer };
        await pause(RETRY_MS, signal);
      }
    };
    const units = interruptedUnits(plans.flatMap(({ changes }) => changes));
    const answers = await Promise.all(stopRequests(cluster, node.name, units).map(ask));
    const otherAnswers = earlierAnswers.filter(({ service }) =>
      answers.every((one) => one.service !== service),
    );
    return [...otherAnswers, ...answers];
  },
});
