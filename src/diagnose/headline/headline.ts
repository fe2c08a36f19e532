/** Builds the lines at the top: the most important problem in one sentence, its effect on users, and its cause. */

import type { RootCause } from '../../model/cause.ts';
import type { CauseParts, Headline, InstanceState, OwnLag } from '../../model/cluster.ts';
import type { Inventory } from '../../model/inventory.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { fitLine, LINE_CHARS, listNodes } from '../../model/text/fit-line.ts';
import type { Topology } from '../../model/topology.ts';
import { allCandidates } from '../causes/all-candidates.ts';
import type { Found } from '../causes/find-causes.ts';
import type { HeadlineCandidate } from '../causes/headline-candidate.ts';
import type { Judged } from '../causes/judgement.ts';
import { causeLine, causeText, certificateSoonest, hostNote, orderSummary } from '../causes/words.ts';
import { lagText } from '../facts/own-lag.ts';
import { reasonText } from '../reasons/text.ts';
import { failedUnits, unreadNodes } from './nodes.ts';
import { slowNote, sshNote } from './our-side.ts';
import { recoveringLine } from './recovering.ts';
import { bringUp } from './starting-up.ts';
import { usersText } from './user-impact.ts';

const instancesOf = (state: Judged): readonly InstanceState[] => [...state.instances.values()];

const unseen = (topology: Topology, inventory: Inventory, state: Judged): Headline => {
  const all = instancesOf(state);
  const seen = all.filter((instance) => instance.ageMs !== undefined).length;
  const stale = all.filter((instance) => instance.stale).length;
  const looking = `Checking ${plural(inventory.nodes.length, 'node')}`;
  if (state.services.size === 0) {
    const sentence = `Looking for services on ${plural(inventory.nodes.length, 'node')} …`;
    return failedUnits(state) ?? { verdict: 'unknown', sentence };
  }
  if (all.length === 0) return { verdict: 'unknown', sentence: 'No service is assigned to any node.' };
  if (seen === 0) return { verdict: 'unknown', sentence: `${looking} …` };
  if (stale === all.length) {
    const age = state.dataAgeMs === undefined ? '' : ` for ${formatAge(state.dataAgeMs)}`;
    return { verdict: 'unknown', sentence: `No data${age}. This screen may be out of date.` };
  }
  if (stale > 0) {
    return {
      verdict: 'unknown',
      sentence: `No recent data from ${stale} of ${plural(all.length, 'instance')}.`,
    };
  }
  const silent = new Set(all.flatMap(({ node, reason }) => (reason?.kind === 'asked-again' ? [node] : [])));
  if (silent.size > 0) {
    const which = silent.size === inventory.nodes.length ? 'any node' : listNodes([...silent]);
    return { verdict: 'unknown', sentence: `No answer from ${which}. Trying again.` };
  }
  const awaited = [...state.nodes.values()].filter(({ reason }) => reason?.kind === 'node-unread');
  if (state.counts.unknown === 0 && awaited.length > 0)
    return {
      verdict: 'unknown',
      sentence: `It is not known yet what runs on ${listNodes(awaited.map(({ name }) => name))}.`,
      ...(topology.missing !== undefined && { cause: fitLine(`not found: ${topology.missing}`) }),
    };
  const known = all.length - state.counts.unknown;
  return { verdict: 'unknown', sentence: `${looking}: ${known} of ${all.length} instances known.` };
};

/** For a problem without a known cause, such as a member that is back but that the others have not counted yet. */
const worstService = (topology: Topology, state: Judged): Headline | undefined => {
  const found = topology.services.find(({ name }) => state.services.get(name)?.verdict === state.verdict);
  const reason = found === undefined ? undefined : state.services.get(found.name)?.reason;
  if (found === undefined) return undefined;
  const why = reason === undefined ? '' : `: ${reasonText(reason)}`;
  return {
    verdict: state.verdict,
    sentence: fitLine(`${found.title} is ${state.verdict}${why}.`),
    about: [found.name],
  };
};

const healthy = (topology: Topology, inventory: Inventory, state: Judged): Headline => {
  const placed = topology.services.filter(
    (service) => (state.services.get(service.name)?.instances.length ?? 0) > 0,
  );
  const [first] = placed;
  const where = plural(inventory.nodes.length, 'node');
  const failed = failedUnits(state);
  if (topology.isAsking)
    return (
      failed ?? {
        verdict: 'ok',
        sentence: `${plural(placed.length, 'service')} on ${where}: all units run. Asking their ports …`,
      }
    );
  const missing = topology.missing === undefined ? undefined : `not found: ${topology.missing}`;
  const note = hostNote(state) ?? sshNote(state) ?? missing ?? certificateSoonest(instancesOf(state));
  const cause = note === undefined ? {} : { cause: fitLine(note) };
  if (failed !== undefined)
    return { ...failed, users: 'The watched services work. Whether users notice is not known.', ...cause };
  return {
    verdict: 'ok',
    sentence:
      placed.length === 1 && first !== undefined
        ? `${first.title} on ${where} is healthy.`
        : `All ${placed.length} services on ${where} are healthy.`,
    ...cause,
  };
};

/** A disk that takes nothing more says it all; the process only complains about it. */
const logOf = (cause: RootCause | undefined): string | undefined =>
  cause?.reason?.kind === 'host' ? undefined : cause?.log;

/** Describes causes in one line; it is as old as the oldest of them. */
const partsOf = (causes: readonly RootCause[], nowMs: number): CauseParts => {
  const [first] = causes;
  const oldest = causes.toSorted((one, other) => one.sinceMs - other.sinceMs)[0];
  const common = {
    ids: causes.map(({ id }) => id),
    age: formatAge(nowMs - (oldest?.sinceMs ?? nowMs)),
    ...(oldest?.isOlder && { isOlder: oldest.isOlder }),
  };
  const why = first === undefined ? '' : causeText(first);
  if (!causes.every((cause) => causeText(cause) === why))
    return {
      ...common,
      where: causes.map((cause) => `${cause.where}: ${causeText(cause)}`).join('; '),
      why: '',
    };
  const log = causes.every((cause) => logOf(cause) === logOf(first)) ? logOf(first) : undefined;
  return { ...common, where: causes.map(({ where }) => where).join(', '), why, log };
};

/** What only starts is no fault beside another one. */
const faultsOf = (ranked: readonly HeadlineCandidate[], { causes }: Found): readonly RootCause[] =>
  [...new Set([...ranked.flatMap((candidate) => candidate.causes), ...causes])].filter(
    (cause) => cause.verdict !== 'starting' || ranked[0]?.causes.includes(cause),
  );

/** A line for each cause. Those of the same services that say the same share one. */
const causeList = (faults: readonly RootCause[], nowMs: number): readonly CauseParts[] =>
  [
    ...Map.groupBy(faults, (cause) => [cause.services, causeText(cause), logOf(cause)].join('\n')).values(),
  ].map((alike) => partsOf(alike, nowMs));

/** One line: the causes that only together have the effect if they fit, or else the first; all others are counted. */
const causeSummary = (behind: readonly RootCause[], faults: readonly RootCause[], nowMs: number): string => {
  const lineOf = (named: readonly RootCause[]): string => {
    const others = faults.filter((cause) => !named.includes(cause));
    const order = named.length === 1 && named[0] !== undefined ? orderSummary(named[0], others) : undefined;
    return causeLine(partsOf(named, nowMs), others.length, order);
  };
  const together = lineOf(behind);
  return together.length <= LINE_CHARS ? together : lineOf(behind.slice(0, 1));
};

/**
 * Builds all lines of the headline: a problem on this host first, then the worst problem of the cluster. As long as the
 * judgement stays the same, only the age of the cause changes.
 */
export const headlineOf = (
  topology: Topology,
  inventory: Inventory,
  state: Judged,
  found: Found,
  lag?: OwnLag,
): Headline => {
  const here = lagText(lag, inventory.nodes.length) ?? slowNote(instancesOf(state));
  return { ...clusterLines(topology, inventory, state, found), ...(here === undefined ? {} : { here }) };
};

/** Nothing has failed where nothing was ever installed: the topology is of another cluster. */
const isOtherCluster = (topology: Topology, state: Judged): boolean =>
  topology.services.length > 1 &&
  state.instances.size > 0 &&
  instancesOf(state).every(({ unit }) => unit?.load === 'not-found');

const otherCluster = (topology: Topology, inventory: Inventory, state: Judged): Headline | undefined => {
  if (!isOtherCluster(topology, state)) return undefined;
  return {
    verdict: state.verdict,
    sentence: fitLine(`${topology.title} is not installed on ${plural(inventory.nodes.length, 'node')}.`),
    cause: fitLine('topology of another cluster? plasmatop discover writes the right one'),
  };
};

const clusterLines = (topology: Topology, inventory: Inventory, state: Judged, found: Found): Headline => {
  const other = otherCluster(topology, inventory, state);
  if (other !== undefined) return other;
  const ranked = allCandidates(topology, inventory, state, found);
  const [top] = ranked;
  if (top !== undefined) {
    const impact = top.withoutData === true ? undefined : usersText(topology, state, top.causes);
    const users = impact ?? top.users;
    const faults = faultsOf(ranked, found);
    const recovering = recoveringLine(topology, top);
    const ofCauses = [...new Set(top.causes.flatMap(({ services }) => services))];
    return {
      verdict: state.verdict,
      sentence: recovering ?? fitLine(top.sentence),
      about: recovering === undefined && top.service !== undefined ? [top.service] : ofCauses,
      ...(users === undefined ? {} : { users: fitLine(users) }),
      ...(top.causes.length > 0 && { cause: causeSummary(top.causes, faults, state.atMs) }),
      ...(faults.length > 0 && { causes: causeList(faults, state.atMs) }),
    };
  }
  switch (state.verdict) {
    case 'ok':
      return healthy(topology, inventory, state);
    case 'starting':
    case 'late':
      return bringUp(topology, state);
    case 'unknown':
      return unreadNodes(state) ?? unseen(topology, inventory, state);
    case 'degraded':
    case 'down':
    case 'blocked':
      return {
        ...(worstService(topology, state) ?? unseen(topology, inventory, state)),
        verdict: state.verdict,
      };
    default: {
      const never: never = state.verdict;
      return never;
    }
  }
};
