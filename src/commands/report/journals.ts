/** Reads from the nodes' journals what happened while nobody recorded, and what people did there with sudo. */
import PQueue from 'p-queue';
import type { AuditEntry } from '../../act/audit/model.ts';
import { manualActs } from '../../act/audit/recent.ts';
import { askJournal } from '../../app/journals.ts';
import type { Config } from '../../config/types.ts';
import type { SudoAct } from '../../diagnose/logs/sudo-acts.ts';
import { asActs, nodesToAsk } from '../../history/incident/acts.ts';
import type { Span } from '../../history/incident/tracker.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { nodeCollectors } from '../../observe/poll/node-collector.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { askSudoActs } from '../../observe/systemd/journal-query.ts';
import type { Unrecorded } from '../../views/report/journal-blocks.ts';
import type { Told } from '../../views/report/report.ts';
import type { CommandContext } from '../command.ts';
import { openLinks } from '../live.ts';

/** As many nodes as log in at once. */
const AT_ONCE = 8;
const LOGIN_MS = 15_000;

type Ask<Answer> = (
  link: Link,
  node: ClusterNode,
  /** Tells whether the node's clock is right. */
  snapshot: NodeUnits,
) => Promise<Answer | undefined>;

/** The answer is undefined for the nodes without ssh, too. */
const askNodes = async <Answer>(
  config: Config,
  nodes: readonly ClusterNode[],
  context: CommandContext,
  ask: Ask<Answer>,
): Promise<readonly { readonly node: ClusterNode; readonly answer: Answer | undefined }[]> => {
  const links = openLinks(config, context);
  const queue = new PQueue({ concurrency: AT_ONCE });
  const { clock, stopped: signal } = context;
  const collectorsOfNodes = nodeCollectors(config, links?.link, { clock, also: [] });
  const askNode = async (node: ClusterNode): Promise<Answer | undefined> => {
    const nodeCollector = collectorsOfNodes.find((one) => one.node === node);
    const seen = await nodeCollector?.look({ timeoutMs: LOGIN_MS, signal });
    return nodeCollector && seen?.ok ? ask(nodeCollector.link, node, seen.snapshot) : undefined;
  };
  try {
    return await Promise.all(
      nodes.map((node) => queue.add(async () => ({ node, answer: await askNode(node) }))),
    );
  } finally {
    await links?.close();
  }
};

export const readJournals = async (
  config: Config,
  fromMs: number,
  context: CommandContext,
): Promise<Unrecorded> => {
  const { topology, inventory, ssh } = config;
  const { clock, stopped: signal } = context;
  const answers = await askNodes(config, inventory.nodes, context, (link, node, snapshot) =>
    askJournal(link, {
      topology,
      node,
      snapshot,
      withinMs: clock.now() - fromMs,
      sudo: ssh.sudo,
      signal,
    }),
  );
  return {
    events: answers.flatMap(({ answer = [] }) => answer).toSorted((one, other) => one.atMs - other.atMs),
    unread: answers.flatMap(({ node, answer }) => (answer === undefined ? [node.name] : [])),
  };
};

/** Nothing of the nodes that do not answer. */
const readSudoLogs = async (
  config: Config,
  names: readonly NodeName[],
  fromMs: number,
  context: CommandContext,
): Promise<readonly SudoAct[]> => {
  const nodes = config.inventory.nodes.filter(({ name }) => names.includes(name));
  if (nodes.length === 0) return [];
  const { clock, stopped: signal } = context;
  const answers = await askNodes(config, nodes, context, (link, _, { atMs, monotonicMs, bootId }) => {
    const time =
      bootId === undefined || monotonicMs === undefined
        ? undefined
        : { boot: bootId.replaceAll('-', ''), readings: [{ atMs, monotonicMs }] };
    return askSudoActs(link, { time, withinMs: clock.now() - fromMs, sudo: config.ssh.sudo, signal });
  });
  return answers.flatMap(({ answer = [] }) => answer);
};

/** What led to an incident, and what was done just after it. */
export const AROUND_MS = 10_000;

export const isWithin = (atMs: number, { fromMs, toMs = Number.POSITIVE_INFINITY }: Span): boolean =>
  atMs >= fromMs - AROUND_MS && atMs <= toMs + AROUND_MS;

/** With the lesser troubles around it: one of them may be a part of its cause. */
const troubledIn = ({ causes, fromMs, toMs, wellMs }: Told['incident']): Span => ({
  fromMs: Math.min(fromMs, ...causes.map((cause) => cause.fromMs)),
  toMs: wellMs ?? toMs,
});

/** Adds what was done by hand on the nodes, where nothing else tells who stopped or started something. */
export const withActsByHand = async (
  told: readonly Told[],
  audit: readonly AuditEntry[],
  config: Config,
  context: CommandContext,
): Promise<readonly Told[]> => {
  const nodes = told.flatMap(({ incident, acts }) => nodesToAsk(incident.causes, acts));
  const fromMs = Math.min(...told.map(({ incident }) => troubledIn(incident).fromMs)) - AROUND_MS;
  const logged = await readSudoLogs(config, nodes, fromMs, context);
  const byHand = asActs(manualActs(logged, audit), (node) => topologyAt(config, node));
  return told.map((one) => {
    const own = byHand.filter(({ atMs }) => isWithin(atMs, troubledIn(one.incident)));
    return { ...one, acts: [...one.acts, ...own].toSorted((a, b) => a.atMs - b.atMs) };
  });
};
