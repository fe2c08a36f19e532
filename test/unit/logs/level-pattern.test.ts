/** Tests that a node's preselection loses no line to which the log view gives a level. */

import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { levelPattern } from '../../../src/logs/level-pattern.ts';
import { ERROR, INFO, WARNING } from '../../../src/logs/log-types.ts';
import { hasLevel } from '../../../src/logs/shown-line.ts';

const filesIn = (pattern: string): readonly string[] =>
  globSync(`${import.meta.dirname}/../../fixtures/${pattern}`).map((file) => readFileSync(file, 'utf8'));

const realLines: readonly string[] = [
  ...filesIn('logs/*.txt').flatMap((text) => text.split('\n')),
  ...filesIn('access-logs/*.yaml').flatMap((text) =>
    parse(text).cases.flatMap(({ lines = [] }: { lines?: string[] }) => lines),
  ),
];

const LEVEL_NAMES = [
  'e',
  'F',
  '50',
  '60',
  'ftl',
  'crit',
  'alert',
  'emerg',
  'panic',
  'severe',
  'w',
  '40',
  'wrn',
];
const TRANSLATIONS = ['FEHLER', 'SCHWERWIEGEND', 'ERREUR', 'GRAVE', 'ОШИБКА', 'WARNUNG'];
const notations: readonly string[] = [
  ...LEVEL_NAMES.flatMap((name) => [
    `level=${name} msg=late`,
    `{"level":"${name}","msg":"late"}`,
    `{"level_name": "${name}","msg":"late"}`,
    `[${name}] late`,
    `[core:${name}] late`,
    `<${name}> late`,
  ]),
  ...TRANSLATIONS.map((name) => `2027-01-10 00:00:00 UTC [7] ${name}:  late`),
  ...['E', 'W'].flatMap((letter) => [
    `${letter}0110 00:00:00.1 7 a.go:1] late`,
    `${letter} [10/Jan/2027:00:00:00 +0000] late`,
    `00:00:00.1 ${letter} | late`,
  ]),
];

/** The node compares bytes. */
const asBytes = (text: string): string => Buffer.from(text).toString('latin1');

it.each([ERROR, WARNING])('matches every line that has the level %d by its text', (level) => {
  const pattern = new RegExp(levelPattern(level) ?? '$^', 'i');
  const linesOfLevel = [...realLines, ...notations].filter((text) =>
    hasLevel({ unit: 'app.service', from: 'unit', atMs: 0, priority: INFO, text }, level),
  );
  expect(linesOfLevel.length).toBeGreaterThan(100);
  expect(linesOfLevel.filter((text) => !pattern.test(asBytes(text)))).toEqual([]);
});

it('leaves out ordinary lines and successful requests', () => {
  const pattern = new RegExp(levelPattern(ERROR) ?? '', 'i');
  const lines = [
    'INFO invoice 7 was sent',
    '10.0.0.1 - - [10/Jan/2027:00:00:00 +0000] "GET / HTTP/1.1" 200 512 "-"',
  ];
  expect(lines.filter((text) => pattern.test(text))).toEqual([]);
});
