/** Renders one health check: the last answer, failures, latency, certificate. */
import type { BodyField } from '../../core/checks/http.ts';
import { type Answer, fieldsOf, kindOf, valuesOf } from '../../core/checks/kinds.ts';
import { DEFAULT_SLOW_MS } from '../../core/health/check-verdict.ts';
import type { CheckFacts, CheckState } from '../../core/model/cluster.ts';
import type { Certificate, Phases, ProbeResult } from '../../core/model/observation.ts';
import { reasonText } from '../../core/reason/text.ts';
import {
  formatAge,
  formatClock,
  formatDate,
  formatLatency,
  formatSpan,
  plural,
} from '../../core/text/durations.ts';
import { scheduleOf } from '../../core/topology/check-schedule.ts';
import { type AppState, shown } from '../../store/state.ts';
import { type Line, spacer, span } from '../paint.ts';
import { sparkline } from '../sparkline.ts';
import { clip } from '../text.ts';
import type { Theme, Tone } from '../theme.ts';
import { labelled, labelledItems, labelledLine, valueColumns } from './page.ts';

const DAY_MS = 86_400_000;
const SPARK_COLUMNS = 24;
/** From this width on, the body is shown beside its fields. */
const BODY_FROM_COLUMNS = 60;

const CHECK_TONE: Readonly<Record<CheckState['verdict'], Tone>> = {
  ok: 'ok',
  degraded: 'degraded',
  failing: 'down',
  unknown: 'unknown',
};

const CHECK_MARK = { ok: 'ok', degraded: 'degraded', failing: 'down', unknown: 'unknown' } as const;

const fieldText = (spec: BodyField, answer: Answer | undefined): readonly string[] => {
  const value = valuesOf(answer)?.[spec.name];
  const wanted = spec.equals ?? spec.oneOf?.join(' or ');
  if (value === undefined) return wanted === undefined ? [] : [`${spec.name} – (expected ${wanted})`];
  const isRight =
    wanted === undefined || String(value) === spec.equals || spec.oneOf?.includes(String(value));
  return [`${spec.name} ${String(value)}${isRight ? '' : ` (expected ${wanted})`}`];
};

const phaseItems = (phases: Phases): readonly string[] => {
  const parts: readonly (readonly [string, number | undefined])[] = [
    ['dns', phases.dnsMs],
    ['connect', phases.connectMs],
    ['tls', phases.tlsMs],
    ['first byte', phases.firstByteMs],
    ['body', phases.bodyMs],
  ];
  return parts.flatMap(([name, ms]) => (ms === undefined ? [] : [`${name} ${formatLatency(ms)}`]));
};

const certificateTone = (notAfterMs: number, nowMs: number, warnMs: number): Tone => {
  if (notAfterMs <= nowMs) return 'down';
  return notAfterMs - nowMs <= warnMs ? 'degraded' : 'plain';
};

/** "ends in 89 d (2027-02-20)", "ENDED 3 d ago (…)". */
const certificateEnd = (notAfterMs: number, nowMs: number): string => {
  const date = formatDate(notAfterMs);
  const left = notAfterMs - nowMs;
  return left <= 0
    ? `ENDED ${formatAge(-left)} ago (${date})`
    : `ends in ${left < 2 * DAY_MS ? formatAge(left) : `${Math.floor(left / DAY_MS)} d`} (${date})`;
};

const certificateLines = (state: AppState, certificate: Certificate, columns: number): readonly Line[] => {
  const { nowMs } = shown(state);
  const tone = certificateTone(certificate.notAfterMs, nowMs, state.options.certificateWarnMs);
  return [
    ...labelled('certificate', certificateEnd(certificate.notAfterMs, nowMs), columns, tone),
    ...labelled('', `${certificate.subject}, issued by ${certificate.issuer}`, columns),
    ...labelledItems('', certificate.names, columns),
    ...labelled('', certificate.serial === undefined ? '' : `serial ${certificate.serial}`, columns),
  ];
};

/** The error of a failed poll, with as much of the body as fits on two lines. */
const failureText = (result: ProbeResult, columns: number): string => {
  if (result.ok) return '';
  const { failure, answer } = result;
  const body = answer !== undefined && 'body' in answer ? answer.body.replace(/\s+/gu, ' ') : '';
  return clip(`${failure.detail} ${body}`.trim(), 2 * valueColumns(columns) - 10);
};

/** When and how the check began to fail. After a recovery: the first and the last failure of that period. */
const failureLines = (state: AppState, facts: CheckFacts, columns: number): readonly Line[] => {
  const { firstFailure: first, lastFailure, last, lastOk } = facts;
  if (first === undefined || lastFailure === undefined) return [];
  const { nowMs } = shown(state);
  const clock = (result: ProbeResult): string => formatClock(result.atMs, state.utcOffsetMinutes);
  const ago = (result: ProbeResult): string => `${formatAge(nowMs - result.atMs)} ago`;
  const firstText = failureText(first, columns);
  const lastText = failureText(lastFailure, columns);
  if (facts.failuresInRow > 0) {
    return [
      ...labelled('fails since', `${clock(first)}, ${ago(first)}`, columns),
      // Not repeated if it equals the text of the last poll.
      ...labelled('first', last !== undefined && firstText === lastText ? '' : firstText, columns),
      ...(lastOk === undefined ? [] : labelled('last good', `${clock(lastOk)}, ${ago(lastOk)}`, columns)),
    ];
  }
  const duration = formatAge(lastFailure.atMs - first.atMs);
  return [
    ...labelled(
      'failed',
      `${clock(first)} to ${clock(lastFailure)}, for ${duration}, ${ago(lastFailure)}`,
      columns,
    ),
    ...labelled('first', firstText, columns),
    ...labelled('last', lastText === firstText ? '' : lastText, columns),
  ];
};

/** The latency of past polls as a sparkline, and the values to compare it with. */
const latencyLines = ({ history, target }: CheckFacts, columns: number, theme: Theme): readonly Line[] => {
  const polls = history.slice(-SPARK_COLUMNS);
  const worstMs = Math.max(0, ...polls.filter((snapshot) => snapshot.ok).map((snapshot) => snapshot.totalMs));
  return [
    labelledLine('latency', [span(sparkline(polls, SPARK_COLUMNS, theme).trimStart())]),
    ...labelledItems(
      '',
      [
        ...(worstMs > 0 ? [`at most ${formatLatency(worstMs)} in ${plural(polls.length, 'poll')}`] : []),
        `slow from ${formatLatency(target.spec.slowMs ?? DEFAULT_SLOW_MS)}`,
      ],
      columns,
    ),
  ];
};

/** The check's schedule and thresholds, own or default: "every 2 s, within 1.5 s, fails after 2, ok after 1". */
const paceItems = ({ options }: AppState, { target }: CheckFacts): readonly string[] => {
  const { intervalMs, timeoutMs, fall, rise } = scheduleOf(target.spec, options);
  return [
    `every ${formatSpan(intervalMs)}`,
    `within ${formatSpan(timeoutMs)}`,
    `fails after ${fall}`,
    `ok after ${rise}`,
  ];
};

/**
 * Everything about one check; `check` is its verdict. An only check omits its reason: the instance shows it already.
 */
export const checkSection = (
  state: AppState,
  facts: CheckFacts,
  check: CheckState | undefined,
  isOnly: boolean,
  columns: number,
  theme: Theme,
): readonly Line[] => {
  const { target, last } = facts;
  const kind = kindOf(target.spec);
  const verdict = check?.verdict ?? 'unknown';
  // The request may be tried by hand, on the host that made it.
  const { fromNode } = last ?? {};
  const where = fromNode === undefined ? '' : ` on ${target.node}`;
  const head: Line = [
    spacer(2),
    span(theme.glyph(CHECK_MARK[verdict]), CHECK_TONE[verdict]),
    spacer(1),
    span(target.spec.id, 'strong'),
    spacer(2),
    span(`${kind.request(target.spec, fromNode ?? target.host, target.port)}${where}`),
  ];
  if (last === undefined) return [head, ...labelled('', 'not checked yet', columns, 'faint')];
  const answer = last.answer;
  const fieldItems =
    answer === undefined ? [] : fieldsOf(target.spec).flatMap((spec) => fieldText(spec, answer));
  // Beside the tree there is no space to show the same values twice.
  const isBrief = columns < BODY_FROM_COLUMNS && fieldItems.length > 0;
  const detail = last.ok ? '' : last.failure.detail;
  const answered = answer === undefined ? '' : kind.answerText(answer, isBrief);
  const seen = `${formatAge(shown(state).nowMs - last.atMs)} ago, ${formatLatency(last.phases.totalMs)}`;
  return [
    head,
    ...(isOnly ? [] : labelled('says', reasonText(check?.reason), columns, CHECK_TONE[verdict])),
    ...labelled('last check', last.ok ? seen : `${seen}: ${detail}`, columns),
    ...labelled('answer', answered === detail ? '' : answered, columns),
    ...labelledItems('fields', fieldItems, columns),
    ...failureLines(state, facts, columns),
    ...latencyLines(facts, columns, theme),
    ...labelledItems('phases', phaseItems(last.phases), columns),
    ...(last.insecure
      ? labelled('tls', 'NOT VERIFIED: the configuration says insecure', columns, 'down')
      : []),
    ...(last.certificate === undefined ? [] : certificateLines(state, last.certificate, columns)),
    ...labelledItems('schedule', paceItems(state, facts), columns),
  ];
};
