/** Detects regular expressions that can take more than linear time on a crafted input. */
import { type AST, RegExpParser, visitRegExpAST } from '@eslint-community/regexpp';
import { Chars, getConsumedChars, type ReadonlyFlags, toCache } from 'regexp-ast-analysis';
import { analyse } from 'scslre';

type CharSet = ReturnType<typeof Chars.all>;

/**
 * The state of a backward walk through the pattern, starting at a loop (an unbounded quantifier) that matches `chars`.
 * `between` has the characters of the elements that the walk has passed.
 */
type Walk = { readonly chars: CharSet; readonly between: readonly CharSet[]; readonly flags: ReadonlyFlags };

const charsOf = (node: AST.Element | AST.Alternative, flags: ReadonlyFlags): CharSet =>
  getConsumedChars(node, flags).chars;

const isLoop = (node: AST.Node): node is AST.Quantifier =>
  node.type === 'Quantifier' && node.max === Number.POSITIVE_INFINITY;

/** Whether the assertion can hold within a text that consists of the loop's characters. */
const isPassable = (node: AST.Assertion, { chars, between, flags }: Walk): boolean => {
  if (node.kind === 'start') return flags.multiline === true && chars.has(0x0a);
  if (node.kind === 'word') return node.negate || !chars.isSubsetOf(Chars.word(flags));
  if (node.kind !== 'lookbehind' || !node.negate || between.length > 0) return true;
  return !node.alternatives.some((one) => chars.isSubsetOf(charsOf(one, flags)));
};

/**
 * Whether a text of the loop's characters can match `elements`, read backwards, as far as an earlier loop. If the walk
 * reaches the first element without finding one, `rest` continues it in the enclosing group.
 */
const isReachable = (
  elements: readonly AST.Element[],
  walk: Walk,
  rest: (walk: Walk) => boolean,
): boolean => {
  const last = elements.at(-1);
  if (last === undefined) return rest(walk);
  const next = (further: Walk): boolean => isReachable(elements.slice(0, -1), further, rest);
  if (last.type === 'Assertion') return isPassable(last, walk) && next(walk);
  if (last.type === 'Group' || last.type === 'CapturingGroup')
    return last.alternatives.some((one) => isReachable(one.elements, walk, next));
  const common = charsOf(last, walk.flags).intersect(walk.chars);
  if (last.type !== 'Quantifier')
    return !common.isEmpty && next({ ...walk, between: [...walk.between, common] });
  if (
    isLoop(last) &&
    isPlain(last) &&
    !common.isEmpty &&
    walk.between.every((set) => !set.isDisjointWith(common))
  )
    return true;
  return (last.min === 0 && next(walk)) || isReachable([last.element], walk, next);
};

/** Whether the quantifier repeats a single character, as opposed to a group. */
const isPlain = ({ element }: AST.Quantifier): boolean => element.type.startsWith('Character');

/**
 * Whether the loop can be retried at many positions of one text. The search for a match counts as a loop in front of
 * the pattern, unless the pattern is sticky.
 */
const isReentered = (node: AST.Element, walk: Walk): boolean => {
  const { parent } = node;
  if (parent.type === 'Quantifier') return isReentered(parent, walk);
  if (parent.type !== 'Alternative') return false;
  const outer = parent.parent;
  return isReachable(parent.elements.slice(0, parent.elements.indexOf(node)), walk, (further) =>
    outer.type === 'Pattern' ? walk.flags.sticky !== true : isReentered(outer, further),
  );
};

/** Whether the match can still fail after the loop has run to its end. */
const canFail = (node: AST.Element, chars: CharSet, flags: ReadonlyFlags): boolean => {
  const { parent } = node;
  if (parent.type === 'Quantifier') return canFail(parent, chars, flags);
  if (parent.type !== 'Alternative') return true;
  const rest = chars.negate();
  const isAtEnd = rest.isEmpty || (flags.multiline === true && rest.isSubsetOf(Chars.lineTerminator(flags)));
  const alwaysMatches = (one: AST.Element): boolean =>
    one.type === 'Quantifier' ? one.min === 0 : one.type === 'Assertion' && one.kind === 'end' && isAtEnd;
  if (!parent.elements.slice(parent.elements.indexOf(node) + 1).every(alwaysMatches)) return true;
  const outer = parent.parent;
  return outer.type !== 'Pattern' && (outer.type === 'Assertion' || canFail(outer, chars, flags));
};

/**
 * Returns the source of a loop that backtracks excessively, such as `.*`; undefined if there is none. scslre finds the
 * loops that one repeated character makes slow. `isReentered` adds those that need a repeated word, as in `/sudo.*not
 * found/`. Throws if the pattern is invalid.
 */
export const slowLoop = (source: string, flagText: string): string | undefined => {
  if (!/[*+]|,\}/u.test(source)) return undefined;
  const parsed = new RegExpParser().parseLiteral(String(new RegExp(source, flagText)));
  const [report] = analyse(parsed).reports;
  if (report !== undefined) return (report.type === 'Trade' ? report.endQuant : report.quant).raw;
  const flags = toCache(parsed.flags);
  let loopSource: string | undefined;
  visitRegExpAST(parsed.pattern, {
    onQuantifierEnter: (loop) => {
      if (!isLoop(loop) || !isPlain(loop)) return;
      const chars = charsOf(loop, flags);
      if (canFail(loop, chars, flags) && isReentered(loop, { chars, between: [], flags }))
        loopSource ??= loop.raw;
    },
  });
  return loopSource;
};
