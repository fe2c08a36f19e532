/**
 * Creates the tasks that poll the cluster: every check, every node's systemd, its units' dependencies, the conditions of
 * skipped units, its disks and memory, and the account's rights.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../config/types.ts';
import { type Reading, readAnswer } from '../diagnose/facts/answer.ts';
import { DEFAULT_SLOW_MS } from '../diagnose/health/check-verdict.ts';
import { isUnreachable } from '../diagnose/health/reachability.ts';
import type { Clock } from '../lib/clock.ts';
import type { ClusterState } from '../model/cluster.ts';
import { type CheckTarget, type ClusterNode, instanceId, type NodeName } from '../model/inventory.ts';
import type { NodeUnits, Observation, ProbeResult } from '../model/observation.ts';
import { share } from '../model/share.ts';
import { scheduleOf } from '../model/topology/check-schedule.ts';
import { dataFolders, expectedTargets, serviceByUnit, watchedUnits } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { isPattern, unitsThere } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import { isStartDone, skippedBy } from '../model/unit.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import type { Links } from '../observe/ssh/control.ts';
import type { Link } from '../observe/ssh/types.ts';
import { createHostQuestion } from '../observe/systemd/ask-host.ts';
import { askConditions } from '../observe/systemd/conditions.ts';
import { askNodeRights } from '../observe/systemd/node-rights.ts';
import { askRelations, knownUnits } from '../observe/systemd/relations.ts';
import { sparingPorts } from './quiet-ports.ts';
import { unitPoll } from './unit-look.ts';

/** Dependencies change only when an administrator edits unit files, and systemd then signals a reload. */
const RELATIONS_MS = 300_000;

/** Disks and memory change slowly, and a question costs the node more than a look at its units. */
const HOST_MS = 12_000;

/** Rights may be granted or withdrawn at any time. */
const RIGHTS_MS = 300_000;

/** Nothing tells when a condition is met, such as a file that now exists. */
const CONDITIONS_MS = 10_000;

export const unitTaskId = (node: NodeName): string => `${node}#units`;
export const relationsTaskId = (node: NodeName): string => `${node}#relations`;
const conditionsTaskId = (node: NodeName): string => `${node}#conditions`;

const hostTaskId = (node: NodeName): string => `${node}#host`;
export const rightsTaskId = (node: NodeName): string => `${node}#rights`;

/** A node with an ssh connection. */
export type WatchedNode = {
  readonly node: ClusterNode;
  readonly link: Link;
  /** Its units, and patterns for those that only the node knows. */
  readonly units: readonly UnitName[];
  /** Where its services keep their data. */
  readonly folders: readonly string[];
};

export const watchedNodes = (
  { topology, inventory }: Config,
  links: Links | undefined,
): readonly WatchedNode[] =>
  inventory.nodes.flatMap((node) => {
    const link = links?.link(node.name);
    return link
      ? [{ node, link, units: watchedUnits(topology, node), folders: dataFolders(topology, node) }]
      : [];
  });

export type PollTaskOptions = {
  readonly config: Config;
  readonly nodes: readonly WatchedNode[];
  readonly prober: Prober;
  readonly clock: Clock;
  /** `isRoutine`: the result is the same as the previous one. */
  readonly observe: (observation: Observation, isRoutine?: boolean) => void;
  /** Whether an action waits for the next poll, whatever its result. */
  readonly isAwaited: () => boolean;
  /** The newest judgement. */
  readonly cluster: () => ClusterState;
  /** Requests that these tasks run now. */
  readonly nudge: (ids: readonly string[]) => void;
  /** Called when a silent node has answered: ssh may reach it again, too. */
  readonly onResponse: (node: NodeName) => void;
  /** Called when a pattern fits a unit that the node did not have before. */
  readonly onNewUnits: (node: NodeName) => void;
};

export type PollTasks = {
  readonly all: readonly PollTask[];
  /** Polls the checks of units that have just started or stopped, because their last results are outdated. */
  readonly checkMoved: (node: NodeName, units: ReadonlySet<UnitName>) => void;
  /** Polls the failing checks of one node now, because what they waited for may have happened. */
  readonly checkFailing: (node: NodeName) => void;
  /** Polls all checks and the systemd of one node now. */
  readonly nudgeNode: (node: NodeName) => void;
};

/**
 * Whether to check the account's rights. A read-only console does not need them, and a sudo that asks for a password
 * does not answer without it.
 */
export const asksRights = ({ ssh, readOnly }: Pick<Config, 'ssh' | 'readOnly'>): boolean =>
  ssh.enabled && ssh.checkRights && !readOnly && !(ssh.sudo && ssh.sudoAsks);

/**
 * Tracks whether enough polls since the start had the same result. Until then, a check with a long interval is polled
 * at the normal one, so that its state is known soon.
 */
const firstPolls = ({ spec }: CheckTarget, poll: Config['poll']) => {
  const { fall, rise } = scheduleOf(spec, poll);
  let areOver = false;
  let inRow = { ok: true, polls: 0 };
  return {
    areOver: () => areOver,
    /** Returns true when enough earlier polls had the same result. */
    count: (ok: boolean): boolean => {
      inRow = { ok, polls: inRow.ok === ok ? inRow.polls + 1 : 1 };
      const needed = ok ? rise : fall;
      areOver ||= inRow.polls >= needed;
      return inRow.polls > needed;
    },
  };
};

/** Nothing has changed but the time and the use of memory, which can wait for the next tick of the clock. */
const isAsBefore = (now: NodeUnits, before: NodeUnits | undefined): boolean => {
  const gist = ({ systemState, units }: NodeUnits) => [
    systemState,
    units.map(({ memory: _, ...rest }) => rest),
  ];
  return before !== undefined && isDeepStrictEqual(gist(now), gist(before));
};

export const pollTasks = ({
  config,
  nodes,
  prober,
  clock,
  observe,
  isAwaited,
  cluster,
  nudge,
  onResponse,
  onNewUnits,
}: PollTaskOptions): PollTasks => {
  const { topology, inventory, poll } = config;
  const targets = expectedTargets(topology, inventory);
  const backSinceMs = new Map<NodeName, number>();
  /**
   * Called when a silent node has answered, even if only by refusing a connection. Its other checks and ssh are then
   * tried at once instead of after their backoff. If all nodes were silent, the fault was on the way to them, so all
   * are polled.
   */
  const comeBack = (node: NodeName): void => {
    const { nodes: known } = cluster();
    const { reachable = true, overdue } = known.get(node) ?? {};
    if (reachable && overdue === undefined) return;
    const nowMs = clock.monotonic();
    if (nowMs - (backSinceMs.get(node) ?? Number.NEGATIVE_INFINITY) < poll.intervalMs) return;
    const isAll = [...known.values()].every((one) => !one.reachable);
    for (const back of isAll ? known.keys() : [node]) {
      backSinceMs.set(back, nowMs);
      nudgeNode(back);
      onResponse(back);
    }
  };
  const links = new Map(nodes.map(({ node, link }) => [node.name, link]));
  const probe = sparingPorts({
    probe: prober.probe,
    link: (node) => links.get(node),
    intervalMs: poll.intervalMs,
    clock,
  });
  const probeTasks = targets.map((target): PollTask => {
    const { intervalMs, fall } = scheduleOf(target.spec, poll);
    const first = firstPolls(target, poll);
    const { slowMs = DEFAULT_SLOW_MS } = target.spec;
    let reading: Reading | undefined;
    /** Whether the check passes as before, with the same answer: then the screen does not change. */
    const isRoutine = (result: ProbeResult): boolean => {
      const isKnown = first.count(result.ok);
      const before = reading;
      reading = result.ok ? share(before, readAnswer(target.spec, result)) : undefined;
      return isKnown && reading !== undefined && reading === before && result.phases.totalMs <= slowMs;
    };
    return {
      id: target.id,
      intervalMs,
      patience: fall,
      paceMs: () => (first.areOver() ? intervalMs : Math.min(intervalMs, poll.intervalMs)),
      run: async (signal) => {
        const result = await probe(target, signal);
        if (signal.aborted) return false;
        observe({ kind: 'probe', check: target.id, result }, isRoutine(result) && !isAwaited());
        if (result.ok || !isUnreachable(result.failure.kind)) comeBack(target.node);
        // An instance that is starting is polled without backoff, so that its recovery is seen soon.
        const verdict = cluster().instances.get(target.instance)?.verdict;
        return result.ok || verdict === 'starting' || verdict === 'late';
      },
    };
  });
  const checkMoved = (node: NodeName, units: ReadonlySet<UnitName>): void => {
    const here = topologyAt(config, node);
    const services = new Set([...units].map((unit) => serviceByUnit(here, unit)?.name));
    nudge(
      targets.filter((target) => target.node === node && services.has(target.service)).map(({ id }) => id),
    );
  };
  /** Until systemd has been asked, the checks of a unit that starts back off like those of a dead one. */
  const checkFailing = (node: NodeName): void => {
    const isFailing = ({ id, instance }: CheckTarget): boolean => {
      const check = cluster()
        .instances.get(instance)
        ?.checks.find((one) => one.id === id);
      return check !== undefined && check.verdict !== 'ok' && check.reason?.kind !== 'unseen';
    };
    nudge(targets.filter((target) => target.node === node && isFailing(target)).map(({ id }) => id));
  };
  /** The units that are down because systemd skipped their start. A step with an unmet condition is done, not down. */
  const skipped = new Map<NodeName, readonly UnitName[]>();
  const noteSkipped = (node: NodeName, { units }: NodeUnits): void => {
    const before = skipped.get(node) ?? [];
    const now = units.flatMap((unit) =>
      skippedBy(unit) !== undefined &&
      (serviceByUnit(topology, unit.unit) !== undefined || !isStartDone(unit))
        ? [unit.unit]
        : [],
    );
    skipped.set(node, now);
    if (now.some((unit) => !before.includes(unit))) nudge([conditionsTaskId(node)]);
  };
  /** The newest snapshots, which name the units that fit a pattern. */
  const snapshots = new Map<NodeName, NodeUnits>();
  const noteUnits = ({ node: { name: node }, units }: WatchedNode, snapshot: NodeUnits): void => {
    const before = snapshots.get(node);
    snapshots.set(node, snapshot);
    // It changes when the first unit fails, and when the last one is mended. The host's answer says which.
    if (before?.systemState !== snapshot.systemState) nudge([hostTaskId(node)]);
    if (!units.some(isPattern)) return;
    const known = new Set(before?.units.map(({ unit }) => unit));
    if (snapshot.units.every(({ unit }) => known.has(unit))) return;
    nudge([relationsTaskId(node), rightsTaskId(node)]);
    if (before !== undefined) onNewUnits(node);
  };
  const conditionsTasks = nodes.map(
    ({ node: { name: node }, link }): PollTask => ({
      id: conditionsTaskId(node),
      intervalMs: CONDITIONS_MS,
      run: async (signal) => {
        const asked = skipped.get(node) ?? [];
        if (asked.length === 0) return true;
        const unmet = link.state().state === 'up' ? await askConditions(link, asked, signal) : undefined;
        if (unmet === undefined || signal.aborted) return false;
        observe({ kind: 'conditions', node, asked, unmet });
        return true;
      },
    }),
  );
  /** Units with a fault of their own. One that waits for others is as well as it can be. */
  const unwellOn = (node: NodeName): ReadonlySet<UnitName> =>
    new Set(
      topology.services.flatMap(({ name, unit }) => {
        const instance = cluster().instances.get(instanceId(name, node));
        const isUnwell = ['degraded', 'late', 'down'].includes(instance?.verdict ?? '');
        // Of several units, the worst one.
        return isUnwell ? [instance?.unit?.unit ?? unit] : [];
      }),
    );
  const unitTasks = nodes.map((watched): PollTask => {
    const { node, link, units } = watched;
    return {
      id: unitTaskId(node.name),
      intervalMs: poll.intervalMs,
      run: unitPoll(node, link, units, {
        clock,
        observe: (observation) => {
          const isRoutine =
            observation.kind === 'units' && isAsBefore(observation.snapshot, snapshots.get(node.name));
          observe(observation, isRoutine && !isAwaited());
          if (observation.kind !== 'units') return;
          noteSkipped(node.name, observation.snapshot);
          noteUnits(watched, observation.snapshot);
        },
        onMoved: (moved) => checkMoved(node.name, moved),
        onFirst: () => checkFailing(node.name),
        onReloaded: () => nudge([relationsTaskId(node.name)]),
        unwell: () => unwellOn(node.name),
      }),
    };
  });
  const named = knownUnits(topology);
  const relationsTasks = nodes.map(
    ({ node: { name: node }, link, units }): PollTask => ({
      id: relationsTaskId(node),
      intervalMs: RELATIONS_MS,
      run: async (signal) => {
        // This task is requested again when the connection is up.
        if (link.state().state !== 'up') return false;
        const relations = await askRelations(link, unitsThere(units, snapshots.get(node)), named, signal);
        if (relations === undefined || signal.aborted) return false;
        observe({ kind: 'relations', node, units: relations });
        return true;
      },
    }),
  );

  const rightsTasks = (asksRights(config) ? nodes : []).map(
    ({ node: { name: node }, link, units }): PollTask => ({
      id: rightsTaskId(node),
      intervalMs: RIGHTS_MS,
      run: async (signal) => {
        if (link.state().state !== 'up') return false;
        const atMs = clock.now();
        const own = unitsThere(units, snapshots.get(node));
        const rights = await askNodeRights(link, topology, own, config.ssh.sudo, signal);
        if (signal.aborted) return false;
        observe({ kind: 'rights', node, rights: { atMs, ...rights } });
        return rights.by !== 'unknown';
      },
    }),
  );

  const hostTasks = nodes.map(({ node: { name: node }, link, folders }): PollTask => {
    const ask = createHostQuestion();
    return {
      id: hostTaskId(node),
      intervalMs: HOST_MS,
      run: async (signal) => {
        const host = link.state().state === 'up' ? await ask(link, folders, clock, signal) : undefined;
        if (host === undefined || signal.aborted) return false;
        observe({ kind: 'host', node, host }, !isAwaited());
        return true;
      },
    };
  });

  const nudgeNode = (node: NodeName): void =>
    nudge([...targets.filter((target) => target.node === node).map(({ id }) => id), unitTaskId(node)]);

  return {
    all: [...probeTasks, ...unitTasks, ...relationsTasks, ...conditionsTasks, ...hostTasks, ...rightsTasks],
    checkMoved,
    checkFailing,
    nudgeNode,
  };
};
