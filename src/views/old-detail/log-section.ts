/** Renders the last lines of a unit's log, or why there are none. */

import { isFailing } from '../../core/health/unit-verdict.ts';
import type { InstanceState } from '../../core/model/cluster.ts';
import type { NodeName } from '../../core/model/inventory.ts';
import type { LogLine } from '../../core/model/observation.ts';
import type { UnitName } from '../../core/model/topology.ts';
import { type AppState, shown } from '../../store/state.ts';
import {
  clockNotes,
  instanceLog,
  isLinkUp,
  journalOf,
  type LogNote,
  logOf,
  logSkewMs,
  logTime,
  logTone,
} from '../log-words.ts';
import { logTail } from '../old-log-tail.ts';
import { clipLine, field, type Line, spacer, span } from '../paint.ts';
import { clip, wrap } from '../text.ts';
import { paragraph, section } from './page.ts';

const LINES_SHOWN = 8;
const NODE_LINES_SHOWN = 12;
const TIME_COLUMNS = 10;
/** Most rows for one warning or error; other lines have one row. */
const BAD_ROWS = 3;
const WARNING = 4;

const entryLines = (state: AppState, entry: LogLine, columns: number): readonly Line[] => {
  const space = columns - TIME_COLUMNS - 3;
  const rows = entry.priority <= WARNING ? wrap(entry.text, space) : [entry.text];
  // The last row holds the rest of the text, and is cut with a mark.
  const kept = [...rows.slice(0, BAD_ROWS - 1), rows.slice(BAD_ROWS - 1).join(' ')].filter(Boolean);
  return kept.map((text, row) => [
    spacer(2),
    field(row === 0 ? logTime(state, entry) : '', TIME_COLUMNS, 'faint'),
    span(clip(text, space), logTone(entry)),
  ]);
};

/** Why a node's log has no lines. */
export const missingLog = (state: AppState, node: NodeName, columns: number): readonly Line[] => {
  const journal = journalOf(state, node);
  switch (journal?.state) {
    case undefined:
    case 'opening':
      return paragraph('Opening the journal …', columns, 'faint');
    case 'live':
      return paragraph('No lines yet.', columns, 'faint');
    case 'failed':
      return [
        ...paragraph(`No log: ${journal.detail}`, columns, 'degraded'),
        ...(journal.remedy === '' ? [] : paragraph(journal.remedy, columns)),
      ];
    default:
      return journal satisfies never;
  }
};

const logLines = (
  state: AppState,
  node: NodeName,
  log: readonly LogLine[],
  columns: number,
): readonly Line[] => {
  const journal = journalOf(state, node);
  const entries = log.slice(-LINES_SHOWN);
  if (entries.length === 0) return missingLog(state, node, columns);
  return [
    ...clockNotes(node, logSkewMs(state, node)).flatMap((note) => noteLines(note, columns, 2)),
    ...entries.flatMap((entry) => entryLines(state, entry, columns)),
    ...(journal?.state === 'failed'
      ? paragraph(`The log stopped: ${journal.detail}`, columns, 'degraded')
      : []),
  ];
};

/** A log under a title; empty if ssh is down and no lines were received before. */
const titledLog = (
  state: AppState,
  node: NodeName,
  log: readonly LogLine[],
  columns: number,
  title: string,
): readonly Line[] =>
  isLinkUp(state, node) || log.length > 0 ? [...section(title), ...logLines(state, node, log, columns)] : [];

/** The log of one unit under a title; empty if ssh is down and no lines were received before. */
export const unitLog = (
  state: AppState,
  node: NodeName,
  unit: UnitName,
  columns: number,
  title = 'Log',
): readonly Line[] => titledLog(state, node, logOf(state, node, unit), columns, title);

/** The last lines of all services of a node; empty if there are none. */
export const nodeLog = (state: AppState, node: NodeName, columns: number): readonly Line[] => {
  const instances = [...shown(state).cluster.instances.values()].filter((one) => one.node === node);
  const lines = logTail(state, instances, NODE_LINES_SHOWN);
  return lines.length === 0
    ? []
    : [...section('Log'), ...lines.map((line) => clipLine([spacer(1), ...line], columns - 1))];
};

/** The log of an instance, and the logs of its failing first-boot steps. */
export const logSection = (state: AppState, instance: InstanceState, columns: number): readonly Line[] => {
  const { node, service, unit } = instance;
  if (unit === undefined) return [];
  const units = shown(state).facts.units.get(node)?.units ?? [];
  const steps = state.topology.firstBoot.steps.filter((step) => step.service === service);
  const failing = steps.filter((step) => units.some((other) => other.unit === step.unit && isFailing(other)));
  return [
    ...titledLog(state, node, instanceLog(state, instance), columns, 'Log'),
    ...failing.flatMap((step) => unitLog(state, node, step.unit, columns, `Log of ${step.name}`)),
  ];
};
const NOTE_ROWS = 3;

/** A note in at most NOTE_ROWS rows. */
const noteLines = ({ about, words, tone }: LogNote, columns: number, margin: number): readonly Line[] =>
  wrap(words, columns - margin - about.length - 3)
    .slice(0, NOTE_ROWS)
    .map((text, row) => [
      spacer(margin),
      row === 0 ? span(about, 'strong') : spacer(about.length),
      spacer(2),
      span(text, tone),
    ]);
