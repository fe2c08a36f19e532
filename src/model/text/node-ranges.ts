/** Writes the names of many nodes in few columns, in the notation of Slurm and pdsh. */

/** A name around its last number. */
const NUMBERED = /^(?<before>.*?)(?<digits>\d{1,15})(?<after>\D*)$/u;

/** "062-065,118". A range never joins numbers whose leading zeros it would not give back. */
const rangesText = (numbers: readonly string[]): string => {
  const runs: { readonly first: string; last: string }[] = [];
  for (const digits of numbers.toSorted((one, other) => Number(one) - Number(other))) {
    const run = runs.at(-1);
    if (run && digits === String(Number(run.last) + 1).padStart(run.first.length, '0')) run.last = digits;
    else runs.push({ first: digits, last: digits });
  }
  return runs.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(',');
};

/** "node[062-065,118], db1": names that differ only in their last number are joined. Empty without names. */
export const nodeRanges = (names: readonly string[]): string => {
  const parts = [...new Set(names)].map((name) => {
    const { before = name, digits = '', after = '' } = NUMBERED.exec(name)?.groups ?? {};
    return { name, before, digits, after };
  });
  const families = Map.groupBy(parts, ({ before, digits, after }) => `${before}\n${digits === ''}\n${after}`);
  return [...families.values()]
    .map(([first, ...others]) =>
      first === undefined || others.length === 0
        ? first?.name
        : `${first.before}[${rangesText([first, ...others].map(({ digits }) => digits))}]${first.after}`,
    )
    .join(', ');
};
