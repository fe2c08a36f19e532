/**
 * Probes the discovered services to choose their health checks, and stores the results in the state of discovery. A
 * check is provisional until it has passed once.
 */

import { isContainer } from '../model/containers.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import { systemdName, unitSet } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { linesOf } from '../observe/collect/parts.ts';
import { ABANDONED_COMMAND } from '../observe/sockets/unused-ports.ts';
import { withCertificateChecks } from './choose-certificates.ts';
import { chooseChecksAmongMembers } from './choose-checks.ts';
import { chooseCommands } from './choose-commands.ts';
import { chooseSites } from './choose-sites.ts';
import { type ChosenCheck, type ProbedMember, probeTargetOf } from './chosen-check.ts';
import { exposeSoleBlockedService, markClosedPorts } from './closed-ports.ts';
import { type DiscoveryResult, portOverrides, referenceNode } from './discovery-result.ts';
import type { DiscoveryState } from './discovery-state.ts';
import { currentDiscoveryResult, currentFindings } from './discovery-state.ts';
import type { DraftService } from './draft.ts';
import { entryPointCandidates, portKey, probeCandidatePort } from './entry-points.ts';
import { type GroupReport, queryMemberGroup } from './groups.ts';
import { avoidingHeldPorts } from './held-ports.ts';
import type { SeenPort } from './node-queries.ts';
import { probeSummary } from './port-probing.ts';
import { PortProtocols } from './port-protocols.ts';
import { stablePorts } from './port-rules.ts';
import { runAndParse } from './read-nodes.ts';
import { isBooting } from './settling.ts';

/** Returns the prober for the ports of a unit. `unitNode` is its node, for targets that name none. */
const proberFor = (
  { options, findingsByNode }: DiscoveryState,
  unitName: UnitName,
  unitNode?: NodeName,
): Prober => {
  const unitOn = (node: NodeName) =>
    findingsByNode.get(unitNode ?? node)?.units.find(({ unit }) => unit === unitName);
  return {
    ...options.prober,
    probe: (target, signal) =>
      options.prober.probe(
        target.spec.kind === 'command' ? { ...target, units: [unitName] } : target,
        signal,
        unitOn(target.node),
      ),
  };
};

/** Returns the nodes that run the service. */
const membersOf = (state: DiscoveryState, service: DraftService): readonly ProbedMember[] =>
  currentFindings(state)
    .filter(({ node }) => service.ports.has(node))
    .map(({ node, address }) => ({
      node,
      host: address,
      via: state.options.nodes().find(({ name }) => name === node)?.via,
    }));

/** Queries each member for its group, such as its Patroni cluster, unless it has been queried already. */
const queryGroups = async (state: DiscoveryState, service: DraftService): Promise<void> => {
  const { options, checks, memberships, failedGroupQueries } = state;
  const { name, unit, ports, isGroupUnknown } = service;
  if (service.software?.group === undefined || (ports.size < 2 && !isGroupUnknown)) return;
  const groupByNode = memberships.get(unit.unit) ?? new Map<NodeName, GroupReport>();
  const members = membersOf(state, service).filter(
    ({ node }) => !groupByNode.has(node) && !failedGroupQueries.has(`${node} ${unit.unit}`),
  );
  const responses = await Promise.all(
    members.map((member) => {
      const overrides = portOverrides(service, member.node, checks);
      const portOf = (port: number): number => overrides?.get(port) ?? port;
      return queryMemberGroup(
        service,
        checks.get(name) ?? [],
        member,
        portOf,
        proberFor(state, unit.unit),
        options.signal,
      );
    }),
  );
  members.forEach(({ node }, index) => {
    const response = responses[index];
    if (response === undefined) failedGroupQueries.add(`${node} ${unit.unit}`);
    else groupByNode.set(node, response);
  });
  memberships.set(unit.unit, groupByNode);
};

/** Makes the next round repeat the group queries that have failed on these nodes. */
export const forgetFailedGroupQueries = (state: DiscoveryState, nodes: Iterable<NodeName>): void => {
  for (const node of nodes)
    for (const unit of state.memberships.keys()) state.failedGroupQueries.delete(`${node} ${unit}`);
};

/** Joins both lists, without the TCP checks of ports on which a site is checked on every node. */
const mergeSiteChecks = (
  siteChecks: readonly ChosenCheck[],
  portChecks: readonly ChosenCheck[],
): readonly ChosenCheck[] => {
  const sitePorts = siteChecks.flatMap(({ check, isOff }) => (check.nodes || isOff ? [] : check.port));
  return [
    ...siteChecks,
    ...portChecks.filter(({ check }) => check.kind !== 'tcp' || !sitePorts.includes(check.port)),
  ];
};

/** Chooses the checks of a service's sites, ports, certificates and commands. `firstMember` is the member that is probed first. */
const probeForChecks = async (
  state: DiscoveryState,
  service: DraftService,
  firstMember: ProbedMember,
  members: readonly ProbedMember[],
): Promise<readonly ChosenCheck[]> => {
  const { signal } = state.options;
  const unitProber = proberFor(state, service.unit.unit);
  const protocols = new PortProtocols(service, currentFindings(state));
  const prober = protocols.watch(unitProber);
  const probedService: DraftService = service.software?.hasNoChecks
    ? { ...service, software: undefined }
    : service;
  const choosePortChecks = (portProber: Prober) =>
    chooseChecksAmongMembers(probedService, firstMember, members, portProber, signal);
  const listQueues = (node: NodeName) =>
    runAndParse(state.options, node, remoteCommand(ABANDONED_COMMAND), linesOf);
  const hasClients = ({ node, port }: CheckTarget): boolean => {
    const { connections = [], closed = [] } = state.findingsByNode.get(node)?.sockets ?? {};
    return [...connections, ...closed].some(({ local }) => local.port === port);
  };
  const [siteChecks, portChecks] = await Promise.all([
    chooseSites(service, members, currentFindings(state), (member, check) =>
      prober.probe(probeTargetOf(service.name, member, check), signal),
    ),
    // An unknown program may hold a port only as a lock. If known software accepts no connections, it hangs.
    service.software
      ? choosePortChecks(prober)
      : avoidingHeldPorts(prober, { listQueues, hasClients }, choosePortChecks),
  ]);
  const portAndSiteChecks = await markClosedPorts(
    service,
    firstMember.node,
    mergeSiteChecks(siteChecks, portChecks),
    currentFindings(state),
    (target) => prober.probe(target, signal),
  );
  const isKnownToAccept = (target: CheckTarget): boolean =>
    protocols.acceptingPorts.has(target.port) || hasClients(target);
  const addCertificateChecks = (portProber: Prober) =>
    withCertificateChecks({
      service: probedService,
      members: [firstMember, ...members.filter((member) => member !== firstMember)],
      nodes: currentFindings(state),
      choices: portAndSiteChecks,
      protocols,
      probe: (member, check) => portProber.probe(probeTargetOf(service.name, member, check), signal),
    });
  const networkChecks = await (service.software
    ? addCertificateChecks(unitProber)
    : avoidingHeldPorts(unitProber, { listQueues, hasClients: isKnownToAccept }, addCertificateChecks));
  // The programs that the commands need are inside a container.
  if (isContainer(service.unit.unit)) return networkChecks;
  return [...networkChecks, ...(await chooseCommands(service, firstMember, networkChecks, prober, signal))];
};

/**
 * Whether newly chosen checks replace the stored ones. A provisional choice does not replace a check that has passed,
 * because the service may have just begun to fail.
 */
const shouldReplace = (oldChecks: readonly ChosenCheck[], newChecks: readonly ChosenCheck[]): boolean => {
  const hasConfirmedCheck = newChecks.some(({ isProvisional }) => !isProvisional);
  const isNoWorse =
    newChecks.length > 0 && oldChecks.every(({ isProvisional, isOff }) => isProvisional || isOff);
  return hasConfirmedCheck || isNoWorse || oldChecks.length === 0;
};

/** Lists what the choice of a service's checks depends on. With any new entry, they must be chosen again. */
const choiceInputsOf = ({ ports, software }: DraftService, firstNode: NodeName): ReadonlySet<string> =>
  new Set([
    ...[...ports.values()].flat().map((port) => `port ${port}`),
    // Ports that the members have in common are preferred, and a replica may open one long after the primary.
    ...stablePorts(ports, firstNode).map((port) => `stable port ${port}`),
    // Each node of a web server may serve other sites.
    ...(software?.configuration ? ports.keys().map((node) => `node ${node}`) : []),
  ]);

/** Chooses and stores the checks of a service, unless nothing that the choice depends on is new. */
const updateChecks = async (state: DiscoveryState, service: DraftService): Promise<void> => {
  const { name } = service;
  const members = membersOf(state, service);
  const firstMember = members.find(({ node }) => node === referenceNode(service));
  if (firstMember === undefined) return;
  const inputs = choiceInputsOf(service, firstMember.node);
  const earlierInputs = state.choiceInputs.get(name);
  if (earlierInputs !== undefined && inputs.isSubsetOf(earlierInputs)) return;
  state.choiceInputs.set(name, inputs);
  const newChecks = await probeForChecks(state, service, firstMember, members);
  if (shouldReplace(state.checks.get(name) ?? [], newChecks)) state.checks.set(name, newChecks);
};

/** Repeats each provisional check once, and has the service's checks chosen again if a response has changed. */
export const retryProvisionalChecks = async (state: DiscoveryState, service: DraftService): Promise<void> => {
  const { name, unit } = service;
  const hasChanged = async ({ check, response }: ChosenCheck): Promise<boolean> => {
    const member = membersOf(state, service).find(
      ({ node }) => node === (check.nodes?.[0] ?? referenceNode(service)),
    );
    if (response === undefined || member === undefined) return true;
    const result = await proberFor(state, unit.unit).probe(
      probeTargetOf(name, member, check),
      state.options.signal,
    );
    return probeSummary(result) !== response;
  };
  const provisionalChecks = (state.checks.get(name) ?? []).filter(({ isProvisional }) => isProvisional);
  if (!(await Promise.all(provisionalChecks.map(hasChanged))).includes(true)) return;
  state.choiceInputs.delete(name);
  state.hasChanges = true;
};

/** Probes the listening ports that are new, and returns all ports that have been seen so far. */
const updateSeenPorts = async (
  state: DiscoveryState,
  discovery: DiscoveryResult,
): Promise<readonly SeenPort[]> => {
  const { options, seenPorts } = state;
  const ignoredUnits = unitSet(options.ignored?.() ?? []);
  const updates = entryPointCandidates(discovery).map(async (candidate) => {
    const { node, unit, isCalled } = candidate;
    const key = portKey(candidate);
    const port =
      seenPorts.get(key) ??
      (await probeCandidatePort(candidate, proberFor(state, unit, node), options.signal));
    seenPorts.set(key, { ...port, node, isCalled: port.isCalled || isCalled });
  });
  await Promise.all(updates);
  return [...seenPorts.values()].filter(({ unit }) => !ignoredUnits.has(systemdName(unit)));
};

/** Runs one round of probes, and returns the result of discovery so far. */
export const probeServices = async (
  state: DiscoveryState,
  services: readonly DraftService[],
): Promise<DiscoveryResult> => {
  const { checks } = state;
  await Promise.all(
    services.map((service) => updateChecks(state, service).then(() => queryGroups(state, service))),
  );
  // The members of one service may turn out to belong to several groups, which have no checks yet.
  const discovery = currentDiscoveryResult(state);
  await Promise.all(discovery.draft.services.map((service) => updateChecks(state, service)));
  // A port that is open only during the boot must not be reported as closed afterwards.
  const ports = discovery.nodes.some(isBooting) ? [] : await updateSeenPorts(state, { ...discovery, checks });
  return { ...discovery, ports, checks: exposeSoleBlockedService(discovery.draft.services, checks) };
};
