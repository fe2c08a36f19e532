/**
 * Follows a typical user request along the path that the topology file documents, and decides how far it gets now. A
 * hop is one step of that path: a service either forwards the request, or calls another service and waits. The impact
 * view draws the result, and `status` prints it. Pure.
 */

import type { Verdict } from '../../model/cluster.ts';
import { instanceAt } from '../../model/lookup.ts';
import { serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { FlowHop, Service, ServiceName } from '../../model/topology.ts';
import { reasonText } from '../reasons/text.ts';
import { evaluateCapabilities } from './capabilities.ts';
import { type Impacts, type ServiceVerdicts, serviceImpactsOf } from './service-impact.ts';

/** `unwatched`: the hop leads out of the cluster, where nothing is monitored. */
export type HopState = 'passes' | 'slow' | 'uncertain' | 'dead' | 'unwatched';

export type PathHop = {
  readonly hop: FlowHop;
  readonly state: HopState;
  /** The verdict behind `state`. A hop is `uncertain` while its receiver starts, fails a check, or is without data. */
  readonly verdict: Verdict;
  /** The reason, such as "quorum lost, 1 of 3 votes"; empty if the request passes. */
  readonly why: string;
  /** A request gets this far, because no hop before this one is dead. */
  readonly reached: boolean;
};

export type RequestPath = {
  readonly hops: readonly PathHop[];
  readonly state: HopState;
  /** The verdict of the hop that decides `state`. */
  readonly verdict: Verdict;
  /** "A create-VM request fails at IAM: FlareDB has no quorum." Empty if no hop is monitored. */
  readonly sentence: string;
  /** The service at which a request fails; absent if it does not. */
  readonly failsAt?: ServiceName;
  /** Later services on the path that work. */
  readonly workingDownstream: readonly ServiceName[];
  /** The documented fallbacks of the lost services, such as "Token cache (TTL)". */
  readonly fallbacks: readonly { readonly service: ServiceName; readonly text: string }[];
};

type Context = ServiceVerdicts & { readonly impacts: Impacts };

/**
 * Describes the service's leader if it is slow; else undefined. Calls to a service with a quorum end at its leader, so a slow
 * leader slows down every caller.
 */
const slowLeaderText = (state: Context, name: ServiceName): string | undefined => {
  const leader = instanceAt(state, { service: name, node: state.services.get(name)?.quorum?.leader ?? '' });
  const reason = leader?.checks.find((check) => check.reason?.kind === 'slow')?.reason;
  return leader === undefined || reason === undefined
    ? undefined
    : `leader ${leader.node} ${reasonText(reason)}`;
};

type HopResult = Pick<PathHop, 'state' | 'verdict' | 'why'>;

/** Evaluates a hop by its receiving service: a request passes while any instance of that service works. */
const evaluateReceiver = (context: Context, name: ServiceName): HopResult => {
  if (!serviceByName(context.topology, name)) return { state: 'unwatched', verdict: 'unknown', why: '' };
  const impact = context.impacts.get(name);
  if (impact === undefined) return { state: 'uncertain', verdict: 'unknown', why: 'runs on no watched node' };
  const { kind, text: why, slow, risk } = impact;
  const isBlocked = context.services.get(name)?.verdict === 'blocked';
  if (kind === 'lost') return { state: 'dead', verdict: isBlocked ? 'blocked' : 'down', why };
  if (kind === 'failing') return { state: slow ? 'slow' : 'uncertain', verdict: 'degraded', why };
  if (risk?.kind === 'split') return { state: 'uncertain', verdict: 'degraded', why };
  if (kind === 'starting') return { state: 'uncertain', verdict: 'starting', why };
  if (kind === 'unseen') return { state: 'uncertain', verdict: 'unknown', why };
  const delay = slowLeaderText(context, name);
  return delay
    ? { state: 'slow', verdict: 'degraded', why: delay }
    : { state: 'passes', verdict: 'ok', why: '' };
};

/** The service at the end of a lost service's chain of blockers, as long as these are lost, too. */
const rootOf = (context: Context, name: ServiceName): ServiceName => {
  const visited = new Set<ServiceName>();
  let current = name;
  while (!visited.has(current)) {
    visited.add(current);
    const next = context.services.get(current)?.blockedBy?.service;
    if (next === undefined || context.impacts.get(next)?.kind !== 'lost') return current;
    current = next;
  }
  return name;
};

const rootText = (context: Context, name: ServiceName, failingService: ServiceName): string => {
  const root = rootOf(context, name);
  const { quorum, verdict } = context.services.get(root) ?? {};
  const title = serviceTitle(context.topology, root);
  if (quorum?.status === 'lost' && verdict !== 'blocked') {
    const problem = quorum.votes < quorum.needed ? 'no quorum' : 'no leader';
    return root === failingService ? problem : `${title} has ${problem}`;
  }
  return `${root === failingService ? '' : `${title} is `}${context.impacts.get(root)?.text ?? 'lost'}`;
};

/** Where a request fails: a failed call fails its caller, and a forwarded request fails at the receiver. */
const failingServiceOf = ({ from, to, kind }: FlowHop): ServiceName => (kind === 'call' ? from : to);

const sentenceOf = (context: Context, hops: readonly PathHop[]): string => {
  const requestName = context.topology.request ?? 'request';
  const firstHopIn = (state: HopState): PathHop | undefined => hops.find((hop) => hop.state === state);
  const deadHop = firstHopIn('dead');
  if (deadHop !== undefined) {
    const failingService = failingServiceOf(deadHop.hop);
    return `A ${requestName} fails at ${serviceTitle(context.topology, failingService)}: ${rootText(context, deadHop.hop.to, failingService)}.`;
  }
  // The path's capability may also need services that are not on the path. If it is lost, no success is claimed.
  const pathCapability = context.topology.capabilities.find(({ flow }) => flow);
  if (evaluateCapabilities(context).some(({ id, state }) => id === pathCapability?.id && state === 'lost'))
    return '';
  const uncertainHop = firstHopIn('uncertain');
  if (uncertainHop !== undefined) {
    const title = serviceTitle(context.topology, uncertainHop.hop.to);
    if (uncertainHop.verdict === 'starting')
      return `A ${requestName} does not succeed yet: ${title} is ${uncertainHop.why}.`;
    return uncertainHop.verdict === 'degraded'
      ? `A ${requestName} may fail at ${title}: ${uncertainHop.why}.`
      : `It is not known if a ${requestName} gets past ${title}.`;
  }
  const slowHop = firstHopIn('slow');
  if (slowHop !== undefined)
    return `A ${requestName} would succeed slowly: ${serviceTitle(context.topology, slowHop.hop.to)}, ${slowHop.why}.`;
  return firstHopIn('passes') === undefined ? '' : `A ${requestName} would succeed.`;
};

const WORST_FIRST: readonly HopState[] = ['dead', 'uncertain', 'slow', 'passes'];

/** The documented fallback for the loss of the service, preferring one that applies to all capabilities. */
const mitigationOnLoss = (service: Service | undefined): string | undefined => {
  const mitigations = service?.mitigations.filter((mitigation) => mitigation.when === 'loss') ?? [];
  return (mitigations.find((mitigation) => mitigation.capabilities === undefined) ?? mitigations[0])?.text;
};

/** The receivers of those hops that are in one of these states, each once. */
const receivers = (hops: readonly PathHop[], ...states: readonly HopState[]): readonly ServiceName[] => [
  ...new Set(hops.filter(({ state }) => states.includes(state)).map(({ hop }) => hop.to)),
];

/** Applies the documented path of a request to the evaluated cluster. */
export const requestPath = (state: ServiceVerdicts): RequestPath => {
  const { topology } = state;
  const context: Context = { ...state, impacts: serviceImpactsOf(state) };
  const evaluatedHops = topology.flow.map((hop) => ({ hop, ...evaluateReceiver(context, hop.to) }));
  const firstDeadIndex = evaluatedHops.findIndex((one) => one.state === 'dead');
  const hops = evaluatedHops.map(
    (one, index): PathHop => ({ ...one, reached: firstDeadIndex < 0 || index <= firstDeadIndex }),
  );
  const worstState = WORST_FIRST.find((one) => hops.some((hop) => hop.state === one)) ?? 'unwatched';
  const deadHop = hops[firstDeadIndex];
  return {
    hops,
    state: worstState,
    verdict:
      worstState === 'dead' ? 'down' : (hops.find((hop) => hop.state === worstState)?.verdict ?? 'unknown'),
    sentence: sentenceOf(context, hops),
    failsAt: deadHop && failingServiceOf(deadHop.hop),
    workingDownstream:
      deadHop === undefined ? [] : receivers(hops.slice(firstDeadIndex + 1), 'passes', 'slow'),
    fallbacks: receivers(hops, 'dead').flatMap((name) => {
      const text = mitigationOnLoss(serviceByName(topology, name));
      return text === undefined ? [] : [{ service: name, text }];
    }),
  };
};
