/**
 * Tests when two configurations count as the same cluster. Such configurations share a recording directory and the
 * maintenance windows in the audit log. Each operator has a temporary home folder.
 */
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

/** Creates a home folder. Returns a function that loads a configuration and saves its cluster identity there. */
const newOperatorLoader = () => {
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

/** Audit entries that put the node into maintenance under this configuration. */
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
/** An ssh_config that routes all hosts through a jump host with this host name. */
const viaJumpHost = (jumpHost: string, user = 'ops') =>
  `Host gate\n HostName ${jumpHost}\nHost * !gate\n ProxyJump ${user}@gate\n User ${user}\n`;

it('keeps the cluster identity when nodes are added, removed, reordered or selected, or the cluster gets a name', () => {
  const load = newOperatorLoader();
  const first = load({ nodes }, '', { nodes: 'mail' });
  const laterConfigs = [
    load({ nodes }, '', { nodes: 'ops@web' }),
    load({ nodes }),
    load({ nodes: ['cache', ...nodes] }),
    load({ nodes: ['mail', 'cache', 'db'], cluster: 'shop' }),
    load({ nodes: ['mail', 'cache', 'queue'], topology: 'plasmacloud' }),
    load({}, '', { nodes: 'queue,mail' }),
  ];
  expect(laterConfigs.map(({ record }) => record.directory)).toEqual(
    laterConfigs.map(() => first.record.directory),
  );
  for (const config of laterConfigs)
    expect(maintenanceIn(maintenanceOnNode('mail', first), config)).toHaveLength(1);
});

it.each([
  ['other addresses', nodes.map((name, index) => ({ name, address: `10.0.0.${index}` })), viaJumpHost('a')],
  ['another jump host of the same alias', nodes, viaJumpHost('b')],
  ['other ports', nodes, `${viaJumpHost('a')} Port 2222\n`],
  ['a route under a Match', nodes, `${viaJumpHost('a')}Match host *\n Port 2222\n`],
  ['only one machine in common', [{ name: 'web', address: '10.0.0.1' }, 'mail'], viaJumpHost('a')],
])('treats a cluster with the same node names but %s as a different cluster', (_, others, sshConfig) => {
  const load = newOperatorLoader();
  const staging = load({ cluster: 'shop', nodes }, viaJumpHost('a'));
  const production = load({ cluster: 'shop', nodes: others }, sshConfig);
  expect(production.record.directory).not.toBe(staging.record.directory);
  expect(maintenanceOnNode('web', staging).map((entry) => isOfCluster(entry, production.inventory))).toEqual([
    false,
  ]);
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
});

it('distinguishes clusters with different configured names, even if their ssh routes are equal', () => {
  const load = newOperatorLoader();
  const staging = load({ cluster: 'staging', nodes });
  // Loading the nodes without a cluster name does not merge the two clusters.
  expect(load({ nodes }).inventory.id).toBe(staging.inventory.id);
  const production = load({ cluster: 'production', nodes });
  expect(production.record.directory).not.toBe(staging.record.directory);
  expect(maintenanceOnNode('web', staging).some((one) => isOfCluster(one, production.inventory))).toBe(false);
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
  expect(maintenanceIn(maintenanceOnNode('web', staging), staging)).toHaveLength(1);
  for (const { cluster, inventory } of [staging, production])
    expect(load({ cluster, nodes: [...nodes, 'cache'] }).inventory.id).toBe(inventory.id);
});

it('distinguishes unnamed clusters if CanonicalDomains leads to different machines', () => {
  const load = newOperatorLoader();
  const loadInDomain = (domain: string) =>
    load({ nodes }, `CanonicalizeHostname yes\nCanonicalDomains ${domain}\n`);
  const staging = loadInDomain('staging.test');
  const production = loadInDomain('production.test');
  expect(maintenanceIn(maintenanceOnNode('web', staging), production)).toEqual([]);
});

it('shares maintenance windows between operators with different accounts and configuration files', () => {
  const alice = newOperatorLoader();
  const bob = newOperatorLoader();
  alice({ nodes: ['web', 'db'] }, viaJumpHost('a', 'alice'));
  const aliceConfig = alice({ nodes }, viaJumpHost('a', 'alice'));
  const bobConfig = bob({ nodes, cluster: 'shop' }, viaJumpHost('a', 'bob'));
  expect(maintenanceIn(maintenanceOnNode('db', aliceConfig), bobConfig)).toHaveLength(1);
  expect(maintenanceIn(maintenanceOnNode('db', bobConfig), aliceConfig)).toHaveLength(1);
});

it('does not apply a maintenance window to another machine with the same node name', () => {
  const load = newOperatorLoader();
  const before = load({ nodes });
  const after = load({ nodes }, 'Host web\n HostName 10.0.0.7\n');
  expect(after.inventory.id).toBe(before.inventory.id);
  expect(maintenanceIn(maintenanceOnNode('web', before), after)).toEqual([]);
});

it('an audit record without ids belongs to no cluster, and its maintenance window is ignored', () => {
  const config = newOperatorLoader()({ nodes });
  const entriesWithoutIds = maintenanceOnNode('web', config, {});
  expect(entriesWithoutIds.map((entry) => isOfCluster(entry, config.inventory))).toEqual([false]);
  expect(maintenanceIn(entriesWithoutIds, config)).toEqual([]);
});

it('the node lists s1,s2 and p1,p2 get different cluster ids, even after all four nodes were loaded as one cluster', () => {
  const load = newOperatorLoader();
  const lists = [
    ['s1', 's2', 'p1', 'p2'],
    ['s1', 's2'],
    ['p1', 'p2'],
  ];
  expect(new Set(lists.map((list) => load({ nodes: list }).inventory.id)).size).toBe(3);
});

it('shares maintenance windows between operators whose ProxyCommands differ only in account and key', () => {
  const proxyCommandFor = (user: string) =>
    `Host *\n ProxyCommand ssh -i /home/${user}/key -W %h:%p ${user}@gate\n`;
  const aliceConfig = newOperatorLoader()({ nodes }, proxyCommandFor('alice'));
  const bobConfig = newOperatorLoader()({ nodes }, proxyCommandFor('bob'));
  expect(maintenanceIn(maintenanceOnNode('db', aliceConfig), bobConfig)).toHaveLength(1);
});
