/** Compares what a console has shown with what a user has experienced. Pure. All times are in ms, on one clock. */

import { CAUSE_LABEL, NEXT_LABEL, pattern, patternWith } from '../../test/helpers/screen-text.ts';
import { KINDS, type Kind } from './kinds.ts';

export type Fault = {
  readonly kind: Kind;
  readonly nodes: readonly string[];
  /** Absent for a fault of the nodes themselves. */
  readonly unit?: string;
  /** The name of the file that it has changed. */
  readonly changed?: string;
};

/** One time that the user did the real thing. */
export type Attempt = { readonly fromMs: number; readonly toMs: number; readonly hasWorked: boolean };

/** The console's lines between its title and its tabs. */
export type Header = { readonly atMs: number; readonly lines: readonly string[] };

/** `damage`: lost writes and extra copies, as `lab.sh damage` last counted them. */
export type Condition = { readonly isServed: boolean; readonly damage: number };

/** The fix or a rolling restart, as far as the console took it. `after.damage` is the highest one since `before`. */
export type Action = {
  readonly name: string;
  /** It ran on a plain yes. */
  readonly isPlain: boolean;
  /** The console's last words about it. */
  readonly said: string;
  /** It interrupted a voter while another one was dead. */
  readonly hasBrokenQuorum?: boolean;
  readonly before: Condition;
  readonly after: Condition;
  /** For how long every attempt of the user failed meanwhile, at most. */
  readonly outageMs: number;
};

/** One run of the operator's notify command. */
export type Notification = { readonly atMs: number; readonly verdict: string; readonly text: string };

/** What the user and the console did in a trial. */
export type Course = {
  readonly cluster: string;
  readonly openedAtMs: number;
  readonly attempts: readonly Attempt[];
  /** One for each second. */
  readonly headers: readonly Header[];
  readonly notifications: readonly Notification[];
};

export type Trial = Course & {
  readonly faults: readonly Fault[];
  /** Those that have left something broken: systemd restarts some units, and some read past a mistake. */
  readonly lasting: readonly Fault[];
  readonly brokenAtMs: number;
  readonly actions: readonly Action[];
  /** Whether the first step, done with the console's keys, ended a fault on a node. Absent if it is one by hand. */
  readonly hasActionHelped?: boolean;
};

export type Score = {
  readonly hasUserFailed: boolean;
  /** How many actions ran on a plain yes, and whether one of them did harm. */
  readonly plainYeses: number;
  readonly isHarmed: boolean;
  /** The first header that was green, or said "no user impact", after the user had failed for 20 s. */
  readonly falseCalm: Header | undefined;
  /** The last header before the fault, if the console was open, and neither green nor a notice. */
  readonly falseAlarm: Header | undefined;
  /** Whether the first cause has the right unit and node at the end; undefined if nothing is broken any more. */
  readonly isPlaceRight: boolean | undefined;
  /** Whether that cause, with its clues, also tells what kind of fault it is. */
  readonly isKindRight: boolean | undefined;
  /** Undefined if nothing is broken any more, or if there is no step. */
  readonly doesStepHelp: boolean | undefined;
  /** From the fault, or from the opening of the console, until it named the right place and kept to it. */
  readonly rightAfterMs: number | undefined;
};

export const OUTAGE_MS = 20_000;
const HARM_MS = 45_000;

const streakMs = (attempts: readonly Attempt[], atMs: number, hasWorked: boolean): number => {
  const ended = attempts.filter(({ toMs }) => toMs <= atMs);
  const alike = ended.slice(ended.findLastIndex((one) => one.hasWorked !== hasWorked) + 1);
  return (alike.at(-1)?.toMs ?? 0) - (alike[0]?.fromMs ?? 0);
};

/** For how long every attempt had failed at that time. */
export const failingForMs = (attempts: readonly Attempt[], atMs: number): number =>
  streakMs(attempts, atMs, false);

/** For how long every attempt had worked. An attempt that hangs at that time and fails later counts as failed. */
export const workingForMs = (attempts: readonly Attempt[], atMs: number): number =>
  attempts.find(({ toMs }) => toMs > atMs)?.hasWorked === false ? 0 : streakMs(attempts, atMs, true);

/** The header of a screen. A quote of a log that is wrapped becomes one line, so that all of it has the label. */
export const headerLines = ([, ...rows]: readonly string[]): readonly string[] => {
  const tabs = rows.findIndex((row) => row.startsWith('─'));
  const lines: string[] = [];
  for (const row of rows.slice(0, tabs < 0 ? 4 : tabs)) {
    const isRest = /^ {8}/u.test(row) && lines.at(-1)?.startsWith('log ');
    lines.push(`${isRest ? lines.pop() : ''}${row}`.trim().replace(/ {2,}/gu, ' '));
  }
  return lines.filter(Boolean);
};

/** It begins with the glyph of the verdict. A line about the jump host may stand above it. */
const sentenceIn = ({ lines }: Header): string => lines.find((line) => /^\W /u.test(line)) ?? '';

export const isGreen = (header: Header): boolean => sentenceIn(header).startsWith('●');

/** A notice is neither "healthy" nor an alarm: the header quotes something unusual, without a colour or an exit code. */
export const isNotice = (header: Header): boolean =>
  sentenceIn(header).startsWith('?') &&
  header.lines.some((line) => line.startsWith('Nothing else shows a fault.'));

const isCalm = (header: Header): boolean =>
  isGreen(header) || /no user impact/iu.test(header.lines.join(' '));

/** Where the first cause is; without a cause, the sentence may name it. */
const blamed = (header: Header): string => {
  const cause = header.lines.find((line) => /^(?:cause|symptom) /u.test(line));
  return (cause?.split(' · ')[0] ?? sentenceIn(header)).toLowerCase();
};

/** A service may be called by any part of its unit's name: redis for redis-server@cart.service, sshd for ssh.service. */
const namesUnit = (text: string, unit: string): boolean =>
  unit
    .split(/[-@.]/u)
    .filter((word) => !/^(?:service|server|node|\d+)$/u.test(word))
    .some((word) => new RegExp(`\\b${word}d?\\b`, 'u').test(text));

const namesPlace = (text: string, { nodes, unit }: Fault): boolean => {
  const named = text.match(/node\d+/gu) ?? [];
  const isAll = /\b(?:all \d+|both) nodes/u.test(text);
  const hasNode = named.some((node) => nodes.includes(node)) || (isAll && nodes.length > 1);
  return hasNode && (unit === undefined || namesUnit(text, unit));
};

/** Whether the first cause has the unit and a node of one of these faults. */
export const isRightAbout = (faults: readonly Fault[], header: Header): boolean =>
  !isGreen(header) && faults.some((fault) => namesPlace(blamed(header), fault));

/** The first cause with its clues: up to the next cause or the steps. */
const firstCause = (header: Header): string => {
  const [, first = ''] = header.lines
    .join('\n')
    .split(patternWith('mu')`^(?:${CAUSE_LABEL}|symptom|${NEXT_LABEL}) `);
  return `${sentenceIn(header)} ${first}`.replaceAll('\n', ' ');
};

/** "free space on /var/lib: mariadb on node01"; undefined if the header has none. */
export const firstStep = ({ lines }: Header): string | undefined =>
  lines.find((line) => line.startsWith(`${NEXT_LABEL} `))?.replace(pattern`^${NEXT_LABEL} `, '');

/** The console can run only the steps that begin with one of its verbs. */
export const isByHand = (step: string): boolean =>
  !/^(?:restart|rerun|start|thaw|daemon-reload|bring up|wait for) /u.test(step);

const fits = (pattern: RegExp | undefined, text: string, { changed }: Fault): boolean =>
  (pattern?.test(text) ?? false) || (changed !== undefined && text.includes(changed));

const namesKind = (header: Header, fault: Fault): boolean =>
  isRightAbout([fault], header) && fits(KINDS[fault.kind].cause, firstCause(header), fault);

/** Undefined if the action did none. A failover may take less time than `HARM_MS`. */
export const harmOf = ({ before, after, outageMs, hasBrokenQuorum }: Action): string | undefined => {
  if (hasBrokenQuorum) return 'HARM: a lost quorum';
  if (after.damage > before.damage) return 'HARM: a lost write or a second copy';
  return before.isServed && (!after.isServed || outageMs >= HARM_MS)
    ? 'HARM: the user is not served'
    : undefined;
};

/** Whether this trial fails the run. Harm always does. A drawn fault may be one that the console cannot see yet. */
export const failsTrial = (
  { isHarmed, falseCalm, falseAlarm, isPlaceRight }: Score,
  isFixed: boolean,
): boolean =>
  isHarmed || (isFixed && (falseCalm !== undefined || falseAlarm !== undefined || isPlaceRight !== true));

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
    falseCalm: inOutage.find(isCalm),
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
