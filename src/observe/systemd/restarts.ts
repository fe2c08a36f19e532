/**
 * Counts the boots of a node and the restarts of its units that no console has requested. Restarts after a crash are
 * left out too, because systemd counts those itself.
 *
 * A start in the journal counts as a restart unless it is the unit's first after a boot or a crash, comes shortly after
 * the boot, or falls within a console's action on that unit. Only the latest series of restarts is reported. From
 * `EPISODES_TO_RECUR` restarts on, the collector also looks for the service that causes them. A boot ends the series of
 * every unit, and is abrupt if the journal shows the boot before it, but no shutdown.
 */

import { AFTER_BOOT_GRACE_MS, BOOT_SERIES_KEY, EPISODES_TO_RECUR } from '../../model/fault-series.ts';
import type { Recurrence } from '../../model/finding.ts';
import { RELAPSE_WINDOW_MS } from '../../model/incident.ts';
import type { NodeUnits, RestartSeries } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { withWatchedAlias } from '../../model/unit-state.ts';
import { type ConsoleAction, defineCollector } from '../collect/collector.ts';
import type { NodeShell } from '../collect/shell.ts';
import { entriesOf, JOURNAL_FIELDS } from '../journal/journal-line.ts';
import { queryJournal } from '../journal/journal-query.ts';
import { BOOT_MATCHES, JOURNALD } from './unit-history.ts';

/** The message ids of "Started …" and "Scheduled restart job …". */
const START_MESSAGES = [
  'MESSAGE_ID=39f53479d3a045ac8e11786248231fbf',
  'MESSAGE_ID=5eb03494b6584870a536b337290809b3',
];
/**
 * A shutdown stops the first target, unless the boot has not got that far, and then reaches the second. The second
 * message is lost where the journal has a file system of its own.
 */
const SHUTDOWN_TARGETS = ['basic.target', 'shutdown.target'];
const SHUTDOWN_MATCHES = [
  ...['_PID=1', 'UNIT=basic.target', 'JOB_TYPE=stop', '+'],
  ...['_PID=1', 'UNIT=shutdown.target', 'JOB_TYPE=start'],
];
const QUERY = { fields: JOURNAL_FIELDS, withinMs: 86_400_000, lines: 1000, sudo: false, isShared: true };
/** The start jobs of all units. */
const JOBS_QUERY = { fields: ['_PID', 'UNIT'], matches: ['_PID=1', 'JOB_TYPE=start'], lines: 1000 };
/** A longer gap between two boots ends their series, ms. A server may need minutes for each boot. */
const MAX_BOOT_GAP_MS = 900_000;
/** A unit that restarts another one has started at most this long before the restart is complete, ms. */
const RESTARTER_LEAD_MS = 10_000;
/** The times in a journal and in the audit log may differ by this much, ms. */
const SLACK_MS = 2000;
/** Any service except those of login sessions and of systemd itself. */
const POSSIBLE_RESTARTER = /^(?!user[-@]|systemd-).*\.service$/u;

/** Returns the last series in `times` (oldest first): those after the last gap of more than `RELAPSE_WINDOW_MS`. */
const latestSeries = (times: readonly number[]): readonly number[] =>
  times.slice(times.findLastIndex((ms, index) => ms - (times[index - 1] ?? -Infinity) > RELAPSE_WINDOW_MS));

const recurrenceOf = (times: readonly number[]): Recurrence => ({
  count: times.length,
  firstMs: times[0],
  lastMs: times.at(-1) ?? 0,
});

type Boot = { readonly atMs: number; readonly isAbrupt: boolean };

/** When each unit was restarted in this boot, and when the node booted: oldest first, by our clock, ms. */
const readRestarts = async (
  shell: NodeShell,
  units: readonly UnitName[],
  { atMs, monotonicMs }: NodeUnits,
) => {
  const startMatches = ['_PID=1', ...START_MESSAGES, ...units.map((unit) => `UNIT=${unit}`)];
  const matches = [...startMatches, '+', ...BOOT_MATCHES, '+', ...SHUTDOWN_MATCHES];
  const records = (units.length > 0 && (await queryJournal(shell, { ...QUERY, matches }))) || [];
  const entries = entriesOf(records, new Set([...units, JOURNALD, ...SHUTDOWN_TARGETS]));
  const bootsWithShutdown = new Set(
    entries.flatMap(({ line, boot }) => (SHUTDOWN_TARGETS.includes(line.unit) ? boot : [])),
  );
  // The node's wall clock may be wrong. The newest entry is of this boot, and has the monotonic time, too.
  const { atUs = 0, monotonicUs: newestMonotonicUs = 0, boot: thisBoot } = entries[0] ?? {};
  // A snapshot of a busy node or a container has no uptime. Then the wall clock counts, unless it is in the future.
  const newestConsoleMs =
    monotonicMs === undefined ? Math.min(atMs, atUs / 1000) : atMs - monotonicMs + newestMonotonicUs / 1000;
  const nodeClockAheadMs = atUs / 1000 - newestConsoleMs;
  const times = new Map(units.map((key): [string, number[]] => [key, []]));
  const boots: Boot[] = [];
  /** The units whose next start is automatic, after a boot or a crash, and so does not count as a restart. */
  let automaticStarts = new Set<string>();
  for (const [index, { line, boot, monotonicUs = 0 }] of [...entries.entries()].toReversed()) {
    // The monotonic clock restarts with each boot, so entries of earlier boots need the corrected wall clock.
    const consoleTimeMs = Math.round(
      boot === thisBoot
        ? newestConsoleMs - (newestMonotonicUs - monotonicUs) / 1000
        : line.atMs - nodeClockAheadMs,
    );
    const isDuringBoot = monotonicUs / 1000 < AFTER_BOOT_GRACE_MS;
    const previousBoot = entries[index + 1]?.boot;
    const isFirstOfBoot = boot !== previousBoot;
    // The query may begin in the middle of a boot. Only journald's start or a short uptime proves the boot itself.
    if (isFirstOfBoot && (line.unit === JOURNALD || isDuringBoot)) {
      const isAbrupt = previousBoot !== undefined && !bootsWithShutdown.has(previousBoot);
      boots.push({ atMs: consoleTimeMs, isAbrupt });
      automaticStarts = new Set(units);
    }
    if (line.text.startsWith('Started ')) {
      const wasAutomatic = automaticStarts.delete(line.unit);
      if (!wasAutomatic && !isDuringBoot && boot === thisBoot) times.get(line.unit)?.push(consoleTimeMs);
    } else {
      // systemd has scheduled a restart after a crash.
      automaticStarts.add(line.unit);
    }
  }
  return { times, boots, hasEarlierBoot: entries.some(({ boot }) => boot !== thisBoot), nodeClockAheadMs };
};

/**
 * Finds a service that started shortly before each of these restarts of `unit`, such as a watchdog. If several did, the
 * one that starts least often wins. `times` are by the node's wall clock, and `withinMs` reaches back to the first.
 */
const findRestarter = async (
  shell: NodeShell,
  unit: UnitName,
  times: readonly number[],
  withinMs: number,
) => {
  const jobs = (await queryJournal(shell, { ...JOBS_QUERY, withinMs: withinMs + RESTARTER_LEAD_MS })) ?? [];
  const [rarestStarter] = [
    ...Map.groupBy(jobs, ({ fields }) => (typeof fields.UNIT === 'string' ? fields.UNIT : '')),
  ]
    .filter(([name]) => name !== unit && POSSIBLE_RESTARTER.test(name))
    .filter(([, starts]) =>
      times.every((ms) => starts.some(({ atMs }) => atMs < ms && ms - atMs < RESTARTER_LEAD_MS)),
    )
    .toSorted(([, a], [, b]) => a.length - b.length);
  return rarestStarter && sanitiseLine(rarestStarter[0], 80);
};

const isDuring = (ms: number, { fromMs, toMs }: ConsoleAction): boolean =>
  ms > fromMs - SLACK_MS && ms < toMs + SLACK_MS;

/** Whether a console asked for the boot at `ms`. A request explains only one boot, so that a boot loop still counts. */
const isRequestedBoot = (actions: readonly ConsoleAction[], ms: number, previousBootMs = 0): boolean =>
  actions.some(
    ({ isReboot, fromMs }) =>
      isReboot && fromMs > Math.max(previousBootMs, ms - MAX_BOOT_GAP_MS) && fromMs < ms + SLACK_MS,
  );

/** Adds a boot to the series, or begins a new series with it. */
const withBoot = (boots: RestartSeries | undefined, { atMs, isAbrupt }: Boot): RestartSeries =>
  boots === undefined || atMs - boots.lastMs > MAX_BOOT_GAP_MS
    ? { ...recurrenceOf([atMs]), abruptCount: Number(isAbrupt) }
    : {
        ...boots,
        count: boots.count + 1,
        lastMs: atMs,
        abruptCount: (boots.abruptCount ?? 0) + Number(isAbrupt),
      };

/**
 * Counts the boots that no console has requested. The journal may be unreadable or volatile, so it only supplies those
 * from before the first reading, and the later ones are counted as they are observed. `bootSeenMs` is when the
 * current boot was first observed.
 */
const countBoots = async (
  { atMs, bootId }: NodeUnits,
  previous: { readonly bootId?: string; readonly bootSeenMs?: number; readonly boots?: RestartSeries },
  journalBoots: readonly Boot[],
  actionsSince: (ms: number) => Promise<readonly ConsoleAction[]>,
) => {
  const { boots, bootSeenMs = atMs } = previous;
  const hasRebooted = previous.bootSeenMs !== undefined && previous.bootId !== bootId;
  if (hasRebooted) {
    const isRequested = isRequestedBoot(await actionsSince(atMs - MAX_BOOT_GAP_MS), atMs, bootSeenMs);
    const isAbrupt = journalBoots.at(-1)?.isAbrupt === true;
    return { bootSeenMs: atMs, boots: isRequested ? boots : withBoot(boots, { atMs, isAbrupt }) };
  }
  const firstMs = journalBoots[0]?.atMs;
  if (boots !== undefined || firstMs === undefined) return { bootSeenMs, boots };
  const actions = await actionsSince(firstMs - MAX_BOOT_GAP_MS);
  const unrequestedBoots = journalBoots.filter(
    (boot, index) => !isRequestedBoot(actions, boot.atMs, journalBoots[index - 1]?.atMs),
  );
  return { bootSeenMs, boots: unrequestedBoots.reduce<RestartSeries | undefined>(withBoot, undefined) };
};

export const restartsCollector = defineCollector({
  name: 'restarts',
  blindSpot: { subject: 'earlier restarts' },
  // The collector runs when a unit has started, unless systemd has counted that as an automatic restart.
  isDue: (current, previous) =>
    current.units.some(({ unit, activeEnterMs, restarts: automaticRestarts = 0 }) => {
      const previousUnit = previous?.units.find((facts) => facts.unit === unit);
      return (
        activeEnterMs !== previousUnit?.activeEnterMs &&
        automaticRestarts <= (previousUnit?.restarts ?? Infinity)
      );
    }),
  read: async ({ shell, node, snapshot, cluster, clock, readConsoleActions }) => {
    if (snapshot === undefined) return undefined;
    const { bootId, monotonicMs } = snapshot;
    const uptimeMs = monotonicMs ?? Math.max(...snapshot.units.map(({ stateChangeMs = 0 }) => stateChangeMs));
    const recentlyStarted = snapshot.units.filter(
      ({ container, activeEnterMs = -Infinity }) =>
        !container && uptimeMs - activeEnterMs < RELAPSE_WINDOW_MS,
    );
    const previousFacts = cluster?.facts.restarts.get(node.name);
    // The journal is read only once a unit has started, and only it can say how the last boot has ended.
    if (previousFacts && previousFacts.bootId !== bootId && recentlyStarted.length === 0) return undefined;
    const {
      times,
      boots: journalBoots,
      hasEarlierBoot,
      nodeClockAheadMs,
    } = await readRestarts(
      shell,
      recentlyStarted.map(({ id, unit }) => id ?? unit),
      snapshot,
    );

    const actionsSince = async (ms: number) => (await readConsoleActions?.(node.name, ms)) ?? [];
    const series = new Map<string, RestartSeries>();
    for (const [realName, restartTimes] of times) {
      const { unit } = withWatchedAlias(snapshot, { unit: realName });
      const mayRecur = restartTimes.length >= EPISODES_TO_RECUR;
      const consoleActions = mayRecur ? await actionsSince(restartTimes[0] ?? 0) : [];
      const unrequestedTimes = restartTimes.filter(
        (ms) => !consoleActions.some((action) => action.units.includes(unit) && isDuring(ms, action)),
      );
      const seriesTimes = latestSeries(unrequestedTimes);
      const lastTimes = seriesTimes.slice(-EPISODES_TO_RECUR);
      const nodeTimes = lastTimes.map((ms) => ms + nodeClockAheadMs);
      const isRecurring = mayRecur && lastTimes.length === EPISODES_TO_RECUR;
      const restarter = isRecurring
        ? await findRestarter(shell, realName, nodeTimes, clock.now() - (lastTimes[0] ?? 0))
        : undefined;
      if (seriesTimes.length > 0)
        series.set(unit, { ...recurrenceOf(seriesTimes), ...(restarter && { after: restarter }) });
    }

    const previous = { ...previousFacts, boots: previousFacts?.series.get(BOOT_SERIES_KEY) };
    const { boots, bootSeenMs } = await countBoots(snapshot, previous, journalBoots, actionsSince);
    if (boots !== undefined) series.set(BOOT_SERIES_KEY, boots);
    const hasRebooted =
      hasEarlierBoot || previous.hasRebooted === true || (previous.bootId ?? bootId) !== bootId;
    return { bootId, bootSeenMs, series, ...(hasRebooted && { hasRebooted }) };
  },
});
