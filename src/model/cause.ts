/**
 * Why things fail: root causes, the chain of evidence from a symptom to its cause, and contradictions between facts.
 */

import type { ActionTarget } from './action.ts';
import { targetName, targetWord } from './actions/action-name.ts';
import type { InstanceId, NodeName } from './inventory.ts';
import type { Reason } from './reason.ts';
import type { ServiceName } from './topology.ts';

/** What can be at fault: an instance, a first-boot step, a node, or a service as a whole. */
export type Subject = ActionTarget | { readonly kind: 'service'; readonly service: ServiceName };

export const instanceSubject = (instance: {
  readonly service: ServiceName;
  readonly node: NodeName;
}): Extract<Subject, { readonly kind: 'instance' }> => ({
  kind: 'instance',
  service: instance.service,
  node: instance.node,
});

export const stepSubject = (step: { readonly name: string }, node: NodeName): ActionTarget => ({
  kind: 'step',
  step: step.name,
  node,
});

export const nodeSubject = (node: NodeName): ActionTarget => ({ kind: 'node', node });

/** "iam@node02", "flaredb-cluster-join@node02", "node02", "iam". To show and to look up by, never to take apart. */
export const subjectName = (subject: Subject): string =>
  subject.kind === 'service' ? subject.service : targetName(subject);

/** Its name without the node that it is on. */
export const subjectWord = (subject: Subject): string =>
  subject.kind === 'service' ? subject.service : targetWord(subject);

/** Undefined for a service as a whole. */
export const subjectNode = (subject: Subject): NodeName | undefined =>
  subject.kind === 'service' ? undefined : subject.node;

export const isSameSubject = (one: Subject, other: Subject): boolean =>
  one.kind === other.kind &&
  subjectNode(one) === subjectNode(other) &&
  subjectWord(one) === subjectWord(other);

export const hasSubject = ({ subjects }: Pick<RootCause, 'subjects'>, subject: Subject): boolean =>
  subjects.some((one) => isSameSubject(one, subject));

/** Between two episodes of a fault, something is still the subject of its cause. */
export const hasRecurringCause = (
  { causes }: { readonly causes: readonly RootCause[] },
  subject: Subject,
): boolean => causes.some((cause) => cause.rhythm !== undefined && hasSubject(cause, subject));

/**
 * What a statement rests on.
 * - `seen`: an answer, a state or a line.
 * - `inferred`: it follows from what was seen.
 * - `guessed`: it is near in time, usual for such software, or a pattern in a log.
 */
export type Grade = 'seen' | 'inferred' | 'guessed';

/** A guess is no string, so the compiler keeps it out of headlines, steps and notifications. Only clues show it. */
export type Guess = { readonly maybe: string };

export type CauseId = string;

export const causeId = ({ kind, subjects: [first] }: Pick<RootCause, 'kind' | 'subjects'>): CauseId =>
  `${kind}:${first ? subjectName(first) : ''}`;

/** Something changed between the last good poll and the first bad one; times by our clock, ms. */
export type ChangeInterval = { readonly fromMs: number; readonly toMs: number };

/** How often it has happened, and when the first and the newest episode began. The first may not be known. */
export type Recurrence = { readonly count: number; readonly firstMs?: number; readonly lastMs: number };

/** A tag that all nodes of a cause share. */
export type SharedTag = {
  readonly tag: string;
  /** Every node with this tag is affected. */
  readonly all: boolean;
  /** All of the nodes changed within this time, ms. */
  readonly withinMs: number;
};

export type RootCause<Details = object | undefined> = {
  /** Stays the same as long as the first subject does. */
  readonly id: CauseId;
  /** The kind of its rule, in `diagnose/causes/`. */
  readonly kind: string;
  /** The effect on the cluster. `down`: a service serves nobody because of it. `unknown`: there is no data to tell. */
  readonly verdict: 'down' | 'degraded' | 'late' | 'starting' | 'unknown';
  readonly subjects: readonly Subject[];
  /** The nodes of the subjects, in the inventory's order; empty if the place does not matter. */
  readonly nodes: readonly NodeName[];
  /** The services that the subjects are instances of, in the topology's order. */
  readonly services: readonly ServiceName[];
  /** "chainfire on node02, node03". */
  readonly where: string;
  /** Without values that change at every poll; undefined if nothing more is known. `causeText` turns it into text. */
  readonly reason: Reason | undefined;
  /** The new line of the subjects' logs that tells most; absent if there is none, or if they logged different ones. */
  readonly log?: string;
  /** What that error is proved to mean: "its user does not exist there". */
  readonly obstacle?: string;
  /** What that error may mean, and what would help then. */
  readonly guess?: Guess;
  /** When its verdict began. */
  readonly sinceMs: number;
  /** The fault began before the console started. `sinceMs` comes from systemd or the certificate. */
  readonly isOlder?: true;
  /** When the first of its subjects changed. */
  readonly changed: ChangeInterval;
  readonly shared?: SharedTag;
  /** Set for a recurring fault. The cause keeps its id between the episodes. */
  readonly rhythm?: Recurrence;
  /** What recurs are orderly restarts or boots, of which a rollout adds one itself. */
  readonly isRestartSeries?: true;
  /** The services of the cause lacked this service until a moment ago, and still recover. */
  readonly after?: ServiceName;
  /** Maintenance covers all of it: it ranks last, has no steps and pages nobody. */
  readonly inMaintenance?: true;
  /** What only causes of its kind have. */
  readonly details: Details;
  /** Instances that have a problem because of this cause, and are not subjects themselves. */
  readonly explains: readonly InstanceId[];
};

type ContradictionKind =
  | 'child-without-parent'
  | 'two-leaders'
  | 'sizes'
  | 'active-but-silent'
  | 'answers-but-stopped'
  | 'identity'
  | 'shared-certificate';

/** Two facts that contradict each other. Not a failure by itself. */
export type Contradiction = {
  readonly id: string;
  readonly kind: ContradictionKind;
  /** A sentence without a full stop. */
  readonly words: string;
  readonly instances: readonly InstanceId[];
};

/** One link of a chain of evidence: "iam@node02 · database disconnected". */
export type Evidence = {
  /** `cause`: all subjects of a cause together. */
  readonly subject: Subject | { readonly kind: 'cause'; readonly where: string };
  readonly words: string;
  /** Set on the link where the chain ends. */
  readonly cause?: CauseId;
};

/** A service that was seen to work for so long beside a fault does not fail because of it. */
export const UNRELATED_MS = 300_000;
