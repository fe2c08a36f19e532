/** Checks the answer of an HTTP or HTTPS endpoint: its status, its text, or values in JSON or in Prometheus metrics. */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind, Member } from './check-kind.ts';

export type JsonScalar = string | number | boolean | null;

/**
 * One value of a health answer.
 * - `status`: must equal `equals` or be in `oneOf`, otherwise the instance is degraded.
 * - `link`: the connection to another service; must equal `equals` if present.
 * - `raft`: leader, follower or candidate; with `roles`, the word that means each of them.
 * - `cluster-size`: the number of members that this one sees, or a JSONPath that finds each of them.
 * - `info`: shown, not judged.
 */
export type BodyField = {
  /** A field of a JSON object, a JSONPath that begins with `$`, a metric, or a column of a CSV table: `up{job="db"}`. */
  readonly name: string;
  readonly role: 'status' | 'link' | 'raft' | 'cluster-size' | 'info';
  readonly equals?: string;
  readonly oneOf?: readonly string[];
  /** For `status`: what another value means, for people who do not know the program: "its last snapshot failed". */
  readonly otherwise?: string;
  /** For `raft`: the role that each value means. Other values say nothing, so that a second field may. */
  readonly roles?: Readonly<Record<string, string>>;
  /** For `link`: the service that it connects to. */
  readonly service?: string;
  /** For `info`: what its number counts, such as "VMs". The tree then shows it. */
  readonly unit?: string;
  /** For `info` and `cluster-size`: the documented example value. */
  readonly example?: string | number;
};

/**
 * The samples of a metric, or the cells of a column in a CSV table, must all have the value `equals`; with `any`, one of
 * those that have the same label `by`. `otherwise` comes before the labels of those that do not: "no server for".
 */
export type SamplesRule = {
  readonly name: string;
  readonly by: string;
  readonly equals: string;
  readonly any?: true;
  readonly otherwise: string;
};

/** What a body must be. `text`: all of it, without trailing white space. `pattern`: it contains a match. */
export type BodyRule =
  | { readonly kind: 'json' }
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'pattern'; readonly pattern: string }
  | ({ readonly kind: 'samples' } & SamplesRule);

export type HttpCheck = CheckBase & {
  readonly kind: 'http' | 'https';
  readonly path: string;
  /** The status codes of a healthy service. */
  readonly status: readonly number[];
  /** Any body will do if absent. */
  readonly body?: BodyRule;
  /** Looked for in the body, which must then be JSON or metrics. */
  readonly fields: readonly BodyField[];
};
export type HttpAnswer = {
  readonly kind: 'http';
  readonly status: number;
  /** At most BODY_KEPT_CHARS characters; a cut is marked. */
  readonly body: string;
  /** The fields of the check by name, and the other top-level scalars of a JSON object. */
  readonly json?: Readonly<Record<string, JsonScalar>>;
};

const healthyValue = (field: BodyField, { raft, size }: Member): JsonScalar => {
  const { role, equals, oneOf, roles, example } = field;
  if (role === 'raft') return Object.entries(roles ?? {}).find(([, means]) => means === raft)?.[0] ?? raft;
  return role === 'cluster-size' ? size : (equals ?? oneOf?.[0] ?? example ?? '');
};

/** The values of a healthy member. */
export const healthyFields = (
  fields: readonly BodyField[],
  member: Member,
): Readonly<Record<string, JsonScalar>> =>
  Object.fromEntries(fields.map((field) => [field.name, healthyValue(field, member)]));

/** What else an answer needs; `lead` begins it: " and JSON". Empty if nothing. */
export const bodyText = (
  { body, fields }: Pick<HttpCheck, 'body' | 'fields'>,
  lead: 'and' | 'with' = 'and',
): string => {
  switch (body?.kind) {
    case 'json':
      return ` ${lead} JSON`;
    case 'text':
      return ` ${lead} "${body.text}"`;
    case 'pattern':
      return ` ${lead} a match of /${body.pattern}/`;
    case 'samples':
      return ` ${lead} ${body.equals} in ${body.any ? `one ${body.name} per ${body.by}` : `each ${body.name}`}`;
    case undefined:
      return fields.length === 0 ? '' : ` ${lead} ${fields.map(({ name }) => name).join(', ')}`;
    default:
      return body satisfies never;
  }
};

const urlOf = ({ kind, path }: HttpCheck, at: string): string => `${kind}://${at}${path}`;

export const http: CheckKind<HttpCheck, HttpAnswer> = {
  protocol: 'tcp',
  request: (check, host, port) => urlOf(check, hostPort(host, port)),
  expectation: (check) =>
    `${urlOf(check, `NODE:${check.port}`)} answers ${check.status.join(' or ')}${bodyText(check)}`,
  healthyAnswer: ({ status: [status = 200], body, fields }, member) => {
    if (body?.kind === 'text') return { kind: 'http', status, body: body.text };
    if (body?.kind === 'samples') return { kind: 'http', status, body: `${body.name} ${body.equals}` };
    const json = healthyFields(fields, member);
    return { kind: 'http', status, body: JSON.stringify(json), json };
  },
  answerText: ({ status, body }, isBrief) =>
    isBrief ? String(status) : `${status} ${body.replace(/\s+/gu, ' ')}`.trim(),
  errorCode: ({ status }, check) => (check.status.includes(status) ? undefined : String(status)),
};
