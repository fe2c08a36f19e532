/** Defines the results of the doctor's checks, from which both the text and the JSON output are made. */

/** `warning`: it works now, but something will fail. `skipped`: it cannot be checked because another check failed. */
export type CheckState = 'ok' | 'warning' | 'failed' | 'skipped';

export type CheckResult = {
  readonly check: string;
  readonly state: CheckState;
  readonly message: string;
  readonly ms?: number;
  /** A command or a sentence that says how to fix the problem. */
  readonly remedy?: string;
};

export type Section = {
  /** `here` for the local host, or a node's name. */
  readonly title: string;
  readonly findings: readonly CheckResult[];
};

export const ok = (check: string, message: string, ms?: number): CheckResult => ({
  check,
  state: 'ok',
  message,
  ms,
});

const problemWithState =
  (state: 'warning' | 'failed') =>
  (check: string, message: string, remedy: string, ms?: number): CheckResult => ({
    ...ok(check, message, ms),
    state,
    ...(remedy === '' ? {} : { remedy }),
  });

export const warning = problemWithState('warning');
export const failed = problemWithState('failed');

export const skipped = (check: string, message: string): CheckResult => ({
  check,
  state: 'skipped',
  message,
});

export const worstOf = (sections: readonly Section[]): 'ok' | 'warning' | 'failed' => {
  if (countOf(sections, 'failed') > 0) return 'failed';
  return countOf(sections, 'warning') > 0 ? 'warning' : 'ok';
};

export const countOf = (sections: readonly Section[], state: CheckState): number =>
  sections.reduce((sum, { findings }) => sum + findings.filter((one) => one.state === state).length, 0);
