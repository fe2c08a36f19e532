/**
 * Combines the forecasts of single steps into the forecast of a rollout. Each step is planned against the present
 * cluster, so its forecast must be corrected for the votes that earlier steps bring back, and for the steps that run in
 * parallel. Pure.
 */

import type { Plan, QuorumForecast } from '../../model/action.ts';
import type { PlannedStep } from '../../model/rollout.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { highestOfRisks, isHigherRisk, residualRisk, riskRank } from '../plan/risk.ts';

/** Returns the quorum groups in which a step restores a vote that is missing now. */
const restoredGroups = (topology: Topology, { plan, role }: PlannedStep): readonly ServiceName[] =>
  role === 'down'
    ? plan.quorum
        .filter(({ during, after }) => after > during)
        .map(({ service }) => service)
        .filter((name) => {
          const service = serviceByName(topology, name);
          return service !== undefined && plan.units.some((unit) => hasUnit(service, unit));
        })
    : [];

/** Adds `votes` to the counts before, during and after the step, up to the size of the group. */
const withMoreVotes = (forecast: QuorumForecast, votes: number): QuorumForecast => {
  const { expected, needed } = forecast;
  const addVotes = (count: number): number => Math.min(expected, count + votes);
  const now = addVotes(forecast.now);
  const during = Math.min(now, forecast.during + votes);
  return { ...forecast, now, during, after: addVotes(forecast.after), breaks: during < needed };
};

/**
 * Adds the votes that the `earlier` steps restore to the plan's forecast. If the quorum then holds, the operator need
 * not type a name for it. Should the votes not come back, the step is refused when its turn comes.
 */
export const withRestoredVotes = (topology: Topology, plan: Plan, earlier: readonly PlannedStep[]): Plan => {
  const restoredServices = earlier.flatMap((step) => restoredGroups(topology, step));
  if (restoredServices.length === 0) return plan;
  const quorum = plan.quorum.map((forecast) =>
    withMoreVotes(forecast, restoredServices.filter((service) => service === forecast.service).length),
  );
  const brokeQuorum = plan.quorum.some(({ breaks }) => breaks);
  // Units that stay stopped are a risk that no restored vote removes.
  if (!brokeQuorum || plan.skips !== undefined || quorum.some(({ breaks }) => breaks))
    return { ...plan, quorum };
  const { confirmationText, risk: _risk, loss: _loss, ...fields } = plan;
  if (quorum.some(({ uncertainty }) => uncertainty !== undefined))
    return { ...fields, quorum, users: [], confirmationText, risk: { kind: 'unknown-votes' } };
  // No restored vote removes a hazard, or proves another change safe.
  const risk = residualRisk(plan);
  return { ...fields, quorum, users: [], ...(risk && { risk, confirmationText }) };
};

/** Gives all parallel steps the highest risk among them, because each runs while the others are down. */
export const withSharedRisk = (steps: readonly PlannedStep[]): readonly PlannedStep[] => {
  const sharedRisk = highestRisk(steps.map(({ plan }) => plan));
  return steps.map((step) =>
    isHigherRisk(sharedRisk.risk, step.plan.risk) ? { ...step, plan: { ...step.plan, ...sharedRisk } } : step,
  );
};

/** Returns the highest risk of the plans, and the name that the operator must type to accept it. */
export const highestRisk = (plans: readonly Plan[]): Pick<Plan, 'confirmationText' | 'risk'> => {
  const [riskiestPlan] = plans
    .filter(({ confirmationText }) => confirmationText !== undefined)
    .toSorted((a, b) => riskRank(a.risk) - riskRank(b.risk));
  return riskiestPlan === undefined
    ? {}
    : {
        confirmationText: riskiestPlan.confirmationText,
        risk: highestOfRisks(plans.map(({ risk }) => risk)),
      };
};

/**
 * Returns the votes that an action adds or removes for good. The voters in `away`, which are down for other reasons
 * meanwhile, do not count as its loss.
 */
const voteGainOf = ({ now, after, away = [] }: QuorumForecast): number => after - (now - away.length);

/**
 * Returns one forecast for each quorum group: the votes before the rollout, at its worst step, and after it.
 * `independentPlans` has each step planned without the others. If the verb `interrupts`, the quorum is evaluated at the
 * worst step, and otherwise at the end.
 */
export const worstQuorumForecasts = (
  plans: readonly Plan[],
  independentPlans: readonly Plan[],
  interrupts: boolean,
): readonly QuorumForecast[] => {
  const worstByService = new Map<ServiceName, QuorumForecast>();
  for (const forecast of plans.flatMap(({ quorum }) => quorum)) {
    const worstSoFar = worstByService.get(forecast.service);
    if (worstSoFar === undefined || forecast.during < worstSoFar.during)
      worstByService.set(forecast.service, forecast);
  }
  return [...worstByService.values()].map((forecast) => {
    const { service, expected, needed } = forecast;
    // Several targets on one node are a single vote.
    const byNode = new Map(
      independentPlans.flatMap(({ target, quorum }) =>
        quorum
          .filter((stepForecast) => stepForecast.service === service)
          .map((stepForecast) => [target.node, stepForecast] as const),
      ),
    );
    const forecasts = [...byNode.values()];
    const votesNow = Math.min(forecast.now, ...forecasts.map((stepForecast) => stepForecast.now));
    const votesDownElsewhere = Math.max(
      0,
      ...forecasts.map((stepForecast) => stepForecast.away?.length ?? 0),
    );
    const sum = forecasts.reduce(
      (votes, stepForecast) => votes + voteGainOf(stepForecast),
      votesNow - votesDownElsewhere,
    );
    const votesAfter = Math.min(expected, Math.max(0, sum));
    const uncertainty = forecasts.find((stepForecast) => stepForecast.uncertainty !== undefined)?.uncertainty;
    return {
      ...forecast,
      ...(uncertainty !== undefined && { uncertainty }),
      now: votesNow,
      after: votesAfter,
      breaks: interrupts ? forecast.breaks : votesAfter < needed,
    };
  });
};
