/** Discovers a cluster that has no topology: first the units, then ports and health pages, then dependencies. */

import { isDeepStrictEqual } from 'node:util';
import { pause } from '../lib/pause.ts';
import { SHORT_BYTES, tryRead } from '../lib/try-read.ts';
import type { ClusterNode, NodeName } from '../model/inventory.ts';
import { remoteCommand } from '../model/text/shell-quote.ts';
import { systemdName, unitSet } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import { isLoaded } from '../model/unit.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { Link } from '../observe/ssh/types.ts';
import { linesOf } from '../observe/systemd/parts.ts';
import { shellOn } from '../observe/systemd/shell.ts';
import { ABANDONED_COMMAND } from '../observe/systemd/unused-ports.ts';
import { type AskedNode, type ChosenCheck, chooseAmong, summaryOf, targetOf } from './choose-checks.ts';
import { chooseCommands } from './choose-commands.ts';
import { chooseSites } from './choose-sites.ts';
import { markClosed, withOddOneOut } from './closed-ports.ts';
import { withConfigurations } from './configuration.ts';
import { withoutOddNodes } from './describe.ts';
import { doorsOf, portKey, portsIn, tryPort } from './doors.ts';
import { type DraftService, draftOf, type Names, type NodeFindings } from './draft.ts';
import type { FoundUnit } from './found-unit.ts';
import { askGroup, type GroupAnswer, groupsIn, withMemberships } from './groups.ts';
import { avoidingHeldPorts } from './held-ports.ts';
import { asReplacement, countedWays, isCounted, joined, withinCluster, withLater } from './later.ts';
import {
  connectionsLine,
  openPort,
  parseConnections,
  parseRunning,
  parseSockets,
  parseUnits,
  parseUserUnits,
  runningLine,
  runningUnit,
  type SeenPort,
  socketsLine,
  unitsLine,
  userUnitsLine,
} from './node-answers.ts';
import type { skipRejected } from './rejections.ts';
import { failedSteps, isBooting, isSettled } from './settling.ts';
import { type DiscoveryResult, modelNode, portsInstead } from './write-files.ts';

type Place = Pick<ClusterNode, 'name' | 'address' | 'via'>;

export type DiscoverOptions = {
  /** Called on each use, because a reloaded configuration may name other nodes. */
  readonly nodes: () => readonly Place[];
  readonly link: (node: NodeName) => Link | undefined;
  readonly prober: Omit<Prober, 'probe'> & { readonly probe: ReturnType<typeof skipRejected> };
  /** Units, and patterns for them, that are left out. */
  readonly ignored?: () => readonly UnitName[];
  /** Returns the settings that the prober's results depend on. When they change, all checks are chosen again. */
  readonly settings?: () => unknown;
  readonly signal: AbortSignal;
  /** How often the connections are listed: many are open for moments only. */
  readonly rounds: number;
  /** The interval at which to look for changes after the last round. Without it, discovery ends there. */
  readonly watchMs?: number;
  /** Returns true if the node's systemd has sent no signal for `ms`. Such a node is polled less often. */
  readonly isQuietFor?: (node: NodeName, ms: number) => boolean;
};

/** The timeout of a command, including the login. Some hosts have hundreds of units. */
const ANSWER_MS = 15_000;
const ANSWER_BYTES = 8 * 1024 ** 2;
const READ_MS = 2000;
/** Connections are listed for at most this many addresses of a node. A container proxy may add thousands at the end. */
const ADDRESSES_ASKED = 64;
const BETWEEN_ROUNDS_MS = 500;
/** How long to wait for the other nodes once the first has answered. */
const OTHERS_MS = 2000;
/** Closed connections are listed again at this interval of rounds, because there are few soon after a boot. */
const CLOSED_ROUNDS = 5;
/** Services without a working check are probed again at this interval of polls, except for recent rejections. */
const REFUSED_POLLS = 30;

/** A program may open a port without a signal from systemd, so even a quiet node is polled once in this many polls. */
const SEARCHES_PER_QUIET_NODE = 6;

/** Selects the parts of a result that change the topology. The number of connections does not. */
const shapeOf = ({ draft: { services, steps = [], minor = [] }, checks, silent, nodes }: DiscoveryResult) => [
  nodes.some(isBooting),
  steps.map(({ name, nodes, service }) => [name, nodes, service]),
  minor.map(({ name, nodes }) => [name, nodes]),
  silent,
  [...checks],
  services.map(({ name, unit, ports, needs, sameNodeNeeds, mayCall, isApart }) => [
    name,
    unit.active,
    unit.after,
    [...ports],
    [...needs.keys()].toSorted(),
    sameNodeNeeds?.toSorted(),
    mayCall,
    isApart,
  ]),
];

/** Resolves with the first node that answers, or with undefined if none does. */
const firstOf = (asking: readonly Promise<NodeFindings | undefined>[]): Promise<NodeFindings | undefined> =>
  Promise.any(asking.map(async (one) => (await one) ?? Promise.reject(new Error('no answer')))).catch(
    () => undefined,
  );

/**
 * Yields the result so far whenever it changes the topology. The first result comes as soon as one node has answered,
 * and has no services. Nodes that do not answer are retried. Yields nothing if no node answers at first.
 */
export async function* discover(options: DiscoverOptions): AsyncGenerator<DiscoveryResult> {
  const { link, signal, rounds, watchMs } = options;
  const checks = new Map<string, readonly ChosenCheck[]>();
  /** The ports for which the checks of a service were chosen, and for a web server also its nodes. */
  const chosenFor = new Map<string, ReadonlySet<number | NodeName>>();
  const answered = new Map<NodeName, NodeFindings>();
  /** After the first search, services keep their names, because their history is stored under them. */
  let names: Names = new Map();
  let counted: ReadonlySet<string> = new Set();
  const memberships = new Map<UnitName, Map<NodeName, GroupAnswer>>();
  /** The members that did not report their group, as `NODE UNIT`. They are asked again after a change. */
  const groupUnknown = new Set<string>();
  /** Resolves with undefined if the output is incomplete. `isShared`: false gives a slow command its own session. */
  const answerOf = async <T>(node: NodeName, line: string, parse: (text: string) => T, isShared = true) => {
    const limits = { timeoutMs: ANSWER_MS, maxBytes: ANSWER_BYTES };
    const ended = await link(node)?.runLine(line, { ...limits, signal, isShared });
    if (ended?.ok !== true || ended.truncated) return undefined;
    const read = tryRead(() => parse(ended.stdout), ended.stdout.length > SHORT_BYTES, READ_MS);
    return read.ok ? read.value : undefined;
  };
  const unitsOf = async (name: NodeName): Promise<readonly FoundUnit[] | undefined> => {
    // The slow command comes last. Short commands queued behind it would stop waiting and open their own sessions.
    const [ofAccount = [], units] = await Promise.all([
      answerOf(name, userUnitsLine, parseUserUnits),
      answerOf(name, unitsLine, parseUnits),
    ]);
    const ignored = unitSet(options.ignored?.() ?? []);
    const watched = units && [...units, ...ofAccount].filter(({ unit }) => !ignored.has(unit));
    const toNode = link(name);
    if (watched === undefined || toNode === undefined) return watched;
    return withConfigurations(shellOn(toNode, { timeoutMs: ANSWER_MS, signal, isShared: true }), watched);
  };
  const socketsOf = (node: NodeName) => answerOf(node, socketsLine, parseSockets);
  const askUnits = async ({ name, address }: Place): Promise<NodeFindings | undefined> => {
    const [sockets, units] = await Promise.all([socketsOf(name), unitsOf(name)]);
    if (units === undefined) return undefined;
    const running = sockets && new Set([...units.map(runningUnit), ...[...sockets.open].map(openPort)]);
    const findings = { node: name, address, units, sockets, running, hidesSockets: sockets === undefined };
    answered.set(name, findings);
    return findings;
  };
  const missing = (): readonly Place[] => options.nodes().filter(({ name }) => !answered.has(name));
  /** A node may have been removed, and come back at another address. */
  const present = (): readonly NodeFindings[] =>
    options.nodes().flatMap(({ name, address }) => {
      const findings = answered.get(name);
      return findings ? [{ ...findings, address, running: running.get(name)?.now ?? findings.running }] : [];
    });
  const nodesMissingFrom = (nodes: readonly NodeFindings[]): readonly Place[] =>
    options.nodes().filter(({ name }) => !nodes.some(({ node }) => node === name));
  const conclude = (nodes: readonly NodeFindings[]): DiscoveryResult => ({
    draft: withMemberships(draftOf(nodes, names, groupsIn(memberships)), memberships),
    checks: new Map(checks),
    nodes,
    silent: nodesMissingFrom(nodes),
  });
  const currentResult = (): DiscoveryResult => withoutOddNodes(present(), conclude);
  const sampleConnections = async (findings: NodeFindings, round: number): Promise<void> => {
    const { node, sockets } = findings;
    if (sockets === undefined) {
      const first = await socketsOf(node);
      answered.set(node, { ...findings, sockets: first, hidesSockets: first === undefined });
      return;
    }
    // Connections are useless if ss cannot show which unit owns a socket.
    if (sockets.listeners === undefined) return;
    const isNew = (one: Parameters<typeof isCounted>[1]): boolean => !isCounted(counted, one);
    if (round % CLOSED_ROUNDS === CLOSED_ROUNDS - 1) {
      const now = await socketsOf(node);
      if (now === undefined) return;
      const closed = joined(sockets.closed, now.closed.filter(isNew));
      // The listeners stay as they were: a service that has stopped since then belongs to the cluster, too.
      const connections = joined(sockets.connections, now.connections.filter(isNew));
      answered.set(node, { ...findings, sockets: { ...sockets, closed, connections } });
      return;
    }
    const addresses = present().flatMap((one) => one.sockets?.addresses.slice(0, ADDRESSES_ASKED) ?? []);
    const more = await answerOf(node, connectionsLine(addresses), parseConnections, false);
    if (more === undefined) return;
    const connections = joined(sockets.connections, more.filter(isNew));
    answered.set(node, { ...findings, sockets: { ...sockets, connections } });
  };
  /** Returns the prober for the ports of a unit. `holder` is its node, for targets that name none. */
  const proberFor = (name: UnitName, holder?: NodeName): Prober => {
    const unitOn = (node: NodeName) => answered.get(holder ?? node)?.units.find(({ unit }) => unit === name);
    return { ...options.prober, probe: (to, stop) => options.prober.probe(to, stop, unitOn(to.node)) };
  };
  const membersOf = (service: DraftService): readonly AskedNode[] =>
    present()
      .filter(({ node }) => service.ports.has(node))
      .map(({ node, address }) => ({
        node,
        host: address,
        via: options.nodes().find((one) => one.name === node)?.via,
      }));
  /** Asks each member for its group, unless it has answered already. */
  const askForGroups = async (service: DraftService): Promise<void> => {
    const { name, unit, known: software, ports, isUnplaced } = service;
    if (software?.group === undefined || (ports.size < 2 && !isUnplaced)) return;
    const groupAnswers = memberships.get(unit.unit) ?? new Map<NodeName, GroupAnswer>();
    const asked = membersOf(service).filter(
      ({ node }) => !groupAnswers.has(node) && !groupUnknown.has(`${node} ${unit.unit}`),
    );
    const answers = await Promise.all(
      asked.map((member) => {
        const others = portsInstead(service, member.node, checks);
        const portOf = (port: number): number => others?.get(port) ?? port;
        return askGroup(service, checks.get(name) ?? [], member, portOf, proberFor(unit.unit), signal);
      }),
    );
    asked.forEach(({ node }, index) => {
      const answer = answers[index];
      if (answer === undefined) groupUnknown.add(`${node} ${unit.unit}`);
      else groupAnswers.set(node, answer);
    });
    memberships.set(unit.unit, groupAnswers);
  };
  /** A member that missed one request may belong to another group, so it is asked again. */
  const askUnplacedAgain = (): void => {
    for (const unit of memberships.keys())
      for (const node of answered.keys()) groupUnknown.delete(`${node} ${unit}`);
  };
  const choose = async (service: DraftService): Promise<void> => {
    const { name } = service;
    const members = membersOf(service);
    const model = members.find(({ node }) => node === modelNode(service));
    const hosts = service.known?.configuration ? service.ports.keys() : [];
    const ports = new Set([...[...service.ports.values()].flat(), ...hosts]);
    const before = chosenFor.get(name);
    if (model === undefined || (before !== undefined && ports.isSubsetOf(before))) return;
    chosenFor.set(name, ports);
    const prober = proberFor(service.unit.unit);
    const asked = service.known?.hasNoChecks ? { ...service, known: undefined } : service;
    const chooseWith = (used: Prober) => chooseAmong(asked, model, members, used, signal);
    const listQueues = (node: NodeName) => answerOf(node, remoteCommand(ABANDONED_COMMAND), linesOf);
    const [sites, others] = await Promise.all([
      chooseSites(service, members, present(), (at, one) => prober.probe(targetOf(name, at, one), signal)),
      // Known software serves its ports, so one that accepts no connections hangs.
      service.known ? chooseWith(prober) : avoidingHeldPorts(prober, listQueues, chooseWith),
    ]);
    // A check of a site says more than a bare connection to its port.
    const covered = sites.flatMap(({ check, isOff }) => (check.nodes || isOff ? [] : check.port));
    const isNeeded = ({ check }: ChosenCheck) => check.kind !== 'tcp' || !covered.includes(check.port);
    const answering = [...sites, ...others.filter(isNeeded)];
    const ofPorts = await markClosed(service, model.node, answering, present(), (target) =>
      prober.probe(target, signal),
    );
    const chosen = [...ofPorts, ...(await chooseCommands(service, model, ofPorts, prober, signal))];
    // A provisional choice does not replace a check that has passed, because the service may have begun to fail just now.
    const earlier = checks.get(name) ?? [];
    const isSure = chosen.some(({ isProvisional }) => !isProvisional);
    const isNoWorse =
      chosen.length > 0 && earlier.every(({ isProvisional, isOff }) => isProvisional || isOff);
    if (isSure || isNoWorse || earlier.length === 0) checks.set(name, chosen);
  };
  /** Repeats each provisional check once, and has the service's checks chosen again if a response has changed. */
  const retryProvisional = async (service: DraftService): Promise<void> => {
    const { name, unit } = service;
    const hasChanged = async ({ check, response }: ChosenCheck): Promise<boolean> => {
      const member = membersOf(service).find(({ node }) => node === (check.nodes?.[0] ?? modelNode(service)));
      if (response === undefined || member === undefined) return true;
      return summaryOf(await proberFor(unit.unit).probe(targetOf(name, member, check), signal)) !== response;
    };
    const provisional = (checks.get(name) ?? []).filter(({ isProvisional }) => isProvisional);
    if (!(await Promise.all(provisional.map(hasChanged))).includes(true)) return;
    chosenFor.delete(name);
    hasChanges = true;
  };
  /** Every port that has been seen listening since the start. Each is probed once. */
  const seenPorts = new Map<string, SeenPort>();
  const notePorts = async (found: DiscoveryResult): Promise<readonly SeenPort[]> => {
    const ignored = unitSet(options.ignored?.() ?? []);
    const noting = portsIn(found).map(async (one) => {
      const seen = seenPorts.get(portKey(one)) ?? (await tryPort(one, proberFor(one.unit, one.node), signal));
      seenPorts.set(portKey(one), { ...seen, node: one.node, isCalled: seen.isCalled || one.isCalled });
    });
    await Promise.all(noting);
    return [...seenPorts.values()].filter(({ unit }) => !ignored.has(systemdName(unit)));
  };

  let asking: Promise<unknown> | undefined;
  const askMissing = (): readonly Promise<NodeFindings | undefined>[] => {
    const answers = missing().map(askUnits);
    asking = Promise.all(answers).finally(() => {
      asking = undefined;
    });
    return answers;
  };
  /** Does not wait for the answers, because a dead node takes longer to time out than a round lasts. */
  const askMissingAgain = (): void => {
    if (asking === undefined && !signal.aborted) askMissing();
  };

  /** By node: the units and ports of its last answer (`now`), and those of them that were already examined (`seen`). */
  const running = new Map<NodeName, Readonly<Record<'now' | 'seen', ReadonlySet<string>>>>();
  let hasChanges = false;
  /** Replaces the findings of a node, instead of adding to them. They stay if the node does not answer. */
  const readAgain = async (before: NodeFindings): Promise<void> => {
    const { node, address } = before;
    const now = await askUnits({ name: node, address });
    if (now === undefined) return;
    answered.set(node, asReplacement(before, now, isBooting(before)));
    running.delete(node);
    hasChanges = true;
    for (const unit of memberships.keys()) groupUnknown.delete(`${node} ${unit}`);
    for (const [name, chosen] of checks) if (chosen.length === 0) chosenFor.delete(name);
  };
  /** Discards what was learned during a boot or an outage. The checks stay until others are chosen. */
  const startOver = async (): Promise<void> => {
    await Promise.all(present().map(readAgain));
    for (const learned of [chosenFor, groupUnknown, seenPorts]) learned.clear();
    counted = new Set();
  };
  /** Reads a node's units and sockets again if a new unit or port has appeared in two polls in a row. */
  const pollNode = async (findings: NodeFindings): Promise<void> => {
    const { node } = findings;
    if (isBooting(findings)) return readAgain(findings);
    const now = await answerOf(node, runningLine, parseRunning);
    if (now === undefined) return;
    // A failed boot continues once its step is rerun.
    if (failedSteps(findings).some((step) => !now.has(runningUnit(step)))) return readAgain(findings);
    const before = running.get(node);
    const lasting = now.intersection(before?.now ?? new Set());
    const seen = now.intersection(before?.seen ?? new Set());
    running.set(node, { now, seen });
    const hasClosed = (port: string): boolean => !now.has(port) && before?.now.has(port) !== false;
    hasChanges ||= [...seenPorts.values()].some((one) => one.node === node && hasClosed(openPort(one.port)));
    if (lasting.isSubsetOf(seen)) return;
    const [sockets, units] = await Promise.all([socketsOf(node), unitsOf(node)]);
    if (units === undefined) return;
    running.set(node, { now, seen: lasting });
    answered.set(node, withLater(findings, { units, sockets }, lasting));
    hasChanges = true;
    for (const unit of memberships.keys()) groupUnknown.delete(`${node} ${unit}`);
    // Services without a check may have been down.
    for (const [name, chosen] of checks) if (chosen.length === 0) chosenFor.delete(name);
  };
  let settings = options.settings?.();
  const forgetOldAnswers = (): void => {
    const now = options.settings?.();
    if (isDeepStrictEqual(now, settings)) return;
    settings = now;
    // The checks that were chosen with the old settings stay until others are found.
    chosenFor.clear();
    groupUnknown.clear();
    hasChanges = true;
  };
  let polls = 0;
  /** Schedules new probes, because the operator may have enabled a disabled check, or a hung service may work again. */
  const askRefusedAgain = (): void => {
    polls += 1;
    for (const [name, chosen] of checks) {
      const isRefused =
        chosen.some(({ isOff, check }) => isOff || check.kind === 'tcp') &&
        chosen.every(({ isOff, check }) => isOff || ['command', 'tcp'].includes(check.kind));
      const mayImprove = isRefused || chosen.some(({ isProvisional }) => isProvisional);
      if (!mayImprove || polls % REFUSED_POLLS !== 0) continue;
      chosenFor.delete(name);
      hasChanges = true;
    }
  };
  const isAsBefore = (node: NodeName, ms: number): boolean => {
    const { now, seen } = running.get(node) ?? {};
    return seen !== undefined && now?.isSubsetOf(seen) === true && options.isQuietFor?.(node, ms) === true;
  };
  /** `drafted`: the nodes that the last round has taken into account. */
  const waitForChanges = async (everyMs: number, drafted: ReadonlySet<NodeName>): Promise<void> => {
    while (!hasChanges && !signal.aborted) {
      await pause(everyMs, signal);
      forgetOldAnswers();
      askRefusedAgain();
      askMissingAgain();
      const polling = present().map(async (one) => {
        if (!drafted.has(one.node)) hasChanges = true;
        else if (polls % SEARCHES_PER_QUIET_NODE === 0 || !isAsBefore(one.node, 2 * everyMs))
          await pollNode(one);
      });
      await Promise.all([...polling, ...last.draft.services.map(retryProvisional)]);
    }
  };

  if ((await firstOf(askMissing())) === undefined) return;
  yield { ...conclude([]), nodes: present(), silent: nodesMissingFrom(present()) };
  // The operator may have typed a password meanwhile.
  askMissingAgain();
  // A dead node must not hold up the others.
  await Promise.race([asking, pause(OTHERS_MS, signal)]);
  let last = currentResult();
  // The units give most of the topology; probing the ports takes a few seconds more.
  yield last;
  let end = rounds;
  /** False if the search began during a boot or an outage, until it has been repeated on the recovered cluster. */
  let hasSettled: boolean | undefined;
  for (let round = 1; !signal.aborted; round += 1) {
    if (round % CLOSED_ROUNDS === 0) askUnplacedAgain();
    const drafted = new Set(answered.keys());
    // `last` is still current in the first round, unless a node has answered late.
    const { services } = (round === 1 && last.nodes.length === drafted.size ? last : currentResult()).draft;
    await Promise.all(services.map((service) => choose(service).then(() => askForGroups(service))));
    // The members of one service may turn out to belong to several groups, which have no checks yet.
    const found = currentResult();
    await Promise.all(found.draft.services.map(choose));
    // A port that is open only during the boot must not be reported as closed afterwards.
    const ports = found.nodes.some(isBooting) ? [] : await notePorts({ ...found, checks });
    const now = { ...found, ports, checks: withOddOneOut(found.draft.services, checks) };
    if (!isDeepStrictEqual([shapeOf(last), doorsOf(last)], [shapeOf(now), doorsOf(now)])) {
      last = now;
      yield now;
      // A new service may have dependencies or dependants, so more rounds are needed.
      if (hasChanges) end = round + rounds;
    }
    hasChanges = false;
    hasSettled ??= isSettled(now);
    if (round < end) {
      if (round > 1) await pause(BETWEEN_ROUNDS_MS, signal);
      askMissingAgain();
      await Promise.all(present().map((one) => sampleConnections(one, round)));
      if (watchMs !== undefined && round % CLOSED_ROUNDS === 0)
        await Promise.all([...present().map(pollNode), ...now.draft.services.map(retryProvisional)]);
      continue;
    }
    if (watchMs === undefined) return;
    if (!hasSettled && isSettled(now)) {
      hasSettled = true;
      await startOver();
      end = round + rounds;
      continue;
    }
    if (!now.nodes.some(isBooting)) names = new Map(now.draft.services.map(({ id, name }) => [id, name]));
    for (const findings of withinCluster([...answered.values()])) answered.set(findings.node, findings);
    counted = countedWays(answered.values());
    await waitForChanges(watchMs, drafted);
  }
}

/**
 * Returns true if most nodes have several of the `wanted` units. One node is not enough, and a single unit may be
 * another program of the same name. With `isComplete`, the remaining nodes have had time to answer and may be dead, so
 * it is also enough that every node that answered has most of the units.
 */
export const hasUnits = (
  { nodes, silent }: DiscoveryResult,
  wanted: ReadonlySet<UnitName>,
  isComplete: boolean,
): boolean => {
  const counts = nodes.map(
    ({ units }) => units.filter((one) => isLoaded(one) && wanted.has(one.unit)).length,
  );
  if (2 * counts.filter((count) => count > 1).length > nodes.length + silent.length) return true;
  return isComplete && counts.length > 0 && counts.every((count) => 2 * count > wanted.size);
};
