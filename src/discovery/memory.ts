/**
 * Fills in from earlier runs what cannot be seen now: an outage closes the connections that show dependencies, and the
 * ports that show how to check a service. Current data always takes precedence. Pure. The saved form of the services is
 * called the memory.
 *
 * `withMemory` adds placeholders for the saved services that cannot be seen now. For each service, it then restores
 * the checks (`mergeChecks`), the dependencies (`mergeNeeds`) and the members (`mergeMembers`), and saves the result.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { portSchema, shortNameSchema } from '../config/topology/fields.ts';
import { knownSoftware } from '../config/topology/known-software.ts';
import { isUnitPattern } from '../config/topology/names.ts';
import { type CheckDefinition, checkSchema } from '../config/topology/schema.ts';
import { MANAGER_NAMES, MANAGERS } from '../model/cluster-managers.ts';
import { systemdName } from '../model/topology/service-units.ts';
import { isInactive } from '../model/unit-state.ts';
import type { ChosenCheck } from './chosen-check.ts';
import { isDaemon } from './classify-units.ts';
import type { DiscoveryResult } from './discovery-result.ts';
import type { DraftService } from './draft.ts';
import { mergeSavedPorts } from './entry-points.ts';
import { placeholderUnit, seenPortSchema } from './node-queries.ts';
import { runsUnit } from './pools.ts';
import { takesTurnsMs, withExpectedPorts } from './standbys.ts';

/** `seenMs` is the last time that a node reported the entry, in ms since the epoch. */
const serviceSchema = z.object({
  id: z.string(),
  name: shortNameSchema,
  unit: z.string().refine((unit) => isUnitPattern(systemdName(unit))),
  program: z.string(),
  description: z.string(),
  manager: z.enum(MANAGER_NAMES).optional(),
  /** The service's members do not vote together. */
  isApart: z.boolean(),
  /** Each member reports that it belongs to no group. */
  areAlone: z.literal(true).optional(),
  peerPorts: z.array(portSchema).readonly().optional(),
  /** See `takesTurnsMs` in standbys.ts. */
  takesTurnsMs: z.number().optional(),
  nodes: z.array(z.object({ node: z.string(), ports: z.array(portSchema).readonly(), seenMs: z.number() })),
  /** `isHere`: the needed service is on the same node. */
  needs: z.array(z.object({ id: z.string(), isHere: z.boolean(), seenMs: z.number() })),
  checks: z.array(
    z.object({
      check: z.custom<CheckDefinition>((check) => checkSchema.safeParse(check).success),
      isVoter: z.literal(true).optional(),
    }),
  ),
});

export const memorySchema = z.object({
  version: z.literal(1),
  services: z.array(serviceSchema),
  ports: z.array(seenPortSchema).optional(),
});
export type Memory = z.infer<typeof memorySchema>;
type SavedService = Memory['services'][number];

/** Entries that have not been seen for this long are forgotten, because clusters change. */
const RETENTION_MS = 30 * 24 * 3_600_000;

const recentServices = (memory: Memory | undefined, nowMs: number): ReadonlyMap<string, SavedService> => {
  const isRecent = ({ seenMs }: { readonly seenMs: number }): boolean => nowMs - seenMs < RETENTION_MS;
  const services = (memory?.services ?? []).map((service) => ({
    ...service,
    nodes: service.nodes.filter(isRecent),
    needs: service.needs.filter(isRecent),
  }));
  return new Map(services.flatMap((service) => (service.nodes.length > 0 ? [[service.id, service]] : [])));
};

/** The check only connects or requests a page, or known software has the same one. No command comes from the memory. */
const isHarmless = (check: CheckDefinition, { software }: DraftService): boolean => {
  const linesOf = (one: CheckDefinition): readonly string[] => ('send' in one ? [one.send ?? []].flat() : []);
  // An earlier release may have sent fewer lines, or read other fields. Only a login to MariaDB or MySQL sends their names.
  const requestOf = (one: CheckDefinition) => ({
    ...one,
    port: 0,
    host: '',
    send: linesOf(one).slice(0, linesOf(check).length),
    ...(one.kind !== 'mariadb' && one.kind !== 'mysql' && { fields: [] }),
  });
  if (['tcp', 'http', 'https'].includes(check.kind)) return true;
  return (software?.checks ?? []).some((other) => isDeepStrictEqual(requestOf(other), requestOf(check)));
};

/**
 * Returns true if the service ran on the node, and has left no trace there. systemd does not list a disabled unit after
 * a reboot. The diagnosis decides whether the service was lost or retired.
 */
const hasVanishedFrom = (
  { nodes, draft, wasRunning }: DiscoveryResult,
  saved: SavedService,
  node: string,
): boolean =>
  wasRunning?.(saved, node) === true &&
  !draft.minor?.some(({ name, unit }) => name === saved.name || unit.unit === saved.unit) &&
  nodes.some(
    (findings) =>
      findings.node === node &&
      findings.units.every((nodeUnit) => nodeUnit.unit !== saved.unit || isInactive(nodeUnit)),
  );

/**
 * Returns true if a remembered service may exist on the node without being found: the node does not answer, the unit is
 * enabled but skipped or finished, or its cluster manager has stopped it, so that systemd has unloaded it.
 */
const isHiddenOn = (
  { nodes, silent }: DiscoveryResult,
  { unit, manager }: SavedService,
  node: string,
): boolean =>
  silent.some(({ name }) => name === node) ||
  nodes.some(
    (findings) =>
      findings.node === node &&
      findings.units.some((nodeUnit) =>
        nodeUnit.unit === unit
          ? isDaemon(nodeUnit) && (nodeUnit.isSkipped || nodeUnit.isDone)
          : manager !== undefined && MANAGERS[manager].units.includes(nodeUnit.unit) && isDaemon(nodeUnit),
      ),
  );

const isExpectedOn = (discovery: DiscoveryResult, saved: SavedService, node: string): boolean =>
  isHiddenOn(discovery, saved, node) || hasVanishedFrom(discovery, saved, node);

/** Returns placeholders, still without nodes, for the remembered services that were not found but may be hidden. */
const hiddenServices = (
  discovery: DiscoveryResult,
  savedServices: Iterable<SavedService>,
): readonly DraftService[] =>
  [...savedServices].flatMap((saved): DraftService | [] => {
    const { id, name, unit, program, description, manager, nodes } = saved;
    const placeholder = placeholderUnit(unit, description);
    const isDiscovered = discovery.draft.services.some((one) => one.name === name || one.unit.unit === unit);
    if (
      placeholder === undefined ||
      isDiscovered ||
      !nodes.some(({ node }) => isExpectedOn(discovery, saved, node))
    )
      return [];
    const known = knownSoftware(unit, program);
    return {
      id,
      name,
      unit: { ...placeholder, program, manager },
      software: known,
      ports: new Map(),
      localPorts: [],
      needs: new Map(),
      peerPorts: [],
      hasUnconnectedMembers: false,
    };
  });

const runsOn = ({ nodes }: DiscoveryResult, { unit, ports }: DraftService, node: string): boolean =>
  (ports.get(node)?.length ?? 0) > 0 ||
  nodes.some((findings) => findings.node === node && runsUnit(findings, unit.unit));

/** Returns true if all members have listed their sockets and none listens. The unit may still be active. */
const hasNoListener = ({ nodes }: DiscoveryResult, { ports }: DraftService): boolean =>
  [...ports].every(
    ([node, nodePorts]) =>
      nodePorts.length === 0 && nodes.some((one) => one.node === node && one.sockets?.listeners),
  );

/** Returns the ports by node, with the saved ports for the members that are down or hidden. */
const mergePorts = (
  discovery: DiscoveryResult,
  service: DraftService,
  saved: SavedService,
): DraftService['ports'] => {
  // A member that has had a port is expected to have it again, unless the members take turns.
  const hasLostPorts = (node: string): boolean =>
    service.ports.get(node)?.length === 0 && saved.takesTurnsMs === undefined;
  const restoredNodes = saved.nodes.filter(({ node }) =>
    service.ports.has(node)
      ? !runsOn(discovery, service, node) || hasNoListener(discovery, service) || hasLostPorts(node)
      : isExpectedOn(discovery, saved, node),
  );
  // The checks are chosen on the first node, so nodes with current data come first.
  const currentPorts = [...service.ports].filter(
    ([name]) => !restoredNodes.some(({ node }) => node === name),
  );
  return new Map([...currentPorts, ...restoredNodes.map(({ node, ports }) => [node, ports] as const)]);
};

/** Returns true if a port that used to answer this check now looks like that of a hung program. */
const seemsToHang = ({ kind, port }: CheckDefinition, currentChecks: readonly ChosenCheck[]): boolean => {
  if (currentChecks.some(({ check, acceptsNoConnections }) => acceptsNoConnections && check.port === port))
    return true;
  const portChecks = currentChecks.filter(({ check, isOff }) => check.port === port && !isOff);
  const isPortOnly =
    portChecks.length > 0 && portChecks.every((one) => one.check.kind === 'tcp' && !one.isUntrusted);
  return isPortOnly && kind !== 'tcp';
};

/**
 * Removes `allowUnknownCa` from a check that passed without it in an earlier run. The site's clients would refuse a
 * certificate that is no longer trusted, so the check must fail too.
 */
const withEarlierTrust = (choice: ChosenCheck, savedChecks: SavedService['checks']): ChosenCheck => {
  const { allowUnknownCa, ...strictCheck } = choice.check;
  const wasTrusted = allowUnknownCa && savedChecks.some(({ check }) => isDeepStrictEqual(check, strictCheck));
  return wasTrusted ? { ...choice, check: strictCheck } : choice;
};

/** Adds the saved checks that are missing now. A saved check also replaces a bare TCP check with its id. */
const addSavedChecks = (
  currentChecks: readonly ChosenCheck[],
  service: DraftService,
  checks: SavedService['checks'],
) => {
  const savedChecks = checks.filter(({ check }) => isHarmless(check, service));
  const containsId = (list: typeof checks, { id }: CheckDefinition) =>
    list.some(({ check }) => check.id === id);
  const retainedChecks = currentChecks.filter(
    ({ check }) => check.kind !== 'tcp' || !containsId(savedChecks, check),
  );
  const restoredChecks = savedChecks.filter(({ check }) => !containsId(retainedChecks, check));
  return [...retainedChecks, ...restoredChecks.map((one) => ({ ...one, source: 'it answered earlier' }))];
};

/**
 * Returns the enabled, harmless checks. A provisional check is not saved. The check with its id that passed in an
 * earlier run is kept instead.
 */
const checksToSave = (
  currentChecks: readonly ChosenCheck[],
  savedChecks: SavedService['checks'],
  service: DraftService,
) =>
  currentChecks
    .filter(({ isOff }) => !isOff)
    .flatMap((choice) =>
      choice.isProvisional ? savedChecks.filter(({ check }) => check.id === choice.check.id) : choice,
    )
    .filter(({ check }) => isHarmless(check, service))
    .map(({ check, isVoter }) => ({ check, isVoter }));

const countRunning = (discovery: DiscoveryResult, service: DraftService): number =>
  [...service.ports.keys()].filter((node) => runsOn(discovery, service, node)).length;

/** Restores the members that cannot be seen now, and whether the members form a group. */
const mergeMembers = (
  discovery: DiscoveryResult,
  service: DraftService,
  saved: SavedService | undefined,
): DraftService => {
  const ports = saved === undefined ? service.ports : mergePorts(discovery, service, saved);
  const runningCount = countRunning(discovery, service);
  // Only two running members show whether they belong together.
  const usesSavedGrouping = saved !== undefined && runningCount < 2;
  // Members that are down have no connections.
  const areAllRunning = runningCount === ports.size && runningCount > 1;
  return {
    ...service,
    ports,
    hasUnconnectedMembers: usesSavedGrouping ? saved.isApart : service.hasUnconnectedMembers,
    hasStandaloneMembers: usesSavedGrouping ? saved.areAlone : service.hasStandaloneMembers,
    peerPorts: areAllRunning || service.peerPorts.length > 0 ? service.peerPorts : (saved?.peerPorts ?? []),
  };
};

/** Restores the saved checks of a service that is down or hangs. Undefined means that it has yet to be probed. */
const mergeChecks = (
  discovery: DiscoveryResult,
  service: DraftService,
  saved: SavedService | undefined,
  currentChecks: readonly ChosenCheck[] | undefined,
): readonly ChosenCheck[] | undefined => {
  const checks = currentChecks?.map((check) => withEarlierTrust(check, saved?.checks ?? []));
  if (saved === undefined) return checks;
  const runsNowhere = countRunning(discovery, service) === 0;
  const isDown = runsNowhere || hasNoListener(discovery, service);
  const restoredChecks = saved.checks.filter(({ check }) => isDown || seemsToHang(check, checks ?? []));
  return restoredChecks.length > 0 || runsNowhere
    ? addSavedChecks(checks ?? [], service, restoredChecks)
    : checks;
};

type MergeContext = {
  /** The services that were found now, and the placeholders for hidden ones. */
  readonly services: readonly DraftService[];
  /** The names of these services, by id. */
  readonly names: ReadonlyMap<string, string>;
  /** The saved services that run only on nodes which this run does not watch. */
  readonly unwatchedServices: readonly SavedService[];
  readonly nowMs: number;
};

/** Restores the saved dependencies that have no connections now, and lists the dependencies to save. */
const mergeNeeds = (
  { services, names, unwatchedServices, nowMs }: MergeContext,
  { name, needs, sameNodeNeeds = [] }: DraftService,
  saved: SavedService | undefined,
) => {
  const observedNeeds = services
    .filter((other) => needs.has(other.name))
    .map((other) => ({ id: other.id, isHere: sameNodeNeeds.includes(other.name), seenMs: nowMs }));
  const unobservedNeeds = (saved?.needs ?? []).filter(
    ({ id }) => !observedNeeds.some((need) => need.id === id),
  );
  // A remembered dependency is dropped if the other service now calls this one.
  const restoredNeeds = unobservedNeeds.filter(({ id }) =>
    services.some((other) => other.id === id && !other.needs.has(name)),
  );
  const unwatchedNeeds = unobservedNeeds.filter(({ id }) =>
    unwatchedServices.some((other) => other.id === id),
  );
  const nameOf = ({ id }: { readonly id: string }): string => names.get(id) ?? '';
  return {
    // The value is the number of connections seen, which is 0 for a restored dependency.
    needs: new Map([...needs, ...restoredNeeds.map((need) => [nameOf(need), 0] as const)]),
    sameNodeNeeds: [...sameNodeNeeds, ...restoredNeeds.filter(({ isHere }) => isHere).map(nameOf)],
    needsToSave: [...observedNeeds, ...restoredNeeds, ...unwatchedNeeds].toSorted((a, b) =>
      a.id.localeCompare(b.id),
    ),
  };
};

const propertiesToSave = (
  service: DraftService,
  saved: SavedService | undefined,
  runsAnywhere: boolean,
): Omit<SavedService, 'nodes' | 'needs' | 'checks'> => {
  const { id, name, unit, peerPorts } = service;
  return {
    id,
    name,
    unit: unit.unit,
    program: unit.program,
    description: unit.description,
    // The cluster manager's drop-in is removed when the unit stops.
    manager: unit.manager ?? (runsAnywhere ? undefined : saved?.manager),
    isApart: service.hasUnconnectedMembers,
    areAlone: service.hasStandaloneMembers,
    ...(peerPorts.length > 0 && { peerPorts }),
  };
};

/**
 * Returns the nodes of a service with their ports, and when each was last seen. A node that was only restored keeps its
 * old time, so that it is forgotten eventually.
 */
const nodesToSave = (
  service: DraftService,
  mergedPorts: DraftService['ports'],
  saved: SavedService | undefined,
  nowMs: number,
): SavedService['nodes'] =>
  [...mergedPorts].map(([node, ports]) => {
    const restoredNode = service.ports.has(node)
      ? undefined
      : saved?.nodes.find((entry) => entry.node === node);
    return { node, ports, seenMs: restoredNode?.seenMs ?? nowMs };
  });

/** Returns the discovery result completed from `memory`, and the memory for the next run. */
export const withMemory = (
  discovery: DiscoveryResult,
  memory: Memory | undefined,
  nowMs: number,
): { readonly found: DiscoveryResult; readonly memory: Memory } => {
  const savedServices = recentServices(memory, nowMs);
  const allServices = [...discovery.draft.services, ...hiddenServices(discovery, savedServices.values())];
  const names = new Map(allServices.map(({ id, name }) => [id, name]));
  const checks = new Map(discovery.checks);
  // A run on some nodes of the cluster forgets nothing of the others.
  const watchedNodes = new Set([
    ...discovery.nodes.map(({ node }) => node),
    ...discovery.silent.map(({ name }) => name),
  ]);
  const unwatchedNodesOf = (id: string) =>
    savedServices.get(id)?.nodes.filter(({ node }) => !watchedNodes.has(node)) ?? [];
  const unwatchedServices = [...savedServices.values()]
    .map((one) => ({ ...one, nodes: unwatchedNodesOf(one.id) }))
    .filter(({ id, nodes }) => !names.has(id) && nodes.length > 0);
  const context: MergeContext = { services: allServices, names, unwatchedServices, nowMs };
  const services: DraftService[] = [];
  const servicesToSave: SavedService[] = [];
  for (const service of allServices) {
    const saved = savedServices.get(service.id);
    const mergedChecks = mergeChecks(discovery, service, saved, checks.get(service.name));
    const { needs, sameNodeNeeds, needsToSave } = mergeNeeds(context, service, saved);
    const members = mergeMembers(discovery, service, saved);
    const turnsMs = takesTurnsMs(discovery, members, saved, nowMs);
    const mergedService: DraftService = {
      ...members,
      needs,
      sameNodeNeeds,
      ...(turnsMs !== undefined && { takesTurns: true }),
    };
    if (mergedChecks !== undefined)
      checks.set(service.name, withExpectedPorts(discovery, mergedService, mergedChecks));
    services.push(mergedService);
    servicesToSave.push({
      ...propertiesToSave(mergedService, saved, countRunning(discovery, service) > 0),
      nodes: [
        ...nodesToSave(service, mergedService.ports, saved, nowMs),
        ...unwatchedNodesOf(service.id),
      ].toSorted((a, b) => a.node.localeCompare(b.node)),
      ...(turnsMs !== undefined && { takesTurnsMs: turnsMs }),
      needs: needsToSave,
      checks: checksToSave(mergedChecks ?? [], saved?.checks ?? [], service),
    });
  }
  services.sort((a, b) => a.name.localeCompare(b.name));
  const ports = mergeSavedPorts(discovery, memory?.ports ?? [], nowMs);
  return {
    found: { ...discovery, checks, ports, draft: { ...discovery.draft, services } },
    memory: { version: 1, ports, services: [...servicesToSave, ...unwatchedServices] },
  };
};
