/** Reports a reload or a restart through plasmatop as the cause of the fault that began right after it. */

import { verbs } from '../../model/actions/verbs.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { formatClock } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { readRunningLog } from '../signals/log-errors.ts';
import { type BlamedChange, blamedChanges } from '../signals/own-changes.ts';
import type { Detection, Detector } from './detector.ts';

const describe = ({ loaders, victims }: BlamedChange, cluster: ClusterHealth): Detection => {
  const [{ instance, change }] = loaders;
  const { verb, paths, beganMs } = change;
  const people = sentenceList([...new Set(loaders.map((loader) => loader.change.by))]);
  const time = formatClock(beganMs, cluster.options.timeZone ?? 0);
  const title = serviceTitle(cluster.topology, instance.service);
  const files = listNames(paths);
  const sinceMs = Math.max(beganMs, Math.min(...victims.map((victim) => victim.sinceMs)));
  return {
    subjects: loaders.map((loader) => instanceSubject(loader.instance)),
    coversUnexplained: [...loaders, ...victims].map((one) => one.instance),
    why: `${people} ${verbs[verb].pastTense} it at ${time}${files === '' ? '' : `, with a changed ${files}`}`,
    summary: ({ place }) => `${title} fails on ${place} since its ${verb} by ${people}.`,
    advice: ({ nodes }) =>
      files === ''
        ? `find out what ${instance.service} has loaded on ${nodes}: :diff compares it with the other nodes`
        : `undo the change to ${files} on ${nodes}, and ${verb} ${instance.service} again`,
    adviceReason: `the fault began right after the ${verb}, and only where the change is loaded`,
    sinceMs,
    predatesConsole: sinceMs < cluster.facts.startedAtMs,
    changeInterval: { fromMs: beganMs, toMs: sinceMs },
  };
};

export const ownChange: Detector = {
  kind: 'own-change',
  title: 'Fault after a reload or restart',
  condition:
    'Requests or checks began to fail right after a reload or a restart through plasmatop, on exactly the instances that have loaded the change.',
  isCandidate: true,
  blamesAction: true,
  inspect: readRunningLog,
  detect: (cluster) => blamedChanges(cluster).map((blamed) => describe(blamed, cluster)),
};
