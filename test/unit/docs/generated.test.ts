/** Checks that docs/settings.md and docs/known-software.md are up to date. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { findingsDocument } from '../../../scripts/generate-findings-doc.ts';
import {
  knownSoftwareDocument,
  RULES,
  VOTING_INSTALLATIONS,
} from '../../../scripts/generate-known-software-doc.ts';
import { settingsDocument } from '../../../scripts/generate-settings-doc.ts';
import { shippedSoftware } from '../../../src/config/topology/known-software.ts';

it.each([
  ['findings.md', findingsDocument],
  ['settings.md', settingsDocument],
  ['known-software.md', knownSoftwareDocument],
])('has an up-to-date docs/%s', (page, document) => {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  expect(text, 'run npm run generate').toBe(document());
});

it('explains the patterns of commands and the rules for samples, and no check that is gone', () => {
  const checks = shippedSoftware().flatMap(({ units, checks: ofPorts, commands = [] }) =>
    [...ofPorts, ...commands].map((check) => ({
      key: `${units[0]} ${check.id}`,
      needsRule: 'samples' in check || (check.kind === 'command' && ('matches' in check || 'fails' in check)),
    })),
  );
  expect(checks.filter(({ key, needsRule }) => needsRule && !(key in RULES))).toEqual([]);
  expect(checks.map(({ key }) => key)).toEqual(expect.arrayContaining(Object.keys(RULES)));
});

it('says which installations vote, for each program in which only some do', () => {
  const programs = shippedSoftware().flatMap(({ units, votesIf }) => (votesIf ? units.slice(0, 1) : []));
  expect(Object.keys(VOTING_INSTALLATIONS).toSorted()).toEqual(programs.toSorted());
});
