/** Chooses what the impact view leaves out, so that it need not scroll. */

/** The rows of the whole table, of the folded one, of the notes, of the answer with the path; and the number of stages. */
type Heights = Readonly<Record<'table' | 'folded' | 'notes' | 'path' | 'stages', number>>;

type Layout = {
  /** Capabilities that need no explanation share a paragraph. */
  readonly isFolded: boolean;
  /** The hops of the path have labels. */
  readonly isSpacious: boolean;
  /** How many notes follow the answer. */
  readonly notes: number;
  /** Blank rows below the table. */
  readonly gap: number;
};

/** The least important parts go first. If nothing fits in `rows`, the view scrolls, and keeps its notes. */
export const impactLayout = (rows: number, heights: Heights): Layout => {
  const whole: Layout = { isFolded: false, isSpacious: false, notes: heights.notes, gap: 1 };
  const folded: Layout = { ...whole, isFolded: true };
  const height = ({ isFolded, isSpacious, notes, gap }: Layout): number =>
    (isFolded ? heights.folded : heights.table) +
    gap +
    notes +
    heights.path +
    (isSpacious ? heights.stages + 2 : 0);
  const choices = [
    { ...whole, isSpacious: true },
    whole,
    folded,
    { ...folded, notes: 1 },
    { ...folded, notes: 0 },
    { ...folded, notes: 0, gap: 0 },
  ];
  return choices.find((layout) => height(layout) <= rows) ?? folded;
};
