/** Sorts by scores, highest first. A later score only breaks a tie of the earlier ones, and `true` counts as 1. */
export const sortByScores = <Item>(
  items: readonly Item[],
  scoresOf: (item: Item) => readonly (number | boolean)[],
): readonly Item[] =>
  items
    .map((item) => ({ item, scores: scoresOf(item).map(Number) }))
    .toSorted((a, b) => {
      const differences = b.scores.map((score, index) => score - (a.scores[index] ?? 0));
      return differences.find(Boolean) ?? 0;
    })
    .map(({ item }) => item);
