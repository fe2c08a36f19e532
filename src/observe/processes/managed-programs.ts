/**
 * Collects the programs that run inside the units of process managers, and the containers of a node. systemd calls such
 * a unit active while its manager runs, even if every program has failed.
 */

import { addLine, type Manager, type ProgramHistories, programsAt } from '../../logs/program-events.ts';
import { isContainer } from '../../model/containers.ts';
import { checkedContainer, type Program } from '../../model/unit-internals.ts';
import { isGenerated, isUnreadable, isUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { type JournalPosition, takeNewRecords, unreadSpanMs } from '../journal/journal-position.ts';
import { type JournalQuery, queryJournal } from '../journal/journal-query.ts';
import { raw, showUnits } from '../systemd/properties.ts';
import { readProcesses } from './table.ts';

const MAX_ENTRIES = 2000;
const PODMAN_SEARCH_MS = 300_000;

/** The read position and the program histories of one log. For a file, `cursor` is its last line. */
type ManagerLog = JournalPosition & {
  readonly histories: ProgramHistories;
  /** The `PIDFile=` of pm2's unit, which is in the same folder as its log. */
  pidFile?: string;
  /** The programs of Docker's containers, by their short ids. */
  programNames?: Map<string, string | undefined>;
};

/** Docker logs neither names nor exit codes, but systemd logs each start and end of a container's scope. */
const DOCKER_QUERY = {
  fields: ['MESSAGE_ID', 'UNIT'],
  units: ['docker.service', 'docker-*.scope'],
  matches: ['_PID=1'],
};
/** Only the events of root count, because any account can write such fields. */
const PODMAN_QUERY = {
  fields: ['EVENT', 'ID', 'NAME', 'HEALTH_STATUS', 'EXIT_CODE', 'LABELS'].map((name) => `PODMAN_${name}`),
  matches: ['_UID=0', 'PODMAN_TYPE=container'],
};

const DOCKER_BLIND_SPOT = {
  subject: 'the names, the health and the logs of containers',
  why: 'the ssh account may not use Docker',
  remedy: 'add it to the group docker, which equals root (docs/security.md)',
};

/** The programs with which an image starts the one that does its work. */
const LAUNCHERS =
  /^(?:(?:ba|da|a)?sh|tini|dumb-init|docker-init|docker-entrypoi|su-exec|gosu|s6-.*|runc.*)$/u;

/** Names each running container after its first program. A container that has ended keeps the name that it had. */
const nameContainers = async ({ shell, clock }: CollectorRun, log: ManagerLog): Promise<void> => {
  const names = log.programNames ?? new Map<string, string | undefined>();
  const unnamed = programsAt(log.histories, clock.now()).flatMap(({ container = '' }) =>
    names.has(container) ? [] : container,
  );
  if (unnamed.length === 0) return;
  const processes = ((await readProcesses(shell)) ?? []).filter(({ name }) => !LAUNCHERS.test(name));
  for (const id of unnamed) {
    const { name = '' } = processes.find(({ unit }) => id !== '' && unit.startsWith(`docker-${id}`)) ?? {};
    names.set(id, /^[\w.:+-]{1,20}/u.exec(name)?.[0]);
  }
  log.programNames = new Map([...names].filter(([id]) => log.histories.has(id)));
};

const withProgramName = (program: Program, { programNames }: ManagerLog): Program => {
  const name = programNames?.get(program.container ?? '');
  return name === undefined ? program : { ...program, name: `${name} (${program.container})` };
};

/** Adds the journal entries since the last call to `log`. Each entry becomes a line of the values of `query.fields`. */
const readJournal = async (run: CollectorRun, manager: Manager, log: ManagerLog, query: JournalQuery) => {
  const queriedMs = run.clock.monotonic();
  const withinMs = unreadSpanMs(log, queriedMs);
  const records = await queryJournal(run.shell, { ...query, boot: 0, withinMs, lines: MAX_ENTRIES });
  if (records === undefined) return;
  for (const { fields, atMs } of takeNewRecords(run, log, records, queriedMs)) {
    const line = query.fields?.map((name) => (typeof fields[name] === 'string' ? fields[name] : '')) ?? [];
    addLine(log.histories, manager, line.join(' '), atMs);
  }
};

/**
 * The commands that read the end of pm2's log. pm2 writes local times without a zone, so the node's present time is
 * read in the same form.
 */
export const pm2LogParts = (path: string) => ({
  now: [['date', '+%Y-%m-%dT%H:%M:%S']],
  lines: [['timeout', '-s', 'KILL', '2', 'tail', '-c', '65536', '--', path]],
});

/** Adds the new lines of pm2's log file to `log`. */
const readPm2File = async ({ shell, clock }: CollectorRun, log: ManagerLog, path: string): Promise<void> => {
  const { status, parts } = await shell.parts(pm2LogParts(path), { isShared: true });
  if (status !== 'complete') return;
  const localMs = (text = ''): number => Date.parse(`${text.slice(0, 19)}Z`) || 0;
  const aheadMs = localMs(parts.now[0]) - clock.now();
  for (const line of parts.lines.slice(parts.lines.lastIndexOf(`${log.cursor}`) + 1))
    addLine(log.histories, 'pm2', line, localMs(line) - aheadMs);
  log.cursor = parts.lines.findLast(Boolean);
};

/** Reads the log of the process manager that runs as `unit`, and reports its blind spots. */
const readManager = async (
  run: CollectorRun,
  manager: Manager,
  log: ManagerLog,
  unit: string,
  invocation: string,
) => {
  const { shell } = run;
  if (manager === 'docker') {
    await readJournal(run, manager, log, DOCKER_QUERY);
    await nameContainers(run, log);
    return shell.reportBlindSpot(log.histories.size > 0 ? DOCKER_BLIND_SPOT : undefined);
  }
  if (manager === 'pm2')
    log.pidFile ??= (await showUnits(shell, { path: ['PIDFile', raw] }, [unit])).fieldsByUnit.get(unit)?.path;
  const path = /^(\/[\w./-]{1,200}\/pm2)\.pid$/u.exec(log.pidFile ?? '')?.[1]?.concat('.log');
  const query = { fields: ['MESSAGE'], matches: [`_SYSTEMD_INVOCATION_ID=${invocation}`] };
  await (path ? readPm2File(run, log, path) : readJournal(run, manager, log, query));
  const remedy = path ? `let the ssh account read ${path}` : 'let it log to the journal, and read that';
  if (log.cursor === undefined)
    shell.reportBlindSpot({ subject: `the programs of ${manager}`, why: 'its log cannot be read', remedy });
};

const MANAGER_UNITS: readonly (readonly [Manager, RegExp])[] = [
  ['supervisord', /^supervisord?[@.]/u],
  ['pm2', /^pm2[-@.]/u],
  ['docker', /^docker\.service$/u],
];

/** Whether a unit may be running a podman container, or the health check of a container has failed. */
const mayHavePodman = ({ snapshot, cluster, node }: CollectorRun): boolean =>
  snapshot?.units.some(
    (facts) => isUp(facts) && (isGenerated(facts) || /podman|^container-/u.test(facts.unit)),
  ) || (cluster?.facts.hosts.get(node.name)?.now.failedUnits ?? []).some(checkedContainer);

export const programsCollector = defineCollector({
  name: 'programs',
  blindSpot: { subject: 'containers and managed programs', hides: 'faults' },
  everyMs: 10_000,
  maySlowDown: () => true,
  isDue: (_, previous) => previous === undefined,
  dueAt: ['last-look'],
  keepsState: true,
  /** The logs are keyed by the invocation id of their manager's unit, and podman's by the boot id. */
  newState: () => ({ logs: new Map<string, ManagerLog>() }),
  read: async (run, state) => {
    const { snapshot, clock } = run;
    if (snapshot === undefined) return undefined;
    const logs = new Map<string, ManagerLog>();
    const programs = [] as Program[];
    const runningUnits = snapshot.units.filter(isUp);
    for (const { unit, invocation = '' } of runningUnits) {
      const [manager] = MANAGER_UNITS.find(([, pattern]) => pattern.test(unit)) ?? [];
      if (manager === undefined || !/^[0-9a-f]{32}$/u.test(invocation)) continue;
      // With access to Docker, each container is an instance of its own.
      if (manager === 'docker' && snapshot.units.some((one) => isContainer(one.unit) && !isUnreadable(one)))
        continue;
      const log = state.logs.get(invocation) ?? { histories: new Map() };
      logs.set(invocation, log);
      await readManager(run, manager, log, unit, invocation);
      programs.push(
        ...programsAt(log.histories, clock.now()).map((one) => ({ ...withProgramName(one, log), unit })),
      );
    }
    const podmanLog: ManagerLog = state.logs.get(`${snapshot.bootId}`) ?? { histories: new Map() };
    logs.set(`${snapshot.bootId}`, podmanLog);
    // A generated unit may be only an init script, so until a container is found, one query in five minutes is enough.
    const isDue =
      clock.monotonic() - (podmanLog.queriedMs ?? -Infinity) > PODMAN_SEARCH_MS && mayHavePodman(run);
    if (isDue || podmanLog.histories.size > 0) await readJournal(run, 'podman', podmanLog, PODMAN_QUERY);
    for (const program of programsAt(podmanLog.histories, clock.now()))
      programs.push({ ...program, unit: runningUnits.find(({ unit }) => unit === program.unit)?.unit });
    state.logs = logs;
    return programs.toSorted((a, b) => a.name.localeCompare(b.name));
  },
});
