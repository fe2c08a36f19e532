/** Hands out the width of a row to its columns, in the order of their importance. */

/**
 * Creates a budget of `columns` terminal columns. After the first request that does not fit, nothing more is granted.
 * Otherwise a narrow column could use the rest, and would disappear again as soon as the wide one fits.
 */
export const createWidthBudget = (columns: number) => {
  let free = Math.max(0, columns);
  return {
    /** Returns whether a column of this width fits. */
    take: (wanted: number): boolean => {
      const fits = wanted <= free;
      free = fits ? free - wanted : 0;
      return fits;
    },
    /** Widens `count` equal columns from `current` towards `wanted`, and returns their new width. */
    grow: (current: number, wanted: number, count = 1): number => {
      const granted = Math.max(current, Math.min(wanted, current + Math.floor(free / count)));
      free = granted < wanted ? 0 : free - (granted - current) * count;
      return granted;
    },
  };
};
