/**
 * Defines each kind of health check with its settings and display texts. The schemas of topology files and of
 * recordings are derived from these entries.
 */
import type * as z from 'zod';
import { remoteCommand } from '../text/shell-quote.ts';
import type {
  BodyField,
  BodyRules,
  CheckDescriber,
  CheckKind,
  CheckWith,
  JsonScalar,
  KindSchema,
  MemberReport,
  SettingSchemas,
} from './check-kind.ts';
import type { BackendServer, CheckResponse } from './response-schema.ts';

export type { CheckResponse };
export type HttpCheckResponse = Extract<CheckResponse, { kind: 'http' }>;
export type DnsResponse = Extract<CheckResponse, { kind: 'dns' }>;
type TcpResponse = Extract<CheckResponse, { kind: 'tcp' }>;
export type GrpcResponse = Extract<CheckResponse, { kind: 'grpc' }>;
export type TextResponse = Extract<CheckResponse, { kind: 'text' }>;
type Values = Readonly<Record<string, JsonScalar>>;

/** The states of the gRPC health service, by their numbers. */
export const GRPC_STATES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const;

/** Lets the compiler derive the type of a check from its settings. */
const checkKind = <
  const Name extends string,
  Shape extends z.ZodRawShape,
  KindResponse extends CheckResponse,
>(
  kind: CheckKind<Name, Shape, KindResponse>,
) => kind;

const healthyValue = (field: BodyField, { memberRole, size }: MemberReport): JsonScalar => {
  const { role, equals, oneOf, roles, example } = field;
  if (role === 'member-role')
    return Object.entries(roles ?? {}).find(([, meaning]) => meaning === memberRole)?.[0] ?? memberRole;
  return role === 'cluster-size' ? size : (equals ?? oneOf?.[0] ?? example ?? '');
};

const healthyFields = (fields: readonly BodyField[], member: MemberReport): Values =>
  Object.fromEntries(
    fields.flatMap((field) =>
      ['fault', 'no-takeover'].includes(field.role) || field.synchronous
        ? []
        : [[field.name, healthyValue(field, member)]],
    ),
  );

/** The healthy answer of a service that reports values in a protocol other than HTTP. */
const healthyTextResponse = ({ text, fields }: BodyRules, member: MemberReport): TextResponse => {
  const json = healthyFields(fields, member);
  return { kind: 'text', body: text ?? JSON.stringify(json), json };
};

const bodyOnOneLine = ({ body }: TextResponse): string => body.replace(/\s+/gu, ' ').trim();

const STATUS_CLASSES = ['2xx', '3xx', '4xx'] as const;
type ExpectedStatus = number | (typeof STATUS_CLASSES)[number];

/** Any of these statuses shows that a web server works, whether or not it has the requested page. */
export const BELOW_500: readonly ExpectedStatus[] = STATUS_CLASSES;

/** Whether the HTTP status is listed, by itself or by its class. */
export const acceptsStatus = (
  check: { readonly status: readonly ExpectedStatus[] },
  status: number,
): boolean =>
  check.status.some((expected) => expected === status || expected === `${Math.floor(status / 100)}xx`);

/** Checks the answer of an HTTP or HTTPS endpoint: its status, its text, or values in JSON or in Prometheus metrics. */
const http = checkKind({
  names: ['http', 'https'],
  settings: ({
    urlPath,
    oneOrMore,
    integer,
    choice,
    flag,
    text,
    regularExpression,
    block,
    fields,
  }: SettingSchemas) => ({
    path: urlPath.default('/'),
    /** The status codes of a healthy service, or whole classes of them. */
    status: oneOrMore(integer.min(100).max(599).or(choice(STATUS_CLASSES)), [
      'is not an HTTP status',
      'write it like 200 or 2xx, or several as [200, 429]',
    ]).default([200]),
    json: flag.exactOptional(),
    text: text.exactOptional(),
    matches: regularExpression.exactOptional(),
    samples: block({
      name: text,
      by: text,
      equals: text,
      any: flag.exactOptional(),
      message: text,
      servers: text.exactOptional(),
    }).exactOptional(),
    /** The body must then be JSON or metrics. */
    fields,
  }),
  protocol: 'tcp',
  request: ({ kind, path, site }, host, port) =>
    `${kind}://${hostPort(host, port)}${path}${site ? ` as ${site}` : ''}`,
  healthyResponse: ({ status: [expected = 200], text, samples, fields }, member): HttpCheckResponse => {
    const status = Number(String(expected).replace('xx', '00'));
    if (samples !== undefined) return { kind: 'http', status, body: `${samples.name} ${samples.equals}` };
    if (text !== undefined) return { kind: 'http', status, body: text };
    const json = healthyFields(fields, member);
    return { kind: 'http', status, body: JSON.stringify(json), json };
  },
  responseText: ({ status, body }) => `${status} ${bodySummary(body)}`.trim(),
  errorCode: ({ status }, check) => (acceptsStatus(check, status) ? undefined : String(status)),
});

/** Checks over UDP that a DNS server returns an A record, or the expected error code. */
const dns = checkKind({
  names: ['dns'],
  settings: ({ hostName, choice, ipv4 }: SettingSchemas) => ({
    query: hostName,
    type: choice(['A']).default('A'),
    /** The A record that must be among the answers. */
    address: ipv4.exactOptional(),
    /** Instead of an address: an error that shows that the server works, although it does not know the name. */
    rcode: choice(['REFUSED', 'NXDOMAIN']).exactOptional(),
  }),
  validate: ({ address, rcode }) =>
    (address === undefined) === (rcode === undefined)
      ? ['does not say which answer is right', 'write either address or rcode']
      : undefined,
  protocol: 'udp',
  request: ({ query, type }, host, port) => `dig @${host} -p ${port} ${query} ${type}`,
  healthyResponse: ({ address, rcode = 'NOERROR' }): DnsResponse => ({
    kind: 'dns',
    rcode,
    addresses: address === undefined ? [] : [address],
  }),
  responseText: ({ rcode, addresses }) => `${rcode} ${addresses.join(' ')}`.trim(),
  errorCode: ({ rcode }) => rcode,
});

/** The protocols in which a `tcp` check can ask for TLS. */
const STARTTLS_PROTOCOLS = ['smtp', 'imap', 'pop3', 'ftp', 'postgresql'] as const;
export type StartTlsProtocol = (typeof STARTTLS_PROTOCOLS)[number];

/**
 * Checks that a TCP port accepts connections, with TLS if the service speaks it there. With `onlyDates`, the certificate
 * may have any CA and any name. That is safe, because the check sends no secret.
 */
const tcp = checkKind({
  names: ['tcp'],
  settings: ({ flag, choice }: SettingSchemas) => ({
    tls: flag.exactOptional(),
    onlyDates: flag.exactOptional(),
    starttls: choice(STARTTLS_PROTOCOLS).exactOptional(),
  }),
  validate: ({ tls, onlyDates, starttls }) => {
    if (starttls && !onlyDates)
      return [
        'has starttls, which only reads the dates of a certificate',
        'add tls: true and onlyDates: true',
      ];
    return onlyDates && !tls ? ['has onlyDates, but does not use TLS', 'add tls: true'] : undefined;
  },
  protocol: 'tcp',
  request: ({ tls, starttls }, host, port) => {
    const option = starttls ? ` -starttls ${starttls === 'postgresql' ? 'postgres' : starttls}` : '';
    return `${tls ? `openssl s_client${option} -connect` : 'tcp'} ${hostPort(host, port)}`;
  },
  healthyResponse: (): TcpResponse => ({ kind: 'tcp' }),
  responseText: ({ isListed }) => (isListed ? 'the node reports that it listens' : 'connected'),
});

/** Asks the standard health service of a gRPC server (grpc.health.v1). */
const grpc = checkKind({
  names: ['grpc'],
  settings: ({ name, flag }: SettingSchemas) => ({
    /** The name that the server has registered; empty for the server as a whole. */
    service: name(/^[A-Za-z0-9_][A-Za-z0-9_./-]{0,199}$/u, [
      'is not a name of a gRPC service',
      'write it like package.Service, or leave it out',
    ]).default(''),
    tls: flag.default(true),
  }),
  protocol: 'tcp',
  request: ({ service, tls }, host, port) =>
    [
      `grpc-health-probe -addr ${hostPort(host, port)}`,
      ...(tls ? ['-tls'] : []),
      ...(service === '' ? [] : [`-service ${service}`]),
    ].join(' '),
  healthyResponse: (): GrpcResponse => ({ kind: 'grpc', state: 'SERVING' }),
  responseText: ({ state }) => state,
  errorCode: ({ state }) => (state === 'SERVING' ? undefined : state),
});

/** Sends lines to a service that speaks a protocol of its own, such as Redis, and checks values in its answer. */
const line = checkKind({
  names: ['line'],
  settings: ({ oneOrMore, text, regularExpression, fields }: SettingSchemas) => ({
    send: oneOrMore(text, [
      'is not a line to send',
      'write it like PING, or several as [AUTH watch -, INFO]',
    ]),
    text: text.exactOptional(),
    matches: regularExpression.exactOptional(),
    /** The fields are matched at the start of a line: `role:master`, `Mode: leader`, `STAT accepting_conns 1`. */
    fields,
  }),
  protocol: 'tcp',
  request: ({ send }, host, port) => `${send.join(', ')} to ${hostPort(host, port)}`,
  healthyResponse: healthyTextResponse,
  responseText: bodyOnOneLine,
});

/** Asks MongoDB for its state, as each of its clients does before it logs in. */
const mongodb = checkKind({
  names: ['mongodb'],
  // The fields are looked up in the answer to `hello`, or are the `state` and the `primary` that follow from it.
  settings: ({ fields }: SettingSchemas) => ({ fields }),
  protocol: 'tcp',
  request: (_, host, port) => `mongosh ${hostPort(host, port)} --eval 'db.hello()'`,
  healthyResponse: healthyTextResponse,
  responseText: bodyOnOneLine,
});

export const LOGGED_IN = 'logged in';

/** Logs in to MariaDB or MySQL without a password or privileges, and reads variables that every user may see. */
const mysql = checkKind({
  // MariaDB and MySQL authenticate differently, so each has its own name.
  names: ['mariadb', 'mysql'],
  // The fields are names of status or system variables in any case, or the `role` that follows from them.
  settings: ({ fields }: SettingSchemas) => ({ fields }),
  protocol: 'tcp',
  request: ({ kind }, host, port) => `${kind} -h ${host} -P ${port} -u plasmatop -e 'show global status'`,
  healthyResponse: ({ fields }, member) =>
    healthyTextResponse(fields.length === 0 ? { fields, text: LOGGED_IN } : { fields }, member),
  responseText: bodyOnOneLine,
});

/** A kind without settings, whose healthy answer is always `body`. */
const handshake = (body: string) => ({
  settings: () => ({}),
  protocol: 'tcp' as const,
  healthyResponse: (): TextResponse => ({ kind: 'text', body }),
  responseText: bodyOnOneLine,
});

export const HAS_ROOT_ENTRY = 'gives its root entry';

/** Reads the root DSE of an LDAP server, which needs no login. */
const ldap = checkKind({
  names: ['ldap'],
  ...handshake(HAS_ROOT_ENTRY),
  request: (_, host, port) => `ldapsearch -x -H ldap://${hostPort(host, port)} -s base -b '' 1.1`,
});

export const RESPONDS_TO_LOGINS = 'answers logins';

/** Sends an MQTT CONNECT without a password. A refusal also proves that the broker works. */
const mqtt = checkKind({
  names: ['mqtt'],
  ...handshake(RESPONDS_TO_LOGINS),
  request: (_, host, port) => `MQTT CONNECT to ${hostPort(host, port)}`,
});

export const REQUESTS_PASSWORD = 'asks for a password';

/** Sends PostgreSQL a StartupMessage, and disconnects when the server asks for the password. */
const postgresql = checkKind({
  names: ['postgresql'],
  ...handshake(REQUESTS_PASSWORD),
  request: (_, host, port) => `psql postgresql://plasmatop@${hostPort(host, port)}/postgres`,
});

/** The placeholder for the port of a `command` check. */
export const NO_PORT = 0;
/** With one interval and two timeouts, a command that hangs counts as failing within 20 s. */
export const COMMAND_INTERVAL_MS = 10_000;
export const COMMAND_TIMEOUT_MS = 3000;
/** These limits protect the node, on which each run starts a process. */
export const COMMAND_LIMITS = { minIntervalMs: 1000, maxTimeoutMs: 60_000 } as const;
/** The longest backoff after a command that keeps hanging, unless its interval is longer. */
export const HUNG_COMMAND_BACKOFF_MS = 60_000;

/** Runs a program on the node, over ssh and without sudo, and checks its exit code and its output. */
const command = checkKind({
  names: ['command'],
  settings: ({ argv, oneOrMore, integer, regularExpression, flag, fields }: SettingSchemas) => ({
    run: argv,
    /** The exit codes of a healthy service. */
    exit: oneOrMore(integer.min(0).max(124), [
      'is not an exit code',
      'write it like 0, or several as [0, 1]; those above 124 belong to the shell',
    ]).default([0]),
    /** One line of the output must match it. */
    matches: regularExpression.exactOptional(),
    /** No line may match it. */
    fails: regularExpression.exactOptional(),
    /** The program is a monitoring plugin: it exits with 1 for a warning, 2 for an error, and 3 if it cannot tell. */
    plugin: flag.exactOptional(),
    /** The fields are looked up in JSON on the standard output, or else at the start of its lines. */
    fields,
  }),
  validate: ({ plugin, exit, fields, matches, fails }) =>
    plugin && (exit.join() !== '0' || fields.length > 0 || (matches ?? fails) !== undefined)
      ? [
          'is a plugin, whose exit code and first line say everything',
          'remove "exit", "matches", "fails" and "fields"',
        ]
      : undefined,
  request: ({ run }) => remoteCommand(run),
  healthyResponse: ({ fields }, member): TextResponse =>
    fields.length === 0 ? { kind: 'text', body: '' } : healthyTextResponse({ fields }, member),
  responseText: (response) => bodyOnOneLine(response) || 'no output',
  errorCode: ({ json }) => (json?.exit === undefined ? undefined : `exit ${json.exit}`),
});

export const CHECK_KINDS = [
  http,
  dns,
  tcp,
  grpc,
  line,
  mongodb,
  mysql,
  ldap,
  mqtt,
  postgresql,
  command,
] as const;

type AnyKind = (typeof CHECK_KINDS)[number];
type Entry<Name, Shape> = { readonly names: readonly Name[]; readonly settings: (schemas: never) => Shape };

type LoadedCheck<Kind> =
  Kind extends Entry<infer Name, infer Shape extends z.ZodRawShape> ? CheckWith<Name, Shape> : never;
type SettingsInput<Kind> =
  Kind extends Entry<infer Name, infer Shape extends z.ZodRawShape>
    ? Readonly<z.input<KindSchema<Name, Shape>>>
    : never;

/** A check of any kind, with its defaults filled in. */
export type AnyCheck = LoadedCheck<AnyKind>;
/** The kind and the settings of a check as they are written in a topology file. */
export type CheckSettingsInput = SettingsInput<AnyKind>;

/** A check of this kind, or of one that shares its entry. */
export type Check<Name, Any = AnyCheck> = Any extends { readonly kind: infer Names }
  ? Name extends Names
    ? Any
    : never
  : never;

const KINDS_BY_NAME = Object.fromEntries(
  CHECK_KINDS.flatMap((kind) => kind.names.map((name): [string, unknown] => [name, kind])),
) as Readonly<Record<AnyCheck['kind'], CheckDescriber<AnyCheck, CheckResponse>>>;

export const checkKindOf = ({ kind }: AnyCheck): CheckDescriber<AnyCheck, CheckResponse> =>
  KINDS_BY_NAME[kind];

export const isHttp = (check: AnyCheck): check is Check<'http'> =>
  check.kind === 'http' || check.kind === 'https';

export const appliesTo = ({ nodes }: Pick<AnyCheck, 'nodes'>, node: string) => nodes?.includes(node) ?? true;

/** Whether the check requests the front page of a web server or proxy, and accepts any page, even a 404. */
export const isFrontPage = (check: AnyCheck): boolean =>
  isHttp(check) && check.path === '/' && acceptsStatus(check, 404);

/** A plugin's state and summary are read like the fields of any other answer. */
const PLUGIN_FIELDS: readonly BodyField[] = [
  { name: 'state', role: 'status', equals: 'OK', warning: ['WARNING'] },
  { name: 'summary', role: 'reason' },
];

export const fieldsOf = (check: AnyCheck): readonly BodyField[] => {
  if (check.kind === 'command' && check.plugin) return PLUGIN_FIELDS;
  return 'fields' in check ? check.fields : [];
};

/** The names of the other fields by which this one is evaluated. */
export const referencedFields = ({ atLeast, unless = {} }: BodyField): readonly string[] => [
  ...(typeof atLeast === 'string' ? [atLeast] : []),
  ...Object.keys(unless),
];

/** The field values in the answer, by name; undefined if it has none. */
export const responseValues = (response: CheckResponse | undefined): Values | undefined =>
  response !== undefined && 'json' in response ? response.json : undefined;

/** `host:port`, with an IPv6 address in brackets. */
export const hostPort = (host: string, port: number | string): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

/** Whether the check reads the state of a load balancer's backends. */
export const isBackendTable = (spec: AnyCheck): boolean =>
  isHttp(spec) && spec.samples?.servers !== undefined;

/** The servers that the answer of a load balancer lists. */
export const serversOf = (response: CheckResponse | undefined): readonly BackendServer[] =>
  (response?.kind === 'http' && response.servers) || [];

/** A body on one line. The markup of a web page says nothing about health, so only its title is given. */
export const bodySummary = (body: string): string => {
  const line = body.replace(/\s+/gu, ' ');
  if (!/^ ?<(?:!doctype html|html|head|body)/iu.test(line)) return line;
  const [, title] = /<(?:title|h1)>([^<]+)/iu.exec(line) ?? [];
  return title === undefined ? '(a web page)' : `(the web page "${title.trim()}")`;
};
