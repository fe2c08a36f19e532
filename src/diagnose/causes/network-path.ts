/** Nodes that ssh reaches and no check does in time: one cause about the way there, with its evidence. */

import type { Evidence } from '../../model/cause.ts';
import { kindOf } from '../../model/checks/kinds.ts';
import type { ClusterFacts, ClusterState, InstanceState, Overdue } from '../../model/cluster.ts';
import type { Lack } from '../../model/host.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import { formatAge, formatLatency, plural } from '../../model/text/durations.ts';
import { allNodes } from '../../model/text/fit-line.ts';
import { leastTimeoutMs } from '../../model/topology/check-schedule.ts';
import { elapsedOnNode } from '../../model/unit.ts';
import { isOverloaded } from '../health/host-faults.ts';
import type { CauseInput, Draft } from './draft.ts';
import type { Judged } from './judgement.ts';
import { nodeChange, unhealthySince } from './timing.ts';

/** True if there are several nodes and all are affected: what they have in common is this host. */
export const isEverywhere = (nodes: readonly NodeName[], { instances }: Pick<Judged, 'instances'>): boolean =>
  nodes.length > 1 &&
  [...instances.values()].every(({ node, checks }) => checks.length === 0 || nodes.includes(node));

const instancesAt = (state: Pick<Judged, 'instances'>, { instances }: Overdue): readonly InstanceState[] =>
  instances.flatMap((id) => state.instances.get(id) ?? []);

/** A node that swaps all the time answers nothing in time, whatever the link does. */
export const hasNoMemory = (node: NodeName, { nodes }: Pick<Judged, 'nodes'>): boolean =>
  nodes.get(node)?.hostFaults.some(({ kind }) => kind === 'memory') === true;

/** Its processes wait nearly all the time until a processor is free. */
export const hasNoCpu = (node: NodeName, { hosts }: Pick<ClusterFacts, 'hosts'>, nowMs: number): boolean =>
  isOverloaded(hosts.get(node), nowMs);

/** What explains the silence of these nodes as well as a slow link would, if all of them lack it. */
const lackOf = (nodes: readonly NodeName[], { state, facts }: CauseInput): Lack | undefined => {
  if (nodes.every((node) => hasNoMemory(node, state))) return 'memory';
  return nodes.every((node) => hasNoMemory(node, state) || hasNoCpu(node, facts, state.atMs))
    ? 'cpu'
    : undefined;
};

/** One draft for all such nodes. */
export const pathDraft = (input: CauseInput): Draft[] => {
  const { state, facts, options } = input;
  const found = [...state.nodes.values()].flatMap(({ name, overdue }) =>
    overdue === undefined ? [] : [{ name, checks: overdue.checks, here: instancesAt(state, overdue) }],
  );
  if (found.length === 0) return [];
  const nodes = found.map(({ name }) => name);
  const lacks = lackOf(nodes, input);
  const sinceMs = Math.min(...found.flatMap(({ here }) => here.map(unhealthySince)));
  return [
    {
      kind: 'path',
      subjects: nodes,
      instances: [],
      nodes: new Map(found.map(({ name, here }) => [name, nodeChange(sinceMs, here, facts, options)])),
      what: '',
      ...(lacks === undefined && isEverywhere(nodes, state)
        ? {
            place: allNodes(nodes.length),
            reason: { kind: 'bad-path', everywhere: true },
            fault: 'silence',
          }
        : { reason: { kind: 'bad-path', everywhere: false, ...(lacks !== undefined && { lacks }) } }),
      sinceMs,
      roots: nodes.map((node) => ({ kind: 'path', node })),
      overdue: {
        checks: found.reduce((sum, { checks }) => sum + checks, 0),
        withinMs: leastTimeoutMs(
          found.flatMap(({ here }) => here.flatMap((one) => one.checks)),
          facts,
          options,
        ),
      },
    },
  ];
};

/** A port as a firewall rule names it. */
export type Port = { readonly protocol: 'tcp' | 'udp'; readonly port: number };

/** The ports that these checks use, each once, in ascending order. */
export const portsOf = (targets: readonly CheckTarget[]): readonly Port[] => {
  const found = new Map(
    targets.map(({ spec, port }): [string, Port] => {
      const { protocol } = kindOf(spec);
      return [`${protocol} ${port}`, { protocol, port }];
    }),
  );
  return [...found.values()].toSorted((a, b) => a.port - b.port);
};

/** "tcp 2379, 8080, udp 5353" */
export const portText = (ports: readonly Port[]): string =>
  (['tcp', 'udp'] as const)
    .flatMap((protocol) => {
      const numbers = ports.filter((one) => one.protocol === protocol).map(({ port }) => port);
      return numbers.length === 0 ? [] : [`${protocol} ${numbers.join(', ')}`];
    })
    .join(', ');

/** Evidence that the node works: "ssh answered 1 s ago, and systemd calls 9 units active, the newest for 3 d". */
const aliveText = (overdue: Overdue, node: NodeName, cluster: ClusterState, facts: ClusterFacts): string => {
  const snapshot = facts.units.get(node);
  if (snapshot === undefined) return '';
  const entered = instancesAt(cluster, overdue).flatMap(({ unit }) => unit?.activeEnterMs ?? []);
  const upMs = elapsedOnNode(snapshot, Math.max(0, ...entered), cluster.atMs);
  const since = upMs === undefined ? '' : `, the newest for ${formatAge(upMs)}`;
  const units = plural(overdue.instances.length, 'unit');
  return `ssh answered ${formatAge(cluster.atMs - snapshot.atMs)} ago, and systemd reports ${units} active${since}`;
};

/**
 * What happened to the checks: "10 checks without an answer within 1.5 s, on tcp 2379, 8080; not one got a connection".
 */
const silenceText = (node: NodeName, withinMs: number | undefined, facts: ClusterFacts): string => {
  const checks = [...facts.checks.values()].filter(
    ({ target, last }) => target.node === node && last?.ok === false,
  );
  // The node's kernel accepts a connection even if the service does not answer.
  const connected = checks.filter(({ last }) => last?.phases.connectMs !== undefined).length;
  const within = withinMs === undefined ? '' : ` within ${formatLatency(withinMs)}`;
  const got = connected === 0 ? 'not one got a connection' : `${connected} got a connection: no filter there`;
  const ports = portText(portsOf(checks.map(({ target }) => target)));
  return `${plural(checks.length, 'check')} without an answer${within}, on ${ports}; ${got}`;
};

/** Evidence for and against the node, link by link; empty without facts. */
export const pathEvidence = (
  node: NodeName,
  cluster: ClusterState,
  facts: ClusterFacts | undefined,
  withinMs: number | undefined,
): readonly Evidence[] => {
  const overdue = cluster.nodes.get(node)?.overdue;
  if (overdue === undefined || facts === undefined) return [];
  const alive = aliveText(overdue, node, cluster, facts);
  return [
    ...(alive === '' ? [] : [{ subject: node, words: alive }]),
    { subject: node, words: silenceText(node, withinMs, facts) },
  ];
};
