/** Writes the first line of a confirmation: the worst consequence for users, or why none is expected. Pure. */

import { stopsNoRunningUnit } from '../../act/plan/conflicts.ts';
import { riskSentence } from '../../act/plan/risk.ts';
import { worstLoss } from '../../act/plan/user-loss.ts';
import { inSentence } from '../../diagnose/impact/user-impact.ts';
import { knownImpact } from '../../diagnose/what-if/sentence.ts';
import type { Plan, UserLoss } from '../../model/action.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import type { Cluster } from '../../model/cluster.ts';
import { changesOfKind } from '../../model/planned-change.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { shortList } from '../../model/text/phrases.ts';
import { batchesOf, downtimeOf, lossOfBatch, staysDown } from './downtime.ts';
import type { Entry } from './entry.ts';
import { drainPromise, OLD_WORKER_WARNING, undrainedTexts } from './preparation-entries.ts';

const NOT_KNOWN = 'The impact on users is not known';
const DATA_LOSS = 'Data may be lost';

/** "Docker and containerd", "shipping, Docker and 2 more". */
export const lostServicesText = ({ services }: UserLoss): string => shortList(services, 2);

const repetitionsText = (count: number): string => (count === 2 ? 'twice' : `${count} times`);

/** Says what users lose, and for how long or how often. */
const lossSentence = (plan: RolloutPlan, loss: UserLoss, cluster: Cluster): string => {
  const batches = batchesOf(plan).filter((batch) => lossOfBatch(batch)?.kind === loss.kind);
  const isRepeated = batches.length > 1 && !batches.flat().some((step) => staysDown(step.plan));
  const time = isRepeated ? repetitionsText(batches.length) : downtimeOf(batches.flat(), cluster).phrase;
  if (loss.text === undefined) {
    const services = [...new Set(batches.flatMap((batch) => lossOfBatch(batch)?.services ?? []))];
    const when = isRepeated ? 'for a while' : time;
    return `${NOT_KNOWN}: ${lostServicesText({ ...loss, services })} will be down ${when}.`;
  }
  const will = loss.isGuess ? 'will probably' : 'will';
  const fate = loss.kind === 'outage' ? 'have an outage' : 'be affected';
  const worst = batches.some((batch) => lossOfBatch(batch)?.text !== loss.text) ? '. The worst' : '';
  return `Users ${will} ${fate} ${time}${worst}: ${inSentence(loss.text)}.`;
};

/** True if unwatched members may or may not keep the quorum. No loss is forecast then, but one is possible. */
const isQuorumAtStake = ({ risk, quorum }: RolloutPlan): boolean =>
  (risk?.kind === 'quorum' || risk?.kind === 'unknown-votes') &&
  quorum.every(({ now, needed }) => now >= needed);

/** Describes the risk of a plan for which no loss is forecast; undefined if only its warnings say what it is. */
const forecastRiskSentence = (plan: RolloutPlan): string | undefined => {
  const { risk, users } = plan;
  if (risk === undefined || risk.kind === 'hazard' || risk.kind === 'unproved') return undefined;
  if (isQuorumAtStake(plan)) return `${NOT_KNOWN}, because the quorum may be lost.`;
  return `${riskSentence(plan)} ${knownImpact(users)[0] ?? `${NOT_KNOWN}.`}`;
};

/** The guard's reason for a plain yes, as a clause; undefined if the step changes no unit. */
export const safetyReason = ({ changes, units }: Plan): string | undefined => {
  const ownChanges = changes.filter((change) => 'unit' in change && units.includes(change.unit));
  return (ownChanges[0] ?? changes[0])?.reason;
};

/** Whether the step leaves everything that runs as it is. */
export const disturbsNothing = (cluster: Cluster, plan: Plan): boolean =>
  stopsNoRunningUnit(cluster, plan) &&
  changesOfKind(plan.changes, 'reload', 'drain', 'undrain').length === 0 &&
  plan.changes.every((change) => 'unit' in change);

/** "No impact" needs a healthy cluster whose capabilities are described. Otherwise only an outage is ruled out. */
const harmlessSentence = (plan: RolloutPlan, plans: readonly Plan[], cluster: Cluster): string => {
  if (plans.every(({ changes }) => changes.length === 0) && plan.customCommand !== undefined)
    return 'Users lose nothing, because this command only reads.';
  if (plans.every((step) => disturbsNothing(cluster, step)))
    return 'Users lose nothing, because nothing that runs is stopped.';
  const promise = plan.verb === 'drain' ? undefined : drainPromise(plans);
  // The promise covers every step only if each of them has a drain.
  if (promise?.isHarmless && plans.every(({ drains }) => drains)) return promise.text;
  const isSure = plan.users.length === 0 && cluster.verdict === 'ok' && cluster.capabilities.length > 0;
  // The drain of a node also names the services that have no server, so its first reason may be about one of those.
  const reasons =
    plan.verb === 'drain'
      ? plans.flatMap(({ changes }) => changes.map((change) => change.reason))
      : plans.map(safetyReason);
  const [reason, otherReason] = new Set(reasons);
  const because = reason === undefined || otherReason !== undefined ? '' : `, because ${reason}`;
  return `${isSure ? 'No impact' : 'No outage'} is expected${because}.`;
};

/** Returns the sentence about a loss or a risk; undefined if there is neither. */
const warningSentence = (plan: RolloutPlan, plans: readonly Plan[], cluster: Cluster): string | undefined => {
  const { risk, customCommand, verb } = plan;
  if (isAdHoc(customCommand)) return risk && `${NOT_KNOWN}: plasmatop cannot tell what this command does.`;
  const mayLoseData = risk?.kind === 'split' || plans.some(({ harms }) => harms?.includes('data'));
  const loss = worstLoss(plans.map((step) => step.loss));
  const oldWorker = verb !== 'drain' && drainPromise(plans)?.hasOldWorker ? OLD_WORKER_WARNING : undefined;
  const [undrained = oldWorker] = verb === 'undrain' ? [] : undrainedTexts(plans);
  const sentence = loss ? lossSentence(plan, loss, cluster) : (forecastRiskSentence(plan) ?? undrained);
  if (sentence === undefined)
    return risk && `${mayLoseData ? DATA_LOSS : 'Users may be affected'}: this is not known to be safe.`;
  return mayLoseData && (loss || risk?.kind !== 'split') ? `${sentence} ${DATA_LOSS}, too.` : sentence;
};

/** Returns the first line; none for a plan that is refused, or has no step. */
export const consequenceEntries = (plan: RolloutPlan, cluster: Cluster): readonly Entry[] => {
  const plans = plan.steps.map((step) => step.plan);
  if (plan.refusals.length > 0 || plans.length === 0) return [];
  const warning = warningSentence(plan, plans, cluster);
  if (warning === undefined)
    return [{ label: 'consequence', text: harmlessSentence(plan, plans, cluster), tone: 'ok' }];
  return [{ label: 'consequence', text: warning, tone: 'flag', marker: plan.risk ? 'danger' : 'warning' }];
};
