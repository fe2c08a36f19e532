/**
 * Expects of each member only the ports that it has had itself. A member that runs and has never listened is a standby,
 * to which the ports of the active member may move. The checks of known software say what each member must serve, so
 * this applies only to other programs. Pure.
 */

import type { NodeName } from '../model/inventory.ts';
import type { ChosenCheck } from './chosen-check.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import type { DraftService } from './draft.ts';
import { openPortEntry } from './node-queries.ts';
import { runsUnit } from './pools.ts';
import { isBooting } from './settling.ts';

/** During a switchover two members may seem to listen at once. After this long, they are not taking turns, ms. */
const SHARED_MS = 300_000;

/** The members that run, and whose node has shown that they listen on no port. */
const idleMembers = (
  { nodes }: DiscoveryResult,
  { unit, ports, software }: DraftService,
): readonly NodeName[] =>
  software !== undefined && !software.hasNoChecks
    ? []
    : nodes
        .filter((findings) => ports.get(findings.node)?.length === 0 && findings.sockets?.listeners)
        .filter((findings) => !isBooting(findings))
        .filter((findings) => runsUnit(findings, unit.unit))
        .map(({ node }) => node);

/** The members that listened at the last poll of their nodes. The draft keeps every port that a member has had. */
const activeMembers = ({ nodes }: DiscoveryResult, { ports }: DraftService): readonly NodeName[] =>
  nodes
    .filter(({ node, running }) => ports.get(node)?.some((port) => running?.has(openPortEntry(port)) ?? true))
    .map(({ node }) => node);

/** What the last run has saved: the result of `takesTurnsMs`, and the ports of each member. */
type SavedTurns = {
  readonly takesTurnsMs?: number | undefined;
  readonly nodes: readonly { readonly node: NodeName; readonly ports: readonly number[] }[];
};

/** Whether a supposed standby has opened a port just after its start, and so was only slow to start. */
const hasSlowStarter = (discovery: DiscoveryResult, service: DraftService, saved: SavedTurns): boolean => {
  const newcomers = activeMembers(discovery, service).filter((active) =>
    saved.nodes.some(({ node, ports }) => node === active && ports.length === 0),
  );
  return discovery.nodes
    .filter(({ node }) => newcomers.includes(node))
    .some(({ units }) => runsUnit({ units: units.filter((one) => one.hasJustStarted) }, service.unit.unit));
};

/**
 * Returns when the service was last seen with at most one active member, after it has had a standby; undefined if its
 * members do not take turns. `service` includes the remembered ports.
 */
export const takesTurnsMs = (
  discovery: DiscoveryResult,
  service: DraftService,
  saved: SavedTurns | undefined,
  nowMs: number,
): number | undefined => {
  const activeCount = activeMembers(discovery, service).length;
  if (saved?.takesTurnsMs === undefined) {
    const holders = [...service.ports.values()].filter(({ length }) => length > 0);
    return holders.length === 1 && activeCount === 1 && idleMembers(discovery, service).length > 0
      ? nowMs
      : undefined;
  }
  if (activeCount <= 1) return nowMs;
  const mayBeSwitchover =
    nowMs - saved.takesTurnsMs < SHARED_MS && !hasSlowStarter(discovery, service, saved);
  return mayBeSwitchover ? saved.takesTurnsMs : undefined;
};

/** Makes the port checks of members that take turns group checks, and otherwise keeps them away from idle members. */
export const withExpectedPorts = (
  discovery: DiscoveryResult,
  service: DraftService,
  choices: readonly ChosenCheck[],
): readonly ChosenCheck[] => {
  const idle = idleMembers(discovery, service);
  const nodes = [...service.ports.keys()].filter((node) => !idle.includes(node));
  if (!service.takesTurns && (idle.length === 0 || nodes.length === 0)) return choices;
  return choices.map((choice) => {
    const { check, source } = choice;
    if (check.kind === 'command' || check.nodes !== undefined) return choice;
    return service.takesTurns
      ? { ...choice, check: { ...check, group: true }, source: `${source}; the other members are standbys` }
      : { ...choice, check: { ...check, nodes }, source: `${source}; the other members have never listened` };
  });
};
