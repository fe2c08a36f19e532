/**
 * Writes the lines at the top of the screen from the ranked findings: the sentence of the first finding, its effect on
 * users, and its causes. If only notices remain, the cluster is healthy, and the lines say how that was checked. Pure.
 */

import { lagText } from '../../facts/console-lag.ts';
import { isStartTlsCheck } from '../../model/checks/certificates.ts';
import type { CauseLabel, CauseParts, Cluster, ClusterHealth, Headline } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { isCheckedByDocker, managerName } from '../../model/containers.ts';
import type { Finding, Recurrence } from '../../model/finding.ts';
import { alarmBehindAnomaly, causesOf, suspectsOf } from '../../model/finding.ts';
import type { Incident } from '../../model/incident.ts';
import { instancesOf } from '../../model/lookup.ts';
import { formatAge, formatLatency } from '../../model/text/durations.ts';
import { nodesPhrase } from '../../model/text/name-lists.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import type { Service } from '../../model/topology.ts';
import { blindSpotSentence } from '../blind-spots.ts';
import { detectorOf } from '../detectors/list.ts';
import { watchedServices } from '../detectors/progress.ts';
import { firstCrashSentence, recurringSentence, worksBetweenEpisodes } from '../detectors/recurring.ts';
import { isAnyOnCall } from '../health/on-call.ts';
import { claimOf } from '../link/claims.ts';
import { STRENGTH, strengthOf } from '../link/strength.ts';
import { isFault } from '../rank.ts';
import { causeText } from '../reasons/cause-text.ts';
import { joinWithCommas } from '../reasons/row.ts';
import { localFaultOfReason } from '../reasons/text.ts';
import { usersImpact } from './users.ts';

type HeadlineTexts = Omit<Headline, 'verdict' | 'verdictWithoutMaintenance'>;

/**
 * Counts the services that are known only by an open port or by systemd; undefined if all of them answer a health
 * check.
 */
export const checkCoverageText = (cluster: ClusterHealth): string | undefined => {
  const services = watchedServices(cluster);
  const checksOf = ({ checks, groupChecks = [] }: Service) =>
    [...checks, ...groupChecks].filter((check) => !isStartTlsCheck(check));
  const hasHealthCheck = (service: Service): boolean =>
    checksOf(service).some(({ kind }) => kind !== 'tcp') ||
    isCheckedByDocker(instancesOf(cluster, service.name));
  const byCheck = services.filter(hasHealthCheck).length;
  const unchecked = services.filter((one) => checksOf(one).length === 0 && !hasHealthCheck(one));
  const managers = [...new Set(unchecked.map(({ unit }) => managerName(unit)))].toSorted().toReversed();
  const byPort = services.length - byCheck - unchecked.length;
  const portOnly = services.flatMap(({ title, checks: allChecks, blindSpots, limitations }) =>
    allChecks
      .filter((check) => !isStartTlsCheck(check))
      .flatMap(({ kind, port }, _, checks) =>
        (blindSpots || limitations) && checks.length > 1 && kind === 'tcp' ? `${title}:${port}` : [],
      ),
  );
  const note = portOnly.length === 0 ? '' : ` Only tested for an open port: ${sentenceList(portOnly)}.`;
  if (byCheck === services.length) return note.trim() || undefined;
  const parts = [
    ...(byPort > 0 ? [`${byPort} only by an open port`] : []),
    ...(unchecked.length > 0 ? [`${unchecked.length} only by ${managers.join(' or ')}`] : []),
  ];
  if (byCheck === 0) return `No service has a health check. Services checked: ${parts.join(', ')}.`;
  return `Services checked: ${byCheck} by a health check, ${parts.join(', ')}.${note}`;
};

const onCallText = (cluster: ClusterHealth): string | undefined => {
  const titles = watchedServices(cluster).flatMap(({ name, title }) =>
    isAnyOnCall(instancesOf(cluster, name), cluster.facts) ? title : [],
  );
  return titles.length === 0
    ? undefined
    : `Not running until a request comes, and not checked: ${sentenceList(titles)}.`;
};

const healthyTexts = (cluster: ClusterHealth): HeadlineTexts => {
  const services = watchedServices(cluster);
  const nodeCount = plural(cluster.nodes.size, 'node');
  const caveats = [
    onCallText(cluster),
    blindSpotSentence(cluster, 'faults'),
    checkCoverageText(cluster),
  ].filter(Boolean);
  return {
    sentence:
      services.length === 1
        ? `${services[0]?.title} on ${nodeCount} is healthy.`
        : `All ${services.length} services on ${nodeCount} are healthy.`,
    evidenceLimits: caveats.join(' ') || undefined,
  };
};

/** "3 times in 4 m, last 20 s ago". */
const recurrenceText = ({ count, firstMs, lastMs }: Recurrence, nowMs: number): string => {
  const periodText = firstMs === undefined ? '' : ` in ${formatAge(nowMs - firstMs)}`;
  return `${count} times${periodText}, last ${formatAge(Math.max(0, nowMs - lastMs))} ago`;
};

const isExplainedByLog = ({ hasLoggedReason, suspects }: Finding): boolean =>
  hasLoggedReason === true && suspects === undefined;

/** How a cause relates to the first finding, `top`. The label `also` means that it is unrelated. */
const labelOf = (cause: Finding, top: Finding): CauseLabel => {
  const causes = causesOf(top);
  if (causes.some(({ id }) => id === cause.id)) return claimOf(cause);
  if (cause.isUnexplained && suspectsOf(cause, causes).length > 0) return 'symptom';
  return causes.some(({ suspects }) => suspects?.includes(cause.id)) ? 'suspect' : 'also';
};

const partsOfCause = (cause: Finding, top: Finding, nowMs: number): CauseParts => {
  const { reason, log, obstacle, why, recurrence } = cause;
  return {
    ...pick(cause, 'id', 'where', 'predatesConsole', 'isUnexplained'),
    // A web server also logs the errors of the application behind it.
    ...(isExplainedByLog(cause) && { where: `logged by ${cause.where}` }),
    label: labelOf(cause, top),
    why: joinWithCommas(causeText(cause), recurrence && recurrenceText(recurrence, nowMs)),
    // A full disk is the whole explanation, so the process's error message would add nothing.
    log: reason?.kind === 'host' ? undefined : (log ?? (obstacle === why ? undefined : obstacle)),
    age: formatAge(nowMs - cause.sinceMs),
  };
};

/** More causes than this make a line unreadable. */
const NAMED_CAUSES_MAX = 3;

/** `chainfire on node02 · failed, exit 3: cannot open raft log · first seen 42 s ago · +1 more`. */
const causeLine = (namedCauses: readonly CauseParts[], omittedCount: number): string => {
  const { where, why, log, age, predatesConsole } = namedCauses[0] ?? {};
  const descriptions =
    namedCauses.length > 1
      ? [namedCauses.map((one) => `${one.where}: ${one.why}`).join('; ')]
      : [where, [why, log].filter(Boolean).join(': ')];
  return [
    ...descriptions,
    `${predatesConsole ? '' : 'first seen '}${age} ago`,
    omittedCount > 0 && `+${omittedCount} more`,
  ]
    .filter(Boolean)
    .join(' · ');
};

/** The lines about the causes behind a fault. `causes`: all causes, the most likely root first. */
const causeTexts = (
  top: Finding,
  causes: readonly Finding[],
  cluster: ClusterHealth,
): Partial<HeadlineTexts> => {
  const topCauses = new Set(causesOf(top).map(({ id }) => id));
  // A starting instance is listed only if it is a cause of the first finding.
  const listedCauses = causes.filter(({ id, verdict }) => verdict !== 'starting' || topCauses.has(id));
  const parts = listedCauses.map((cause) => partsOfCause(cause, top, cluster.atMs));
  // Several causes share one line only if they jointly cause the first finding.
  const isJoint = topCauses.size <= NAMED_CAUSES_MAX && topCauses.has(parts[0]?.id ?? '');
  const namedCauses = isJoint ? parts.filter(({ id }) => topCauses.has(id)) : parts.slice(0, 1);
  const activeCauses = listedCauses.filter(
    (cause) => labelOf(cause, top) !== 'also' && !detectorOf(cause).isBetweenEpisodes && !cause.inMaintenance,
  );
  // The sentence about a recovery names no fault whose cause could be unknown.
  const isUnexplained =
    !detectorOf(top).isRecovery &&
    activeCauses.length > 0 &&
    activeCauses.every((cause) => claimOf(cause) !== 'cause');
  return {
    cause: causeLine(namedCauses, parts.length - namedCauses.length),
    causeLabel: namedCauses[0]?.label,
    causes: parts,
    isUnexplained: isUnexplained || undefined,
  };
};

/** A problem on this host that affects all results: this process lags, or every node answers slowly. */
const localProblemText = ({ options, nodes, instances }: ClusterHealth): string | undefined => {
  const slowInstances = [...instances.values()].filter(({ reason }) => localFaultOfReason(reason) === 'slow');
  const maxLatencyMs = Math.max(0, ...slowInstances.map(({ latencyMs = 0 }) => latencyMs));
  const slowText = `Everything is slow from here, up to ${formatLatency(maxLatencyMs)}: check this host's network.`;
  return lagText(options.lag, nodes.size) ?? (slowInstances.length > 0 ? slowText : undefined);
};

/** The second line for a finding that is linked to no cause. An unexplained fault shows an unrelated cause there. */
const lineWithoutLinkedCause = (
  top: Finding,
  nextFinding: Finding | undefined,
  causes: readonly Finding[],
): Pick<HeadlineTexts, 'cause' | 'causeLabel'> => {
  const unrelatedCause =
    isFault(top) && top.isUnexplained ? causes.find(({ inMaintenance }) => !inMaintenance) : undefined;
  const isSymptomWithDetail = top.role === 'symptom' && Boolean(top.detail);
  if (unrelatedCause !== undefined) return { cause: unrelatedCause.summary, causeLabel: 'also' };
  if (isSymptomWithDetail) return { cause: top.detail, causeLabel: 'cause' };
  if (detectorOf(top).isKnownLine && top.log) return { cause: top.log, causeLabel: 'cause' };
  return { cause: top.role === 'warning' ? nextFinding?.summary : top.detail };
};

/** The sentence about a unit that crashes and is restarted, which is the same while it is down and in between. */
const crashSentence = (cause: Finding, cluster: ClusterHealth): string | undefined => {
  const { recurrence, obstacle, subjects } = cause;
  if (!detectorOf(cause).hasUnitsDown || obstacle !== undefined) return undefined;
  if (recurrence === undefined) return firstCrashSentence(subjects, cluster);
  return worksBetweenEpisodes(cause, cluster) && !cause.isRestartSeries
    ? recurringSentence(cause)
    : undefined;
};

/** The sentence of the first finding, unless its only cause says more. */
const faultSentence = (top: Finding, cluster: ClusterHealth): string => {
  const { summary, priority } = top;
  const [cause, ...otherCauses] = causesOf(top);
  if (cause === undefined || otherCauses.length > 0 || priority === 'split-brain') return summary;
  if (priority !== 'quorum-lost') return crashSentence(cause, cluster) ?? summary;
  // A lost quorum is too grave to give up the headline, so the nodes whose loss has caused it are named before it.
  return cause !== top && strengthOf(cause) === STRENGTH.lostNode
    ? `${nodesPhrase(cause.nodes, cluster.nodes.size)} ${cause.nodes.length === 1 ? 'is' : 'are'} unreachable. ${summary}`
    : summary;
};

/** The texts of the headline. `findings` are ranked, and `causes` have the most likely root first. */
export const headlineTexts = (
  findings: readonly Finding[],
  causes: readonly Finding[],
  cluster: ClusterHealth,
): HeadlineTexts => {
  const [top] = findings;
  const commonTexts = { localProblem: localProblemText(cluster), ...usersImpact(findings, cluster) };
  if (top === undefined || top.role === 'notice')
    return { ...commonTexts, ...healthyTexts(cluster), cause: top?.summary };
  if (isFault(top) && causesOf(top).length > 0)
    return { ...commonTexts, sentence: faultSentence(top, cluster), ...causeTexts(top, causes, cluster) };
  // The line below a warning or an anomaly shows the next problem of another kind.
  const nextFinding = findings.find(
    ({ role, kind, verdict }) =>
      (kind !== top.kind || role !== top.role) && role !== 'cause' && verdict !== 'unknown',
  );
  if (top.role === 'anomaly') {
    const alarm = alarmBehindAnomaly(findings);
    const cause = [top.detail, alarm && `also: ${alarm.summary}`].filter(Boolean).join(' · ');
    return { ...commonTexts, sentence: top.summary, cause: cause || nextFinding?.summary };
  }
  return {
    ...commonTexts,
    sentence: top.summary,
    ...lineWithoutLinkedCause(top, nextFinding, causes),
    isUnexplained: (top.isUnexplained && top.priority !== 'log-errors') || undefined,
    remedy: top.advice?.text,
  };
};

/** The sentence, with a note if its cause is not known. */
export const sentenceWithCauseNote = ({ sentence, isUnexplained }: Headline): string =>
  isUnexplained ? `${sentence} The cause is not known.` : sentence;

/** The sentence about a fault, which says first if that fault has outlasted a repair. */
export const withRepairNote = (sentence: string, incident: Incident | undefined): string =>
  incident?.phase === 'unresolved' ? `The repair has not helped so far. ${sentence}` : sentence;

/** The sentence that accounts for the verdict, for an event or a notification. An anomaly accounts for no alarm. */
export const verdictSentence = ({ findings, headline }: Pick<Cluster, 'findings' | 'headline'>): string => {
  const alarm = headline.sentence === findings[0]?.summary ? alarmBehindAnomaly(findings) : undefined;
  return alarm?.summary ?? headline.sentence;
};
