/** `plasmatop status [--json]`: polls everything once, and reports the state as text and as exit code. */

import { judgeOptionsOf } from '../../config/judge-options.ts';
import type { Config } from '../../config/types.ts';
import { emptyFacts, failureOf, observe } from '../../diagnose/facts/fold-facts.ts';
import { lagOfPoll } from '../../diagnose/facts/own-lag.ts';
import { readable, unreadFailure } from '../../diagnose/facts/readable.ts';
import { judge } from '../../diagnose/judge.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { ClusterFacts, ClusterState, JudgeOptions } from '../../model/cluster.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import type { LinkState, LogLine, Observation } from '../../model/observation.ts';
import { expectedTargets } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { isFailing } from '../../model/unit.ts';
import { FIRST_CONTACT_SPACING_MS } from '../../observe/poll/schedule.ts';
import type { Links } from '../../observe/ssh/control.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { booleanFlag, type CommandContext, type CommandRun, exitCode } from '../context.ts';
import { readConfig, withFoundServices } from '../load-config.ts';
import { openLinks } from '../open-links.ts';
import { statusJson, statusText, verdictExit } from './output.ts';

/** Pause before a failed check is polled again, long enough for a short packet loss to pass. */
const AGAIN_MS = 250;
/**
 * Time for the systemd snapshots of eight nodes, connecting included. No more than eight log in at once, so more nodes
 * take longer.
 */
const SSH_MS = 5000;
const SSH_AT_ONCE = 8;
const SSH_MAX_MS = 60_000;
/** How many log lines are read for each failing unit. */
const LOG_LINES = 50;

export const status: CommandRun = async (context) => {
  const written = await readConfig(context);
  if (!written) return exitCode.config;
  if (written.isFleet && written.prometheus !== undefined)
    return (await import('./fleet.ts')).fleetStatus(written, written.prometheus, context);
  // The search and the poll share one login.
  const links = await openLinks(written, context);
  try {
    const config = await withFoundServices(written, links, context);
    if (!config) return exitCode.config;
    const { cluster, facts } = await pollOnce(config, links, context);
    const format = booleanFlag(context, 'json') ? statusJson : statusText;
    context.stdout.write(format(cluster, config.inventory, config.topology, facts));
    return verdictExit(cluster.headline.verdict);
  } finally {
    await links?.close();
  }
};

type ProbeObservation = Extract<Observation, { readonly kind: 'probe' }>;

type Seen = { readonly cluster: ClusterState; readonly facts: ClusterFacts };

/** Polls every check, failed ones up to `fall` times, and judges the results. */
const pollOnce = async (config: Config, links: Links | undefined, context: CommandContext): Promise<Seen> => {
  const { topology, inventory } = config;
  const { clock, random, stopped } = context;
  const { createProber } = await import('../../observe/checks/prober.ts');
  const prober = createProber({
    tls: config.tls,
    credentials: config.credentials,
    timeoutMs: config.poll.timeoutMs,
    clock,
    random,
    link: (node) => links?.link(node),
  });
  const probe = async (target: CheckTarget): Promise<ProbeObservation> => ({
    kind: 'probe',
    check: target.id,
    result: await prober.probe(target, stopped),
  });
  const targets = expectedTargets(topology, inventory).map(lookedAtOnce);
  let login: Promise<unknown> | undefined;
  const loggedIn = (): Promise<unknown> | undefined => {
    login ??= links?.preflight({ interactive: false, write: () => {}, signal: stopped });
    return login;
  };
  // A check over ssh would otherwise use up its time with the login.
  if (targets.some(({ via }) => via === 'ssh')) await loggedIn();
  /** Behind a jump host, ssh may have to carry the check. A failure from before the login says too little. */
  const attempt = async (target: CheckTarget): Promise<ProbeObservation> => {
    const link = target.via === undefined ? links?.link(target.node) : undefined;
    const wasLoggedIn = link?.state().state === 'up';
    const seen = await probe(target);
    if (seen.result.ok || link === undefined || wasLoggedIn || !(await link.isIndirect())) return seen;
    await loggedIn();
    return link.state().state === 'up' ? probe(target) : seen;
  };
  // systemd has been asked before this is judged, so the judge need not wait for its first poll.
  const options = { ...judgeOptionsOf(config), firstPollMs: 0 };
  const startedAtMs = clock.now();
  const startedMs = clock.monotonic();
  const startedServedMs = clock.served();
  // This goes on until the slowest check has answered. The first results must not be stale by then; that takes three
  // intervals, so the interval is at least half of the time taken.
  const optionsNow = (): JudgeOptions => {
    const tookMs = clock.monotonic() - startedMs;
    const lag = lagOfPoll(tookMs, tookMs - (clock.served() - startedServedMs));
    const intervalMs = Math.max(options.intervalMs, tookMs / 2);
    return { ...options, intervalMs, ...(lag === undefined ? {} : { lag }) };
  };
  try {
    const probing = Promise.all(
      targets.map(async (target, index) => {
        // If all began at once, the handshakes of a big cluster would delay each other beyond the timeout.
        await sleep(index * FIRST_CONTACT_SPACING_MS, stopped);
        const fall = target.spec.fall ?? config.poll.fall;
        return untilSure(target, { attempt, fall, signal: stopped });
      }),
    );
    const silent = probing.then((seen) => silentNodes(targets, seen));
    const [units, probes] = await Promise.all([takeSnapshots(config, context, links, silent), probing]);
    const judged = (before: ClusterFacts, all: readonly Observation[], previous?: ClusterState): Seen => {
      const attempt = (some: readonly Observation[]): Seen => {
        const facts = observe(before, some);
        const cluster = judge({
          topology,
          inventory,
          facts,
          options: optionsNow(),
          nowMs: clock.now(),
          previous,
        });
        return { cluster, facts };
      };
      const whole = tryRead(() => attempt(all));
      if (whole.ok) return whole.value;
      const { observations, faults } = readable(all, attempt);
      for (const fault of faults) context.stderr.write(`plasmatop: ${fault}\n`);
      return attempt(observations);
    };
    const first = judged(emptyFacts(targets, inventory.nodes, startedAtMs), [...units, ...probes.flat()]);

    // The members of a quorum are never polled at the same moment: a second poll settles who leads, and whether two do.
    const quorate = new Set(topology.services.flatMap(({ name, quorum }) => (quorum ? [name] : [])));
    // A check that does not answer is itself to blame only if its node, or another one, has answered since.
    const passed = onePassedEach(targets, await probing);
    await sleep(AGAIN_MS, stopped);
    const again = await Promise.all(
      targets.filter((target) => quorate.has(target.service) || passed.has(target)).map(probe),
    );
    return judged(first.facts, again, first.cluster);
  } finally {
    await prober.close();
  }
};

/** A single poll has no interval. Results are judged by the time that the whole command took. */
const lookedAtOnce = (target: CheckTarget): CheckTarget => {
  const { intervalMs: _intervalMs, ...spec } = target.spec;
  return { ...target, spec };
};

const sleep = (ms: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    if (signal.aborted) resolve();
    else setTimeout(resolve, ms);
  });

/** Polls until one result is good or `fall` results are bad. */
const untilSure = async (
  target: CheckTarget,
  {
    attempt,
    fall,
    signal,
  }: {
    readonly attempt: (target: CheckTarget) => Promise<Observation>;
    readonly fall: number;
    readonly signal: AbortSignal;
  },
): Promise<Observation[]> => {
  const seen: Observation[] = [];
  while (seen.length < fall && !signal.aborted) {
    if (seen.length > 0) await sleep(AGAIN_MS, signal);
    const observation = await attempt(target);
    seen.push(observation);
    if (observation.kind === 'probe' && failureOf(target, observation.result) === undefined) break;
  }
  return seen;
};

/** One check that passed for each node, if there is one. */
const onePassedEach = (
  targets: readonly CheckTarget[],
  seen: readonly (readonly Observation[])[],
): ReadonlySet<CheckTarget> => {
  const passed = targets.filter((_, index) =>
    seen[index]?.some((one) => one.kind === 'probe' && one.result.ok),
  );
  return new Set(new Map(passed.map((target) => [target.node, target])).values());
};

/** The nodes without any check that passed. */
const silentNodes = (
  targets: readonly CheckTarget[],
  seen: readonly (readonly Observation[])[],
): ReadonlySet<NodeName> => {
  const responded = new Set([...onePassedEach(targets, seen)].map(({ node }) => node));
  return new Set(targets.flatMap(({ node }) => (responded.has(node) ? [] : [node])));
};

/** The last log lines of these units, which may say why they fail; none if the journal cannot be read. */
const lastLines = async (
  link: Link,
  node: NodeName,
  units: readonly UnitName[],
  sudo: boolean,
  signal: AbortSignal,
): Promise<readonly LogLine[]> => {
  if (units.length === 0) return [];
  const [{ createJournalIntake }, { readJournal }] = await Promise.all([
    import('../../observe/systemd/journal-intake.ts'),
    import('../../observe/systemd/journal-read.ts'),
  ]);
  const intake = createJournalIntake(new Set(units));
  const ask = { units, follow: false, lines: LOG_LINES * units.length, boot: 0 };
  const inTime = AbortSignal.any([signal, AbortSignal.timeout(SSH_MS)]);
  await readJournal({ node, link, ask, sudo, intake, report: () => {}, signal: inTime });
  return intake.drain().entries.map(({ line }) => line);
};

const takeSnapshots = async (
  config: Config,
  { clock, stopped }: CommandContext,
  links: Links | undefined,
  silent: Promise<ReadonlySet<NodeName>>,
): Promise<Observation[]> => {
  const { ssh, inventory, topology } = config;
  if (links === undefined) return [];
  const [
    { takeSnapshot },
    { createCommandQuestion },
    { askHost },
    { askRelations, knownUnits },
    { dataFolders, watchedUnits },
  ] = await Promise.all([
    import('../../observe/systemd/systemd.ts'),
    import('../../observe/systemd/failed-command.ts'),
    import('../../observe/systemd/ask-host.ts'),
    import('../../observe/systemd/relations.ts'),
    import('../../model/topology/graph.ts'),
  ]);
  const timeoutMs = Math.min(SSH_MAX_MS, SSH_MS * Math.ceil(inventory.nodes.length / SSH_AT_ONCE));
  const named = knownUnits(topology);
  const snapshots = await Promise.allSettled(
    inventory.nodes.map(async (node): Promise<Observation[]> => {
      const link = links.link(node.name);
      if (!link) return [];
      const units = watchedUnits(topology, node);
      // takeSnapshot has its own deadline, and its error says what it was waiting for.
      const attempt = () => takeSnapshot(link, units, { clock, timeoutMs, signal: stopped });
      const first = await attempt();
      // Only an ssh answer that comes after the checks got none proves that the node is still there.
      const seen = first.ok && (await silent).has(node.name) ? await attempt() : first;
      const now = link.state();
      const commands = createCommandQuestion(link);
      const [relations, host] = seen.ok
        ? await Promise.all([
            askRelations(link, units, named, stopped),
            askHost(link, dataFolders(topology, node), clock, stopped),
            commands.ask(seen.snapshot.units, stopped),
          ])
        : [];
      const told = seen.ok && { ...seen.snapshot, units: seen.snapshot.units.map(commands.complete) };
      // A connection can be up while systemd does not answer over it.
      const linkState: LinkState =
        seen.ok || now.state !== 'up'
          ? now
          : { state: 'failed', sinceMs: clock.now(), failure: seen.failure };
      const state: Observation = { kind: 'link', node: node.name, link: linkState };
      const failing = seen.ok ? seen.snapshot.units.filter(isFailing).map(({ unit }) => unit) : [];
      const lines = await lastLines(link, node.name, failing, ssh.sudo, stopped);
      return [
        state,
        ...(lines.length === 0 ? [] : [{ kind: 'log' as const, node: node.name, lines, dropped: 0 }]),
        ...(told ? [{ kind: 'units' as const, node: node.name, snapshot: told }] : []),
        ...(host === undefined ? [] : [{ kind: 'host' as const, node: node.name, host }]),
        ...(relations === undefined
          ? []
          : [{ kind: 'relations' as const, node: node.name, units: relations }]),
      ];
    }),
  );
  return inventory.nodes.flatMap(({ name: node }, index): Observation[] => {
    const asked = snapshots[index];
    if (asked?.status === 'fulfilled') return asked.value;
    const failure = unreadFailure(asked?.reason);
    return [{ kind: 'link', node, link: { state: 'failed', sinceMs: clock.now(), failure } }];
  });
};
