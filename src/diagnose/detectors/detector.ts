/**
 * Defines a detector: a pure function that looks at the health of a cluster and reports one kind of problem. Detectors
 * are independent of each other. `diagnose/link/` then decides which of their detections explain which, and turns the
 * remaining ones into findings. A cause is a root problem, and a symptom is an effect of one. A step is a repair step
 * that is proposed to the operator.
 */

import type { Cluster, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import type { FaultSeries } from '../../model/fault-series.ts';
import type { Finding, FindingRole, Subject } from '../../model/finding.ts';
import { instanceSubject } from '../../model/finding.ts';
import type { FindingKind } from '../../model/finding-kind.ts';
import type { NodeName } from '../../model/inventory.ts';
import { suspectInstances } from '../../model/lookup.ts';
import { steadyReason } from '../reasons/text.ts';
import type { LogReader } from '../signals/log-errors.ts';
import type { Proposal } from '../steps/proposal.ts';

/** Names for the subjects of a finding, which are known only after equal detections have been merged. */
export type SubjectNames = {
  /** The nodes as a list: "node02, node03". */
  readonly nodes: string;
  /** The nodes inside a sentence: "node02 and node03", "all 4 nodes of rack-a". */
  readonly place: string;
  /** `place` at the start of a sentence. The names of nodes keep their case. */
  readonly subject: string;
  /** "etcd@node02 and 1 other". */
  readonly instances: string;
  /** For a symptom: the proven obstacle of its only cause, if that cause is in the same service. */
  readonly obstacle: string | undefined;
};

/** A fixed text, or one that names the subjects. */
export type Template = string | ((names: SubjectNames) => string);

/**
 * The fields that a detector may set itself. Each has a default, which `link/build-finding.ts` derives from the
 * subjects.
 */
type OptionalField =
  | 'variant'
  | 'verdict'
  | 'priority'
  | 'services'
  | 'where'
  | 'why'
  | 'reason'
  | 'detail'
  | 'impact'
  | 'overridesMatrix'
  | 'evidence'
  | 'log'
  | 'obstacle'
  | 'guess'
  | 'isUnexplained'
  | 'hasLoggedReason'
  | 'isHarmlessToOthers'
  | 'sinceMs'
  | 'predatesConsole'
  | 'changeInterval'
  | 'recurrence'
  | 'isRestartSeries';

/** One problem, as one detector sees it. See `Finding` for the fields that they share. */
export type Detection = Partial<Pick<Finding, OptionalField>> & {
  readonly subjects: readonly Subject[];
  /** The "chainfire" of "chainfire on node02". The default is the names of the subjects. */
  readonly subjectLabel?: string;
  /** Overrides the detector's `role` for this detection. Not for detectors of causes. */
  readonly role?: Exclude<FindingRole, 'cause'>;
  readonly summary?: Template;
  /** The manual step that would help. */
  readonly advice?: Template;
  /** The reason for that step, if `why` is not a good one. */
  readonly adviceReason?: string;
  /** When the fault began, in ms since the epoch, if the unit does not record that (a certificate's expiry). */
  readonly brokeAtMs?: number;
  /** For a cause: the instances whose failure it explains, whatever the state of their dependencies. */
  readonly covers?: readonly InstanceState[];
  /** For a cause: the instances whose failure it explains only if no dependency does. */
  readonly coversUnexplained?: readonly InstanceState[];
  /** For a network fault: the nodes whose outgoing connections it hinders. */
  readonly disconnects?: readonly NodeName[];
  /** For a cause: the fault may affect only this host, so an outage that has no other cause is doubtful. */
  readonly mayBeLocal?: boolean;
  /** For a recurring fault: the kind of cause that each episode has. */
  readonly episodeKind?: FindingKind;
  /** The title of the entry point that the detection is about. */
  readonly entryPoint?: string;
  /** For a symptom: the instances that should serve what fails. The graph looks for its causes from there. */
  readonly servedBy?: readonly InstanceState[];
};

/** A detection together with the detector that has reported it. */
export type Detected = Detection & { readonly detector: Detector };

/** Flags that tell other code how to treat a kind of finding. All are optional. */
type DetectorFlags = {
  /** The finding is concluded from several facts, and not reported by a node or a check. */
  readonly isInferred?: true;
  /** The facts fit several different faults, so the finding is only called a suspect. */
  readonly isAmbiguous?: true;
  /**
   * The fault may be only the effect of another one, and may then end by itself: a check that fails while a dependency
   * recovers, for example. Such a finding ranks as weaker evidence. Unrelated to systemd's transient units.
   */
  readonly isTransient?: true;
  /** The fault is a measured wait or limit, which holds up the callers of its subjects. */
  readonly delaysCallers?: true;
  /** The fault slows requests down, but makes none fail at once. */
  readonly onlyDelays?: true;
  /** The cause is only a log record, so the symptom that it explains keeps the headline. */
  readonly onlyQuotesLog?: true;
  /** The symptom is what users get, so its causes rank before all others. */
  readonly measuresUsers?: true;
  /** A unit or node is starting. That is not a fault, so incident reports omit it. */
  readonly isStarting?: true;
  /** The boot waits for a job that is not watched, so its end cannot be estimated. */
  readonly holdsUpBoot?: true;
  /** The next polls confirm or dismiss the finding, so no node is asked for details. */
  readonly isUnconfirmed?: true;
  /** The fault has ended, and only its effects are left. */
  readonly isRecovery?: true;
  /** The fault is intermittent and absent at the moment, so every present fault ranks before it. */
  readonly isBetweenEpisodes?: true;
  /** The fault concerns a replicated group as a whole, such as its leader election, and not one member. */
  readonly isGroupFault?: true;
  /** The fault keeps nodes or services from reaching each other. Restarting the affected units does not help. */
  readonly isNetworkFault?: true;
  /** Nothing is known about the instances that the cause explains: they may work. */
  readonly hidesInstances?: true;
  /** A line that the program's description names proves the fault, and says more than the errors around it. */
  readonly isKnownLine?: true;
  /** The finding says only that a service keeps logging errors. */
  readonly isLogErrors?: true;
  /** The first boot has failed, although all its units have succeeded. */
  readonly failsBoot?: true;
  /** The finding is about a scheduled job, which has a row of its own. */
  readonly isAboutJob?: true;
  /** Whole nodes do not answer, which is the strongest evidence for a cause. */
  readonly isLostNode?: true;
  /** The units of the cause are down, so the units that require them may need a start, too. */
  readonly hasUnitsDown?: true;
  /** Nothing is wrong with the units of the cause, except that nobody has started them. */
  readonly needsOnlyStart?: true;
  /** Somebody has probably caused the fault on purpose, so a report asks the node's journal who. */
  readonly isDeliberate?: true;
  /** A recent change is the likely reason, so its reversal is proposed before the cause's own steps. */
  readonly suggestsUndo?: true;
  /** The cause is an action on its subjects, so a rollout that has changed one of them stops at once. */
  readonly blamesAction?: true;
  /** Set for a fault that an earlier cause leaves behind. Incident reports list it under that cause with this text. */
  readonly aftermath?: string;
  /** The delay before a notification, ms, in place of the usual one. */
  readonly notifyAfterMs?: number;
};

/** The public description of a kind of finding, from which docs/diagnoses.md is generated. */
export type DetectorDescription = {
  /** Appears in `status --json` and in the labels of metrics. */
  readonly kind: FindingKind;
  readonly title: string;
  /** When the finding is reported, in one or two sentences. */
  readonly condition: string;
};

export type Detector = DetectorFlags &
  DetectorDescription & {
    /** The default is `cause`. */
    readonly role?: FindingRole;
    /** Runs in every evaluation, so it must be fast on a healthy cluster. `series` holds the recent faults. */
    readonly detect: (cluster: ClusterHealth, series: readonly FaultSeries[]) => readonly Detection[];
    /** The detections are only candidates: one counts if a failing instance or service is traced to it. */
    readonly isCandidate?: true;
    /** Each detection is about one instance, and equal ones are merged into one finding. */
    readonly isPerInstance?: true;
    /** Reads the log of one subject. That is expensive, so it is done only for detections that count. */
    readonly inspect?: LogReader;
    /** The steps that could repair a cause, in addition to its `advice`, in any order. */
    readonly steps?: (cause: Finding, cluster: Cluster) => readonly Proposal[];
    /**
     * Returns the step that starts one subject. If more units are down on its node, one step starts them all instead.
     */
    readonly start?: (cause: Finding, cluster: Cluster, subject: Subject) => Proposal | undefined;
  };

/** One way in which an instance can fail by itself. */
type InstanceRule = Omit<Detector, 'detect'> & {
  /** Tests whether the instance has this fault. A returned object means yes, and sets fields of the detection. */
  readonly matches: (
    instance: InstanceState,
    cluster: ClusterHealth,
  ) => Partial<Detection> | boolean | undefined;
};

/** Makes a detector from a rule. A match becomes a cause unless a dependency or an earlier detector explains it. */
export const instanceDetector = ({ matches, ...description }: InstanceRule): Detector => ({
  ...description,
  isCandidate: true,
  isPerInstance: true,
  detect: (cluster) =>
    suspectInstances(cluster).flatMap((instance) => {
      const match = matches(instance, cluster);
      if (!match) return [];
      return {
        subjects: [instanceSubject(instance)],
        coversUnexplained: [instance],
        reason: steadyReason(instance),
        ...(match !== true && match),
      };
    }),
});

/** Makes a detector for a problem that the cluster has at most once. */
export const singleDetector = (
  description: DetectorDescription,
  role: FindingRole,
  detect: (cluster: ClusterHealth) => Partial<Detection> | undefined | false,
): Detector => ({
  ...description,
  role,
  detect: (cluster) => {
    const detection = detect(cluster);
    return detection ? [{ subjects: [], ...detection }] : [];
  },
});
