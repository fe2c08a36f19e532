/**
 * Scans src/ for code that parses or compares plasmatop's display texts. Code must use the structured value, such as
 * `reason.kind`, so that rewording a text cannot change behaviour.
 */

import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

/** Folders whose texts come from other programs, from files or from the simulated cluster. */
const EXEMPT_FOLDERS = /^(?:config|demo|lib|observe\/(?:checks|ssh|systemd\/dbus))\//u;

/** Matches a call of a string method that takes a text apart. */
const PARSING_CALL = String.raw`\.(?:startsWith|endsWith|split|replace|replaceAll|match|search)\(`;
/** Matches such a call, or a regular expression test, on a name that holds a display text. */
const PARSES_DISPLAY_TEXT = new RegExp(
  [
    String.raw`\b(?:words|why|what|where|place|reason|cause|sentence|mitigation)\??${PARSING_CALL}`,
    String.raw`_(?:WORDS|TEXTS|LABELS)\[\w+\]\s*${PARSING_CALL}`,
    String.raw`\b(?:why|reason|sentence)\??\.includes\(`,
    String.raw`\b(?!systemdName)\w+(?:Text|Name|Words)\([^()]*\)${PARSING_CALL}`,
    String.raw`\.(?:test|exec)\((?:\w+\.)*(?:words|why|reason|sentence)\)`,
  ].join('|'),
  'u',
);

const filesWith = (pattern: RegExp): readonly string[] =>
  globSync('**/*.{ts,tsx}', { cwd: src })
    .filter((file) => !EXEMPT_FOLDERS.test(file) && pattern.test(readFileSync(`${src}${file}`, 'utf8')))
    .toSorted();

test('no code parses texts that plasmatop wrote itself', () => {
  expect(filesWith(PARSES_DISPLAY_TEXT), 'look at `reason.kind`, see docs/architecture.md').toEqual([]);
});

const PARSES_MESSAGE = new RegExp(
  String.raw`(?<!error\.)\bmessage\??${PARSING_CALL}|\.(?:test|exec)\((?:\w+\.)*message\)`,
  'u',
);

/** In these files, `message` is a log line or an error of another program. */
const READS_FOREIGN_MESSAGES = /^(?:logs\/|diagnose\/link\/relations|observe\/processes\/process-stats)/u;

test('only the modules that read the output of other programs parse message texts', () => {
  expect(filesWith(PARSES_MESSAGE).filter((file) => !READS_FOREIGN_MESSAGES.test(file))).toEqual([]);
});

const TEXT_FUNCTION = '(?:reason|cause|short)Text';

/** Matches a comparison or a grouping of display texts. */
const COMPARES_DISPLAY_TEXT = new RegExp(
  [
    String.raw`\b${TEXT_FUNCTION}\([^()]*\) [!=]== (?!'')`,
    String.raw`[!=]== ${TEXT_FUNCTION}\(`,
    String.raw`(?:groupBy|new Set)\(.*\b${TEXT_FUNCTION}\b`,
    String.raw`\b(?:where|why) [!=]== (?!undefined|')`,
  ].join('|'),
  'u',
);

/** These files compare texts only to avoid displaying duplicates. */
const DEDUPLICATING_FILES = [
  'diagnose/detectors/service-loss.ts',
  'diagnose/health/rollup.ts',
  'diagnose/reasons/text.ts',
  'state/node-groups.ts',
  'views/detail/why-section.tsx',
];

test('no code decides by comparing the texts of reasons or causes', () => {
  expect(filesWith(COMPARES_DISPLAY_TEXT), 'compare the values behind the texts').toEqual(
    DEDUPLICATING_FILES,
  );
});
