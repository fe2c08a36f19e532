/** Lays out plain text: breaks it into lines, and aligns columns. */

/** Breaks a text at spaces into lines of at most `width` characters. Longer words stay whole, so they can be copied. */
export const wrapWords = (text: string, width: number): string[] => {
  const lines = [''];
  for (const word of text.split(' ')) {
    const line = lines.at(-1) ?? '';
    if (line !== '' && line.length + word.length >= width) lines.push(word);
    else lines[lines.length - 1] = line === '' ? word : `${line} ${word}`;
  }
  return lines;
};

/** Names and their texts side by side, indented by two, in at most 80 columns. */
export const twoColumns = (rows: readonly (readonly [string, string])[]): string[] => {
  const nameWidth = Math.max(0, ...rows.map(([name]) => name.length));
  return rows.flatMap(([name, text]) =>
    wrapWords(text, 76 - nameWidth).map(
      (line, index) => `  ${(index === 0 ? name : '').padEnd(nameWidth + 2)}${line}`,
    ),
  );
};

export const alignColumns = (rows: readonly (readonly string[])[], separator = '  '): readonly string[] => {
  const widths =
    rows[0]?.map((_, index) =>
      rows.reduce((maxWidth, row) => Math.max(maxWidth, row[index]?.length ?? 0), 0),
    ) ?? [];
  return rows.map((row) =>
    row
      .map((cell, index) => cell.padEnd(widths[index] ?? 0))
      .join(separator)
      .trimEnd(),
  );
};
