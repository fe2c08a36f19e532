/**
 * Reads the versions of a node's services, and finds the updates that wait for a restart or a reboot. The times of a
 * unit's own files are compared with that of its start, which needs no rights.
 */

import { basename } from 'node:path';
import type { Clock } from '../../lib/clock.ts';
import { pick } from '../../model/collections.ts';
import type { ManifestPart } from '../../model/manifest.ts';
import type { NodeUnits } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isSystemUnit, isUnitGlob } from '../../model/topology/service-units.ts';
import type { NodeVersions, UnitVersion } from '../../model/versions.ts';
import type { Lines } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { LIST_PROCESSES } from '../host/activity.ts';
import { LIBRARY_PLACES, type LibraryRequest, readLibraries } from './libraries.ts';
import {
  describeUnits,
  findManifestParts,
  isInNixStore,
  loadedAtMs,
  nixPackage,
  statFiles,
} from './manifest.ts';
import { INTERPRETER, isPlainPath } from './unit-files.ts';

/** Debian's and SUSE's packages create these files. */
const REBOOT_FLAGS = ['/run/reboot-required', '/run/reboot-needed'];
/** The parts of a NixOS system that only a boot activates, as in the `allowReboot` option of its automatic upgrades. */
const NIXOS_BOOT_PARTS = ['kernel', 'initrd', 'kernel-modules'];
const BOOTED_SYSTEM = '/run/booted-system';
const NEXT_SYSTEM = '/nix/var/nix/profiles/system';

type Stats = NonNullable<Awaited<ReturnType<typeof statFiles>>>;

const bootPaths = (bootFiles: Lines): readonly string[] => [
  ...REBOOT_FLAGS,
  ...NIXOS_BOOT_PARTS.flatMap((part) => [`${BOOTED_SYSTEM}/${part}`, `${NEXT_SYSTEM}/${part}`]),
  ...bootFiles
    .filter((name) => name.startsWith('vmlinuz-'))
    .map((name) => `/boot/${name}`)
    .filter(isPlainPath),
];

const rebootReasonIn = (stats: Stats, bootMs: number): string | undefined => {
  const flag = REBOOT_FLAGS.find((path) => stats.has(path));
  if (flag !== undefined) return `${flag} exists`;
  const replacedPart = NIXOS_BOOT_PARTS.find((part) => {
    const booted = stats.get(`${BOOTED_SYSTEM}/${part}`);
    const next = stats.get(`${NEXT_SYSTEM}/${part}`);
    return booted && next && booted.inode !== next.inode;
  });
  if (replacedPart !== undefined)
    return `the default NixOS generation differs from the booted one in its ${replacedPart}`;
  const [kernel] =
    [...stats].find(([path, { changedMs }]) => path.startsWith('/boot/vmlinuz-') && changedMs > bootMs) ?? [];
  return kernel && `${sanitiseLine(kernel)} has changed since the boot`;
};

/** The command line of a process in the output of `LIST_PROCESSES`, where it follows five other columns. */
const commandLineOf = (processes: Lines, pid: number | undefined): readonly string[] =>
  processes
    .find((line) => Number.parseInt(line, 10) === pid)
    ?.trim()
    .split(/ +/u)
    .slice(5) ?? [];

/**
 * The executable that a command line names. ExecStart= may only be a launcher from another package, as pg_ctlcluster is
 * for PostgreSQL.
 */
const executableIn = ([path = '']: readonly string[] = []): string | undefined =>
  isPlainPath(path) && !INTERPRETER.test(basename(path)) ? path : undefined;

/** Returns `HASH-NAME` of /nix/store/HASH-NAME/bin/program. */
const storeEntryOf = (path: string): string | undefined => path.split('/')[3];

/**
 * Whether the paths belong to different builds of one package. A path in the Nix store never changes. After an update,
 * the unit names another build of the same package.
 */
const isOtherNixBuild = (runningPath: string, configuredPath: string): boolean =>
  nixPackage(runningPath) !== undefined &&
  nixPackage(runningPath)?.name === nixPackage(configuredPath)?.name &&
  storeEntryOf(runningPath) !== storeEntryOf(configuredPath);

/** Reads the system services of the snapshot. Resolves with undefined if the node does not answer completely. */
export const readVersions = async (
  shell: NodeShell,
  snapshot: NodeUnits,
  clock: Clock,
  libraryRequest: LibraryRequest = { access: undefined },
): Promise<NodeVersions | undefined> => {
  const units = snapshot.units.filter(
    ({ unit }) => unit.endsWith('.service') && isSystemUnit(unit) && !isUnitGlob(unit),
  );
  const host =
    units.length > 0 &&
    (await describeUnits(
      shell,
      units.map(({ unit }) => unit),
      clock,
    ));
  if (!host) return undefined;
  const processes = (await shell.lines(LIST_PROCESSES)) ?? [];
  const commandLines = units.map(({ mainPid }) => commandLineOf(processes, mainPid));
  const unitFiles = host.unitFiles.map((files, index) => {
    const { program } = files;
    return program === undefined || nixPackage(program)
      ? files
      : { ...files, program: executableIn(commandLines[index]) ?? program };
  });
  const unitParts = await findManifestParts(shell, unitFiles, host.etcEntries);
  const bootFiles = (await shell.lines(['ls', '/boot'])) ?? [];
  const paths = unitParts?.units.flatMap(({ parts }) => parts.map(({ path }) => path));
  const stats = paths && (await statFiles(shell, [...bootPaths(bootFiles), ...LIBRARY_PLACES, ...paths]));
  if (unitParts === undefined || stats === undefined) return undefined;
  const hasChanged = ({ path, role }: ManifestPart, index: number): boolean => {
    if (isInNixStore(path, host.etcEntries))
      return (
        role === 'program' &&
        (commandLines[index] ?? []).slice(0, 2).some((argument) => isOtherNixBuild(argument, path))
      );
    return (stats.get(path)?.changedMs ?? 0) > host.bootMs + loadedAtMs(role, units[index]);
  };
  const changedMs = Math.max(...LIBRARY_PLACES.map((path) => stats.get(path)?.changedMs ?? 0));
  const libraries = await readLibraries(shell, { processes, bootMs: host.bootMs, changedMs }, libraryRequest);
  const changedFiles = (parts: readonly ManifestPart[], index: number): UnitVersion['changed'] => {
    const { unit, id = unit } = units[index] ?? {};
    const own = parts.filter((part) => hasChanged(part, index));
    const path = libraries?.users.find((user) => user.unit === id)?.path;
    return path === undefined || own.some((part) => part.path === path)
      ? own
      : [...own, { path, role: 'library' }];
  };
  const mayUseOldLibrary = (index: number): boolean =>
    libraries === undefined && changedMs > host.bootMs + loadedAtMs('program', units[index]);
  return {
    libraries,
    bootId: snapshot.bootId,
    kernel: host.kernel,
    rebootReason: rebootReasonIn(stats, host.bootMs),
    units: unitParts.units.map(({ owner, parts, isPartial }, index) => ({
      unit: units[index]?.unit ?? '',
      invocation: units[index]?.invocation,
      package: owner && pick(owner, 'name', 'version'),
      changed: changedFiles(parts, index),
      isPartial:
        isPartial ||
        mayUseOldLibrary(index) ||
        parts.some(({ path }) => !stats.has(path) || isInNixStore(path, host.etcEntries)),
    })),
  };
};
