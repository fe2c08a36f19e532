/** Compares an HTTP reply with what the check expects and selects the part to keep. Pure. */

import { isUtf8 } from 'node:buffer';
import { query } from 'jsonpath-rfc9535';
import type { BackendServer } from '../../model/answer-schema.ts';
import type { BodyRules, JsonScalar, SamplesRule } from '../../model/checks/check-kind.ts';
import { acceptsStatus, type Check, type HttpAnswer } from '../../model/checks/kinds.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { shortList } from '../../model/text/durations.ts';
import { redactByContext } from '../../model/text/redact.ts';
import { sanitiseLine, sanitiseMessage, sanitiseOutput } from '../../model/text/sanitise.ts';
import { isSecretField } from '../../model/text/secret-names.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';
import { type Sample, sampleOf, samplesOf, shownSamples } from './metrics-text.ts';
import { readStatusWords } from './status-words.ts';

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
  readonly broken?: ProbeFailure;
};

/** `narrowed` gives up after this many matching lines, because filtering then saves little. */
const LINES_NARROWED = 100;

const utf8 = new TextDecoder('utf-8');

/** A field that the check names is compared between nodes, so a random ID in it must stay. */
const wantedText = (text: string): string => sanitiseLine(redactByContext(text, FIELD_CHARS), FIELD_CHARS);

const otherText = (name: string, text: string): string =>
  isSecretField(name, text) ? '***' : sanitiseMessage(text, FIELD_CHARS);

/** `otherName` is the name of the field, if the check does not ask for it. */
const scalar = (value: unknown, otherName?: string): JsonScalar | undefined => {
  if (typeof value === 'string')
    return otherName === undefined ? wantedText(value) : otherText(otherName, value);
  // 1e999 parses to Infinity, which JSON cannot represent.
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value);
  return typeof value === 'boolean' || value === null ? value : undefined;
};

/** The top-level scalars of a JSON object, at most 32: the fields that the check names first, then the others. */
export const scalarFields = (
  value: Record<string, unknown>,
  wanted: readonly string[] = [],
): Readonly<Record<string, JsonScalar>> => {
  // Without a prototype, `__proto__` is an ordinary field name.
  const fields: Record<string, JsonScalar> = Object.create(null);
  let kept = 0;
  for (const name of [...wanted.filter((one) => Object.hasOwn(value, one)), ...Object.keys(value)]) {
    if (kept === FIELDS_KEPT) break;
    const safeName = sanitiseLine(name, NAME_CHARS);
    const field = scalar(value[name], wanted.includes(name) ? undefined : safeName);
    if (field === undefined || Object.hasOwn(fields, safeName)) continue;
    fields[safeName] = field;
    kept += 1;
  }
  return fields;
};

const statusSummary = (spec: Check<'http'>, reply: HttpReply): string => {
  const reason = STATUS_CODES[reply.status] ?? sanitiseMessage(reply.statusText, EXCERPT_CHARS);
  const moved = reply.status >= 300 && reply.status < 400 && reply.location;
  return [
    `${reply.status} ${reason}`.trim(),
    ...(moved ? [`redirects to ${sanitiseMessage(moved, FIELD_CHARS / 2)}`] : []),
    // A server error is unexpected whatever the check accepts.
    ...(reply.status >= 500 || spec.status.join() === '200' ? [] : [`expected ${spec.status.join(' or ')}`]),
  ].join(', ');
};

const excerpt = (text: string): string => sanitiseMessage(text, EXCERPT_CHARS);

/** True if the check expects JSON or a certain text, so the body is not read as metrics. */
const isNoMetrics = ({ json, text, matches }: BodyRules): boolean => json || (text ?? matches) !== undefined;

/** True if the check may read the body as metrics, which can be thousands of lines. */
export const readsMetrics = (rules: BodyRules): boolean =>
  rules.samples !== undefined || (rules.fields.length > 0 && !isNoMetrics(rules));

/** True if the check has a regular expression or a complex JSONPath, which can be slow even on a short answer. */
export const hasOwnPattern = ({ matches, fields }: BodyRules): boolean =>
  matches !== undefined || fields.some(({ name }) => name.startsWith('$') && /\.\.|\?/u.test(name));

/**
 * Reduces a metrics body to the lines that the check may read. It uses a plain byte search, because services report
 * thousands of lines at every poll. Other bodies, and metrics without a matching line, are returned unchanged.
 */
export const narrowed = (rules: BodyRules, bytes: Uint8Array): Buffer => {
  const body = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const isMetrics = ['# HELP ', '# TYPE '].includes(body.toString('latin1', 0, 7));
  if (!isMetrics || isNoMetrics(rules)) return body;
  const selectors = [...rules.fields, ...(rules.samples ? [rules.samples] : [])];
  if (rules.samples?.servers) selectors.push({ ...rules.samples, name: rules.samples.servers });
  const lines = new Map<number, Buffer>();
  for (const start of new Set(selectors.map(({ name }) => `\n${name.split('{', 1)[0]}`)))
    for (let at = body.indexOf(start); at !== -1; at = body.indexOf(start, at + 1)) {
      if (lines.size === LINES_NARROWED) return body;
      const end = body.indexOf('\n', at + 1);
      lines.set(at, body.subarray(at, end === -1 ? undefined : end));
    }
  return lines.size === 0 ? body : Buffer.concat([...lines.values()]).subarray(1);
};

export const isBodyIgnored = (rules: BodyRules): boolean => !isNoMetrics(rules) && !readsMetrics(rules);

const SEPARATOR = /^[:=\s]\s*/u;

/** Returns the values of the lines that begin with these names: `role:master`, `Mode: leader`. */
export const lineValues = (text: string, names: readonly string[]): Readonly<Record<string, string>> => {
  const lines = text.split(/\r?\n/u);
  return Object.fromEntries(
    names.flatMap((name) => {
      const rest = lines.find((one) => one.startsWith(name) && SEPARATOR.test(one.slice(name.length)));
      return rest === undefined ? [] : [[name, wantedText(rest.slice(name.length).replace(SEPARATOR, ''))]];
    }),
  );
};

/** Extracts the check's fields from `value` (the parsed JSON), or else from `text`. Undefined if there are none. */
export const valuesIn = (
  rules: BodyRules,
  text: string,
  value: unknown,
): Readonly<Record<string, JsonScalar>> | undefined => {
  const { fields } = rules;
  const names = fields.map(({ name }) => name);
  const paths = names.filter((name) => name.startsWith('$'));
  const sizes = fields.flatMap(({ name, role }) => (['cluster-size', 'replicas'].includes(role) ? name : []));
  if (value !== undefined) {
    const own = isJsonObject(value) ? scalarFields(value, names) : {};
    const found = paths.flatMap((path) => {
      const scalars = query(value as Parameters<typeof query>[0], path).map((one) => scalar(one));
      // A program may list its members instead of counting them.
      const isList = sizes.includes(path) && scalars.length > 0 && typeof scalars[0] !== 'number';
      const found = isList ? scalars.length : scalars[0];
      return found === undefined ? [] : [[path, found] as const];
    });
    return isJsonObject(value) || found.length > 0 ? { ...own, ...Object.fromEntries(found) } : undefined;
  }
  if (rules.matches !== undefined && names.length > 0) return lineValues(text, names);
  if (!readsMetrics(rules)) return undefined;
  const samples = names.concat(rules.samples?.name ?? []).flatMap((name) => {
    const sample = sampleOf(text, name);
    return sample === undefined ? [] : [[name, sample] as const];
  });
  return samples.length === 0 ? undefined : Object.fromEntries(samples);
};

const wrongSamples = (text: string, { name, by, equals, any }: SamplesRule): readonly Sample[] => {
  const samples = [...samplesOf(text, name)];
  const isRight = ({ value }: Sample): boolean => value === equals;
  const enough = new Set(any ? samples.filter(isRight).map(({ labels }) => labels.get(by)) : []);
  return samples.filter((sample) => !isRight(sample) && !enough.has(sample.labels.get(by)));
};

/** Returns the lines of the rule's samples. Failing samples come first, because a long text is clipped. */
const ruledLines = (text: string, rule: SamplesRule): readonly string[] => {
  const wrong = new Set(wrongSamples(text, rule).map(({ labels }) => labels.get(rule.by)));
  const rank = ({ labels }: Sample): number => (wrong.has(labels.get(rule.by)) ? 0 : 1);
  return shownSamples(text, rule.name)
    .toSorted((a, b) => rank(a) - rank(b))
    .map(({ line }) => line);
};

/** Returns only the samples that the check reads, which may otherwise be hidden behind thousands of others. */
const samplesText = ({ samples, fields }: BodyRules, text: string): string => {
  const lines = fields.flatMap(({ name }) => samplesOf(text, name).next().value?.line ?? []);
  return [...lines, ...(samples === undefined ? [] : ruledLines(text, samples))].join('\n');
};

/** How many labels a failure names. */
const NAMED = 3;

const SERVERS_KEPT = 100;

/** The servers in the table or in the metrics of a load balancer. */
const serversIn = (text: string, { by, servers }: SamplesRule): readonly BackendServer[] =>
  [...(servers === undefined ? [] : samplesOf(text, servers))].flatMap(({ labels, value }) => {
    const name = labels.get('svname');
    const isCount = /^\d{1,9}$/u.test(value);
    const state = isCount ? labels.get('state') : value;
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

/** The servers that are not up come first, so that the limit hides none of them. */
const keptServers = (text: string, rule: SamplesRule): readonly BackendServer[] =>
  serversIn(text, rule)
    .toSorted((one, other) => Number(one.state === 'UP') - Number(other.state === 'UP'))
    .slice(0, SERVERS_KEPT);

const samplesFailure = (text: string, rule: SamplesRule): ProbeFailure | undefined => {
  const { name, by, otherwise } = rule;
  if (sampleOf(text, name) === undefined) return probeFailure('body', `no ${name} in "${excerpt(text)}"`);
  const wrong = [...new Set(wrongSamples(text, rule).map(({ labels }) => labels.get(by) ?? name))];
  if (wrong.length === 0) return undefined;
  const named = wrong.map((one, index) =>
    sanitiseLine(index < NAMED ? one + serverStates(text, rule, one) : one, NAME_CHARS),
  );
  return probeFailure('body', `${otherwise} ${shortList(named, NAMED)}`);
};

/** Returns the first body rule that is violated, if any. `text` is undefined for invalid UTF-8. */
export const bodyFailure = (
  rules: BodyRules,
  text: string | undefined,
  value: unknown,
  values: HttpAnswer['json'],
): ProbeFailure | undefined => {
  if (text === undefined) return probeFailure('body', 'not valid UTF-8');
  if (text.trim() === '') return probeFailure('body', 'empty body');
  const { json, matches, samples, fields } = rules;
  const instead = value === undefined ? 'not JSON' : 'JSON, but not an object';
  if (json && !isJsonObject(value)) return probeFailure('body', `${instead}: ${excerpt(text)}`);
  // The body comes from the node: a pattern that is slow on long texts must not stop the console.
  if (matches !== undefined && !new RegExp(matches, 'u').test(text.slice(0, BODY_KEPT_CHARS)))
    return probeFailure('body', `no match of /${matches}/ in "${excerpt(text)}"`);
  if (rules.text !== undefined && text.trim() !== rules.text)
    return probeFailure('body', `expected "${rules.text}", got "${excerpt(text)}"`);
  if (samples !== undefined) return samplesFailure(text, samples);
  // Without another rule, the fields show that this is the right answer.
  return isNoMetrics(rules) || fields.some(({ name }) => values !== undefined && Object.hasOwn(values, name))
    ? undefined
    : probeFailure('body', `no ${fields.map(({ name }) => name).join(', ')} in "${excerpt(text)}"`);
};

/** Returns the answer to keep and, when it is not the expected one, the reason. */
export const readReply = (
  spec: Check<'http'>,
  reply: HttpReply,
): { readonly answer: HttpAnswer; readonly failure?: ProbeFailure } => {
  const encoding = reply.contentEncoding?.trim().toLowerCase();
  const compressed = encoding !== undefined && encoding !== '' && encoding !== 'identity';
  const text = compressed ? '' : isUtf8(reply.body) ? utf8.decode(reply.body) : undefined;
  const value = text === undefined ? undefined : parseJson(text);
  const values = text === undefined ? undefined : valuesIn(spec, text, value);
  const bodyText = text ?? utf8.decode(reply.body);
  const isMetrics = value === undefined && values !== undefined && readsMetrics(spec);
  const answer: HttpAnswer = {
    kind: 'http',
    status: reply.status,
    body: sanitiseOutput(isMetrics ? samplesText(spec, bodyText) : bodyText, BODY_KEPT_CHARS),
    ...(values !== undefined && { json: values }),
    ...(spec.samples?.servers && { servers: keptServers(bodyText, spec.samples) }),
  };
  const wrongBody = (): ProbeFailure | undefined =>
    reply.broken ??
    (compressed
      ? probeFailure('body', `compressed with ${excerpt(encoding)}, which was not asked for`)
      : bodyFailure(spec, text, value, values));
  // A wrong status is more useful than any fault of the body.
  const isExpected = acceptsStatus(spec, reply.status);
  const isPage = !isMetrics && spec.samples === undefined && reply.broken === undefined;
  const { verdict, quote } = isPage ? readStatusWords(bodyText, value) : {};
  // A site's front page is not a health page, and an expected error status naturally comes with an error text.
  const reportsFault = verdict !== undefined && spec.path !== '/' && reply.status === 200;
  const reportedFailure = reportsFault ? probeFailure('body', verdict) : undefined;
  const failure = isExpected
    ? isBodyIgnored(spec)
      ? reportedFailure
      : wrongBody()
    : probeFailure('status', statusSummary(spec, reply));
  const isQuoted = quote !== undefined && (verdict !== undefined || reply.status >= 500);
  return { answer: isQuoted ? { ...answer, quote } : answer, ...(failure && { failure }) };
};
