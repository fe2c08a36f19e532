/**
 * Answers the question "does this instance work?". An instance has one condition for each aspect in which something was
 * found. Each aspect has one assessor, and nothing changes its result. The verdict on the screen, and the answers for
 * the guard, the impact and the verification of actions, are queries over these conditions. Pure.
 */

import type { Verdict } from './cluster-schema.ts';
import type { Reason } from './reason.ts';

/** What one aspect says about an instance. A condition with the verdict `ok` is only a remark. */
export type Condition = {
  readonly verdict: Verdict;
  readonly reason: Reason | undefined;
  /** A failing dependency, or another aspect, may be the cause of this failure. */
  readonly mayBeSymptom?: boolean;
  /** The instance is starting and has time left, so a dependency that is also starting does not block it. */
  readonly hasTimeToStart?: boolean;
  /** This fault could make the instance's checks or its unit fail. */
  readonly mayExplain?: boolean;
};

/** Decides what is shown, given the result of the earlier aspects and the condition of the next one. */
type Precedence = (earlier: Condition, next: Condition) => Condition;

const isFailing = ({ verdict }: Condition): boolean => verdict === 'degraded' || verdict === 'down';

/** The condition says what the earlier ones mean, as when a stopped instance is a standby. */
const interprets: Precedence = (_, next) => next;

/** The condition is shown if the instance is otherwise healthy. */
const adds: Precedence = (earlier, next) => (earlier.verdict === 'ok' ? next : earlier);

/** The condition adds a fault, and is also the better reason for a failure that may be its symptom. */
const explains: Precedence = (earlier, next) => {
  if (earlier.verdict === 'ok') return next.verdict === 'ok' ? earlier : next;
  return isFailing(earlier) && earlier.mayBeSymptom && next.mayExplain
    ? { ...earlier, reason: next.reason }
    : earlier;
};

/** The condition adds a fault, and is the better reason for any failure. */
const outweighs: Precedence = (earlier, next) =>
  isFailing(earlier) ? { ...next, verdict: earlier.verdict } : adds(earlier, next);

/** The aspects in the order in which they are combined, each with the rule by which it takes precedence. */
const PRECEDENCE = {
  /** The health checks, and systemd's state of the unit. Every instance has this condition. */
  checks: interprets,
  /** A boot step that the service needs has failed, or still runs. */
  bootStep: interprets,
  /** The last run of a timer's job has failed, although systemd no longer says so. */
  lastRun: adds,
  /** A fault inside the running unit: in its process titles, its programs or its containers. */
  programs: explains,
  /** The disk with the service's data is full or read-only. */
  disk: explains,
  /** Other nodes get no answer when they connect. */
  peers: outweighs,
  /** The main process is gone, suspended, or out of file descriptors. */
  process: interprets,
  /** The node does not answer, so nothing is known. */
  reachability: interprets,
  /** The last good answers are too old. */
  age: adds,
  /** Some of the service's several units are down. */
  units: outweighs,
  /** The checks fail because of a fault on the host that runs plasmatop. */
  localFault: interprets,
  /** The instance waits for the boot of its node or of the cluster. */
  boot: interprets,
  /** A replica lacks writes of its leader. */
  replication: adds,
  /** The instance is a standby, was retired, or runs on too many nodes. */
  placement: interprets,
  /** A dependency fails. */
  dependency: interprets,
  /** The replicas follow each other in a loop. */
  primary: adds,
  /** The member contradicts the others of its group. */
  group: adds,
  /** The next start would fail. */
  nextStart: adds,
  /** A finding shows that the instance fails at its work, such as failing requests. */
  work: adds,
  /** The topology says that the instance lacks something while a dependency is lost. This was not observed. */
  needs: adds,
  /** A finding warns about the instance, which is not known to fail. */
  warning: adds,
} satisfies Record<string, Precedence>;

export type Aspect = keyof typeof PRECEDENCE;

export type Conditions = { readonly checks: Condition } & {
  readonly [Name in Aspect]?: Condition | undefined;
};

type Assessed = { readonly conditions: Conditions };

/** Returns the query that combines the conditions of all aspects but these. */
const combinedWithout = (...omitted: readonly Aspect[]) => {
  const aspects = (Object.keys(PRECEDENCE) as Aspect[]).filter((aspect) => !omitted.includes(aspect));
  return ({ conditions }: Assessed): Condition => {
    let combined = conditions.checks;
    for (const aspect of aspects) {
      const condition = conditions[aspect];
      if (condition !== undefined) combined = PRECEDENCE[aspect](combined, condition);
    }
    return combined;
  };
};

/** The verdict and the reason that the screen and `status` show. */
export const shownCondition = combinedWithout();

/** What was observed on the instance, as opposed to what follows from the topology. Events report only this. */
export const observedCondition = combinedWithout('needs');

/** How well the instance serves its callers. Each side of a split goes on doing that, and so does one with a warning. */
export const servingCondition = combinedWithout('group', 'needs', 'warning');

/** What the instance's checks, unit and node show, whatever its group and the findings say. An action answers for this. */
export const ownCondition = combinedWithout('group', 'work', 'needs', 'warning');

/** Whether the instance takes part in its group. A member with a full disk or a failing worker still does. */
export const votingCondition = combinedWithout('programs', 'disk', 'peers', 'work', 'needs', 'warning');

export const serves = (instance: Assessed): boolean => servingCondition(instance).verdict === 'ok';

/** The instance has at most a warning. */
export const hasNoFault = (instance: Assessed): boolean => serves(instance) && !instance.conditions.group;

/** The instance passes its checks, and agrees with its group. That does not make it healthy: its requests may fail. */
export const passesChecks = (instance: Assessed): boolean =>
  ownCondition(instance).verdict === 'ok' && !instance.conditions.group;
