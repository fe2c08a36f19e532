/** Defines a document as a list of blocks with plain text, and writes it as Markdown or as HTML. */
import { PALETTES } from '../../hooks/screen/palettes.ts';
import { BACKGROUND, escapeMarkup, FOREGROUND, type TextRun, toSvg } from '../svg.ts';

type Lines = readonly (readonly TextRun[])[];

/** A picture made of coloured characters, such as a screen of the console. */
export type Screen = {
  readonly lines: Lines;
  /** The same picture in the width of a phone. */
  readonly narrow: Lines;
  /** A description for screen readers. */
  readonly spoken: readonly string[];
};

/** The width of a picture in columns, for a page and for a phone. */
export const PAGE_PICTURE_COLUMNS = 100;
export const PHONE_PICTURE_COLUMNS = 40;

const { 'colour-blind': dark, light } = PALETTES;

/** Ends each line with a full stop, so that a screen reader pauses there. */
const withPauses = (lines: readonly string[]): string =>
  lines.map((line) => (/[.?!]$/u.test(line) ? line : `${line}.`)).join(' ');

/** Returns a picture as a wide and a narrow SVG, of which the style sheet shows the one that suits the page. */
const screenHtml = ({ lines, narrow, spoken }: Screen): string =>
  `<div role="img" aria-label="${escapeMarkup(withPauses(spoken))}"><div class="broad">${toSvg(lines)}</div><div class="narrow">${toSvg(narrow)}</div></div>`;

/** Each colour of a picture with its replacement for printing, because a dark background takes a lot of ink. */
const PRINT_COLORS: readonly (readonly [string | undefined, string | undefined])[] = [
  [BACKGROUND, '#fff'],
  [FOREGROUND, '#000'],
  [dark.muted?.[0], light.muted?.[0]],
  ...(['ok', 'degraded', 'starting', 'late', 'down'] as const).map(
    (hue) => [dark.hues[hue][0], light.hues[hue][0]] as const,
  ),
];

const PRINT_STYLE = `svg{border:1px solid #999}${PRINT_COLORS.map(([screen, paper]) => `svg [fill="${screen}"]{fill:${paper}}`).join('')}`;

export type Block =
  | { readonly kind: 'heading'; readonly level: 1 | 2 | 3; readonly text: string }
  | { readonly kind: 'text'; readonly text: string }
  | {
      readonly kind: 'table';
      readonly head: readonly string[];
      readonly rows: readonly (readonly string[])[];
    }
  | { readonly kind: 'screen'; readonly title: string; readonly screen: Screen };

/** Formats a time, in ms since the epoch, in the same way throughout a document. */
export type TimeFormatter = (atMs: number) => string;

export const heading = (level: 1 | 2 | 3, text: string): Block => ({ kind: 'heading', level, text });
export const paragraph = (text: string): Block => ({ kind: 'text', text });

/** Returns a table block, or no block if there are no rows. */
export const table = (head: readonly string[], rows: readonly (readonly string[])[]): readonly Block[] =>
  rows.length === 0 ? [] : [{ kind: 'table', head, rows }];

/** Returns a picture as a Markdown code block. It is indented, because text from a node could close a fence. */
const indentedCodeBlock = (lines: Screen['lines']): string =>
  lines
    .map((line) => `    ${line.map(({ text }) => text).join('')}`.trimEnd())
    .join('\n')
    .trimEnd();

/** Escapes all markup, because names and log lines come from the nodes. */
const markdownText = (text: string): string => text.replace(/[\\`*_{}[\]<>#|~&]/gu, '\\$&');

const markdownBlock = (block: Block): string => {
  switch (block.kind) {
    case 'heading':
      return `${'#'.repeat(block.level)} ${markdownText(block.text)}`;
    case 'text':
      return markdownText(block.text);
    case 'table':
      return [block.head, block.head.map(() => '---'), ...block.rows.map((row) => row.map(markdownText))]
        .map((row) => `| ${row.join(' | ')} |`)
        .join('\n');
    case 'screen':
      return `${markdownText(block.title)}\n\n${indentedCodeBlock(block.screen.lines)}`;
  }
};

export const toMarkdown = (blocks: readonly Block[]): string => `${blocks.map(markdownBlock).join('\n\n')}\n`;

/** Lets a narrow column end a line within "chainfire@node02", but not within "5 min". */
const withBreakHints = (html: string): string =>
  html.replaceAll('@', '<wbr>@').replace(/(?<=\d) (?=(?:ms|s|min|h)\b)/gu, '&nbsp;');

/** On a phone, a table with more columns shows each cell on its own line, with its heading. */
const CELLS_MAX = 4;

const tableHtml = ({ head, rows }: Extract<Block, { kind: 'table' }>): string => {
  const cells = (row: readonly string[]): string =>
    row
      .map(
        (text, index) =>
          `<td data-head="${escapeMarkup(head[index] ?? '')}">${withBreakHints(escapeMarkup(text))}</td>`,
      )
      .join('');
  return [
    `<table${head.length > CELLS_MAX ? ' class="wide"' : ''}><thead>`,
    `<tr>${head.map((text) => `<th>${escapeMarkup(text)}</th>`).join('')}</tr></thead><tbody>`,
    ...rows.map((row) => `<tr>${cells(row)}</tr>`),
    '</tbody></table>',
  ].join('\n');
};

const htmlBlock = (block: Block): string => {
  switch (block.kind) {
    case 'heading':
      return `<h${block.level}>${escapeMarkup(block.text)}</h${block.level}>`;
    case 'text':
      return `<p>${escapeMarkup(block.text)}</p>`;
    case 'table':
      return tableHtml(block);
    case 'screen':
      return `<figure><figcaption>${escapeMarkup(block.title)}</figcaption>\n${screenHtml(block.screen)}</figure>`;
  }
};

const STYLE = `:root{color-scheme:light dark}
body{max-width:62rem;margin:2rem auto;padding:0 1rem;font:1rem/1.5 system-ui,sans-serif;color:#1d2026;background:#fff;overflow-wrap:break-word}
table{border-collapse:collapse;margin:1rem 0}th,td{text-align:left;vertical-align:top;padding:.3rem .8rem .3rem 0;border-bottom:1px solid #ccc}
figure{margin:1.5rem 0}figcaption{margin-bottom:.5rem}svg{display:block;box-sizing:border-box;max-width:100%;height:auto;white-space:pre}.narrow{display:none}
@media screen and (prefers-color-scheme:dark){body{color:#e2e4e9;background:#1d2026}th,td{border-color:#4a4f5a}}
@media screen and (max-width:40rem){table{display:block;overflow-x:auto}.narrow{display:block}.broad{display:none}.wide thead{display:none}
.wide td{display:block;padding:0;border:0}.wide td:empty{display:none}.wide td:last-child{padding-bottom:.6rem;margin-bottom:.6rem;border-bottom:1px solid #888}
.wide td::before{content:attr(data-head) ": ";font-weight:bold}}
@media print{body{margin:0;padding:0;max-width:none}h1,h2,h3,figcaption{break-after:avoid}tr,figure{break-inside:avoid}
${PRINT_STYLE}}`;

/** Returns a self-contained page without scripts. */
export const toHtml = (title: string, blocks: readonly Block[]): string =>
  [
    '<!doctype html>',
    '<html lang="en"><head><meta charset="utf-8">',
    '<meta name="viewport" content="width=device-width">',
    `<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
    `<title>${escapeMarkup(title)}</title><style>${STYLE}</style></head><body>`,
    ...blocks.map(htmlBlock),
    '</body></html>',
    '',
  ].join('\n');
