/**
 * Gathers the clues to a cause: new errors in logs, recent changes, and differences between failing and healthy nodes.
 * A clue is no proof, so its text says "before" and "only", never "because". This file also chooses the nodes that are
 * asked for such details. Pure.
 */

import { blamesPeer } from '../../logs/error-line.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { messageOf } from '../../logs/message.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { EvidenceGrade, Finding } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import {
  explainedBy,
  instancesAmong,
  isNodeUnreachable,
  leadingCause,
  membersOf,
  oncePerCluster,
} from '../../model/lookup.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { formatAge } from '../../model/text/durations.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { dependenciesOf } from '../../model/topology/graph.ts';
import { isUp } from '../../model/unit-state.ts';
import { unreadableLogOf } from '../blind-spots.ts';
import { detectorOf } from '../detectors/list.ts';
import { logErrors } from '../detectors/log-errors.ts';
import { leftoverClaims } from '../detectors/warnings.ts';
import { diskUsageText } from '../follow-ups/disks.ts';
import { usedUpDisks } from '../health/host-faults.ts';
import { isFault } from '../rank.ts';
import { isAgeUnknown } from '../reasons/cause-text.ts';
import type { NodeError } from '../signals/log-errors.ts';
import { contradictsHealth, logErrorsOf, mayBeNew } from '../signals/log-errors.ts';
import { errorsOfPeersAbout, peerPortText } from '../signals/peers.ts';
import { stoppedProgramLines } from '../signals/programs.ts';
import { peersWarning } from '../steps/start-warnings.ts';
import { isChangeSingledOut, lastChangeOf } from './changes.ts';
import { differencesOf } from './differences.ts';

/** `grade` says how certain the link to the cause is. `text` is an observation, except under the label `guess`. */
export type Clue = {
  readonly label: keyof typeof CLUE_GRADES;
  readonly grade: EvidenceGrade;
  readonly text: string;
  /** When and where it was observed, for a log line or a change. `quote` is the message of the line. */
  readonly observation?: {
    readonly sinceMs: number;
    readonly nodes: readonly NodeName[];
    readonly source?: string;
    readonly quote?: string;
  };
};

/** The labels of clues, each with its usual grade. */
export const CLUE_GRADES = {
  log: 'observed',
  status: 'observed',
  disk: 'observed',
  port: 'inferred',
  peers: 'observed',
  unread: 'observed',
  change: 'guessed',
  before: 'guessed',
  differs: 'inferred',
  guess: 'guessed',
  warning: 'inferred',
} as const;

/** "patroni on node01, 40/min for 2 m: sorry, too many clients already". Lists each service's first error first. */
const errorClues = (errors: readonly NodeError[], { atMs, nodes: allNodes }: Cluster): readonly Clue[] =>
  [...Map.groupBy(errors, ({ name }) => name)]
    .flatMap(([service, serviceErrors]) =>
      [...Map.groupBy(serviceErrors, ({ text }) => templateOf(messageOf(text))).values()].map(
        (occurrences, rankInService) => {
          const { text = '', perMinute, sinceMs = atMs } = occurrences[0] ?? {};
          const nodes = [...new Set(occurrences.map(({ node }) => node))].toSorted();
          const quote = messageOf(text);
          const age = formatAge(atMs - sinceMs);
          const rateText = perMinute ? `${perMinute}/min for ${age}` : `${age} ago`;
          const clue: Clue = {
            label: 'log',
            grade: CLUE_GRADES.log,
            text: `${service} on ${nodesPhrase(nodes, allNodes.size)}, ${rateText}: ${quote}`,
            observation: { sinceMs, nodes, source: service, quote },
          };
          return { rankInService, clue };
        },
      ),
    )
    .toSorted((one, other) => one.rankInService - other.rankInService)
    .map(({ clue }) => clue);

/** A status text with figures or with such a word describes the present state, unlike "Ready to accept connections". */
const INFORMATIVE_STATUS = /\w: \d|fail|error|wait|recover|loading/iu;

/** systemd's `StatusText` of the first running unit that has the fault or suffers from it. */
const statusTextOf = (cause: Finding, cluster: Cluster): string | undefined => {
  const instance = [...instancesAmong(cluster, cause.subjects), ...explainedBy(cause, cluster)].find(
    ({ unit, node }) =>
      !isNodeUnreachable(cluster, node) && isUp(unit) && INFORMATIVE_STATUS.test(unit?.statusText ?? ''),
  );
  return instance && `${instance.service} on ${instance.node}: ${instance.unit?.statusText}`;
};

/** A repeating error is a clue only if it began at most this long before the fault, ms. */
const LEAD_MS = 300_000;

/** Whether the error is recent enough to be about the fault. `isNew` marks one that the service does not usually log. */
const isAboutFault = (error: NodeError, cause: Finding, cluster: Cluster): boolean => {
  const { isNew, sinceMs } = error;
  if (!isNew && (mayBeNew(error, cluster) || contradictsHealth(error, cluster)))
    return cause.services.includes(error.name);
  return isNew && (isAgeUnknown(cause, cluster.facts) || cause.changeInterval.fromMs - sinceMs < LEAD_MS);
};

/** Whether the finding is a cause that already quotes this error, apart from its numbers and ids. */
const isQuotedBy = ({ log, role }: Finding, { text }: NodeError): boolean =>
  role === 'cause' && log !== undefined && templateOf(log) === templateOf(messageOf(text));

/** Whether the cause may itself be the effect of a fault that has not been found. */
const mayBeEffect = (cause: Finding): boolean =>
  detectorOf(cause).isTransient === true || cause.isUnexplained === true;

/**
 * Names a log that cannot be read, while no reason is known. It belongs to a failing service, or to a direct
 * dependency if the fault may be an effect.
 */
const unreadableLogText = (finding: Finding, cluster: Cluster): string | undefined => {
  if (finding.hasLoggedReason || !isFault(finding)) return undefined;
  const isSilentFailure =
    finding.reason?.kind === 'failed' && (finding.log ?? finding.obstacle) === undefined;
  // A service further away is no more suspect than any other.
  const neighbours = finding.services.flatMap((name) => [
    name,
    ...dependenciesOf(cluster.topology, name).map(({ service }) => service),
  ]);
  const instances = finding.isUnexplained
    ? neighbours.flatMap((name) => membersOf(cluster, name).slice(0, SAMPLE_NODES))
    : instancesAmong(cluster, isSilentFailure ? finding.subjects : []);
  return instances.flatMap((instance) => unreadableLogOf(cluster, instance) ?? [])[0];
};

/** What fills the full disk on the first node of the cause. */
const diskText = ({ nodes: [node = ''] }: Finding, { facts }: Cluster): string | undefined => {
  const host = facts.hosts.get(node);
  return host && usedUpDisks(host.now).flatMap(({ mount }) => diskUsageText(facts, node, mount) ?? [])[0];
};

const clueOf = (label: Clue['label'], text: string | undefined): Clue | undefined =>
  text === undefined ? undefined : { label, grade: CLUE_GRADES[label], text };

const changeClue = (cause: Finding, cluster: Cluster): Clue | undefined => {
  const change = lastChangeOf(cause, cluster);
  if (change === undefined) return undefined;
  const grade = isChangeSingledOut(cause, cluster) ? 'inferred' : CLUE_GRADES.change;
  return {
    label: 'change',
    grade,
    text: change.text,
    observation: { sinceMs: change.atMs, nodes: cause.nodes },
  };
};

/** Returns the clues, most relevant first. If the cause may be an effect, other units' errors count, too. */
export const cluesOf = (cause: Finding, cluster: Cluster): readonly Clue[] => {
  const errors = mayBeEffect(cause)
    ? logErrorsOf(cluster).filter((line) => isAboutFault(line, cause, cluster) && !isQuotedBy(cause, line))
    : [];
  // A finding about lost work is about the errors that have taken its place.
  const isItsError = ({ lostLines, name }: NodeError): boolean =>
    detectorOf(cause) === logErrors && lostLines !== undefined && cause.services.includes(name);
  const [firstError, secondError, thirdError] = errorClues(
    sortByScores(errors, (error) => [isItsError(error)]),
    cluster,
  );
  const peersErrors = errorsOfPeersAbout(cause, cluster).filter((error) =>
    isAboutFault(error, cause, cluster),
  );
  const [peersError] = errorClues(peersErrors, cluster);
  return [
    clueOf(
      'warning',
      instancesAmong(cluster, cause.subjects).flatMap((one) => leftoverClaims(one, cluster))[0],
    ),
    clueOf('disk', diskText(cause, cluster)),
    firstError,
    clueOf('port', peerPortText(cause, cluster)),
    peersError && { ...peersError, label: 'peers' as const },
    changeClue(cause, cluster),
    clueOf('unread', unreadableLogText(cause, cluster)),
    clueOf('status', statusTextOf(cause, cluster)),
    clueOf('before', mayBeEffect(cause) ? stoppedProgramLines(cluster)[0] : undefined),
    clueOf('guess', cause.guess?.maybe),
    secondError,
    clueOf('differs', differencesOf(cause, cluster)[0]?.text),
    clueOf('warning', peersWarning(cause, cluster)),
    thirdError,
  ].filter((clue) => clue !== undefined);
};

/** The clues to the first cause of the headline, or else to the first warning. Unrelated new errors are added. */
export const headlineClues = oncePerCluster((cluster: Cluster): readonly Clue[] => {
  // A headline about late starts describes them itself, and lists no cause.
  const topCause = leadingCause(cluster) ?? cluster.causes.find(({ verdict }) => verdict === 'late');
  const finding = topCause?.inMaintenance ? undefined : (topCause ?? cluster.warnings.find(mayBeEffect));
  // An unrelated fault must not hide that another service may hang.
  const slowness = topCause && cluster.warnings.find((one) => detectorOf(one).delaysCallers);
  // Only a log line names its own place. Other clues would seem to be about the unrelated problem in the headline.
  const isInHeadline = finding === topCause || finding === cluster.findings[0];
  const clues: readonly Clue[] = [
    ...(slowness ? [{ label: 'warning', grade: CLUE_GRADES.warning, text: slowness.summary } as const] : []),
    ...(finding === undefined
      ? []
      : cluesOf(finding, cluster).filter(({ label }) => isInHeadline || label === 'log')),
  ];
  const isTimelyAndUnquoted = (error: NodeError): boolean =>
    finding === undefined || (isAboutFault(error, finding, cluster) && !isQuotedBy(finding, error));
  const isOwnErrorOfRunningUnit = (error: NodeError): boolean =>
    (!error.instance || isUp(error.instance.unit)) && !blamesPeer(error);
  const otherErrors = logErrorsOf(cluster).filter(
    (error) =>
      contradictsHealth(error, cluster) && isTimelyAndUnquoted(error) && isOwnErrorOfRunningUnit(error),
  );
  return clues.some(({ label }) => label === 'log')
    ? clues
    : [...clues, ...errorClues(otherErrors, cluster).slice(0, 1)];
});

/**
 * The clues that are evidence for the headline itself: the error that it reports, and the best answer to the question
 * that its error raises. That is what fills the disk, the state of a peer's port, the error of the peers, a change that
 * the error names or that only the failing nodes have, or a log that cannot be read. All clues are in the list of what
 * is new.
 */
export const evidenceOfHeadline = (cluster: Cluster): readonly Clue[] => {
  const [first] = cluster.findings;
  const clues = headlineClues(cluster);
  const reportsErrors = first !== undefined && detectorOf(first) === logErrors;
  const isAnswer = ({ label, grade }: Clue): boolean =>
    reportsErrors
      ? label === 'port'
      : ['disk', 'port', 'peers'].includes(label) ||
        (label === 'change' && grade === 'inferred') ||
        (label === 'unread' && !cluster.headline.isUnexplained);
  const error = reportsErrors ? clues.find(({ label }) => label === 'log') : undefined;
  return [error, clues.find(isAnswer)].filter((clue) => clue !== undefined);
};

/** The error that may explain a headline whose cause is not known, unless the header quotes one already. */
export const unquotedErrorClue = (cluster: Cluster): Clue | undefined => {
  const { isUnexplained, causes = [] } = cluster.headline;
  const isQuoted =
    causes.some(({ log }) => log) || evidenceOfHeadline(cluster).some(({ label }) => label === 'log');
  return isUnexplained && !isQuoted ? headlineClues(cluster).find(({ label }) => label === 'log') : undefined;
};

/** Says why no step is known, in agreement with the header; undefined if a cause was found. */
export const noKnownStepText = ({ headline }: Cluster): string | undefined =>
  headline.isUnexplained
    ? 'The cause is not known, so no step is known. Read the events and the logs.'
    : undefined;

/** How many failing and how many healthy nodes are queried, so that the cost does not grow with the cluster. */
const SAMPLE_NODES = 5;

/** Chooses the nodes to query for one cause: some failing ones, and some of their peers, the healthy first. */
const sampleNodes = (cause: Finding, { instances, nodes: allNodes }: Cluster): readonly NodeName[] => {
  const { nodes, services } = cause;
  // If the cause may be only an effect, its real cause may be on any node.
  if (mayBeEffect(cause) && allNodes.size <= 2 * SAMPLE_NODES) return [...allNodes.keys()];
  const failingNodes = new Set(nodes);
  const peers = [...instances.values()]
    .filter(({ service, node }) => services.includes(service) && !failingNodes.has(node))
    .toSorted((one, other) => Number(other.verdict === 'ok') - Number(one.verdict === 'ok'));
  return [
    ...nodes.slice(0, SAMPLE_NODES),
    ...[...new Set(peers.map(({ node }) => node))].slice(0, SAMPLE_NODES),
  ];
};

/** The results of `sampleNodes`, which reads all instances and is needed by the collector of each node. */
const sampleCache = oncePerCluster(() => new Map<Finding, readonly NodeName[]>());

/** The nodes to query for details: a sample of failing and healthy nodes per cause, except for starting services. */
export const nodesToDiagnose = (causes: readonly Finding[], cluster: Cluster): ReadonlySet<NodeName> => {
  const samplesByCause = sampleCache(cluster);
  for (const cause of causes) {
    const { isStarting, isUnconfirmed } = detectorOf(cause);
    const isSkipped = isStarting || isUnconfirmed || (cause.role === 'warning' && !cause.isUnexplained);
    if (!isSkipped && !samplesByCause.has(cause)) samplesByCause.set(cause, sampleNodes(cause, cluster));
  }
  return new Set(causes.flatMap((cause) => samplesByCause.get(cause) ?? []));
};
