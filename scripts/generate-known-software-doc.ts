/** Writes docs/known-software.md from the files in known/; a test fails when the page is stale. */
import { writeFileSync } from 'node:fs';
import { type KnownSoftware, knownSoftware, shippedSoftware } from '../src/config/topology/known-software.ts';
import { checkSchema } from '../src/config/topology/schema.ts';
import type { BodyField } from '../src/model/checks/check-kind.ts';
import { type AnyCheck, fieldsOf, isFrontPage, isHttp } from '../src/model/checks/kinds.ts';

const INTRODUCTION = `plasmatop recognises the programs on this page when it [discovers the services](topology.md#discover-the-services) of a cluster, and checks them without any configuration.

- A program is recognised by the name of its systemd unit, with or without an instance (\`@…\`). Some programs are also recognised by their executable, whatever the unit is called.
- The ports below are the defaults. plasmatop also tries the other ports on which the program listens, and HTTPS in place of HTTP. If no check is answered, plasmatop falls back to a generic health endpoint or a TCP connection.
- A check fails if it gets no answer in time, or an error. An HTTP check expects status 200, unless another status is listed. The text in quotation marks is what the console reports.
- A command runs on the node as the ssh account, without sudo, and must exit with 0 unless other codes are listed.
- "Tested with" lists the versions whose real answers, both healthy and faulty, are part of plasmatop's test suite. For an untested program, plasmatop may miss or misread a fault, and does not predict the impact on users.
- "Setup" says what you may have to configure before the program answers a check. Until then, the service's page in the console names what is unknown.
- "Cannot see" names known gaps, and is not a complete list. [Limits](limits.md) has the gaps that apply to all programs.

The state of the unit, its log and its listening sockets are watched for every service, also for a program that is not listed here. You can [describe your own software](topology.md#describe-your-own-software) in the same format as the files in [\`known/\`](../known).`;

/** Explanations for rules that a file expresses as a script, a pattern or a metric, by first unit and id of the check. */
export const RULES: Readonly<Record<string, readonly string[]>> = {
  'haproxy backends': ['Unhealthy if a backend has no working server.'],
  'chrony sources': ['Unhealthy if chronyd does not answer.'],
  'keepalived addresses': [
    'The script reads the virtual addresses from `/etc/keepalived/keepalived.conf`, and looks for each one on the node and with ARP.',
    'Unhealthy if no host answers for an address, or if two nodes hold the same address.',
  ],
  'mariadb state': ['Unhealthy if a read-only replica has stopped replicating.'],
  'slurmctld nodes': ['Unhealthy if no partition is up with at least one node that accepts jobs.'],
  'slurmd controller': ['Unhealthy if the node cannot reach the controller.'],
  'slurmd daemon': ['Unhealthy if the local slurmd does not report its status.'],
  'slurmd state': [
    'Unhealthy if the node is down, invalid or not responding, or if Slurm has drained it after a failed prolog, epilog or kill. A node that an administrator has drained is healthy.',
  ],
  'traefik services': ['Unhealthy if a service of Traefik has no working server.'],
};

/** Describes the installations that `votesIf` detects. The key is the first unit of the program. */
export const VOTING_INSTALLATIONS: Readonly<Record<string, string>> = {
  mariadb: 'in a Galera cluster',
  mysql: 'in a Galera cluster',
  'nats-server': 'with JetStream',
  patroni: 'with `synchronous_mode_strict`',
  vault: 'with Raft storage',
};

/** The role `inactive` is left out: a `status` or `fault` field reports the same state, and says why. */
const ROLE_FAULTS: Readonly<Record<string, string>> = {
  candidate: 'the member has no leader or primary',
  removed: 'the member does not belong to a group',
};

/** A longer command is described as a shell script instead of being quoted. */
const COMMAND_CHARS = 100;

/** A longer text is printed only for the first program that has it, and later programs link to that one. */
const REPEATED_CHARS = 140;

const code = (text: string | number): string => `\`${text}\``;
const capitalise = (text: string): string => text.replace(/^./u, (first) => first.toUpperCase());
const unique = (texts: readonly string[]): string[] => [...new Set(texts)];
const either = (texts: readonly string[]): string =>
  new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(texts);
const bullets = (lines: readonly string[], indent: string): string =>
  lines.map((line) => `\n${indent}- ${line}`).join('');

const titleOf = ({ title, units }: KnownSoftware): string => title ?? units[0] ?? '';

const checksOf = ({ checks, commands = [] }: KnownSoftware): readonly AnyCheck[] =>
  [...checks, ...commands].map((check) => checkSchema.parse(check));

/** No server answers this query: `discover` writes the check as a comment, for the operator to fill in. */
const isPlaceholder = (check: AnyCheck): boolean => check.kind === 'dns' && check.query.endsWith('.example');

const requestText = (check: AnyCheck): string => {
  const port = `port ${check.port}`;
  switch (check.kind) {
    case 'http':
    case 'https': {
      const statuses = isFrontPage(check) && check.status.includes(302) ? [] : check.status.map(String);
      const expected = statuses.length === 0 ? 'a page, a redirect, 401, 403 or 404' : either(statuses);
      return `HTTP request for ${code(check.path)} on ${port}${expected === '200' ? '' : `, expecting ${expected}`}`;
    }
    case 'dns':
      return `DNS query for ${code(check.query)} on ${port}, expecting ${code(check.address ?? check.rcode ?? '')}`;
    case 'tcp':
      return `TCP connection to ${port}`;
    case 'grpc':
      return `gRPC health check on ${port}`;
    case 'line':
      return `${check.send.map(code).join(', ')} sent to ${port}`;
    case 'mongodb':
      return `${code('db.hello()')} on ${port}, without a login`;
    case 'mariadb':
    case 'mysql':
      return `Database login as the user ${code('plasmatop')} on ${port}, to read status variables`;
    case 'ldap':
      return `Anonymous LDAP search for the root DSE on ${port}`;
    case 'mqtt':
      return `MQTT ${code('CONNECT')} on ${port}; a refused login also passes`;
    case 'postgresql':
      return `PostgreSQL login as ${code('plasmatop')} on ${port}, which ends at the password prompt`;
    case 'command': {
      const line = check.run
        .map((argument) => (argument.includes(' ') ? `'${argument}'` : argument))
        .join(' ');
      const exits = either(check.exit.map(String));
      if (line.length > COMMAND_CHARS) return 'Shell script on the node';
      return `Command ${code(line)}${exits === '0' ? '' : `, expecting exit code ${exits}`}`;
    }
  }
};

const fieldName = (name: string): string => code(name.replace(/^\$\./u, ''));

/** Describes when a `status` or `fault` field is unhealthy; undefined if its JSONPath is too complex to quote. */
const conditionText = ({
  name,
  role,
  equals,
  oneOf,
  atLeast,
  unless = {},
}: BodyField): string | undefined => {
  if (/^\$.*[*[]/u.test(name)) return undefined;
  const values = either((equals === undefined ? (oneOf ?? []) : [equals]).map(code));
  const exceptions = Object.entries(unless).map(([other, value]) => `${fieldName(other)} is ${code(value)}`);
  const except = exceptions.length === 0 ? '' : `, unless ${either(exceptions)}`;
  if (role === 'status') return `${fieldName(name)} is not ${values}`;
  if (atLeast !== undefined) return `${fieldName(name)} has reached ${code(atLeast)}${except}`;
  return values === '' ? `the answer has ${fieldName(name)}` : `${fieldName(name)} is ${values}${except}`;
};

/** A program may answer with a whole sentence, whose beginning then serves as the name of the field. */
const roleCondition = (name: string, value: string): string => {
  if (value === '') return `${fieldName(name)} is empty`;
  if (name.includes(' ')) return `the answer has ${code(`${name} ${value}`)}`;
  return value.includes(' ') ? `the answer has ${code(value)}` : `${fieldName(name)} is ${code(value)}`;
};

const fieldRules = (field: BodyField): readonly string[] => {
  if (field.role === 'member-role')
    return Object.entries(field.roles ?? {}).flatMap(([value, role]) =>
      role in ROLE_FAULTS ? `Unhealthy if ${roleCondition(field.name, value)}: ${ROLE_FAULTS[role]}.` : [],
    );
  if (field.role !== 'status' && field.role !== 'fault') return [];
  const condition = conditionText(field);
  const { message } = field;
  if (condition === undefined) return [`Unhealthy if the program ${message}.`];
  return [`Unhealthy if ${condition}${message === undefined ? '' : `: "${message}"`}.`];
};

/** Describes which answers to a check are unhealthy. */
const rulesOf = (check: AnyCheck): readonly string[] => {
  const fields = fieldsOf(check);
  // plasmatop derives the role of these servers from several variables, so its values mean nothing to a reader.
  const isRoleDerived = check.kind === 'mariadb' || check.kind === 'mysql';
  const pattern = fields.length === 0 && (isHttp(check) || check.kind === 'line') ? check.matches : undefined;
  return [
    ...(pattern === undefined ? [] : [`Unhealthy if the answer does not match ${code(pattern)}.`]),
    ...fields.filter(({ role }) => role !== 'member-role' || !isRoleDerived).flatMap(fieldRules),
  ];
};

/**
 * Returns one list item for each check id. Checks with the same id are alternatives: the first one that is answered is
 * used.
 */
const checkItems = (software: KnownSoftware): readonly string[] => {
  const checks = checksOf(software).filter((check) => !isPlaceholder(check));
  return [...Map.groupBy(checks, ({ id }) => id)].map(([id, variants]) => {
    const [request, ...fallbacks] = unique(variants.map(requestText));
    const details = [
      ...unique(variants.flatMap(rulesOf)),
      ...(RULES[`${software.units[0]} ${id}`] ?? []),
      // The introduction describes the fallback to a TCP connection.
      ...fallbacks
        .filter((text) => text !== `TCP connection to port ${variants[0]?.port}`)
        .map((text) => `Fallback: ${text}.`),
    ];
    return `${request}.${bullets(details, '    ')}`;
  });
};

const titlesText = ({ titles }: KnownSoftware): string | undefined => {
  if (titles === undefined) return undefined;
  // The last rule of a kind has the most general text.
  const faults = new Map(
    titles.faults.map(({ kind, message, afterSeconds }) => [
      kind,
      message.replace(' ({match})', '') + (afterSeconds === undefined ? '' : ` (${afterSeconds} seconds)`),
    ]),
  );
  const roles = titles.roles === undefined ? '' : 'The titles give the role of the server. ';
  return `${roles}The service is unhealthy once the titles have shown for 10 seconds that ${either([...faults.values()])}.`;
};

const logLinesText = ({ logLines }: KnownSoftware): string | undefined =>
  logLines?.faults && `Its log shows when ${either(logLines.faults.map(({ message }) => message))}.`;

const votesText = ({ votes }: { readonly votes?: number | undefined }): string => {
  if (votes === undefined) return 'a majority must be healthy';
  return votes === 1 ? 'one healthy member is enough' : `${votes} members must be healthy`;
};

const quorumText = ({ quorum, votesIf, units }: KnownSoftware): string | undefined => {
  const sentences = [
    ...(quorum === undefined ? [] : [votesText(quorum)]),
    ...(votesIf === undefined
      ? []
      : [`${VOTING_INSTALLATIONS[units[0] ?? '']}, ${votesText(votesIf.quorum)}`]),
  ];
  return sentences.map((sentence) => `${capitalise(sentence)}.`).join(' ') || undefined;
};

const replicationText = (software: KnownSoftware): string | undefined => {
  const { replication, quorum, votesIf, units } = software;
  if (replication === undefined) return undefined;
  if (replication === 'sync') return 'plasmatop assumes that a change of the leader loses no writes.';
  const except = votesIf && !quorum ? `, except ${VOTING_INSTALLATIONS[units[0] ?? '']}` : '';
  const hasPositions = checksOf(software).some((check) =>
    fieldsOf(check).some(({ role }) => role === 'position'),
  );
  const lagInTitles = software.titles?.positions && 'The process titles show a lag of a WAL segment or more.';
  const lag = hasPositions ? 'The lag is measured.' : (lagInTitles ?? 'The lag cannot be measured.');
  return `Treated as [asynchronous](topology.md#replicas)${except}. ${lag}`;
};

const bootstrapText = ({ bootstrap }: KnownSoftware): string | undefined =>
  bootstrap &&
  `The console shows [these steps](topology.md#a-group-that-needs-a-bootstrap) instead of restarts.${bullets(
    bootstrap.steps.map((step) => `${capitalise(step.do)}. ${step.how}`),
    '  ',
  )}`;

const needsText = ({ needs = [] }: KnownSoftware): string | undefined =>
  needs
    .map((need) => {
      const { unit, sameNode = false, guess = false } = typeof need === 'string' ? { unit: need } : need;
      const title = knownSoftware(`${unit}.service`)?.title ?? unit;
      return `${title}${sameNode ? ' on the same node' : ''}${guess ? ' (a guess)' : ''}`;
    })
    .join(', ') || undefined;

/** The texts of `blindSpots` that say what stays unknown. The others only report that a fallback is used. */
const setupText = ({ blindSpots = {} }: KnownSoftware): string | undefined =>
  Object.values(blindSpots)
    .filter((text) => text.includes('unknown'))
    .map((text) => `${capitalise(text.replace(/"([^"]+)"/gu, '`$1`'))}.`)
    .join(' ') || undefined;

const actionsText = ({
  configTest,
  keepsOldConfiguration,
  toleratesRestart,
  onlyScratchFiles,
}: KnownSoftware): string | undefined =>
  [
    configTest &&
      `Its configuration is tested with ${code(configTest.args.join(' '))} before a reload or restart${configTest.onlyReads ? '' : ', but only after the confirmation'}.`,
    keepsOldConfiguration &&
      'A reload needs no typed name, because it keeps its old configuration after an error.',
    toleratesRestart &&
      'A restart needs no typed name if nothing depends on it, and no work in progress ends.',
    onlyScratchFiles && 'Its temporary folders hold only scratch files.',
  ]
    .filter(Boolean)
    .join(' ') || undefined;

const inspectionsText = ({ inspections }: KnownSoftware): string | undefined => {
  if (inspections === undefined) return undefined;
  const { user, check: _check, ...commands } = inspections;
  const names = Object.keys(commands).map((name) => code(`:${name}`));
  return `${names.join(' and ')}, [through sudo](rights.md#inspections) as the account ${code(user)}.`;
};

const factsOf = (software: KnownSoftware): readonly (readonly [label: string, text: string])[] => {
  const { units, programs, tested, limitations } = software;
  const checks = checkItems(software);
  const executables = programs ? `, or any unit that runs ${either(programs.map(code))}` : '';
  const facts = {
    Units: `${units.map(code).join(', ')}${executables}`,
    // A part of the operating system has no check whose answers could be recorded.
    'Tested with': software.system ? undefined : (tested?.join(', ') ?? 'not tested'),
    Checks: checks.length === 0 ? 'none' : bullets(checks, '  '),
    'Process titles': titlesText(software),
    'Log lines': logLinesText(software),
    Backends: software.logsBackends
      ? 'Their state is [read from the journal](topology.md#the-backends-of-haproxy).'
      : undefined,
    Quorum: quorumText(software),
    Replication: replicationText(software),
    'Down on all members': bootstrapText(software),
    'Depends on': needsText(software),
    Actions: actionsText(software),
    Inspections: inspectionsText(software),
    Setup: setupText(software),
    'Cannot see': limitations && `${limitations}.`,
  };
  return Object.entries(facts).flatMap(([label, text]) =>
    text === undefined ? [] : [[label, text] as const],
  );
};

const sectionLinks = (programs: readonly KnownSoftware[]): string =>
  programs
    .map(titleOf)
    .map((title) => `[${title}](#${title.toLowerCase().replaceAll(' ', '-')})`)
    .join(', ');

const section = (software: KnownSoftware, earlierPrograms: readonly KnownSoftware[]): string => {
  const items = factsOf(software).map(([label, text]) => {
    const original =
      text.length > REPEATED_CHARS &&
      earlierPrograms.find((other) => new Map(factsOf(other)).get(label) === text);
    const content = original ? `The same as for ${sectionLinks([original])}.` : text;
    return `- **${label}:**${content.startsWith('\n') ? '' : ' '}${content}`;
  });
  return `### ${titleOf(software)}\n\n${items.join('\n')}`;
};

/** The whole of docs/known-software.md. */
export const knownSoftwareDocument = (): string => {
  const programs = shippedSoftware().toSorted((a, b) => titleOf(a).localeCompare(titleOf(b), 'en'));
  const { tested = [], untested = [] } = Object.groupBy(
    programs.filter(({ system }) => !system),
    (one) => (one.tested ? 'tested' : 'untested'),
  );
  return `${[
    '# Known software',
    '<!-- Written by npm run generate. -->',
    INTRODUCTION,
    '## Overview',
    `**Tested against the real program (${tested.length}):** ${sectionLinks(tested)}.`,
    `**Not tested against the real program (${untested.length}):** ${sectionLinks(untested)}.`,
    '## Programs',
    ...programs.map((software, index) => section(software, programs.slice(0, index))),
  ].join('\n\n')}\n`;
};

if (import.meta.main)
  writeFileSync(new URL('../docs/known-software.md', import.meta.url), knownSoftwareDocument());
