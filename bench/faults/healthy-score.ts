/** Scores a trial on a healthy cluster. Log lines are classified independently of the console's own rules. Pure. */
import { alarmsBefore, courseLines, lapsesOf } from './course.ts';
import type { Course } from './score.ts';

export type LogLine = {
  readonly node: string;
  /** The path of the log file, or "journal of PROGRAM". */
  readonly source: string;
  readonly text: string;
  /** The journal's priority, from 0 (emerg) to 7 (debug). Absent for a line from a file. */
  readonly priority?: number;
};

type Period = { readonly forMs: number; readonly lines: readonly LogLine[] };

/** `exitCode` is undefined if the run was killed. */
export type StatusRun = { readonly exitCode: number | undefined; readonly output: string };

export type Watched = Course & {
  readonly statusRuns: readonly StatusRun[];
  /** The lines that the nodes logged from the end of the console's warm-up until it had been closed. */
  readonly logged: Period;
  /** The lines that the nodes logged afterwards, with the user active but without a console. */
  readonly baseline: Period;
};

/** Lines from one source that differ only in numbers and ids. The counts cover all nodes. */
type Group = { readonly lines: readonly LogLine[]; readonly inBaseline: number };

export type HealthyScore = {
  /** For how many seconds the header was not green. */
  readonly lapses: number;
  readonly alarms: number;
  readonly failedRuns: readonly StatusRun[];
  /** `added` has the error lines that the console caused, and `usual` those that the cluster logs by itself. */
  readonly added: readonly Group[];
  readonly usual: readonly Group[];
};

const PRIORITY_ERR = 3;

/** Most services log everything at one priority, so the text has to be read too. */
const ERROR_TEXTS = [
  /(?:error|exception)s?\b|\b(?:err|fatal|panic|crit|critical|emerg|traceback|attack)\b/iu,
  /\b(?:fail(?:s|ed|ure)?|invalid|incomplete|denied|refused|rejected|unexpected(?:ly)?|unsupported|malformed)\b/iu,
  /\b(?:could not|cannot|can't|unable to|not allowed|reset by peer|broken pipe|aborted connection|bad ?req(?:uest)?)\b/iu,
  // etcd's levels E and C, and a 4xx or 5xx status in an access log or in HAProxy's log.
  / [EC] \| |HTTP\/[\d.]+" [45]\d\d |\/\+?\d+ [45]\d\d \+?\d+ /u,
];

export const isErrorLine = ({ text, priority = Number.POSITIVE_INFINITY }: LogLine): boolean => {
  // sudo logs each command line, whose arguments may include words such as "failed".
  const [message = ''] = text.split(' COMMAND=');
  return priority <= PRIORITY_ERR || ERROR_TEXTS.some((pattern) => pattern.test(message));
};

const shapeOf = ({ source, text }: LogLine): string =>
  `${source} ${text.replace(/[\w.:-]+/gu, (word) => (/\d/u.test(word) ? '#' : word))}`;

/**
 * An error that also occurs in the baseline is still blamed on the console if its rate rises by more than this factor.
 */
const RATE_FACTOR = 3;

/**
 * The site's visitors have addresses that the console never uses, and mistype passwords and request missing files at
 * random. The resulting 401s, 404s and lines in nginx's error log are too rare to occur in every baseline.
 */
const isVisitorsMistake = ({ text }: LogLine): boolean =>
  /\b198\.51\.100\.\d/u.test(text) &&
  /(?:"|\/\+?\d+) 40[14] \+?\d|\(2: No such file or directory\)/u.test(text);

/**
 * On a busy host, slurmdbd now and then logs a reset for a client that ends normally, such as the user's `sacct`.
 * A check that reset its connections would do so at least once for each run of `status`.
 */
const isRareSlurmReset = (lines: readonly LogLine[]): boolean =>
  lines.length <= 2 &&
  lines.every(
    ({ source, text }) => source.includes('slurmdbd') && /_conn_readable: .* reset by peer/u.test(text),
  );

/** OVN's leader hands over its role before it writes a snapshot, and then rejects the replies that are on their way. */
const isLeaderHandover = ({ text }: LogLine): boolean =>
  /\|raft\|INFO\|rejected \w+ \(not leader\)$/u.test(text);

/** All lines of one record in RabbitMQ's log begin with the same time, level and process. */
const rabbitRecordOf = ({ text }: LogLine): string | undefined =>
  /^.{1,40} \[error\] <[\d.]+>/u.exec(text)?.[0];

/**
 * RabbitMQ 3.10 reports a race in its channel supervisor for up to one in twenty clients that close a channel and then
 * their connection, as the user's `amqp-publish` does, so a baseline can miss it. No check opens a channel.
 */
const channelRaceRecords = ({ lines }: Period): ReadonlySet<string | undefined> =>
  new Set(
    lines
      .filter(({ text }) => /supervisor: \{.*,rabbit_channel_sup_sup\}$/u.test(text))
      .flatMap((line) => rabbitRecordOf(line) ?? []),
  );

export const scoreHealthy = (watched: Watched): HealthyScore => {
  const { logged, baseline, statusRuns } = watched;
  const errorsIn = ({ lines }: Period) => Map.groupBy(lines.filter(isErrorLine), shapeOf);
  const baselineErrors = errorsIn(baseline);
  const groups = [...errorsIn(logged)].map(([shape, lines]) => ({
    lines,
    inBaseline: baselineErrors.get(shape)?.length ?? 0,
  }));
  const channelRaces = channelRaceRecords(logged);
  const isUsual = ({ lines, inBaseline }: Group): boolean =>
    lines.every(isVisitorsMistake) ||
    isRareSlurmReset(lines) ||
    lines.every(isLeaderHandover) ||
    lines.every((line) => channelRaces.has(rabbitRecordOf(line))) ||
    (inBaseline > 0 && lines.length / logged.forMs <= (RATE_FACTOR * inBaseline) / baseline.forMs);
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
  // JSON escaping keeps control characters in a logged request from reaching the terminal.
  return `${nodes}, ${lines[0]?.source}: ${JSON.stringify(lines[0]?.text.slice(0, EXAMPLE_CHARS))}`;
};

/** Formats the result, with one example of each kind of logged line, so that a reader can check the classification. */
export const healthyText = (score: HealthyScore, watched: Watched): string => {
  const { lapses, alarms, failedRuns, added, usual } = score;
  const { statusRuns, logged, baseline, openedAtMs } = watched;
  const errors = (label: string, groups: readonly Group[]) =>
    groups.map(
      ({ lines, inBaseline }) =>
        `  ${label}, ${lines.length} times (baseline ${inBaseline}): ${example(lines)}`,
    );
  const harmlessLines = Map.groupBy(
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
    ...[...harmlessLines.values()].map((lines) => `  no error, ${lines.length} times: ${example(lines)}`),
    ...failedRuns.map(
      ({ exitCode, output }) => `  STATUS EXITED WITH ${exitCode}:\n${output.replace(/^/gmu, '    ')}`,
    ),
    ...courseLines(watched, openedAtMs),
  ].join('\n');
};
