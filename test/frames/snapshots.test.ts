/** Keeps the snapshots few and distinct, so that somebody reads them when they change. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const read = (folder: string, extension: string): ReadonlyMap<string, string> =>
  new Map(
    readdirSync(folder)
      .filter((file) => file.endsWith(extension))
      .map((file) => [file.slice(0, -extension.length), readFileSync(join(folder, file), 'utf8')]),
  );

const snapshots = read(join(import.meta.dirname, '__snapshots__'), '.txt');

it('no two snapshots are equal', () => {
  const groups = Map.groupBy(snapshots.keys(), (name) => snapshots.get(name));
  expect([...groups.values()].filter((names) => names.length > 1)).toEqual([]);
});

it('each snapshot belongs to a scene that asks for one', () => {
  const folders = [import.meta.dirname, join(import.meta.dirname, '../sim/boot')];
  const sources = folders.flatMap((folder) => [...read(folder, '.test.tsx').values()]).join('');
  expect([...snapshots.keys()].filter((name) => !sources.includes(`name: '${name}'`))).toEqual([]);
  expect(sources.match(/hasSnapshot: true/gu)).toHaveLength(snapshots.size);
});

it('there are few enough snapshots to review', () => {
  expect(snapshots.size).toBeLessThanOrEqual(70);
});
