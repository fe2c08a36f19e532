/**
 * Fills in from earlier runs what cannot be seen now: an outage closes the connections that show dependencies, and the
 * ports that show how to check a service. Current data always takes precedence. Pure.
 */

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { portSchema, shortNameSchema } from '../config/topology/fields.ts';
import { knownSoftware } from '../config/topology/known.ts';
import { isUnitPattern } from '../config/topology/names.ts';
import { checkSchema, type WrittenCheck } from '../config/topology/schema.ts';
import { MANAGER_NAMES, MANAGERS } from '../model/managers.ts';
import { systemdName } from '../model/topology/service-units.ts';
import { isInactive, isRunning } from '../model/unit.ts';
import type { ChosenCheck } from './choose-checks.ts';
import { withEarlierPorts } from './doors.ts';
import type { DraftService } from './draft.ts';
import { isDaemon } from './intent.ts';
import { placeholderUnit, seenPortSchema } from './node-answers.ts';
import type { DiscoveryResult } from './write-files.ts';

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
  nodes: z.array(z.object({ node: z.string(), ports: z.array(portSchema).readonly(), seenMs: z.number() })),
  /** `isHere`: the needed service is on the same node. */
  needs: z.array(z.object({ id: z.string(), isHere: z.boolean(), seenMs: z.number() })),
  checks: z.array(
    z.object({
      check: z.custom<WrittenCheck>((check) => checkSchema.safeParse(check).success),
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
type Remembered = Memory['services'][number];

/** Entries that have not been seen for this long are forgotten, because clusters change. */
const KEPT_MS = 30 * 24 * 3_600_000;

const recent = (memory: Memory | undefined, nowMs: number): ReadonlyMap<string, Remembered> => {
  const isRecent = ({ seenMs }: { readonly seenMs: number }): boolean => nowMs - seenMs < KEPT_MS;
  const all = (memory?.services ?? []).map((one) => ({
    ...one,
    nodes: one.nodes.filter(isRecent),
    needs: one.needs.filter(isRecent),
  }));
  return new Map(all.flatMap((one) => (one.nodes.length > 0 ? [[one.id, one]] : [])));
};

/** The check only connects or requests a page, or known software has the same one. No command comes from the memory. */
const isHarmless = (check: WrittenCheck, { known }: DraftService): boolean => {
  const anywhere = (one: WrittenCheck) => ({ ...one, port: 0, host: '' });
  if (['tcp', 'http', 'https'].includes(check.kind)) return true;
  return (known?.checks ?? []).some((one) => isDeepStrictEqual(anywhere(one), anywhere(check)));
};

/**
 * Returns true if the service ran on the node, and has left no trace there. systemd does not list a disabled unit after
 * a reboot. The diagnosis decides whether the service was lost or retired.
 */
const hasVanishedFrom = (
  { nodes, draft, wasRunning }: DiscoveryResult,
  old: Remembered,
  node: string,
): boolean =>
  wasRunning?.(old, node) === true &&
  !draft.minor?.some(({ name, unit }) => name === old.name || unit.unit === old.unit) &&
  nodes.some(
    (one) => one.node === node && one.units.every((here) => here.unit !== old.unit || isInactive(here)),
  );

/**
 * Returns true if a remembered service may exist on the node without being found: the node does not answer, the unit is
 * enabled but skipped or finished, or its cluster manager has stopped it, so that systemd has unloaded it.
 */
const isHiddenOn = (
  { nodes, silent }: DiscoveryResult,
  { unit, manager }: Remembered,
  node: string,
): boolean =>
  silent.some(({ name }) => name === node) ||
  nodes.some(
    (one) =>
      one.node === node &&
      one.units.some((here) =>
        here.unit === unit
          ? isDaemon(here) && (here.isSkipped || here.isDone)
          : manager !== undefined && MANAGERS[manager].units.includes(here.unit) && isDaemon(here),
      ),
  );

const isExpectedOn = (found: DiscoveryResult, old: Remembered, node: string): boolean =>
  isHiddenOn(found, old, node) || hasVanishedFrom(found, old, node);

/** Returns placeholders, still without nodes, for the remembered services that were not found but may be hidden. */
const hidden = (found: DiscoveryResult, before: Iterable<Remembered>): readonly DraftService[] =>
  [...before].flatMap((old) => {
    const { id, name, unit, program, description, manager, nodes } = old;
    const placeholder = placeholderUnit(unit, description);
    const isFound = found.draft.services.some((one) => one.name === name || one.unit.unit === unit);
    if (placeholder === undefined || isFound || !nodes.some(({ node }) => isExpectedOn(found, old, node)))
      return [];
    const empty = { ports: new Map(), localPorts: [], needs: new Map(), peerPorts: [], isApart: false };
    const known = knownSoftware(unit, program);
    return { id, name, unit: { ...placeholder, program, manager }, known, ...empty };
  });

const runsOn = ({ nodes }: DiscoveryResult, { unit, ports }: DraftService, node: string): boolean =>
  (ports.get(node)?.length ?? 0) > 0 ||
  nodes.some(
    (one) => one.node === node && one.units.some((here) => here.unit === unit.unit && isRunning(here)),
  );

/** Returns true if all members have listed their sockets and none listens. The unit may still be active. */
const hasNoListener = ({ nodes }: DiscoveryResult, { ports }: DraftService): boolean =>
  [...ports].every(
    ([node, own]) => own.length === 0 && nodes.some((one) => one.node === node && one.sockets?.listeners),
  );

const withPorts = (found: DiscoveryResult, service: DraftService, old: Remembered): DraftService['ports'] => {
  const unseen = old.nodes.filter(({ node }) =>
    service.ports.has(node)
      ? !runsOn(found, service, node) || hasNoListener(found, service)
      : isExpectedOn(found, old, node),
  );
  // The checks are chosen on the first node, so nodes with current data come first.
  const now = [...service.ports].filter(([name]) => !unseen.some(({ node }) => node === name));
  return new Map([...now, ...unseen.map(({ node, ports }) => [node, ports] as const)]);
};

/** Returns true if a port that used to answer this check now looks like that of a hung program. */
const hasFallenBack = ({ kind, port }: WrittenCheck, now: readonly ChosenCheck[]): boolean => {
  if (now.some(({ check, isHeld }) => isHeld && check.port === port)) return true;
  const here = now.filter(({ check, isOff }) => check.port === port && !isOff);
  const isPortOnly = here.length > 0 && here.every((one) => one.check.kind === 'tcp' && !one.isUntrusted);
  return isPortOnly && kind !== 'tcp';
};

/** A site whose certificate was trusted earlier must stay trusted: its clients would refuse any other certificate. */
const withEarlierTrust = (now: ChosenCheck, earlier: Remembered['checks']): ChosenCheck => {
  const { anyAuthority, ...strict } = now.check;
  const wasTrusted = anyAuthority && earlier.some(({ check }) => isDeepStrictEqual(check, strict));
  return wasTrusted ? { ...now, check: strict } : now;
};

const withChecks = (now: readonly ChosenCheck[], service: DraftService, checks: Remembered['checks']) => {
  const earlier = checks.filter(({ check }) => isHarmless(check, service));
  const has = (all: typeof checks, { id }: WrittenCheck) => all.some(({ check }) => check.id === id);
  const kept = now.filter(({ check }) => check.kind !== 'tcp' || !has(earlier, check));
  const added = earlier.filter(({ check }) => !has(kept, check));
  return [...kept, ...added.map((one) => ({ ...one, source: 'it answered earlier' }))];
};

/** A provisional check is not saved. The check with its id that passed in an earlier run is kept instead. */
const checksToSave = (now: readonly ChosenCheck[], earlier: Remembered['checks'], service: DraftService) =>
  now
    .filter(({ isOff }) => !isOff)
    .flatMap((one) => (one.isProvisional ? earlier.filter(({ check }) => check.id === one.check.id) : one))
    .filter(({ check }) => isHarmless(check, service))
    .map(({ check, isVoter }) => ({ check, isVoter }));

/** Returns the discovery result completed from `memory`, and the memory for the next run. */
export const withMemory = (
  found: DiscoveryResult,
  memory: Memory | undefined,
  nowMs: number,
): { readonly found: DiscoveryResult; readonly memory: Memory } => {
  const before = recent(memory, nowMs);
  const all = [...found.draft.services, ...hidden(found, before.values())];
  const names = new Map(all.map(({ id, name }) => [id, name]));
  const checks = new Map(found.checks);
  // A run on some nodes of the cluster forgets nothing of the others.
  const watched = new Set([...found.nodes.map(({ node }) => node), ...found.silent.map(({ name }) => name)]);
  const elsewhere = (id: string) => before.get(id)?.nodes.filter(({ node }) => !watched.has(node)) ?? [];
  const unwatched = [...before.values()]
    .map((one) => ({ ...one, nodes: elsewhere(one.id) }))
    .filter(({ id, nodes }) => !names.has(id) && nodes.length > 0);
  const both = all.map((service): readonly [DraftService, Remembered] => {
    const { id, name, unit, needs, sameNodeNeeds = [] } = service;
    const old = before.get(id);
    const ports = old === undefined ? service.ports : withPorts(found, service, old);
    const running = [...service.ports.keys()].filter((node) => runsOn(found, service, node)).length;
    // Only two running members show whether they belong together.
    const { isApart, areAlone } = old !== undefined && running < 2 ? old : service;
    // Members that are down have no connections.
    const isWhole = running === ports.size && running > 1;
    const peerPorts = isWhole || service.peerPorts.length > 0 ? service.peerPorts : (old?.peerPorts ?? []);
    const chosen = (checks.get(name) ?? []).map((one) => withEarlierTrust(one, old?.checks ?? []));
    if (checks.has(name)) checks.set(name, chosen);
    const isDown = running === 0 || hasNoListener(found, service);
    const kept = old?.checks.filter(({ check }) => isDown || hasFallenBack(check, chosen)) ?? [];
    if (kept.length > 0 || (old !== undefined && running === 0))
      checks.set(name, withChecks(chosen, service, kept));
    const seen = all.filter((other) => needs.has(other.name));
    const unseen = (old?.needs ?? []).filter((one) => !seen.some((other) => other.id === one.id));
    // A remembered dependency is dropped if the other service now calls this one.
    const added = unseen.filter((one) => all.some((other) => other.id === one.id && !other.needs.has(name)));
    const nameOf = (one: { readonly id: string }): string => names.get(one.id) ?? '';
    const seenMs = (node: string): number =>
      (service.ports.has(node) ? undefined : old?.nodes.find((one) => one.node === node)?.seenMs) ?? nowMs;
    return [
      {
        ...service,
        ...{ ports, isApart, areAlone, peerPorts },
        needs: new Map([...needs, ...added.map((one) => [nameOf(one), 0] as const)]),
        sameNodeNeeds: [...sameNodeNeeds, ...added.filter(({ isHere }) => isHere).map(nameOf)],
      },
      {
        id,
        name,
        unit: unit.unit,
        program: unit.program,
        description: unit.description,
        // The manager's drop-in is removed when the unit stops.
        manager: unit.manager ?? (running === 0 ? old?.manager : undefined),
        isApart,
        areAlone,
        ...(peerPorts.length > 0 && { peerPorts }),
        nodes: [
          ...[...ports].map(([node, own]) => ({ node, ports: own, seenMs: seenMs(node) })),
          ...elsewhere(id),
        ].toSorted((a, b) => a.node.localeCompare(b.node)),
        needs: [
          ...seen.map((one) => ({ id: one.id, isHere: sameNodeNeeds.includes(one.name), seenMs: nowMs })),
          ...added,
          ...unseen.filter((one) => unwatched.some((other) => other.id === one.id)),
        ].toSorted((a, b) => a.id.localeCompare(b.id)),
        checks: checksToSave(checks.get(name) ?? [], old?.checks ?? [], service),
      },
    ];
  });
  const services = both.map(([service]) => service).toSorted((a, b) => a.name.localeCompare(b.name));
  const ports = withEarlierPorts(found, memory?.ports ?? [], nowMs);
  return {
    found: { ...found, checks, ports, draft: { ...found.draft, services } },
    memory: { version: 1, ports, services: [...both.map(([, remembered]) => remembered), ...unwatched] },
  };
};
