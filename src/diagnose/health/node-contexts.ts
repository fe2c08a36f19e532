/** Judges what all instances of a node have in common, such as whether the node is reachable. */

import type { CheckFacts } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import type { Placements } from '../../model/topology/placements.ts';
import { freshPoll } from '../../model/unit.ts';
import { findFailedUnits, NONE_FAILED, stepsOf } from './failed-steps.ts';
import { heldPort } from './findings.ts';
import {
  clockFaultsOf,
  commonClockMs,
  diskFaultsOf,
  hangFaultsOf,
  memoryFaultsOf,
  shutdownFaultsOf,
} from './host-faults.ts';
import type { JudgeInput, NodeContext } from './judge-input.ts';
import { awaitsFirstPoll, isAnswering, isSnapshotDue, powerOf } from './power.ts';
import { slowLinks, unheardByNode, unheardServices } from './process-stats.ts';
import {
  answering,
  hasSilence,
  isReachable,
  isSshSilent,
  isUndecided,
  type Responses,
  responsesOf,
} from './reachability.ts';

export const NO_CONTEXT: NodeContext = {
  reachable: true,
  answers: true,
  allTimedOut: false,
  awaitsFirstPoll: false,
  wokeMs: undefined,
  refusingSinceMs: undefined,
  power: undefined,
  isUndecided: false,
  hostFaults: [],
  processes: [],
  displaced: [],
  unheard: [],
  failed: NONE_FAILED,
  isUnread: false,
  steps: [],
};

/** A function that judges one node, given with its index. While a node is silent, the answers of the others count, too. */
export const contextJudge = (
  { topology, inventory, facts, options, nowMs, previous, isHypothetical }: JudgeInput,
  { byNode }: Placements,
): ((node: ClusterNode, at: number) => NodeContext) => {
  // A command tells no more about the way to its node than the state of ssh does.
  const checksAt = (at: number): readonly CheckFacts[] =>
    (byNode[at] ?? [])
      .flatMap(({ checks }) => checks.flatMap((id) => facts.checks.get(id) ?? []))
      .filter(({ target }) => target.spec.kind !== 'command');
  const responses = new Map<number, Responses>();
  const responsesAt = (at: number): Responses => {
    const snapshot = facts.units.get(inventory.nodes[at]?.name ?? '');
    const found = responses.get(at) ?? responsesOf(checksAt(at), snapshot, options);
    responses.set(at, found);
    return found;
  };
  const clockMs = commonClockMs(facts.hosts.values(), nowMs);
  const unheard = unheardByNode(facts.processStats);
  const slow = slowLinks(facts.processStats);
  function* others(at: number): Generator<Responses> {
    for (const other of byNode.keys()) if (other !== at) yield responsesAt(other);
  }
  return (node, at) => {
    const { name } = node;
    const checks = checksAt(at);
    const snapshot = facts.units.get(name);
    const before = previous?.nodes.get(name);
    const probed = answering(checks, options);
    const host = facts.hosts.get(name);
    const link = facts.links.get(name);
    const { power, refusingSinceMs } = powerOf(checks, snapshot, link, options, nowMs, before);
    // Before any service is known, a silence is more likely that of this host's own network.
    const isGone = checks.length === 0 && topology.services.length > 0 && isSshSilent(link);
    const isThere = !isGone && isReachable(probed, snapshot, options, nowMs);
    const isAwaited = link !== undefined && link.state !== 'none' && (link.state !== 'up' || !snapshot);
    const isUnread = isAwaited || topology.unreadNodes?.includes(name) === true;
    const isOpen =
      isHypothetical !== true &&
      power === undefined &&
      (probed.answers ? hasSilence(checks) : !isThere) &&
      isUndecided(responsesAt(at), () => others(at));
    // An unreachable node stays unreachable until it answers. While its silence is undecided, its votes do not count as
    // missing.
    const reachable = power === undefined && (isThere || (isOpen && before?.reachable !== false));
    // A host that comes up responds before systemd can be asked. It gets the time that all nodes get at the start.
    const wakes = before?.reachable === false && (before.power !== 'booting' || checks.some(isAnswering));
    const wokeMs = wakes ? nowMs : before?.wokeMs;
    const isWaking =
      reachable &&
      isHypothetical !== true &&
      wokeMs !== undefined &&
      nowMs - wokeMs < options.firstPollMs &&
      isSnapshotDue(link, snapshot);
    const services = (byNode[at] ?? []).map(({ service }) => service);
    return {
      reachable,
      answers: probed.answers,
      allTimedOut: reachable && !isOpen && !probed.answers && probed.allTimedOut,
      awaitsFirstPoll: isWaking || awaitsFirstPoll(name, checks, facts, options, nowMs),
      wokeMs: isWaking ? wokeMs : undefined,
      refusingSinceMs,
      power,
      isUndecided: isOpen,
      hostFaults: [
        ...[slow.get(name) ?? []].flat(),
        ...memoryFaultsOf(host, nowMs),
        ...diskFaultsOf(host, services, nowMs),
        ...hangFaultsOf(host, nowMs),
        ...shutdownFaultsOf(host, nowMs),
        ...clockFaultsOf(host, clockMs, nowMs),
      ],
      processes: facts.processStats.get(name)?.processes ?? [],
      displaced: (facts.diagnostics.get(name)?.instances ?? []).flatMap((one) =>
        heldPort(one, topology) ? one.service : [],
      ),
      unheard: unheardServices(node, services, unheard.get(name)),
      failed: findFailedUnits(snapshot, host?.now, options.ignoredUnits),
      isUnread,
      // After a shutdown, the last systemd snapshot is no longer true.
      steps:
        power === undefined ? stepsOf(topology, freshPoll(snapshot, nowMs), before?.steps ?? [], nowMs) : [],
    };
  };
};
