/**
 * Detects the first sign of a possible fault: one failed check, one error that is new, one unusual wait, or a second
 * leader. The other detectors need several readings, and the cluster must not be called healthy in the meantime. A sign
 * proves nothing, so it is an anomaly, and `incident/first-signs.ts` drops it beside any other problem.
 */

import { ACCESS_STATUS, isAboutRequest } from '../../logs/error-line.ts';
import type { CheckFacts, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import { membersOf, unconfirmedFailures } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { isSystemOrJob, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { hasBaseline, withInstances } from '../signals/delays.ts';
import { newErrorPatterns } from '../signals/log-errors.ts';
import { lastStarts } from '../signals/starts.ts';
import { unansweredErrors } from '../signals/unanswered-errors.ts';
import { awaitedPeerText, type Hop, hopsText, localBackends, observedHops } from '../signals/waits.ts';
import type { Detection, Detector } from './detector.ts';

/** A sign that no other detector has confirmed within this time is dismissed, ms. */
const SIGN_MS = 15_000;
/** An error that keeps coming back stays a sign for up to this long, because it takes several bursts to confirm it, ms. */
const RECURRING_SIGN_MS = 60_000;
/** The errors and waits that a restart causes have ended this long after it, ms. */
const AFTER_START_MS = 3000;
const LONG_WAIT_MS = 1000;

/** The variant of checks that fail together or contradict each other, which is too rare to be ignored as noise. */
export const RELATED_CHECKS = 'checks';

/** The variant of an error that no work has followed. No other detector will confirm it, so it is never ignored either. */
export const UNANSWERED_ERROR = 'unanswered-error';

type Sign = Detection & { readonly variant: string; readonly sinceMs: number };

const isWatchedService = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  instance.verdict === 'ok' &&
  !isSystemOrJob(serviceByName(cluster.topology, instance.service)) &&
  !maintenanceFor(cluster, instanceSubject(instance));

/** Whether something that was seen at `firstMs` is still news, and at `lastMs` has outlasted the latest restart. */
const isNews = (firstMs: number, lastMs: number, cluster: ClusterHealth): boolean =>
  cluster.atMs - firstMs < SIGN_MS &&
  [...lastStarts(cluster)].every(
    ([name, startMs]) =>
      lastMs > startMs + AFTER_START_MS || isSystemOrJob(serviceByName(cluster.topology, name)),
  );

const titleOf = ({ service }: Pick<InstanceState, 'service'>, { topology }: ClusterHealth): string =>
  serviceTitle(topology, service);

/** Single packets get lost all the time. Failures are related if they share a node, or hit most members of a service. */
const relatedFailures = (checks: readonly CheckFacts[], cluster: ClusterHealth): readonly CheckFacts[] => {
  const ofNodes = groupsOf(checks, ({ target }) => target.node).filter(
    (group) => group.length > 1 || group[0].failuresInRow > 1,
  );
  const ofServices = groupsOf(checks, ({ target }) => target.service).filter(
    (group) => group.length > Math.max(1, membersOf(cluster, group[0].target.service).length / 2),
  );
  return [...ofNodes, ...ofServices].flat();
};

const failedChecks = (cluster: ClusterHealth): readonly Sign[] => {
  const allChecks = unconfirmedFailures(cluster);
  const relatedChecks = relatedFailures(allChecks, cluster);
  // Every restart refuses a check, and systemd reports it a moment later.
  const isRefused = ({ last }: CheckFacts): boolean => last?.ok === false && last.failure.kind === 'refused';
  const checks = relatedChecks.length > 0 ? relatedChecks : allChecks.filter((check) => !isRefused(check));
  if (checks.length === 0) return [];
  const instances = new Set(checks.flatMap(({ target }) => cluster.instances.get(target.instance) ?? []));
  const titles = [...new Set(checks.map(({ target }) => titleOf(target, cluster)))];
  const location = titles.length > 1 ? 'several services' : titles[0];
  const sign = {
    subjects: [...instances].map(instanceSubject),
    variant: relatedChecks.length > 0 ? RELATED_CHECKS : 'check',
    summary:
      checks.length === 1 && relatedChecks.length === 0
        ? `A check of ${location} has failed on ${checks[0]?.target.node}.`
        : `The checks of ${location} have begun to fail.`,
    detail: `checking again: ${listNames([...instances].map(({ id }) => id))}`,
    sinceMs: Math.min(...checks.map(({ firstFailure }) => firstFailure?.atMs ?? cluster.atMs)),
  };
  return [sign];
};

/** Whether the other detectors know enough about the unit's errors: they repeat, or its work goes on beside them. */
const areErrorsJudged = ({ node }: InstanceState, unit: string, { facts }: ClusterHealth): boolean => {
  const { errors = [], lostSuccesses = [] } = facts.logErrors.get(node) ?? {};
  return [...errors.filter(({ isNew }) => isNew), ...lostSuccesses].some((one) => one.unit === unit);
};

/** A visitor chooses parts of a line about a request, so such a line counts only with a server error, and is not quoted. */
const newErrors = (cluster: ClusterHealth): readonly Sign[] =>
  newErrorPatterns(cluster, RECURRING_SIGN_MS)
    .filter(({ instance, unit, text, firstMs, lastMs }) => {
      // Failed requests are judged by their share.
      const isJudged = ACCESS_STATUS.test(text) || areErrorsJudged(instance, unit, cluster);
      return isWatchedService(instance, cluster) && isNews(isJudged ? firstMs : lastMs, lastMs, cluster);
    })
    .flatMap(({ instance, text, firstMs, isDefinite }): Sign | [] => {
      const sign = { subjects: [instanceSubject(instance)], sinceMs: firstMs };
      const title = titleOf(instance, cluster);
      if (ACCESS_STATUS.test(text))
        return { ...sign, variant: 'request', summary: `${title} logs failed requests on ${instance.node}.` };
      if (!isDefinite || isAboutRequest(text)) return [];
      return {
        ...sign,
        variant: 'error',
        summary: `${title} logs new errors on ${instance.node}.`,
        detail: text,
      };
    });

/** A quiet program may report a lasting fault only once, so this sign lasts until its log shows more work. */
const errorsWithoutWork = (cluster: ClusterHealth): readonly Sign[] =>
  groupsOf(unansweredErrors(cluster), ({ instance }) => instance.service).map((group) => {
    const [{ instance, text }] = group;
    const nodes = listNames(group.map((error) => error.instance.node));
    return {
      subjects: group.map((error) => instanceSubject(error.instance)),
      variant: UNANSWERED_ERROR,
      summary: `${titleOf(instance, cluster)} has logged a new error on ${nodes}, and no work since.`,
      detail: text,
      sinceMs: Math.min(...group.map(({ atMs }) => atMs)),
    };
  });

/** Whether `next` continues the chain of `hop`. */
const leadsTo = ({ to }: Hop, next: Hop, cluster: ClusterHealth): boolean =>
  to !== undefined && (next.from === to || localBackends(to, cluster).includes(next.from));

/** Leaves out the connections that may be idle, unless their instance has a definite wait, or is reached from one. */
const withoutIdleHops = (hops: readonly Hop[], cluster: ClusterHealth): readonly Hop[] => {
  const kept = new Set(
    hops.filter(({ wait }) => wait.isConnecting || (wait.definiteWaitMs ?? wait.waitMs ?? 0) >= LONG_WAIT_MS),
  );
  // The outer loop also visits the hops that the inner one adds.
  for (const hop of kept)
    for (const next of hops) if (next.from === hop.from || leadsTo(hop, next, cluster)) kept.add(next);
  return hops.filter((hop) => kept.has(hop));
};

/** The new long waits. Of a chain of them, only the last counts, because the time is lost at its end. */
const unusualWaits = (cluster: ClusterHealth): readonly Sign[] => {
  const newHops = [...observedHops(cluster).values()]
    .flat()
    .filter(({ from }) => isWatchedService(from, cluster) && hasBaseline(cluster, from))
    .filter(({ wait }) => wait.isConnecting || (wait.waitMs ?? 0) >= LONG_WAIT_MS)
    // The clients of a coordination service keep a watch open.
    .filter(({ to, wait }) => wait.isConnecting || !cluster.services.get(to?.service ?? '')?.quorum)
    .filter(({ wait }) => isNews(wait.sinceMs ?? 0, wait.lastMs ?? 0, cluster));
  const hops = withoutIdleHops(newHops, cluster);
  const lastHops = hops.filter((hop) => !hops.some((next) => leadsTo(hop, next, cluster)));
  return (lastHops.length > 0 ? lastHops : hops).map((hop) => ({
    subjects: [instanceSubject(hop.to ?? hop.from)],
    variant: 'wait',
    summary: `${titleOf(hop.from, cluster)} is waiting for ${awaitedPeerText(hop, cluster)}.`,
    detail: hopsText([hop], cluster),
    sinceMs: hop.wait.sinceMs ?? 0,
  }));
};

const abandonedRequests = (cluster: ClusterHealth): readonly Sign[] =>
  withInstances(cluster, cluster.facts.waits, ({ abandoned }) => abandoned)
    .filter(({ instance }) => isWatchedService(instance, cluster) && hasBaseline(cluster, instance))
    .filter(({ sinceMs }) => isNews(sinceMs, sinceMs, cluster))
    .map(({ instance, port, sinceMs }) => ({
      subjects: [instanceSubject(instance)],
      variant: 'wait',
      summary: `${titleOf(instance, cluster)} on ${instance.node} leaves requests unanswered.`,
      detail: `a client of port ${port} has given up without an answer`,
      sinceMs,
    }));

/** After an election, only the old leader's next answer shows whether it has stepped down. */
const secondLeaders = (cluster: ClusterHealth): readonly Sign[] =>
  cluster.topology.services
    .filter(({ quorum }) => quorum !== undefined)
    .flatMap(({ name }): Sign | [] => {
      const leaders = membersOf(cluster, name).filter(
        (member) => member.memberRole === 'leader' && isWatchedService(member, cluster),
      );
      const sinceMs = Math.max(...leaders.map(({ roleSinceMs = 0 }) => roleSinceMs));
      if (leaders.length < 2 || !isNews(sinceMs, sinceMs, cluster)) return [];
      return {
        subjects: leaders.map(instanceSubject),
        variant: RELATED_CHECKS,
        summary: `More than one member of ${titleOf({ service: name }, cluster)} has claimed to lead.`,
        detail: `checking again: ${listNames(leaders.map(({ id }) => id))}`,
        sinceMs,
      };
    });

export const firstSigns: Detector = {
  kind: 'first-sign',
  title: 'First sign of a fault',
  condition:
    'A check has failed, a service has logged an error for the first time, a connection waits unusually long, or a second member claims to lead, and that is not yet known to last.',
  role: 'anomaly',
  isUnconfirmed: true,
  detect: (cluster) =>
    [failedChecks, newErrors, errorsWithoutWork, unusualWaits, abandonedRequests, secondLeaders]
      .flatMap((signsOf) => signsOf(cluster))
      .toSorted((one, other) => one.sinceMs - other.sinceMs)
      .map((sign) => ({ ...sign, impact: 'It is not known yet whether that lasts.' })),
};
