/** Warns of what an action has left behind, although all checks pass: a drained server, or a failed reload. */

import { actionCommand, targetName, targetPhrase } from '../../model/actions/action-name.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { failedReloadsOn, leftDrained } from '../signals/after-actions.ts';
import type { Detection, Detector } from './detector.ts';

const drainedServers = (cluster: ClusterHealth): readonly Detection[] =>
  groupsOf(leftDrained(cluster), ({ target }) => targetName(target)).map((servers) => {
    const [{ target, sinceMs, isDeliberate }] = servers;
    const names = sentenceList(servers.map(({ name }) => name));
    if (isDeliberate)
      return {
        subjects: [target],
        sinceMs,
        reason: { kind: 'warning', text: 'drained', label: 'drained' },
        why: `an operator has drained ${names}`,
        summary: `${targetPhrase(target)} is drained from its load balancer.`,
        impact: 'Put it back with :undrain in the console.',
      };
    const command = actionCommand({ verb: 'undrain', target }, cluster.options.clusterFlags);
    return {
      subjects: [target],
      sinceMs,
      reason: { kind: 'warning', text: 'still drained', label: 'drained' },
      why: `an unfinished action has drained ${names}`,
      summary: `${targetPhrase(target)} is still drained, and gets no requests.`,
      impact: `Put it back with :undrain, or with "${command}".`,
    };
  });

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
      'An operator has drained a server through plasmatop, or an action has ended without putting back a server that it drained.',
    role: 'warning',
    detect: drainedServers,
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
