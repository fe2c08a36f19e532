/** Forecasts the cost of each step of a rollout, assuming that earlier batches have repaired what is down now. Pure. */

import type { Plan, QuorumForecast } from '../../model/action.ts';
import type { PlannedStep } from '../../model/rollout.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { HAZARD } from '../plan/hazards.ts';
import { bothRisks, isHigherRisk, riskRank } from '../plan/risk.ts';

/** The quorum groups in which a step restores a vote that is missing now. */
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

const withMoreVotes = (forecast: QuorumForecast, votes: number): QuorumForecast => {
  const { expected, needed } = forecast;
  const more = (of: number): number => Math.min(expected, of + votes);
  const during = Math.min(more(forecast.now), forecast.during + votes);
  return {
    ...forecast,
    now: more(forecast.now),
    during,
    after: more(forecast.after),
    breaks: during < needed,
  };
};

/**
 * Adjusts a plan to the votes that earlier batches restore. If it then keeps the quorum, it needs no typed
 * confirmation. Should it break the quorum after all, the step's guard refuses it when its turn comes.
 */
export const withRestoredVotes = (topology: Topology, plan: Plan, before: readonly PlannedStep[]): Plan => {
  const { typed: _, risk, ...plain } = plan;
  // No restored vote removes a hazard.
  const rest = plan.hazards === undefined ? plain : { ...plan, risk: HAZARD };
  const isBack = (service: ServiceName): boolean =>
    before.some(
      ({ role, plan: { target } }) =>
        role === 'down' && target.kind === 'instance' && target.service === service,
    );
  if (risk?.kind === 'last-instance' && plan.skips === undefined && risk.titles.every(isBack)) return rest;
  const restored = before.flatMap((step) => restoredGroups(topology, step));
  if (restored.length === 0) return plan;
  const quorum = plan.quorum.map((forecast) =>
    withMoreVotes(forecast, restored.filter((service) => service === forecast.service).length),
  );
  const broke = plan.quorum.some(({ breaks }) => breaks);
  // Units that stay stopped are a risk that no restored vote removes.
  if (!broke || plan.skips !== undefined || quorum.some(({ breaks }) => breaks)) return { ...plan, quorum };
  if (quorum.some(({ doubt }) => doubt !== undefined))
    return { ...plan, quorum, users: [], risk: { kind: 'unknown-votes' } };
  return { ...rest, quorum, users: [] };
};

/**
 * Gives all steps that run side by side the highest risk among them: each is judged with the others down, and one
 * confirmation covers them all.
 */
export const together = (steps: readonly PlannedStep[]): readonly PlannedStep[] => {
  const worst = highestRisk(steps.map(({ plan }) => plan));
  return steps.map((step) =>
    isHigherRisk(worst.risk, step.plan.risk) ? { ...step, plan: { ...step.plan, ...worst } } : step,
  );
};

/** The highest risk of all plans, extended by what the others take away, with the word to type for it. */
export const highestRisk = (plans: readonly Plan[]): Pick<Plan, 'typed' | 'risk'> => {
  const [worst] = plans
    .filter(({ typed }) => typed !== undefined)
    .toSorted((a, b) => riskRank(a.risk) - riskRank(b.risk));
  const dangers = plans.flatMap(({ risk }) => risk ?? []);
  const [first, ...others] = worst?.risk === undefined ? [] : dangers;
  return {
    ...(worst?.typed === undefined ? {} : { typed: worst.typed }),
    ...(first === undefined ? {} : { risk: others.reduce(bothRisks, first) }),
  };
};

/** The votes that an action adds or removes for good, without those that other actions take away meanwhile. */
const gainOf = ({ now, after, away = [] }: QuorumForecast): number => after - (now - away.length);

/**
 * For each group, the forecast of the step that leaves it the fewest votes, with the votes before the rollout and after
 * it. `alone`: each action planned without the others. `interrupts`: votes are missing during the action rather than
 * after it.
 */
export const worstOf = (
  plans: readonly Plan[],
  alone: readonly Plan[],
  interrupts: boolean,
): readonly QuorumForecast[] => {
  const worst = new Map<ServiceName, QuorumForecast>();
  for (const forecast of plans.flatMap(({ quorum }) => quorum)) {
    const known = worst.get(forecast.service);
    if (known === undefined || forecast.during < known.during) worst.set(forecast.service, forecast);
  }
  return [...worst.values()].map((forecast) => {
    const { service, expected, needed } = forecast;
    // Several targets on one node are a single vote.
    const byNode = new Map(
      alone.flatMap(({ target, quorum }) =>
        quorum.filter((one) => one.service === service).map((one) => [target.node, one] as const),
      ),
    );
    const own = [...byNode.values()];
    const now = Math.min(forecast.now, ...own.map((one) => one.now));
    const away = Math.max(0, ...own.map((one) => one.away?.length ?? 0));
    const sum = own.reduce((votes, one) => votes + gainOf(one), now - away);
    const after = Math.min(expected, Math.max(0, sum));
    const doubt = own.find((one) => one.doubt !== undefined)?.doubt;
    return {
      ...forecast,
      ...(doubt !== undefined && { doubt }),
      now,
      after,
      breaks: interrupts ? forecast.breaks : after < needed,
    };
  });
};
