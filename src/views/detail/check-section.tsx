/** Shows the health checks of an instance: their last responses, failures, latencies and certificates. */

import { reasonText } from '../../diagnose/reasons/text.ts';
import { hasFault } from '../../facts/health-response.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { BodyField } from '../../model/checks/check-kind.ts';
import {
  bodySummary,
  type CheckResponse,
  checkKindOf,
  fieldsOf,
  responseValues,
  serversOf,
} from '../../model/checks/kinds.ts';
import type { CheckFacts, CheckState } from '../../model/cluster.ts';
import type { Certificate, Phases, ProbeResult } from '../../model/observation.ts';
import { formatAge, formatClock, formatDate, formatLatency, formatSpan } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { DEFAULT_SLOW_MS, scheduleOf } from '../../model/topology/check-schedule.ts';
import { type AppState, displayedData } from '../../state/state.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { Field, Section, useIsPreview } from '../parts/page.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { sparkline } from '../sparkline.ts';
import { clip } from '../text.ts';
import { checkStatus } from '../verdict-labels.ts';
import { ItemsField, useValueColumns } from './fields.tsx';

const DAY_MS = 86_400_000;

/** A field's name, or its JSONPath without the root and the filters: `$.xlog.location` is xlog.location. */
export const fieldLabel = ({ name }: BodyField): string => name.replace(/^\$\./u, '').split('[?')[0] ?? name;

/** Formats a field of the response, with the expected value if that differs. Empty if there is nothing to show. */
const fieldText = (spec: BodyField, response: CheckResponse | undefined): readonly string[] => {
  const value = responseValues(response)?.[spec.name];
  const name = fieldLabel(spec);
  if (spec.role === 'replication-id') return [];
  if (spec.role === 'fault')
    return hasFault(spec, responseValues(response) ?? {}) ? [`${name} ${value}`] : [];
  const expected = spec.equals ?? spec.oneOf?.join(' or ');
  if (value === undefined) return expected === undefined ? [] : [`${name} – (expected ${expected})`];
  const isExpected =
    expected === undefined || String(value) === spec.equals || spec.oneOf?.includes(String(value));
  return [`${name} ${String(value)}${isExpected ? '' : ` (expected ${expected})`}`];
};

const phaseItems = ({ dnsMs, connectMs, tlsMs, firstByteMs, bodyMs }: Phases): readonly string[] => {
  const times = { dns: dnsMs, connect: connectMs, tls: tlsMs, 'first byte': firstByteMs, body: bodyMs };
  return Object.entries(times).flatMap(([name, ms]) =>
    ms === undefined ? [] : `${name} ${formatLatency(ms)}`,
  );
};

const certificateTone = (notAfterMs: number, nowMs: number, warnMs: number): Tone => {
  if (notAfterMs <= nowMs) return 'down';
  return notAfterMs - nowMs <= warnMs ? 'degraded' : 'plain';
};

/** "expires in 89 d (2027-02-20)", "EXPIRED 3 d ago (…)". */
const expiryText = (notAfterMs: number, nowMs: number): string => {
  const date = formatDate(notAfterMs);
  const remainingMs = notAfterMs - nowMs;
  if (remainingMs <= 0) return `EXPIRED ${formatAge(-remainingMs)} ago (${date})`;
  const timeLeft =
    remainingMs < 2 * DAY_MS ? formatAge(remainingMs) : `${Math.floor(remainingMs / DAY_MS)} d`;
  return `expires in ${timeLeft} (${date})`;
};

/** The error of a failed poll, with as much of the body as fits on two lines. */
const failureText = (result: ProbeResult, columns: number): string => {
  if (result.ok) return '';
  const { failure, response } = result;
  const body = response !== undefined && 'body' in response ? bodySummary(response.body) : '';
  return clip(`${failure.detail} ${body}`.trim(), 2 * columns - 10);
};

/** The check's schedule and thresholds, own or default: "every 2 s, timeout 1.5 s, down after 2 failures". */
const scheduleItems = ({ options }: AppState, { target }: CheckFacts): readonly string[] => {
  const { intervalMs, timeoutMs, fall } = scheduleOf(target.spec, options);
  return [
    `every ${formatSpan(intervalMs)}${target.spec.isSecondary ? ' while the node is stable' : ''}`,
    `timeout ${formatSpan(timeoutMs)}`,
    `down after ${plural(fall, 'failure')}`,
  ];
};

const SPARK_COLUMNS = 24;

const CertificateFields = ({ certificate }: { readonly certificate: Certificate }) => {
  const state = useAppState();
  const { nowMs } = displayedData(state);
  const { notAfterMs, subject, issuer, names, serial } = certificate;
  return (
    <>
      <Field label="certificate" tone={certificateTone(notAfterMs, nowMs, state.options.certificateWarnMs)}>
        {expiryText(notAfterMs, nowMs)}
      </Field>
      <Field label="">{`${subject}, issued by ${issuer}`}</Field>
      <ItemsField label="" items={names} />
      <Field label="">{serial && `serial ${serial}`}</Field>
    </>
  );
};

type Props = { readonly facts: CheckFacts };

/** When and how the check began to fail. After a recovery: the first and the last failure of that period. */
const Failures = ({ facts: { firstFailure, lastFailure, lastOk, failuresInRow } }: Props) => {
  const state = useAppState();
  const columns = useValueColumns();
  if (firstFailure === undefined || lastFailure === undefined) return null;
  const clock = ({ atMs }: ProbeResult): string => formatClock(atMs, state.timeZone);
  const ago = ({ atMs }: ProbeResult): string => `${formatAge(displayedData(state).nowMs - atMs)} ago`;
  const firstError = failureText(firstFailure, columns);
  const lastError = failureText(lastFailure, columns);
  const duration = formatAge(lastFailure.atMs - firstFailure.atMs);
  return failuresInRow > 0 ? (
    <>
      <Field label="fails since">{`${clock(firstFailure)}, ${ago(firstFailure)}`}</Field>
      <Field label="first error">{firstError !== lastError && firstError}</Field>
      <Field label="last good">{lastOk && `${clock(lastOk)}, ${ago(lastOk)}`}</Field>
    </>
  ) : (
    <>
      <Field label="failed">{`${clock(firstFailure)} to ${clock(lastFailure)}, for ${duration}, ${ago(lastFailure)}`}</Field>
      <Field label="first error">{firstError}</Field>
      <Field label="last error">{lastError !== firstError && lastError}</Field>
    </>
  );
};

/** The latency of past polls as a sparkline, and the values to compare it with. */
const Latency = ({ facts: { history, target } }: Props) => {
  const polls = history.slice(-SPARK_COLUMNS);
  const worstMs = Math.max(0, ...polls.filter(({ ok }) => ok).map(({ totalMs }) => totalMs));
  return (
    <>
      <Field label="latency">
        <Label>{sparkline(polls, SPARK_COLUMNS, useTheme()).trimStart()}</Label>
      </Field>
      <ItemsField
        label=""
        items={[
          ...(worstMs > 0 ? [`at most ${formatLatency(worstMs)} in ${plural(polls.length, 'poll')}`] : []),
          `counts as slow from ${formatLatency(target.spec.slowMs ?? DEFAULT_SLOW_MS)}`,
        ]}
      />
    </>
  );
};

const Results = ({ facts, last }: Props & { readonly last: ProbeResult }) => {
  const state = useAppState();
  const isPreview = useIsPreview();
  const { spec } = facts.target;
  const { response, phases, certificate } = last;
  const fields =
    response === undefined ? [] : [...new Set(fieldsOf(spec).flatMap((field) => fieldText(field, response)))];
  const detail = last.ok ? '' : last.failure.detail;
  // A preview has no space to show the same values twice.
  const isListedElsewhere = (isPreview && fields.length > 0) || serversOf(response).length > 0;
  const responseText = !isListedElsewhere && response && checkKindOf(spec).responseText(response);
  const timing = `${formatAge(displayedData(state).nowMs - last.atMs)} ago, ${formatLatency(phases.totalMs)}`;
  return (
    <>
      <Field label="last check">{last.ok ? timing : `${timing}: ${detail}`}</Field>
      <Field label="answer">{responseText !== detail && responseText}</Field>
      <ItemsField label="fields" items={fields} />
      <Failures facts={facts} />
      <Latency facts={facts} />
      <ItemsField label="phases" items={phaseItems(phases)} />
      <Field label="tls" tone="down">
        {last.insecure && 'NOT VERIFIED: the configuration says insecure'}
      </Field>
      {certificate && <CertificateFields certificate={certificate} />}
      <ItemsField label="schedule" items={scheduleItems(state, facts)} />
    </>
  );
};

/** Shows one check. With `isOnly`, its reason is omitted, because the page already shows it for the instance. */
const Check = ({ check, isOnly }: { readonly check: CheckState; readonly isOnly: boolean }) => {
  const facts = displayedData(useAppState()).facts.checks.get(check.id);
  if (facts === undefined) return null;
  const { target, last } = facts;
  const { verdict } = checkStatus(check, facts);
  // The request is shown so that the operator can repeat it by hand, on the host that made it.
  const request = checkKindOf(target.spec).request(target.spec, last?.fromNode ?? target.host, target.port);
  return (
    <Stack>
      <Row paddingLeft={1} gap={1}>
        <Glyph verdict={verdict} />
        <Cell tone="strong" marginRight={1}>
          {target.spec.id}
        </Cell>
        <Label>
          {last?.fromNode === undefined && target.spec.kind !== 'command'
            ? request
            : `${request} on ${target.node}`}
        </Label>
      </Row>
      {last === undefined ? (
        <Field label="" tone="faint">
          not checked yet
        </Field>
      ) : (
        <>
          <Field label="result" tone={verdict}>
            {!isOnly && reasonText(check.reason)}
          </Field>
          <Results facts={facts} last={last} />
        </>
      )}
    </Stack>
  );
};

export const CheckSection = ({ checks }: { readonly checks: readonly CheckState[] }) =>
  checks.length > 0 && (
    <Section title={checks.length === 1 ? 'Check' : 'Checks'}>
      <Stack gap={1}>
        {checks.map((check) => (
          <Check key={check.id} check={check} isOnly={checks.length === 1} />
        ))}
      </Stack>
    </Section>
  );
