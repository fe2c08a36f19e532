/**
 * Finds the changes on a node that came shortly before a fault and may have caused it: edited files, package updates,
 * NixOS activations, sudo commands and boots. It describes them, and says how to undo the latest one. Pure.
 */

import { ourTimeAt, UNCERTAIN_MS } from '../../facts/node-clock.ts';
import { sampleOn } from '../../logs/new-lines.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Activation, Change } from '../../model/change.ts';
import type { Cluster, ClusterFacts } from '../../model/cluster.ts';
import { type Finding, subjectNode } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import {
  changesOn,
  instanceAt,
  membersOf,
  subjectUnitName,
  unhealthySince,
  unitOn,
} from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatAge } from '../../model/text/durations.ts';
import { listNames, listNodes, onNodes } from '../../model/text/name-lists.ts';
import { dependenciesOf, mainServices } from '../../model/topology/graph.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isMissing, isUp } from '../../model/unit.ts';
import { detectorOf } from '../detectors/list.ts';
import { isAgeUnknown } from '../reasons/cause-text.ts';
import { withDependencies } from '../signals/dependencies.ts';

/** A name without an extension does not read as a file, so /etc/default/etcd keeps its path. */
export const fileName = (path: string): string => {
  const name = path.slice(path.lastIndexOf('/') + 1);
  return name.includes('.') ? name : path;
};

const systemText = (generation: number): string =>
  generation === 0 ? 'a test configuration' : `generation ${generation}`;

/** "NixOS went back from generation 3 to 2 (changed shop; dropped cart)". */
const activationText = ({ from, to, units }: Activation): string => {
  if (from === undefined) return `NixOS activated ${to === 0 ? 'another configuration' : systemText(to)}`;
  const way = `${to > 0 && to < from ? 'back ' : ''}from ${systemText(from)} to ${from && to ? to : systemText(to)}`;
  const lists = Object.entries(units ?? {}).filter(([, names]) => names.length > 0);
  const what = lists.map(([verb, names]) => `${verb} ${listNames(names.map(unitLabel))}`).join('; ');
  return `NixOS went ${way} (${what || 'changed no unit'})`;
};

/** "hardening.conf changed", "nginx 1.22.1-9 → 1.24.0-1". */
export const changeText = (change: Change): string => {
  switch (change.kind) {
    case 'file':
      return `${fileName(change.path)} changed`;
    case 'package': {
      const { name, from, to } = change;
      if (to === undefined) return `${name} removed`;
      if (from === undefined || from === to) return `${name} ${to} ${from ? 'reinstalled' : 'installed'}`;
      return `${name} ${from} → ${to}`;
    }
    case 'activation':
      return activationText(change);
    case 'sudo':
      return `${change.who} ran sudo ${change.command}`;
    case 'failed-reload':
      return `a reload of ${change.unit} failed`;
    case 'boot':
      return 'booted';
    case 'shutdown':
      return 'shut down cleanly';
    case 'scheduled-shutdown':
      return 'a shutdown was scheduled';
    case 'daemon-reload':
      return 'daemon-reload';
  }
};

const subjectText = (change: Change): string => {
  if (change.kind === 'file') return change.path;
  if (change.kind === 'package') return change.name;
  if (change.kind === 'sudo') return change.command;
  if (change.kind === 'activation') return Object.values(change.units ?? {}).join();
  return change.kind === 'failed-reload' ? change.unit : '';
};

/** Returns a test of whether a change mentions one of the units by name, as a whole word. */
export const namesOneOf = (units: readonly UnitName[]): ((change: Change) => boolean) => {
  const names = new Set(units.map((unit) => systemdName(unit).split(/[@.]/u)[0] ?? ''));
  return (change) =>
    subjectText(change)
      .split(/[^\w-]+/u)
      .some((word) => names.has(word));
};

/**
 * A change is a suspect if it came at most `IMMEDIATE_MS` before the fault. A change that concerns the failing unit may
 * be `RECENT_MS` old, unless it is a command or one of many files that changed together.
 */
const IMMEDIATE_MS = 120_000;
const RECENT_MS = 900_000;
const BRIEF_RUN_MS = 10_000;
const STOP_EFFECT_MS = 3000;
const BULK_FILE_COUNT = 10;
const BULK_MS = 10_000;
/** A link that enables a unit matters only at the next boot, and reset-failed starts and stops nothing. */
const WITHOUT_EFFECT = /\.wants\/|^systemctl reset-failed\b/u;
const NETWORK_COMMAND = /^(?:nft|ip6?tables[\w-]*|ufw|firewall-cmd|tc|ip|nmcli|netplan|sysctl) /u;
const STOP_COMMAND =
  /^(?:p?kill|killall|rm|reboot|poweroff|shutdown)\b|^systemctl .*\b(?:stop|kill|freeze|mask)\b/u;

const beganMs = ({ changed, isOlder }: Finding): number => changed.toMs - (isOlder ? UNCERTAIN_MS : 0);

type NodeWithUnits = { readonly node: NodeName; readonly units: readonly UnitName[] };

/** The nodes of the cause that have reported their changes, each with its units. */
const nodesWithChanges = ({ nodes, subjects }: Finding, cluster: Cluster): readonly NodeWithUnits[] => {
  const byNode = Map.groupBy(subjects, subjectNode);
  return nodes
    .filter((node) => cluster.facts.changes.has(node))
    .map((node) => ({
      node,
      units: (byNode.get(node) ?? []).flatMap((subject) => subjectUnitName(cluster, subject) ?? []),
    }));
};

const timesOf = (
  cluster: Cluster,
  { node, units }: NodeWithUnits,
  time: 'inactiveExitMs' | 'activeEnterMs',
) =>
  units.flatMap((unit) => {
    const onNodeMs = unitOn(cluster, node, unit)?.[time];
    return (onNodeMs && ourTimeAt(cluster.facts.clocks.get(node) ?? [], onNodeMs)) || [];
  });

/** When the node's oldest running unit started; Infinity if unknown. Earlier files belong to its installation. */
const firstStartMs = (cluster: Cluster, node: NodeName): number => {
  const units = cluster.facts.units.get(node)?.units.map(({ unit }) => unit) ?? [];
  return Math.min(...timesOf(cluster, { node, units }, 'activeEnterMs'));
};

/** Whether the subject is known to have worked before `atMs`. A file from before its first start is not a change. */
const workedBefore = (cause: Finding, cluster: Cluster, place: NodeWithUnits, atMs: number): boolean => {
  const { facts } = cluster;
  const { node, units } = place;
  const passed = cause.services
    .flatMap((service) => instanceAt(cluster, { service, node })?.checks ?? [])
    .flatMap(({ id }) => facts.checks.get(id) ?? [])
    .flatMap(({ history, lastOk }) => (history.find(({ ok }) => ok) ?? lastOk)?.atMs ?? []);
  const logged = units.flatMap((unit) => sampleOn(facts, node, unit)?.workedAtMs ?? []);
  const times = [...passed, ...logged, ...timesOf(cluster, place, 'activeEnterMs')];
  return units.length === 0 || times.some((ms) => ms < atMs);
};

/** Returns a test of whether a change names one of the units, or affects their files or packages. */
export const concernsUnits = (facts: ClusterFacts, node: NodeName, units: readonly UnitName[]) => {
  const manifest = facts.manifest.get(node)?.units.filter(({ unit }) => units.includes(unit)) ?? [];
  const paths = manifest.flatMap(({ parts }) => parts.map(({ path }) => path));
  const isNamed = namesOneOf(units);
  return (change: Change): boolean => {
    if (isNamed(change)) return true;
    if (change.kind === 'package') return manifest.some((unit) => unit.package?.name === change.name);
    if (change.kind === 'activation') return change.units === undefined;
    // A program that was moved away is often found under a longer name.
    return paths.some((path) => subjectText(change).includes(path));
  };
};

/** Setting up a node changes many files at once, including some of every service, so they are weak evidence. */
const isBulkChange = ({ kind, atMs }: Change, all: readonly Change[]): boolean =>
  kind === 'file' &&
  all.filter((one) => one.kind === kind && Math.abs(one.atMs - atMs) < BULK_MS).length >= BULK_FILE_COUNT;

/** The changes on one node up to `untilMs` that are related to the cause. */
const relatedChanges = (
  cause: Finding,
  cluster: Cluster,
  { node, units }: NodeWithUnits,
  untilMs: number,
): readonly Change[] => {
  const { facts } = cluster;
  const isOwn = concernsUnits(facts, node, units);
  // With Type=simple, even a start that fails is active for a moment.
  const isBrief = units.some((unit) => {
    const { activeEnterMs = 0, activeExitMs = 0 } = unitOn(cluster, node, unit) ?? {};
    return activeExitMs > activeEnterMs && activeExitMs - activeEnterMs < BRIEF_RUN_MS;
  });
  // A changed file may stay unread for days, until the next start. It is no suspect once the unit has run with it.
  const isFirstRead = ({ kind, atMs }: Change): boolean =>
    (kind === 'file' || kind === 'package' || kind === 'activation') &&
    timesOf(cluster, { node, units }, 'inactiveExitMs').some((startMs) => startMs > untilMs - IMMEDIATE_MS) &&
    (isBrief || timesOf(cluster, { node, units }, 'activeEnterMs').some((upMs) => upMs < atMs));
  const isNodeWideFault =
    units.length === 0 || detectorOf(cause).isNetworkFault === true || cause.reason?.kind === 'host';
  const all = changesOn(facts, node);
  const found = all.filter((change) => {
    const ageMs = untilMs - change.atMs;
    if (ageMs < -UNCERTAIN_MS || change.kind === 'daemon-reload' || WITHOUT_EFFECT.test(subjectText(change)))
      return false;
    const isQuoted = change.kind === 'file' && cause.log?.includes(change.path);
    const isContent = change.kind === 'file' || change.kind === 'package';
    if (isContent && !isQuoted && !workedBefore(cause, cluster, { node, units }, change.atMs)) return false;
    if (isQuoted || isOwn(change)) {
      const limitMs = change.kind === 'sudo' || isBulkChange(change, all) ? IMMEDIATE_MS : RECENT_MS;
      return ageMs < limitMs || isFirstRead(change);
    }
    if (change.kind === 'scheduled-shutdown') return units.length === 0;
    const command = change.kind === 'sudo' ? change.command : '';
    // A command such as `pkill` or `kill` names no unit, but it takes effect at once.
    if (STOP_COMMAND.test(command) && ageMs < STOP_EFFECT_MS) return true;
    const affectsWholeNode = change.kind === 'boot' || NETWORK_COMMAND.test(command);
    return ageMs < IMMEDIATE_MS && (affectsWholeNode || (isNodeWideFault && !isBulkChange(change, all)));
  });
  // A file that changed just after a package was installed is reported as that package.
  const packages = all.filter(({ kind }) => kind === 'package');
  const packageOf = ({ kind, atMs }: Change): Change | undefined => {
    const justInstalled =
      kind === 'file' ? packages.filter((one) => atMs >= one.atMs && atMs < one.atMs + 10_000) : [];
    return justInstalled.find((one) => found.includes(one)) ?? justInstalled.at(-1);
  };
  return [...new Set(found.map((change) => packageOf(change) ?? change))];
};

/** The change may cause a fault by itself. A boot, a reload or a restart only applies earlier changes. */
const isLikelyCause = (change: Change): boolean =>
  change.kind === 'sudo'
    ? STOP_COMMAND.test(change.command) || NETWORK_COMMAND.test(change.command)
    : change.kind !== 'boot' && change.kind !== 'failed-reload';

type SuspectChange = { readonly change: Change; readonly spread: (typeof SPREADS)[number] };

/** The changes on each node on which the cause's services work, as far as those nodes were asked since its onset. */
const healthyPeersChanges = (cause: Finding, cluster: Cluster): readonly (readonly Change[])[] =>
  cause.services
    .flatMap((service) => membersOf(cluster, service))
    .filter(({ node, verdict }) => verdict === 'ok' && !cause.nodes.includes(node))
    .filter(({ node }) => (cluster.facts.changes.get(node)?.atMs ?? 0) >= cause.changed.fromMs)
    .map(({ node }) => {
      const bootedMs = firstStartMs(cluster, node);
      return changesOn(cluster.facts, node).filter(({ atMs }) => bootedMs === Infinity || atMs > bootedMs);
    });

/** `failing-only`: all failing nodes have the change, and no healthy one. `shared`: a healthy node has it, too. */
const SPREADS = ['failing-only', 'unknown', 'shared'] as const;

const spreadOf = (change: Change, cause: Finding, cluster: Cluster): (typeof SPREADS)[number] => {
  const isSame = (other: Change): boolean =>
    other.kind === change.kind && subjectText(other) === subjectText(change);
  const hasWithin = (ms: number) => (changes: readonly Change[]) =>
    changes.some(
      (other) => isSame(other) && Math.abs(other.atMs - change.atMs) < ms && !isBulkChange(other, changes),
    );
  const peers = healthyPeersChanges(cause, cluster);
  if (peers.some(hasWithin(IMMEDIATE_MS))) return 'shared';
  const failing = nodesWithChanges(cause, cluster).map(({ node }) => changesOn(cluster.facts, node));
  return peers.length > 0 && failing.every(hasWithin(RECENT_MS)) ? 'failing-only' : 'unknown';
};

/** Files that changed just before an unexplained fault and belong to no unit, such as an application's settings. */
const unownedChanges = (cause: Finding, cluster: Cluster, place: NodeWithUnits): readonly Change[] => {
  if (!detectorOf(cause).isTransient && !cause.isUnexplained) return [];
  const related = withDependencies(cause, cluster);
  const isUnrelated = namesOneOf(
    cluster.topology.services.flatMap(({ name, unit }) => (related.includes(name) ? [] : unit)),
  );
  return changesOn(cluster.facts, place.node)
    .filter((change) => {
      const ageMs = beganMs(cause) - change.atMs;
      const isSetting = change.kind === 'file' && /^\/etc\/(?!systemd\/)/u.test(change.path);
      return isSetting && ageMs > -UNCERTAIN_MS && ageMs < IMMEDIATE_MS && !isUnrelated(change);
    })
    .filter(({ atMs }) => workedBefore(cause, cluster, place, atMs))
    .slice(-BULK_FILE_COUNT)
    .filter((change) => spreadOf(change, cause, cluster) === 'failing-only');
};

const suspectChanges = (
  cause: Finding,
  cluster: Cluster,
  place: NodeWithUnits,
  untilMs: number,
): readonly Change[] => [
  ...relatedChanges(cause, cluster, place, untilMs),
  ...unownedChanges(cause, cluster, place),
];

/** The related changes that came before the cause: first those that only the failing nodes have, then the newest. */
const changesBefore = (cause: Finding, cluster: Cluster): readonly SuspectChange[] => {
  const all = nodesWithChanges(cause, cluster).flatMap((place) =>
    suspectChanges(cause, cluster, place, beganMs(cause)).map((change) => ({
      change,
      spread: spreadOf(change, cause, cluster),
    })),
  );
  return sortByScores(all, ({ change, spread }) => [
    Number(isLikelyCause(change)),
    -SPREADS.indexOf(spread),
    change.atMs,
  ]);
};

/** Whether more than its time points to the first change: the error names it, or it alone sets the failing nodes apart. */
export const isChangeSingledOut = (cause: Finding, cluster: Cluster): boolean => {
  const [first, ...others] = changesBefore(cause, cluster).filter(({ change }) => isLikelyCause(change));
  if (first?.change.kind === 'file' && cause.log?.includes(first.change.path)) return true;
  return (
    first?.spread === 'failing-only' &&
    others.every(
      ({ change, spread }) => spread !== 'failing-only' || subjectText(change) === subjectText(first.change),
    )
  );
};

/** "hardening.conf changed 1 s before, on both nodes"; undefined if no change touches the cause. */
export const lastChangeText = (cause: Finding, cluster: Cluster): string | undefined => {
  const [last] = changesBefore(cause, cluster);
  if (last === undefined) return undefined;
  const text = changeText(last.change);
  // Each node numbers its generations by itself.
  const keyOf = (one: Change) => (one.kind === 'activation' && subjectText(one)) || changeText(one);
  // A rolling change may reach the second node only after the first has failed.
  const asked = nodesWithChanges(cause, cluster);
  const withSameChange = asked.filter(({ node, units }) => {
    const own = cause.services.flatMap((service) => instanceAt(cluster, { service, node }) ?? []);
    return [beganMs(cause), ...own.map(unhealthySince)].some((untilMs) =>
      suspectChanges(cause, cluster, { node, units }, untilMs).some(
        (change) => keyOf(change) === keyOf(last.change),
      ),
    );
  });
  const age = formatAge(beganMs(cause) - last.change.atMs);
  const nodes = withSameChange.map(({ node }) => node);
  const isSample = nodes.length > 1 && asked.length < cause.nodes.length;
  const some = isSample
    ? `${nodes.length} of the ${asked.length} nodes asked`
    : onNodes(nodes, cause.nodes.length);
  const where = cause.nodes.length > 1 ? `, on ${some}` : '';
  const shared = last.spread === 'shared' ? ', but also on a healthy node' : '';
  return `${text} ${age} before${isAgeUnknown(cause, cluster.facts) ? ' it was seen' : ''}${where}${shared}`;
};

export type Undo = { readonly words: string; readonly how?: string };

/** Says how to undo the last change that the unit's present start has read, or that removed the unit, if any. */
export const undoOf = (cause: Finding, cluster: Cluster): Undo | undefined => {
  const beforeStart = (one: NodeWithUnits): readonly Change[] => {
    if (one.units.some((unit) => isMissing(unitOn(cluster, one.node, unit))))
      return relatedChanges(cause, cluster, one, beganMs(cause)).filter(({ kind }) => kind === 'activation');
    const [startMs] = timesOf(cluster, one, 'inactiveExitMs');
    const wasHealthy = cause.services.some((service) => {
      const { unit, provenMs } = instanceAt(cluster, { service, node: one.node }) ?? {};
      return isUp(unit) && provenMs !== undefined && provenMs === unit?.activeEnterMs;
    });
    // The unit has worked with the change, or may have.
    if (startMs === undefined || (wasHealthy && !cause.rhythm) || beganMs(cause) - startMs > IMMEDIATE_MS)
      return [];
    return relatedChanges(cause, cluster, one, Math.min(startMs, beganMs(cause)));
  };
  return nodesWithChanges(cause, cluster)
    .flatMap((one) => beforeStart(one).map((change) => ({ ...change, node: one.node })))
    .toSorted((one, other) => other.atMs - one.atMs)
    .flatMap((change): Undo | [] => {
      if (change.kind === 'file') return { words: `undo the change to ${fileName(change.path)}` };
      if (change.kind === 'activation' && change.undo)
        return { words: 'undo the switch of NixOS', how: `as root on ${change.node}: ${change.undo}` };
      const isUpdate = change.kind === 'package' && change.from !== undefined && change.from !== change.to;
      return isUpdate ? { words: `go back to ${change.name} ${change.from}` } : [];
    })[0];
};

/** Rates a path or unit: 1 if it names a failing service or a direct dependency, -1 for an unrelated service, else 0. */
const relevanceTo = (cause: Finding, cluster: Cluster): ((text: string) => number) => {
  const { topology } = cluster;
  const near = cause.services.flatMap((name) => [
    name,
    ...dependenciesOf(topology, name).map(({ service }) => service),
  ]);
  const related = withDependencies(cause, cluster);
  const unrelated = mainServices(topology).flatMap(({ name }) => (related.includes(name) ? [] : name));
  // The folder of php8.2-fpm is /etc/php, and that of rabbitmq-server is /etc/rabbitmq.
  const stemsOf = (text: string): readonly string[] => text.split(/[^a-z]+/iu);
  return (text) => {
    const isNamed = (service: string): boolean => stemsOf(text).includes(stemsOf(service)[0] || service);
    return near.some(isNamed) ? 1 : -Number(unrelated.some(isNamed));
  };
};

/**
 * Describes other events on any node just before the fault: "shop-export started on node03, 40 s earlier". Only the
 * time links them to the fault. Undefined if there were none.
 */
export const justBeforeText = (cause: Finding, cluster: Cluster): string | undefined => {
  const causeNodes = nodesWithChanges(cause, cluster);
  const cited = changesBefore(cause, cluster)
    .slice(0, 1)
    .map(({ change }) => changeText(change));
  const relevanceOf = relevanceTo(cause, cluster);
  const events = [...cluster.facts.changes]
    .flatMap(([node, { changes, starts = [] }]) => {
      const bootedMs = firstStartMs(cluster, node);
      const isRelevant = (one: Change): boolean =>
        one.atMs > bootedMs &&
        !['daemon-reload', 'boot'].includes(one.kind) &&
        !WITHOUT_EFFECT.test(subjectText(one));
      return [
        ...changes.filter(isRelevant).map((one) => ({
          node,
          atMs: one.atMs,
          text: changeText(one),
          relevance: relevanceOf(subjectText(one)),
        })),
        ...starts.map(({ unit, isReload, atMs }) => ({
          node,
          atMs,
          relevance: relevanceOf(unit),
          text: `${unitLabel(unit)} ${isReload ? 'reloaded' : 'started'}`,
        })),
      ];
    })
    .map((event) => ({ ...event, leadMs: cause.changed.toMs - event.atMs }))
    .filter(({ leadMs, text }) => leadMs > -UNCERTAIN_MS && leadMs < IMMEDIATE_MS && !cited.includes(text))
    .filter(
      ({ atMs }) =>
        causeNodes.length === 0 ||
        causeNodes.some((place) => workedBefore(cause, cluster, place, atMs - UNCERTAIN_MS)),
    )
    .toSorted((one, other) => other.relevance - one.relevance || one.leadMs - other.leadMs);
  const when = isAgeUnknown(cause, cluster.facts) ? 'before it was seen' : 'earlier';
  const texts = [...Map.groupBy(events, ({ text }) => text)].slice(0, 2).map(([text, same]) => {
    const nodes = [...new Set(same.map(({ node }) => node))].toSorted();
    return `${text} on ${listNodes(nodes)}, ${formatAge(Math.max(0, same[0]?.leadMs ?? 0))} ${when}`;
  });
  return texts.join(' · ') || undefined;
};
