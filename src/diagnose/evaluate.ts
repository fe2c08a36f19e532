/**
 * Evaluates a whole cluster at one moment. This is the diagnosis pipeline from facts to findings and the headline.
 * Pure.
 */

import type { Cluster } from '../model/cluster.ts';
import { pick } from '../model/collections.ts';
import type { Memory } from '../model/memory-schema.ts';
import { rememberHealth } from '../model/remember.ts';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import { assessHealth } from './assess.ts';
import { DETECTORS } from './detectors/list.ts';
import type { EvaluationInput } from './health/evaluation-input.ts';
import { keepResultsFor } from './health/verdict-cache.ts';
import { isFirstSign, withFirstSign } from './incident/first-signs.ts';
import { trackIncident, withSymptomKept } from './incident/track.ts';
import { linkSymptoms } from './link/link.ts';
import { rank } from './rank.ts';
import { delayedInstancesOf } from './signals/waits.ts';
import { summarise } from './summary/summarise.ts';
import { withFindings } from './summary/with-findings.ts';

/**
 * Evaluates the facts as of `nowMs`, and never throws. Parts that equal those of the previous evaluation are the same
 * objects, so that views can compare them by reference.
 */
export const evaluateCluster = (
  input: Omit<EvaluationInput, 'previous'> & { readonly previous?: Cluster | undefined },
): Cluster => {
  const { previous } = input;
  const before = previous?.memory;
  // 1. What do the checks and systemd show about each instance, service and node?
  const health = assessHealth({ ...input, previous: before });
  // 2. Which problems are there? No detector sees the result of another.
  const detections = DETECTORS.flatMap((detector) =>
    detector.detect(health, before?.series ?? []).map((detection) => ({ ...detection, detector })),
  );
  // 3. Which problem explains which?
  const linked = linkSymptoms(detections, health);
  // 4. Which matters most?
  const ranked = rank(
    linked.filter((finding) => !isFirstSign(finding)),
    health,
  );
  // 5. How does the incident go on? Its cause keeps the headline, and accounts for what it leaves behind.
  const tracked = trackIncident(before?.incident, withSymptomKept(before?.firstFinding, ranked), health);
  const { findings, dismissedSigns } = withFirstSign(tracked, linked.filter(isFirstSign), health, before);
  // 6. The verdict and the headline follow from that list.
  const { series, ...summary } = summarise(findings, tracked.incident, health, previous);
  const memory: Memory = {
    ...rememberHealth(health, before),
    series,
    incident: summary.incident,
    dismissedSigns,
    firstFinding:
      findings[0] && reuseIfEqual(before?.firstFinding, pick(findings[0], 'kind', 'variant', 'subjects')),
  };
  keepResultsFor(memory, health);
  const delayedInstances = reuseIfEqual(previous?.delayedInstances, delayedInstancesOf(health));
  // 7. The findings become conditions of the instances. Caches are keyed by `health`, so it is kept if possible.
  // The guard reads these conditions, so they include the leftovers that a recovery hides.
  return Object.assign(withFindings(health, ranked, previous), summary, { delayedInstances, memory });
};
