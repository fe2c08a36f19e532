/** Turns a single cause into a headline, and says why users notice nothing of it. */

import type { RootCause } from '../../model/cause.ts';
import type { InstanceState, QuorumState } from '../../model/cluster.ts';
import { type InstanceId, type Inventory, instanceId } from '../../model/inventory.ts';
import { stepOn } from '../../model/lookup.ts';
import type { Reason, TlsFailure } from '../../model/reason.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { formatLatency, plural } from '../../model/text/durations.ts';
import { firstThatFits, onNodes } from '../../model/text/fit-line.ts';
import type { Topology } from '../../model/topology.ts';
import { isSettled } from '../headline/user-impact.ts';
import { reasonText, shortText } from '../reasons/text.ts';
import { type HeadlineCandidate, RANK } from './headline-candidate.ts';
import { inForce, membersGoOn, quorumHolds, stillHealthyText } from './in-force.ts';
import { isUnreachable, type Judged, type Subject, unique, withoutSuffix } from './judgement.ts';
import { tlsFailureOf } from './kind.ts';
import { isEverywhere } from './network-path.ts';
import { leftBehind } from './not-restarted.ts';
import { OTHERS_MAY_SEE, thisEndCandidate } from './this-end.ts';
import { commonCause, groupSize } from './words.ts';

export type CandidateInput = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly state: Judged;
  readonly subjects: readonly Subject[];
  /** True if some service serves nobody because of this cause alone. */
  readonly alone: (cause: RootCause) => boolean;
};

type Telling = Omit<HeadlineCandidate, 'causes' | 'verdict'>;

const CARRY_ON = 'No user impact: the other nodes still work.';
const NOT_KNOWN = 'The state of the other nodes is not known yet.';

/** Says that the others carry on only if the state of every capability is known, and who leads. */
const carryOn = ({ capabilities, services }: Judged): string => {
  const unled = [...services.values()].find(
    ({ quorum }) => quorum?.standing === 'unknown' && quorum.unledSinceMs !== undefined,
  );
  if (unled !== undefined) return `It is not known here whether ${unled.name} has a leader.`;
  return isSettled(capabilities) ? CARRY_ON : NOT_KNOWN;
};

const placeOf = ({ nodes, shared }: RootCause, total: number): string =>
  shared === undefined ? onNodes(nodes, total) : `${groupSize(shared, nodes.length)} nodes of ${shared.tag}`;

/** Starts with a capital letter, except for names of nodes. */
const asSentence = (place: string, { shared }: RootCause): string =>
  shared === undefined ? place : `${place.slice(0, 1).toUpperCase()}${place.slice(1)}`;

/** Of the quorums that hold but lack votes, the one with the fewest votes to spare. */
const tightestQuorum = ({ services }: Judged): QuorumState | undefined =>
  [...services.values()]
    .flatMap(({ quorum }) => (quorum?.standing === 'held' && quorum.votes < quorum.expected ? [quorum] : []))
    .toSorted((a, b) => a.votes - a.needed - (b.votes - b.needed))[0];

const othersGoOn = (state: Judged): string => {
  const tightest = tightestQuorum(state);
  return isSettled(state.capabilities) && tightest !== undefined && tightest.votes === tightest.needed
    ? 'No user impact yet. One more failure loses the quorum.'
    : carryOn(state);
};

const unreachable = (cause: RootCause, { topology, inventory, state }: CandidateInput): Telling => {
  const { nodes } = cause;
  if (nodes.length === inventory.nodes.length) {
    return {
      rank: RANK.allUnreachable,
      sentence:
        nodes.length === 1
          ? `${nodes[0]} is unreachable, and it is the only node.`
          : `All ${nodes.length} nodes are unreachable.`,
      withoutData: true,
      users: OTHERS_MAY_SEE,
    };
  }
  const hidden = [...state.instances.values()].filter((instance) => isUnreachable(state, instance)).length;
  const tightest = tightestQuorum(state);
  const holds = tightest === undefined ? '' : ` Quorum holds, ${tightest.votes} of ${tightest.expected}.`;
  const who = asSentence(placeOf(cause, inventory.nodes.length), cause);
  const are = nodes.length === 1 ? 'is' : 'are';
  // It was gone before its services could be found, and it may have been the only one to run some.
  if (hidden === 0 && topology.isFound)
    return {
      rank: RANK.unreachable,
      sentence: `${who} ${are} unreachable.${holds}`,
      withoutData: true,
      users: 'It is not known what ran there, nor what users lose.',
    };
  return {
    rank: RANK.unreachable,
    sentence: firstThatFits([
      ...(hidden === 0 ? [] : [`${who} ${are} unreachable: ${plural(hidden, 'instance')} unknown.${holds}`]),
      `${who} ${are} unreachable.${holds}`,
    ]),
    users: othersGoOn(state),
  };
};

/** What the services do is not known until ssh works again and systemd can be asked. */
const booting = (cause: RootCause, { inventory, state }: CandidateInput): Telling => {
  const { nodes } = cause;
  const isAll = nodes.length === inventory.nodes.length;
  const who =
    isAll && nodes.length > 1
      ? `All ${nodes.length} nodes`
      : asSentence(placeOf(cause, inventory.nodes.length), cause);
  const isStopping = nodes.every((node) => state.nodes.get(node)?.power === 'stopping');
  const sentence = isStopping
    ? `${who} ${nodes.length === 1 ? 'shuts' : 'shut'} down.`
    : firstThatFits([`${who} may be booting: no data from systemd yet.`, `${who} may be booting.`]);
  return {
    rank: isAll ? RANK.allUnreachable : RANK.unreachable,
    sentence,
    ...(isAll ? { withoutData: true } : { users: othersGoOn(state) }),
  };
};

const path = (cause: RootCause, { inventory, state, alone }: CandidateInput): Telling => {
  const { nodes, overdue } = cause;
  const who = asSentence(placeOf(cause, inventory.nodes.length), cause);
  const within = overdue === undefined ? 'in time' : `within ${formatLatency(overdue.withinMs)}`;
  const checks = overdue === undefined ? 'checks' : plural(overdue.checks, 'check');
  return {
    rank: alone(cause) ? RANK.doubtful : RANK.unreachable,
    sentence: isEverywhere(nodes, state)
      ? `All ${nodes.length} nodes answer ssh, but no health check answers in time.`
      : firstThatFits(
          nodes.length === 1
            ? [
                `${who} answers ssh, but none of its ${checks} ${within}.`,
                `${who} answers ssh, but no check.`,
              ]
            : [
                `${who} answer ssh, but none of their ${checks} ${within}.`,
                `${who} answer ssh, but no check.`,
              ],
        ),
    users: cause.fault === undefined ? othersGoOn(state) : OTHERS_MAY_SEE,
  };
};

const BAD: Readonly<Record<TlsFailure, readonly [one: string, many: string]>> = {
  'tls-expired': ['has expired', 'have expired'],
  'tls-untrusted': ['is not trusted', 'are not trusted'],
  'tls-name': ['names another host', 'name other hosts'],
};

const certificate = (cause: RootCause, { inventory, state, alone }: CandidateInput): Telling => {
  const { nodes, explains, certificates = nodes.length } = cause;
  const failure = tlsFailureOf(cause);
  const [one, many] = failure === undefined ? ['is wrong', 'are wrong'] : BAD[failure];
  const isOne = certificates === 1;
  const whose = placeOf(cause, inventory.nodes.length);
  const count = plural(explains.length, nodes.length === 1 ? 'service' : 'instance');
  return {
    rank: alone(cause) ? RANK.doubtful : RANK.partlyDown,
    sentence: firstThatFits([
      `The ${isOne ? 'certificate' : 'certificates'} of ${whose} ${isOne ? one : many}: ${count} there cannot be trusted.`,
      `The ${isOne ? 'certificate' : 'certificates'} of ${whose} ${isOne ? one : many}.`,
    ]),
    users: carryOn(state),
  };
};

/** "flaredb, iam, 3 steps" */
const unitList = (services: readonly string[], steps: readonly string[]): string => {
  const [only] = steps;
  const rest = steps.length === 1 && only !== undefined ? only : plural(steps.length, 'step');
  return [...services, ...(steps.length === 0 ? [] : [rest])].join(', ');
};

const leftUnits = ({ nodes, subjects: units }: RootCause, input: CandidateInput): Telling => {
  const { topology, state, subjects } = input;
  const found = leftBehind(topology, state);
  const services = unique(found.flatMap((left) => left.services.map(({ name }) => name)));
  const steps = unique(found.flatMap((left) => left.steps)).map(withoutSuffix);
  const harmless = found.every((left) => left.harmless);
  const about = found.flatMap((left) => left.about);
  const subject = subjects.find(({ service }) => about.includes(service.name));
  const list = unitList(services, steps);
  const where = onNodes(nodes, state.nodes.size);
  const who = units.length === 1 ? `${list} on ${where} was` : `${units.length} units on ${where} were`;
  const [after, ...others] = unique(found.flatMap((left) => left.after));
  const then = after === undefined || others.length > 0 ? '' : ` after ${withoutSuffix(after)} restarted`;
  return {
    rank: harmless ? RANK.warning : RANK.partlyDown,
    sentence: firstThatFits([
      ...(units.length === 1 ? [] : [`${who} not restarted${then}: ${list}.`]),
      `${who} not restarted${then}.`,
      `${who} not restarted.`,
    ]),
    users: harmless || subject === undefined ? stillHealthyText(subject) : inForce(subject),
  };
};

/** "failed, exit 1", without the number of attempts. */
const onceText = (reason: Reason): string =>
  reasonText(reason.kind === 'step-failed' ? { ...reason, tries: 1 } : reason);

const step = ({ nodes, subjects: steps }: RootCause, input: CandidateInput): Telling => {
  const { topology, state, subjects } = input;
  const [first = ''] = steps;
  const { name } = partsOf(first);
  const spec = topology.firstBoot.steps.find(({ unit }) => withoutSuffix(unit) === name);
  const unit = spec?.unit ?? '';
  const where = onNodes(nodes, state.nodes.size);
  const subject = subjects.find(({ service }) => service.name === spec?.service);
  const isUnmet = nodes.some(
    (node) => state.instances.get(instanceId(spec?.service ?? '', node))?.unmet === unit,
  );
  const [node = ''] = nodes;
  const known = stepOn(state, node, unit);
  const howFailed = known === undefined ? 'failed' : onceText(known.reason);
  const label = known?.name ?? name;
  const title = subject?.service.title ?? '';
  const held = state.nodes.get(node)?.steps.find((other) => other.by === unit);
  return {
    rank: isUnmet ? RANK.unmet : RANK.warning,
    sentence: firstThatFits(
      isUnmet
        ? [
            `${title} has not ${subject?.service.quorum ? 'joined' : 'been set up'} on ${where}: ${label} ${howFailed}.`,
            `${label} on ${where} ${howFailed}.`,
          ]
        : [
            ...(held === undefined
              ? []
              : [`${label} on ${where} ${howFailed}, and ${held.name} waits for it.`]),
            ...(subject === undefined || held !== undefined
              ? []
              : [`${label} on ${where} ${howFailed}, but ${title} is healthy.`]),
            `${label} on ${where} ${howFailed}.`,
          ],
    ),
    users: isUnmet ? membersGoOn(subject) : stillHealthyText(subject),
  };
};

/** A group that has a problem although its members are healthy by themselves. */
const group = (subject: Subject): Telling => ({
  rank: RANK.degraded,
  sentence: `${subject.service.title} is degraded: ${reasonText(subject.state.reason)}.`,
  users: inForce(subject),
});

const subjectInstances = (cause: RootCause, state: Judged): readonly InstanceState[] =>
  cause.subjects.flatMap((id) => state.instances.get(id as InstanceId) ?? []);

/** What the only failing check says, not that it is one of two. */
export const toldBy = (reason: Reason | undefined): Reason | undefined =>
  reason?.kind === 'checks' && reason.checks === 1 ? (reason.first?.because ?? reason) : reason;

const sentenceOf = (
  title: string,
  where: string,
  bad: readonly InstanceState[],
  obstacle: string | undefined,
): string => {
  const reason = toldBy(commonCause(bad));
  const isDown = bad.some(({ verdict }) => verdict === 'down');
  const short = obstacle ?? shortText(reason);
  if (isDown) return `${title} down on ${where}: ${short}.`;
  return reason?.kind === 'slow' ? `${title} slow on ${where}.` : `${title} degraded on ${where}: ${short}.`;
};

const instances = (cause: RootCause, input: CandidateInput): Telling | undefined => {
  const { state, inventory } = input;
  const bad = subjectInstances(cause, state);
  const concerned = input.subjects.filter(({ service }) => cause.services.includes(service.name));
  const [subject, ...others] = concerned;
  if (subject === undefined || bad.length === 0) return undefined;
  const total = others.length === 0 ? subject.instances.length : inventory.nodes.length;
  const who = others.length === 0 ? `${subject.service.title} is` : `${concerned.length} services are`;
  const quorum = concerned.find(({ state: { quorum: one } }) => one?.standing === 'held')?.state.quorum;
  const isShort = quorum !== undefined && quorum.votes < quorum.expected;
  return {
    rank: bad.some(({ verdict }) => verdict === 'down') ? RANK.partlyDown : RANK.degraded,
    sentence: sentenceOf(who, placeOf(cause, total), bad, cause.obstacle),
    users: others.length === 0 ? inForce(subject) : isShort ? quorumHolds(quorum) : carryOn(state),
  };
};

const candidateOf = (cause: RootCause, input: CandidateInput): Telling | undefined => {
  switch (cause.kind) {
    case 'unreachable':
      return unreachable(cause, input);
    case 'booting':
      return booting(cause, input);
    case 'path':
      return path(cause, input);
    case 'certificate':
      return cause.services.length > 1 ? certificate(cause, input) : instances(cause, input);
    case 'this-end':
      return thisEndCandidate(cause, input);
    case 'left-behind':
      return leftUnits(cause, input);
    case 'step':
      return step(cause, input);
    case 'split':
    case 'no-leader': {
      const subject = input.subjects.find(({ service }) => cause.services.includes(service.name));
      return subject === undefined ? undefined : group(subject);
    }
    case 'failed':
    case 'stopped':
    case 'no-unit':
    case 'skipped':
    case 'unhealthy':
    case 'slow':
      return instances(cause, input);
    // Starting services have a headline of their own.
    case 'late':
    case 'starting':
      return undefined;
    default: {
      const never: never = cause.kind;
      return never;
    }
  }
};

/** The headline for a cause; undefined if services are only starting. */
export const causeCandidate = (cause: RootCause, input: CandidateInput): HeadlineCandidate | undefined => {
  const known = candidateOf(cause, input);
  if (known === undefined) return undefined;
  return { ...known, verdict: cause.verdict === 'down' ? 'down' : 'degraded', causes: [cause] };
};
