/**
 * Collects the recent changes of a node that may explain a fault: edited files, installed packages, boots, reloads and
 * sudo commands. The sources are file times, package logs and the journal. No rights are needed.
 */

import { pause } from '../../lib/pause.ts';
import type { JournalRecord } from '../../logs/journal-record.ts';
import { parseSudoCalls } from '../../logs/sudo-commands.ts';
import { isReadingCommand } from '../../model/actions/reading-commands.ts';
import { mentionsAnyUnit } from '../../model/change-subjects.ts';
import { groupsOf } from '../../model/collections.ts';
import { isInspection } from '../../model/inspections.ts';
import type { Change, Changes } from '../../model/node-changes.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteSequence } from '../../model/text/shell-quote.ts';
import type { UnitName } from '../../model/topology.ts';
import { defineCollector } from '../collect/collector.ts';
import { type Lines, linesOf, marker } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { clockOffsetIn, withHangTimeout } from '../host/host-command.ts';
import { type JournalQuery, queryJournal } from '../journal/journal-query.ts';
import { isRuntimeClient } from '../servers/haproxy-runtime.ts';
import { withoutSecrets, withPlainArguments } from '../sudo/sudo-arguments.ts';
import { readSudoLog } from '../sudo/sudo-log.ts';
import { BOOT_MATCHES, parseChanges } from '../systemd/unit-history.ts';
import { type ComparedSystems, readActivations, SYSTEM_SYMLINKS_COMMAND } from './nixos-activations.ts';
import { baseName, isBackupFile, splitRpmName } from './unit-files.ts';

const DAYS = 3;
const WITHIN_MS = DAYS * 86_400_000;
/** A change may be dated this far in the future, because the node's clock is known only roughly. */
const FUTURE_MS = 8000;
/** The shortest time between two runs, because a unit in a crash loop triggers one at each crash. */
const COOLDOWN_MS = 3000;
const LINES_KEPT = 20_000;
/** The exit codes of `timeout` when it has killed its command: that of uutils, and that of GNU. */
const TIMEOUT_EXIT_CODES = [124, 137];
const TOO_SLOW = { subject: 'changed files', why: 'find took too long', remedy: 'look for them on the node' };

/** The folders to search, the smallest first in case the time runs out. A trailing slash follows a symlink. */
const SEARCH_FOLDERS = [
  ...['/run/systemd/shutdown', '/var/lib/rpm/', '/run/systemd/system', '/etc'],
  ...['/usr/lib/systemd/system', '/usr/local/bin', '/usr/local/sbin', '/usr/sbin', '/usr/bin'],
];

/**
 * Prints the node's time, its NixOS links, dpkg's log and the recently changed files. The command compares ctime,
 * because a file that is copied or restored may keep its old mtime.
 */
export const CHANGES_COMMAND = remoteSequence([
  ['echo', marker('begin')],
  ['date', '+%s.%N'],
  ['date', '+%z'],
  SYSTEM_SYMLINKS_COMMAND,
  [
    // A power loss leaves NUL bytes in the log. Without -a, grep would then treat it as binary.
    ...['grep', '-a', '-h', '-e', ' install ', '-e', ' upgrade ', '-e', ' remove '],
    ...['/var/log/dpkg.log.1', '/var/log/dpkg.log'],
  ],
  withHangTimeout(
    ...[
      'find',
      ...SEARCH_FOLDERS,
      '-xdev',
      '-maxdepth',
      '5',
      '-name',
      '.git',
      '-prune',
      '-o',
      '-ctime',
      `-${DAYS}`,
    ],
    // NixOS makes these links anew for each generation.
    ...['-not', '-type', 'd', '-not', '-lname', '/etc/static*', '-printf', '%C@ %p\\n'],
  ),
]);

/** This command reads every package, so it is run only after the database has changed. */
export const RPM_COMMAND = 'env LC_ALL=C TZ=UTC rpm -qa --last --nodigest --nosignature';

/**
 * Finds daemon-reloads, failed reloads, shutdowns and boots. The sudo calls have a separate query, so that a script
 * that calls sudo all day cannot displace a boot.
 */
const MANAGER_QUERY = {
  withinMs: WITHIN_MS,
  lines: 200,
  fields: ['MESSAGE', '_PID', '_SYSTEMD_UNIT', 'UNIT', 'JOB_TYPE'],
  matches: [
    // Three dots from systemd 254 on.
    ...['_PID=1', 'MESSAGE=Reloading.', 'MESSAGE=Reloading...', '+'],
    ...['_PID=1', 'JOB_TYPE=reload', 'JOB_RESULT=failed', 'JOB_RESULT=timeout', '+'],
    ...['_PID=1', 'UNIT=shutdown.target', 'JOB_TYPE=start', '+', ...BOOT_MATCHES],
  ],
};
const STARTS_QUERY = {
  withinMs: 3_600_000,
  lines: 400,
  fields: ['_PID', 'UNIT', 'JOB_TYPE', 'JOB_ID'],
  matches: ['_PID=1', 'JOB_TYPE=start', 'JOB_TYPE=reload', 'JOB_TYPE=stop'],
};
/** Excludes PAM's session messages. sudo-rs logs its calls with the same priority as PAM, but to the facility auth. */
const SUDO_MATCHES = ['PRIORITY=5', '+', 'SYSLOG_IDENTIFIER=sudo', 'SYSLOG_FACILITY=4'];
const SUDO_QUERY = { withinMs: WITHIN_MS, lines: 500, matches: SUDO_MATCHES };

const NAME_CHARS = 80;
const TEXT_CHARS = 200;
const sanitiseName = (text: string): string => sanitiseLine(text, NAME_CHARS);

const FILE = /^(\d{9,11}(?:\.\d{1,10})?) (\/.*)$/u;
const RPM_DATABASE = /^\/var\/lib\/rpm\/(?:rpmdb\.sqlite|Packages(?:\.db)?)$/u;
/** Files that the system writes by itself, and the sources of NixOS, which change nothing until they are activated. */
const IGNORED_PATHS = [
  /^\/(?:var|run\/systemd\/shutdown)\//u,
  /\.(?:lock|cache|pid|log|nix)$/u,
  /^\/etc\/(?:\.|(?:adjtime|mtab|machine-id|blkid\.tab|udev\/hwdb\.bin)$|lvm\/(?:archive|backup|cache)\/|pve\/)/u,
];

const parseFileChanges = (lines: readonly string[]): readonly Change[] =>
  lines.flatMap((line): Change[] => {
    const [, seconds, path] = FILE.exec(line) ?? [];
    if (path === undefined) return [];
    const atMs = Math.floor(Number(seconds) * 1000);
    if (path === '/run/systemd/shutdown/scheduled') return [{ kind: 'scheduled-shutdown', atMs }];
    const isIgnored = isBackupFile(path) || IGNORED_PATHS.some((pattern) => pattern.test(path));
    return isIgnored ? [] : [{ kind: 'file', atMs, path: sanitiseLine(path, TEXT_CHARS) }];
  });

const DPKG = /^(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) (install|upgrade|remove) ([^ :]+)(?::\w+)? (\S+) (\S+)$/u;

/**
 * Parses the package changes. dpkg writes local time without its zone. Limitation: entries from before a change of
 * daylight saving time are an hour off.
 */
const parseDpkgLog = (lines: readonly string[]): readonly Change[] => {
  const zone = lines.find((line) => /^[+-]\d{4}$/u.test(line)) ?? 'Z';
  return lines.flatMap((line): Change[] => {
    const [, day, time, verb, name, from = '', to = ''] =
      DPKG.exec(line.slice(line.lastIndexOf('\0') + 1)) ?? [];
    if (name === undefined) return [];
    const versions = {
      ...(verb !== 'install' && { from: sanitiseName(from) }),
      ...(verb !== 'remove' && { to: sanitiseName(to) }),
    };
    return [
      { kind: 'package', atMs: Date.parse(`${day}T${time}${zone}`), name: sanitiseName(name), ...versions },
    ];
  });
};

/** Parses lines such as "nginx-1.20.1-14.el9.x86_64   Sat Dec 26 12:12:44 2026". rpm keeps no previous version. */
const parseRpmList = (lines: readonly string[]): readonly Change[] =>
  lines.flatMap((line): Change[] => {
    const [fullName = '', ...date] = line.split(' ');
    const [name = '', to] = splitRpmName(fullName).map(sanitiseName);
    return name === '' ? [] : [{ kind: 'package', atMs: Date.parse(`${date.join(' ')} UTC`), name, to }];
  });

type Records = readonly JournalRecord[];

/** The boots, shutdowns, daemon-reloads and failed reloads in the answer to `MANAGER_QUERY`. */
const parseManagerEvents = (records: Records): readonly Change[] => [
  // Without any units, `parseChanges` returns only the boots.
  ...parseChanges(records, new Set()).map(
    ({ atUs }): Change => ({ kind: 'boot', atMs: Math.floor(atUs / 1000) }),
  ),
  ...records.flatMap(({ fields: { _PID, UNIT, JOB_TYPE, MESSAGE }, atMs }): Change | [] => {
    if (_PID !== '1') return [];
    // The query has done the selection: its only jobs are failed reloads and the start of shutdown.target.
    if (typeof UNIT !== 'string') return typeof MESSAGE === 'string' ? { kind: 'daemon-reload', atMs } : [];
    return JOB_TYPE === 'reload'
      ? { kind: 'failed-reload', atMs, unit: sanitiseName(UNIT) }
      : { kind: 'shutdown', atMs };
  }),
];

/** A unit with more starts and reloads than this within `STARTS_QUERY` counts as frequent. */
const MAX_JOBS_PER_UNIT = 2;

/** A service that belongs neither to systemd nor to a login. */
const OWN_SERVICE = /^(?!user@|user-runtime-dir@|systemd-).*\.service$/u;

/** Some units of the boot start only just after multi-user.target, ms. */
const END_OF_BOOT_MS = 1000;

/** The jobs of these types in the answer to `STARTS_QUERY`, without frequent ones and those of a login or the boot. */
const parseUnitJobs = (records: Records, types: readonly unknown[]): NonNullable<Changes['starts']> => {
  const starts = records.flatMap(({ fields: { UNIT, JOB_TYPE, JOB_ID: job }, atMs }) =>
    typeof UNIT === 'string' && types.includes(JOB_TYPE)
      ? { unit: sanitiseName(UNIT), isReload: JOB_TYPE === 'reload', atMs, job }
      : [],
  );
  const bootedMs = records.find(({ fields }) => fields.UNIT === 'multi-user.target')?.atMs ?? 0;
  const serviceStarts = starts.filter(
    ({ unit, atMs }) => atMs > bootedMs + END_OF_BOOT_MS && OWN_SERVICE.test(unit),
  );
  return groupsOf(serviceStarts, ({ unit }) => unit).flatMap((unitStarts) => {
    // A job logs several lines. The records are newest first, so the Map keeps the oldest.
    const jobs = [...new Map(unitStarts.map(({ job, ...start }) => [job, start])).values()];
    return jobs.length > MAX_JOBS_PER_UNIT ? [] : jobs;
  });
};

/** These commands can change something, but are hardly ever used for that. `list` is what `sudo -l` logs. */
const MOSTLY_READING = /^(?:list|validate|journalctl|dmesg|less|more|ss|h?top)(?:[ /]|$)/u;
/** A test of a configuration changes nothing either. */
const CONFIG_TEST = /^\S*\/(?:(?:nginx|apache2?ctl|httpd|sshd|php-fpm[\d.]*) -t|haproxy -c)(?: |$)/u;

const parseSudoCommands = (records: Records): readonly Change[] =>
  parseSudoCalls(records).flatMap(({ atMs, user, command }): Change[] => {
    const [path = '', ...args] = command.split(' ');
    const program = path.startsWith('/') ? baseName(path) : path;
    const line = sanitiseLine(withoutSecrets(program, args), TEXT_CHARS);
    const isNoChange =
      isReadingCommand([program, ...args]) ||
      MOSTLY_READING.test(line) ||
      CONFIG_TEST.test(command) ||
      isRuntimeClient(command) ||
      isInspection([program, ...args]);
    if (isNoChange) return [];
    const plainCommand = sanitiseLine(withPlainArguments(program, args), TEXT_CHARS);
    return [{ kind: 'sudo', atMs, who: user, command: line, ...(plainCommand !== line && { plainCommand }) }];
  });

const MAX_PER_MINUTE = 10;
const MAX_PER_KIND = 40;

/**
 * Limits the changes of each minute and of each kind, oldest first. Changes that name a watched unit take precedence.
 */
const limitChanges = (changes: readonly Change[], units: readonly UnitName[]): readonly Change[] => {
  const namesWatchedUnit = mentionsAnyUnit(units);
  const newestFirst = changes.toSorted((a, b) => b.atMs - a.atMs);
  const byPriority = [
    ...newestFirst.filter(namesWatchedUnit),
    ...newestFirst.filter((change) => !namesWatchedUnit(change)),
  ];
  const limitGroups = (candidates: readonly Change[], count: number, keyOf: (change: Change) => string) => {
    const keptChanges = new Set(groupsOf(candidates, keyOf).flatMap((group) => group.slice(0, count)));
    return candidates.filter((change) => keptChanges.has(change));
  };
  const limitedPerMinute = limitGroups(
    byPriority,
    MAX_PER_MINUTE,
    ({ kind, atMs }) => `${kind} ${Math.floor(atMs / 60_000)}`,
  );
  return limitGroups(limitedPerMinute, MAX_PER_KIND, ({ kind }) => kind).toSorted((a, b) => a.atMs - b.atMs);
};

/** The output of the commands and queries above. The records are undefined if the journal could not be read. */
export type ChangeSources = {
  /** The whole output of `CHANGES_COMMAND`, which includes dpkg's log. */
  readonly files: Lines;
  readonly rpm: Lines;
  readonly manager: Records | undefined;
  readonly sudo: Records | undefined;
  readonly jobs?: Records | undefined;
  readonly nixos?: Awaited<ReturnType<typeof readActivations>>;
};

/** An activation rewrites the accounts and other files of /etc within this time before it sets its link. */
const ACTIVATION_WRITE_MS = 5000;

/** Combines all changes, dated by our clock. `aheadMs` is how far the node's clock is ahead of ours. */
export const parseNodeChanges = (
  { files, rpm, manager, sudo, jobs = [], nixos }: ChangeSources,
  units: readonly UnitName[],
  { nowMs, aheadMs }: { readonly nowMs: number; readonly aheadMs: number },
): Changes => {
  const { activations = [], switches = [], linkedMs = 0 } = nixos ?? {};
  // A NixOS activation is one change, so the writes, daemon-reloads and starts that it causes are left out.
  const isOutsideActivation = ({ atMs }: Change): boolean =>
    atMs > linkedMs || atMs < linkedMs - ACTIVATION_WRITE_MS;
  const isDuringSwitch = (ms: number): boolean =>
    switches.some(({ atMs, endMs }) => ms >= atMs && ms <= endMs);
  const changes = [
    activations,
    parseFileChanges(files).filter(isOutsideActivation),
    parseDpkgLog(files),
    parseRpmList(rpm),
    parseManagerEvents(manager ?? []).filter(
      ({ kind, atMs }) => kind !== 'daemon-reload' || !isDuringSwitch(atMs),
    ),
    parseSudoCommands(sudo ?? []),
  ]
    .flat()
    .map((change) => ({ ...change, atMs: change.atMs - aheadMs }))
    // This also drops changes whose time is NaN.
    .filter(({ atMs }) => atMs > nowMs - WITHIN_MS && atMs < nowMs + FUTURE_MS);
  const hasJournal = manager !== undefined && sudo !== undefined;
  const jobsOf = (...types: readonly string[]) =>
    parseUnitJobs(jobs, types)
      .filter(({ atMs }) => !isDuringSwitch(atMs))
      .slice(0, MAX_PER_KIND)
      .map((job) => ({ ...job, atMs: job.atMs - aheadMs }));
  const starts = jobsOf('start', 'reload');
  const stops = jobsOf('stop').map(({ unit, atMs }) => ({ unit, atMs }));
  return {
    atMs: nowMs,
    hasJournal,
    changes: limitChanges(changes, units),
    ...(starts.length > 0 && { starts }),
    ...(stops.length > 0 && { stops }),
  };
};

/** Runs the three journal queries. Undefined if ssh fails. An unreadable journal gives a result without records. */
const readJournalChanges = async (shell: NodeShell) => {
  let isJournalUnreadable = false;
  const onProblem: JournalQuery['onProblem'] = (_, hasResponded) => {
    isJournalUnreadable ||= hasResponded;
  };
  const [manager, sudo, jobs] = await Promise.all([
    queryJournal(shell, { ...MANAGER_QUERY, onProblem }),
    readSudoLog(shell, { ...SUDO_QUERY, onProblem }),
    queryJournal(shell, { ...STARTS_QUERY, onProblem }),
  ]);
  const hasSshFailed = !isJournalUnreadable && (manager === undefined || sudo === undefined);
  return hasSshFailed ? undefined : { manager, sudo, jobs };
};

export const changesCollector = defineCollector({
  name: 'changes',
  blindSpot: { subject: 'changes', hides: 'changes' },
  // The node keeps this history itself, so it is read only when somebody needs it, or something has happened there.
  dueAt: ['fault', 'boot', 'reload', 'events', 'plan', 'send'],
  isNeededBy: (plan, _, focus) => focus?.undoesUnreadStop(plan) === true,
  isCostly: true,
  maxWaitMs: 10_000,
  repeatsWhile: (_cluster, _node, focus) => focus.awaitsCorrection() || focus.hasUnreadChanges(),
  priority: 0,
  newState: () => ({
    aheadMs: 0,
    nextRunMs: 0,
    files: [] as Lines,
    /** `stamp` is the time of the rpm database when the packages were listed. */
    rpm: { stamp: '', lines: [] as Lines },
    systems: new Map() as ComparedSystems,
  }),
  read: async ({ shell, snapshot, units, clock }, state) => {
    if (snapshot === undefined) return undefined;
    const cooldownMs = state.nextRunMs - clock.monotonic();
    if (cooldownMs > 0) await pause(cooldownMs, shell.signal);
    state.nextRunMs = clock.monotonic() + COOLDOWN_MS;
    const sentMs = clock.now();
    const filesReading = shell.run(CHANGES_COMMAND);
    const journalReading = readJournalChanges(shell);
    const result = await filesReading;
    // The last line of a truncated output may be incomplete.
    const lines = result.ok ? linesOf(result.stdout.slice(0, result.stdout.lastIndexOf('\n') + 1)) : [];
    const aheadMs = clockOffsetIn(lines, [sentMs, clock.now()]);
    if (!result.ok || aheadMs === undefined) return undefined;
    // Each reading of the clock differs a little, and would shift the times of all changes.
    if (Math.abs(aheadMs - state.aheadMs) > 1000) state.aheadMs = aheadMs;
    // A truncated list is merged with the previous one.
    const isTruncated = result.truncated || TIMEOUT_EXIT_CODES.includes(result.exitCode);
    if (isTruncated) shell.reportBlindSpot(TOO_SLOW);
    state.files = isTruncated ? [...new Set([...lines, ...state.files])].slice(0, LINES_KEPT) : lines;
    const stamp = lines.filter((line) => RPM_DATABASE.test(FILE.exec(line)?.[2] ?? '')).join();
    if (stamp !== '' && stamp !== state.rpm.stamp) {
      const rpmResult = await shell.run(RPM_COMMAND);
      if (rpmResult.ok) state.rpm = { stamp, lines: linesOf(rpmResult.stdout) };
    }
    const journal = await journalReading;
    if (journal === undefined) return undefined;
    const nixos = await readActivations(
      shell,
      lines,
      units,
      sentMs + state.aheadMs - WITHIN_MS,
      state.systems,
    );
    const sources = { files: state.files, rpm: state.rpm.lines, ...journal, nixos };
    return parseNodeChanges(sources, units, { nowMs: clock.now(), aheadMs: state.aheadMs });
  },
});
