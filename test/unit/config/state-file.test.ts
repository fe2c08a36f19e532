/** Tests that no file of the state folder is taken for empty, or is replaced, while it cannot be read. */

import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { saveClusterIdentity } from '../../../src/config/identity.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { readServiceHistory, saveServiceHistory } from '../../../src/config/service-history.ts';
import { recordTrust } from '../../../src/config/trust.ts';
import type { Config } from '../../../src/config/types.ts';
import { forgetRejections } from '../../../src/discovery/rejections.ts';
import { isNothingRecorded, openRecording } from '../../../src/history/recording/reader.ts';
import { ownerRemedy } from '../../../src/lib/state-folder.ts';
import { collectUnreadable } from '../../../src/lib/unreadable-data.ts';
import type { ClusterHealth } from '../../../src/model/cluster.ts';
import { newStateHome } from '../../helpers/state-home.ts';

const environmentIn = (home: string) => ({ env: { XDG_STATE_HOME: home }, cwd: home, home });

const configOf = (home: string, nodes = 'a,b,c'): Config => {
  const loaded = loadConfig({ ...environmentIn(home), nodes });
  if (!loaded.ok) throw new Error('the configuration is invalid');
  return loaded.config;
};

const write = (path: string, text: string): string => {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, text, { mode: 0o600 });
  return path;
};

const REDIS_GROUP = new Map([
  ['redis', { name: 'redis', primaries: { group: ['a', 'b'] } }],
]) as unknown as ClusterHealth['services'];

describe.each([
  ['cut off', '[{"name":"red', 'damaged'],
  ['empty', '', 'damaged'],
  ['zeroed', '\0\0\0', 'damaged'],
  ['of another shape', '[{"name":7}]', 'damaged'],
  ['of a later version', '{"version":2,"entries":[]}', 'newer'],
])('a file that is %s', (_, text, kind) => {
  it.each<[string, (config: Config) => string, (config: Config, path: string) => void]>([
    ['history', ({ record }) => record.historyFile, (config) => saveServiceHistory(config, REDIS_GROUP)],
    ['identity', ({ record }) => `${record.directory}.nodes`, saveClusterIdentity],
    ['rejections', ({ record }) => `${record.historyFile}.rejected`, (_, path) => forgetRejections(path)],
  ])(`is reported as ${kind}, and is kept: %s`, (data, pathOf, update) => {
    const config = configOf(newStateHome());
    const path = write(pathOf(config), text);
    using unreadable = collectUnreadable();
    update(config, path);
    expect(unreadable.list()).toEqual([{ data, path, fault: { kind } }]);
    expect(readFileSync(path, 'utf8')).toBe(text);
  });
});

it('a missing file is a first run', () => {
  const config = configOf(newStateHome());
  using unreadable = collectUnreadable();
  saveServiceHistory(config, REDIS_GROUP);
  expect(readServiceHistory(config)).toEqual([{ name: 'redis', group: ['a', 'b'] }]);
  expect(unreadable.list()).toEqual([]);
});

it('a history that others may change is reported with its remedy, and is neither used nor replaced', () => {
  const config = configOf(newStateHome());
  const path = write(config.record.historyFile, '[{"name":"etcd"}]');
  chmodSync(path, 0o666);
  using unreadable = collectUnreadable();
  saveServiceHistory(config, REDIS_GROUP);
  expect(readServiceHistory(config)).toEqual([]);
  expect(unreadable.list()).toMatchObject([{ fault: { kind: 'inaccessible', remedy: `chmod o-w ${path}` } }]);
  expect(readFileSync(path, 'utf8')).toBe('[{"name":"etcd"}]');
});

const isRoot = process.getuid?.() === 0;
const OTHER_ID = 65_534;

describe.for<[string, (home: string) => void, string]>([
  ['everybody may write to', (home) => chmodSync(home, 0o777), 'chmod o-w'],
  ['belongs to another user', (home) => chownSync(home, OTHER_ID, OTHER_ID), 'sudo -H'],
])('a state home that %s', ([, makeUnsafe, remedy]) => {
  const test = it.skipIf(remedy === 'sudo -H' && !isRoot);

  test('gets no files', () => {
    const home = newStateHome();
    makeUnsafe(home);
    saveServiceHistory(configOf(home), REDIS_GROUP);
    expect(readdirSync(join(home, 'plasmatop'))).toEqual([]);
  });

  test('has files that are neither used, replaced nor called unreadable', () => {
    const home = newStateHome();
    saveClusterIdentity(configOf(home));
    const path = write(configOf(home).record.historyFile, '[{"name":"etcd"}]');
    makeUnsafe(home);
    using unreadable = collectUnreadable();
    const config = configOf(home);
    saveServiceHistory(config, REDIS_GROUP);
    expect([readServiceHistory(config), unreadable.list()]).toEqual([[], []]);
    expect(unreadable.unused()).toContainEqual(
      expect.objectContaining({
        path,
        fault: expect.objectContaining({ remedy: expect.stringContaining(remedy) }),
      }),
    );
    expect(readFileSync(path, 'utf8')).toBe('[{"name":"etcd"}]');
  });
});

it.each([
  ['state home is a first run', '.', []],
  ['folder in the state home is reported', 'plasmatop', ['identity', 'history', 'recording']],
])('a locked %s', async (_, lockedName, reported) => {
  const parent = mkdtempSync(join(tmpdir(), 'pt-locked-'));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const home = join(parent, 'state');
  mkdirSync(join(home, 'plasmatop'), { recursive: true });
  for (const folder of [parent, home]) chmodSync(folder, 0o755);
  const load = () => loadConfig({ ...environmentIn(parent), env: { XDG_STATE_HOME: home }, nodes: 'a' });
  // The first load reads the program's own files, which another user may be unable to.
  load();
  chmodSync(join(home, lockedName), 0);
  using unreadable = collectUnreadable();
  // Root can enter any folder.
  if (isRoot) process.seteuid?.(OTHER_ID);
  try {
    const loaded = load();
    if (!loaded.ok) throw new Error('the configuration is invalid');
    const { record } = loaded.config;
    readServiceHistory({ record });
    expect(await openRecording([record.directory]).catch(isNothingRecorded)).toBe(reported.length === 0);
    expect(unreadable.list().map(({ data }) => data)).toEqual(reported);
    if (isRoot && reported.length > 0) expect(ownerRemedy(record.historyFile)).toContain('sudo chown -R');
  } finally {
    if (isRoot) process.seteuid?.(0);
    chmodSync(join(home, lockedName), 0o700);
  }
});

it('the history keeps the fields that a later version has added', () => {
  const config = configOf(newStateHome());
  write(config.record.historyFile, '[{"name":"redis","epoch":7}]');
  saveServiceHistory(config, REDIS_GROUP);
  expect(readServiceHistory(config)).toEqual([{ name: 'redis', epoch: 7, group: ['a', 'b'] }]);
});

it('a damaged id is reported to each cluster that has no other, and no new id takes its place', () => {
  const home = newStateHome();
  const [shop, other] = [configOf(home), configOf(home, 'x,y')];
  for (const config of [shop, other]) saveClusterIdentity(config);
  const path = write(`${shop.record.directory}.nodes`, '["');
  using unreadable = collectUnreadable();
  expect(configOf(home, 'x,y').inventory.id).toBe(other.inventory.id);
  expect(unreadable.list()).toEqual([]);
  const grownShop = configOf(home, 'a,b,c,d');
  saveClusterIdentity(grownShop);
  expect(unreadable.list()).toMatchObject([{ data: 'identity', path }]);
  expect(existsSync(`${grownShop.record.directory}.nodes`)).toBe(false);
});

it('a damaged record of trust grants none, and is reported and kept', () => {
  const home = newStateHome();
  const environment = environmentIn(home);
  const file = write(join(home, 'plasmatop.yaml'), 'nodes: [a]\nnotify: { command: [page] }');
  const loaded = loadConfig({ ...environment, isTrusting: true });
  if (!loaded.ok) throw new Error('the configuration is invalid');
  recordTrust(file, loaded.trust, environment);
  const folder = join(home, 'plasmatop', 'trusted');
  const path = write(join(folder, readdirSync(folder).join()), 'abc');
  using unreadable = collectUnreadable();
  expect(loadConfig(environment).ok).toBe(false);
  expect(recordTrust(file, loaded.trust, environment)).toBe('its record cannot be read');
  expect(unreadable.list()).toEqual([{ data: 'trust', path, fault: { kind: 'damaged' } }]);
  expect(readFileSync(path, 'utf8')).toBe('abc');
});
