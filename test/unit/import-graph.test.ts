/** Checks the architecture rules of src/ by scanning its source text: layers, purity, lazy loading and file size. */

import { globSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

/** A folder imports only those before it. */
const FOLDERS = [
  'lib',
  'model',
  'facts',
  'logs',
  'analyse',
  'observe',
  'diagnose',
  'act',
  'history',
  'state',
  'config',
  'discovery',
  'hooks',
  'views',
  'app',
  'demo',
  'commands',
  'cli.ts',
];

/** The same inside `diagnose/`, so that there is no cycle between its parts. */
const DIAGNOSE = [
  'reasons',
  'blind-spots.ts',
  'health',
  'impact',
  'assess.ts',
  'follow-ups',
  'steps',
  'signals',
  'maintenance-scope.ts',
  'detectors',
  'link',
  'rank.ts',
  'incident',
  'summary',
  'evaluate.ts',
  'clues',
  'focus.ts',
  'next-steps.ts',
  'first-boot',
  'fleet',
  'what-if',
];

/** These do no I/O, so they import neither Node nor a file that is not pure. */
const PURE =
  /^(?:model|facts|logs|analyse|diagnose|act\/(?:plan|audit)|history\/(?:incident|journals|events|evidence-events|node-events|what-is-new|news-digest|news-entry|routine-lines)|state|hooks(?!\/keyboard)|views)[/.]/;

type Import = { readonly file: string; readonly specifier: string };

const read = (file: string): string => readFileSync(join(src, file), 'utf8');
const withoutComments = (text: string): string => text.replace(/\/\*[\s\S]*?\*\/|^\s*\/\/.*$/gm, '');
const files = globSync('**/*.{ts,tsx}', { cwd: src });
const folderOf = (file: string): string => file.split('/')[0] ?? '';

const importsOf = (file: string): Import[] =>
  [...withoutComments(read(file)).matchAll(/(?:\bfrom\s*|\bimport\s*\(?\s*)['"]([^'"]+)['"]/g)].map(
    ([, specifier]) => ({ file, specifier: specifier ?? '' }),
  );
const imports = files.flatMap(importsOf);

const targetOf = ({ file, specifier }: Import): string | undefined =>
  specifier.startsWith('.') ? normalize(join(dirname(file), specifier)) : undefined;

describe('the source tree', () => {
  it('the scan of src/ finds more than 20 files, and more imports than files', () => {
    expect(files.length).toBeGreaterThan(20);
    expect(imports.length).toBeGreaterThan(files.length);
  });

  it('no folder of src/ imports from a higher layer', () => {
    expect(new Set(files.map(folderOf))).toEqual(new Set(FOLDERS));
    const rank = (file: string): number => FOLDERS.indexOf(folderOf(file));
    expect(imports.filter((entry) => rank(targetOf(entry) ?? entry.file) > rank(entry.file))).toEqual([]);
  });

  it('no part of diagnose/ imports from a higher layer', () => {
    const partOf = (file: string): string =>
      folderOf(file) === 'diagnose' ? (file.split('/')[1] ?? '') : '';
    expect(new Set(files.map(partOf))).toEqual(new Set(['', ...DIAGNOSE]));
    const rank = (file: string): number => DIAGNOSE.indexOf(partOf(file));
    const diagnoseImports = imports.filter(({ file }) => partOf(file) !== '');
    expect(diagnoseImports.filter((entry) => rank(targetOf(entry) ?? entry.file) > rank(entry.file))).toEqual(
      [],
    );
  });

  it('the pure folders import no I/O modules, apart from the keyboard module in use-keys.ts', () => {
    const isImpure = (entry: Import): boolean => {
      const target = targetOf(entry);
      return target === undefined ? entry.specifier.startsWith('node:') : !PURE.test(target);
    };
    const keyboard = { file: 'hooks/use-keys.ts', specifier: './keyboard.ts' };
    expect(imports.filter((entry) => PURE.test(entry.file) && isImpure(entry))).toEqual([keyboard]);
  });

  it('no source file except lib/clock.ts and cli.ts reads the system time or random numbers', () => {
    const offenders = files.filter(
      (file) =>
        file !== 'lib/clock.ts' &&
        // The entry point passes its random function to all other modules.
        file !== 'cli.ts' &&
        /\bDate\.now\b|\bnew Date\(\)|\bTemporal\.Now\b|\bMath\.random\b/.test(withoutComments(read(file))),
    );
    expect(offenders).toEqual([]);
  });

  it("outside the demo, no source file except unit-state.ts and unit-end.ts compares systemd's state strings", () => {
    const field = String.raw`\b(?:active|sub|load|result|unitFile|systemState)\b`;
    const comparison = new RegExp(
      [
        String.raw`${field}(?: \?\? '[\w-]*'\))? [=!]== '`,
        String.raw`switch \([\w.?()]*${field}\)`,
        String.raw`(?:includes|has)\([\w.?]*${field}\)`,
        String.raw`${field}\??\.(?:includes|startsWith)\(`,
      ].join('|'),
    );
    // The demo simulates systemd.
    const comparingFiles = files.filter(
      (file) => folderOf(file) !== 'demo' && comparison.test(withoutComments(read(file))),
    );
    // unit-end.ts holds the message for each result of a run.
    expect(comparingFiles.toSorted()).toEqual(['diagnose/reasons/unit-end.ts', 'model/unit-state.ts']);
  });

  // The leak check after each test file does not detect synchronous child processes, so imports are checked here.
  it('unit and frame tests import no modules that start child processes', () => {
    const quickTestFiles = globSync('../test/{unit,frames}/**/*.{ts,tsx}', { cwd: src });
    expect(quickTestFiles.length).toBeGreaterThan(20);
    const isSlow = ({ specifier }: Import): boolean =>
      /^(?:node:child_process|execa)$|\/(?:io|e2e)\//.test(specifier);
    expect(quickTestFiles.flatMap(importsOf).filter(isSlow)).toEqual([]);
  });

  it('the zod schemas of facts are loaded by the recording code and by no other source file', () => {
    const schemas =
      /^model\/(?:schema|observation|probe-result|ssh-state|checks\/response-schema|host|log|process-stats|action|[\w-]+-schema|rollout|node-changes|manifest|diagnostics)\.ts$/;
    const schemaImporters = files.filter((file) =>
      [...withoutComments(read(file)).matchAll(/^(?:import|export) (?!type )[^;=]*?from '([^']+)'/gm)].some(
        ([, specifier = '']) => schemas.test(targetOf({ file, specifier }) ?? ''),
      ),
    );
    expect(schemaImporters).toContain('history/recording/decode.ts');
    expect(
      schemaImporters.filter((file) => !schemas.test(file) && !file.startsWith('history/recording/')),
    ).toEqual([]);
  });

  it('the entry point loads commands lazily, and no command imports Ink statically', () => {
    const staticImports = (file: string): string[] =>
      [...withoutComments(read(file)).matchAll(/^import (?!type )[^;]*?from '([^']+)'/gmu)].map(
        ([, specifier = '']) => targetOf({ file, specifier }) ?? specifier,
      );
    const loadedWith = (...first: string[]): readonly string[] => {
      const loaded = new Set(first);
      for (const file of loaded)
        if (files.includes(file)) for (const next of staticImports(file)) loaded.add(next);
      return [...loaded];
    };
    const commands = files.filter((file) => /\bdefineCommand\(/u.test(read(file)));
    expect(commands.length).toBeGreaterThan(10);
    const first = loadedWith('cli.ts', 'commands/command-line/help.ts', 'commands/command-line/complete.ts');
    expect(first.filter((file) => commands.includes(file) || ['zod', 'yaml'].includes(file))).toEqual([]);
    expect(loadedWith(...commands)).not.toContain('ink');
    expect(loadedWith('commands/table-lines.tsx')).toContain('ink');
  });

  it('the source tree has no import cycles', () => {
    const graph = new Map(
      files.map((file) => [file, importsOf(file).flatMap((entry) => targetOf(entry) ?? [])]),
    );
    const done = new Set<string>();
    const cycles: string[] = [];
    const visit = (file: string, path: readonly string[]): void => {
      if (path.includes(file)) cycles.push([...path.slice(path.indexOf(file)), file].join(' → '));
      if (path.includes(file) || done.has(file)) return;
      for (const next of graph.get(file) ?? []) visit(next, [...path, file]);
      done.add(file);
    };
    for (const file of files) visit(file, []);
    expect(cycles).toEqual([]);
  });

  it('the source tree has no file of more than 500 lines', () => {
    const longFiles = files.filter((file) => read(file).split('\n').length > 501);
    expect(longFiles).toEqual([]);
  });
});
