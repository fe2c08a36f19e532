/** Draws a screen as an SVG: text stays text, colours stay colours. Pure. */

const CELL = { width: 8.4, height: 18, font: 14, baseline: 13 } as const;
const MARGIN = 14;
export const BACKGROUND = '#14161b';
export const FOREGROUND = '#d6d8de';

/** Text of one style. */
export type TextRun = {
  readonly text: string;
  /** How many columns of the screen it takes. */
  readonly columns: number;
  /** `#rrggbb` */
  readonly fill: string;
  readonly background?: string;
  readonly isBold?: boolean;
};

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' };

/** The text as it has to be written in HTML and SVG, also within the quotes of an attribute. */
export const escapeMarkup = (text: string): string =>
  text.replace(/[&<>"]/gu, (character) => ENTITIES[character] ?? '');

/** Draws one run of text and its background. `textLength` keeps the columns aligned in any font. */
const runSvg = (
  { text, columns, fill, background: back, isBold }: TextRun,
  column: number,
  y: number,
): string => {
  const xOf = (cells: number): string => (MARGIN + cells * CELL.width).toFixed(1);
  const lengthOf = (cells: number): string => (cells * CELL.width).toFixed(1);
  const background =
    back === undefined
      ? ''
      : `<rect x="${xOf(column)}" y="${y}" width="${lengthOf(columns)}" height="${CELL.height}" fill="${back}"/>`;
  const trimmed = text.trim();
  if (trimmed === '') return background;
  const leadingBlanks = text.length - text.trimStart().length;
  const blanks = text.length - trimmed.length;
  const style = [
    ...(fill === FOREGROUND ? [] : [` fill="${fill}"`]),
    ...(isBold === true ? [' font-weight="700"'] : []),
    // Browsers do not pass this down from a group.
    ...(trimmed.includes('  ') ? [' xml:space="preserve"'] : []),
  ].join('');
  return `${background}<text x="${xOf(column + leadingBlanks)}" y="${y + CELL.baseline}" textLength="${lengthOf(columns - blanks)}"${style}>${escapeMarkup(trimmed)}</text>`;
};

const lineSvg = (line: readonly TextRun[], row: number): string => {
  let column = 0;
  return line
    .map((run) => {
      const svg = runSvg(run, column, MARGIN + row * CELL.height);
      column += run.columns;
      return svg;
    })
    .join('');
};

/** Returns an SVG document, which can also be embedded in HTML. It is `aria-hidden`, so screen readers skip it. */
export const toSvg = (lines: readonly (readonly TextRun[])[]): string => {
  const columns = Math.max(...lines.map((line) => line.reduce((sum, run) => sum + run.columns, 0)));
  const width = Math.round(columns * CELL.width + 2 * MARGIN);
  const height = lines.length * CELL.height + 2 * MARGIN;
  const rows = lines.map(lineSvg).filter((row) => row !== '');
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" aria-hidden="true">`,
    `<rect width="100%" height="100%" rx="8" fill="${BACKGROUND}"/>`,
    `<g font-family="ui-monospace, 'DejaVu Sans Mono', Menlo, Consolas, monospace" font-size="${CELL.font}" fill="${FOREGROUND}">`,
    ...rows,
    '</g>',
    '</svg>',
    '',
  ].join('\n');
};
