/**
 * Turns the beginning of each finding, and each clue to it, into an event. The evidence therefore stays on the screen
 * when the headline moves on to another finding. Pure.
 */

import { headlineClues } from '../diagnose/clues/clues.ts';
import { detectorOf } from '../diagnose/detectors/list.ts';
import { silentLog } from '../diagnose/detectors/log-errors.ts';
import { claimOf } from '../diagnose/link/claims.ts';
import { isFault } from '../diagnose/rank.ts';
import { causeText } from '../diagnose/reasons/cause-text.ts';
import { templateOf } from '../logs/line-kind.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { type Finding, subjectShortName } from '../model/finding.ts';
import { activeIncidentOf, oncePerCluster } from '../model/lookup.ts';

export type EvidenceEvent = ClusterEvent & Required<Pick<ClusterEvent, 'evidence'>>;

export const isEvidence = (event: ClusterEvent): event is EvidenceEvent => event.evidence !== undefined;

type Evidence = Pick<EvidenceEvent, 'subject' | 'to' | 'reason' | 'evidence'>;

/** The list of what is new begins this long before a problem, so evidence that returns sooner is no new event, ms. */
export const EVIDENCE_LEAD_MS = 120_000;

/** Starts, recoveries and missing data are no evidence, and neither is each service that a known fault takes down. */
const isEvidenceOfFault = (finding: Finding): boolean => {
  const { isStarting, isRecovery, isUnconfirmed, measuresUsers } = detectorOf(finding);
  if (isStarting || isRecovery || isUnconfirmed || finding.verdict === 'unknown') return false;
  if (finding.role !== 'symptom') return finding.role !== 'notice';
  return (
    measuresUsers === true ||
    (finding.causedBy.length === 0 && (isFault(finding) || finding.priority === 'log-errors'))
  );
};

const subjectOf = ({ subjects: [first, ...others], services }: Finding): ClusterEvent['subject'] => {
  if (first?.kind === 'instance' && others.length === 0) return first;
  if (first?.kind === 'node' && others.length === 0) return { kind: 'node', name: first.node };
  const [service, ...otherServices] = services;
  return service !== undefined && otherServices.length === 0
    ? { kind: 'service', name: service }
    : { kind: 'cluster' };
};

/** What was observed. The sentence of a finding tends to say what that means instead. */
const observationText = (finding: Finding): string => {
  const { role, log, summary, detail } = finding;
  // Events are recorded, and the last line of a log that has stopped is an ordinary one, which may be private.
  if (finding.kind === silentLog.kind) return summary;
  // The text of an anomaly would push its log line out of the row.
  if (role === 'anomaly' && log !== undefined) return log;
  if (role !== 'cause')
    return (
      (role === 'anomaly' && detail) ||
      [summary, detectorOf(finding).measuresUsers && finding.impact].filter(Boolean).join(' ')
    );
  if (log !== undefined) return claimOf(finding) === 'cause' ? `${causeText(finding)}: ${log}` : log;
  return claimOf(finding) === 'symptom' ? summary : causeText(finding);
};

const findingEvidence = (finding: Finding): Evidence => {
  const { kind, role, verdict, nodes, sinceMs, log } = finding;
  const [first] = finding.subjects;
  const [service] = finding.services;
  const source = first === undefined || first.kind === 'node' ? service : subjectShortName(first);
  return {
    subject: subjectOf(finding),
    to: role === 'anomaly' ? 'unknown' : verdict,
    reason: observationText(finding),
    evidence: {
      // The first subject of a finding, and so its id, may change while a fault spreads.
      id: `${kind} ${source} ${role === 'cause' ? nodes : ''} ${templateOf(log ?? finding.obstacle ?? '')}`,
      label: role === 'cause' ? claimOf(finding) : role,
      sinceMs,
      nodes,
      source,
      quote: log,
    },
  };
};

const evidenceIn = oncePerCluster((cluster: Cluster): readonly Evidence[] => {
  const findings = cluster.findings.filter(isEvidenceOfFault);
  const clues = (findings.length === 0 ? [] : headlineClues(cluster)).map(
    ({ label, text, observation }): Evidence => ({
      subject: { kind: 'cluster' },
      to: 'unknown',
      reason: observation?.quote ?? text,
      evidence: {
        id: `${label} ${templateOf(observation?.quote ?? text)}`,
        label,
        sinceMs: cluster.atMs,
        nodes: [],
        ...observation,
      },
    }),
  );
  return [...findings.map(findingEvidence), ...clues];
});

/** Whether the event is the beginning of a finding that is still present, and so is in the header or the tree. */
export const isOfPresentFinding = (event: ClusterEvent, { findings }: Cluster): boolean =>
  findings.some(
    (finding) => isEvidenceOfFault(finding) && findingEvidence(finding).evidence.id === event.evidence?.id,
  );

/**
 * Lists the evidence that is new in `next`, numbered from `nextSeq`. `earlier` are the events so far, of which those of
 * the present incident are not repeated.
 */
export const evidenceEvents = (
  previous: Cluster | undefined,
  next: Cluster,
  earlier: readonly ClusterEvent[],
  nextSeq: number,
): readonly EvidenceEvent[] => {
  if (evidenceIn(next).length === 0) return [];
  const sinceMs = Math.min(activeIncidentOf(next)?.id ?? Infinity, next.atMs - EVIDENCE_LEAD_MS);
  const knownIds = new Set(
    [...(previous ? evidenceIn(previous) : []), ...earlier.filter(({ atMs }) => atMs >= sinceMs)].map(
      ({ evidence }) => evidence?.id,
    ),
  );
  return evidenceIn(next)
    .filter(({ evidence }) => !knownIds.has(evidence.id))
    .map((evidence, index) => ({ ...evidence, seq: nextSeq + index, atMs: next.atMs }));
};
