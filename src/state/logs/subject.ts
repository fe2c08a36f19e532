/**
 * Determines the subject of the logs view for the selected row: which units' journals to read, on which nodes. A part
 * is one node's share of that, and a run is one invocation of a systemd unit. Pure.
 */

import { isNodeEvent } from '../../history/node-events.ts';
import type { LogPart } from '../../logs/log-types.ts';
import type { Action } from '../../model/action.ts';
import { targetPhrase, targetShortName, unitLabel } from '../../model/actions/action-name.ts';
import { isHttp } from '../../model/checks/kinds.ts';
import { isContainer } from '../../model/containers.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import { parseResourceRef } from '../../model/resource-ref.ts';
import { watchedUnits } from '../../model/topology/graph.ts';
import { expandUnitPatterns } from '../../model/topology/service-units.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import { unitsOfTarget } from '../../model/topology/targets.ts';
import type { UnitName } from '../../model/topology.ts';
import { resolveUnitAliases } from '../../model/unit-state.ts';
import { selectedAction, selectedEvent, selectedSubject, selectedUnit } from '../rows.ts';
import { type AppState, displayedData } from '../state.ts';
import { targetsBelow } from '../subjects.ts';
import type { LogSubject } from './state.ts';

/** The maximum number of nodes to read at once. Each one needs an ssh session and a local process. */
const NODES_MAX = 32;
const RUN_ID = /^[0-9a-f]{32}$/u;
const UNIT_SUFFIX = /\.(?:service|scope|mount|socket)$/u;

/** The longest run of words in a message, which is the same in the journal although other parts were masked. */
const longestPhraseIn = (text: string): string =>
  (text.match(/\p{L}+(?: \p{L}+)*/gu) ?? []).toSorted((one, other) => other.length - one.length)[0] ?? '';

/** Returns the invocation IDs of the units' current runs. Malformed IDs are dropped, as they go into a command. */
export const runsOf = (
  { facts }: Pick<AppState, 'facts'>,
  node: NodeName,
  units: readonly UnitName[],
): string[] =>
  (facts.units.get(node)?.units ?? []).flatMap(({ unit, id = unit, invocation }) =>
    units.includes(id) && invocation !== undefined && RUN_ID.test(invocation) ? [invocation] : [],
  );

const isHealthy = (state: AppState, node: NodeName, units: readonly UnitName[]): boolean =>
  units.every((unit) => {
    const service = serviceAt(state, node, unit)?.name;
    const instance = service && displayedData(state).cluster.instances.get(`${service}@${node}`);
    return !instance || instance.verdict === 'ok';
  });

/** Selects the nodes to read: those with ssh, and at most NODES_MAX. If there are more, unhealthy ones come first. */
const buildSubject = (
  state: AppState,
  title: string,
  nodes: readonly ClusterNode[],
  unitsOf: (node: ClusterNode) => readonly UnitName[],
): LogSubject => {
  const parts: readonly LogPart[] = nodes
    .filter(({ ssh }) => ssh !== undefined)
    .map((node) => {
      const snapshot = displayedData(state).facts.units.get(node.name);
      return {
        node: node.name,
        units: resolveUnitAliases(snapshot, expandUnitPatterns(unitsOf(node), snapshot)),
      };
    })
    .filter(({ units }) => units.length > 0);
  const isTooMany = parts.length > NODES_MAX;
  const sorted = isTooMany
    ? parts.toSorted(
        (a, b) => Number(isHealthy(state, a.node, a.units)) - Number(isHealthy(state, b.node, b.units)),
      )
    : parts;
  const nodesToRead = new Set(sorted.slice(0, NODES_MAX).map(({ node }) => node));
  const skippedNodes = nodes.map(({ name }) => name).filter((name) => !nodesToRead.has(name));
  const why = isTooMany ? `more than ${NODES_MAX} at once are not followed` : 'no ssh';
  return {
    title,
    parts: parts.filter(({ node }) => nodesToRead.has(node)),
    skippedNodes,
    why,
    isOfRun: false,
    // A proxy logs the checks of the services behind it, too.
    checkPaths: state.topology.services.flatMap(({ checks }) =>
      checks.filter(isHttp).map(({ path }) => path),
    ),
  };
};

/** Returns the subject for a search of all journals. While `text` is empty, no node is queried. */
export const searchSubject = ({ inventory: { nodes } }: AppState, text: string): LogSubject => ({
  title: text === '' ? 'all journals' : `"${text}" in all journals`,
  parts: nodes.flatMap(({ name, ssh }) =>
    ssh === undefined || text === '' ? [] : [{ node: name, units: [] }],
  ),
  skippedNodes: nodes.filter(({ ssh }) => ssh === undefined).map(({ name }) => name),
  why: 'no ssh',
  isOfRun: false,
  text,
});

/** The units that an action concerns: those of its plan, or all watched units if its target is a node. */
const plannedUnits = (
  { topology }: AppState,
  { plan }: Action,
  nodes: readonly ClusterNode[],
): readonly UnitName[] =>
  plan.target.kind === 'node'
    ? nodes.flatMap((node) => watchedUnits(topology, node))
    : [...new Set([plan.unit, ...plan.units])];

/** The log of the selected action: the runs that it started where they are known, otherwise the logs of its units. */
const actionSubject = (state: AppState, action: Action): LogSubject => {
  const { node } = action.plan.target;
  const nodes = state.inventory.nodes.filter(({ name }) => name === node);
  const startedRuns = [...(action.runs ?? [])].filter(([, id]) => RUN_ID.test(id));
  const units =
    startedRuns.length > 0 ? startedRuns.map(([unit]) => unit) : plannedUnits(state, action, nodes);
  const title =
    units.length > 2 ? `${action.plan.verb} of ${node}` : `${units.map(unitLabel).join(', ')} on ${node}`;
  const unitsSubject = buildSubject(state, title, nodes, () => units);
  const runs = startedRuns.map(([, id]) => id);
  return {
    ...unitsSubject,
    parts: unitsSubject.parts.map((part) => ({ ...part, runs })),
    isOfRun: runs.length > 0,
  };
};

/** The log of the selected event at its time; undefined unless it has a log line, or is a start or stop of a unit. */
export const eventLogSubject = (state: AppState): LogSubject | undefined => {
  const event = selectedEvent(state);
  if (event === undefined || state.mode.source === 'past') return undefined;
  // A finding knows the line that it quotes, but not which log has it.
  if (event.evidence?.quote) return searchSubject(state, longestPhraseIn(event.evidence.quote));
  if (!isNodeEvent(event)) return undefined;
  const { unit, node, line } = event.report;
  if (unit === undefined) return undefined;
  // The kernel and programs outside of any service have no log of their own.
  if (!UNIT_SUFFIX.test(unit) && !isContainer(unit))
    return searchSubject(state, longestPhraseIn(event.reason));
  const nodes = state.inventory.nodes.filter(({ name }) => name === node);
  const subject = buildSubject(state, `${unitLabel(unit)} on ${node}`, nodes, () => [unit]);
  return subject.parts.length === 0
    ? undefined
    : { ...subject, aroundMs: event.atMs, phrase: line && longestPhraseIn(event.reason) };
};

/** The log of the selected row, or why it has none. */
export const logSubjectOf = (state: AppState): LogSubject | string => {
  const subject = rowSubject(state);
  if (subject === undefined) return 'choose a service, a step or a node first';
  if (subject.parts.length > 0) return subject;
  const [node] = subject.skippedNodes;
  return node === undefined ? 'it runs on no node' : `no ssh to ${node}: its log is not seen from here`;
};

const rowSubject = (state: AppState): LogSubject | undefined => {
  const { inventory } = state;
  const action = selectedAction(state);
  if (action !== undefined) return actionSubject(state, action);
  const row = selectedUnit(state);
  if (row !== undefined) {
    const nodes = inventory.nodes.filter(({ name }) => row.nodes.includes(name));
    return buildSubject(state, unitLabel(row.listed.unit), nodes, () => [row.listed.unit]);
  }
  const ref = parseResourceRef(selectedSubject(state));
  const targets = targetsBelow(state, ref);
  const [first] = targets;
  if (first === undefined) return undefined;
  const nodes = inventory.nodes.filter(({ name }) => targets.some(({ node }) => node === name));
  const title = first === ref ? targetPhrase(first) : targetShortName(first);
  return buildSubject(state, title, nodes, () => unitsOfTarget(state, first));
};
