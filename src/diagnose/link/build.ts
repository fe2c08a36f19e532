/**
 * Builds a finding from a group of equal detections. Any field that the detector did not set is derived from the
 * subjects: their names, the time of the onset, the priority and the sentence. Pure.
 */

import { templateOf } from '../../logs/new-lines.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import type { Finding, FindingRole } from '../../model/finding.ts';
import { causeId, subjectNode, subjectWord } from '../../model/finding.ts';
import { instancesAmong, membersOf } from '../../model/lookup.ts';
import { pick, unanimous } from '../../model/pick.ts';
import { listNames, listNodes, onNodes } from '../../model/text/name-lists.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import type { Detected, Detection, Template } from '../detectors/detector.ts';
import { recoversAfter } from '../health/blocked.ts';
import { hasHangingPages } from '../health/front-checks.ts';
import { asSentence } from '../impact/user-impact.ts';
import { taggedNodes } from '../reasons/cause-text.ts';
import { commonReason, reasonText, shortText, soleCheckReason } from '../reasons/text.ts';
import { instancesText } from '../steps/proposal.ts';
import { earliestOnset, onsetOf, sharedTag } from './onset.ts';

/** Returns the first log line if all lines are equal apart from numbers, ids and addresses; else undefined. */
export const commonLine = (lines: readonly (string | undefined)[]): string | undefined =>
  unanimous(lines.map((line) => line && templateOf(line))) === undefined ? undefined : lines[0];

/** The verdict and the priority of a finding whose detector sets none. Those of a cause depend on its instances. */
const DEFAULTS: Readonly<Record<FindingRole, Pick<Finding, 'verdict' | 'priority'>>> = {
  cause: { verdict: 'degraded', priority: 'degraded' },
  symptom: { verdict: 'degraded', priority: 'symptom' },
  warning: { verdict: 'degraded', priority: 'warning' },
  anomaly: { verdict: 'ok', priority: 'anomaly' },
  notice: { verdict: 'ok', priority: 'notice' },
};

/** The usual sentence about failing instances: "IAM is down on node02: failed, exit 3." */
const instancesSummary = (
  { services, reason, obstacle, why }: Pick<Finding, 'services' | 'reason' | 'obstacle' | 'why'>,
  place: string,
  isDown: boolean,
  { topology }: ClusterHealth,
): string => {
  const [only = '', ...others] = services;
  const opening =
    others.length === 0 ? `${serviceTitle(topology, only)} is` : `${services.length} services are`;
  const ownReason = soleCheckReason(reason);
  if (!isDown && ownReason?.kind === 'slow') return `${opening} slow on ${place}.`;
  return `${opening} ${isDown ? 'down' : 'degraded'} on ${place}: ${obstacle ?? (shortText(ownReason) || why)}.`;
};

/** The nodes and the services of some detections, in the order of the inventory and of the topology. */
const scopeOf = (group: readonly Detection[], { inventory, topology }: ClusterHealth) => {
  const subjects = group.flatMap((detection) => detection.subjects);
  const nodes = new Set(subjects.map(subjectNode));
  const services = new Set([
    ...subjects.flatMap((subject) => ('service' in subject ? subject.service : [])),
    ...group.flatMap((detection) => detection.services ?? []),
  ]);
  const known = topology.services.flatMap(({ name }) => (services.has(name) ? name : []));
  return {
    subjects,
    nodes: inventory.nodes.flatMap(({ name }) => (nodes.has(name) ? name : [])),
    // The unit of another account has a name, but no entry in the topology.
    services: [...new Set([...known, ...services])],
  };
};

/** The onset of the whole group, and the tag that its nodes share if they changed together. */
const timingOf = (group: readonly Detection[], cluster: ClusterHealth) => {
  const onsets = group.flatMap((detection) =>
    (detection.subjects.length > 0 ? detection.subjects : [undefined]).map((subject) => ({
      node: subject && subjectNode(subject),
      ...onsetOf(subject, detection, cluster),
    })),
  );
  const byNode = [...Map.groupBy(onsets, ({ node }) => node)].flatMap(([node, here]) =>
    node === undefined ? [] : [[node, earliestOnset(here).changed] as const],
  );
  return { ...earliestOnset(onsets), shared: sharedTag(new Map(byNode), cluster.inventory) };
};

/** Builds the finding of a non-empty group. `causedBy` holds a symptom's causes. The caller fills in `explains`. */
export const buildFinding = (
  group: readonly Detected[],
  causedBy: readonly Finding[],
  cluster: ClusterHealth,
): Finding => {
  const first = group[0] as Detected;
  const { kind, isTransient } = first.detector;
  const role = first.role ?? first.detector.role ?? 'cause';
  const scope = scopeOf(group, cluster);
  const { subjects, nodes, services } = scope;
  const timing = timingOf(group, cluster);
  const instances = instancesAmong(cluster, subjects);
  const isDown = role === 'cause' && instances.some(({ verdict }) => verdict === 'down');
  const isReportedDown = isDown && !instances.every(hasHangingPages);
  const reason = commonReason(group.map((detection) => detection.reason));
  const explained = group.find(({ hasLoggedReason }) => hasLoggedReason);
  const why = first.why ?? reasonText(reason);
  const obstacle = unanimous(group.map((detection) => detection.obstacle));

  const tagged = timing.shared && taggedNodes(timing.shared, nodes.length);
  // "All nodes" means those that run the service, if the finding is about the instances of a single one.
  const isOneService = role === 'cause' && services.length === 1 && instances.length > 0;
  const total = isOneService ? membersOf(cluster, services[0] ?? '').length : cluster.nodes.size;
  const [onlyCause] = causedBy.length === 1 ? causedBy : [];
  const place = tagged ?? onNodes(nodes, total);
  const isCounted = tagged !== undefined || (nodes.length > 1 && nodes.length === total);
  const names = {
    nodes: listNodes(nodes),
    place,
    subject: isCounted ? asSentence(place) : place,
    instances: instances.length > 0 ? instancesText(instances) : '',
    obstacle: onlyCause?.services.includes(services[0] ?? '') ? onlyCause.obstacle : undefined,
  };
  const fill = (template: Template): string => (typeof template === 'string' ? template : template(names));
  const ownNames = subjects.flatMap((subject) => (subject.kind === 'node' ? [] : subjectWord(subject)));
  const what = first.what ?? listNames([...new Set(ownNames)]);
  const where = first.where ?? [what, tagged ?? names.nodes].filter(Boolean).join(' on ');
  const recoveries = isTransient ? services.map((name) => recoversAfter(cluster.services.get(name))) : [];

  return {
    ...pick(first, 'variant', 'detail', 'impact', 'overridesMatrix', 'evidence', 'rhythm', 'isRestartSeries'),
    ...scope,
    ...timing,
    id: subjects.length === 0 ? `${kind}:${where}` : causeId({ kind: first.episodeKind ?? kind, subjects }),
    kind,
    role,
    verdict: first.verdict ?? DEFAULTS[role].verdict,
    priority: first.priority ?? (isDown ? 'instance-down' : DEFAULTS[role].priority),
    summary: fill(
      first.summary ?? instancesSummary({ services, reason, obstacle, why }, place, isReportedDown, cluster),
    ),
    where,
    why,
    reason,
    advice:
      first.advice === undefined ? undefined : { text: fill(first.advice), why: first.adviceReason ?? why },
    log: explained?.log ?? commonLine(group.map(({ log }) => log)),
    hasLoggedReason: explained?.hasLoggedReason,
    obstacle,
    guess: unanimous(group.map(({ guess }) => guess?.maybe)) === undefined ? undefined : first.guess,
    isUnexplained: group.every(({ isUnexplained }) => isUnexplained),
    isHarmlessToOthers: group.every(({ isHarmlessToOthers }) => isHarmlessToOthers),
    after: role === 'cause' ? unanimous(recoveries) : undefined,
    explains: [],
    causedBy,
  };
};
