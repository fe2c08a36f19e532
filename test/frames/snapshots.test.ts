/** Keeps the snapshots few and distinct, so that somebody reads them when they change. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

/** Returns the contents of the files with this extension, by their names without it. */
const readFiles = (folder: string, extension: string): ReadonlyMap<string, string> =>
  new Map(
    readdirSync(folder)
      .filter((file) => file.endsWith(extension))
      .map((file) => [file.slice(0, -extension.length), readFileSync(join(folder, file), 'utf8')]),
  );

const snapshots = readFiles(join(import.meta.dirname, '__snapshots__'), '.txt');

it('no two snapshots are equal', () => {
  const groups = Map.groupBy(snapshots.keys(), (name) => snapshots.get(name));
  expect([...groups.values()].filter((names) => names.length > 1)).toEqual([]);
});

it('each snapshot file belongs to a scene with hasSnapshot', () => {
  const folders = [import.meta.dirname, join(import.meta.dirname, '../sim/boot')];
  const sources = folders.flatMap((folder) => [...readFiles(folder, '.test.tsx').values()]).join('');
  expect([...snapshots.keys()].filter((name) => !sources.includes(`name: '${name}'`))).toEqual([]);
  expect(sources.match(/hasSnapshot: true/gu)).toHaveLength(snapshots.size);
});

it('there are at most 70 snapshots, so that they can be reviewed', () => {
  expect(snapshots.size).toBeLessThanOrEqual(70);
});
