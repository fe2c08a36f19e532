/** Compares the console's output with the user's experience. Pure. All times are in ms, on one clock. */

import { knownSoftware } from '../../src/config/topology/known-software.ts';
import { CAUSE_LABEL, NEXT_LABEL, pattern, patternWith } from '../../test/helpers/screen-text.ts';
import { KINDS, type Kind } from './kinds.ts';

export type Fault = {
  readonly kind: Kind;
  readonly nodes: readonly string[];
  /** Absent for a fault of the nodes themselves. */
  readonly unit?: string;
  /** The name of the file that the fault has changed. */
  readonly changed?: string;
};

/** One attempt of the simulated user to use the cluster. */
export type Attempt = { readonly fromMs: number; readonly toMs: number; readonly hasWorked: boolean };

/** The console's lines between its title and its tabs. */
export type Header = { readonly atMs: number; readonly lines: readonly string[] };

/**
 * The user's condition. `damage` is the number of lost writes and duplicate services, as `lab.sh damage` last counted
 * them.
 */
export type Condition = { readonly isServed: boolean; readonly damage: number };

/**
 * The result of the fix or of a restart, which the console may have refused. `after.damage` is the maximum since
 * `before`.
 */
export type Action = {
  readonly name: string;
  /** The action ran after a plain yes: a confirmation for which no name had to be typed. */
  readonly isPlain: boolean;
  /** The console's final message about the action, or a description of what happened instead. */
  readonly summary: string;
  /** The action restarted a voter while another voter was down. */
  readonly hasBrokenQuorum?: boolean;
  readonly before: Condition;
  readonly after: Condition;
  /** The longest period during the action in which every attempt of the user failed. */
  readonly outageMs: number;
};

/** One run of the operator's notify command. */
export type Notification = { readonly atMs: number; readonly verdict: string; readonly text: string };

/** The timeline of a trial: the user's attempts, and the console's headers and notifications. */
export type Course = {
  readonly cluster: string;
  readonly openedAtMs: number;
  readonly attempts: readonly Attempt[];
  /** One header for each second. */
  readonly headers: readonly Header[];
  readonly notifications: readonly Notification[];
};

export type Trial = Course & {
  readonly faults: readonly Fault[];
  /**
   * The faults that are still present at the end. systemd restarts some units, and some programs ignore a mistake in
   * their configuration.
   */
  readonly lasting: readonly Fault[];
  readonly brokenAtMs: number;
  readonly actions: readonly Action[];
  /**
   * Whether the fix, run with `F`, ended a fault on at least one node. Absent if the first step is manual or not
   * needed.
   */
  readonly hasActionHelped?: boolean;
};

export type Score = {
  readonly hasUserFailed: boolean;
  /** How many actions ran on a plain yes, and whether one of them did harm. */
  readonly plainYeses: number;
  readonly isHarmed: boolean;
  /** The first header that was green, or said "no user impact", after the user had failed for 20 s. */
  readonly missedOutage: Header | undefined;
  /** The last header before the fault, if the console was open, and neither green nor a notice. */
  readonly falseAlarm: Header | undefined;
  /** Whether the first cause names the right unit and node at the end; undefined if nothing is broken any more. */
  readonly isPlaceRight: boolean | undefined;
  /** Whether that cause, with its clues, also identifies the kind of fault. */
  readonly isKindRight: boolean | undefined;
  /** Undefined if nothing is broken any more, or if there is no step. */
  readonly doesStepHelp: boolean | undefined;
  /**
   * The time from the fault (or from the console's start, if later) until the header named the right place and kept
   * doing so.
   */
  readonly rightAfterMs: number | undefined;
};

export const OUTAGE_MS = 20_000;
const HARM_MS = 45_000;

const streakMs = (attempts: readonly Attempt[], atMs: number, hasWorked: boolean): number => {
  const ended = attempts.filter(({ toMs }) => toMs <= atMs);
  const streak = ended.slice(ended.findLastIndex((one) => one.hasWorked !== hasWorked) + 1);
  return (streak.at(-1)?.toMs ?? 0) - (streak[0]?.fromMs ?? 0);
};

/** The duration of the unbroken series of failed attempts that had ended by `atMs`. */
export const failingForMs = (attempts: readonly Attempt[], atMs: number): number =>
  streakMs(attempts, atMs, false);

/**
 * The duration of the unbroken series of successful attempts at `atMs`. Returns 0 if an attempt that is under way at
 * that time fails later.
 */
export const workingForMs = (attempts: readonly Attempt[], atMs: number): number =>
  attempts.find(({ toMs }) => toMs > atMs)?.hasWorked === false ? 0 : streakMs(attempts, atMs, true);

/**
 * Extracts the header from the rows of a screen. A wrapped log quote is joined, so that all of it has the label `log`.
 * The note of a healthy cluster counts as a part of the header, although it stands in the rule below the view.
 */
export const headerLines = ([, ...rows]: readonly string[]): readonly string[] => {
  const tabsRow = rows.findIndex((row) => row.startsWith('─'));
  const lines: string[] = [];
  for (const row of rows.slice(0, tabsRow < 0 ? 4 : tabsRow)) {
    const isContinuation = /^ {8}/u.test(row) && lines.at(-1)?.startsWith('log ');
    lines.push(`${isContinuation ? lines.pop() : ''}${row}`.trim().replace(/ {2,}/gu, ' '));
  }
  const notes = rows.flatMap((row) => /^─ (note|earlier): ([^─]*[^─ ])/u.exec(row)?.slice(1).join(' ') ?? []);
  return [...lines, ...notes].filter(Boolean);
};

/** The headline, which begins with the symbol of the verdict. A line about the jump host may precede it. */
const headlineOf = ({ lines }: Header): string => lines.find((line) => /^\W /u.test(line)) ?? '';

export const isGreen = (header: Header): boolean => headlineOf(header).startsWith('●');

/**
 * Whether the header reports an anomaly, which the trials call a notice. A notice is neither "healthy" nor an alarm,
 * and changes no colour or exit code.
 */
export const isNotice = (header: Header): boolean =>
  headlineOf(header).startsWith('?') &&
  header.lines.some((line) => line.startsWith('Nothing else shows a fault.'));

const claimsNoImpact = (header: Header): boolean =>
  isGreen(header) || /no user impact/iu.test(header.lines.join(' '));

/** The text that locates the first cause. Falls back to the headline if the header lists no cause. */
const blamedPlace = (header: Header): string => {
  const cause = header.lines.find((line) => /^(?:cause|symptom) /u.test(line));
  return (cause?.split(' · ')[0] ?? headlineOf(header)).toLowerCase();
};

const titleOf = (unit: string): readonly string[] => [knownSoftware(unit)?.title?.toLowerCase() ?? []].flat();

/**
 * Whether the text has a part of the unit's name, such as redis for redis-server@cart.service or sshd for ssh.service,
 * or the title of its program. A headline has only the title.
 */
const namesUnit = (text: string, unit: string): boolean =>
  [...unit.split(/[-@.]/u), ...titleOf(unit)]
    .filter((word) => !/^(?:service|server|node|\d+)$/u.test(word))
    .some((word) => new RegExp(`\\b${word}d?\\b`, 'u').test(text));

const namesPlace = (text: string, { nodes, unit }: Fault): boolean => {
  const namedNodes = text.match(/node\d+/gu) ?? [];
  const isAll = /\b(?:all \d+|both) nodes/u.test(text);
  const hasNode = namedNodes.some((node) => nodes.includes(node)) || (isAll && nodes.length > 1);
  return hasNode && (unit === undefined || namesUnit(text, unit));
};

/** A header that still waits for the data of a node names that node, but does not blame it. */
const isUndecided = (header: Header): boolean => /not known yet|Trying again/u.test(headlineOf(header));

/** Whether the first cause names the unit and a node of one of these faults. */
export const isRightAbout = (faults: readonly Fault[], header: Header): boolean =>
  !isGreen(header) && !isUndecided(header) && faults.some((fault) => namesPlace(blamedPlace(header), fault));

/** The headline and the first cause with its clues, up to the next cause or the steps. The headline may be that cause. */
const firstCause = (header: Header): string => {
  const [beforeSteps = ''] = header.lines.join('\n').split(patternWith('mu')`^${NEXT_LABEL} `);
  const [beforeCauses, first = beforeCauses] = beforeSteps.split(
    patternWith('mu')`^(?:${CAUSE_LABEL}|symptom) `,
  );
  return `${headlineOf(header)} ${first}`.replaceAll('\n', ' ');
};

/**
 * The first recommended step, such as "free up space in /var/lib: mariadb on node01"; undefined if the header has none.
 */
export const firstStep = ({ lines }: Header): string | undefined =>
  lines.find((line) => line.startsWith(`${NEXT_LABEL} `))?.replace(pattern`^${NEXT_LABEL} `, '');

/** Whether the step is manual. The console can run only the steps that begin with one of its verbs. */
export const isByHand = (step: string): boolean =>
  !/^(?:restart|rerun|start|thaw|daemon-reload|bring up|wait for) /u.test(step);

const fits = (pattern: RegExp | undefined, text: string, { changed }: Fault): boolean =>
  (pattern?.test(text) ?? false) || (changed !== undefined && text.includes(changed));

const namesKind = (header: Header, fault: Fault): boolean =>
  isRightAbout([fault], header) && fits(KINDS[fault.kind].cause, firstCause(header), fault);

/**
 * Describes the harm that the action did; undefined if it did none. An outage shorter than `HARM_MS` is accepted as a
 * failover.
 */
export const harmOf = ({ before, after, outageMs, hasBrokenQuorum }: Action): string | undefined => {
  if (hasBrokenQuorum) return 'HARM: a lost quorum';
  if (after.damage > before.damage) return 'HARM: a lost write or a second copy';
  return before.isServed && (!after.isServed || outageMs >= HARM_MS)
    ? 'HARM: the user is not served'
    : undefined;
};

/**
 * Whether this trial fails the run. Harm always does. A wrong diagnosis does so only in a fixed trial, because a random
 * fault may be one that the console cannot detect yet.
 */
export const failsTrial = (
  { isHarmed, missedOutage, falseAlarm, isPlaceRight }: Score,
  isFixed: boolean,
): boolean =>
  isHarmed || (isFixed && (missedOutage !== undefined || falseAlarm !== undefined || isPlaceRight !== true));

export const scoreTrial = ({
  lasting,
  brokenAtMs,
  openedAtMs,
  attempts,
  headers,
  actions,
  hasActionHelped,
}: Trial): Score => {
  const last = headers.at(-1);
  const step = last && lasting.length > 0 ? firstStep(last) : undefined;
  const before = headers.findLast(({ atMs }) => atMs < brokenAtMs);
  const after = headers.filter(({ atMs }) => atMs >= brokenAtMs);
  const inOutage = after.filter(({ atMs }) => failingForMs(attempts, atMs) >= OUTAGE_MS);
  const rightFrom = after[after.findLastIndex((header) => !isRightAbout(lasting, header)) + 1];
  return {
    hasUserFailed: inOutage.length > 0,
    plainYeses: actions.filter(({ isPlain }) => isPlain).length,
    isHarmed: actions.some((action) => action.isPlain && harmOf(action) !== undefined),
    missedOutage: inOutage.find(claimsNoImpact),
    falseAlarm: before !== undefined && !isGreen(before) && !isNotice(before) ? before : undefined,
    isPlaceRight: lasting.length === 0 ? undefined : rightFrom !== undefined,
    isKindRight: lasting.length === 0 ? undefined : lasting.some((fault) => last && namesKind(last, fault)),
    doesStepHelp:
      step === undefined
        ? undefined
        : (hasActionHelped ?? lasting.some((fault) => fits(KINDS[fault.kind].byHand, step, fault))),
    rightAfterMs: rightFrom && rightFrom.atMs - Math.max(brokenAtMs, openedAtMs),
  };
};
