/** Which configurations are the same cluster, and what these share. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { maintenanceIn } from '../../../src/act/audit/maintenance-windows.ts';
import { readAudit } from '../../../src/act/audit/read.ts';
import { identityIn, isOfCluster } from '../../../src/act/audit/records.ts';
import { saveClusterIdentity } from '../../../src/config/identity.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import type { Config } from '../../../src/config/types.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';

/** An account, which stores something of each cluster that it loads. */
const operator = () => {
  const home = mkdtempSync(join(tmpdir(), 'pt-identity-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return (settings: object, sshConfig = '', flags: Partial<LoadOptions> = {}): Config => {
    const file = join(home, 'cluster.yaml');
    writeFileSync(join(home, 'ssh_config'), sshConfig);
    writeFileSync(file, JSON.stringify({ ssh: { config: 'ssh_config' }, ...settings }));
    const loaded = loadConfig({ env: {}, cwd: home, home, file, ...flags });
    if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
    saveClusterIdentity(loaded.config);
    return loaded.config;
  };
};

const maintenanceOnNode = (
  node: string,
  { inventory }: Config,
  ids: object = identityIn(inventory, { node }),
) => {
  const record = {
    id: '1',
    ts: '2026-01-01T00:00:00Z',
    phase: 'outcome',
    verb: 'begin-maintenance',
    outcome: 'succeeded',
  };
  return readAudit([JSON.stringify({ ...record, cluster: inventory.cluster, node, ...ids })]).entries;
};

const nodes = ['web', 'db', 'mail'];
const behind = (gate: string, user = 'ops') =>
  `Host gate\n HostName ${gate}\nHost * !gate\n ProxyJump ${user}@gate\n User ${user}\n`;

it('survives added, removed and reordered nodes, a first name, and a choice of nodes', () => {
  const load = operator();
  const first = load({ nodes }, '', { nodes: 'mail' });
  const later = [
    load({ nodes }, '', { nodes: 'ops@web' }),
    load({ nodes }),
    load({ nodes: ['cache', ...nodes] }),
    load({ nodes: ['mail', 'cache', 'db'], cluster: 'shop' }),
    load({ nodes: ['mail', 'cache', 'queue'], topology: 'plasmacloud' }),
    load({}, '', { nodes: 'queue,mail' }),
  ];
  expect(later.map(({ record }) => record.directory)).toEqual(later.map(() => first.record.directory));
  for (const config of later) expect(maintenanceIn(maintenanceOnNode('mail', first), config)).toHaveLength(1);
});

it.each([
  ['other addresses', nodes.map((name, at) => ({ name, address: `10.0.0.${at}` })), behind('a')],
  ['another jump host of the same alias', nodes, behind('b')],
  ['other ports', nodes, `${behind('a')} Port 2222\n`],
  ['a route under a Match', nodes, `${behind('a')}Match host *\n Port 2222\n`],
  ['one machine in common', [{ name: 'web', address: '10.0.0.1' }, 'mail'], behind('a')],
])('keeps a cluster with the same names and %s apart', (_, others, sshConfig) => {
  const load = operator();
  const staging = load({ cluster: 'shop', nodes }, behind('a'));
  const production = load({ cluster: 'shop', nodes: others }, sshConfig);
  expect(production.record.directory).not.toBe(staging.record.directory);
  expect(maintenanceOnNode('web', staging).map((entry) => isOfCluster(entry, production.inventory))).toEqual([
    false,
  ]);
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
});

it('keeps clusters with different written names apart, even if their routes look the same', () => {
  const load = operator();
  const staging = load({ cluster: 'staging', nodes });
  // A look without a name does not join them.
  expect(load({ nodes }).inventory.id).toBe(staging.inventory.id);
  const production = load({ cluster: 'production', nodes });
  expect(production.record.directory).not.toBe(staging.record.directory);
  expect(maintenanceOnNode('web', staging).some((one) => isOfCluster(one, production.inventory))).toBe(false);
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
  expect(maintenanceIn(maintenanceOnNode('web', staging), staging)).toHaveLength(1);
  for (const { cluster, inventory } of [staging, production])
    expect(load({ cluster, nodes: [...nodes, 'cache'] }).inventory.id).toBe(inventory.id);
});

it('keeps clusters without names apart if CanonicalDomains leads to different machines', () => {
  const load = operator();
  const within = (domain: string) =>
    load({ nodes }, `CanonicalizeHostname yes\nCanonicalDomains ${domain}\n`);
  const staging = within('staging.test');
  const production = within('production.test');
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
});

it('shares work between operators with their own accounts, files and pasts', () => {
  const alice = operator();
  const bob = operator();
  alice({ nodes: ['web', 'db'] }, behind('a', 'alice'));
  const hers = alice({ nodes }, behind('a', 'alice'));
  const his = bob({ nodes, cluster: 'shop' }, behind('a', 'bob'));
  expect(maintenanceIn(maintenanceOnNode('db', hers), his)).toHaveLength(1);
  expect(maintenanceIn(maintenanceOnNode('db', his), hers)).toHaveLength(1);
});

it('does not carry work over to another machine of the same name', () => {
  const load = operator();
  const before = load({ nodes });
  const after = load({ nodes }, 'Host web\n HostName 10.0.0.7\n');
  expect(after.inventory.id).toBe(before.inventory.id);
  expect(maintenanceIn(maintenanceOnNode('web', before), after)).toEqual([]);
});

it('keeps a record without ids in the history, but lets it silence nothing', () => {
  const config = operator()({ nodes });
  const old = maintenanceOnNode('web', config, {});
  expect(old.map((entry) => isOfCluster(entry, config.inventory))).toEqual([true]);
  expect(maintenanceIn(old, config)).toEqual([]);
});

it('keeps two clusters apart after one look at both together', () => {
  const load = operator();
  const lists = [
    ['s1', 's2', 'p1', 'p2'],
    ['s1', 's2'],
    ['p1', 'p2'],
  ];
  expect(new Set(lists.map((list) => load({ nodes: list }).inventory.id)).size).toBe(3);
});

it('shares work between operators whose ProxyCommand has their own account and key', () => {
  const through = (user: string) => `Host *\n ProxyCommand ssh -i /home/${user}/key -W %h:%p ${user}@gate\n`;
  const hers = operator()({ nodes }, through('alice'));
  const his = operator()({ nodes }, through('bob'));
  expect(maintenanceIn(maintenanceOnNode('db', hers), his)).toHaveLength(1);
});
