/** Connects to the nodes for the report, and reads what no recording has: their journals and their sudo logs. */

import { manualSudoCommands } from '../../act/audit/recent-actions.ts';
import type { AuditEntry } from '../../act/audit/records.ts';
import type { Config } from '../../config/types.ts';
import { actionWindow, type Incident } from '../../history/incident/incident.ts';
import { type OperatorAction, sudoCommandsAsActions } from '../../history/incident/operator-actions.ts';
import { unitEvents } from '../../history/journals/unit-events.ts';
import type { Recording } from '../../history/recording/reader.ts';
import type { NodeName } from '../../model/inventory.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { ViewData } from '../../observe/collect/collector.ts';
import { nodeCollectors } from '../../observe/poll/node-collector.ts';
import type { JournalHistory } from '../../views/report/report.ts';
import type { CommandContext } from '../command.ts';
import { firstDataMs, openConnections } from '../live.ts';

/** Runs one collector on each of the nodes, for the time since `fromMs`. A node that does not answer has no entry. */
const collectSince = async (
  config: Config,
  names: readonly NodeName[],
  collector: 'journal' | 'sudo-log',
  fromMs: number,
  context: CommandContext,
): Promise<ReadonlyMap<NodeName, ViewData>> => {
  const dataByNode = new Map<NodeName, ViewData>();
  if (names.length === 0) return dataByNode;
  const connections = openConnections(config, context);
  const { clock, stopped: signal } = context;
  const reads = nodeCollectors(config, connections?.connection, {
    clock,
    isOnce: true,
    optInCollectors: [collector],
  })
    .filter(({ node }) => names.includes(node.name))
    .map(async ({ node, snapshot, collectors }) => {
      // The snapshot shows whether the node's clock is right.
      if (!(await snapshot({ timeoutMs: firstDataMs(config), signal })).ok) return;
      const request = { withinMs: clock.now() - fromMs };
      const result = await collectors.find(({ name }) => name === collector)?.collect(signal, request);
      if (result?.kind === 'view') dataByNode.set(node.name, result.data);
    });
  await Promise.all(reads).finally(() => connections?.close());
  return dataByNode;
};

const MINUTE_MS = 60_000;

/** Reads the journal events since `fromMs` that the recording does not cover. Returns none if they are all starts. */
export const readUnrecorded = async (
  config: Config,
  fromMs: number,
  recording: Recording | undefined,
  context: CommandContext,
): Promise<JournalHistory> => {
  const { nodes } = config.inventory;
  const isRecorded = (atMs: number): boolean => recording?.covers(atMs) === true;
  const minuteCount = Math.floor((context.clock.now() - fromMs) / MINUTE_MS);
  const minutes = Array.from({ length: minuteCount }, (_, index) => fromMs + index * MINUTE_MS);
  // No node is contacted if the recording covers every minute.
  const names = minuteCount > 0 && minutes.every(isRecorded) ? [] : nodes.map(({ name }) => name);
  const dataByNode = await collectSince(config, names, 'journal', fromMs, context);
  const events = nodes
    .flatMap((node) => {
      const { records = [], snapshot } = dataByNode.get(node.name)?.journal ?? {};
      return unitEvents(records, { node, services: config.topology.services, clock: snapshot });
    })
    .filter(({ atMs }) => atMs >= fromMs && !isRecorded(atMs))
    .toSorted((a, b) => a.atMs - b.atMs);
  return {
    events: events.some(({ to }) => to !== 'ok') ? events : [],
    unreadable: names.filter((name) => !dataByNode.has(name)),
  };
};

/** Reads the commands that people ran with sudo on the nodes with a fault. Commands from the audit log are omitted. */
export const readManualActions = async (
  config: Config,
  incidents: readonly Incident[],
  audit: readonly AuditEntry[],
  context: CommandContext,
): Promise<readonly OperatorAction[]> => {
  const names = incidents.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes));
  const fromMs = Math.min(...incidents.map((incident) => actionWindow(incident).fromMs));
  const dataByNode = await collectSince(config, names, 'sudo-log', fromMs, context);
  const commands = config.inventory.nodes.flatMap(({ name }) => dataByNode.get(name)?.sudoActions ?? []);
  return sudoCommandsAsActions(manualSudoCommands(commands, audit), (node) => topologyAt(config, node));
};
