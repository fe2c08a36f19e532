/**
 * Applies the failure impact matrix to the present state: the status of each capability, why, and what mitigates a
 * failure.
 */
import type { CapabilityCause, CapabilityState, CapabilityStatus, Wording } from '../../model/cluster.ts';
import type { CapabilityId, ImpactRow, Mitigation, Service, Topology } from '../../model/topology.ts';
import {
  type Impacts,
  outText,
  type ServiceImpact,
  type ServiceVerdicts,
  serviceImpactsOf,
  wording,
} from './service-impact.ts';

/** "Raft quorum (3/5)" → "Raft quorum". The documented numbers are replaced by those of this cluster. */
export const withoutNumbers = (text: string): string => text.replace(/ \([^()]*\)$/u, '');

const mitigationText = (service: Service, when: Mitigation['when'], id: CapabilityId): string | undefined =>
  service.mitigations.find(
    (one) => one.when === when && (one.capabilities === undefined || one.capabilities.includes(id)),
  )?.text;

/** "Raft quorum: 2 of 3 hold". */
const counted = (what: string, count: number, total: number, verb: string): Wording =>
  wording(`${what}: ${count} of ${total} ${verb}`, `${what}: ${count} of ${total}`, what);

/**
 * The mitigation as text with the present numbers: "Raft quorum: 2 of 3 hold", "Multiple instances: 1 of 3 works",
 * "Token cache (TTL)". Undefined while nothing fails, and if nothing helps.
 */
const mitigationInForce = (
  { service, impact }: Contribution,
  id: CapabilityId,
  { services }: ServiceVerdicts,
): Wording | undefined => {
  const { kind, working, total, out } = impact;
  if (kind === 'lost' || kind === 'failing') {
    const text = mitigationText(service, 'loss', id);
    return text === undefined ? undefined : wording(text);
  }
  if (kind === 'starting' || kind === 'unseen' || impact.risk?.kind === 'split') return undefined;
  if (out.length === 0) return undefined;
  const quorum = services.get(service.name)?.quorum;
  if (quorum !== undefined) {
    const text = mitigationText(service, 'quorum', id);
    if (text === undefined || quorum.votes >= quorum.expected) return undefined;
    return counted(withoutNumbers(text), quorum.votes, quorum.expected, 'hold');
  }
  const text = mitigationText(service, 'instances', id);
  return text === undefined ? undefined : counted(text, working, total, working === 1 ? 'works' : 'work');
};

/** "at risk", "lost"; at most 8 characters. */
export const capabilityWord = (state: CapabilityStatus): string => (state === 'at-risk' ? 'at risk' : state);

/**
 * Worst first. `starting` passes by itself, so it is better than `degraded`. `unknown` may hide a failure, so it is
 * worse than `at-risk`.
 */
const WORST: readonly CapabilityStatus[] = ['lost', 'degraded', 'starting', 'unknown', 'at-risk', 'works'];

/** True if users are worse off with a capability in state `a` than with one in state `b`. */
export const isWorse = (a: CapabilityStatus, b: CapabilityStatus): boolean =>
  WORST.indexOf(a) < WORST.indexOf(b);

/** For a lost capability, services that only degrade it are listed as causes, too. */
const isShown = (one: CapabilityStatus, sum: CapabilityStatus): boolean =>
  (one === sum && sum !== 'works') || (sum === 'lost' && one === 'degraded');

const STATUS_BY_IMPACT: Readonly<Record<Exclude<ServiceImpact['kind'], 'lost'>, CapabilityStatus>> = {
  failing: 'degraded',
  starting: 'starting',
  'at-risk': 'at-risk',
  unseen: 'unknown',
  works: 'works',
};

/** The effect of one row of the matrix on its capabilities now. */
const effectOf = (row: ImpactRow, impact: ServiceImpact): CapabilityStatus => {
  if (row.severity === 'works') return 'works';
  const effect = impact.kind === 'lost' ? row.severity : STATUS_BY_IMPACT[impact.kind];
  const isNodeFailed = row.perNode === true && impact.out.length > 0;
  return isNodeFailed && isWorse(row.severity, effect) ? row.severity : effect;
};

type Contribution = {
  readonly service: Service;
  readonly row: ImpactRow;
  readonly impact: ServiceImpact;
  readonly effect: CapabilityStatus;
};

/** Each row of the matrix whose service runs on some node, with its effect now. */
const contributions = (topology: Topology, impacts: Impacts): readonly Contribution[] =>
  topology.services.flatMap((service) => {
    const impact = impacts.get(service.name);
    if (impact === undefined) return [];
    return service.impact.map((row) => ({ service, row, impact, effect: effectOf(row, impact) }));
  });

const worstEffect = (parts: readonly Contribution[]): CapabilityStatus =>
  WORST.find((one) => parts.some(({ effect }) => effect === one)) ?? 'works';

const causeOf = ({ service, impact }: Contribution, state: ServiceVerdicts): CapabilityCause => {
  const isByNode = impact.kind === 'works' || impact.kind === 'at-risk';
  // The service works on other nodes, so the nodes where it does not are the cause.
  const out = isByNode && service.impact.some((row) => row.perNode) ? outText(impact, state) : undefined;
  const { words, brief, least } = out ?? impact;
  return { service: service.name, words, brief, least, risk: impact.risk };
};

/** Each service once. */
const blame = (parts: readonly Contribution[], state: ServiceVerdicts) => {
  const causes = new Map(parts.map((part) => [part.service.name, causeOf(part, state)]));
  return { because: [...causes.keys()], causes: [...causes.values()] };
};

/**
 * What the impact matrix says of services in sentences that belong to no capability, in the form of capabilities:
 * "Nobody can log in" is the title, and `lost` means that it is true now. The same sentence is listed only once.
 */
export const judgeEffects = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const rows = contributions(state.topology, serviceImpactsOf(state));
  const parts = rows.filter(({ row }) => row.severity !== 'works' && row.capabilities.length === 0);
  return [...Map.groupBy(parts, ({ row }) => row.text)].map(([id, all]) => {
    const sum = worstEffect(all);
    const causes = sum === 'works' ? [] : all.filter(({ effect }) => effect === sum);
    const [first] = causes;
    // While the service still does a part of its work, only that can be said.
    const isPart = first?.row.severity === 'lost' && sum === 'degraded';
    const title = isPart ? `${first.service.title} is degraded` : id;
    const isGuess = !isPart && causes.every(({ row }) => row.guess);
    return { id, title, state: sum, isGuess, ...blame(causes, state) };
  });
};

/** Every capability that depends on a service of this cluster, in the topology's order. */
export const judgeCapabilities = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(state);
  const hasNoData = [...impacts.values()].every((impact) => impact.kind === 'unseen');
  const rows = contributions(state.topology, impacts);
  const unwatched = state.topology.flow.find(({ to }) => state.services.has(to) && !impacts.has(to))?.to;
  return state.topology.capabilities.flatMap(({ id, title, flow }): CapabilityState[] => {
    const parts = rows.filter(({ row }) => row.capabilities.includes(id));
    if (parts.length === 0) return [];
    const sum = worstEffect(parts);
    if (flow && unwatched !== undefined && sum === 'works') {
      const cause = { service: unwatched, ...wording('not watched') };
      return [{ id, title, state: 'unknown', because: [unwatched], causes: [cause] }];
    }
    // Without any data even the capabilities that no single failure affects may be down.
    const status = hasNoData ? 'unknown' : sum;
    const causes = parts.filter(({ effect }) => hasNoData || isShown(effect, sum));
    const mitigation = parts
      .filter(({ effect, row }) => effect === sum && row.severity !== 'works')
      .map((part) => mitigationInForce(part, id, state))
      .find((words) => words !== undefined);
    return [{ id, title, state: status, ...blame(causes, state), mitigation }];
  });
};
