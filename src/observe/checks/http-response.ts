/**
 * Compares an HTTP reply with the rules of a health check, and selects the part of the body to keep. A body may be
 * JSON, plain text, Prometheus metrics, or the CSV table of a load balancer. Pure.
 *
 * `readReply` is the entry point. The first failure wins: `replyFailure` tests the status and the transfer, and then
 * `bodyFailure` tests the rules `json`, `matches`, `text` and `samples`. Of `fields`, the values are only extracted.
 */

import { isUtf8 } from 'node:buffer';
import { query } from 'jsonpath-rfc9535';
import type { BodyRules, JsonScalar, SamplesRule } from '../../model/checks/check-kind.ts';
import { acceptsStatus, type Check, type HttpCheckResponse } from '../../model/checks/kinds.ts';
import type { BackendServer } from '../../model/checks/response-schema.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { shortList } from '../../model/text/phrases.ts';
import { redactComparedValue, redactForStorage } from '../../model/text/redact.ts';
import { sanitiseLine, sanitiseMessage, sanitiseOutput } from '../../model/text/sanitise.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';
import { readHealthPage } from './health-page.ts';
import { displayedSamples, firstSampleValue, type Sample, samplesOf } from './metrics-text.ts';

/**
 * Not imported, because an import evaluates all exports of node:http. One of them, WebSocket, loads Node's own copy of
 * undici in addition to ours.
 */
const { STATUS_CODES } = process.getBuiltinModule('node:http');

export const BODY_KEPT_CHARS = 2048;
const FIELDS_KEPT = 32;
const FIELD_CHARS = 200;
const NAME_CHARS = 64;
const EXCERPT_CHARS = 60;

/** The reply as received; none of it is trusted. */
export type HttpReply = {
  readonly status: number;
  readonly statusText: string;
  readonly location?: string;
  readonly contentEncoding?: string;
  /** The gRPC fields from the headers or trailers. */
  readonly fields?: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** Why the body is incomplete; absent when it is complete. */
  readonly bodyError?: ProbeFailure;
};

/** The filter for metrics gives up after this many matching lines, because filtering then saves little. */
const MAX_FILTERED_LINES = 100;

const utf8 = new TextDecoder('utf-8');

/** Two words in a row distinguish a message from an ID, or from a list of them. */
const SENTENCE = /\b[A-Za-z]{2,20}:? [a-z]{2,20}\b/u;

/** Sanitises a field that the check names. Random IDs are kept, because the field is compared between nodes. */
const sanitiseCheckedField = (text: string): string =>
  SENTENCE.test(text.slice(0, FIELD_CHARS))
    ? sanitiseMessage(text, FIELD_CHARS)
    : sanitiseLine(redactComparedValue(text, FIELD_CHARS), FIELD_CHARS);

/** The value is redacted behind its name, which may announce a secret or an ID. */
const sanitiseOtherField = (name: string, text: string): string => {
  const label = `"${name}":"`;
  const pair = redactForStorage(label + text, label.length + FIELD_CHARS);
  const isMasked = !pair.startsWith(label) || pair.startsWith(`${label}***`);
  return isMasked ? '***' : sanitiseLine(pair.slice(label.length), FIELD_CHARS);
};

/**
 * Returns a sanitised scalar; undefined for an object or array. `uncheckedName` is the name of the field, if the check
 * does not ask for it.
 */
const toScalar = (value: unknown, uncheckedName?: string): JsonScalar | undefined => {
  if (typeof value === 'string')
    return uncheckedName === undefined
      ? sanitiseCheckedField(value)
      : sanitiseOtherField(uncheckedName, value);
  // 1e999 parses to Infinity, which JSON cannot represent.
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  return typeof value === 'boolean' || value === null ? value : undefined;
};

/** The top-level scalars of a JSON object, at most 32: the fields that the check names first, then the others. */
export const scalarFields = (
  value: Record<string, unknown>,
  checkedNames: readonly string[] = [],
): Readonly<Record<string, JsonScalar>> => {
  // Without a prototype, `__proto__` is an ordinary field name.
  const fields: Record<string, JsonScalar> = Object.create(null);
  let fieldCount = 0;
  for (const name of [
    ...checkedNames.filter((checkedName) => Object.hasOwn(value, checkedName)),
    ...Object.keys(value),
  ]) {
    if (fieldCount === FIELDS_KEPT) break;
    const safeName = sanitiseLine(name, NAME_CHARS);
    const field = toScalar(value[name], checkedNames.includes(name) ? undefined : safeName);
    if (field === undefined || Object.hasOwn(fields, safeName)) continue;
    fields[safeName] = field;
    fieldCount += 1;
  }
  return fields;
};

const statusSummary = (spec: Check<'http'>, reply: HttpReply): string => {
  const reason = STATUS_CODES[reply.status] ?? sanitiseMessage(reply.statusText, EXCERPT_CHARS);
  const redirectLocation = reply.status >= 300 && reply.status < 400 && reply.location;
  return [
    `${reply.status} ${reason}`.trim(),
    ...(redirectLocation ? [`redirects to ${sanitiseMessage(redirectLocation, FIELD_CHARS / 2)}`] : []),
    // A server error is unexpected whatever the check accepts.
    ...(reply.status >= 500 || spec.status.join() === '200' ? [] : [`expected ${spec.status.join(' or ')}`]),
  ].join(', ');
};

const excerpt = (text: string): string => sanitiseMessage(text, EXCERPT_CHARS);

/** True if the check expects JSON or a certain text, so the body is not read as metrics. */
const expectsJsonOrText = ({ json, text, matches }: BodyRules): boolean =>
  json || (text ?? matches) !== undefined;

/** True if the check may read the body as metrics, which can be thousands of lines. */
export const readsMetrics = (rules: BodyRules): boolean =>
  rules.samples !== undefined || (rules.fields.length > 0 && !expectsJsonOrText(rules));

/** True if the check has a regular expression or a complex JSONPath, which can be slow even on a short answer. */
export const hasCustomPattern = ({ matches, fields }: BodyRules): boolean =>
  matches !== undefined || fields.some(({ name }) => name.startsWith('$') && /\.\.|\?/u.test(name));

/**
 * Reduces a metrics body to the lines that the check may read. It uses a plain byte search, because services report
 * thousands of lines at every poll. Other bodies, and metrics without a matching line, are returned unchanged.
 */
export const filterMetricLines = (rules: BodyRules, bytes: Uint8Array): Buffer => {
  const body = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const isMetrics = ['# HELP ', '# TYPE '].includes(body.toString('latin1', 0, 7));
  if (!isMetrics || expectsJsonOrText(rules)) return body;
  const selectors = [...rules.fields, ...(rules.samples ? [rules.samples] : [])];
  if (rules.samples?.servers) selectors.push({ ...rules.samples, name: rules.samples.servers });
  const lines = new Map<number, Buffer>();
  for (const linePrefix of new Set(selectors.map(({ name }) => `\n${name.split('{', 1)[0]}`)))
    for (
      let offset = body.indexOf(linePrefix);
      offset !== -1;
      offset = body.indexOf(linePrefix, offset + 1)
    ) {
      if (lines.size === MAX_FILTERED_LINES) return body;
      const end = body.indexOf('\n', offset + 1);
      lines.set(offset, body.subarray(offset, end === -1 ? undefined : end));
    }
  // Each line was found with the line feed before it, so the first byte is removed.
  return lines.size === 0 ? body : Buffer.concat([...lines.values()]).subarray(1);
};

export const isBodyIgnored = (rules: BodyRules): boolean => !expectsJsonOrText(rules) && !readsMetrics(rules);

const SEPARATOR = /^[:=\s]\s*/u;

/** Returns the values of the lines that begin with these names: `role:master`, `Mode: leader`. */
export const lineValues = (text: string, names: readonly string[]): Readonly<Record<string, string>> => {
  const lines = text.split(/\r?\n/u);
  return Object.fromEntries(
    names.flatMap((name) => {
      const matchingLine = lines.find(
        (line) => line.startsWith(name) && SEPARATOR.test(line.slice(name.length)),
      );
      return matchingLine === undefined
        ? []
        : [[name, sanitiseCheckedField(matchingLine.slice(name.length).replace(SEPARATOR, ''))]];
    }),
  );
};

/** A group with more members than this is compared by its first ones. */
const MEMBERS_KEPT = 15;

const HOST_AND_PORT = /(?:\b[\w.-]{1,253}|\[[\da-f:]{2,45}\]):\d{2,5}(?![\w.-])/giu;

/** The addresses in these values, sorted and separated by spaces, so that equal lists are equal texts. */
const memberList = (values: readonly unknown[]): string =>
  values
    .flatMap((value) => (typeof value === 'string' && value.match(HOST_AND_PORT)) || [])
    .toSorted()
    .slice(0, MEMBERS_KEPT)
    .join(' ');

/** Returns the top-level scalars of a JSON document, and the values that the check's JSONPaths select in it. */
const jsonValues = ({ fields }: BodyRules, document: unknown): HttpCheckResponse['json'] => {
  const names = fields.map(({ name }) => name);
  const paths = names.filter((name) => name.startsWith('$'));
  const countFields = fields.flatMap(({ name, role }) =>
    ['cluster-size', 'replicas'].includes(role) ? name : [],
  );
  const topLevelValues = isJsonObject(document) ? scalarFields(document, names) : {};
  const pathValues = paths.flatMap((path) => {
    const matches = query(document as Parameters<typeof query>[0], path);
    if (fields.some(({ name, role }) => name === path && role === 'members'))
      return matches.length === 0 ? [] : [[path, memberList(matches)] as const];
    const scalars = matches.map((match) => toScalar(match));
    // A program may list its members instead of counting them.
    const isList = countFields.includes(path) && scalars.length > 0 && typeof scalars[0] !== 'number';
    const value = isList ? scalars.length : scalars[0];
    return value === undefined ? [] : [[path, value] as const];
  });
  if (!isJsonObject(document) && pathValues.length === 0) return undefined;
  return { ...topLevelValues, ...Object.fromEntries(pathValues) };
};

/** Extracts the check's fields from `document` (parsed JSON), or else from `text`. Undefined if there are none. */
export const extractFieldValues = (
  rules: BodyRules,
  text: string,
  document: unknown,
): Readonly<Record<string, JsonScalar>> | undefined => {
  if (document !== undefined) return jsonValues(rules, document);
  const names = rules.fields.map(({ name }) => name);
  if (rules.matches !== undefined && names.length > 0) return lineValues(text, names);
  if (!readsMetrics(rules)) return undefined;
  const samples = names.concat(rules.samples?.name ?? []).flatMap((name) => {
    const sample = firstSampleValue(text, name);
    return sample === undefined ? [] : [[name, sample] as const];
  });
  return samples.length === 0 ? undefined : Object.fromEntries(samples);
};

/**
 * Returns the samples of the metric `name` whose value is not `equals`. The label `by` groups the samples, and with
 * `any`, one expected value satisfies its whole group.
 */
const failingSamples = (text: string, { name, by, equals, any }: SamplesRule): readonly Sample[] => {
  const samples = [...samplesOf(text, name)];
  const isExpected = ({ value }: Sample): boolean => value === equals;
  const satisfiedGroups = new Set(any ? samples.filter(isExpected).map(({ labels }) => labels.get(by)) : []);
  return samples.filter((sample) => !isExpected(sample) && !satisfiedGroups.has(sample.labels.get(by)));
};

/** Returns the lines of the rule's samples. Failing samples come first, because a long text is clipped. */
const sampleLinesForRule = (text: string, rule: SamplesRule): readonly string[] => {
  const failingGroups = new Set(failingSamples(text, rule).map(({ labels }) => labels.get(rule.by)));
  const rank = ({ labels }: Sample): number => (failingGroups.has(labels.get(rule.by)) ? 0 : 1);
  return displayedSamples(text, rule.name)
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ line }) => line);
};

/** Returns only the samples that the check reads, which may otherwise be hidden behind thousands of others. */
const samplesText = ({ samples, fields }: BodyRules, text: string): string => {
  const lines = fields.flatMap(({ name }) => samplesOf(text, name).next().value?.line ?? []);
  return [...lines, ...(samples === undefined ? [] : sampleLinesForRule(text, samples))].join('\n');
};

/** How many labels a failure names. */
const MAX_NAMED_LABELS = 3;

const SERVERS_KEPT = 100;

/** HAProxy sends no new clients to a server of weight 0, but still calls it UP, and logs nothing about it. */
const effectiveState = (status: string, weight: string | undefined): string =>
  weight === '0' && /^(?:UP|no check)/u.test(status) ? 'DRAIN' : status;

/**
 * The servers of a load balancer. In its table, a row has one server's name (`svname`) and its state as the value, and
 * the rows FRONTEND and BACKEND are totals. In its metrics, the value counts the servers in the labelled `state`.
 */
const serversIn = (text: string, { by, servers }: SamplesRule): readonly BackendServer[] =>
  [...(servers === undefined ? [] : samplesOf(text, servers))].flatMap(({ labels, value }) => {
    const name = labels.get('svname');
    const isCount = /^\d{1,9}$/u.test(value);
    const state = isCount ? labels.get('state') : effectiveState(value, labels.get('weight'));
    if (!state || value === '0' || name === 'FRONTEND' || name === 'BACKEND') return [];
    return {
      backend: sanitiseLine(labels.get(by) ?? '', NAME_CHARS),
      ...(name && { name: sanitiseLine(name, NAME_CHARS) }),
      state: sanitiseLine(state, NAME_CHARS),
      count: isCount ? Number(value) : 1,
    };
  });

/** Counts the states of a backend's servers: " (1 DOWN, 2 MAINT)". Empty if the answer has none. */
const serverStates = (text: string, rule: SamplesRule, backend: string): string => {
  const counts = new Map<string, number>();
  for (const { state, count } of serversIn(text, rule).filter((server) => server.backend === backend))
    counts.set(state, (counts.get(state) ?? 0) + count);
  return counts.size === 0 ? '' : ` (${[...counts].map(([state, n]) => `${n} ${state}`).join(', ')})`;
};

/**
 * Returns at most `SERVERS_KEPT` servers. The servers that are not up come first, so that the limit hides none of them.
 */
const keptServers = (text: string, rule: SamplesRule): readonly BackendServer[] =>
  serversIn(text, rule)
    .toSorted((a, b) => Number(a.state === 'UP') - Number(b.state === 'UP'))
    .slice(0, SERVERS_KEPT);

const samplesFailure = (text: string, rule: SamplesRule): ProbeFailure | undefined => {
  const { name, by, message } = rule;
  if (firstSampleValue(text, name) === undefined)
    return probeFailure('body', `no ${name} in "${excerpt(text)}"`);
  const failingGroups = [...new Set(failingSamples(text, rule).map(({ labels }) => labels.get(by) ?? name))];
  if (failingGroups.length === 0) return undefined;
  const descriptions = failingGroups.map((group, index) =>
    sanitiseLine(index < MAX_NAMED_LABELS ? group + serverStates(text, rule, group) : group, NAME_CHARS),
  );
  return probeFailure('body', `${message} ${shortList(descriptions, MAX_NAMED_LABELS)}`);
};

/** Returns the first body rule that is violated, if any. `text` is undefined for invalid UTF-8. */
export const bodyFailure = (
  rules: BodyRules,
  text: string | undefined,
  document: unknown,
  values: HttpCheckResponse['json'],
): ProbeFailure | undefined => {
  if (text === undefined) return probeFailure('body', 'not valid UTF-8');
  if (text.trim() === '') return probeFailure('body', 'empty body');
  const { json, matches, samples, fields } = rules;
  const jsonProblem = document === undefined ? 'not JSON' : 'JSON, but not an object';
  if (json && !isJsonObject(document)) return probeFailure('body', `${jsonProblem}: ${excerpt(text)}`);
  // The body comes from the node: a pattern that is slow on long texts must not stop the console.
  if (matches !== undefined && !new RegExp(matches, 'u').test(text.slice(0, BODY_KEPT_CHARS)))
    return probeFailure('body', `no match of /${matches}/ in "${excerpt(text)}"`);
  if (rules.text !== undefined && text.trim() !== rules.text)
    return probeFailure('body', `expected "${rules.text}", got "${excerpt(text)}"`);
  if (samples !== undefined) return samplesFailure(text, samples);
  if (expectsJsonOrText(rules)) return undefined;
  // Without another rule, the fields show that this is the right answer.
  return fields.some(({ name }) => values !== undefined && Object.hasOwn(values, name))
    ? undefined
    : probeFailure('body', `no ${fields.map(({ name }) => name).join(', ')} in "${excerpt(text)}"`);
};

type ParsedBody = {
  /** The Content-Encoding of a compressed body, whose `text` is then empty. */
  readonly compression?: string;
  /** Undefined for invalid UTF-8. */
  readonly text?: string;
  /** The parsed JSON, if the body is JSON. */
  readonly document?: unknown;
  readonly values?: HttpCheckResponse['json'];
};

const parseBody = (rules: BodyRules, { contentEncoding, body }: HttpReply): ParsedBody => {
  const encoding = contentEncoding?.trim().toLowerCase();
  const compression = encoding === '' || encoding === 'identity' ? undefined : encoding;
  if (compression === undefined && !isUtf8(body)) return {};
  const text = compression === undefined ? utf8.decode(body) : '';
  const document = parseJson(text);
  return { compression, text, document, values: extractFieldValues(rules, text, document) };
};

/** Returns why the reply fails the check, if it does. `pageVerdict` is the fault that the page itself reports. */
const replyFailure = (
  spec: Check<'http'>,
  reply: HttpReply,
  { compression, text, document, values }: ParsedBody,
  pageVerdict: string | undefined,
): ProbeFailure | undefined => {
  // A wrong status is more useful than any fault of the body.
  if (!acceptsStatus(spec, reply.status)) return probeFailure('status', statusSummary(spec, reply));
  if (isBodyIgnored(spec)) {
    // A site's front page is not a health page, and an expected error status naturally comes with an error text.
    const reportsFault = pageVerdict !== undefined && spec.path !== '/' && reply.status === 200;
    return reportsFault ? probeFailure('body', pageVerdict) : undefined;
  }
  if (reply.bodyError !== undefined) return reply.bodyError;
  if (compression !== undefined)
    return probeFailure('body', `compressed with ${excerpt(compression)}, which was not asked for`);
  return bodyFailure(spec, text, document, values);
};

/** Returns the response to keep and, when it is not the expected one, the reason. */
export const readReply = (
  spec: Check<'http'>,
  reply: HttpReply,
): { readonly response: HttpCheckResponse; readonly failure?: ProbeFailure } => {
  const body = parseBody(spec, reply);
  const { document, values, text = utf8.decode(reply.body) } = body;
  const isMetrics = document === undefined && values !== undefined && readsMetrics(spec);
  const response: HttpCheckResponse = {
    kind: 'http',
    status: reply.status,
    body: sanitiseOutput(isMetrics ? samplesText(spec, text) : text, BODY_KEPT_CHARS),
    ...(values !== undefined && { json: values }),
    ...(spec.samples?.servers && { servers: keptServers(text, spec.samples) }),
  };
  const isPage = !isMetrics && spec.samples === undefined && reply.bodyError === undefined;
  const { verdict, quote } = isPage ? readHealthPage(text, document) : {};
  const failure = replyFailure(spec, reply, body, verdict);
  const isQuoted = quote !== undefined && (verdict !== undefined || reply.status >= 500);
  return { response: isQuoted ? { ...response, quote } : response, ...(failure && { failure }) };
};
