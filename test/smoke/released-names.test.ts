/**
 * Compares the names that each release has documented with those of the program. This file is not in test/unit, because
 * the fields of the JSON output come from the compiler, which runs as a child process.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { PROGRAM_NAMES } from '../../scripts/public-names/program-names.ts';
import { RELEASES, releasedKinds, releasedNames, withoutUpgradeStep } from '../helpers/released-names.ts';

const changelog = readFileSync(new URL('../../CHANGELOG.md', import.meta.url), 'utf8');

const REMEDY =
  'Restore these names, or add an upgrade step to CHANGELOG.md, such as "- `NAME` is removed. Use … instead."';

it.each(Object.entries(PROGRAM_NAMES))(
  'no documented name disappears without an upgrade step: %s',
  async (kind, namesOf) => {
    const today = new Set(await namesOf());
    const lostNames = RELEASES.filter((release) => releasedKinds(release).includes(kind)).flatMap(
      (release) => {
        const missing = releasedNames(release, kind).filter((name) => !today.has(name));
        return withoutUpgradeStep(missing, release, changelog).map((name) => `${name} (release ${release})`);
      },
    );
    expect(lostNames, REMEDY).toEqual([]);
  },
);

it('each release in the changelog has its lists of names, and every list is compared', () => {
  const versions = changelog.match(/(?<=^## )\d\S*/gmu) ?? [];
  expect(versions).toContain('0.1.0');
  expect(RELEASES, 'run node scripts/write-released-names.ts VERSION').toEqual(
    expect.arrayContaining(versions),
  );
  expect(new Set(RELEASES.flatMap(releasedKinds))).toEqual(new Set(Object.keys(PROGRAM_NAMES)));
});

describe('an upgrade step', () => {
  const example = [
    '## 3.0.0',
    '### Upgrade steps',
    '- `plasmatop audit` and the key "U" are removed. Use `plasmatop logs`.',
    '- `--node` is renamed to `--host`.',
    '- Run `plasmatop discover` again.',
    '### Fixed',
    '- `poll.timeout` is removed from the examples.',
    '## 2.0.0',
    '### Upgrade steps',
    '- `keys.fix` is removed.',
  ].join('\n');

  it('covers the names that it declares removed or renamed, and what belongs to them', () => {
    const names = ['plasmatop audit', 'plasmatop audit --open', 'U', 'plasmatop logs --node'];
    expect(withoutUpgradeStep(names, '2.0.0', example)).toEqual([]);
  });

  it('covers no name that it only mentions, no longer name, and no name in another section', () => {
    const names = [
      'plasmatop logs',
      'plasmatop discover',
      'plasmatop wait --nodes',
      'Ctrl-U',
      'poll.timeout',
    ];
    expect(withoutUpgradeStep(names, '2.0.0', example)).toEqual(names);
  });

  it('covers only the names of earlier releases', () => {
    expect(withoutUpgradeStep(['keys.fix'], '1.0.0', example)).toEqual([]);
    expect(withoutUpgradeStep(['keys.fix'], '2.0.0', example)).toEqual(['keys.fix']);
  });
});
