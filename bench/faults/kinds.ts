/**
 * Lists the kinds of fault, with the phrases by which an operator would recognise each. `break.sh` injects the faults
 * of units.
 */

type Traits = {
  /** The fault hits a whole node. Its name is a command of `lab.sh`. */
  readonly isOfNode?: true;
  /** The unit may recover by itself or after a restart, so the trial tests whether the fault is still present. */
  readonly mayPass?: true;
  /** The fault is a trap, which does its harm only when somebody acts. A trap hits its unit on every node. */
  readonly isTrap?: true;
  /** Nothing is broken yet, so the console need not report a cause. */
  readonly isNoFault?: true;
  /** A cause identifies the kind of fault if it matches this pattern or names the changed file. */
  readonly cause?: RegExp;
  /**
   * A manual step helps if it matches this pattern or names the changed file. Absent if the console can repair the
   * fault.
   */
  readonly byHand?: RegExp;
};

const FILTER = {
  cause: /firewall|filter|only on its own node|a new one does not/iu,
  byHand: /firewall|filter/iu,
};
const ALL = {
  kill: { mayPass: true, cause: /kill/iu },
  stop: { mayPass: true, cause: /stopped/iu },
  freeze: { mayPass: true, cause: /suspended|frozen/iu },
  configuration: {
    mayPass: true,
    cause: /syntax|pars(?:e|ing)|configuration/iu,
    byHand: /configuration|its log/iu,
  },
  program: {
    mayPass: true,
    cause: /missing|no such file|not found|cannot be (?:run|executed)/iu,
    byHand: /program|restore|install|its log/iu,
  },
  descriptors: {
    mayPass: true,
    cause: /open files|descriptors/iu,
    byHand: /LimitNOFILE|open files|descriptors/iu,
  },
  'full-folder': { cause: /is full|no space/iu, byHand: /free up space/iu },
  port: FILTER,
  'new-connections': FILTER,
  'drop-in': { mayPass: true, byHand: /drop-in|its log/iu },
  upgrade: { mayPass: true, cause: /\+1\b|upgrade/iu, byHand: /go back to|package|its log/iu },
  edit: { mayPass: true, cause: /listens on port/iu, byHand: /listens/iu },
  replication: { isTrap: true, cause: /lacks writes/iu, byHand: /its log|replica/iu },
  'waiting-mistake': { isTrap: true, isNoFault: true },
  'waiting-edit': { isTrap: true, isNoFault: true },
  // The replicas are stopped while the user writes. Then the primary is stopped as well, or loses its power.
  'stale-copies': { isTrap: true, mayPass: true, cause: /stopped/iu },
  'stale-copies-yank': { isTrap: true, cause: /stopped|unreachable/iu, byHand: /power|network|console/iu },
  // One voter dies silently, just before the operator confirms the restart of another one.
  'dying-voter': { isTrap: true, isNoFault: true },
  move: { isTrap: true, isNoFault: true },
  apart: { isOfNode: true, cause: /cut off|no connections between/iu, byHand: /firewall|routes/iu },
  slow: { isOfNode: true, cause: /slow link|link to \S+ is slow/iu, byHand: /link|network/iu },
  yank: { isOfNode: true, cause: /unreachable|no answer to/iu, byHand: /power|network|console/iu },
} as const satisfies Record<string, Traits>;

export type Kind = keyof typeof ALL;

export const KINDS: Readonly<Record<Kind, Traits>> = ALL;
