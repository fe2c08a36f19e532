/**
 * Classifies the units of a node. `servicesAmong` first marks those that the boot starts (`isPulledIn`). Pure.
 * - `isServiceCandidate`: an installed unit that runs or should run, and is no part of the operating system.
 * - `mayBeBootStep`: a one-shot unit that sets something up during the boot.
 * - `isNotable`: a unit that is listed even if it is no service: a system daemon, a failed unit or a manual job.
 *
 * Of a unit's fields, `remains` is `RemainAfterExit=`, `isDone` means that its process soon exited successfully,
 * `isSkipped` that a `Condition…=` is not met, and `isUnwanted` that at most graphical.target wants or requires it.
 */

import { baseName, knownSoftware } from '../config/topology/known-software.ts';
import { CLOUD_INIT_MAIN } from '../model/cloud-init.ts';
import { isContainer } from '../model/containers.ts';
import { OS_UNIT_NAMES } from '../model/os-units.ts';
import { isSystemTarget } from '../model/propagation.ts';
import { transitiveClosure } from '../model/topology/graph.ts';
import { isUserUnit } from '../model/topology/service-units.ts';
import {
  hasBrokenFile,
  hasFailed,
  isDisabled,
  isEnabled,
  isGenerated,
  isInactive,
  isLoaded,
  isMasked,
  isRunning,
  isStatic,
} from '../model/unit-state.ts';
import { QUADLET_FOLDER } from '../observe/follow-ups/script.ts';
import type { FoundUnit } from './found-unit.ts';

/** Recognises systemd's own units by their programs, as each release adds some. `systemd-exporter` is not one. */
const isPartOfSystemd = ({ unit, type, program }: FoundUnit): boolean =>
  unit.startsWith('systemd-') && (type === 'oneshot' || program === '' || program.startsWith('systemd-'));

const ADMIN_UNIT_FOLDER = /^\/(?:etc|usr\/local\/lib)\/systemd\/system\//u;

const isQuadlet = ({ source }: FoundUnit): boolean => source.startsWith(`${QUADLET_FOLDER}/`);

/** Returns true if the unit file or Podman description is in a folder for administrators, or it is a user unit. */
export const isInAdminFolder = (unit: FoundUnit): boolean =>
  (ADMIN_UNIT_FOLDER.test(unit.file) && !isMasked(unit)) || isQuadlet(unit) || isUserUnit(unit.unit);

/** Returns true if an administrator wrote the unit. The location does not prove that on NixOS or for `systemd-*`. */
export const isWrittenByAdmin = (unit: FoundUnit): boolean =>
  isInAdminFolder(unit) && unit.areAllInEtc !== true && !unit.unit.startsWith('systemd-');

const isKnownSoftware = ({ unit, program }: FoundUnit): boolean => knownSoftware(unit, program) !== undefined;

const isOsUnit = (unit: FoundUnit): boolean =>
  (OS_UNIT_NAMES.has(baseName(unit.unit)) || isPartOfSystemd(unit)) &&
  !isWrittenByAdmin(unit) &&
  !isKnownSoftware(unit);

/** Returns true if the unit starts at boot and is meant to keep running. */
export const isDaemon = ({ type, unitFile, isOnDemand }: FoundUnit): boolean =>
  type !== 'oneshot' && !isOnDemand && (isEnabled({ unitFile }) || isGenerated({ unitFile }));

/** The unit's type shows that it is a server, whose work is never done. */
const isServer = (unit: FoundUnit): boolean =>
  isEnabled(unit)
    ? /^(?:notify|forking)/u.test(unit.type ?? '')
    : unit.source.startsWith('/etc/init.d/') && isKnownSoftware(unit);

/**
 * Whether the unit is enabled for the boot of a server. A unit that at most graphical.target wants counts only if an
 * administrator wrote it, or if it runs known software.
 */
const startsAtBoot = (unit: FoundUnit): boolean =>
  isEnabled(unit) && (unit.isUnwanted !== true || isWrittenByAdmin(unit) || isKnownSoftware(unit));

const BOOT_TARGET = 'multi-user.target';

const hasServiceSuffix = ({ unit }: FoundUnit): boolean => unit.endsWith('.service');

/**
 * Returns the units that the boot starts, directly or through Requires= and Wants=. Dependencies are not followed
 * through the units of the operating system, whose helpers are no services.
 */
const pulledInAtBoot = (byName: ReadonlyMap<string, FoundUnit>): ReadonlySet<FoundUnit> => {
  const isRoot = (unit: FoundUnit): boolean =>
    unit.wantedBy.includes(BOOT_TARGET) || (hasServiceSuffix(unit) && isDaemon(unit) && startsAtBoot(unit));
  const pulledInBy = (unit: FoundUnit): readonly FoundUnit[] =>
    isOsUnit(unit) || isSystemTarget(unit.unit) || unit.isSkipped
      ? []
      : [...unit.requires, ...unit.wants].flatMap((name) => byName.get(name) ?? []);
  return new Set(transitiveClosure([...byName.values()].filter(isRoot), pulledInBy));
};

/** Returns the `.service` units of a node, each with what the other units show about how it is started. */
export const servicesAmong = (units: readonly FoundUnit[]): readonly FoundUnit[] => {
  const byName = new Map(units.map((unit) => [unit.unit, unit]));
  const pulledIn = pulledInAtBoot(byName);
  // systemd also loads a disabled socket and its service, if any other unit merely mentions them.
  const isUnused = (socket: FoundUnit | undefined): boolean =>
    socket !== undefined &&
    isDisabled(socket) &&
    isInactive(socket) &&
    !socket.hasRun &&
    !pulledIn.has(socket);
  const requirementsOf = ({ requires }: FoundUnit) => requires.flatMap((name) => byName.get(name) ?? []);
  // The boot would have started the unit, but one of its requirements failed first.
  const wasCancelled = (unit: FoundUnit): boolean =>
    pulledIn.has(unit) &&
    !unit.wasRequested &&
    transitiveClosure([unit], requirementsOf).some((one) => hasFailed(one) && !one.hasRun);
  return units.filter(hasServiceSuffix).map((unit) => ({
    ...unit,
    ...(wasCancelled(unit) && { wasRequested: true }),
    triggers: unit.triggers.filter((name) => !isUnused(byName.get(name))),
    ...(pulledIn.has(unit) && { isPulledIn: true }),
  }));
};

/** Returns true if the unit is not enabled itself, but an enabled one starts it and it is meant to keep running. */
export const isPulledInDaemon = (unit: FoundUnit): boolean =>
  unit.isPulledIn === true && unit.type !== 'oneshot' && !isOsUnit(unit);

/** An administrator has enabled the unit with a type for lasting programs. The diagnosis decides whether it is a job. */
const mayHaveEndedEarly = (unit: FoundUnit): boolean => isEnabled(unit) && isWrittenByAdmin(unit);

/** The unit runs, or should: during an incident, a unit that is down belongs to the cluster, too. */
const runsOrShouldRun = (unit: FoundUnit): boolean =>
  !isInactive(unit) ||
  unit.triggers.length > 0 ||
  ((!unit.isDone || isServer(unit) || mayHaveEndedEarly(unit)) &&
    (startsAtBoot(unit) || isPulledInDaemon(unit) || unit.hasRun));

/** Whether the unit is one of those that systemd starts for each connection to a socket with `Accept=yes`. */
const isPerConnection = ({ unit }: FoundUnit): boolean => /@\d+-\d/u.test(unit);

/** The boot still asks for the unit, which has been a server in this boot. An older mask is taken to be intended. */
const wasMaskedInService = (unit: FoundUnit): boolean =>
  isMasked(unit) && unit.hasRun && !unit.isDone && isInactive(unit) && unit.wantedBy.length > 0;

/** The unit has a unit file, or had one when it started. */
const hasUnitFile = (unit: FoundUnit): boolean =>
  (hasServiceSuffix(unit) || isContainer(unit.unit)) &&
  (isLoaded(unit) ||
    hasBrokenFile(unit) ||
    unit.runsWithoutFile === true ||
    isQuadlet(unit) ||
    wasMaskedInService(unit)) &&
  !unit.isTransient &&
  !isPerConnection(unit);

/** The unit has a unit file, and its conditions say that it has work here. */
const isInstalled = (unit: FoundUnit): boolean => hasUnitFile(unit) && !unit.isSkipped;

/** Returns true if the unit has stopped although it requires no service whose stop could have propagated to it. */
const wasStoppedByHand = (unit: FoundUnit): boolean =>
  unit.hasRun && isInactive(unit) && !unit.requires.some((name) => name.endsWith('.service'));

/** A one-shot unit that stands for something that keeps running, such as containers, or for a group of units. */
const isWrapper = (unit: FoundUnit): boolean =>
  unit.remains &&
  (unit.hasSomethingToStop === true ||
    wasStoppedByHand(unit) ||
    unit.program === 'true' ||
    knownSoftware(unit.unit)?.isOperatorDefined === true);

/**
 * Returns true for a one-shot unit that the boot runs to set something up. A skipped one counts too, because its
 * condition usually says that an earlier boot has done its work.
 */
export const mayBeBootStep = (unit: FoundUnit): boolean =>
  unit.type === 'oneshot' &&
  unit.triggers.length === 0 &&
  (unit.isPulledIn === true || (unit.remains && !unit.isUnwanted)) &&
  hasUnitFile(unit) &&
  !isWrapper(unit) &&
  !isUserUnit(unit.unit) &&
  !isOsUnit(unit);

/** A one-shot unit has health to watch only if a trigger repeats it, or if it represents a process that it started. */
const isWatchable = (unit: FoundUnit): boolean =>
  unit.type !== 'oneshot' ||
  unit.triggers.length > 0 ||
  (unit.remains &&
    !mayBeBootStep(unit) &&
    (isWrittenByAdmin(unit) || knownSoftware(unit.unit)?.isOperatorDefined === true));

/** True if the unit may be a service of the cluster. */
export const isServiceCandidate = (unit: FoundUnit): boolean =>
  isInstalled(unit) && isWatchable(unit) && !isOsUnit(unit) && runsOrShouldRun(unit);

/**
 * Returns true for a daemon of the operating system. One that has never run is excluded, because another may have
 * replaced it. The daemons that systemd itself needs are not enabled, but socket-activated.
 */
export const isSystemDaemon = (unit: FoundUnit): boolean => {
  if (!isInstalled(unit) || !isOsUnit(unit) || unit.unit.includes('getty')) return false;
  // It is a daemon by its type, but ends when the node is provisioned.
  if (unit.unit === CLOUD_INIT_MAIN) return false;
  if (isDaemon(unit)) return !isInactive(unit) || (unit.hasRun && !unit.isDone);
  return isRunning(unit) && isStatic(unit) && unit.triggers.some((trigger) => trigger.endsWith('.socket'));
};

/** Returns true if no target, trigger or other unit starts the unit. Without a port or a manager, it is a job. */
export const isStartedManually = (unit: FoundUnit): boolean =>
  isServiceCandidate(unit) &&
  isWrittenByAdmin(unit) &&
  isStatic(unit) &&
  !!unit.isUnwanted &&
  unit.triggers.length === 0;

/** True if the unit deserves a row even if it is no service. */
export const isNotable = (unit: FoundUnit): boolean =>
  isSystemDaemon(unit) || (isInstalled(unit) && hasFailed(unit)) || isStartedManually(unit);
