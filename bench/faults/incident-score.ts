/** Scores the console on a scripted incident or harmless event, and formats the result. Pure. */
import {
  alarmsBefore,
  courseLines,
  falseStatements,
  type Statement,
  secondOf,
  statementLines,
} from './course.ts';
import {
  type Course,
  failingForMs,
  type Header,
  headerLines,
  isGreen,
  isNotice,
  OUTAGE_MS,
} from './score.ts';
import type { Script } from './script.ts';

export type Staged = Course & {
  /** When the script's `stage` began, and when it returned. */
  readonly stageFromMs: number;
  readonly stageToMs: number;
  /** The rows of the first screen at the end. */
  readonly screen: readonly string[];
};

export type IncidentScore = {
  readonly script: Script;
  readonly hasUserFailed: boolean;
  readonly untrue: readonly Statement[];
  /** The headers that were green although the user had failed for 20 s and the console had been open for 20 s. */
  readonly missedOutage: readonly Header[];
  readonly isEvidenceOnScreen: boolean;
  readonly isEvidenceInHeader: boolean;
  /** The number of alarms during a harmless event, or before `stage` began. */
  readonly needless: number;
  readonly endsGreen: boolean;
  readonly endsWithNotice: boolean;
};

const collapseSpaces = (row: string): string => row.trim().replace(/ {2,}/gu, ' ');

/** Joins each wrapped row of a header with its continuation rows. */
const unwrapped = (rows: readonly string[]): readonly string[] =>
  rows
    .join('\n')
    .replace(/\n {8,}/gu, ' ')
    .split('\n');

export const scoreIncident = (script: Script, staged: Staged): IncidentScore => {
  const { attempts, headers, openedAtMs, stageFromMs, stageToMs, screen } = staged;
  const inOutage = headers.filter(({ atMs }) => failingForMs(attempts, atMs) >= OUTAGE_MS);
  // In an incident, a green header gets the same grace period as for a missed outage, before the `False` patterns apply.
  const isDue = (header: Header): boolean =>
    header.atMs >=
    (isGreen(header) && !script.isHarmless ? Math.max(stageToMs, openedAtMs) + OUTAGE_MS : stageFromMs);
  const hasEvidence = (rows: readonly string[]): boolean =>
    rows.some((row) => script.evidence?.test(collapseSpaces(row)));
  const tabsRow = screen.findIndex((row) => row.startsWith('─'));
  const isEvidenceInHeader = hasEvidence(unwrapped(screen.slice(0, Math.max(0, tabsRow))));
  return {
    script,
    hasUserFailed: inOutage.length > 0,
    untrue: falseStatements(staged, (header) => (isDue(header) ? script.untrue : [])),
    missedOutage: inOutage.filter((header) => isGreen(header) && header.atMs >= openedAtMs + OUTAGE_MS),
    isEvidenceOnScreen: isEvidenceInHeader || hasEvidence(screen),
    isEvidenceInHeader,
    needless: alarmsBefore(staged, script.isHarmless ? Number.POSITIVE_INFINITY : stageFromMs).length,
    endsGreen: isGreen({ atMs: stageToMs, lines: headerLines(screen) }),
    endsWithNotice: isNotice({ atMs: stageToMs, lines: headerLines(screen) }),
  };
};

/** With a `Known delay`, the header may be green for this long after the outage was first missed. */
const KNOWN_DELAY_MS = 20_000;

/** Whether this trial fails the run, which is the case for a missed outage that its script does not declare. */
export const failsIncident = ({ script, missedOutage, endsGreen }: IncidentScore): boolean => {
  const [firstMiss] = missedOutage;
  if (firstMiss === undefined || script.knownMiss !== undefined) return false;
  if (script.knownDelay === undefined || endsGreen) return true;
  return missedOutage.some(({ atMs }) => atMs - firstMiss.atMs >= KNOWN_DELAY_MS);
};

const outcome = ({ script, endsGreen, isEvidenceInHeader, isEvidenceOnScreen }: IncidentScore): string => {
  if (script.isHarmless) return endsGreen ? 'ends green' : 'DOES NOT END GREEN';
  if (isEvidenceInHeader) return 'evidence in the header';
  return isEvidenceOnScreen ? 'evidence below the header' : `NO EVIDENCE /${script.evidence?.source}/`;
};

/**
 * Formats the result of one trial, with the details that a reader needs to verify it. Times are relative to the start
 * of `stage`.
 */
export const incidentText = (score: IncidentScore, staged: Staged): string => {
  const { script, missedOutage, needless } = score;
  const { stageFromMs, stageToMs, screen } = staged;
  const parts = [
    script.cluster,
    script.isHarmless ? 'harmless' : `shows in ${script.shows.join(', ') || 'nothing'}`,
    `staged in ${secondOf(stageToMs, stageFromMs)}`,
    `opened ${script.isLate ? 'after' : 'before'}`,
    score.hasUserFailed ? 'the user fails' : 'no outage of 20 s',
    outcome(score),
    ...(score.endsWithNotice ? ['ends with a notice, and no alarm'] : []),
  ];
  const isScreenNeeded = !script.isHarmless && !score.isEvidenceInHeader;
  return [
    parts.join('; '),
    `  right: ${script.right}`,
    ...(script.knownMiss === undefined
      ? []
      : [
          `  known miss${missedOutage.length > 0 ? '' : ', but NOT MISSED in this run'}: ${script.knownMiss}`,
        ]),
    ...(script.knownDelay === undefined ? [] : [`  known delay: ${script.knownDelay}`]),
    ...statementLines(score.untrue, stageFromMs),
    ...missedOutage
      .slice(0, 1)
      .map(({ atMs }) => `  MISSED OUTAGE at ${secondOf(atMs, stageFromMs)}, for ${missedOutage.length} s`),
    ...(needless > 0 ? [`  NEEDLESS NOTIFICATIONS: ${needless}`] : []),
    ...courseLines(staged, stageFromMs),
    ...(isScreenNeeded
      ? screen
          .map(collapseSpaces)
          .filter(Boolean)
          .map((row) => `  | ${row}`)
      : []),
  ].join('\n');
};

export const incidentTable = (scores: readonly IncidentScore[]): string => {
  const share = (among: readonly IncidentScore[], test: (score: IncidentScore) => boolean): string =>
    `${among.filter(test).length} of ${among.length}`;
  const incidents = scores.filter(({ script }) => !script.isHarmless);
  const harmless = scores.filter(({ script }) => script.isHarmless);
  const missedOutageShare = (isObservable: boolean): string =>
    share(
      incidents.filter(({ script }) => script.shows.length > 0 === isObservable),
      ({ missedOutage }) => missedOutage.length > 0,
    );
  return [
    ['count', 'result'],
    ['---', '---'],
    ['incidents in which the user fails', share(incidents, ({ hasUserFailed }) => hasUserFailed)],
    ['trials with a false statement', share(scores, ({ untrue }) => untrue.length > 0)],
    ['missed outage, where something shows it', missedOutageShare(true)],
    ['missed outage, where nothing shows it', missedOutageShare(false)],
    ['evidence on the first screen', share(incidents, ({ isEvidenceOnScreen }) => isEvidenceOnScreen)],
    ['evidence in the header', share(incidents, ({ isEvidenceInHeader }) => isEvidenceInHeader)],
    ['incidents that end with only a notice', share(incidents, ({ endsWithNotice }) => endsWithNotice)],
    ['needless notifications', scores.reduce((sum, { needless }) => sum + needless, 0)],
    ['harmless events that end green', share(harmless, ({ endsGreen }) => endsGreen)],
    ['harmless events that end with a notice', share(harmless, ({ endsWithNotice }) => endsWithNotice)],
  ]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
};
