/**
 * Checks that the generated pages in docs/ are up to date, and that their hand-written parts cover the known software.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { diagnosesDocument } from '../../../scripts/generate-diagnoses-doc.ts';
import {
  knownSoftwareDocument,
  RULES,
  VOTING_INSTALLATIONS,
} from '../../../scripts/generate-known-software-doc.ts';
import { settingsDocument } from '../../../scripts/generate-settings-doc.ts';
import { shippedSoftware } from '../../../src/config/topology/known-software.ts';

it.each([
  ['diagnoses.md', diagnosesDocument],
  ['settings.md', settingsDocument],
  ['known-software.md', knownSoftwareDocument],
])('has an up-to-date docs/%s', (page, document) => {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  expect(text, 'run npm run generate').toBe(document());
});

it('RULES describes every check that has patterns or samples, and only checks that exist', () => {
  const checks = shippedSoftware().flatMap(({ units, checks: portChecks, commands = [] }) =>
    [...portChecks, ...commands].map((check) => ({
      key: `${units[0]} ${check.id}`,
      needsRule: 'samples' in check || (check.kind === 'command' && ('matches' in check || 'fails' in check)),
    })),
  );
  expect(checks.filter(({ key, needsRule }) => needsRule && !(key in RULES))).toEqual([]);
  expect(checks.map(({ key }) => key)).toEqual(expect.arrayContaining(Object.keys(RULES)));
});

it('VOTING_INSTALLATIONS has an entry for exactly the programs with a votesIf condition', () => {
  const programs = shippedSoftware().flatMap(({ units, votesIf }) => (votesIf ? units.slice(0, 1) : []));
  expect(Object.keys(VOTING_INSTALLATIONS).toSorted()).toEqual(programs.toSorted());
});
