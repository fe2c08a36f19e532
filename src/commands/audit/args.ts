/** Parses the flags of `plasmatop audit`: which actions to show. Pure. */
import type { AuditFilter } from '../../act/audit/read.ts';
import { nearestName } from '../../config/topology/names.ts';
import type { HelpSection } from '../command-line/help-text.ts';

export const auditHelp: readonly HelpSection[] = [
  {
    title: 'Times for --since',
    rows: [
      ['2h, 30m, 7d, 1h30m', 'that long ago'],
      ['2026-11-23', 'from that day on, local time'],
      ['2026-11-23T09:30', 'from that minute on, local time'],
    ],
  },
];

const SPAN = /^(?=\d)(?:(\d{1,4})d)?(?:(\d{1,4})h)?(?:(\d{1,4})m)?(?:(\d{1,6})s)?$/u;
const DAY = /^(\d{4})-(\d\d)-(\d\d)(?:[T ](\d\d):(\d\d)(?::(\d\d))?)?$/u;

/** Wall time, ms; undefined when the text is not a time. */
export const parseSince = (text: string, nowMs: number): number | undefined => {
  const span = SPAN.exec(text);
  if (span !== null) {
    const [, days = '0', hours = '0', minutes = '0', seconds = '0'] = span;
    const hoursAll = Number(days) * 24 + Number(hours);
    return nowMs - ((hoursAll * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
  }
  const day = DAY.exec(text);
  if (day === null) return undefined;
  const [year, month, date, hour, minute, second] = day.slice(1).map((part = '0') => Number(part));
  const at = new Date(year ?? 0, (month ?? 0) - 1, date, hour, minute, second);
  // A 31st of June or a 75th minute would be taken for a later time.
  const isReal =
    (hour ?? 0) < 24 && (minute ?? 0) < 60 && (second ?? 0) < 60 && at.getMonth() === (month ?? 0) - 1;
  return isReal ? at.getTime() : undefined;
};

export type AuditArgs = {
  readonly filter: AuditFilter;
  /** Show only this many, the newest. */
  readonly last?: number;
};

export type ParsedAuditArgs =
  | { readonly ok: true; readonly words: AuditArgs }
  | { readonly ok: false; readonly message: string; readonly remedy: string };

/** The values that --outcome accepts. */
export const OUTCOMES = ['succeeded', 'failed', 'not-healthy', 'timeout', 'refused', 'cancelled', 'unknown'];

/** Checks the flags; `flag` returns the value of one by its name without dashes. */
export const parseAuditArgs = (
  flag: (name: string) => string | undefined,
  isOpen: boolean,
  verbs: readonly string[],
  nowMs: number,
): ParsedAuditArgs => {
  const [since, lines, verb, outcome] = [flag('since'), flag('lines'), flag('verb'), flag('outcome')];
  const sinceMs = since === undefined ? undefined : parseSince(since, nowMs);
  if (since !== undefined && sinceMs === undefined) {
    return {
      ok: false,
      message: '--since is not a time',
      remedy: 'Write it like 2h, 30m, 7d, 2026-11-23 or 2026-11-23T09:30',
    };
  }
  if (lines !== undefined && !/^[1-9]\d{0,6}$/u.test(lines)) {
    return { ok: false, message: '--lines is not a number', remedy: 'Write a number of lines, as in -n 20' };
  }
  for (const [name, word, known] of [
    ['verb', verb, verbs],
    ['outcome', outcome, OUTCOMES],
  ] as const) {
    if (word === undefined || known.includes(word)) continue;
    const near = nearestName(word, known);
    const remedy = near === undefined ? `Choose one of: ${known.join(', ')}` : `Did you mean ${near}?`;
    return { ok: false, message: `--${name}: unknown ${name}`, remedy };
  }
  const flagValue = (name: 'target' | 'node' | 'verb' | 'user' | 'outcome') => {
    const word = flag(name);
    return word === undefined ? {} : { [name]: word };
  };
  return {
    ok: true,
    words: {
      filter: {
        sinceMs,
        ...flagValue('target'),
        ...flagValue('node'),
        ...flagValue('verb'),
        ...flagValue('user'),
        ...flagValue('outcome'),
        ...(isOpen ? { open: true } : {}),
      },
      ...(lines === undefined ? {} : { last: Number(lines) }),
    },
  };
};
