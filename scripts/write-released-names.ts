/**
 * Writes the documented names of this checkout to test/fixtures/released-names/VERSION, once for each release.
 * Run: node scripts/write-released-names.ts VERSION
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_NAMES } from './public-names/program-names.ts';

const root = join(import.meta.dirname, '..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

const scriptsPage = read('docs/scripts.md');
const statusSchema = read('docs/status.schema.json');
const keysPage = read('docs/keys.md');
const wordsOfPages = new Set(
  `${read('man/plasmatop.1').replaceAll('\\fB', ' ')} ${scriptsPage}`.match(/\w+/gu),
);

/** True if the docs of the output name each part of the field's path. Some outputs also contain internal fields. */
const isDocumentedField = (name: string): boolean => {
  const [output, path = ''] = name.split(': ');
  return path
    .split(/[.=[\]]+/u)
    .filter((word) => word !== '' && word !== 'NAME')
    .every((word) =>
      output === 'status'
        ? statusSchema.includes(`"${word}"`)
        : new RegExp(`\`${RegExp.escape(word)}[\`:]`, 'u').test(scriptsPage),
    );
};

/** The docs list all names of the other kinds, because they are generated from the same tables. */
const IS_DOCUMENTED: Readonly<Record<string, (name: string) => boolean>> = {
  'palette-commands': (name) => keysPage.includes(`\`${name}\``),
  'default-keys': (name) => keysPage.includes(`\`${name}\``),
  environment: (name) => wordsOfPages.has(name),
  'json-fields': isDocumentedField,
};

const [version = ''] = process.argv.slice(2);
const folder = join(root, 'test/fixtures/released-names', version);
if (!/^\w[\w.-]*$/u.test(version) || existsSync(folder)) {
  console.error(
    'Name a version that has no list yet, such as 1.2.0. The lists of a release are never rewritten.',
  );
  process.exit(64);
}

const lists = await Promise.all(
  Object.entries(PROGRAM_NAMES).map(async ([kind, namesOf]) => ({
    kind,
    names: [...new Set(await namesOf())].filter(IS_DOCUMENTED[kind] ?? (() => true)).toSorted(),
  })),
);
mkdirSync(folder, { recursive: true });
for (const { kind, names } of lists) writeFileSync(join(folder, `${kind}.txt`), `${names.join('\n')}\n`);
