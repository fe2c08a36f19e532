/** Computes medians and percentiles, and formats results as a table. */

/** The value below which `share` (0 to 1) of the sorted samples lie. */
export const percentile = (samples: readonly number[], share: number): number => {
  const sorted = [...samples].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
};

export const median = (samples: readonly number[]): number => percentile(samples, 0.5);

export const mean = (samples: readonly number[]): number =>
  samples.reduce((all, one) => all + one, 0) / samples.length;

export type Row = { readonly what: string; readonly value: string };

/**
 * One measurement. `values` has the value of this checkout and that of any baseline, and `references` has the values of
 * other programs by name.
 */
export type Figure = {
  readonly values: readonly number[];
  readonly references?: Readonly<Record<string, number>>;
  readonly note?: string;
};

export const tableLine = (cells: readonly string[], isHead = false): string =>
  `| ${cells.join(' | ')} |${isHead ? `\n|${'---|'.repeat(cells.length)}` : ''}`;

/** A Markdown table of two columns. */
export const table = (title: string, rows: readonly Row[]): string =>
  [
    `### ${title}`,
    '',
    tableLine(['what', 'value'], true),
    ...rows.map(({ what, value }) => tableLine([what, value])),
    '',
  ].join('\n');

/** Combines the measurements of the minimal program and of each build, which are all in the same order. */
export const compareWithMinimal = (
  minimal: readonly number[],
  builds: readonly (readonly number[])[],
): readonly Figure[] =>
  minimal.map((value, at) => ({
    values: builds.map((all) => all[at] ?? Number.NaN),
    references: { 'minimal program': value },
  }));
