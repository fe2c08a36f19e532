/** Formats the results of the doctor's checks as text. Pure. */
import { formatLatency } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { tableLines } from '../table-lines.tsx';
import { type CheckResult, type CheckState, countOf, type Section } from './check-result.ts';

const MARKS: Readonly<Record<CheckState, readonly [unicode: string, ascii: string]>> = {
  ok: ['✓', '+'],
  warning: ['!', '!'],
  failed: ['✗', 'X'],
  skipped: ['-', '-'],
};

/** `columns` is the terminal's width. Without it, nothing wraps. */
type TextOptions = { readonly ascii: boolean; readonly columns?: number };

const resultRows = (
  { check, state, message, ms, remedy }: CheckResult,
  ascii: boolean,
): readonly string[][] => [
  [
    `${MARKS[state][ascii ? 1 : 0]} ${check}`,
    ms === undefined ? message : `${message} (${formatLatency(ms)})`,
  ],
  ...(remedy === undefined ? [] : [['', `${ascii ? '->' : '→'} ${remedy}`]]),
];

/** A heading and a line for each finding, with its remedy below. */
export const sectionText = ({ title, findings }: Section, { ascii, columns }: TextOptions): string => {
  const rows = findings.flatMap((finding) => resultRows(finding, ascii));
  return `${[title, ...tableLines(rows, { columns, indent: 2 })].join('\n')}\n`;
};

/** "36 ok, 1 warning, 2 failed". */
export const summaryText = (sections: readonly Section[]): string => {
  const warnings = countOf(sections, 'warning');
  const skipped = countOf(sections, 'skipped');
  const parts = [
    `${countOf(sections, 'ok')} ok`,
    ...(warnings === 0 ? [] : [plural(warnings, 'warning')]),
    `${countOf(sections, 'failed')} failed`,
    ...(skipped === 0 ? [] : [`${skipped} could not be checked`]),
  ];
  return `${parts.join(', ')}\n`;
};
