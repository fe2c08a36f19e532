/** Tests that the data of the releases are unchanged, and that today's schemas allow all that theirs did. */

import { createHash } from 'node:crypto';
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CHECKSUMS, RELEASES, RELEASES_FOLDER, storedText } from '../../releases/releases.ts';
import { type FieldTree, storedFields } from '../../releases/stored-fields.ts';

const checksumOf = (release: string): string => {
  const folder = join(RELEASES_FOLDER, release);
  const hash = createHash('sha256');
  for (const path of globSync('**', { cwd: folder }).toSorted()) {
    if (statSync(join(folder, path)).isFile())
      hash.update(`${path}\0`).update(readFileSync(join(folder, path)));
  }
  return hash.digest('hex');
};

it('the data of each release are as that release wrote them', () => {
  const releases = globSync('*', { cwd: RELEASES_FOLDER });
  expect(Object.fromEntries(releases.map((release) => [release, checksumOf(release)]))).toEqual(CHECKSUMS);
});

/** An entry here needs a migration with a test, or a reason why no information is lost. */
const ACCEPTED_CHANGES: readonly string[] = [
  // src/history/recording/migrate.ts translates these.
  'lost: event.incidentBeganMs',
  'lost: facts.logErrors[][1].errors[].isOrdinary',
  'lost: observation<logErrors>.response.errors[].isOrdinary',
  'now required: memory.incident.id',
  // The id of an instance and the unit of a step say the same.
  'lost: memory.instances[].service',
  'lost: memory.instances[].node',
  'lost: memory.nodes[].steps[].name',
  // The name of the ssh account was never shown. It served a rule for actions, which a recording cannot run.
  'lost: facts.changes[][1].account',
  'lost: observation<changes>.response.account',
  // Each evaluation derives these from the facts.
  'lost: memory.services[].missingDependency',
  'lost: memory.services[].blockedBy',
];

const nameOf = (step: string): string => step.replace(/!$/u, '');

/** Lists the changes that keep a value which was valid for `stored` from being read whole. */
const breakingChanges = (stored: FieldTree, current: FieldTree, path = ''): readonly string[] => [
  ...Object.entries(stored).flatMap(([step, inner]) => {
    const currentInner = current[step] ?? current[nameOf(step)] ?? current[`${step}!`];
    const innerPath = `${path}${nameOf(step)}`;
    return currentInner === undefined
      ? `lost: ${innerPath}`
      : breakingChanges(inner, currentInner, innerPath);
  }),
  ...Object.keys(current)
    .filter((step) => step.endsWith('!') && !(step in stored))
    .map((step) => `now required: ${path}${nameOf(step)}`),
];

it('every field and value that a release could store is still read, and no further field is required', async () => {
  const current = await storedFields((file) => import(join(import.meta.dirname, '../../../src', file)));
  const changes = RELEASES.flatMap((release) =>
    breakingChanges(JSON.parse(storedText(release, 'fields.json')), current),
  );
  expect(new Set(changes)).toEqual(new Set(ACCEPTED_CHANGES));
});
