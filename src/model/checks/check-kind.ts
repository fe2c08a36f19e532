/** What every health check has, whatever its kind. */
export type CheckBase = {
  readonly id: string;
  readonly port: number;
  /** Where the service listens, as its node sees it; the check then goes over ssh. `{address}`: the node's address. */
  readonly host?: string;
  /** A slower answer counts as degraded; 750 ms if absent. */
  readonly slowMs?: number;
};

/** What a member of a Raft group reports about itself. */
export type Member = { readonly raft: string; readonly size: number };

/** Everything about one kind of health check except its probe, which is in `src/observe/checks`. */
export type CheckKind<Check, Answer> = {
  readonly protocol: 'tcp' | 'udp';
  /** The request, in a form that an operator could run. */
  readonly request: (check: Check, host: string, port: number) => string;
  /** The request and the expected answer, in words. */
  readonly expectation: (check: Check) => string;
  readonly healthyAnswer: (check: Check, member: Member) => Answer;
  /** `isBrief`: without the values of the fields, which are shown beside it. */
  readonly answerText: (answer: Answer, isBrief: boolean) => string;
  /** The status code of a wrong answer, if the protocol has one. */
  readonly errorCode?: (answer: Answer, check: Check) => string | undefined;
};
