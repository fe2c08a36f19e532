/** Opens the configurations, the trust and the files of discovery that each release has written. */

import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { saveClusterIdentity } from '../../../src/config/identity.ts';
import { loadConfig } from '../../../src/config/load.ts';
import { readServiceHistory, saveServiceHistory } from '../../../src/config/service-history.ts';
import { openStateFile } from '../../../src/config/state-file.ts';
import { EFFECT_TEXTS, recordTrust, type Trust, trustState } from '../../../src/config/trust.ts';
import { REJECTIONS_FORMAT } from '../../../src/discovery/rejections.ts';
import { openDiscoveryStore } from '../../../src/discovery/store.ts';
import { checkKindOf } from '../../../src/model/checks/kinds.ts';
import type { ClusterHealth } from '../../../src/model/cluster.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import { createTestCa } from '../../helpers/tls.ts';
import { type Installation, install, RELEASES } from '../../releases/releases.ts';

const client = await (await createTestCa()).issue();

const load = ({ environment }: Installation, name: string, nodes?: string) => {
  const loaded = loadConfig({ ...environment, file: `${name}/plasmatop.yaml`, nodes });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded;
};

const trustOf = (installation: Installation, name: string): Trust => {
  writeFileSync(join(installation.folder, name, 'client.crt'), client.cert, { mode: 0o600 });
  writeFileSync(join(installation.folder, name, 'client.key'), client.key, { mode: 0o600 });
  return load(installation, name).trust;
};

/** A record belongs to the path at which the release saw the configuration. */
const originalPath = (name: string): string => `/srv/${name}/plasmatop.yaml`;

const trustStateOf = (installation: Installation, name: string) =>
  trustState(originalPath(name), trustOf(installation, name), installation.environment);

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

const onlyFile = ({ folder }: Installation, pattern: string): string =>
  globSync(join(folder, 'state/plasmatop', pattern)).join();

/** Replaces a field of the program until the test ends. */
const reword = (texts: object, name: string, text: unknown): void => {
  const original = Reflect.get(texts, name);
  Reflect.set(texts, name, text);
  onTestFinished(() => void Reflect.set(texts, name, original));
};

describe.each(RELEASES)('the state of %s', (release) => {
  it('keeps its configurations trusted', () => {
    const installation = install(release);
    expect(['shop', 'every-risk'].map((name) => trustStateOf(installation, name))).toEqual([
      'trusted',
      'trusted',
    ]);
  });

  it('keeps them trusted when our own sentences are reworded', () => {
    const installation = install(release);
    for (const effect of Object.keys(EFFECT_TEXTS)) reword(EFFECT_TEXTS, effect, 'may use %');
    reword(checkKindOf({ kind: 'mqtt' } as Parameters<typeof checkKindOf>[0]), 'request', () => 'a login');
    const { riskySettings } = trustOf(installation, 'every-risk');
    expect(riskySettings).toContainEqual({ at: ['users'], does: 'may use "a login"' });
    expect(trustStateOf(installation, 'every-risk')).toBe('trusted');
  });

  it.each([
    ['plasmatop.yaml', 'squeue', 'scancel'],
    ['topology.yaml', 'llen', 'del'],
    ['topology.yaml', 'tracking]', 'makestep]'],
    ['topology.yaml', 'INFO,', 'FLUSHALL,'],
    ['page', 'never', 'always'],
  ])('revokes the trust when, in %s, "%s" becomes "%s"', (name, before, after) => {
    const installation = install(release);
    const path = join(installation.folder, 'every-risk', name);
    writeFileSync(path, readFileSync(path, 'utf8').replace(before, after));
    expect(trustStateOf(installation, 'every-risk')).toBe('changed');
  });

  it('has the trust record that is written today', () => {
    const installation = install(release);
    const records = () =>
      globSync(join(installation.folder, 'state/plasmatop/trusted/*')).map((path) =>
        readFileSync(path, 'utf8'),
      );
    const stored = records();
    recordTrust(originalPath('shop'), trustOf(installation, 'shop'), installation.environment);
    expect(records()).toEqual(stored);
  });

  it('has a topology from discover that loads', () => {
    const { services } = load(install(release), 'discovered').config.topology;
    expect(services.find(({ name }) => name === 'patroni')).toMatchObject({ needs: ['etcd'] });
  });

  it('gives the cluster its id, also with a further node, and is written again in the same way', () => {
    const installation = install(release);
    const path = onlyFile(installation, 'recordings/*.nodes');
    const id = basename(path, '.nodes');
    expect(installation.config.inventory.id).toBe(id);
    expect(load(installation, 'shop', 'node01,node02,node03,node04').config.inventory.id).toBe(id);
    const stored = readJson(path);
    rmSync(path);
    saveClusterIdentity(installation.config);
    expect(readJson(path)).toEqual(stored);
  });

  it('says who replicates whom, and is written again in the same way', () => {
    const installation = install(release);
    const path = onlyFile(installation, 'clusters/*.history');
    const history = readServiceHistory(installation.config);
    const redis = history.find(({ name }) => name === 'redis-server');
    expect(redis?.group?.toSorted()).toEqual(['node02', 'node03']);
    expect(redis?.lastRuns?.map(({ node }) => node).toSorted()).toEqual(['node02', 'node03']);
    const stored = readJson(path);
    rmSync(path);
    const services = history.map(
      ({ name, group, lastRuns }) => [name, { name, lastRuns, primaries: { group } }] as const,
    );
    saveServiceHistory(installation.config, new Map(services) as unknown as ClusterHealth['services']);
    expect(readJson(path)).toEqual(stored);
  });

  it("has discovery's memory, of which nothing is dropped", () => {
    const installation = install(release);
    const { value = {} } = openDiscoveryStore(installation.environment, installation.config.inventory.id);
    expect(value).toEqual(readJson(onlyFile(installation, 'clusters/*.json')));
    const services = value.version === undefined ? [] : value.services;
    const patroni = services.find(({ name }) => name === 'patroni');
    expect(patroni?.nodes.map(({ node }) => node)).toEqual(['node01', 'node02', 'node03']);
    expect(patroni?.needs.map(({ id }) => id)).toContain(services.find(({ name }) => name === 'etcd')?.id);
  });

  it('has the rejected requests, of which nothing is dropped', () => {
    const path = onlyFile(install(release), 'clusters/*.rejected');
    const { value } = openStateFile(path, REJECTIONS_FORMAT);
    expect(value).toEqual(readJson(path));
    expect(value?.map(([, { result }]) => result.response)).toContainEqual({
      kind: 'text',
      body: 'role "plasmatop" does not exist',
    });
  });
});
