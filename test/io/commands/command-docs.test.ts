/** Tests that docs/commands.md and the manual page are up to date and complete, and that man can show the page. */

import { spawnSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { commandReferences, ENVIRONMENT } from '../../../scripts/command-reference.ts';
import { commandsDocument } from '../../../scripts/generate-command-docs.ts';
import { manPage, roff } from '../../../scripts/man-page.ts';
import { globalFlags } from '../../../src/commands/command-line/flags.ts';
import { missingToolReason } from '../../helpers/tool.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const readRepoFile = (name: string): string => readFileSync(`${root}${name}`, 'utf8');
const commandSpecs = (await commandReferences()).map(({ spec }) => spec);

describe('generated pages', () => {
  it.each([
    ['docs/commands.md', commandsDocument],
    ['man/plasmatop.1', manPage],
  ])('the generated page %s is up to date', async (name, generate) => {
    expect(readRepoFile(name), 'run npm run generate').toBe(await generate());
  });

  it('docs/commands.md lists each flag exactly once', () => {
    const items = readRepoFile('docs/commands.md').matchAll(/^- `(?:-\w, )?--([a-z-]+)/gmu);
    const flags = new Set([globalFlags, ...commandSpecs.map((spec) => spec.flags)].flatMap(Object.keys));
    expect([...items].map(([, name]) => name).sort()).toEqual([...flags].sort());
  });

  it('the documented environment variables are exactly the variables that the program reads', () => {
    const files = globSync(['src/**/*.{ts,tsx}', 'bin/*.js'], { cwd: root })
      .map(readRepoFile.bind(undefined))
      .join('\n');
    const usedVariables = new Set(
      [
        ...readRepoFile('src/cli.ts')
          .concat(files)
          .matchAll(/\benv\.([A-Z_]+)\b/gu),
      ].map(([, name]) => name),
    );
    // Only tests set these.
    for (const name of ['TEST_ACK_KEYS', 'TEST_NO_STRETCH']) usedVariables.delete(`PLASMATOP_${name}`);
    const documentedVariables = ENVIRONMENT.flatMap(([names]) => names.split(', '));
    expect(documentedVariables.toSorted()).toEqual([...usedVariables].toSorted());
  });
});

describe('text in roff', () => {
  it('roff() escapes leading dots, backslashes, hyphens, quotes and non-ASCII characters', () => {
    expect(roff('.SH x')).toBe('\\&.SH x');
    expect(roff("'br")).toBe('\\(aqbr');
    expect(roff('a\\fB --b "c"')).toBe('a\\efB \\-\\-b \\(dqc\\(dq');
    expect(roff('TARGET…')).toBe('TARGET\\[u2026]');
  });
});

/** Returns the visible text of a page as one line, without the overstrikes of bold type. */
const visibleText = (text: string): string => text.replace(/.\u0008/gu, '').replace(/\s+/gu, ' ');

describe('the manual page', () => {
  it.skipIf(missingToolReason('mandoc') !== undefined)(
    'the manual page has no mandoc warnings, and shows every example as typed',
    () => {
      const lint = spawnSync('mandoc', ['-Tlint', `${root}man/plasmatop.1`], { encoding: 'utf8' });
      // The page has a version but no date, which would be out of date with every change.
      const warnings = lint.stdout
        .split('\n')
        .filter((line) => line !== '' && !line.includes('missing date'));
      expect(warnings).toEqual([]);
      const page = spawnSync('mandoc', ['-Tutf8', '-Owidth=200', `${root}man/plasmatop.1`], {
        encoding: 'utf8',
      });
      expect(page.status).toBe(0);
      const text = visibleText(page.stdout);
      for (const { usage, examples, flags } of commandSpecs) {
        expect(text).toContain(usage);
        for (const [line] of examples) expect(text).toContain(line);
        for (const flag of Object.keys(flags)) expect(text).toContain(`--${flag}`);
      }
    },
  );

  it.skipIf(missingToolReason('man') !== undefined)('man shows the manual page without a warning', () => {
    const env = {
      ...process.env,
      MANWIDTH: '200',
      LC_ALL: 'C.UTF-8',
      MANROFFOPT: '',
      MAN_KEEP_FORMATTING: '',
    };
    const { status, stdout, stderr } = spawnSync('man', ['-l', '--warnings', `${root}man/plasmatop.1`], {
      encoding: 'utf8',
      env,
    });
    expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
    for (const { examples } of commandSpecs)
      for (const [line] of examples) expect(visibleText(stdout)).toContain(line);
  });
});
