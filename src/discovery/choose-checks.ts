/** Finds out how the health of a service can be asked, by asking. */

import { isDeepStrictEqual } from 'node:util';
import type { KnownSoftware } from '../config/topology/known.ts';
import { checkSchema, type WrittenCheck } from '../config/topology/schema.ts';
import { readAnswer } from '../facts/answer.ts';
import { HEALTH_PATHS, NO_PAGE, VAGUE_PATHS } from '../logs/own-requests.ts';
import { isFrontPage, isHttp, valuesOf } from '../model/checks/kinds.ts';
import type { CheckTarget, ClusterNode, NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { ServiceName } from '../model/topology.ts';
import { raftRole } from '../model/votes.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { DraftService } from './draft.ts';

export type ChosenCheck = {
  readonly check: WrittenCheck;
  /** Why this one: "answers on node01". */
  readonly source: string;
  /** This host does not know the CA of its certificate, so its health could not be checked. */
  readonly isUntrusted?: boolean;
  /** The check cannot be used yet; `source` says what it needs. */
  readonly isOff?: true;
  /** The answer shows a version whose members need a majority. */
  readonly isVoter?: true;
  /** No member has answered in time, so it is the program's usual check and may not fit. */
  readonly isGuess?: true;
  /** The port listens on all addresses, and answers neither this host nor other nodes. */
  readonly isClosed?: true;
};

/** One word, a status in JSON, or the page of Rails. */
const OF_HEALTH =
  /^\W{0,3}(?:ok|pong|up)\W{0,3}$|^\{\s*"status": ?"(?:ok|up|pass|healthy)"|<body style="background-color: (?:green|red)"><\/body>/iu;
/** A service with more ports than this is asked about the first ones only. */
const PORTS_ASKED = 4;
/** A load balancer has a port for each service behind it, and its own page may be on any. */
const BALANCER_PORTS_ASKED = 12;
/** MariaDB refuses hosts that connect often without a login, also a load balancer that only passes connections on. */
export const MARIADB_PORT = 3306;
/** The registered ports of FTP, ssh, mail, DNS, RPC, LDAP, SMB, NFS, databases and brokers. They never get HTTP. */
export const NO_WEB_PORTS: ReadonlySet<number> = new Set([
  21, 22, 24, 25, 53, 110, 111, 143, 389, 445, 465, 587, 636, 993, 995, 1883, 2049, 5432, 5672, 6379, 11211,
]);

const LOOPBACK = '127.0.0.1';

type Ask = (check: WrittenCheck) => Promise<ProbeResult>;

export const tellsRole = (check: WrittenCheck): boolean =>
  'fields' in check && check.fields?.some(({ role }) => role === 'raft') === true;

const pageOf = ({ answer }: ProbeResult) => (answer?.kind === 'http' ? answer : undefined);

/** 0 if no web server has answered. */
export const statusOf = (result: ProbeResult): number => pageOf(result)?.status ?? 0;

const protocolOf = ({ kind }: WrittenCheck): string => (/^(?:http|grpc)/u.test(kind) ? 'web' : kind);

const isTimeout = (result: ProbeResult): boolean => !result.ok && result.failure.kind === 'timeout';

/** The server has returned the requested page, whatever that says about its health. */
const isPage = (result: ProbeResult): boolean => statusOf(result) === 200;

/** A server with named sites may give an empty page for each path to whoever asks by address, however the sites are. */
const isBlank = async (check: WrittenCheck, result: ProbeResult, ask: Ask): Promise<boolean> => {
  const isEmpty = (one: ProbeResult): boolean => isPage(one) && pageOf(one)?.body === '';
  if (check.kind !== 'http' && check.kind !== 'https') return false;
  return check.path === undefined && isEmpty(result) && isEmpty(await ask({ ...check, path: NO_PAGE }));
};

/** A server error comes from the right place, too: during an incident, the check must not be lost. */
const isFailing = (result: ProbeResult): boolean =>
  statusOf(result) >= 500 ||
  (result.answer?.kind === 'text' && !result.ok && result.failure.kind === 'status');

/** The answer has the samples that the check reads, whatever their values are. */
const hasSamples = (check: WrittenCheck, result: ProbeResult): boolean =>
  'samples' in check && !!check.samples && pageOf(result)?.json?.[check.samples.name] !== undefined;

/**
 * True if the answer passes or fails as this check expects, or at least reports a role, as a leaderless member does. Of
 * several checks to a program with a protocol of its own, only the expected answer shows the right one.
 */
const identifiesProgram = (check: WrittenCheck, result: ProbeResult): boolean =>
  result.ok ||
  (check.kind !== 'line' &&
    (hasSamples(check, result) ||
      (isFailing(result) && !('samples' in check)) ||
      (result.answer !== undefined && readAnswer(checkSchema.parse(check), result).raft !== undefined)));

const withTwin = (check: WrittenCheck): readonly WrittenCheck[] => {
  if (check.kind === 'http') return [check, { ...check, kind: 'https' }];
  return check.kind === 'https' ? [check, { ...check, kind: 'http' }] : [check];
};

/** A redirect, often to the server's own port for https, says nothing about the health of the page behind it. */
const isRedirecting = (result: ProbeResult): boolean => statusOf(result) >= 300 && statusOf(result) < 400;

/** After a timeout, a web server shows itself by rejecting a malformed request, for which it needs no application. */
const isWebServer = async ({ kind, port }: WrittenCheck, ask: Ask): Promise<boolean> => {
  if (kind === 'https') return true;
  const { answer } = await ask({ id: 'protocol', kind: 'line', port, send: 'plasmatop' });
  return answer?.kind === 'text' && answer.body.startsWith('HTTP/');
};

/** The check of known software on the port where it answers or hangs; its own port first, but a redirect last. */
const knownCheck = async (
  check: WrittenCheck,
  ports: readonly number[],
  known: KnownSoftware | undefined,
  ask: Ask,
): Promise<readonly WrittenCheck[]> => {
  const ordered = ports.toSorted((a, b) => Number(b === check.port) - Number(a === check.port));
  if (check.kind === 'tcp') return ordered.slice(0, 1).map((port) => ({ ...check, port }));
  let redirecting: WrittenCheck | undefined;
  for (const port of ordered) {
    for (const variant of withTwin({ ...check, port })) {
      const result = await ask(variant);
      const isSent = result.phases[variant.kind === 'https' ? 'tlsMs' : 'connectMs'] !== undefined;
      // A check that hangs must not move to another port, which would hide the fault.
      if (isSent && isTimeout(result) && protocolOf(check) === 'web') {
        const mayMove = isFrontPage(checkSchema.parse(check));
        if (port === check.port || (mayMove && (await isWebServer(variant, ask)))) return [variant];
      }
      // A port for TLS answers a plain request with 400. After any other status, the scheme was the right one.
      if (!identifiesProgram(variant, result) && [0, 400].includes(statusOf(result))) continue;
      if (!identifiesProgram(variant, result) || (await isBlank(variant, result, ask))) break;
      if (known?.logsMissingPages && [403, 404].includes(statusOf(result))) break;
      if (!isRedirecting(result)) return [variant];
      redirecting ??= variant;
      break;
    }
  }
  return redirecting === undefined ? [] : [redirecting];
};

/** Whether this installation is one of those whose members vote. */
const isVoter = async (check: WrittenCheck, known: KnownSoftware | undefined, ask: Ask): Promise<boolean> => {
  const votesIf = known?.votesIf;
  if (votesIf?.check !== check.id || !('fields' in check)) return false;
  const { field, path, equals, exists } = votesIf;
  const { ok, answer } = await ask({
    ...check,
    ...(path !== undefined && { path }),
    fields: [...(check.fields ?? []), { name: field, role: 'info' }],
  });
  const value = valuesOf(answer)?.[field];
  if (exists) return value !== undefined;
  // An installation that does not say how it keeps its data may need a majority.
  return equals === undefined ? ok && value === undefined : (value ?? equals) === equals;
};

type Field = { name: string; role: 'raft' | 'status'; equals?: string };

/** `status: healthy` may later say something else; `raft: follower` tells who votes and who leads. */
const fieldsIn = (result: ProbeResult): { readonly fields?: Field[] } => {
  const values = Object.entries(pageOf(result)?.json ?? {});
  const status = values.find(
    ([name, value]) => /^(?:status|health)$/iu.test(name) && /^(?:healthy|ok|up|pass)$/iu.test(String(value)),
  );
  const raft = values.find(([name, value]) => /raft|role|state/iu.test(name) && raftRole(String(value)));
  const fields: Field[] = [];
  if (status) fields.push({ name: status[0], role: 'status', equals: String(status[1]) });
  if (raft) fields.push({ name: raft[0], role: 'raft' });
  return fields.length === 0 ? {} : { fields };
};

const isAboutHealth = (result: ProbeResult): boolean =>
  statusOf(result) === 503 || OF_HEALTH.test(pageOf(result)?.body ?? '');

/** A page that tells the health of a program that nobody described. */
const healthPage = async (port: number, ask: Ask): Promise<readonly WrittenCheck[]> => {
  for (const kind of ['http', 'https'] as const) {
    const page = (path: string): WrittenCheck => ({ id: 'health', kind, port, path });
    const none = await ask(page(NO_PAGE));
    if (isPage(none)) return [];
    if (pageOf(none) === undefined) continue;
    for (const path of [...HEALTH_PATHS, ...VAGUE_PATHS]) {
      const result = await ask(page(path));
      // The server has answered for a missing page, so this page exists and hangs.
      if (isTimeout(result) && HEALTH_PATHS.includes(path)) return [page(path)];
      // After 429 the server wants fewer requests. After a timeout, a later page would hide that this one hangs.
      if (statusOf(result) === 429 || isTimeout(result)) break;
      if (VAGUE_PATHS.includes(path) && !isAboutHealth(result)) continue;
      if (isPage(result) || (isFailing(result) && !isFailing(none)))
        return [{ ...page(path), ...fieldsIn(result) }];
    }
    return [];
  }
  return [];
};

/** Programs that ask for any port get one from here on, and a new one at each start. */
export const FIRST_CHANGING_PORT = 32_768;

/** The ports of a service on this node that it will keep: those that it has on every node, else the low ones. */
export const lastingPorts = (ports: DraftService['ports'], node: NodeName): readonly number[] => {
  const own = ports.get(node) ?? [];
  const all = [...ports.values()].filter(({ length }) => length > 0);
  const common = own.filter((port) => all.every((other) => other.includes(port)));
  if (all.length > 1 && common.length > 0) return common;
  const low = own.filter((port) => port < FIRST_CHANGING_PORT);
  return low.length > 0 ? low : own;
};

/** The known checks that no port has answered, if a password or a setting of the program would change that. */
const unansweredChecks = (
  known: KnownSoftware | undefined,
  found: readonly WrittenCheck[],
  locked: ReadonlyMap<string, WrittenCheck>,
  password: string,
): readonly ChosenCheck[] =>
  [...new Map(known?.checks.map((check) => [check.id, check]))].flatMap(([id, usual]) => {
    const closed = locked.get(id);
    const source = closed === undefined ? known?.unanswered?.[id] : password;
    return source === undefined || found.some((one) => one.id === id && one.kind !== 'tcp')
      ? []
      : [{ check: closed ?? usual, source, isOff: true }];
  });

/** How a port can be reached: as all checks of its node are, or over ssh, at an address that the check has to name. */
type Route = Pick<WrittenCheck, 'host'>;
const USUAL: Route = {};
const FROM_NODE: readonly Route[] = [{ host: LOOPBACK }, { host: '{address}' }];
export const WAYS: readonly Route[] = [USUAL, ...FROM_NODE];

export type AskedNode = Pick<ClusterNode, 'via'> & { readonly node: NodeName; readonly host: string };

/** A file names no port for a command. */
export const asWritten = (check: WrittenCheck): object => {
  const { port: _, ...portless } = check;
  return check.kind === 'command' ? portless : check;
};

export const targetOf = (
  service: ServiceName,
  { node, host, via }: AskedNode,
  check: WrittenCheck,
): CheckTarget => {
  const spec = checkSchema.parse(asWritten(check));
  const id = `${service}@${node}#${spec.kind}${isHttp(spec) ? spec.path : ''}` as const;
  const at = spec.host?.replace('{address}', host);
  const way = at === undefined ? { host, via } : { host: at, via: 'ssh' as const };
  const instance = `${service}@${node}` as const;
  return { id, instance, service, node, spec, port: spec.port, ...way, serverName: spec.site ?? host };
};

/**
 * For a program that gives no answer now: the check that tells the roles, because an open port would count as a vote.
 * Else the last form of its first check, which asks for the least.
 */
const usualChecks = ({ known, ports, localPorts }: DraftService, node: NodeName): readonly ChosenCheck[] => {
  const open = lastingPorts(ports, node);
  const asking = known?.checks.filter(({ kind }) => kind !== 'tcp') ?? [];
  const voting = known?.quorum && asking.find((one) => open.includes(one.port) && tellsRole(one));
  const check = voting ?? asking.findLast(({ id }) => id === asking[0]?.id);
  const port = open.find((one) => one === check?.port) ?? open.find((one) => one !== MARIADB_PORT);
  if (check === undefined || port === undefined) return [];
  const way = localPorts.includes(port) ? { host: LOOPBACK } : {};
  const source = `its usual check; ${node} gave no answer in time`;
  const isVoter = voting !== undefined && Boolean(known?.votesIf?.equals);
  return [{ check: { ...check, port, ...way }, source, isGuess: true, ...(isVoter && { isVoter }) }];
};

/** MariaDB and MySQL refuse everything from a host that connects often without a login: nothing else is tried there. */
const asksLogin = ({ checks }: KnownSoftware): boolean =>
  checks.some(({ kind }) => kind === 'mariadb' || kind === 'mysql');

/**
 * The first of the checks that is answered as expected, or the last one while the server refuses everybody.
 * `isRefused`: it does not let the console log in. Each refusal is a line in its log.
 */
const findLogin = async (
  checks: readonly WrittenCheck[],
  ask: Ask,
): Promise<{ readonly check: WrittenCheck; readonly isRefused: boolean } | undefined> => {
  for (const check of checks) {
    const result = await ask(check);
    if (result.ok) return { check, isRefused: false };
    if (result.answer === undefined) return undefined;
    // The login has worked, but the server has no such variables.
    if (valuesOf(result.answer) !== undefined) continue;
    return { check: checks.at(-1) ?? check, isRefused: result.failure.kind !== 'status' };
  }
  return undefined;
};

/** Tries the program's usual port, else the lowest. The others are for members of its group, and expect no login. */
const loginChecks = async (
  known: KnownSoftware,
  { ports, localPorts }: DraftService,
  node: NodeName,
  probe: Ask,
): Promise<readonly ChosenCheck[]> => {
  const open = lastingPorts(ports, node);
  const port = open.find((one) => known.checks.some((check) => check.port === one)) ?? open[0];
  if (port === undefined) return [];
  for (const way of localPorts.includes(port) ? FROM_NODE : WAYS) {
    const checks = known.checks.map((check) => ({ ...check, port, ...way }));
    const found = await findLogin(checks, probe);
    if (found === undefined) continue;
    const { check, isRefused } = found;
    if (isRefused)
      return [{ check, source: known.unanswered?.[check.id] ?? `${node} refuses it`, isOff: true }];
    const votes = await isVoter(check, known, probe);
    return [{ check, source: `answers on ${node}`, ...(votes && { isVoter: true }) }];
  }
  return [];
};

/**
 * The checks for a service, from the answers of one node: those of known software, else a health page, else a
 * connection to each port. Empty when only systemd can tell how it is.
 */
export const chooseChecks = async (
  service: DraftService,
  asked: AskedNode,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> => {
  const { name, known, ports: all, localPorts, peerPorts } = service;
  if (known?.checks.length === 0) return [];
  const { node } = asked;
  /** The ports that gave no answer in time even to their own node, or after they had accepted the connection. */
  const silent = new Set<number>();
  const hanging = new Set<string>();
  const requestOf = ({ id, kind, port }: WrittenCheck): string => `${id} ${kind} ${port}`;
  let hasResponded = false;
  const probe: Ask = async (check) => {
    const result = await prober.probe(targetOf(name, asked, check), signal);
    const isThere = result.fromNode !== undefined || result.phases.connectMs !== undefined;
    if (isThere && isTimeout(result)) silent.add(check.port);
    hanging[isTimeout(result) ? 'add' : 'delete'](requestOf(check));
    hasResponded ||= check.kind !== 'tcp' && !isTimeout(result);
    return result;
  };
  if (known !== undefined && asksLogin(known)) {
    const checks = await loginChecks(known, service, node, probe);
    return checks.length === 0 && silent.size > 0 ? usualChecks(service, node) : checks;
  }
  const open = lastingPorts(all, node).filter((port) => port !== MARIADB_PORT);
  const usual = new Set(known?.checks.map(({ port }) => port));
  // A program without HTTP serves its clients on its usual port. Its other ports may log each bare connection.
  const listensOnUsualPort =
    open.some((port) => usual.has(port)) && !known?.checks.some((one) => protocolOf(one) === 'web');
  // Members of a group often talk to each other on a port of their own, but some on the one that clients use.
  const own = open
    .filter((port) => usual.has(port) || !(listensOnUsualPort || peerPorts.includes(port)))
    .toSorted((a, b) => Number(usual.has(b)) - Number(usual.has(a)));

  const ways = new Map<number, Route>();
  const most = known?.balances ? BALANCER_PORTS_ASKED : PORTS_ASKED;
  for (const port of (own.length > 0 ? own : open).slice(0, most)) {
    for (const way of localPorts.includes(port) ? FROM_NODE : WAYS) {
      if (ways.has(port) || !(await probe({ id: 'port', kind: 'tcp', port, ...way })).ok) continue;
      ways.set(port, way);
    }
  }
  const ports = [...ways.keys()];
  const placed = (check: WrittenCheck): WrittenCheck => ({ ...check, ...ways.get(check.port) });
  let isUntrusted = false;
  const locked = new Map<string, WrittenCheck>();
  const unanswered = new Map<string, ProbeResult>();
  const ask: Ask = async (check) => {
    const way = `${check.kind} ${check.port}`;
    const before = unanswered.get(way);
    if (before !== undefined) return before;
    const result = await probe(placed(check));
    // Behind a load balancer, a port without HTTP may be a database: it is not bothered again.
    if (known?.balances && result.answer === undefined) unanswered.set(way, result);
    isUntrusted ||= !result.ok && result.failure.kind === 'tls-untrusted';
    if (!result.ok && statusOf(result) === 401) locked.set(check.id, placed(check));
    return result;
  };
  const chosen = (checks: readonly WrittenCheck[], source: string): readonly ChosenCheck[] =>
    checks.map((check) => ({ check: placed(check), source }));
  // A filter or a full queue must not leave the service without a check, and so healthy.
  const dropped = [...silent.difference(ways)].map((port): ChosenCheck => {
    const way = localPorts.includes(port) && { host: LOOPBACK };
    const check = { id: `port-${port}`, kind: 'tcp', port, ...way } as const;
    return { check, source: `${node} listens there, but accepts no connection`, isGuess: true };
  });

  const found: WrittenCheck[] = [];
  /** The ports that may get a request of this protocol. A program logs an error for a foreign one, or waits for more. */
  const portsFor = (protocol: string): readonly number[] =>
    ports.filter((port) => {
      const spoken = [...found, ...(known?.checks ?? [])].filter((one) => one.port === port).map(protocolOf);
      if (protocol === 'tcp' || spoken.includes(protocol)) return true;
      return spoken.every((other) => other === 'tcp') && !(protocol === 'web' && NO_WEB_PORTS.has(port));
    });
  for (const one of known?.checks ?? []) {
    const fitting = portsFor(protocolOf(one));
    if (!found.some(({ id }) => id === one.id)) found.push(...(await knownCheck(one, fitting, known, ask)));
  }
  // The kernel accepts connections for a program that hangs, so its port would pass.
  const guessed = silent.size > 0 && !hasResponded ? usualChecks(service, node) : [];
  if (guessed.length > 0) return guessed;
  const password = `${node} asks for a password: services.${name}.headers names a file with it`;
  const off = unansweredChecks(known, found, locked, password);
  const speaksHttp = known?.checks.some(({ kind }) => kind === 'http') ?? true;
  for (const port of portsFor('web'))
    if (found.length === 0 && speaksHttp) found.push(...(await healthPage(port, ask)));
  if (found.length > 0) {
    const answered = chosen(found, `answers on ${node}`).map(async (one): Promise<ChosenCheck> => {
      if (hanging.has(requestOf(one.check))) return { ...one, source: `hangs on ${node}`, isGuess: true };
      // While it refuses everybody, nothing tells whether it would accept this login.
      if (one.check.kind === 'postgresql' && !(await ask(one.check)).ok) return { ...one, isGuess: true };
      return (await isVoter(one.check, known, ask)) ? { ...one, isVoter: true } : one;
    });
    return [...(await Promise.all(answered)), ...dropped, ...off];
  }
  if (ports.length === 0) return dropped;
  const connected = chosen(
    ports.map((port) => ({ id: ports.length === 1 ? 'port' : `port-${port}`, kind: 'tcp', port })),
    isUntrusted
      ? `${node} listens there; tls.ca lacks the CA of its certificate, so its health could not be checked`
      : `${node} listens there`,
  );
  return [...connected.map((one) => (isUntrusted ? { ...one, isUntrusted } : one)), ...dropped, ...off];
};

/** How many more members are asked if the first one hangs, or cannot be reached. */
const OTHERS_ASKED = 2;

/** The checks from the answers of this member; undefined if it takes connections, but its first answer never comes. */
const unlessHanging = async (
  service: DraftService,
  member: AskedNode,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[] | undefined> => {
  let hasAnswered = false;
  let silence: ProbeResult | undefined;
  const probe: Prober['probe'] = async (target, stopped) => {
    // Each further check would take as long.
    if (silence !== undefined) return silence;
    const result = await prober.probe(target, stopped);
    if (target.spec.kind === 'tcp') return result;
    if (!hasAnswered && isTimeout(result)) silence = result;
    hasAnswered ||= result.answer !== undefined;
    return result;
  };
  const chosen = await chooseChecks(service, member, { ...prober, probe }, signal);
  return silence === undefined ? chosen : undefined;
};

/**
 * The checks for a service, from the answers of `model` or, if that one hangs or keeps this host out, of other `members`
 * with the same ports. A port that only its own node reaches is a fault where those of its peers are open; where all are
 * alike, it is the firewall of the site. Empty when only systemd can tell how it is.
 */
export const chooseAmong = async (
  service: DraftService,
  model: AskedNode,
  members: readonly AskedNode[],
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> => {
  const { known, ports, localPorts } = service;
  const others = members
    .filter(({ node }) => node !== model.node)
    .filter(({ node }) => isDeepStrictEqual(lastingPorts(ports, node), lastingPorts(ports, model.node)))
    .slice(0, OTHERS_ASKED);
  // Silence is usual behind a load balancer.
  const choose = (member: AskedNode) =>
    (known?.balances ? chooseChecks : unlessHanging)(service, member, prober, signal);
  /** How many of the checks are guessed, or go over ssh to a port that listens for everybody. */
  const doubts = (chosen: readonly ChosenCheck[] | undefined): number =>
    chosen === undefined || chosen.length === 0
      ? Number.MAX_SAFE_INTEGER
      : chosen.filter(({ check, isGuess }) => isGuess || (check.host && !localPorts.includes(check.port)))
          .length;
  const first = await choose(model);
  const more = doubts(first) === 0 ? [] : await Promise.all(others.map(choose));
  const best = more.reduce((one, other) => (doubts(other) < doubts(one) ? other : one), first);
  if (best !== undefined) return best;
  const usual = usualChecks(service, model.node).filter(({ check }) => known?.quorum && tellsRole(check));
  return usual.length > 0 ? usual : chooseChecks(service, model, prober, signal);
};
