/**
 * Evaluates a whole cluster at one moment. This is the diagnosis pipeline from facts to findings and the headline.
 * Pure.
 */
import type { Cluster } from '../model/cluster.ts';
import { assessmentOf } from '../model/lookup.ts';
import { assessHealth } from './assess.ts';
import { DETECTORS } from './detectors/list.ts';
import type { EvaluationInput } from './health/evaluation-input.ts';
import { isFirstSign, withFirstSign } from './incident/first-signs.ts';
import { trackIncident, withSymptomKept } from './incident/track.ts';
import { linkSymptoms } from './link/link.ts';
import { rank } from './rank.ts';
import { summarise } from './summary/summarise.ts';
import { withFindings } from './summary/with-findings.ts';

/**
 * Evaluates the facts as of `nowMs`, and never throws. Parts that equal those of the previous evaluation are the same
 * objects, so that views can compare them by reference.
 */
export const evaluateCluster = (
  input: EvaluationInput & { readonly previous?: Cluster | undefined },
): Cluster => {
  const { previous } = input;
  // 1. What do the checks and systemd show about each instance, service and node?
  const health = assessHealth({ ...input, previous: previous && assessmentOf(previous) });
  // 2. Which problems are there? No detector sees the result of another.
  const detections = DETECTORS.flatMap((detector) =>
    detector.detect(health, previous?.series ?? []).map((detection) => ({ ...detection, detector })),
  );
  // 3. Which problem explains which?
  const linked = linkSymptoms(detections, health);
  // 4. Which matters most?
  const ranked = rank(
    linked.filter((finding) => !isFirstSign(finding)),
    health,
  );
  // 5. How does the incident go on? Its cause keeps the headline, and accounts for what it leaves behind.
  const tracked = trackIncident(previous?.incident, withSymptomKept(previous?.findings[0], ranked), health);
  const { findings, dismissedSigns } = withFirstSign(tracked, linked.filter(isFirstSign), health, previous);
  // 6. The verdict and the headline follow from that list.
  const summary = summarise(findings, tracked.incident, health, previous);
  // 7. The findings become part of the instances' states. Caches are keyed by `health`, so it is kept if possible.
  // The guard reads these states, so they include the leftovers that a recovery hides.
  const states = withFindings(health, ranked, previous);
  return Object.assign(states, summary, { dismissedSigns }, states !== health && { assessment: health });
};
