/** Chooses the health checks of a discovered service by probing its ports. */

import { isDeepStrictEqual } from 'node:util';
import type { KnownSoftware } from '../config/topology/known.ts';
import { checkSchema, type WrittenCheck } from '../config/topology/schema.ts';
import { readAnswer } from '../facts/answer.ts';
import { HEALTH_PATHS, isFailureStatus, NO_PAGE, VAGUE_PATHS } from '../logs/own-requests.ts';
import { isFrontPage, isHttp, valuesOf } from '../model/checks/kinds.ts';
import type { CheckTarget, ClusterNode, NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { ServiceName } from '../model/topology.ts';
import { raftRole } from '../model/votes.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { DraftService } from './draft.ts';

export type ChosenCheck = {
  readonly check: WrittenCheck;
  /** The reason for choosing this check, written as a comment in the topology: "answers on node01". */
  readonly source: string;
  /** This host does not know the CA of its certificate, so its health could not be checked. */
  readonly isUntrusted?: boolean;
  /** The check cannot be used yet; `source` says what it needs. */
  readonly isOff?: true;
  /** The answer shows a version whose members need a majority. */
  readonly isVoter?: true;
  /** The check has not passed yet, so it may not fit. It is not saved, and is chosen again when its response changes. */
  readonly isProvisional?: true;
  /** The `summaryOf` the failing response from which a provisional check was chosen; absent if there was none. */
  readonly response?: string;
  /** The port listens on all addresses, and answers neither this host nor other nodes. */
  readonly isClosed?: true;
  /** The program accepts no connections on the port. */
  readonly isHeld?: true;
};

/** Matches a body that reports health: a single word, a JSON status, or the health page of Rails. */
const HEALTH_BODY =
  /^\W{0,3}(?:ok|pong|up)\W{0,3}$|^\{\s*"status": ?"(?:ok|up|pass|healthy)"|<body style="background-color: (?:green|red)"><\/body>/iu;
/** At most this many ports of a service are probed. */
const PORTS_ASKED = 4;
/** A load balancer has a port for each service behind it, and its own page may be on any. */
const BALANCER_PORTS_ASKED = 12;
/** MariaDB refuses hosts that connect often without a login, also a load balancer that only passes connections on. */
export const MARIADB_PORT = 3306;
/** The registered ports of FTP, ssh, mail, DNS, RPC, LDAP, SMB, NFS, databases and brokers. They never get HTTP. */
export const NO_WEB_PORTS: ReadonlySet<number> = new Set([
  21, 22, 24, 25, 53, 110, 111, 143, 389, 445, 465, 587, 636, 993, 995, 1883, 2049, 5432, 5672, 6379, 11211,
  25672,
]);

const LOOPBACK = '127.0.0.1';

export type Ask = (check: WrittenCheck) => Promise<ProbeResult>;

export const readsRole = (check: WrittenCheck): boolean =>
  'fields' in check && check.fields?.some(({ role }) => role === 'raft') === true;

const pageOf = ({ answer }: ProbeResult) => (answer?.kind === 'http' ? answer : undefined);

/** Returns the HTTP status, or 0 if there was no HTTP response. */
export const statusOf = (result: ProbeResult): number => pageOf(result)?.status ?? 0;

/** A TLS port answers plain HTTP with 400, and a server may log each such request, so it is never chosen as a check. */
export const isBadRequest = (result: ProbeResult): boolean => statusOf(result) === 400;

/** Summarises a response, so that a change of its outcome or status shows. */
export const summaryOf = (result: ProbeResult): string =>
  `${result.ok ? 'ok' : result.failure.kind} ${statusOf(result)}`;

const protocolOf = ({ kind }: WrittenCheck): string => (/^(?:http|grpc)/u.test(kind) ? 'web' : kind);

const isTimeout = (result: ProbeResult): boolean => !result.ok && result.failure.kind === 'timeout';

/** The server has returned the requested page, whatever that says about its health. */
const isPage = (result: ProbeResult): boolean => statusOf(result) === 200;

/** Detects a server that returns an empty page for every path when it is addressed by IP, whatever its sites do. */
const isBlank = async (check: WrittenCheck, result: ProbeResult, ask: Ask): Promise<boolean> => {
  const isEmpty = (one: ProbeResult): boolean => isPage(one) && pageOf(one)?.body === '';
  if (check.kind !== 'http' && check.kind !== 'https') return false;
  return check.path === undefined && isEmpty(result) && isEmpty(await ask({ ...check, path: NO_PAGE }));
};

/** A failing page is still the right one, so that a check is also found during an incident. */
const isFailing = (result: ProbeResult): boolean =>
  isFailureStatus(statusOf(result)) ||
  (result.answer?.kind === 'text' && !result.ok && result.failure.kind === 'status');

/** The answer has the samples that the check reads, whatever their values are. */
const hasSamples = (check: WrittenCheck, result: ProbeResult): boolean =>
  'samples' in check && !!check.samples && pageOf(result)?.json?.[check.samples.name] !== undefined;

/**
 * Returns true if the response comes from the expected program: it passes, fails in the expected way, or reports a
 * role, as a leaderless member does. A `line` check must pass, because only that selects the right one of several.
 */
const identifiesProgram = (check: WrittenCheck, result: ProbeResult): boolean =>
  result.ok ||
  (check.kind !== 'line' &&
    (hasSamples(check, result) ||
      (isFailing(result) && !('samples' in check)) ||
      (result.answer !== undefined && readAnswer(checkSchema.parse(check), result).raft !== undefined)));

const withBothSchemes = (check: WrittenCheck): readonly WrittenCheck[] => {
  if (check.kind === 'http') return [check, { ...check, kind: 'https' }];
  return check.kind === 'https' ? [check, { ...check, kind: 'http' }] : [check];
};

/** A redirect, often to the server's own port for https, says nothing about the health of the page behind it. */
const isRedirecting = (result: ProbeResult): boolean => statusOf(result) >= 300 && statusOf(result) < 400;

/** After a timeout, tests for HTTP with a malformed request. A web server rejects it even if its application hangs. */
const isWebServer = async ({ kind, port }: WrittenCheck, ask: Ask): Promise<boolean> => {
  if (kind === 'https') return true;
  const { answer } = await ask({ id: 'protocol', kind: 'line', port, send: 'plasmatop' });
  return answer?.kind === 'text' && answer.body.startsWith('HTTP/');
};

/** Finds the port on which a known check answers or hangs. The default port is tried first; redirects come last. */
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
    for (const variant of withBothSchemes({ ...check, port })) {
      const result = await ask(variant);
      const isSent = result.phases[variant.kind === 'https' ? 'tlsMs' : 'connectMs'] !== undefined;
      // A check that hangs must not move to another port, which would hide the fault.
      if (isSent && isTimeout(result) && protocolOf(check) === 'web') {
        const mayMove = isFrontPage(checkSchema.parse(check));
        if (port === check.port || (mayMove && (await isWebServer(variant, ask)))) return [variant];
      }
      // After any other status, the scheme was the right one.
      if (isBadRequest(result) || (!identifiesProgram(variant, result) && statusOf(result) === 0)) continue;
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

/** Finds the fields of a JSON response that are worth watching: a status such as `healthy`, and a Raft role. */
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
  statusOf(result) === 503 || HEALTH_BODY.test(pageOf(result)?.body ?? '');

/** Searches the usual paths for the health page of an unknown program. */
const healthPage = async (port: number, ask: Ask): Promise<readonly WrittenCheck[]> => {
  for (const kind of ['http', 'https'] as const) {
    const page = (path: string): WrittenCheck => ({ id: 'health', kind, port, path });
    const missingPage = await ask(page(NO_PAGE));
    if (isPage(missingPage)) return [];
    if (pageOf(missingPage) === undefined) continue;
    for (const path of [...HEALTH_PATHS, ...VAGUE_PATHS]) {
      const result = await ask(page(path));
      // The server has answered for a missing page, so this page exists and hangs.
      if (isTimeout(result) && HEALTH_PATHS.includes(path)) return [page(path)];
      // After 429 the server wants fewer requests. After a timeout, a later page would hide that this one hangs.
      if (statusOf(result) === 429 || isTimeout(result)) break;
      if (VAGUE_PATHS.includes(path) && !isAboutHealth(result)) continue;
      if (isPage(result) || (isFailing(result) && !isFailing(missingPage)))
        return [{ ...page(path), ...fieldsIn(result) }];
    }
    return [];
  }
  return [];
};

/** The start of Linux's ephemeral port range. A program gets a different one of these ports at each start. */
export const FIRST_CHANGING_PORT = 32_768;

/** Returns the stable ports of a service on a node: those that it has on every node, or else the non-ephemeral ones. */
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

/** The route of a check. Without `host` it is the node's usual route; with `host` it goes over ssh to that address. */
type Route = Pick<WrittenCheck, 'host'>;
const USUAL: Route = {};
const FROM_NODE: readonly Route[] = [{ host: LOOPBACK }, { host: '{address}' }];
export const WAYS: readonly Route[] = [USUAL, ...FROM_NODE];

export type AskedNode = Pick<ClusterNode, 'via'> & { readonly node: NodeName; readonly host: string };

/** Returns the check as a topology file has it, in which a command has no port. */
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
 * Guesses a check for a program that does not respond. The check that reports the role is preferred, because an open
 * port would count as a vote. Otherwise the last variant of the first check is used, which requires the least.
 */
const usualChecks = ({ known, ports, localPorts }: DraftService, node: NodeName): readonly ChosenCheck[] => {
  const open = lastingPorts(ports, node);
  const asking = known?.checks.filter(({ kind }) => kind !== 'tcp') ?? [];
  const voting = known?.quorum && asking.find((one) => open.includes(one.port) && readsRole(one));
  const check = voting ?? asking.findLast(({ id }) => id === asking[0]?.id);
  // A check that must first be enabled, such as that of a plugin, is not expected on any other port.
  const others = known?.unanswered?.[check?.id ?? ''] && check?.kind === 'http' ? [] : open;
  const port = open.find((one) => one === check?.port) ?? others.find((one) => one !== MARIADB_PORT);
  if (check === undefined || port === undefined) return [];
  const way = localPorts.includes(port) ? { host: LOOPBACK } : {};
  const source = `its usual check; ${node} gave no answer in time`;
  const isVoter = voting !== undefined && Boolean(known?.votesIf?.equals);
  return [{ check: { ...check, port, ...way }, source, isProvisional: true, ...(isVoter && { isVoter }) }];
};

/** MariaDB and MySQL block a host that connects often without logging in, so they get only login checks. */
const asksLogin = ({ checks }: KnownSoftware): boolean =>
  checks.some(({ kind }) => kind === 'mariadb' || kind === 'mysql');

/**
 * Returns the first check that passes, or the last one if the server currently rejects all clients. `isRefused` means
 * that it rejects only our login. Probing stops at a rejection, because each one adds a line to the server's log.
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
  // A Galera member that waits for its peers listens only on their port, where a login would time out.
  const open = lastingPorts(ports, node).filter((one) => one !== known.bootstrap?.onlyIf?.peerPort);
  const port = open.find((one) => known.checks.some((check) => check.port === one)) ?? open[0];
  if (port === undefined) return [];
  for (const way of localPorts.includes(port) ? FROM_NODE : WAYS) {
    const checks = known.checks.map((check) => ({ ...check, port, ...way }));
    const found = await findLogin(checks, probe);
    if (found === undefined) continue;
    const { check, isRefused } = found;
    if (isRefused)
      return [{ check, source: known.unanswered?.[check.id] ?? `${node} refuses the login`, isOff: true }];
    const votes = await isVoter(check, known, probe);
    return [{ check, source: `answers on ${node}`, ...(votes && { isVoter: true }) }];
  }
  return [];
};

/**
 * Chooses the checks of a service by probing one node: those of known software, else a health page, else a TCP check of
 * each port. The result is empty if only systemd can report the service's health.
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
  /** The ports that timed out even when probed from their own node, or after they had accepted the connection. */
  const timedOutPorts = new Set<number>();
  const lastResults = new Map<string, ProbeResult>();
  const requestOf = ({ id, kind, port }: WrittenCheck): string => `${id} ${kind} ${port}`;
  let hasResponded = false;
  const probe: Ask = async (check) => {
    const result = await prober.probe(targetOf(name, asked, check), signal);
    const hasReachedNode = result.fromNode !== undefined || result.phases.connectMs !== undefined;
    if (hasReachedNode && isTimeout(result)) timedOutPorts.add(check.port);
    lastResults.set(requestOf(check), result);
    hasResponded ||= check.kind !== 'tcp' && !isTimeout(result);
    return result;
  };
  if (known !== undefined && asksLogin(known)) {
    const checks = await loginChecks(known, service, node, probe);
    return checks.length === 0 && timedOutPorts.size > 0 ? usualChecks(service, node) : checks;
  }
  const open = lastingPorts(all, node).filter((port) => port !== MARIADB_PORT);
  const usual = new Set(known?.checks.map(({ port }) => port));
  // A program without HTTP serves its clients on its usual port. Its other ports may log each bare connection.
  const listensOnUsualPort =
    open.some((port) => usual.has(port)) && !known?.checks.some((one) => protocolOf(one) === 'web');
  // Peer ports are skipped, unless they are also the usual port for clients.
  const clientPorts = open
    .filter((port) => usual.has(port) || !(listensOnUsualPort || peerPorts.includes(port)))
    .toSorted((a, b) => Number(usual.has(b)) - Number(usual.has(a)));

  const routes = new Map<number, Route>();
  const maxPorts = known?.balances ? BALANCER_PORTS_ASKED : PORTS_ASKED;
  for (const port of (clientPorts.length > 0 ? clientPorts : open).slice(0, maxPorts)) {
    for (const way of localPorts.includes(port) ? FROM_NODE : WAYS) {
      if (routes.has(port) || !(await probe({ id: 'port', kind: 'tcp', port, ...way })).ok) continue;
      routes.set(port, way);
    }
  }
  const ports = [...routes.keys()];
  const placed = (check: WrittenCheck): WrittenCheck => ({ ...check, ...routes.get(check.port) });
  let isUntrusted = false;
  const locked = new Map<string, WrittenCheck>();
  const unanswered = new Map<string, ProbeResult>();
  const ask: Ask = async (check) => {
    const way = `${check.kind} ${check.port}`;
    const before = unanswered.get(way);
    if (before !== undefined) return before;
    const result = await probe(placed(check));
    // A load balancer's port without HTTP may lead to a database, so it is not probed again.
    if (known?.balances && result.answer === undefined) unanswered.set(way, result);
    isUntrusted ||= !result.ok && result.failure.kind === 'tls-untrusted';
    if (!result.ok && statusOf(result) === 401) locked.set(check.id, placed(check));
    return result;
  };
  const chosen = (checks: readonly WrittenCheck[], source: string): readonly ChosenCheck[] =>
    checks.map((check) => ({ check: placed(check), source }));
  // A port behind a packet filter or with a full accept queue keeps a check. Otherwise the service would look healthy.
  const dropped = [...timedOutPorts.difference(routes)].map((port): ChosenCheck => {
    const way = localPorts.includes(port) && { host: LOOPBACK };
    const check = { id: `port-${port}`, kind: 'tcp', port, ...way } as const;
    return { check, source: `${node} listens there, but accepts no connection`, isProvisional: true };
  });

  const found: WrittenCheck[] = [];
  /** Returns the ports that may be sent this protocol. A program may log an error or hang if it gets another one. */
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
  const guessed = timedOutPorts.size > 0 && !hasResponded ? usualChecks(service, node) : [];
  if (guessed.length > 0) return guessed;
  const password = `${node} asks for a password. Remedy: name a file with it in services.${name}.headers`;
  const off = unansweredChecks(known, found, locked, password);
  const speaksHttp = known?.checks.some(({ kind }) => kind === 'http') ?? true;
  for (const port of portsFor('web'))
    if (found.length === 0 && speaksHttp) found.push(...(await healthPage(port, ask)));
  if (found.length > 0) {
    const answered = chosen(found, `answers on ${node}`).map(async (one): Promise<ChosenCheck> => {
      const result = lastResults.get(requestOf(one.check));
      if (result && isTimeout(result)) return { ...one, source: `hangs on ${node}`, isProvisional: true };
      const failing = result?.ok === false && ({ isProvisional: true, response: summaryOf(result) } as const);
      return { ...one, ...failing, ...((await isVoter(one.check, known, ask)) && { isVoter: true }) };
    });
    return [...(await Promise.all(answered)), ...dropped, ...off];
  }
  if (ports.length === 0) return dropped;
  const connected = chosen(
    ports.map((port) => ({ id: ports.length === 1 ? 'port' : `port-${port}`, kind: 'tcp', port })),
    isUntrusted
      ? 'its health is unknown, because its certificate has an unknown CA. Remedy: add that CA to tls.ca'
      : `${node} listens there`,
  );
  return [...connected.map((one) => (isUntrusted ? { ...one, isUntrusted } : one)), ...dropped, ...off];
};

/** How many more members are asked if the first one hangs, or cannot be reached. */
const OTHERS_ASKED = 2;

/** Like `chooseChecks`, but resolves with undefined if the member's first request times out. */
const unlessHanging = async (
  service: DraftService,
  member: AskedNode,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[] | undefined> => {
  let hasAnswered = false;
  let firstTimeout: ProbeResult | undefined;
  const probe: Prober['probe'] = async (target, stopped) => {
    // Each further check would take as long.
    if (firstTimeout !== undefined) return firstTimeout;
    const result = await prober.probe(target, stopped);
    if (target.spec.kind === 'tcp') return result;
    if (!hasAnswered && isTimeout(result)) firstTimeout = result;
    hasAnswered ||= result.answer !== undefined;
    return result;
  };
  const chosen = await chooseChecks(service, member, { ...prober, probe }, signal);
  return firstTimeout === undefined ? chosen : undefined;
};

/**
 * Chooses the checks by probing `model` or, if that node hangs or blocks this host, other `members` with the same
 * ports. A port that only its own node can reach is a fault if the peers' ports are open; if all are closed, it is the
 * site's firewall. The result is empty if only systemd can report the service's health.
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
  // Timeouts are normal on a load balancer's ports, so they do not mean that it hangs.
  const choose = (member: AskedNode) =>
    (known?.balances ? chooseChecks : unlessHanging)(service, member, prober, signal);
  /** How many of the checks are provisional, or go over ssh to a port that listens for everybody. */
  const doubts = (chosen: readonly ChosenCheck[] | undefined): number =>
    chosen === undefined || chosen.length === 0
      ? Number.MAX_SAFE_INTEGER
      : chosen.filter(
          ({ check, isProvisional }) => isProvisional || (check.host && !localPorts.includes(check.port)),
        ).length;
  const first = await choose(model);
  const more = doubts(first) === 0 ? [] : await Promise.all(others.map(choose));
  const best = more.reduce((one, other) => (doubts(other) < doubts(one) ? other : one), first);
  if (best !== undefined) return best;
  const usual = usualChecks(service, model.node).filter(({ check }) => known?.quorum && readsRole(check));
  return usual.length > 0 ? usual : chooseChecks(service, model, prober, signal);
};
