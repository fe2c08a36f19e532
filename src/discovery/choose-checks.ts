/**
 * Chooses the health checks of a discovered service by probing its ports on one member (node). `service.software`
 * is the description of its software from `known/`, with the default checks. A check is provisional until it has
 * passed.
 */

import { isDeepStrictEqual } from 'node:util';
import type { KnownSoftware } from '../config/topology/known-software.ts';
import type { CheckDefinition } from '../config/topology/schema.ts';
import { responseValues } from '../model/checks/kinds.ts';
import type { NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { ChosenCheck, ProbedMember, SendProbe } from './chosen-check.ts';
import { asDatesCheck, LOOPBACK, readsRole, routesToPort } from './chosen-check.ts';
import type { DraftService } from './draft.ts';
import {
  findHealthPage,
  isProbeTimeout,
  isVotingInstallation,
  locateKnownCheck,
  probeSummary,
  protocolOf,
} from './port-probing.ts';
import { mayLeadToMariadb, NON_HTTP_PORTS, stablePorts } from './port-rules.ts';
import { ProbeSession } from './probe-session.ts';

/** At most this many ports of a service are probed. */
const MAX_PORTS = 4;
/** A load balancer has a port for each service behind it, and its own page may be on any. */
const MAX_BALANCER_PORTS = 12;

/** The known checks that no port has answered, if a password or a setting of the program would change that. */
const checksNeedingSetup = (
  software: KnownSoftware | undefined,
  workingChecks: readonly CheckDefinition[],
  unauthorisedChecks: ReadonlyMap<string, CheckDefinition>,
  passwordAdvice: string,
): readonly ChosenCheck[] =>
  [...new Map(software?.checks.map((check) => [check.id, check]))].flatMap(([id, defaultCheck]) => {
    const unauthorisedCheck = unauthorisedChecks.get(id);
    const source = unauthorisedCheck === undefined ? software?.blindSpots?.[id] : passwordAdvice;
    return source === undefined ||
      workingChecks.some((candidate) => candidate.id === id && candidate.kind !== 'tcp')
      ? []
      : [{ check: unauthorisedCheck ?? defaultCheck, source, isOff: true }];
  });

/**
 * Guesses a check for a program that does not respond. The check that reports the role is preferred, because an open
 * port would count as a vote. Otherwise the last variant of the first check is used, which requires the least.
 */
const guessDefaultChecks = (
  { software, unit, ports, localPorts }: DraftService,
  node: NodeName,
): readonly ChosenCheck[] => {
  const openPorts = stablePorts(ports, node);
  const requestChecks = software?.checks.filter(({ kind }) => kind !== 'tcp') ?? [];
  const roleCheck =
    software?.quorum &&
    requestChecks.find((candidate) => openPorts.includes(candidate.port) && readsRole(candidate));
  const check = roleCheck ?? requestChecks.findLast(({ id }) => id === requestChecks[0]?.id);
  // A check that must first be enabled, such as that of a plugin, is not expected on any other port.
  const fallbackPorts = software?.blindSpots?.[check?.id ?? ''] && check?.kind === 'http' ? [] : openPorts;
  const port =
    openPorts.find((candidate) => candidate === check?.port) ??
    fallbackPorts.find((candidate) => !mayLeadToMariadb(unit, candidate));
  if (check === undefined || port === undefined) return [];
  const route = localPorts.includes(port) ? { host: LOOPBACK } : {};
  const source = `its usual check; ${node} gave no answer in time`;
  const isVoter = roleCheck !== undefined && Boolean(software?.votesIf?.equals);
  return [{ check: { ...check, port, ...route }, source, isProvisional: true, ...(isVoter && { isVoter }) }];
};

/**
 * Whether the software may get only login checks. MariaDB and MySQL block a host that often connects without a login.
 */
const requiresLogin = ({ checks }: KnownSoftware): boolean =>
  checks.some(({ kind }) => kind === 'mariadb' || kind === 'mysql');

/**
 * Returns the first check that passes, or the last one if the server currently rejects all clients. `isRefused` means
 * that it rejects only our login. Probing stops at a rejection, because each one adds a line to the server's log.
 */
const findLogin = async (
  checks: readonly CheckDefinition[],
  probe: SendProbe,
): Promise<{ readonly check: CheckDefinition; readonly isRefused: boolean } | undefined> => {
  for (const check of checks) {
    const result = await probe(check);
    if (result.ok) return { check, isRefused: false };
    if (result.response === undefined) return undefined;
    // The login has worked, but the server has no such variables.
    if (responseValues(result.response) !== undefined) continue;
    return { check: checks.at(-1) ?? check, isRefused: result.failure.kind !== 'status' };
  }
  return undefined;
};

/**
 * Chooses at most one login check, on the program's usual port or else the lowest one. The other ports are for the
 * members of its group, and expect no login.
 */
const loginChecks = async (
  software: KnownSoftware,
  { ports, localPorts }: DraftService,
  node: NodeName,
  probe: SendProbe,
): Promise<readonly ChosenCheck[]> => {
  // A Galera member that waits for its peers listens only on their port, where a login would time out.
  const openPorts = stablePorts(ports, node).filter(
    (candidate) => candidate !== software.bootstrap?.onlyIf?.peerPort,
  );
  const port =
    openPorts.find((candidate) => software.checks.some((check) => check.port === candidate)) ?? openPorts[0];
  if (port === undefined) return [];
  for (const route of routesToPort(port, localPorts)) {
    const checks = software.checks.map((check) => ({ ...check, port, ...route }));
    const login = await findLogin(checks, probe);
    if (login === undefined) continue;
    const { check, isRefused } = login;
    if (isRefused)
      return [{ check, source: software.blindSpots?.[check.id] ?? `${node} refuses the login`, isOff: true }];
    const votes = await isVotingInstallation(check, software, probe);
    return [{ check, source: `answers on ${node}`, ...(votes && { isVoter: true }) }];
  }
  return [];
};

/** Returns the ports on which the service probably serves clients, with the software's default ports first. */
const portsToProbe = (
  { software, unit, ports, peerPorts }: DraftService,
  node: NodeName,
): readonly number[] => {
  const openPorts = stablePorts(ports, node).filter((port) => !mayLeadToMariadb(unit, port));
  const defaultPorts = new Set(software?.checks.map(({ port }) => port));
  // A program without HTTP serves its clients on its default port. Its other ports may log each bare connection.
  const usesOnlyDefaultPort =
    openPorts.some((port) => defaultPorts.has(port)) &&
    !software?.checks.some((check) => protocolOf(check) === 'web');
  // Peer ports are skipped, unless they are also the default port for clients.
  const clientPorts = openPorts
    .filter((port) => defaultPorts.has(port) || !(usesOnlyDefaultPort || peerPorts.includes(port)))
    .toSorted((a, b) => Number(defaultPorts.has(b)) - Number(defaultPorts.has(a)));
  const maxPorts = software?.isLoadBalancer ? MAX_BALANCER_PORTS : MAX_PORTS;
  return (clientPorts.length > 0 ? clientPorts : openPorts).slice(0, maxPorts);
};

/** Keeps the ports that may be sent this protocol, given their `checks`. Another one may make a program log or hang. */
const portsForProtocol = (
  protocol: string,
  ports: readonly number[],
  checks: readonly CheckDefinition[],
): readonly number[] =>
  ports.filter((port) => {
    const protocols = checks.filter((check) => check.port === port).map(protocolOf);
    if (protocol === 'tcp' || protocols.includes(protocol)) return true;
    return protocols.every((other) => other === 'tcp') && !(protocol === 'web' && NON_HTTP_PORTS.has(port));
  });

/** Returns the checks of known software that some port serves. Of several with the same id, the first one counts. */
const findKnownChecks = async (
  { software, hasGuessedPorts }: DraftService,
  ports: readonly number[],
  probe: SendProbe,
): Promise<readonly CheckDefinition[]> => {
  if (software === undefined) return [];
  const matches: CheckDefinition[] = [];
  for (const check of software.checks) {
    if (matches.some(({ id }) => id === check.id) || software.examples?.includes(check.id)) continue;
    // Its own port may be open without being among the guessed ones, and another one would give a wrong answer.
    const possiblePorts = hasGuessedPorts ? ports.filter((port) => port === check.port) : ports;
    const candidatePorts = portsForProtocol(protocolOf(check), possiblePorts, [
      ...matches,
      ...software.checks,
    ]);
    matches.push(...(await locateKnownCheck(check, candidatePorts, software, probe)));
  }
  return matches;
};

/** Returns the check for the first health page on any of the ports, if the program may speak HTTP. */
const findFirstHealthPage = async (
  software: KnownSoftware | undefined,
  ports: readonly number[],
  probe: SendProbe,
): Promise<readonly CheckDefinition[]> => {
  const speaksHttp = software?.checks.some(({ kind }) => kind === 'http') ?? true;
  if (!speaksHttp) return [];
  for (const port of portsForProtocol('web', ports, software?.checks ?? [])) {
    const checks = await findHealthPage(port, probe);
    if (checks.length > 0) return checks;
  }
  return [];
};

/**
 * Returns a provisional TCP check for each port that timed out and that no route reached, as behind a packet filter or
 * with a full accept queue. Without a check, the service would look healthy.
 */
const unreachablePortChecks = (
  { localPorts }: DraftService,
  node: NodeName,
  session: ProbeSession,
): readonly ChosenCheck[] =>
  [...session.timedOutPorts.difference(session.routes)].map((port): ChosenCheck => {
    const route = localPorts.includes(port) && { host: LOOPBACK };
    const check = { id: `port-${port}`, kind: 'tcp', port, ...route } as const;
    return { check, source: `${node} listens there, but accepts no connection`, isProvisional: true };
  });

/** The last resort: checks that only connect to each port. */
const tcpChecks = (ports: readonly number[], node: NodeName, session: ProbeSession): readonly ChosenCheck[] =>
  ports.map((port): ChosenCheck => {
    const check = session.withRoute({ id: ports.length === 1 ? 'port' : `port-${port}`, kind: 'tcp', port });
    const expiredResult = session.expiredResults.get(port);
    // A health page may be found on another member, or once the certificate is renewed.
    if (expiredResult !== undefined) {
      const source = `its certificate on ${node} is not valid`;
      return {
        check: asDatesCheck(check),
        source,
        isProvisional: true,
        response: probeSummary(expiredResult),
      };
    }
    if (!session.hasUntrustedCertificate) return { check, source: `${node} listens there` };
    const source =
      'its health is unknown, because its certificate has an unknown CA. Remedy: add that CA to tls.ca';
    return { check, source, isUntrusted: true };
  });

/** Adds what the probes have shown about a check: whether it hangs or fails, and whether the members vote. */
const annotateCheck = async (
  check: CheckDefinition,
  software: KnownSoftware | undefined,
  node: NodeName,
  session: ProbeSession,
): Promise<ChosenCheck> => {
  const result = session.lastResultOf(check);
  if (result && isProbeTimeout(result)) return { check, source: `hangs on ${node}`, isProvisional: true };
  const isVoter = await isVotingInstallation(check, software, session.probeOverRoute);
  return {
    check,
    source: `answers on ${node}`,
    ...(result?.ok === false && { isProvisional: true, response: probeSummary(result) }),
    ...(isVoter && { isVoter }),
  };
};

/** Chooses the checks of a service whose ports may be probed without a login. */
const choosePortChecks = async (
  service: DraftService,
  node: NodeName,
  session: ProbeSession,
): Promise<readonly ChosenCheck[]> => {
  const { name, software } = service;
  const ports = await session.findReachablePorts(portsToProbe(service, node));
  const unreachableChecks = unreachablePortChecks(service, node, session);
  const knownChecks = await findKnownChecks(service, ports, session.probeOverRoute);

  // The kernel accepts connections for a program that hangs, so a TCP check would pass.
  const isHanging = session.timedOutPorts.size > 0 && !session.hasResponded;
  const guessedChecks = isHanging ? guessDefaultChecks(service, node) : [];
  if (guessedChecks.length > 0) return guessedChecks;

  const passwordAdvice = `${node} asks for a password or token. Remedy: name a file with it in services.${name}.headers`;
  const disabledChecks = checksNeedingSetup(
    software,
    knownChecks,
    session.unauthorisedChecks,
    passwordAdvice,
  );
  const checks =
    knownChecks.length > 0 ? knownChecks : await findFirstHealthPage(software, ports, session.probeOverRoute);
  if (checks.length > 0) {
    const healthChecks = await Promise.all(
      checks.map((check) => annotateCheck(session.withRoute(check), software, node, session)),
    );
    return [...healthChecks, ...unreachableChecks, ...disabledChecks];
  }
  if (ports.length === 0) return unreachableChecks;
  return [...tcpChecks(ports, node, session), ...unreachableChecks, ...disabledChecks];
};

/**
 * Chooses the checks of a service by probing one node: those of known software, else a health page, else a TCP check of
 * each port. The result is empty if only systemd can report the service's health.
 */
export const chooseChecks = async (
  service: DraftService,
  member: ProbedMember,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> => {
  const { software } = service;
  if (software?.checks.length === 0) return [];
  const session = new ProbeSession(service, member, prober, signal);
  if (software === undefined || !requiresLogin(software))
    return choosePortChecks(service, member.node, session);
  const checks = await loginChecks(software, service, member.node, session.probe);
  return checks.length === 0 && session.timedOutPorts.size > 0
    ? guessDefaultChecks(service, member.node)
    : checks;
};

/** How many more members are asked if the first one hangs, or cannot be reached. */
const MAX_OTHER_MEMBERS = 2;

/** Like `chooseChecks`, but resolves with undefined if the member's first request times out. */
const chooseUnlessHanging = async (
  service: DraftService,
  member: ProbedMember,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[] | undefined> => {
  let hasResponded = false;
  let firstTimeout: ProbeResult | undefined;
  const probe: Prober['probe'] = async (target, probeSignal) => {
    // Each further check would time out too, so it gets the same result without being sent.
    if (firstTimeout !== undefined) return firstTimeout;
    const result = await prober.probe(target, probeSignal);
    if (target.spec.kind === 'tcp') return result;
    if (!hasResponded && isProbeTimeout(result)) firstTimeout = result;
    hasResponded ||= result.response !== undefined;
    return result;
  };
  const checks = await chooseChecks(service, member, { ...prober, probe }, signal);
  return firstTimeout === undefined ? checks : undefined;
};

/**
 * Chooses the checks by probing `firstMember` or, if that node hangs or blocks this host, other `members` with the same
 * ports. A port that only its own node can reach is a fault if the peers' ports are open; if all are closed, it is the
 * site's firewall. The result is empty if only systemd can report the service's health.
 */
export const chooseChecksAmongMembers = async (
  service: DraftService,
  firstMember: ProbedMember,
  members: readonly ProbedMember[],
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> => {
  const { software, ports, localPorts } = service;
  const otherMembers = members
    .filter(({ node }) => node !== firstMember.node)
    .filter(({ node }) => isDeepStrictEqual(stablePorts(ports, node), stablePorts(ports, firstMember.node)))
    .slice(0, MAX_OTHER_MEMBERS);
  // Timeouts are normal on a load balancer's ports, so they do not mean that it hangs.
  const choose = (member: ProbedMember) =>
    (software?.isLoadBalancer ? chooseChecks : chooseUnlessHanging)(service, member, prober, signal);
  /**
   * How many of the checks are provisional, or go over ssh to a port that listens for everybody. Having no checks
   * counts as the worst choice.
   */
  const countWeakChecks = (checks: readonly ChosenCheck[] | undefined): number =>
    checks === undefined || checks.length === 0
      ? Number.MAX_SAFE_INTEGER
      : checks.filter(
          ({ check, isProvisional }) => isProvisional || (check.host && !localPorts.includes(check.port)),
        ).length;
  const firstChoice = await choose(firstMember);
  const otherChoices = countWeakChecks(firstChoice) === 0 ? [] : await Promise.all(otherMembers.map(choose));
  const best = otherChoices.reduce(
    (bestSoFar, other) => (countWeakChecks(other) < countWeakChecks(bestSoFar) ? other : bestSoFar),
    firstChoice,
  );
  if (best !== undefined) return best;
  const roleChecks = guessDefaultChecks(service, firstMember.node).filter(
    ({ check }) => software?.quorum && readsRole(check),
  );
  return roleChecks.length > 0 ? roleChecks : chooseChecks(service, firstMember, prober, signal);
};
