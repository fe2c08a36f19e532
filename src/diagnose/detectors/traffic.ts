/**
 * Detects that real requests fail, from the counts of the services' access logs. That is a symptom, and the best
 * evidence of what users notice: it holds even if every health check passes. Weaker signs, such as first errors or
 * traffic that has stopped, are anomalies or notices and raise no alarm. A failure's `novelty` is `suspected` until
 * enough requests have failed, and `extra` if the usual requests still succeed.
 */

import { isServerError } from '../../logs/access/outcome.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { formatClock } from '../../model/text/durations.ts';
import { formatRate, formatShare } from '../../model/text/quantities.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import type { ServiceName } from '../../model/topology.ts';
import { asSentence } from '../impact/user-impact.ts';
import type { FailingRequests } from '../signals/requests.ts';
import {
  failedShareOf,
  failingPathsText,
  failingRequests,
  failingShareText,
  failureReason,
  failuresText,
  instanceTraffic,
  isOnlySlow,
  OUTAGE_SHARE,
  trafficByService,
} from '../signals/requests.ts';
import { readLogAdvice } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** Failures of at least this share of an instance's requests in 30 s are reported, even if they are no outage. */
const MIN_REPORTED_SHARE = 0.05;
/** From this share of server errors on, an instance is not called healthy, whoever has sent the requests. */
const UNHEALTHY_SHARE = 0.1;
/** From this share on, the failures of a single client replace "healthy", although they raise no alarm. */
const MOST_REQUESTS = 0.5;

/** Requests may have begun to fail this long before the first failure was counted, ms. */
const ONSET_UNCERTAINTY_MS = 10_000;

/** A path is lost if this share of its requests fails on every instance. */
const LOST_PATH_SHARE = 0.9;

/** Whether a path that used to work fails for everybody. A shop without its checkout is down, however few call it. */
const hasLostPath = ({ service, failures }: FailingRequests, cluster: ClusterHealth): boolean => {
  const allPaths = (trafficByService(cluster).get(service) ?? []).flatMap(({ paths = [] }) => paths);
  return failures.some(({ path, novelty }) => {
    const shares = allPaths.flatMap((one) => (one.path === path ? one.errorShare : []));
    return path !== '' && novelty === 'new' && shares.length > 0 && Math.min(...shares) >= LOST_PATH_SHARE;
  });
};

const describeFailing = (failing: FailingRequests, cluster: ClusterHealth): Detection => {
  const { share, sinceMs, failures } = failing;
  const instances = [...new Set(failures.map(({ instance }) => instance))];
  return {
    subjects: instances.map(instanceSubject),
    verdict:
      (share >= OUTAGE_SHARE || hasLostPath(failing, cluster)) && !isOnlySlow(failing) ? 'down' : 'degraded',
    priority: 'no-contact',
    // The paths and nodes change with every reading, so they are not part of the headline.
    summary: `${failingShareText(failing, cluster)}.`,
    impact: `${asSentence(failingPathsText(failing, cluster))}.`,
    reason: failureReason(failing),
    advice: readLogAdvice(instances),
    isUnexplained: true,
    sinceMs,
    predatesConsole: sinceMs < cluster.facts.startedAtMs,
    changeInterval: { fromMs: sinceMs - ONSET_UNCERTAINTY_MS, toMs: sinceMs },
    servedBy: instances,
  };
};

/**
 * Reports the services that have stopped logging requests. That is only an anomaly: the clients may be gone, or their
 * requests may hang or never arrive.
 */
const describeSilence = (cluster: ClusterHealth): readonly Detection[] =>
  [...trafficByService(cluster)].flatMap(([service, memberTraffic]) => {
    const silences = memberTraffic.flatMap(({ silence, instance }) =>
      instance.reason?.kind === 'retired' ? [] : (silence ?? []),
    );
    if (silences.length === 0 || memberTraffic.some(({ perSecond, silence }) => perSecond > 0 && !silence))
      return [];
    const sinceMs = Math.max(...silences.map((one) => one.sinceMs));
    const earlierRate = formatRate(silences.reduce((sum, { perSecond }) => sum + perSecond, 0));
    const sinceText = formatClock(sinceMs, cluster.options.timeZone ?? 0);
    const title = serviceTitle(cluster.topology, service);
    const summary = `${title} has logged no request since ${sinceText}, after ${earlierRate} a second until then.`;
    return { subjects: memberTraffic.map(({ instance }) => instanceSubject(instance)), summary, sinceMs };
  });

/** The services that have stopped logging requests. They may hang, so the absence of failures proves nothing. */
export const silentServices = (cluster: ClusterHealth): readonly ServiceName[] =>
  describeSilence(cluster).flatMap(({ subjects: [one] }) => (one?.kind === 'instance' ? one.service : []));

/** Reports requests that have just begun to fail. A restart causes that too, so it is only an anomaly at first. */
const describeFirstErrors = (cluster: ClusterHealth): readonly Detection[] =>
  (failingRequests(cluster).length > 0 ? [] : [...trafficByService(cluster)]).flatMap(
    ([service, members]) => {
      const failures = members.flatMap(({ instance, failures }) =>
        failures
          .filter(
            ({ novelty, outcome, spared = 0 }) =>
              novelty === 'suspected' && isServerError(outcome) && spared < 1,
          )
          .filter(({ hasNeverWorked, isSurprising }) => isSurprising || !hasNeverWorked)
          .map((failure) => ({ ...failure, instance })),
      );
      if (failures.length === 0) return [];
      const sinceMs = Math.min(...failures.map((failure) => failure.sinceMs));
      const failing = { service, failures, sinceMs, share: failedShareOf(members), hasStopped: false };
      const { subjects, summary, impact } = describeFailing(failing, cluster);
      return { subjects, summary, sinceMs, impact: `${impact} It is not known yet whether that lasts.` };
    },
  );

/** Server errors that are no outage, because the path has never worked or its usual requests still succeed. */
const describeOtherErrors = (cluster: ClusterHealth): readonly Detection[] =>
  instanceTraffic(cluster).flatMap(({ instance, failures, failedShare }): Detection | [] => {
    const errors = failures.filter(
      ({ novelty, outcome }) => novelty !== 'suspected' && isServerError(outcome),
    );
    if (errors.length === 0 || failingRequests(cluster).length > 0) return [];
    const mitigation = errors.some(({ novelty }) => novelty === 'extra')
      ? 'the usual requests still succeed'
      : 'the log shows no earlier success';
    const text = failuresText(errors);
    const subjects = [instanceSubject(instance)];
    if (failedShare < UNHEALTHY_SHARE || errors.every(({ outcome }) => outcome === 'abandoned'))
      return { subjects, summary: `${instance.id}: ${text}, but ${mitigation}` };
    // An overload looks like a vulnerability scanner in the log, so this is an anomaly and raises no alarm.
    const summary = `${formatShare(failedShare)} of requests fail on ${instance.node}: ${text}, but ${mitigation}.`;
    return {
      subjects,
      role: 'anomaly',
      summary,
      sinceMs: Math.min(...errors.map(({ sinceMs }) => sinceMs)),
      impact: 'It is not known whether users sent these requests.',
    };
  });

/** Failures that one client gets while the others are served, as a crawler does at a rate limit. */
const describeSingleClient = (cluster: ClusterHealth): readonly Detection[] =>
  instanceTraffic(cluster).flatMap(({ instance, singleClientShare = 0 }): Detection | [] => {
    if (singleClientShare < MIN_REPORTED_SHARE) return [];
    const failureText = `${formatShare(singleClientShare)} of requests fail`;
    const subjects = [instanceSubject(instance)];
    const qualification = 'but only those of one client';
    if (singleClientShare < MOST_REQUESTS)
      return {
        subjects,
        summary: `${instance.id}: ${failureText}, ${qualification}; other clients are served`,
      };
    const impact = 'Other clients are served. It is not known whether that client is a proxy.';
    return {
      subjects,
      role: 'anomaly',
      summary: `${failureText} on ${instance.node}, ${qualification}.`,
      impact,
    };
  });

export const TRAFFIC_DETECTORS: readonly Detector[] = [
  {
    kind: 'failing-requests',
    title: 'Requests fail or are slow',
    condition: 'An access log shows lasting failures, or requests that take much longer than usual.',
    measuresUsers: true,
    role: 'symptom',
    detect: (cluster) => failingRequests(cluster).map((failing) => describeFailing(failing, cluster)),
  },
  {
    kind: 'early-request-errors',
    title: 'Requests begin to fail',
    condition: 'Requests that usually succeed have just failed, which is not yet known to last.',
    role: 'anomaly',
    detect: describeFirstErrors,
  },
  {
    kind: 'no-requests',
    title: 'Traffic has stopped',
    condition: 'A service with steady traffic suddenly logs no requests.',
    role: 'anomaly',
    detect: describeSilence,
  },
  {
    kind: 'server-errors',
    title: 'Errors outside the usual traffic',
    condition: 'Requests fail on paths that have never worked, or while the usual requests succeed.',
    role: 'notice',
    detect: describeOtherErrors,
  },
  {
    kind: 'single-client-errors',
    title: 'One client gets errors',
    condition: 'Requests fail, but only those of one client.',
    role: 'notice',
    detect: describeSingleClient,
  },
];
