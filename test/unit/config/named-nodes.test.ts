/**
 * Tests the ways to name nodes without a configuration file: ranges, user@host, Ansible inventories and the local
 * host.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';

/** Each node as `name address ssh tags`, or the problems. */
const loadNodeSummaries = (flags: Partial<LoadOptions>, files: Readonly<Record<string, string>> = {}) => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-nodes-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text, { mode: 0o600 });
  const loaded = loadConfig({ env: {}, cwd, home: cwd, ...flags });
  if (!loaded.ok) return formatProblems(loaded.problems);
  return loaded.config.inventory.nodes.map(({ name, address, ssh = '-', tags }) =>
    [name, address, ssh, ...tags].join(' '),
  );
};
const loadInventory = (hosts: string, flags = {}) =>
  loadNodeSummaries({ inventoryFile: 'hosts', ...flags }, { hosts });

const INI = `
[web]
web[09:10].example  # the front
[db]
db1 ansible_host=10.0.0.21 motd="{{ a }} b" note={{ c }}
db2:2222 ansible_host='10.0.0.22' ansible_user=deploy
[shop:children]
web
db
[db:vars]
ansible_user = dba
[all:vars]
ansible_user=ops
`;
const YAML = `
all:
  vars: { ansible_user: ops }
  children:
    shop:
      children:
        web:
          hosts:
            web[09:10].example:
        db:
          vars:
            ansible_user: dba
            password: !vault |
              $ANSIBLE_VAULT;1.1;AES256
          hosts:
            db1: { ansible_host: 10.0.0.21, motd: "{{ a }}" }
            db2: { ansible_host: 10.0.0.22, ansible_user: deploy, ansible_port: 2222 }
`;

it.each([INI, YAML])('reads an inventory with children, variables and ranges (%#)', (text) => {
  expect(loadInventory(text)).toEqual([
    'web09.example web09.example ops@web09.example web shop',
    'web10.example web10.example ops@web10.example web shop',
    'db1 10.0.0.21 dba@10.0.0.21 db shop',
    'db2 10.0.0.22 ssh://deploy@10.0.0.22:2222 db shop',
  ]);
  expect(loadInventory(text, { nodes: 'root@@db' })).toEqual([
    'db1 10.0.0.21 root@10.0.0.21 db shop',
    'db2 10.0.0.22 ssh://root@10.0.0.22:2222 db shop',
  ]);
});

it('treats only localhost as the local host, even if other hosts have ansible_connection=local', () => {
  expect(loadInventory('localhost ansible_connection=local\nswitch ansible_connection=local')).toEqual([
    'localhost localhost this-host',
    'switch switch -',
  ]);
});

it.each([
  ['a\nweb[1:1000000]', 'hosts:2: web[1:1000000] names more than 1000 nodes'],
  ['a[1:999][1:999]', 'more than 1000 nodes'],
  ['a ansible_host="{{ ip }}"', 'ansible_host of a is a Jinja template'],
  ['a ansible_user=-oProxyCommand=id', 'a cannot be reached as'],
  ['[a:children]\nb\n[b:children]\na', 'a group contains itself: a in b in a'],
  ['a: &a\n  children:\n    b: *a', 'a group contains itself'],
  ['#!/bin/sh\necho {}', 'it is a program'],
  ['plugin: amazon.aws.aws_ec2', 'it configures a plugin'],
  ['all:\n  hosts: [a', 'it is not valid YAML'],
  ['[web]', 'it names no host'],
])('refuses the inventory %j', (text, message) => expect(loadInventory(text)).toContain(message));

it('expands ranges and accepts user@host in --nodes, and refuses malformed ranges', () => {
  expect(loadNodeSummaries({ nodes: 'n[08-09,11],ops@db' })).toEqual([
    'n08 n08 n08',
    'n09 n09 n09',
    'n11 n11 n11',
    'db db ops@db',
  ]);
  expect(loadNodeSummaries({ nodes: 'n[3-1]' })).toContain('"3-1" in n[3-1] is not a range');
  expect(loadNodeSummaries({ nodes: 'n[1,2' })).toContain('it lacks a "]"');
});

it('falls back to the local host only if neither flags nor a file name nodes', () => {
  const localFallback = { orThisHost: true, hostName: 'jump.example' };
  expect(loadNodeSummaries(localFallback)).toEqual(['jump 127.0.0.1 this-host']);
  expect(loadNodeSummaries({ ...localFallback, nodes: 'a' })).toEqual(['a a a']);
  expect(loadNodeSummaries(localFallback, { 'plasmatop.yaml': 'nodes: [a]' })).toEqual(['a a a']);
  expect(loadNodeSummaries({ ...localFallback, orThisHost: false })).toMatch(
    /"plasmatop node01 node02".*--nodes this-host/u,
  );
});
