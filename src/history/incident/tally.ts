/** Adds up amounts by name, to find what most of them belong to. */
export const createTally = () => {
  const sums = new Map<string, number>();
  return {
    add: (id: string, amount: number): void => {
      sums.set(id, (sums.get(id) ?? 0) + amount);
    },
    most: (): string | undefined => [...sums].toSorted(([, one], [, other]) => other - one)[0]?.[0],
  };
};

export type Tally = ReturnType<typeof createTally>;

/** The tally of this name, which is a new one at first. */
export const tallyOf = (all: Map<string, Tally>, id: string): Tally => {
  const tally = all.get(id) ?? createTally();
  all.set(id, tally);
  return tally;
};
