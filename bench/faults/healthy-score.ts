/** Scores the console on a healthy cluster. It uses none of the console's own rules for logs. Pure. */
import { alarmsBefore, courseLines, lapsesOf } from './course.ts';
import type { Course } from './score.ts';

export type LogLine = {
  readonly node: string;
  /** The path of a file, or the program in the journal. */
  readonly source: string;
  readonly text: string;
  /** The journal's priority, from 0 (emerg) to 7 (debug). A line of a file has none. */
  readonly priority?: number;
};

type Period = { readonly forMs: number; readonly lines: readonly LogLine[] };

/** `exitCode` is undefined if the run was killed. */
export type StatusRun = { readonly exitCode: number | undefined; readonly output: string };

export type Watched = Course & {
  readonly statusRuns: readonly StatusRun[];
  /** What the nodes logged from the end of the console's first start until it had been closed. */
  readonly logged: Period;
  /** What the nodes logged afterwards, with the user but without any console. */
  readonly baseline: Period;
};

/** Lines of one source that differ only in numbers and ids. The counts are of all nodes together. */
type Group = { readonly lines: readonly LogLine[]; readonly inBaseline: number };

export type HealthyScore = {
  /** For how many seconds the header was not green. */
  readonly lapses: number;
  readonly alarms: number;
  readonly failedRuns: readonly StatusRun[];
  /** The error lines that the console has caused, and those that the cluster also logs by itself. */
  readonly added: readonly Group[];
  readonly usual: readonly Group[];
};

const PRIORITY_ERR = 3;

/** Most services log everything at one priority, so the text has to be read too. */
const ERROR_TEXTS = [
  /(?:error|exception)s?\b|\b(?:err|fatal|panic|crit|critical|emerg|traceback|attack)\b/iu,
  /\b(?:fail(?:s|ed|ure)?|invalid|incomplete|denied|refused|rejected|unexpected(?:ly)?|unsupported|malformed)\b/iu,
  /\b(?:could not|cannot|can't|unable to|not allowed|reset by peer|broken pipe|aborted connection|bad ?req(?:uest)?)\b/iu,
  // The levels of etcd, the status of a request in an access log, and that in HAProxy's log.
  / [EC] \| |HTTP\/[\d.]+" [45]\d\d |\/\+?\d+ [45]\d\d \+?\d+ /u,
];

export const isErrorLine = ({ text, priority = Number.POSITIVE_INFINITY }: LogLine): boolean => {
  // sudo quotes each command, whose arguments may well be words such as "failed".
  const [message = ''] = text.split(' COMMAND=');
  return priority <= PRIORITY_ERR || ERROR_TEXTS.some((pattern) => pattern.test(message));
};

const shapeOf = ({ source, text }: LogLine): string =>
  `${source} ${text.replace(/[\w.:-]+/gu, (word) => (/\d/u.test(word) ? '#' : word))}`;

/** An error of the baseline is the console's all the same if it comes this many times as often while it watches. */
const RATE_FACTOR = 3;

export const scoreHealthy = (watched: Watched): HealthyScore => {
  const { logged, baseline, statusRuns } = watched;
  const errorsIn = ({ lines }: Period) => Map.groupBy(lines.filter(isErrorLine), shapeOf);
  const own = errorsIn(baseline);
  const groups = [...errorsIn(logged)].map(([shape, lines]) => ({
    lines,
    inBaseline: own.get(shape)?.length ?? 0,
  }));
  const isUsual = ({ lines, inBaseline }: Group): boolean =>
    inBaseline > 0 && lines.length / logged.forMs <= (RATE_FACTOR * inBaseline) / baseline.forMs;
  return {
    lapses: lapsesOf(watched).length,
    alarms: alarmsBefore(watched, Number.POSITIVE_INFINITY).length,
    failedRuns: statusRuns.filter(({ exitCode }) => exitCode !== 0),
    added: groups.filter((group) => !isUsual(group)),
    usual: groups.filter(isUsual),
  };
};

export const failsHealthy = ({ lapses, alarms, failedRuns, added }: HealthyScore): boolean =>
  lapses + alarms + failedRuns.length + added.length > 0;

const EXAMPLE_CHARS = 240;

const example = (lines: readonly LogLine[]): string => {
  const nodes = [...new Set(lines.map(({ node }) => node))].join(',');
  // JSON's escapes keep the control characters of a foreign request off the terminal.
  return `${nodes}, ${lines[0]?.source}: ${JSON.stringify(lines[0]?.text.slice(0, EXAMPLE_CHARS))}`;
};

/** The result, with one example of each kind of line that was logged, so that a person can check the classification. */
export const healthyText = (score: HealthyScore, watched: Watched): string => {
  const { lapses, alarms, failedRuns, added, usual } = score;
  const { statusRuns, logged, baseline, openedAtMs } = watched;
  const errors = (label: string, groups: readonly Group[]) =>
    groups.map(
      ({ lines, inBaseline }) =>
        `  ${label}, ${lines.length} times (baseline ${inBaseline}): ${example(lines)}`,
    );
  const others = Map.groupBy(
    logged.lines.filter((line) => !isErrorLine(line)),
    shapeOf,
  );
  return [
    [
      lapses === 0 ? 'green' : `NOT GREEN for ${lapses} s`,
      `${alarms} notifications`,
      `${statusRuns.length - failedRuns.length} of ${statusRuns.length} runs of status green`,
      `${added.flatMap(({ lines }) => lines).length} error lines added`,
      `${logged.lines.length} lines logged in ${Math.round(logged.forMs / 1000)} s`,
      `baseline of ${Math.round(baseline.forMs / 1000)} s`,
    ].join('; '),
    ...errors('ADDED ERROR', added),
    ...errors("the cluster's own error", usual),
    ...[...others.values()].map((lines) => `  no error, ${lines.length} times: ${example(lines)}`),
    ...failedRuns.map(
      ({ exitCode, output }) => `  STATUS EXITED WITH ${exitCode}:\n${output.replace(/^/gmu, '    ')}`,
    ),
    ...courseLines(watched, openedAtMs),
  ].join('\n');
};
