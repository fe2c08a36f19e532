/**
 * The cause where no check of a node is answered in time, although ssh works and systemd reports the units as active. The
 * network or the node as a whole is at fault.
 */

import { nodeSubject } from '../../model/cause.ts';
import { kindOf } from '../../model/checks/kinds.ts';
import type { InstanceState, JudgedCluster } from '../../model/cluster.ts';
import type { ScarceResource } from '../../model/host.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import { isOverdue } from '../../model/lookup.ts';
import { formatAge, formatLatency, plural } from '../../model/text/durations.ts';
import { allNodes, listNodes } from '../../model/text/name-lists.ts';
import { leastTimeoutMs } from '../../model/topology/check-schedule.ts';
import { elapsedOnNode } from '../../model/unit.ts';
import { isOverloaded } from '../health/host-faults.ts';
import { atService, type Proposal } from '../next-steps/proposal.ts';
import { type CauseRule, ofNodes, RANK, type Root, ruleRoot } from './parts/rule.ts';
import { capitalPlaceText, nodeLossText, OTHERS_MAY_SEE } from './parts/sentences.ts';
import { nodeChange, unhealthySince } from './parts/timing.ts';

type PathDetails = {
  /** Set if all nodes are affected, so that the fault is on our side. */
  readonly fault?: 'silence';
  /** How many checks are not answered, and how long each waits, ms. */
  readonly overdue: { readonly checks: number; readonly withinMs: number };
};

const pathRoot = (node: NodeName): Root => ruleRoot('path', node);

/** True if there are several nodes and all are affected: what they have in common is this host. */
const isEverywhere = (nodes: readonly NodeName[], { instances }: JudgedCluster): boolean =>
  nodes.length > 1 &&
  [...instances.values()].every(({ node, checks }) => checks.length === 0 || nodes.includes(node));

const overdueOn = (node: NodeName, { nodes, instances }: JudgedCluster): readonly InstanceState[] =>
  nodes.get(node)?.overdue?.instances.flatMap((id) => instances.get(id) ?? []) ?? [];

/** A node that swaps all the time answers nothing in time, whatever the link does. */
const hasNoMemory = (node: NodeName, { nodes }: JudgedCluster): boolean =>
  nodes.get(node)?.hostFaults.some(({ kind }) => kind === 'memory') === true;

/** The node's processes wait nearly all the time until a processor is free. */
const hasNoCpu = (node: NodeName, { facts, atMs }: JudgedCluster): boolean =>
  isOverloaded(facts.hosts.get(node), atMs);

/** What explains the silence of these nodes as well as a slow link would, if all of them lack it. */
const commonLack = (nodes: readonly NodeName[], cluster: JudgedCluster): ScarceResource | undefined => {
  if (nodes.every((node) => hasNoMemory(node, cluster))) return 'memory';
  return nodes.every((node) => hasNoMemory(node, cluster) || hasNoCpu(node, cluster)) ? 'cpu' : undefined;
};

/** The ports of these checks as a firewall rule names them, each once: "tcp 2379, 8080, udp 5353". */
const portsText = (targets: readonly CheckTarget[]): string =>
  ['tcp', 'udp']
    .flatMap((protocol) => {
      const ports = new Set(
        targets.flatMap(({ spec, port }) => (kindOf(spec).protocol === protocol ? port : [])),
      );
      return ports.size === 0 ? [] : [`${protocol} ${[...ports].toSorted((a, b) => a - b).join(', ')}`];
    })
    .join(', ');

/** Evidence that the node works: "ssh answered 1 s ago, and systemd reports 9 units active, the newest for 3 d". */
const aliveText = (node: NodeName, cluster: JudgedCluster): string | undefined => {
  const snapshot = cluster.facts.units.get(node);
  if (snapshot === undefined) return undefined;
  const here = overdueOn(node, cluster);
  const entered = here.flatMap(({ unit }) => unit?.activeEnterMs ?? []);
  const upMs = elapsedOnNode(snapshot, Math.max(0, ...entered), cluster.atMs);
  const since = upMs === undefined ? '' : `, the newest for ${formatAge(upMs)}`;
  const units = plural(here.length, 'unit');
  return `ssh answered ${formatAge(cluster.atMs - snapshot.atMs)} ago, and systemd reports ${units} active${since}`;
};

/** "10 checks without an answer within 1.5 s, on tcp 2379, 8080; not one got a connection". */
const silenceText = (node: NodeName, withinMs: number, { facts }: JudgedCluster): string => {
  const checks = [...facts.checks.values()].filter(
    ({ target, last }) => target.node === node && last?.ok === false,
  );
  // The node's kernel accepts a connection even if the service does not answer.
  const connected = checks.filter(({ last }) => last?.phases.connectMs !== undefined).length;
  const got = connected === 0 ? 'not one got a connection' : `${connected} got a connection: no filter there`;
  const ports = portsText(checks.map(({ target }) => target));
  return `${plural(checks.length, 'check')} without an answer within ${formatLatency(withinMs)}, on ${ports}; ${got}`;
};

export const networkPath: CauseRule<PathDetails> = {
  kind: 'path',
  isOfNetwork: true,

  claims: {
    instance: (instance, cluster) => (isOverdue(cluster, instance) ? pathRoot(instance.node) : undefined),
  },

  // One cause for all such nodes.
  find: (cluster) => {
    const found = [...cluster.nodes.values()].flatMap(({ name, overdue }) =>
      overdue === undefined ? [] : [{ name, checks: overdue.checks, here: overdueOn(name, cluster) }],
    );
    if (found.length === 0) return [];
    const nodes = found.map(({ name }) => name);
    const instances = found.flatMap(({ here }) => here);
    const lacks = commonLack(nodes, cluster);
    const isOurs = lacks === undefined && isEverywhere(nodes, cluster);
    const sinceMs = Math.min(...instances.map(unhealthySince));
    const unanswered = instances.flatMap(({ checks }) => checks);
    const overdue = {
      checks: found.reduce((sum, { checks }) => sum + checks, 0),
      withinMs: leastTimeoutMs(unanswered, cluster.facts, cluster.options),
    };
    return [
      {
        ...ofNodes(found.map(({ name, here }) => [name, nodeChange(sinceMs, here, cluster)])),
        ...(isOurs && { place: allNodes(nodes.length) }),
        reason: { kind: 'bad-path', everywhere: isOurs, ...(lacks !== undefined && { lacks }) },
        sinceMs,
        roots: nodes.map(pathRoot),
        isOurs,
        details: isOurs ? { overdue, fault: 'silence' } : { overdue },
      },
    ];
  },

  evidence: ({ details }, cluster, { node }) =>
    [aliveText(node, cluster), silenceText(node, details.overdue.withinMs, cluster)].flatMap((words) =>
      words === undefined ? [] : [{ subject: nodeSubject(node), words }],
    ),

  headline: (cause, cluster, isDecisive) => {
    const { nodes, details } = cause;
    const who = `${capitalPlaceText(cause, cluster)} ${nodes.length === 1 ? 'answers' : 'answer'} ssh`;
    const checks = `${nodes.length === 1 ? 'its' : 'their'} ${plural(details.overdue.checks, 'check')}`;
    return {
      rank: isDecisive ? RANK.doubtful : RANK.unreachable,
      sentence: isEverywhere(nodes, cluster)
        ? `All ${nodes.length} nodes answer ssh, but no health check answers in time.`
        : [
            `${who}, but none of ${checks} within ${formatLatency(details.overdue.withinMs)}.`,
            `${who}, but no check.`,
          ],
      users: details.fault === undefined ? nodeLossText(cluster) : OTHERS_MAY_SEE,
    };
  },

  steps: (cause, cluster) => {
    const { nodes, details } = cause;
    const isAll = isEverywhere(nodes, cluster);
    const where = isAll ? allNodes(nodes.length) : listNodes(nodes);
    const step = (id: string, words: string, why: string): Proposal => ({
      id: `path ${id} ${nodes[0] ?? ''}`,
      cause: cause.id,
      words,
      why,
      nodes,
      lastResort: false,
      position: atService(0),
      brings: [],
    });
    const link = step(
      'link',
      `measure the link to ${where}: ping, mtr`,
      isAll
        ? 'every check starts on this host'
        : 'check its load and disks, too: a node that hangs looks the same',
    );
    const starved = nodes.filter((node) => hasNoMemory(node, cluster));
    const memory = step(
      'memory',
      `free memory on ${listNodes(starved)} (ps aux --sort -rss)`,
      'a node without memory answers nothing in time',
    );
    const busy = nodes.filter((node) => !starved.includes(node) && hasNoCpu(node, cluster));
    const load = step(
      'load',
      `find what keeps ${listNodes(busy)} busy (ps aux --sort -pcpu)`,
      'a node without a free processor answers late',
    );
    const [first = link, ...others] = [
      ...(starved.length === 0 ? [] : [memory]),
      ...(busy.length === 0 ? [] : [load]),
      link,
    ];
    const targets = [...cluster.facts.checks.values()].flatMap(({ target }) =>
      nodes.includes(target.node) ? target : [],
    );
    const raise = `raise poll.timeout, now ${formatLatency(details.overdue.withinMs)}, if the link is always slow`;
    return [
      // Only the first step counts as bringing the instances back: it finds the fault, and the others follow from that.
      { ...first, brings: nodes.flatMap((node) => overdueOn(node, cluster)) },
      ...others,
      step('ports', `check the firewall in front of ${where}`, `this host needs ${portsText(targets)}`),
      { ...step('limit', raise, 'in the configuration'), lastResort: true },
    ];
  },
};
