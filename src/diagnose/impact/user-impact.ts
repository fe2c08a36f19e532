/**
 * Writes the headline's sentences about what a failure means for the cluster's users. They come from the impact matrix
 * of the topology file, which says what the loss of each service does. A capability is a named thing that users can do,
 * such as "New VMs". An effect is a free sentence of the matrix, such as "Nobody can log in". Pure.
 */

import type { CapabilityState, ClusterHealth } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { allHardDependencies, serviceTitle } from '../../model/topology/graph.ts';
import type { CapabilityId, Service, Topology } from '../../model/topology.ts';
import { evaluateEffects } from '../impact/capabilities.ts';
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
  const userFacing = states.filter(
    (state) => !capabilities.some(({ id, forOperators }) => forOperators && id === state.id),
  );
  return userFacing.length > 0 ? userFacing : states;
};

const inState = (topology: Topology, capabilities: readonly CapabilityState[], wanted: 'lost' | 'degraded') =>
  forUsers(
    topology,
    capabilities.filter(({ state }) => state === wanted),
  );

const titleOf = ({ title, isDerived }: Pick<CapabilityState, 'title' | 'isDerived'>): string =>
  `${inSentence(title)}${isDerived ? ' (derived)' : ''}`;

/** "New VMs, pods and metrics fail." `ending` is the verb with its full stop. Empty without capabilities. */
export const capabilitySentence = (
  states: readonly Pick<CapabilityState, 'title' | 'isDerived'>[],
  ending: string,
): string => (states.length === 0 ? '' : `${asSentence(sentenceList(states.map(titleOf)))} ${ending}`);

/**
 * The capabilities that the matrix marks ✓ for the loss of a service. A ✓ beside a loss of the same capability, such as
 * "Existing sessions valid", only qualifies that loss.
 */
const sparedCapabilities = ({ impact }: Service): readonly string[] => {
  const affectedIds = impact.flatMap((row) => (row.severity === 'works' ? [] : row.capabilities));
  return impact.flatMap((row) => row.capabilities).filter((id) => !affectedIds.includes(id));
};

/**
 * A capability that still works. The impact matrix marks it ✓ for a service that is involved, and nothing else affects
 * it.
 */
const unaffectedCapability = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
): CapabilityState | undefined => {
  const workingById = new Map(
    capabilities.flatMap((capability) => (capability.state === 'works' ? [[capability.id, capability]] : [])),
  );
  // While something is lost, merely degraded capabilities do not influence the choice.
  const worstStatus = capabilities.some(({ state }) => state === 'lost') ? 'lost' : 'degraded';
  const affected = capabilities.filter(({ state }) => state === worstStatus);
  const affectedIds = new Set(affected.map((state) => state.id));
  const responsibleServices = new Set(affected.map((state) => state.because[0]));
  const involvedServices = topology.services.filter((service) =>
    service.impact.some((row) => row.capabilities.some((id) => affectedIds.has(id))),
  );
  const ordered = [
    ...involvedServices.filter(({ name }) => responsibleServices.has(name)),
    ...involvedServices,
  ];
  return ordered.flatMap(sparedCapabilities).flatMap((id) => workingById.get(id) ?? [])[0];
};

/** Says what one more failure would take away; undefined if nothing is at risk. */
const riskText = (topology: Topology, capabilities: readonly CapabilityState[]): string | undefined => {
  const causes = capabilities.flatMap((capability) =>
    capability.state === 'at-risk' ? capability.causes : [],
  );
  const byService = new Map(causes.flatMap(({ service, risk }) => (risk ? [[service, risk]] : [])));
  const risks = [...byService].map(([name, risk]) => ({ ...risk, title: serviceTitle(topology, name) }));
  // Two leaders are not a lack of redundancy, and the headline explains them itself.
  if (risks.some((risk) => risk.kind === 'split')) return undefined;
  const quorums = risks.flatMap(({ kind, title }) => (kind === 'quorum' ? title : []));
  if (quorums.length === 1) return `One more ${quorums[0]} failure loses the quorum.`;
  if (quorums.length > 1) return `One more failure loses the ${sentenceList(quorums, 'or')} quorum.`;
  const [first, ...otherRisks] = risks.filter((risk) => risk.kind === 'last');
  if (otherRisks.length > 0) return `${otherRisks.length + 1} services have only one instance left.`;
  return first && `One more failure stops ${first.title}: only ${first.node} runs it.`;
};

/** Introduces what one more failure would do. Use it only where `hasNoUserImpact` holds. */
export const noImpactYetText = (risk: string): string => `No user impact yet. ${risk}`;

/**
 * Describes what is lost, degraded or at risk; undefined if every capability works and would survive one more failure.
 * Nothing is called unaffected unless all nodes are reachable (`isAllSeen`). `lossText` replaces the sentence about
 * losses.
 */
export const capabilitiesText = (
  topology: Topology,
  capabilities: readonly CapabilityState[],
  isAllSeen: boolean,
  lossText?: string,
): string | undefined => {
  const lost = capabilitySentence(inState(topology, capabilities, 'lost'), 'fail.');
  const degraded = capabilitySentence(inState(topology, capabilities, 'degraded'), 'are degraded.');
  const risk = lost === '' ? riskText(topology, capabilities) : undefined;
  if (lost + degraded === '') return risk;
  const unaffected = isAllSeen ? unaffectedCapability(topology, capabilities) : undefined;
  const ending = risk ?? (unaffected && `${asSentence(unaffected.title)} are not affected.`);
  return [lost && (lossText ?? lost), degraded, ending].filter(Boolean).join(' ');
};

/**
 * The matrix's own sentence about the lost capabilities: "Nobody can order." Undefined if several different rows apply,
 * or if the row does not cover all lost capabilities.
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
    // What still works matters here only if it qualifies a loss.
    .filter(({ severity, capabilities: ids }) =>
      severity === 'works' ? lost.some(({ id }) => ids.includes(id)) : ids.length > 0,
    );
  const [first] = rows;
  const isSingleSentence = rows.every(({ text, severity }) => text === first?.text && severity === 'lost');
  const coversAllLost = lost.every(({ id }) => rows.some((row) => row.capabilities.includes(id)));
  const isDocumented = first !== undefined && rows.some(({ isDerived }) => !isDerived);
  return isDocumented && isSingleSentence && coversAllLost ? `${first.text}.` : undefined;
};

/** One sentence per effect. Guessed effects share a last sentence, which begins with "This may mean". */
export const effectSentences = (effects: readonly Pick<CapabilityState, 'title' | 'isGuess'>[]): string[] => {
  const guessed = effects.flatMap(({ title, isGuess }) => (isGuess ? title : []));
  const documented = effects.flatMap(({ title, isGuess }) => (isGuess ? [] : `${title}.`));
  return guessed.length === 0 ? documented : [...documented, `This may mean: ${guessed.join('; ')}.`];
};

/**
 * The state of each effect now. A loss counts as `unknown` if all services that depend solely on the lost ones pass
 * their checks.
 */
export const presentEffects = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(state);
  return evaluateEffects(state).map((effect) => {
    const clients = state.topology.services.filter(
      ({ needs, mayNeed = [] }) =>
        needs.length + mayNeed.length > 0 &&
        [...needs, ...mayNeed].every((name) => effect.because.includes(name)),
    );
    const isContradicted = clients.length > 0 && clients.every(({ name }) => impacts.get(name)?.passesChecks);
    return effect.state === 'lost' && isContradicted ? { ...effect, state: 'unknown' } : effect;
  });
};

/**
 * The effects to report for these causes: those of the failing services, or else those of their dependents. While
 * something is lost, effects that are only degraded are left out.
 */
const effectsOf = (state: ServiceVerdicts, causes: readonly Finding[]): readonly CapabilityState[] => {
  const failing = new Set(causes.flatMap(({ services }) => services));
  // The title of a degraded effect differs from its id if the matrix's sentence would overstate the fault.
  const active = presentEffects(state).filter(
    (effect) => effect.state === 'lost' || (effect.state === 'degraded' && effect.title === effect.id),
  );
  const ofCauses = active.filter(({ because }) => because.some((name) => failing.has(name)));
  const ofDependents = active.filter(({ because }) =>
    because.some((name) =>
      allHardDependencies(state.topology, name).some((dependency) => failing.has(dependency)),
    ),
  );
  const effects = ofCauses.length > 0 ? ofCauses : ofDependents;
  const lost = effects.filter((effect) => effect.state === 'lost');
  return lost.length > 0 ? lost : effects;
};

/** The sentence of `usersText` that is a guess, if there is one. */
export const usersGuess = (state: ServiceVerdicts, causes: readonly Finding[]): string | undefined =>
  effectSentences(effectsOf(state, causes).filter(({ isGuess }) => isGuess))[0];

/** Describes the impact of these causes on users: first the capabilities, then the effects. Undefined if none. */
export const usersText = (state: ClusterHealth, causes: readonly Finding[]): string | undefined => {
  const { topology, capabilities } = state;
  const isAllSeen = [...state.nodes.values()].every((node) => node.reachable);
  const text = capabilitiesText(topology, capabilities, isAllSeen, topologyLossText(state, capabilities));
  const effects = effectSentences(effectsOf(state, causes)).join(' ');
  if (effects === '') return text && hasNoUserImpact(state) ? noImpactYetText(text) : text;
  // Without a worse capability, the text only says what one more failure would do.
  const hasAffectedCapability = capabilities.some(
    (capability) => capability.state === 'lost' || capability.state === 'degraded',
  );
  return hasAffectedCapability ? `${text} ${effects}` : effects;
};
