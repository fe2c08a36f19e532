/**
 * Decides which capabilities of the cluster work now, and why the others do not. A capability is something that users
 * do, such as logging in. The topology file has an impact matrix: each row says how the loss of one service affects
 * some capabilities. A mitigation is a documented reason why a failure does less harm, such as a cache. Pure.
 *
 * A row's `severity` is the status of its capabilities once the service is lost; with `perNode`, once any instance is.
 * A capability has the worst status among its rows. `topology.flow` is the path of a typical request, and the
 * capability with `flow` stands for that request. `ServiceImpact` describes the states of a service.
 */
import type { CapabilityCause, CapabilityState, CapabilityStatus } from '../../model/cluster.ts';
import type { CapabilityId, ImpactRow, Mitigation, Service, Topology } from '../../model/topology.ts';
import {
  type Impacts,
  type ServiceImpact,
  type ServiceVerdicts,
  serviceImpactsOf,
  unavailableNodesText,
} from './service-impact.ts';

const mitigationText = (service: Service, when: Mitigation['when'], id: CapabilityId): string | undefined =>
  service.mitigations.find(
    (mitigation) =>
      mitigation.when === when &&
      (mitigation.capabilities === undefined || mitigation.capabilities.includes(id)),
  )?.text;

/**
 * The mitigation as text with the present numbers: "The Raft quorum holds (2 of 3 votes)", "Cached tokens remain
 * valid". Undefined while nothing fails, and if nothing helps.
 */
const mitigationInForce = (
  { service, impact }: Contribution,
  id: CapabilityId,
  { services }: ServiceVerdicts,
): string | undefined => {
  const { kind, working, total, unavailableNodes } = impact;
  if (kind === 'lost' || kind === 'failing') return mitigationText(service, 'loss', id);
  if (kind === 'starting' || kind === 'unseen' || impact.risk?.kind === 'split') return undefined;
  if (unavailableNodes.length === 0) return undefined;
  const quorum = services.get(service.name)?.quorum;
  if (quorum !== undefined) {
    const text = mitigationText(service, 'quorum', id);
    if (text === undefined || quorum.votes >= quorum.expected) return undefined;
    return `${text} (${quorum.votes} of ${quorum.expected} votes)`;
  }
  const text = mitigationText(service, 'instances', id);
  return text && `${text} (${working} of ${total} up)`;
};

/** The label of a status, such as "at risk" or "lost". It has at most 8 characters. */
export const capabilityLabel = (state: CapabilityStatus): string => (state === 'at-risk' ? 'at risk' : state);

/**
 * The statuses, worst first. `starting` ends by itself, so it is better than `degraded`. `unknown` may hide a failure,
 * so it is worse than `at-risk`.
 */
const WORST_FIRST: readonly CapabilityStatus[] = [
  'lost',
  'degraded',
  'starting',
  'unknown',
  'at-risk',
  'works',
];

/** True if users are worse off with a capability in state `a` than with one in state `b`. */
export const isWorseCapabilityStatus = (a: CapabilityStatus, b: CapabilityStatus): boolean =>
  WORST_FIRST.indexOf(a) < WORST_FIRST.indexOf(b);

/** Whether a row with this status is listed as a cause: it has the worst status, or degrades a lost capability. */
const countsAsCause = (status: CapabilityStatus, worstStatus: CapabilityStatus): boolean =>
  (status === worstStatus && worstStatus !== 'works') || (worstStatus === 'lost' && status === 'degraded');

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
  const isNodeFailed = row.perNode === true && impact.unavailableNodes.length > 0;
  return isNodeFailed && isWorseCapabilityStatus(row.severity, effect) ? row.severity : effect;
};

/** One row of the matrix, with the present state of its service and the resulting status of its capabilities. */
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

const worstEffect = (rowsInvolved: readonly Contribution[]): CapabilityStatus =>
  WORST_FIRST.find((status) => rowsInvolved.some(({ effect }) => effect === status)) ?? 'works';

const causeOf = ({ service, impact }: Contribution, state: ServiceVerdicts): CapabilityCause => {
  const worksElsewhere = impact.kind === 'works' || impact.kind === 'at-risk';
  // The service works on other nodes, so the nodes where it does not are the cause.
  const failedNodes =
    worksElsewhere && service.impact.some((row) => row.perNode)
      ? unavailableNodesText(impact, state)
      : undefined;
  return { service: service.name, message: failedNodes ?? impact.text, risk: impact.risk };
};

/** Lists the services behind these rows of the matrix, each once, with a description of its state. */
const causesOf = (contributions: readonly Contribution[], state: ServiceVerdicts) => {
  const causes = new Map(
    contributions.map((contribution) => [contribution.service.name, causeOf(contribution, state)]),
  );
  return { because: [...causes.keys()], causes: [...causes.values()] };
};

/**
 * Evaluates the rows of the matrix that name no capability and only have a sentence, such as "Nobody can log in". Each
 * distinct sentence is returned like a capability: the sentence is its title, and `lost` means that it is true now.
 */
export const evaluateEffects = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const rows = contributions(state.topology, serviceImpactsOf(state));
  const rowsInvolved = rows.filter(({ row }) => row.severity !== 'works' && row.capabilities.length === 0);
  return [...Map.groupBy(rowsInvolved, ({ row }) => row.text)].map(([id, sentenceRows]) => {
    const worstStatus = worstEffect(sentenceRows);
    const causes = worstStatus === 'works' ? [] : sentenceRows.filter(({ effect }) => effect === worstStatus);
    const [first] = causes;
    // The row's sentence describes a total loss, so it would overstate a partial one.
    const isPartialLoss = first?.row.severity === 'lost' && worstStatus === 'degraded';
    const title = isPartialLoss ? `${first.service.title} is degraded` : id;
    const isGuess = !isPartialLoss && causes.every(({ row }) => row.guess);
    return { id, title, state: worstStatus, isGuess, ...causesOf(causes, state) };
  });
};

/** Every capability that depends on a service of this cluster, in the topology's order. */
export const evaluateCapabilities = (state: ServiceVerdicts): readonly CapabilityState[] => {
  const impacts = serviceImpactsOf(state);
  const hasNoData = [...impacts.values()].every((impact) => impact.kind === 'unseen');
  const rows = contributions(state.topology, impacts);
  const unwatchedOnPath = state.topology.flow.find(
    ({ to }) => state.services.has(to) && !impacts.has(to),
  )?.to;
  return state.topology.capabilities.flatMap(({ id, title, flow }): CapabilityState[] => {
    const rowsInvolved = rows.filter(({ row }) => row.capabilities.includes(id));
    if (rowsInvolved.length === 0) return [];
    const worstStatus = worstEffect(rowsInvolved);
    // A request is not known to succeed if a service on its path runs on no watched node.
    if (flow && unwatchedOnPath !== undefined && worstStatus === 'works') {
      const cause = { service: unwatchedOnPath, message: 'not watched' };
      return [{ id, title, state: 'unknown', because: [unwatchedOnPath], causes: [cause] }];
    }
    // Without any data even the capabilities that no single failure affects may be down.
    const status = hasNoData ? 'unknown' : worstStatus;
    const causes = rowsInvolved.filter(({ effect }) => hasNoData || countsAsCause(effect, worstStatus));
    const mitigation = rowsInvolved
      .filter(({ effect, row }) => effect === worstStatus && row.severity !== 'works')
      .map((contribution) => mitigationInForce(contribution, id, state))
      .find((text) => text !== undefined);
    const decidingCauses = causes.filter(({ effect }) => effect === status);
    const isDerived = decidingCauses.length > 0 && decidingCauses.every(({ row }) => row.isDerived);
    return [
      { id, title, state: status, ...causesOf(causes, state), mitigation, ...(isDerived && { isDerived }) },
    ];
  });
};
