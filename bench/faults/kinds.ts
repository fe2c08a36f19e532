/** The kinds of fault, and the words in which an operator would recognise each. `break.sh` has those of units. */

type Traits = {
  /** It is a command of the lab. */
  readonly isOfNode?: true;
  /** The unit may work again by itself, or after a restart. */
  readonly mayPass?: true;
  /** The users No impact is expected until somebody acts. Such a fault hits its unit on every node. */
  readonly isTrap?: true;
  /** The console need not name it. */
  readonly isNoFault?: true;
  /** A cause tells the kind with one of these, or with the name of the file that was changed. A symptom does not. */
  readonly cause?: RegExp;
  /** The same for a step by hand that leads to the repair. Absent where the console could have done it. */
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
  'full-folder': { cause: /is full|no space/iu, byHand: /free space/iu },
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
