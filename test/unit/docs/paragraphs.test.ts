/** Checks that no paragraph of the documentation is too long to be read at a glance. */
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

const MAX_WORDS = 100;
const CODE_BLOCK = /^ *```[\s\S]*?^ *```/gmu;
/** Matches an empty line, the marker of a list item, or the border of a table cell. */
const PARAGRAPH_BREAK = /\n\s*\n|^ *(?:-|\d+\.) |^\| | \|(?= |$)/mu;

/** Returns the first words of each paragraph, list item or table cell that is too long. */
const longParagraphsIn = (markdown: string): readonly string[] =>
  markdown
    .replace(CODE_BLOCK, '')
    .split(PARAGRAPH_BREAK)
    .map((paragraph) => paragraph.trim().split(/\s+/u))
    .filter((words) => words.length > MAX_WORDS)
    .map((words) => words.slice(0, 3).join(' '));

it('counts the words of each paragraph, list item and table cell, but not those of code', () => {
  const longest = 'word '.repeat(MAX_WORDS).trim();
  const markdown = [
    `${longest}\n\nwrapped\n${longest}`,
    `- ${longest}\n- item ${longest}\n  1. ${longest}`,
    `| ${longest} | cell ${longest} |\n| ${longest} | ${longest} |`,
    `\`\`\`sh\ncode ${longest}\n\`\`\``,
  ].join('\n\n');
  expect(longParagraphsIn(markdown)).toEqual(['wrapped word word', 'item word word', 'cell word word']);
});

it(`no paragraph of the documentation has more than ${MAX_WORDS} words`, () => {
  const pages = globSync(['*.md', '{docs,bench,test/lab}/**/*.md']);
  expect(pages).toContain('docs/guide.md');
  const longParagraphs = pages.flatMap((page) =>
    longParagraphsIn(readFileSync(page, 'utf8')).map((start) => `${page}: ${start} …`),
  );
  expect(longParagraphs, 'split these paragraphs').toEqual([]);
});
