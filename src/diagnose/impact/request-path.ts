/** Follows a request through the cluster on its documented path, hop by hop: how far it gets now, and why. */

import type { Verdict, Wording } from '../../model/cluster.ts';
import { instanceAt } from '../../model/lookup.ts';
import { serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import type { FlowHop, Service, ServiceName } from '../../model/topology.ts';
import { reasonText } from '../reasons/text.ts';
import { judgeCapabilities } from './capabilities.ts';
import { type Impacts, type ServiceVerdicts, serviceImpactsOf } from './service-impact.ts';

/** `unwatched`: the hop leads out of the cluster, where nothing is monitored. */
export type HopState = 'passes' | 'slow' | 'uncertain' | 'dead' | 'unwatched';

export type PathHop = Pick<Wording, 'brief' | 'least'> & {
  readonly hop: FlowHop;
  readonly state: HopState;
  /** The verdict behind `state`. A hop is `uncertain` while its receiver starts, fails a check, or is without data. */
  readonly verdict: Verdict;
  /** "quorum lost, 1 of 3 votes"; empty if the request passes. */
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
  readonly diesAt?: ServiceName;
  /** Later services on the path that work. */
  readonly behind: readonly ServiceName[];
  /** What still works without the services that are lost: "Token cache (TTL)" of IAM. */
  readonly meanwhile: readonly { readonly service: ServiceName; readonly text: string }[];
};

type Context = ServiceVerdicts & { readonly impacts: Impacts };

/** Calls to a Raft service end at its leader, so a slow leader slows down every caller. */
const slowLeader = (state: Context, name: ServiceName): string | undefined => {
  const leader = instanceAt(state, { service: name, node: state.services.get(name)?.quorum?.leader ?? '' });
  const reason = leader?.checks.find((check) => check.reason?.kind === 'slow')?.reason;
  return leader === undefined || reason === undefined
    ? undefined
    : `leader ${leader.node} ${reasonText(reason)}`;
};

type Received = Pick<PathHop, 'state' | 'verdict' | 'why' | 'brief' | 'least'>;

const PASSES: Received = { state: 'passes', verdict: 'ok', why: '', brief: '', least: '' };

/** The receiver decides: a request passes while any of the receiver's instances works. */
const receive = (context: Context, name: ServiceName): Received => {
  if (!serviceByName(context.topology, name)) return { ...PASSES, state: 'unwatched', verdict: 'unknown' };
  const impact = context.impacts.get(name);
  if (impact === undefined) {
    const why = 'runs on no watched node';
    return { state: 'uncertain', verdict: 'unknown', why, brief: why, least: 'not watched' };
  }
  const { kind, words: why, brief, least, slow, risk } = impact;
  const text = { why, brief, least };
  if (kind === 'lost') {
    const isBlocked = context.services.get(name)?.verdict === 'blocked';
    return { state: 'dead', verdict: isBlocked ? 'blocked' : 'down', ...text };
  }
  if (kind === 'failing' && slow) return { state: 'slow', verdict: 'degraded', ...text };
  if (kind === 'failing' || risk?.kind === 'split')
    return { state: 'uncertain', verdict: 'degraded', ...text };
  if (kind === 'starting') return { state: 'uncertain', verdict: 'starting', ...text };
  if (kind === 'unseen') return { state: 'uncertain', verdict: 'unknown', ...text };
  const late = slowLeader(context, name);
  return late === undefined
    ? PASSES
    : { state: 'slow', verdict: 'degraded', why: late, brief: late, least: late };
};

/** The service at the end of a lost service's chain of blockers, as long as these are lost, too. */
const rootOf = (context: Context, name: ServiceName): ServiceName => {
  const seen = new Set<ServiceName>();
  let at = name;
  while (!seen.has(at)) {
    seen.add(at);
    const next = context.services.get(at)?.blockedBy?.service;
    if (next === undefined || context.impacts.get(next)?.kind !== 'lost') return at;
    at = next;
  }
  return name;
};

const rootText = (context: Context, name: ServiceName, place: ServiceName): string => {
  const root = rootOf(context, name);
  const { quorum, verdict } = context.services.get(root) ?? {};
  const title = serviceTitle(context.topology, root);
  if (quorum?.standing === 'lost' && verdict !== 'blocked') {
    const lack = quorum.votes < quorum.needed ? 'no quorum' : 'no leader';
    return root === place ? lack : `${title} has ${lack}`;
  }
  return `${root === place ? '' : `${title} is `}${context.impacts.get(root)?.words ?? 'lost'}`;
};

/**
 * The service at which a request fails: a failed call fails its caller, a forwarded request is lost with the receiver.
 */
const placeOf = ({ from, to, kind }: FlowHop): ServiceName => (kind === 'call' ? from : to);

const sentenceOf = (context: Context, hops: readonly PathHop[]): string => {
  const what = context.topology.request ?? 'request';
  const first = (state: HopState): PathHop | undefined => hops.find((hop) => hop.state === state);
  const dead = first('dead');
  if (dead !== undefined) {
    const place = placeOf(dead.hop);
    return `A ${what} fails at ${serviceTitle(context.topology, place)}: ${rootText(context, dead.hop.to, place)}.`;
  }
  // Its capability may need more than the hops.
  const own = context.topology.capabilities.find(({ flow }) => flow);
  if (judgeCapabilities(context).some(({ id, state }) => id === own?.id && state === 'lost')) return '';
  const unsure = first('uncertain');
  if (unsure !== undefined) {
    const title = serviceTitle(context.topology, unsure.hop.to);
    if (unsure.verdict === 'starting') return `A ${what} does not succeed yet: ${title} is ${unsure.why}.`;
    return unsure.verdict === 'degraded'
      ? `A ${what} may fail at ${title}: ${unsure.why}.`
      : `It is not known if a ${what} gets past ${title}.`;
  }
  const slow = first('slow');
  if (slow !== undefined)
    return `A ${what} would succeed slowly: ${serviceTitle(context.topology, slow.hop.to)}, ${slow.why}.`;
  return first('passes') === undefined ? '' : `A ${what} would succeed.`;
};

const WORST: readonly HopState[] = ['dead', 'uncertain', 'slow', 'passes'];

/** What works without the service in general; if there is nothing, what helps only some capabilities. */
const withoutIt = (service: Service | undefined): string | undefined => {
  const loss = service?.mitigations.filter((mitigation) => mitigation.when === 'loss') ?? [];
  return (loss.find((mitigation) => mitigation.capabilities === undefined) ?? loss[0])?.text;
};

/** The receivers of those hops that are in one of these states, each once. */
const receivers = (hops: readonly PathHop[], ...states: readonly HopState[]): readonly ServiceName[] => [
  ...new Set(hops.filter(({ state }) => states.includes(state)).map(({ hop }) => hop.to)),
];

/** Applies the documented path of a request to the judged cluster. */
export const requestPath = (state: ServiceVerdicts): RequestPath => {
  const { topology } = state;
  const context: Context = { ...state, impacts: serviceImpactsOf(state) };
  const received = topology.flow.map((hop) => ({ hop, ...receive(context, hop.to) }));
  const died = received.findIndex((one) => one.state === 'dead');
  const hops = received.map((one, index): PathHop => ({ ...one, reached: died < 0 || index <= died }));
  const sum = WORST.find((one) => hops.some((hop) => hop.state === one)) ?? 'unwatched';
  const dead = hops[died];
  return {
    hops,
    state: sum,
    verdict: sum === 'dead' ? 'down' : (hops.find((hop) => hop.state === sum)?.verdict ?? 'unknown'),
    sentence: sentenceOf(context, hops),
    diesAt: dead && placeOf(dead.hop),
    behind: dead === undefined ? [] : receivers(hops.slice(died + 1), 'passes', 'slow'),
    meanwhile: receivers(hops, 'dead').flatMap((name) => {
      const text = withoutIt(serviceByName(topology, name));
      return text === undefined ? [] : [{ service: name, text }];
    }),
  };
};
