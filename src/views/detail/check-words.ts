/** Puts the results of a health check into words. */

import { hasFault } from '../../diagnose/facts/answer.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { BodyField } from '../../model/checks/check-kind.ts';
import { type Answer, valuesOf } from '../../model/checks/kinds.ts';
import type { CheckFacts } from '../../model/cluster.ts';
import type { Phases, ProbeResult } from '../../model/observation.ts';
import { formatAge, formatDate, formatLatency, formatSpan } from '../../model/text/durations.ts';
import { scheduleOf } from '../../model/topology/check-schedule.ts';
import type { AppState } from '../../state/state.ts';
import { clip } from '../text.ts';

const DAY_MS = 86_400_000;
export const fieldText = (spec: BodyField, answer: Answer | undefined): readonly string[] => {
  const value = valuesOf(answer)?.[spec.name];
  if (spec.role === 'fault') return hasFault(spec, valuesOf(answer) ?? {}) ? [`${spec.name} ${value}`] : [];
  const wanted = spec.equals ?? spec.oneOf?.join(' or ');
  if (value === undefined) return wanted === undefined ? [] : [`${spec.name} – (expected ${wanted})`];
  const isRight =
    wanted === undefined || String(value) === spec.equals || spec.oneOf?.includes(String(value));
  return [`${spec.name} ${String(value)}${isRight ? '' : ` (expected ${wanted})`}`];
};

export const phaseItems = (phases: Phases): readonly string[] => {
  const parts: readonly (readonly [string, number | undefined])[] = [
    ['dns', phases.dnsMs],
    ['connect', phases.connectMs],
    ['tls', phases.tlsMs],
    ['first byte', phases.firstByteMs],
    ['body', phases.bodyMs],
  ];
  return parts.flatMap(([name, ms]) => (ms === undefined ? [] : [`${name} ${formatLatency(ms)}`]));
};

export const certificateTone = (notAfterMs: number, nowMs: number, warnMs: number): Tone => {
  if (notAfterMs <= nowMs) return 'down';
  return notAfterMs - nowMs <= warnMs ? 'degraded' : 'plain';
};

/** "ends in 89 d (2027-02-20)", "ENDED 3 d ago (…)". */
export const certificateEnd = (notAfterMs: number, nowMs: number): string => {
  const date = formatDate(notAfterMs);
  const left = notAfterMs - nowMs;
  return left <= 0
    ? `ENDED ${formatAge(-left)} ago (${date})`
    : `ends in ${left < 2 * DAY_MS ? formatAge(left) : `${Math.floor(left / DAY_MS)} d`} (${date})`;
};

/** The error of a failed poll, with as much of the body as fits on two lines. */
export const failureText = (result: ProbeResult, columns: number): string => {
  if (result.ok) return '';
  const { failure, answer } = result;
  const body = answer !== undefined && 'body' in answer ? answer.body.replace(/\s+/gu, ' ') : '';
  return clip(`${failure.detail} ${body}`.trim(), 2 * columns - 10);
};

/** The check's schedule and thresholds, own or default: "every 2 s, within 1.5 s, fails after 2". */
export const paceItems = ({ options }: AppState, { target }: CheckFacts): readonly string[] => {
  const { intervalMs, timeoutMs, fall } = scheduleOf(target.spec, options);
  return [`every ${formatSpan(intervalMs)}`, `within ${formatSpan(timeoutMs)}`, `fails after ${fall}`];
};
