/**
 * Says in one line what a failure means for the users of the cluster: what is lost, what is degraded, and what still
 * works.
 */

import type { RootCause } from '../../model/cause.ts';
import type { CapabilityState, JudgedCluster } from '../../model/cluster.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { hardClosure, serviceTitle } from '../../model/topology/graph.ts';
import type { CapabilityId, Topology } from '../../model/topology.ts';
import { judgeEffects } from '../impact/capabilities.ts';
import { hasNoUserImpact } from '../impact/evidence.ts';
import { type ServiceVerdicts, serviceImpactsOf } from '../impact/service-impact.ts';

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
  const works = new Map(capabilities.flatMap((one) => (one.state === 'works' ? [[one.id, one]] : [])));
  // While something is lost, merely degraded capabilities do not influence the choice.
  const worst = capabilities.some(({ state }) => state === 'lost') ? 'lost' : 'degraded';
  const worse = capabilities.filter(({ state }) => state === worst);
  const hurt = new Set(worse.map((state) => state.id));
  const responsible = new Set(worse.map((state) => state.because[0]));
  const touching = topology.services.filter((service) =>
    service.impact.some((row) => row.capabilities.some((id) => hurt.has(id))),
  );
  const ordered = [...touching.filter(({ name }) => responsible.has(name)), ...touching];
  const rows = ordered.flatMap(({ impact }) => impact).filter(({ severity }) => severity === 'works');
  return rows.flatMap((row) => row.capabilities).flatMap((id) => works.get(id) ?? [])[0];
};

/** `lines`: the most precise first. `brief`: a few words for narrow screens. */
type RiskTexts = { readonly lines: readonly string[]; readonly brief: string };

/** What one more failure would take away; undefined if nothing is at risk. */
const riskOf = (topology: Topology, capabilities: readonly CapabilityState[]): RiskTexts | undefined => {
  const causes = capabilities.flatMap((one) => (one.state === 'at-risk' ? one.causes : []));
  const byService = new Map(causes.flatMap(({ service, risk }) => (risk ? [[service, risk]] : [])));
  const risks = [...byService].map(([name, risk]) => ({ ...risk, title: serviceTitle(topology, name) }));
  // Two leaders are no lack of redundancy; the headline that names them also says what they mean.
  if (risks.some((risk) => risk.kind === 'split')) return undefined;
  const quorums = risks.flatMap(({ kind, title }) => (kind === 'quorum' ? title : []));
  if (quorums.length > 0) {
    const titles = sentenceList(quorums, 'or');
    const lines =
      quorums.length === 1
        ? [`One more ${titles} failure loses the quorum.`, 'One more failure loses the quorum.']
        : [`One more failure loses the ${titles} quorum.`, 'One more failure loses a quorum.'];
    return { lines, brief: 'quorum at risk' };
  }
  const [first, ...others] = risks.filter((risk) => risk.kind === 'last');
  if (first === undefined) return undefined;
  const [stops, all] = [`One more failure stops ${first.title}`, `${others.length + 1} services`];
  return others.length === 0
    ? { lines: [`${stops}: only ${first.node} runs it.`, `${stops}.`], brief: `${first.title} at risk` }
    : { lines: [`${all} have only one instance left.`], brief: `${all} at risk` };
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
  const risks = riskOf(topology, capabilities)?.lines ?? [];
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

/** The sentences of effects. Those that are guessed share the last one. */
export const effectSentences = (effects: readonly Pick<CapabilityState, 'title' | 'isGuess'>[]): string[] => {
  const guessed = effects.flatMap(({ title, isGuess }) => (isGuess ? title : []));
  const written = effects.flatMap(({ title, isGuess }) => (isGuess ? [] : `${title}.`));
  return guessed.length === 0 ? written : [...written, `This may mean: ${guessed.join('; ')}.`];
};

/** The effects now. A loss is `unknown` while all that need nothing but the lost services pass their checks. */
export const presentEffects = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(state);
  return judgeEffects(state).map((effect) => {
    const clients = state.topology.services.filter(
      ({ needs, mayNeed = [] }) =>
        needs.length + mayNeed.length > 0 &&
        [...needs, ...mayNeed].every((one) => effect.because.includes(one)),
    );
    const isContradicted = clients.length > 0 && clients.every(({ name }) => impacts.get(name)?.passesChecks);
    return effect.state === 'lost' && isContradicted ? { ...effect, state: 'unknown' } : effect;
  });
};

/**
 * What the topology says of lost services in sentences that belong to no capability: "PostgreSQL is read-only." First
 * those of the causes, else those of services that need them; what only works worse is left out while something is lost.
 */
const effectsOf = (state: ServiceVerdicts, causes: readonly RootCause[]): readonly CapabilityState[] => {
  const failing = new Set(causes.flatMap(({ services }) => services));
  // Only a sentence that is true now is the title of its effect.
  const noticed = presentEffects(state).filter(
    (effect) => effect.state === 'lost' || (effect.state === 'degraded' && effect.title === effect.id),
  );
  const own = noticed.filter(({ because }) => because.some((name) => failing.has(name)));
  const above = noticed.filter(({ because }) =>
    because.some((name) => hardClosure(state.topology, name).some((below) => failing.has(below))),
  );
  const all = own.length > 0 ? own : above;
  const lost = all.filter((effect) => effect.state === 'lost');
  return lost.length > 0 ? lost : all;
};

/** The sentence of `usersTexts` that is a guess, if there is one. */
export const usersGuess = (state: ServiceVerdicts, causes: readonly RootCause[]): string | undefined =>
  effectSentences(effectsOf(state, causes).filter(({ isGuess }) => isGuess))[0];

/** The effect on users of these causes: the capabilities, then what belongs to none. Variants, as of `usersLines`. */
export const usersTexts = (state: JudgedCluster, causes: readonly RootCause[]): readonly string[] => {
  const { topology, capabilities } = state;
  const isAllSeen = [...state.nodes.values()].every((node) => node.reachable);
  const lines = usersLines(topology, capabilities, isAllSeen, topologyLossText(state, capabilities));
  const loss = effectSentences(effectsOf(state, causes)).join(' ');
  if (loss === '') return lines.length > 0 && hasNoUserImpact(state) ? lines.map(noImpactYetText) : lines;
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

/** The effect on users in a few words, for narrow screens, the best text first; empty if there is nothing to report. */
export const usersBrief = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
): readonly string[] => {
  const lost = inState(topology, capabilities, 'lost');
  if (lost.length > 0) return briefList('Down: ', lost);
  const degraded = inState(topology, capabilities, 'degraded');
  const risk = riskOf(topology, capabilities)?.brief;
  if (degraded.length === 0) return risk === undefined ? [] : [asSentence(risk)];
  const tails = [...(risk === undefined ? [] : [` degraded; ${risk}`]), ' degraded'];
  return briefList('', degraded, tails).map(asSentence);
};
