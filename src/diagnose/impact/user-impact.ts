/**
 * Says in one line what a failure means for the users of the cluster: what is lost, what is degraded, and what still
 * works.
 */

import type { RootCause } from '../../model/cause.ts';
import type { CapabilityState, Cluster, RedundancyRisk } from '../../model/cluster.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { hardClosure, serviceTitle } from '../../model/topology/graph.ts';
import type { CapabilityId, ServiceName, Topology } from '../../model/topology.ts';
import { judgeEffects } from '../impact/capabilities.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import type { ServiceVerdicts } from '../impact/service-impact.ts';
import { serviceImpactsOf } from '../impact/service-impact.ts';

/** "New VMs" → "new VMs" inside a sentence. DNS, API and the like keep their capitals. */
export const inSentence = (title: string): string =>
  /^.[A-Z0-9]/u.test(title) ? title : `${title.slice(0, 1).toLowerCase()}${title.slice(1)}`;

/** "new VMs" → "New VMs". */
export const asSentence = (text: string): string => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}`;

/** The capabilities that users notice; if there are none, those of operators. */
export const forUsers = <T extends { readonly id: CapabilityId }>(
  { capabilities }: Topology,
  states: readonly T[],
): readonly T[] => {
  const users = states.filter(
    (state) => !capabilities.some(({ id, forOperators }) => forOperators && id === state.id),
  );
  return users.length > 0 ? users : states;
};

const inState = (topology: Topology, capabilities: readonly CapabilityState[], wanted: 'lost' | 'degraded') =>
  forUsers(
    topology,
    capabilities.filter(({ state }) => state === wanted),
  );

/** "New VMs, pods and metrics fail.", then ever shorter: "New VMs and 2 more fail." `what` ends each. */
export const clauses = (states: readonly { readonly title: string }[], what: string): readonly string[] => {
  const titles = states.map((state) => inSentence(state.title));
  return titles.map((_, rest) => {
    const items = rest === 0 ? titles : [...titles.slice(0, -rest), `${rest} more`];
    return `${asSentence(sentenceList(items))} ${what}`;
  });
};

/**
 * A capability that still works. The impact matrix marks it ✓ for a service that is involved, and nothing else affects
 * it.
 */
const unaffectedCapability = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
): CapabilityState | undefined => {
  const works = new Map(
    capabilities.filter((state) => state.state === 'works').map((state) => [state.id, state]),
  );
  // While something is lost, merely degraded capabilities do not influence the choice.
  const worst = capabilities.some(({ state }) => state === 'lost') ? 'lost' : 'degraded';
  const worse = capabilities.filter(({ state }) => state === worst);
  const hurt = new Set(worse.map((state) => state.id));
  const responsible = new Set(worse.flatMap((state) => state.because));
  const touching = topology.services.filter((service) =>
    service.impact.some((row) => row.capabilities.some((id) => hurt.has(id))),
  );
  const ordered = [
    ...touching.filter((service) => responsible.has(service.name)),
    ...touching.filter((service) => !responsible.has(service.name)),
  ];
  const rows = ordered.flatMap(({ impact }) => impact).filter(({ severity }) => severity === 'works');
  return rows.flatMap((row) => row.capabilities).flatMap((id) => works.get(id) ?? [])[0];
};

/** The services that put capabilities at this kind of risk, each once. */
const atRisk = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
  kind: RedundancyRisk['kind'],
): readonly { readonly title: string; readonly risk: RedundancyRisk }[] => {
  const found = new Map<ServiceName, RedundancyRisk>();
  for (const { state, causes } of capabilities) {
    if (state !== 'at-risk') continue;
    for (const { service, risk } of causes) if (risk?.kind === kind) found.set(service, risk);
  }
  return [...found].map(([name, risk]) => ({
    title: serviceTitle(topology, name),
    risk,
  }));
};

/** What one more failure would take away, the most precise text first; empty if nothing is at risk. */
const riskSummary = (topology: Topology, capabilities: readonly CapabilityState[]): readonly string[] => {
  // Two leaders are no lack of redundancy; the headline that names them also says what they mean.
  if (atRisk(topology, capabilities, 'split').length > 0) return [];
  const quorums = atRisk(topology, capabilities, 'quorum').map(({ title }) => title);
  const [title = ''] = quorums;
  if (quorums.length === 1) {
    return [`One more ${title} failure loses the quorum.`, 'One more failure loses the quorum.'];
  }
  if (quorums.length > 1) {
    return [
      `One more failure loses the ${sentenceList(quorums, 'or')} quorum.`,
      'One more failure loses a quorum.',
    ];
  }
  const alone = atRisk(topology, capabilities, 'last');
  const [first] = alone;
  if (first?.risk.kind !== 'last') return [];
  return alone.length === 1
    ? [
        `One more failure stops ${first.title}: only ${first.risk.node} runs it.`,
        `One more failure stops ${first.title}.`,
      ]
    : [`${alone.length} services have only one instance left.`];
};

/** Introduces what one more failure would do. Use it only where `hasNoUserImpact` holds. */
export const noImpactYetText = (risk: string): string => `No user impact yet. ${risk}`;

/**
 * The effect on users, the whole text first and then shorter ones; empty if every capability works and would survive one
 * more failure. Nothing is called unaffected unless all nodes can be seen (`isAllSeen`). `own`: a better sentence about
 * what is lost.
 */
export const usersLines = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
  isAllSeen: boolean,
  own?: string,
): readonly string[] => {
  const lost = inState(topology, capabilities, 'lost');
  const degraded = inState(topology, capabilities, 'degraded');
  const risks = riskSummary(topology, capabilities);
  if (lost.length === 0 && degraded.length === 0) return risks;

  const kept = isAllSeen ? unaffectedCapability(topology, capabilities) : undefined;
  const tail = kept === undefined ? '' : ` ${asSentence(kept.title)} are not affected.`;
  const worse = clauses(degraded, 'are degraded.');
  if (lost.length === 0) {
    return [...risks.map((words) => `${worse[0]} ${words}`), ...worse.map((words) => `${words}${tail}`)];
  }
  const middles = [...worse.slice(0, 1).map((words) => ` ${words}`), ''];
  return [...(own === undefined ? [] : [own]), ...clauses(lost, 'fail.')].flatMap((head) =>
    middles.map((middle) => `${head}${middle}${tail}`),
  );
};

/**
 * The topology's own sentence about the lost capabilities: "Nobody can order." Undefined if several rows of the impact
 * matrix speak, or if the one that does leaves out a lost capability.
 */
export const topologyLossText = (
  state: ServiceVerdicts,
  capabilities: readonly CapabilityState[],
): string | undefined => {
  const { topology } = state;
  const lost = inState(topology, capabilities, 'lost');
  if (lost.length === 0) return undefined;
  const impacts = serviceImpactsOf(state);
  const rows = topology.services
    .filter(({ name }) => impacts.get(name)?.kind === 'lost')
    .flatMap(({ impact }) => impact)
    .filter((row) => row.severity !== 'works' && row.capabilities.length > 0);
  const [first] = rows;
  const isOne = rows.every(({ text, severity }) => text === first?.text && severity === 'lost');
  const isWhole = lost.every(({ id }) => rows.some((row) => row.capabilities.includes(id)));
  return first !== undefined && isOne && isWhole ? `${first.text}.` : undefined;
};

/**
 * What the topology says of lost services in sentences that belong to no capability: "PostgreSQL is read-only." First
 * those of the causes, else those of services that need them; what only works worse is left out while something is lost.
 * Undefined when it says nothing.
 */
const lossLine = (
  topology: Topology,
  state: ServiceVerdicts,
  causes: readonly RootCause[],
): string | undefined => {
  const failing = new Set(causes.flatMap(({ services }) => services));
  // Only a sentence that is true now is the title of its effect.
  const noticed = judgeEffects(state).filter(
    (effect) => effect.state === 'lost' || (effect.state === 'degraded' && effect.title === effect.id),
  );
  const own = noticed.filter(({ because }) => because.some((name) => failing.has(name)));
  const above = noticed.filter(({ because }) =>
    because.some((name) => hardClosure(topology, name).some((below) => failing.has(below))),
  );
  const all = own.length > 0 ? own : above;
  const lost = all.filter((effect) => effect.state === 'lost');
  const texts = (lost.length > 0 ? lost : all).map(({ title }) => `${title}.`);
  return texts.length === 0 ? undefined : texts.join(' ');
};

/** The effect on users of these causes: the capabilities, then what belongs to none. Variants, as of `usersLines`. */
export const usersTexts = (
  topology: Topology,
  state: ServiceVerdicts & Pick<Cluster, 'capabilities'>,
  causes: readonly RootCause[],
): readonly string[] => {
  const { capabilities } = state;
  const isAllSeen = [...state.nodes.values()].every((node) => node.reachable);
  const lines = usersLines(topology, capabilities, isAllSeen, topologyLossText(state, capabilities));
  const loss = lossLine(topology, state, causes);
  if (loss === undefined)
    return lines.length > 0 && hasNoUserImpact(state) ? lines.map(noImpactYetText) : lines;
  // Without a worse capability the line only tells what one more failure would do.
  if (!capabilities.some((one) => one.state === 'lost' || one.state === 'degraded')) return [loss];
  return lines.flatMap((line) => [`${line} ${loss}`, line]);
};

/** "Down: new VMs, API logins +3": ever fewer titles, with each of `tails` in turn. */
const briefList = (
  lead: string,
  states: readonly CapabilityState[],
  tails: readonly string[] = [''],
): readonly string[] => {
  const titles = states.map(({ title }) => inSentence(title));
  return tails.flatMap((tail) =>
    titles.map((_, index) => {
      const rest = index === 0 ? '' : ` +${index}`;
      return `${lead}${titles.slice(0, titles.length - index).join(', ')}${rest}${tail}`;
    }),
  );
};

const briefRisk = (topology: Topology, capabilities: readonly CapabilityState[]): string | undefined => {
  if (atRisk(topology, capabilities, 'split').length > 0) return undefined;
  if (atRisk(topology, capabilities, 'quorum').length > 0) return 'quorum at risk';
  const alone = atRisk(topology, capabilities, 'last');
  const [first] = alone;
  if (first?.risk.kind !== 'last') return undefined;
  return alone.length === 1 ? `${first.title} at risk` : `${alone.length} services at risk`;
};

/** The effect on users in a few words, for narrow screens, the best text first; empty if there is nothing to report. */
export const usersBrief = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
): readonly string[] => {
  const lost = inState(topology, capabilities, 'lost');
  if (lost.length > 0) return briefList('Down: ', lost);
  const degraded = inState(topology, capabilities, 'degraded');
  const risk = briefRisk(topology, capabilities);
  if (degraded.length === 0) return risk === undefined ? [] : [asSentence(risk)];
  const tails = [...(risk === undefined ? [] : [` degraded; ${risk}`]), ' degraded'];
  return briefList('', degraded, tails).map(asSentence);
};
