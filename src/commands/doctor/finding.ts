/** The doctor's findings as data. The text and the JSON are made from them. */

/** `warning`: it works now, but something will fail. `skipped`: it cannot be checked because of another finding. */
export type FindingState = 'ok' | 'warning' | 'failed' | 'skipped';

export type Finding = {
  /** What was checked, in a word or two. */
  readonly check: string;
  readonly state: FindingState;
  readonly words: string;
  /** How long the check took. */
  readonly ms?: number;
  /** What to do about it: a command or a sentence. */
  readonly remedy?: string;
};

export type Section = {
  /** `here`, or a node's name. */
  readonly title: string;
  readonly findings: readonly Finding[];
};

export const ok = (check: string, words: string, ms?: number): Finding => ({ check, state: 'ok', words, ms });

const bad =
  (state: 'warning' | 'failed') =>
  (check: string, words: string, remedy: string, ms?: number): Finding => ({
    ...ok(check, words, ms),
    state,
    ...(remedy === '' ? {} : { remedy }),
  });

export const warning = bad('warning');
export const failed = bad('failed');

export const skipped = (check: string, words: string): Finding => ({ check, state: 'skipped', words });

/** The worst of all: failed, warning, or ok. */
export const worstOf = (sections: readonly Section[]): 'ok' | 'warning' | 'failed' => {
  const states = new Set(sections.flatMap(({ findings }) => findings.map(({ state }) => state)));
  if (states.has('failed')) return 'failed';
  return states.has('warning') ? 'warning' : 'ok';
};

export const countOf = (sections: readonly Section[], state: FindingState): number =>
  sections.reduce((sum, { findings }) => sum + findings.filter((one) => one.state === state).length, 0);
