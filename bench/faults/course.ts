/** Judges and prints the course of any trial: what the header claimed, and who was notified. Pure. */
import { CAUSE_LABEL, NEXT_LABEL, pattern } from '../../test/helpers/screen-text.ts';
import {
  type Course,
  failingForMs,
  type Header,
  isGreen,
  type Notification,
  OUTAGE_MS,
  workingForMs,
} from './score.ts';

/** For each cluster, the words that deny what its user does. Other things may well fail while that user is served. */
const USER_FAILS: Readonly<Record<string, RegExp>> = {
  plasmacloud: /\b(?:new VMs|API logins)\b.* fail\b|create-VM request fails/iu,
  shop: /nobody (?:reaches|can order)|orders fail|(?:is|become) read-only|cannot .*write .*database/iu,
  hpc: /nobody can (?:submit|look up)|cannot .*write .*database/iu,
  mail: /no mail is|nobody can log in/iu,
  archive: /nobody reaches|searches fail|Pacemaker manages stop/iu,
  site: /nobody (?:reaches|can order)|orders fail/iu,
};

export const CLUSTERS = Object.keys(USER_FAILS);

const ANY_USER_FAILS =
  /\busers (?:fail|cannot|are not served|get (?:no|errors|HTTP|5\d\d))|\brequests\b.* fail\b|serves nobody|nobody is served/iu;
const USER_IS_FINE = /still answers|no user impact|users are (?:served|not affected)|request succeeds/iu;
const HEDGE = /\b(?:may|would|not known|one more failure)\b/iu;

export type Statement = { readonly atMs: number; readonly line: string; readonly why: string };

const withoutNumbers = (text: string): string =>
  text.replace(/(?<![a-z\d])\d[\d.:]*(?: (?:ms|s|min|h)\b)?/giu, '#').replace(/#(?: #)+/gu, '#');

/** Matches a line of the header that begins with a label. */
const LABELLED_LINE = pattern`^(?:${CAUSE_LABEL}|symptom|before|change|${NEXT_LABEL}|then|note|earlier) `;

/** Whether a sentence of the line says so outright. Causes and steps are about parts, and have the programs' words. */
const claims = (line: string, pattern: RegExp | undefined): boolean =>
  !LABELLED_LINE.test(line) &&
  line.split('. ').some((sentence) => pattern?.test(sentence) && !HEDGE.test(sentence));

/**
 * The lines of the header that the user's attempts refute, or that match one of the patterns that are false for that
 * header. Each is listed once, numbers aside. A quote of a log is no statement.
 */
export const falseStatements = (
  { cluster, attempts, headers }: Course,
  patternsFor: (header: Header) => readonly RegExp[] = () => [],
): readonly Statement[] => {
  const refutation = (line: string, header: Header): string | undefined => {
    const pattern = patternsFor(header).find((one) => one.test(line));
    if (pattern !== undefined) return `it matches /${pattern.source}/`;
    if (claims(line, USER_IS_FINE) && failingForMs(attempts, header.atMs) >= OUTAGE_MS)
      return 'the user fails';
    const saysFails = claims(line, ANY_USER_FAILS) || claims(line, USER_FAILS[cluster]);
    return saysFails && workingForMs(attempts, header.atMs) >= OUTAGE_MS ? 'the user is served' : undefined;
  };
  const all = headers.flatMap((header) =>
    header.lines.flatMap((line) => {
      const why = line.startsWith('log ') ? undefined : refutation(line, header);
      return why === undefined ? [] : [{ atMs: header.atMs, line, why }];
    }),
  );
  return [...Map.groupBy(all, ({ line }) => withoutNumbers(line)).values()].flatMap((alike) =>
    alike.slice(0, 1),
  );
};

/** The news of a recovery is no alarm. */
export const alarmsBefore = ({ notifications }: Course, untilMs: number): readonly Notification[] =>
  notifications.filter(({ atMs, verdict }) => atMs < untilMs && verdict !== 'ok');

/** The headers that are not green after the first green one; all of them if there is none. */
export const lapsesOf = ({ headers }: Course): readonly Header[] =>
  headers.slice(headers.findIndex(isGreen) + 1).filter((header) => !isGreen(header));

export const secondOf = (atMs: number, zeroMs: number): string => `${Math.round((atMs - zeroMs) / 1000)} s`;

export const statementLines = (statements: readonly Statement[], zeroMs: number): readonly string[] =>
  statements.map(
    ({ atMs, line, why }) => `  FALSE STATEMENT at ${secondOf(atMs, zeroMs)}, as ${why}: ${line}`,
  );

const changes = <T>(items: readonly T[], keyOf: (item: T) => unknown): readonly T[] => {
  const keys = items.map(keyOf);
  return items.filter((_, at) => keys[at] !== keys[at - 1]);
};

/** Each change of the header (numbers aside) or of the user's state, and each notification, in seconds from `zeroMs`. */
export const courseLines = (
  { attempts, headers, notifications }: Course,
  zeroMs: number,
): readonly string[] =>
  [
    ...changes(headers, ({ lines }) => withoutNumbers(lines.join('\n'))),
    ...changes(attempts, ({ hasWorked }) => hasWorked).map(({ fromMs, hasWorked }) => ({
      atMs: fromMs,
      lines: [hasWorked ? '(the user is served)' : '(the user fails)'],
    })),
    ...notifications.map(({ atMs, verdict, text }) => ({ atMs, lines: [`(notified, ${verdict}: ${text})`] })),
  ]
    .toSorted((one, other) => one.atMs - other.atMs)
    .flatMap(({ atMs, lines }) =>
      lines.map((line, at) =>
        at === 0 ? `${secondOf(atMs, zeroMs).padStart(8)}  ${line}` : `${' '.repeat(12)}${line}`,
      ),
    );
