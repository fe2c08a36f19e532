/**
 * Builds a finding from a group of equal detections. Any field that the detector did not set is derived from the
 * subjects: their names, the time of the onset, the priority and the sentence. A detection is what one detector
 * reports; a finding is the complete record that the screen and the commands read. Pure.
 */

import { templateOf } from '../../logs/line-kind.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { pick, unanimous } from '../../model/collections.ts';
import type { Finding, FindingRole } from '../../model/finding.ts';
import { causeId, subjectNode, subjectShortName } from '../../model/finding.ts';
import { instancesAmong, membersOf } from '../../model/lookup.ts';
import { listNames, listNodes, nodesPhrase } from '../../model/text/name-lists.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import type { Detected, Detection, SubjectNames, Template } from '../detectors/detector.ts';
import { hasHangingPages } from '../health/front-checks.ts';
import { asSentence } from '../impact/user-impact.ts';
import { taggedNodes } from '../reasons/cause-text.ts';
import { commonReason, reasonText, shortText, soleCheckReason } from '../reasons/text.ts';
import { instancesText } from '../steps/proposal.ts';
import { earliestOnset, onsetOf, sharedTag } from './onset.ts';

/** Returns the first log line if all lines are equal apart from numbers, ids and addresses; else undefined. */
export const commonLogLine = (lines: readonly (string | undefined)[]): string | undefined =>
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
  const [firstService = '', ...otherServices] = services;
  const opening =
    otherServices.length === 0
      ? `${serviceTitle(topology, firstService)} is`
      : `${services.length} services are`;
  const checkReason = soleCheckReason(reason);
  if (!isDown && checkReason?.kind === 'slow') return `${opening} slow on ${place}.`;
  return `${opening} ${isDown ? 'down' : 'degraded'} on ${place}: ${obstacle ?? (shortText(checkReason) || why)}.`;
};

/** The nodes and the services of some detections, in the order of the inventory and of the topology. */
const scopeOf = (group: readonly Detection[], { inventory, topology }: ClusterHealth) => {
  const subjects = group.flatMap((detection) => detection.subjects);
  const nodes = new Set(subjects.map(subjectNode));
  const services = new Set([
    ...subjects.flatMap((subject) => ('service' in subject ? subject.service : [])),
    ...group.flatMap((detection) => detection.services ?? []),
  ]);
  const topologyServices = topology.services.flatMap(({ name }) => (services.has(name) ? name : []));
  return {
    subjects,
    nodes: inventory.nodes.flatMap(({ name }) => (nodes.has(name) ? name : [])),
    // The unit of another account has a name, but no entry in the topology.
    services: [...new Set([...topologyServices, ...services])],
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
  const byNode = [...Map.groupBy(onsets, ({ node }) => node)].flatMap(([node, nodeOnsets]) =>
    node === undefined ? [] : [[node, earliestOnset(nodeOnsets).changeInterval] as const],
  );
  return { ...earliestOnset(onsets), sharedTag: sharedTag(new Map(byNode), cluster.inventory) };
};

/** What a finding is about, and when it began. */
type Extent = ReturnType<typeof scopeOf> & ReturnType<typeof timingOf> & Pick<Finding, 'role'>;

/** Names the nodes by their shared tag, such as a rack; undefined if they have none. */
const taggedNodesText = ({ sharedTag, nodes }: Extent): string | undefined =>
  sharedTag && taggedNodes(sharedTag, nodes.length);

/** The phrases with which the templates of a detection can refer to its subjects. */
const subjectNamesOf = (
  extent: Extent,
  instances: readonly InstanceState[],
  causedBy: readonly Finding[],
  cluster: ClusterHealth,
): SubjectNames => {
  const { role, nodes, services } = extent;
  const [firstService = ''] = services;
  // "All nodes" means those that run the service, if the finding is about the instances of a single one.
  const isOneService = role === 'cause' && services.length === 1 && instances.length > 0;
  const totalNodes = isOneService ? membersOf(cluster, firstService).length : cluster.nodes.size;
  const tagText = taggedNodesText(extent);
  const place = tagText ?? nodesPhrase(nodes, totalNodes);
  const isCountOfNodes = tagText !== undefined || (nodes.length > 1 && nodes.length === totalNodes);
  const onlyCause = causedBy.length === 1 ? causedBy[0] : undefined;
  return {
    nodes: listNodes(nodes),
    place,
    subject: isCountOfNodes ? asSentence(place) : place,
    instances: instances.length > 0 ? instancesText(instances) : '',
    obstacle: onlyCause?.services.includes(firstService) ? onlyCause.obstacle : undefined,
  };
};

const fillTemplate = (template: Template, names: SubjectNames): string =>
  typeof template === 'string' ? template : template(names);

/** "chainfire on node02", or only the nodes if they are the subjects. */
const locationText = (detection: Detection, extent: Extent): string => {
  const unitNames = extent.subjects.flatMap((subject) =>
    subject.kind === 'node' ? [] : subjectShortName(subject),
  );
  const unitsText = detection.subjectLabel ?? listNames([...new Set(unitNames)]);
  const nodesText = taggedNodesText(extent) ?? listNodes(extent.nodes);
  return [unitsText, nodesText].filter(Boolean).join(' on ');
};

/** The fields that explain the problem. An obstacle or a guess is kept only if all detections agree on it. */
const commonExplanation = (group: readonly Detection[]) => {
  const [first] = group;
  const reason = commonReason(group.map((detection) => detection.reason));
  const withLoggedReason = group.find(({ hasLoggedReason }) => hasLoggedReason);
  const hasCommonGuess = unanimous(group.map(({ guess }) => guess?.maybe)) !== undefined;
  return {
    why: first?.why ?? reasonText(reason),
    reason,
    log: withLoggedReason?.log ?? commonLogLine(group.map(({ log }) => log)),
    hasLoggedReason: withLoggedReason?.hasLoggedReason,
    obstacle: unanimous(group.map(({ obstacle }) => obstacle)),
    guess: hasCommonGuess ? first?.guess : undefined,
    isUnexplained: group.every(({ isUnexplained }) => isUnexplained),
    isHarmlessToOthers: group.every(({ isHarmlessToOthers }) => isHarmlessToOthers),
  };
};

const idOf = (
  { detector: { kind, isAboutJob }, episodeKind }: Detected,
  { subjects }: Extent,
  location: string,
): string =>
  // The jobs of a node have the same subject.
  subjects.length === 0 || isAboutJob
    ? `${kind}:${location}`
    : causeId({ kind: episodeKind ?? kind, subjects });

const adviceOf = (
  { advice, adviceReason }: Detection,
  names: SubjectNames,
  defaultReason: string,
): Finding['advice'] =>
  advice === undefined
    ? undefined
    : { text: fillTemplate(advice, names), why: adviceReason ?? defaultReason };

/** Builds the finding of a non-empty group. `causedBy` holds a symptom's causes. The caller fills in `explains`. */
export const buildFinding = (
  group: readonly Detected[],
  causedBy: readonly Finding[],
  cluster: ClusterHealth,
): Finding => {
  const first = group[0] as Detected;
  const role = first.role ?? first.detector.role ?? 'cause';
  const extent: Extent = { ...scopeOf(group, cluster), ...timingOf(group, cluster), role };
  const explanation = commonExplanation(group);

  const instances = instancesAmong(cluster, extent.subjects);
  const isDown = role === 'cause' && instances.some(({ verdict }) => verdict === 'down');
  const isReportedDown = isDown && !instances.every(hasHangingPages);

  const names = subjectNamesOf(extent, instances, causedBy, cluster);
  const location = first.where ?? locationText(first, extent);
  const summary =
    first.summary ??
    instancesSummary({ ...explanation, services: extent.services }, names.place, isReportedDown, cluster);

  return {
    ...pick(
      first,
      'variant',
      'detail',
      'impact',
      'overridesMatrix',
      'evidence',
      'recurrence',
      'isRestartSeries',
    ),
    ...extent,
    ...explanation,
    id: idOf(first, extent, location),
    kind: first.detector.kind,
    verdict: first.verdict ?? DEFAULTS[role].verdict,
    priority: first.priority ?? (isDown ? 'instance-down' : DEFAULTS[role].priority),
    summary: fillTemplate(summary, names),
    where: location,
    advice: adviceOf(first, names, explanation.why),
    explains: [],
    causedBy,
  };
};
