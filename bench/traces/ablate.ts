/** Switches each detector and link rule off in turn, and looks for a trace whose score then gets worse. */

import { DETECTORS } from '../../src/diagnose/detectors/list.ts';
import { RULE_TABLES } from '../../src/diagnose/link/rules.ts';
import { plural } from '../../src/model/text/phrases.ts';
import type { Trace } from './format.ts';
import { regressionsOf } from './report.ts';
import { type Score, scoreOf, secondsOf } from './score.ts';

type Find = (...args: unknown[]) => readonly unknown[];

/** A detector or a rule, whose function is `holder[key]`. */
type Part = { readonly name: string; readonly holder: object; readonly key: string | number };

const PARTS: readonly Part[] = [
  ...DETECTORS.filter(({ isRecovery }) => !isRecovery).map((holder) => ({
    name: `detector ${holder.kind}`,
    holder,
    key: 'detect',
  })),
  ...Object.entries(RULE_TABLES).flatMap(([effect, table]) =>
    table.map((holder, at) => ({
      name: `${effect} rule ${at + 1} (${holder[1].name || holder[0]})`,
      holder,
      key: 1,
    })),
  ),
];

/** Scores the trace with the functions of these parts replaced, and then restores them. */
const scoreWith = (
  trace: Trace,
  parts: readonly Part[],
  replace: (find: Find, part: Part) => Find,
): Score => {
  const originals = parts.map((part) => ({ part, find: Reflect.get(part.holder, part.key) as Find }));
  for (const { part, find } of originals) Reflect.set(part.holder, part.key, replace(find, part));
  try {
    return scoreOf(secondsOf(trace), trace.timeline);
  } finally {
    for (const { part, find } of originals) Reflect.set(part.holder, part.key, find);
  }
};

/** The ordinary score, and the parts that have found anything. No other part can matter to this trace. */
const observe = (trace: Trace) => {
  const activeParts = new Set<Part>();
  const score = scoreWith(trace, PARTS, (find, part) => (...args) => {
    const results = find(...args);
    if (results.length > 0) activeParts.add(part);
    return results;
  });
  return { score, activeParts };
};

/** Yields one line for each part: first for those that a trace needs, as they are found, and then for all others. */
export function* ablate(names: readonly string[], read: (name: string) => Trace): Generator<string> {
  /** For each part that no trace has needed so far, the number of traces in which it was active. */
  const undecided = new Map(PARTS.map((part) => [part, 0]));
  for (const name of names) {
    const trace = read(name);
    const ordinary = observe(trace);
    for (const [part, count] of [...undecided].filter(([one]) => ordinary.activeParts.has(one))) {
      const score = scoreWith(trace, [part], () => () => []);
      const [regression] = regressionsOf({ name, score }, ordinary.score);
      undecided.set(part, count + 1);
      if (regression === undefined) continue;
      undecided.delete(part);
      yield `${part.name} is needed by ${regression}`;
    }
  }
  for (const [{ name }, count] of undecided)
    yield count === 0
      ? `${name} is active in no trace.`
      : `${name} is active in ${plural(count, 'trace')}, but needed by none.`;
}
