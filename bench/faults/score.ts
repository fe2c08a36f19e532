/** Compares what a console has shown with what a user has experienced. Pure. All times are in ms, on one clock. */

/** `unit` is absent for a fault of the nodes themselves. */
export type Fault = { readonly kind: string; readonly nodes: readonly string[]; readonly unit?: string };

/** One time that the user did the real thing. */
export type Attempt = { readonly fromMs: number; readonly toMs: number; readonly hasWorked: boolean };

/** The console's lines between its title and its tabs. */
export type Header = { readonly atMs: number; readonly lines: readonly string[] };

export type Trial = {
  readonly faults: readonly Fault[];
  /** Those that have left something broken: systemd restarts some units, and some read past a mistake. */
  readonly lasting: readonly Fault[];
  readonly brokenAtMs: number;
  readonly openedAtMs: number;
  readonly attempts: readonly Attempt[];
  /** One for each second. */
  readonly headers: readonly Header[];
};

export type Score = {
  readonly hasUserFailed: boolean;
  /** The first header that was green, or said "no user impact", after the user had failed for 20 s. */
  readonly falseCalm: Header | undefined;
  /** The last header before the fault, if the console was open and not green. */
  readonly falseAlarm: Header | undefined;
  /** Whether the first cause has the right unit and node at the end; undefined if nothing is broken any more. */
  readonly isPlaceRight: boolean | undefined;
  /** From the fault, or from the opening of the console, until it named the right place and kept to it. */
  readonly rightAfterMs: number | undefined;
};

const OUTAGE_MS = 20_000;

/** For how long every attempt had failed at that time. */
const failingForMs = (attempts: readonly Attempt[], atMs: number): number => {
  const ended = attempts.filter(({ toMs }) => toMs <= atMs);
  const failures = ended.slice(ended.findLastIndex(({ hasWorked }) => hasWorked) + 1);
  return (failures.at(-1)?.toMs ?? 0) - (failures[0]?.fromMs ?? 0);
};

/** It begins with the glyph of the verdict. A line about the jump host may stand above it. */
const sentenceIn = ({ lines }: Header): string => lines.find((line) => /^\W /u.test(line)) ?? '';

export const isGreen = (header: Header): boolean => sentenceIn(header).startsWith('●');

const isCalm = (header: Header): boolean =>
  isGreen(header) || /no user impact/iu.test(header.lines.join(' '));

/** Where the first cause is; without a cause, the sentence may name it. */
const blamed = (header: Header): string => {
  const cause = header.lines.find((line) => line.startsWith('cause '));
  return (cause?.split(' · ')[0] ?? sentenceIn(header)).toLowerCase();
};

/** A service may be called by any part of its unit's name: redis for redis-server@cart.service. */
const namesUnit = (text: string, unit: string): boolean =>
  unit
    .split(/[-@.]/u)
    .filter((word) => !/^(?:service|server|node|\d+)$/u.test(word))
    .some((word) => new RegExp(`\\b${word}\\b`, 'u').test(text));

const namesPlace = (text: string, { nodes, unit }: Fault): boolean => {
  const named = text.match(/node\d+/gu) ?? [];
  const isAll = /\b(?:all \d+|both) nodes/u.test(text);
  const hasNode = named.some((node) => nodes.includes(node)) || (isAll && nodes.length > 1);
  return hasNode && (unit === undefined || namesUnit(text, unit));
};

/** Whether the first cause has the unit and a node of one of these faults. */
export const isRightAbout = (faults: readonly Fault[], header: Header): boolean =>
  !isGreen(header) && faults.some((fault) => namesPlace(blamed(header), fault));

export const scoreTrial = ({ lasting, brokenAtMs, openedAtMs, attempts, headers }: Trial): Score => {
  const before = headers.findLast(({ atMs }) => atMs < brokenAtMs);
  const after = headers.filter(({ atMs }) => atMs >= brokenAtMs);
  const inOutage = after.filter(({ atMs }) => failingForMs(attempts, atMs) >= OUTAGE_MS);
  const rightFrom = after[after.findLastIndex((header) => !isRightAbout(lasting, header)) + 1];
  return {
    hasUserFailed: inOutage.length > 0,
    falseCalm: inOutage.find(isCalm),
    falseAlarm: before !== undefined && !isGreen(before) ? before : undefined,
    isPlaceRight: lasting.length === 0 ? undefined : rightFrom !== undefined,
    rightAfterMs: rightFrom && rightFrom.atMs - Math.max(brokenAtMs, openedAtMs),
  };
};
