/**
 * Collects what a shutdown of a node would interrupt: inhibitor locks, package managers, running jobs, files in
 * memory, services that are not watched, and the console itself. No rights are needed.
 */
import { readFileSync, statSync } from 'node:fs';
import { pause } from '../../lib/pause.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { ShutdownFacts } from '../../model/shutdown.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { checkedContainer } from '../../model/unit-internals.ts';
import { isInactive, isLoaded } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import type { Lines } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { flag, raw, showUnits } from '../systemd/properties.ts';
import { ERASED_AT_BOOT_PARTS, readErasedFolders } from './erased-at-boot.ts';
import { type ListedUnits, readUnwatchedServices } from './unwatched-services.ts';

/** A node with more running units than this counts as not read. */
const MAX_UNITS = 1000;
const MAX_INHIBITORS = 20;
const TEXT_CHARS = 80;
/** Many timers start jobs of a few seconds, which should not stop a rollout. New work gets this long to end, ms. */
const SHORT_WORK_MS = 10_000;
const RETRY_MS = 1000;

/**
 * The files that package managers lock while they change the system. The names of processes would also match mere
 * queries, and `hidepid` hides them.
 */
const PACKAGE_LOCKS = {
  dpkg: ['/var/lib/dpkg/lock', '/var/lib/dpkg/lock-frontend'],
  rpm: ['/var/lib/rpm/.rpm.lock', '/usr/lib/sysimage/rpm/.rpm.lock'],
};
const LOCKS = '/proc/locks';
const PID_NAMESPACE = '/proc/self/ns/pid';
/** The inode of the PID namespace outside all containers: PROC_PID_INIT_INO in the kernel. */
const ROOT_PID_NAMESPACE = '4026531836';

const LOGIND = ['org.freedesktop.login1', '/org/freedesktop/login1', 'org.freedesktop.login1.Manager'];

/**
 * The commands of one reading. The table of `systemd-inhibit --list` is not used, because its columns are ambiguous.
 */
export const SHUTDOWN_PARTS = {
  inhibitors: [withKillTimeout(4, 'busctl', '--auto-start=no', 'call', ...LOGIND, 'ListInhibitors')],
  files: [['stat', '-L', '-c', '%n,%d,%i', LOCKS, PID_NAMESPACE, ...Object.values(PACKAGE_LOCKS).flat()]],
  locks: [['cat', LOCKS]],
  ...ERASED_AT_BOOT_PARTS,
  units: [['systemctl', 'list-units', '--all', '--full', '--plain', '--no-legend', '--no-pager']],
};

/** Decodes a string of busctl, which escapes quotes, and writes each byte outside ASCII in octal. */
const decodeBusString = (escaped: string): string => {
  const bytes = escaped.replace(/\\(?:([0-7]{3})|(["'\\]))/gu, (_, octal?: string, character = '') =>
    octal === undefined ? character : String.fromCharCode(Number.parseInt(octal, 8)),
  );
  return sanitiseMessage(Buffer.from(bytes, 'latin1').toString(), TEXT_CHARS);
};

const INHIBITOR = / "([a-z:-]*)" "((?:[^"\\]|\\.)*)" "((?:[^"\\]|\\.)*)" "([a-z-]+)" \d+ \d+/guy;

/** Parses `a(ssssuu) 1 "shutdown:sleep" "who" "why" "block" 0 712`; undefined unless every lock is understood. */
const inhibitorsIn = ([line = '']: Lines): ShutdownFacts['inhibitors'] => {
  const [heading = '', count] = /^a\(ssssuu\) (\d+)/u.exec(line) ?? [];
  const locks = [...line.slice(heading.length).matchAll(INHIBITOR)];
  if (locks.length !== Number(count)) return undefined;
  return locks
    .filter(([, operations = '', , , mode]) => operations.split(':').includes('shutdown') && mode !== 'delay')
    .slice(0, MAX_INHIBITORS)
    .map(([, , who = '', why = '']) => ({ who: decodeBusString(who), why: decodeBusString(why) }));
};

type FileId = { readonly major: number; readonly minor: number; readonly inode: string };

/** Returns the files that exist, by path. makedev(3) defines the bits of a device number. */
const filesIn = (lines: Lines): ReadonlyMap<string, FileId> =>
  new Map(
    lines.flatMap((line) => {
      const [, path, number, inode = ''] = /^([^,]+),(\d+),(\d+)$/u.exec(line) ?? [];
      const device = Number(number);
      const major = (device >> 8) & 0xfff;
      const minor = (device & 0xff) | ((device >> 12) & 0xfff00);
      return path === undefined ? [] : [[path, { major, minor, inode }] as const];
    }),
  );

/** Finds the package managers that have a line such as `1: POSIX ADVISORY WRITE 712 fe:01:1311 0 EOF`. */
const packageManagersIn = (lines: Lines, files: ReadonlyMap<string, FileId>): readonly string[] => {
  const locks = lines.flatMap((line): FileId | [] => {
    const [, major = '', minor = '', inode] = / WRITE +-?\d+ ([\da-f]+):([\da-f]+):(\d+) /u.exec(line) ?? [];
    return inode ? { major: Number.parseInt(major, 16), minor: Number.parseInt(minor, 16), inode } : [];
  });
  // On btrfs and overlayfs, whose major number is 0, stat and the list of locks give different minor numbers.
  const isLocked = (file: FileId | undefined): boolean =>
    locks.some(
      ({ major, minor, inode }) =>
        inode === file?.inode && major === file.major && (major === 0 || minor === file.minor),
    );
  return Object.entries(PACKAGE_LOCKS).flatMap(([name, paths]) =>
    paths.some((path) => isLocked(files.get(path))) ? name : [],
  );
};

const UNIT_ROW = /^[●* ]{0,2}([\w:.@\\-]{1,255}\.(?:service|scope)) +(\S+) +(\S+) +(\S+)/u;
const WITHOUT_PROCESSES = /^(?:dead|failed|exited|auto-restart)/u;

/** Parses the list of services and scopes; undefined if systemd has listed none at all. */
const listedUnitsIn = (lines: Lines): ListedUnits | undefined => {
  const rows = lines.map((line) => UNIT_ROW.exec(line)).filter((row) => row !== null);
  if (rows.length === 0) return undefined;
  return {
    running: rows.flatMap(([, unit = '', , , sub = '']) => (WITHOUT_PROCESSES.test(sub) ? [] : unit)),
    inactive: rows.flatMap(([, unit = '', load, active]) =>
      isLoaded({ load }) && isInactive({ active }) ? unit : [],
    ),
  };
};

const JOB_PROPERTIES = {
  type: ['Type', raw],
  isTransient: ['Transient', flag],
  triggers: ['TriggeredBy', raw],
} as const;

/**
 * Whether the unit may be somebody's job. Logins, containers, their health checks and the services that dbus-broker
 * activates are transient too. Of the scopes, only those that systemd-run has named can be told from them.
 */
const mayBeJob = (unit: string): boolean =>
  unit.endsWith('.scope') ? unit.startsWith('run-') : !unit.startsWith('dbus-:') && !checkedContainer(unit);

/**
 * Finds the running jobs, which here are one-shot, transient and timer-started units, not systemd's queued jobs.
 * Undefined if some unit could not be read.
 */
const readJobs = async (
  shell: NodeShell,
  runningUnits: readonly string[],
): Promise<ShutdownFacts['jobs']> => {
  const units = runningUnits.filter(mayBeJob);
  if (units.length > MAX_UNITS) return undefined;
  const { fieldsByUnit } = await showUnits(shell, JOB_PROPERTIES, units);
  if (fieldsByUnit.size < units.length) return undefined;
  return [...fieldsByUnit].flatMap(([unit, { type, isTransient, triggers }]) =>
    type === 'oneshot' || isTransient || /\.timer"?(?: |$)/u.test(triggers) ? unit : [],
  );
};

/**
 * Whether this process ends with the node. Names, addresses and machine IDs are not unique, but a boot ID is. Some
 * containers share it with their host, so a node that is a container must also be the one that we run in.
 */
const consoleRunsOn = (bootId: string | undefined, pidNamespace = ROOT_PID_NAMESPACE): boolean => {
  const result = tryRead(
    () =>
      bootId === readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim() &&
      [ROOT_PID_NAMESPACE, String(statSync(PID_NAMESPACE).ino)].includes(pidNamespace),
  );
  return result.ok && result.value;
};

const readOnce = async (run: CollectorRun): Promise<ShutdownFacts> => {
  const { shell, snapshot } = run;
  const { status, parts, result } = await shell.parts(SHUTDOWN_PARTS);
  const files = filesIn(parts.files);
  const isConsoleHost = consoleRunsOn(snapshot?.bootId, files.get(PID_NAMESPACE)?.inode);
  if (!result.ok || status !== 'complete') return { isConsoleHost };
  const listedUnits = listedUnitsIn(parts.units);
  // Only logind grants inhibitor locks.
  const isLogindMissing = listedUnits?.running.includes('systemd-logind.service') === false;
  const hasReadLocks = files.has(LOCKS) && !/^(?:cat: |stat: .*Permission denied)/mu.test(result.stderr);
  return {
    inhibitors: inhibitorsIn(parts.inhibitors) ?? (isLogindMissing ? [] : undefined),
    packageManagers: hasReadLocks ? packageManagersIn(parts.locks, files) : undefined,
    memoryFolders: await readErasedFolders(run, parts),
    jobs: listedUnits && (await readJobs(shell, listedUnits.running)),
    unwatched: listedUnits && (await readUnwatchedServices(run, listedUnits)),
    isConsoleHost,
  };
};

/** The names of the lock holders, package managers and jobs that a shutdown would interrupt. */
const workIn = ({ inhibitors = [], packageManagers = [], jobs = [] }: Partial<ShutdownFacts> = {}) =>
  new Set([...inhibitors.map(({ who }) => who), ...packageManagers, ...jobs]);

/**
 * Runs before a reboot. After the confirmation, it waits up to `SHORT_WORK_MS` for new work to end. Always returns a
 * result, so that an earlier "nothing runs" never outlasts a failed reading.
 */
export const shutdownCollector = defineCollector({
  name: 'shutdown',
  dueAt: ['plan', 'send'],
  isNeededBy: ({ customCommand }) => customCommand?.reboots === true,
  runsDisconnected: true,
  read: async (run) => {
    const { node, cluster, clock, shell, plans = [], isConfirmed } = run;
    if (plans.length === 0) return undefined;
    const knownWork = workIn(cluster?.facts.shutdown.get(node.name));
    const deadlineMs = clock.monotonic() + (isConfirmed ? SHORT_WORK_MS : 0);
    for (;;) {
      // An error in a parser must not leave the earlier answer in place either.
      const facts = await readOnce(run).catch(() => ({ isConsoleHost: consoleRunsOn(run.snapshot?.bootId) }));
      if (workIn(facts).isSubsetOf(knownWork) || clock.monotonic() >= deadlineMs) return facts;
      await pause(RETRY_MS, shell.signal);
    }
  },
});
