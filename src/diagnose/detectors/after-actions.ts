/** Warns of what an action has left behind, although all checks pass: a drained server, or a failed reload. */

import { actionCommand, targetName, targetPhrase } from '../../model/actions/action-name.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { type DrainedServer, drainedServers, vanishedDrains } from '../health/drains.ts';
import { failedReloadsOn } from '../signals/after-actions.ts';
import type { Detection, Detector } from './detector.ts';

/** Describes the drained servers of one target. */
const drainDetection = (
  { options }: ClusterHealth,
  { target, sinceMs, isDeliberate, isForeign, by }: DrainedServer,
  names: string,
): Detection => {
  const common = { subjects: [target], sinceMs };
  const drained = {
    ...common,
    reason: { kind: 'warning', text: 'drained', label: 'drained' },
    summary: `${targetPhrase(target)} is drained from its load balancer.`,
  } as const;
  if (isDeliberate)
    return {
      ...drained,
      why: `${by ?? 'an operator'} has drained ${names}`,
      impact: 'Put it back with :undrain in the console.',
    };
  const command = actionCommand({ verb: 'undrain', target }, options.clusterFlags);
  const impact = `Put it back with :undrain, or with "${command}".`;
  if (isForeign) return { ...drained, why: `the balancer has logged a drain of ${names}`, impact };
  return {
    ...common,
    reason: { kind: 'warning', text: 'still drained', label: 'drained' },
    why: `an action that did not succeed has drained ${names}`,
    summary: `${targetPhrase(target)} is still drained, and gets no requests.`,
    impact,
  };
};

const vanishedDetection = ({ target }: DrainedServer, names: string): Detection => ({
  subjects: [target],
  reason: { kind: 'warning', text: 'its drain has ended', label: 'undrained' },
  why: `the balancer no longer has ${names} drained, as after a reload`,
  summary: `The drain of ${targetPhrase(target)} has ended, so it may get requests again.`,
  impact: 'Repeat it with :drain before you work there, or accept this with :undrain.',
});

const perTarget = (
  servers: readonly DrainedServer[],
  describe: (first: DrainedServer, names: string) => Detection,
): readonly Detection[] =>
  groupsOf(servers, ({ target }) => targetName(target)).map((group) =>
    describe(group[0], sentenceList(group.map(({ name }) => name))),
  );

const failedReloads = (cluster: ClusterHealth): readonly Detection[] =>
  [...cluster.facts.failedReloads.keys()].flatMap((node) =>
    failedReloadsOn(cluster, node).flatMap(({ unit, endedMs, result }) =>
      instancesWithUnits(cluster, node, [unit]).map(
        (instance): Detection => ({
          subjects: [instanceSubject(instance)],
          sinceMs: endedMs,
          reason: { kind: 'warning', text: 'its last reload failed', label: 'reload' },
          why: result,
          summary: `The last reload of ${serviceTitle(cluster.topology, instance.service)} on ${node} failed.`,
          impact: serviceByName(cluster.topology, instance.service)?.keepsOldConfiguration
            ? 'It runs with its old configuration. Correct the new one, and reload it again.'
            : 'It may have applied only a part of its configuration. Correct that, and reload it again.',
        }),
      ),
    ),
  );

export const AFTER_ACTION_DETECTORS: readonly Detector[] = [
  {
    kind: 'left-drained',
    title: 'Server left drained',
    condition:
      'HAProxy has logged that a server is drained, whoever did that. For another balancer, the audit log says so.',
    role: 'warning',
    detect: (cluster) =>
      perTarget(drainedServers(cluster), (server, names) => drainDetection(cluster, server, names)),
  },
  {
    kind: 'drain-ended',
    title: 'Drain has ended',
    condition:
      'An operator has drained a server through plasmatop, and HAProxy has put it back without an undrain, as it does at a reload.',
    role: 'warning',
    detect: (cluster) => perTarget(vanishedDrains(cluster), vanishedDetection),
  },
  {
    kind: 'reload-failed',
    title: 'Reload failed',
    condition:
      'systemd reported a reload by plasmatop as successful, but the program rejected its configuration.',
    role: 'warning',
    isPerInstance: true,
    detect: failedReloads,
  },
];
