/**
 * Rates the forecast of a stop, and summarises it for the operator in one or two sentences: whether it is safe, which
 * quorum or service breaks, and what users notice. A capability is a named thing that users can do, and an effect is a
 * free sentence from the topology file about what they lose. Pure.
 */

import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { isNodeUnreachable, membersOf } from '../../model/lookup.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { isPrimaryLost } from '../health/check-verdict.ts';
import { isWorseCapabilityStatus } from '../impact/capabilities.ts';
import { asSentence, capabilitySentence, effectSentences, forUsers } from '../impact/user-impact.ts';
import type { CapabilityChange, QuorumChange, Stop, StopSeverity, WhatIf } from './forecast-types.ts';

type StopEffects = Omit<WhatIf, 'severity' | 'sentence'>;

const MAX_NAMES = 3;

/** True when users lose something compared with now. A capability that is only at risk does not count. */
export const isWorsened = ({ before, during }: CapabilityChange): boolean =>
  (during === 'lost' || during === 'degraded') && isWorseCapabilityStatus(during, before);

/** The topology's own sentences about what users lose, where they belong to no capability. */
export const newEffects = ({ effects }: Pick<StopEffects, 'effects'>): readonly string[] =>
  effectSentences(effects.filter(isWorsened));

type Evidence = Pick<StopEffects, 'affectedServices' | 'isHarmless'>;

const UNKNOWN_IMPACT = 'the impact on users is not known';

/** Leaves out the sentences which say only that an impact is not known. */
export const knownImpact = (sentences: readonly string[]): readonly string[] =>
  sentences.filter((sentence) => !sentence.toLowerCase().startsWith(UNKNOWN_IMPACT));

/** Merges the sentences of several forecasts. Beside a known effect, only the remaining impact is unknown. */
export const combinedImpact = (sentences: readonly string[]): readonly string[] => {
  const knownEffects = sentences.filter((sentence) => sentence !== asSentence(`${UNKNOWN_IMPACT}.`));
  const isMixed = knownEffects.length > 0 && knownEffects.length < sentences.length;
  return isMixed ? [...knownEffects, 'There may be further effects.'] : sentences;
};

/** The text that replaces "no user impact" if there is no evidence for that claim. */
export const unknownImpactText = (
  topology: Topology,
  { affectedServices, isHarmless }: Evidence,
): string | undefined => {
  const undescribed = affectedServices.filter((name) => serviceByName(topology, name)?.impact.length === 0);
  if (undescribed.length === 0) return isHarmless ? undefined : UNKNOWN_IMPACT;
  const serviceList =
    undescribed.length > MAX_NAMES ? plural(undescribed.length, 'service') : sentenceList(undescribed);
  return `${UNKNOWN_IMPACT}${undescribed.length === affectedServices.length ? '' : ` for ${serviceList}`}`;
};

/** The text for a forecast without losses: "No user impact.", or that the impact is not known. */
const noImpactText = (topology: Topology, forecast: Evidence): string =>
  asSentence(`${unknownImpactText(topology, forecast) ?? 'no user impact'}.`);

const brokenQuorums = ({ quorums }: StopEffects): readonly QuorumChange[] =>
  quorums.filter(({ was, becomes }) => becomes === 'lost' && was !== 'lost');

const uncertainQuorums = ({ quorums }: StopEffects): readonly QuorumChange[] =>
  quorums.filter(({ becomes }) => becomes === 'unknown');

const alreadyLostQuorums = ({ quorums }: StopEffects): readonly QuorumChange[] =>
  quorums.filter(({ was, becomes }) => was === 'lost' && becomes === 'lost');

const isWorking = ({ verdict, conditions }: InstanceState): boolean =>
  verdict === 'ok' || (verdict === 'degraded' && !conditions.work);

/** The remaining instances of each affected service of which only instances with a fault remain. */
const onlyFaultySurvivors = ({
  affectedServices,
  during,
}: StopEffects): readonly (readonly InstanceState[])[] =>
  affectedServices
    .map((service) => membersOf(during, service))
    .filter((members) => !members.some(isWorking))
    .map((members) => members.filter(({ conditions }) => conditions.work))
    .filter((faulty) => faulty.length > 0);

/**
 * Rates a stop. If no unit would stop, it is `nothing`, or `unseen` on an unreachable node. Otherwise it is `harm` if
 * users lose something, a quorum breaks or only faulty instances remain. It is `risk` if a service is lost without a
 * known effect on users, or if a quorum is in doubt or already lost.
 */
export const severityOf = (forecast: StopEffects): StopSeverity => {
  const { stop, cascades, unreachable } = forecast;
  if (cascades.length === 0) {
    return stop.kind !== 'service' && unreachable.includes(stop.node) ? 'unseen' : 'nothing';
  }
  if ([...forecast.capabilities, ...forecast.effects].some(isWorsened) || brokenQuorums(forecast).length > 0)
    return 'harm';
  if (onlyFaultySurvivors(forecast).length > 0) return 'harm';
  const isRisky =
    uncertainQuorums(forecast).length +
      alreadyLostQuorums(forecast).length +
      forecast.lostServiceNames.length >
    0;
  return isRisky ? 'risk' : 'safe';
};

const subjectOf = (topology: Topology, stop: Stop): string => {
  if (stop.kind === 'node') return stop.node;
  const title = serviceTitle(topology, stop.service);
  return stop.kind === 'service' ? title : `${title} on ${stop.node}`;
};

/** "New VMs, API logins and metrics would fail. Pods would be degraded." */
const usersText = (topology: Topology, forecast: StopEffects): readonly string[] => {
  const sentence = (state: CapabilityChange['during'], ending: string): readonly string[] => {
    const changes = forecast.capabilities.filter((change) => isWorsened(change) && change.during === state);
    return changes.length === 0 ? [] : [capabilitySentence(forUsers(topology, changes), ending)];
  };
  return [
    ...sentence('lost', 'would fail.'),
    ...sentence('degraded', 'would be degraded.'),
    ...newEffects(forecast),
  ];
};

const votesText = ({ during, expected }: QuorumChange): string => `${during} of ${expected}`;

/** Describes the remaining votes or, without a quorum, the remaining instances. */
const remainingText = (topology: Topology, { quorums, stop, during }: StopEffects): string => {
  const [first, ...otherQuorums] = quorums;
  if (first !== undefined) {
    const isSame = otherQuorums.every((other) => votesText(other) === votesText(first));
    return isSame ? `quorum stays ${votesText(first)}` : 'every quorum holds';
  }
  if (stop.kind === 'node') return 'every service works elsewhere';
  const members = membersOf(during, stop.service);
  return `${members.filter(isWorking).length} of ${members.length} ${serviceTitle(topology, stop.service)} instances remain`;
};

/** "No IAM would be left." A lost service of which some instances keep running gets a sentence of its own. */
const lostServicesText = (topology: Topology, { lostServiceNames, during }: StopEffects): string => {
  const { stopped, standby, running } = Object.groupBy(lostServiceNames, (name) => {
    const members = membersOf(during, name).map((member) => ({
      ...member,
      unreachable: isNodeUnreachable(during, member.node),
    }));
    if (isPrimaryLost(members)) return 'standby';
    return members.some(({ unit, unreachable }) => !unreachable && isUp(unit)) ? 'running' : 'stopped';
  });
  const titlesOf = (names: readonly ServiceName[]) => names.map((name) => serviceTitle(topology, name));
  return [
    stopped && `No ${sentenceList(titlesOf(stopped), 'or')} would be left.`,
    standby && `${sentenceList(titlesOf(standby))} would have a replica, but no primary.`,
    running && `${sentenceList(titlesOf(running))} would keep running, but could not serve requests.`,
  ]
    .filter(Boolean)
    .join(' ');
};

const harmText = (topology: Topology, forecast: StopEffects): string => {
  const [quorum] = brokenQuorums(forecast);
  const userImpact = usersText(topology, forecast).join(' ') || noImpactText(topology, forecast);
  if (quorum !== undefined)
    return `Breaks ${serviceTitle(topology, quorum.service)}'s quorum: ${votesText(quorum)}. ${userImpact}`;
  const [faulty] = onlyFaultySurvivors(forecast);
  if (faulty?.[0] !== undefined && forecast.lostServiceNames.length === 0) {
    const nodes = sentenceList(faulty.map(({ node }) => node));
    return `${serviceTitle(topology, faulty[0].service)} would be left only on ${nodes}, where it fails. ${userImpact}`;
  }
  const allQuorumsHold =
    forecast.quorums.length > 0 && forecast.quorums.every(({ becomes }) => becomes === 'held');
  const votes = allQuorumsHold ? ` ${asSentence(remainingText(topology, forecast))}.` : '';
  const lostServices =
    forecast.lostServiceNames.length === 0 ? '' : `${lostServicesText(topology, forecast)} `;
  return `${lostServices}${userImpact}${votes}`;
};

/** "node03 votes": the members whose vote is not known. */
const votersText = ({ unseen }: QuorumChange): string =>
  unseen.length === 0
    ? 'members outside this inventory vote'
    : `${sentenceList(unseen)} ${unseen.length === 1 ? 'votes' : 'vote'}`;

const riskSummary = (topology: Topology, forecast: StopEffects): string => {
  const [uncertain] = uncertainQuorums(forecast);
  if (uncertain !== undefined) {
    const title = serviceTitle(topology, uncertain.service);
    return `${title} keeps its quorum only if ${votersText(uncertain)}: ${votesText(uncertain)} seen.`;
  }
  const [lost] = alreadyLostQuorums(forecast);
  if (lost !== undefined) {
    const title = serviceTitle(topology, lost.service);
    const isImpactKnown = unknownImpactText(topology, forecast) === undefined;
    const impact = isImpactKnown ? 'No further user impact.' : noImpactText(topology, forecast);
    return `${title}'s quorum is already lost: ${votesText(lost)} left. ${impact}`;
  }
  return `${lostServicesText(topology, forecast)} ${noImpactText(topology, forecast)}`;
};

/** The summary, ending in a full stop. */
export const sentenceOf = ({ topology }: Cluster, forecast: StopEffects, severity: StopSeverity): string => {
  const subject = subjectOf(topology, forecast.stop);
  switch (severity) {
    case 'nothing':
      return forecast.stop.kind === 'node'
        ? `Nothing runs on ${subject}: nothing would change.`
        : `${subject} is already down: nothing would change.`;
    case 'unseen':
      return `${forecast.stop.kind === 'instance' ? forecast.stop.node : subject} is unreachable: the effect of a stop is not known.`;
    case 'harm':
      return harmText(topology, forecast);
    case 'risk':
      return riskSummary(topology, forecast);
    case 'safe': {
      const safe =
        forecast.unreachable.length === 0 && forecast.isHarmless ? 'Safe' : 'Safe as far as is known';
      return `${safe}: ${remainingText(topology, forecast)}, ${unknownImpactText(topology, forecast) ?? 'no user impact'}.`;
    }
  }
};
