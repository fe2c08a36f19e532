/**
 * Compares a restarted or reloaded unit with its state before the command: its listening ports, the errors in its log
 * and its worker processes. Health checks ask only some ports, and a program may pass them while all its work fails.
 */

import { pause } from '../../lib/pause.ts';
import { bestErrorMessage } from '../../logs/deciding-line.ts';
import { isAboutRequest, isError, isErrorText, reportsFailure } from '../../logs/error-line.ts';
import { templateOf } from '../../logs/new-lines.ts';
import { type LogRecord, recordsOf } from '../../logs/records.ts';
import type { Plan, Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Socket } from '../../model/diagnostics.ts';
import { unitOn } from '../../model/lookup.ts';
import type { LogLine } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import type { Link } from '../../observe/ssh/types.ts';
import type { Inspection } from '../../observe/systemd/inspect.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { withClients } from './clients.ts';
import { ABANDONED, type ActionEnd } from './goal.ts';
import { withRequests } from './requests.ts';

/** Ports from this number on are assigned by the kernel, and differ at each start. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** The pause between two inspections. Errors that belong to a normal start have ended after this time. */
const SETTLE_MS = 5000;
const QUOTE_CHARS = 120;
const COMPARED: readonly Verb[] = ['restart', 'rerun', 'reload'];

/** Returns the sockets of `units` that no longer listen. A socket whose owner is not known counts too. */
const lostSockets = (
  units: readonly UnitName[],
  before: readonly Socket[],
  after: readonly Socket[],
): readonly Socket[] =>
  before.filter(
    ({ unit, protocol, address, port }) =>
      (unit === undefined || units.includes(unit)) &&
      port < FIRST_EPHEMERAL_PORT &&
      !after.some(
        (one) => one.protocol === protocol && one.port === port && (one.address ?? address) === address,
      ),
  );

const socketText = ({ protocol, address, port }: Socket): string =>
  `${address === undefined ? 'port ' : `${address}:`}${port}${protocol === 'udp' ? '/udp' : ''}`;

/** The templates of the records in these lines, which are newest first. */
const templatesOf = (lines: readonly LogLine[] = []): ReadonlySet<string> =>
  new Set(recordsOf(lines.toReversed()).map(({ text }) => templateOf(text)));

/** Returns the errors of `after` that resemble no record of `before`, oldest first. Both lists are newest first. */
const newErrors = (before: readonly LogLine[], after: readonly LogLine[]): readonly LogRecord[] => {
  const knownTemplates = templatesOf(before);
  const sinceMs = before[0]?.atMs ?? 0;
  return recordsOf(after.toReversed()).filter(
    (record) =>
      record.from === 'unit' &&
      record.atMs > sinceMs &&
      isError(record) &&
      !knownTemplates.has(templateOf(record.text)),
  );
};

/**
 * Describes what has become worse between the inspections `before` and `now`; undefined if nothing has. A new error is
 * settled, which means that it needs no further inspection, once it was logged again after the `earlier` inspection.
 * Pure.
 */
export const regressionOf = (
  units: readonly UnitName[],
  before: Inspection,
  earlier: Inspection | undefined,
  now: Inspection,
): { readonly message: string; readonly isSettled: boolean } | undefined => {
  const lost = lostSockets(units, before.sockets ?? [], now.sockets ?? before.sockets ?? []);
  if (lost.length > 0) {
    const ports = sentenceList([...new Set(lost.map(socketText))].slice(0, 3));
    return { message: `it no longer listens on ${ports}`, isSettled: false };
  }
  const errors = newErrors(before.lines ?? now.lines ?? [], now.lines ?? []);
  const earlierTemplates = templatesOf(earlier?.lines);
  const earlierAtMs = earlier?.lines?.[0]?.atMs ?? 0;
  const lasting = errors.filter(
    ({ text, atMs }) => atMs > earlierAtMs && (!earlier || earlierTemplates.has(templateOf(text))),
  );
  const line = bestErrorMessage(lasting);
  return line === undefined
    ? undefined
    : {
        message: `it keeps logging a new error: ${sanitiseLine(line, QUOTE_CHARS)}`,
        isSettled: earlier !== undefined,
      };
};

/** Whether a program's status text or log line reports an error about a reload or its configuration. */
export const reportsFailedReload = (text = ''): boolean => /reload|config/iu.test(text) && isErrorText(text);

/** Returns the pid and arguments of each child that runs the main process's program and is not shutting down. */
const workersOf = (mainPid: number, { processes }: Inspection): readonly [number, string][] => {
  const [program] = processes?.get(mainPid)?.split(' ', 1) ?? [];
  return [...(processes ?? [])].filter(
    ([pid, args]) => pid !== mainPid && args.split(' ', 1)[0] === program && !args.includes('shutting down'),
  );
};

/**
 * Returns the result that the workers or the log prove for a reload; undefined if they prove nothing. Pools start
 * workers on demand, so the old workers must be gone too, unless a new one names their pids, as with HAProxy's `-sf`.
 */
const reloadEvidence = (mainPid: number, before: Inspection, now: Inspection): ActionEnd | undefined => {
  const [old, workers] = [new Map(workersOf(mainPid, before)), workersOf(mainPid, now)];
  const added = workers.flatMap(([pid, args]) => (old.has(pid) ? [] : args));
  const newArguments = new Set(added.join(' ').split(' '));
  const isReplaced = workers.every(([pid]) => !old.has(pid) || newArguments.has(`${pid}`));
  if (old.size > 0 && added.length > 0 && isReplaced)
    return { outcome: 'succeeded', message: 'reloaded: it has new workers, and is healthy' };
  const errors = newErrors(before.lines ?? now.lines ?? [], now.lines ?? []);
  const message = bestErrorMessage(
    errors.filter((one) => reportsFailure(one) && !isAboutRequest(one.text) && reportsFailedReload(one.text)),
  );
  if (message === undefined) return undefined;
  return { outcome: 'failed', message: `logged after the reload: ${sanitiseLine(message, 200)}` };
};

/** Counts the quorum leaders among the instances that the plan restarts. */
const leaderships = ({ instances }: Cluster, { target, units, takesAlong }: Plan): number =>
  [...instances.values()].filter(
    ({ node, raft, unit }) =>
      node === target.node && raft === 'leader' && [...units, ...takesAlong].includes(unit?.unit ?? ''),
  ).length;

/** Inspects the units again, and turns a provisional success into the final result. Never rejects. */
export type Comparison = (success: ActionEnd, onProgress: (message: string) => void) => Promise<ActionEnd>;

/**
 * Inspects the running units of a restart or a reload before its command. Resolves with undefined if there is nothing
 * to compare.
 */
export const beginComparison = async (
  options: RunnerOptions,
  plan: Plan,
  link: Link,
  signal: AbortSignal,
): Promise<Comparison | undefined> => {
  const { inspect, clock } = options;
  const units = [...plan.units, ...plan.takesAlong].flatMap((name) => {
    const unit = unitOn(options.cluster(), plan.target.node, name);
    return isUp(unit) ? (unit?.id ?? name) : [];
  });
  if (inspect === undefined || units.length === 0 || !COMPARED.includes(plan.verb)) return undefined;
  const leadershipsBefore = leaderships(options.cluster(), plan);
  const isReload = plan.verb === 'reload';
  const mainPid = (isReload && unitOn(options.cluster(), plan.target.node, plan.unit)?.mainPid) || 0;
  const first = await inspect(link, units, { signal, mainPid });
  const compare: Comparison = async (success, onProgress) => {
    // A program may open its last port well after its health check passes.
    const untilMs = clock.served() + Math.max(2 * SETTLE_MS, 2 * plan.expectedMs);
    for (let earlier: Inspection | undefined; ; await pause(SETTLE_MS, signal)) {
      const now = await inspect(link, units, { signal, mainPid });
      if (signal.aborted) return ABANDONED;
      // Some programs, such as ZooKeeper, have a port that only their leader opens.
      const hasSteppedDown = leaderships(options.cluster(), plan) < leadershipsBefore;
      const before = hasSteppedDown ? { ...first, sockets: undefined } : first;
      const regression = regressionOf(units, before, earlier, now);
      const end = (isReload && reloadEvidence(mainPid, first, now)) || success;
      if (end.outcome === 'failed') return end;
      const isLate = clock.served() >= untilMs;
      // A large configuration takes a while to load.
      const awaitsWorkers = end.outcome === 'unverified' && workersOf(mainPid, first).length > 0;
      if (regression === undefined && (!awaitsWorkers || isLate)) {
        const message = `${end.message}${awaitsWorkers ? '; no change of its workers was seen' : ''}`;
        const notCompared = [
          ...(before.sockets && now.sockets ? [] : ['ports']),
          ...(before.lines && now.lines ? [] : ['log']),
        ];
        return {
          ...end,
          message:
            notCompared.length === 0 ? message : `${message}; ${sentenceList(notCompared)} not compared`,
        };
      }
      if (regression !== undefined && (regression.isSettled || isLate))
        return { outcome: 'not-healthy', message: `${verbs[plan.verb].did}, but ${regression.message}` };
      onProgress(`healthy, comparing its ${regression ? 'ports and its log' : 'workers'} with those before`);
      earlier = now;
    }
  };
  const judgeByRequests = withRequests(options, signal);
  const judgeByClients = withClients(options, plan, signal);
  return async (success, onProgress) => {
    const compared = await compare(success, onProgress);
    return judgeByClients(await judgeByRequests(compared, onProgress), onProgress);
  };
};
