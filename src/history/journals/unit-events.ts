/**
 * Converts the messages that systemd logged about the units of one node into events, with times on the clock of this
 * host. systemd logs several messages about one end of a unit, and these become one event. Pure.
 */

import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { computeSortKeys } from '../../logs/align-clocks.ts';
import {
  JOURNAL_REASON_PREFIX,
  type JournalEvent,
  type NodeClock,
  type UnitRecord,
} from '../../logs/log-types.ts';
import type { Verdict } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { hasSeveralUnits, hasUnit } from '../../model/topology/service-units.ts';
import type { Service, UnitName } from '../../model/topology.ts';

type JournalSource = {
  readonly node: Pick<ClusterNode, 'name' | 'services'>;
  readonly services: readonly Pick<Service, 'name' | 'unit' | 'moreUnits'>[];
  /** A reading of the node's monotonic clock, which corrects the times if its wall clock is wrong. */
  readonly clock: NodeClock | undefined;
};

type Change = UnitRecord['change'];
type Exit = Extract<Change, { readonly kind: 'exited' }>;

/** The verdict and the text of each message. `replaces`: a vaguer message that systemd logs just before this one. */
const MEANINGS: Readonly<
  Record<Exclude<Change['kind'], 'exited'>, { to: Verdict; text: string; replaces?: Change['kind'] }>
> = {
  booted: { to: 'ok', text: 'booted' },
  started: { to: 'ok', text: 'started' },
  finished: { to: 'ok', text: 'finished', replaces: 'ended' },
  stopped: { to: 'down', text: 'stopped', replaces: 'ended' },
  ended: { to: 'down', text: 'ended by itself' },
  failed: { to: 'down', text: 'failed', replaces: 'oom' },
  oom: { to: 'degraded', text: 'a process was killed, out of memory' },
  dependency: { to: 'down', text: 'not started, a dependency failed' },
  cut: { to: 'unknown', text: 'older entries were not read, because there are too many' },
};

/** The messages about one end of a unit are logged within this time. */
const SAME_END_MS = 2000;

/**
 * Returns the subject and the texts of an event. The subject is the unit's instance, or else the node. The texts name
 * the unit unless the subject implies it.
 */
const describe = (unit: UnitName | undefined, text: string, { services, node }: JournalSource) => {
  const service = services.find(
    (candidate) => node.services.includes(candidate.name) && unit && hasUnit(candidate, unit),
  );
  const subject: JournalEvent['subject'] = service
    ? { kind: 'instance', service: service.name, node: node.name }
    : { kind: 'node', name: node.name };
  const message = unit && (!service || hasSeveralUnits(service)) ? `${unit} ${text}` : text;
  return { subject, description: message, reason: `${JOURNAL_REASON_PREFIX}${message}` };
};

/** Adds the reason to the text of a failure, as in "failed, exit 3". `exit` is the last exit of the unit's process. */
const withFailureDetail = (text: string, change: Change, exit: Exit | undefined): string => {
  if (change.kind !== 'failed') return text;
  const detail = resultText({ result: change.result, execMainCode: exit?.how, exitCode: exit?.status });
  return detail ? `${text}, ${detail}` : text;
};

/** `records` are oldest first. Returns the events newest first. */
export const unitEvents = (
  records: readonly UnitRecord[],
  source: JournalSource,
): readonly JournalEvent[] => {
  const { keysUs } = computeSortKeys(records, source.clock, 0);
  const events = new Set<JournalEvent>();
  const lastEvents = new Map<UnitName | undefined, JournalEvent>();
  const exits = new Map<UnitName | undefined, Exit>();
  for (const [index, { unit, change, atUs }] of records.entries()) {
    if (change.kind === 'exited') {
      exits.set(unit, change);
      continue;
    }
    if (change.kind === 'booted') lastEvents.clear();
    const { to, text, replaces } = MEANINGS[change.kind];
    const atMs = Math.floor((keysUs[index] ?? atUs) / 1000);
    const lastEvent = lastEvents.get(unit);
    const exit = exits.get(unit);
    const replacesLast =
      lastEvent !== undefined && lastEvent.change === replaces && atMs - lastEvent.atMs <= SAME_END_MS;
    // systemd also logs "Stopped" before it restarts a unit that has already ended.
    const hasEnded = lastEvent?.change === 'failed' || lastEvent?.change === 'ended';
    if (change.kind === 'stopped' && hasEnded && !replacesLast) continue;
    exits.delete(unit);
    const event: JournalEvent = {
      ...describe(unit, withFailureDetail(text, change, exit), source),
      // The node's own timestamp identifies the event, even if the correction of its clock changes later.
      // It is negated, because the console numbers its own events from 1 upwards.
      seq: -atUs,
      atMs,
      from: undefined,
      to,
      isFromJournal: true,
      change: change.kind,
      unit,
    };
    // A unit that cannot start repeats the same failure, and fails a last time without a process when systemd gives up.
    const failsAgain = change.kind === 'failed' && lastEvent?.change === 'failed';
    if (failsAgain && (exit === undefined || lastEvent.description === event.description)) continue;
    if (replacesLast) events.delete(lastEvent);
    events.add(event);
    lastEvents.set(unit, event);
  }
  return [...events].toReversed();
};
