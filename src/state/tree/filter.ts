/** Parses the filter text: every word must occur in the text; `@word` also matches a tag of the node. */

/** `tags`: the tags of the nodes that the text is about. */
export type Filter = (text: string, tags?: readonly string[]) => boolean;

/** Returns a case-insensitive matcher, for which a prefix of a tag is enough; undefined if `typed` is blank. */
export const filterOf = (typed: string): Filter | undefined => {
  const terms = typed
    .toLowerCase()
    .split(/\s+/u)
    .filter((term) => term !== '');
  if (terms.length === 0) return undefined;
  return (text, tags = []) => {
    const lowerText = text.toLowerCase();
    return terms.every(
      (term) =>
        lowerText.includes(term) ||
        (term.startsWith('@') && tags.some((tag) => tag.toLowerCase().startsWith(term.slice(1)))),
    );
  };
};
