/**
 * Tests the import of Ansible inventories from a temporary folder. The resulting ssh routes are compared with those
 * that real Ansible used (test/fixtures/ansible). Unsupported settings must be refused or reported.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../../src/config/load.ts';
import type { LoadOptions } from '../../../src/config/load-inputs.ts';
import type { Config } from '../../../src/config/types.ts';
import { formatProblems } from '../../../src/model/config-problem.ts';
import type { ClusterNode } from '../../../src/model/inventory.ts';

type Files = Readonly<Record<string, string>>;
type RecordedCase = { title: string; path: string; files: Files; routes: Record<string, string | null> };

const RECORDED_CASES = readFileSync(new URL('../../fixtures/ansible/routes.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line): RecordedCase => JSON.parse(line));

/** Writes the files into the folder `site`, and returns the folder around it. */
const writeSite = (files: Files): string => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-ansible-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, 'site', name)), { recursive: true });
    writeFileSync(join(cwd, 'site', name), text, { mode: 0o600 });
  }
  return cwd;
};

/** Loads `files` as an inventory, and throws if the loader reports problems. */
const load = (files: Files, options: Partial<LoadOptions> = {}, cwd = writeSite(files)): Config => {
  const env = { ANSIBLE_CONFIG: '../ansible.cfg' in files ? undefined : '/dev/null', ...options.env };
  const loaded = loadConfig({ cwd, home: cwd, inventoryFile: 'site', ...options, env });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.config;
};

/** The ProxyCommands of the fixtures, and the jump hosts that they log in to. */
const JUMP_HOST_BY_PROXY_COMMAND: Files = {
  'ssh -W %h:%p gate': 'gate',
  'ssh -q -W [%h]:%p -l jo gate': 'jo@gate',
  'ssh -W %h:%p -q jo@old': 'jo@old',
  'ssh old -p 2022 -W "%h:%p"': 'old:2022',
};

/** Formats the route to a node with the keywords that `ssh -G` prints. */
const routeOf = ({ ssh = '', sshOptions = [] }: ClusterNode): string => {
  const [, user = '?', host, port = 22] = /^(?:ssh:\/\/)?(?:(.*)@)?([^:]*)(?::(\d+))?$/u.exec(ssh) ?? [];
  const jump = sshOptions.find((option) => /^proxyjump=/iu.test(option))?.slice(10) ?? 'none';
  return `user ${user}, hostname ${host}, port ${port}${jump === 'none' ? '' : `, proxyjump ${jump}`}`;
};

it.each(RECORDED_CASES)(
  'derives the same ssh connection settings from an inventory as Ansible does: $title',
  ({ path, files, routes }) => {
    const { nodes } = load(files, { inventoryFile: path }).inventory;
    const expectedRoutes = Object.entries(routes).map(([name, route]) => [
      name,
      // Without a route, ssh has refused Ansible's arguments.
      route?.replace(
        /proxycommand (.*)/u,
        (_, command) => `proxyjump ${JUMP_HOST_BY_PROXY_COMMAND[command]}`,
      ) ?? expect.any(String),
    ]);
    expect(Object.fromEntries(nodes.map((node) => [node.name, routeOf(node)]))).toEqual(
      Object.fromEntries(expectedRoutes),
    );
  },
);

/** An inventory with the single host `a` and this value of ansible_ssh_common_args. */
const inventoryWithSshArgs = (args: string): Files => ({
  hosts: 'a',
  'group_vars/all': JSON.stringify({ ansible_ssh_common_args: args }),
});
const VAULT = '$ANSIBLE_VAULT;1.1;AES256\n6162';

it.each([
  'nc %h %p',
  'ssh gate nc %h %p',
  'ssh -W other:22 gate',
  'ssh -W %h:%p gate; id',
  'ssh -W %h:%p $GATE',
  'ssh -W %h:%p gate:2022',
  'ssh -W %h:%p gate,inner',
  'ssh -W %h:%p none',
  'ssh -W %h:%p -l jo ann@gate',
  'ssh -W %h:%p -i key gate',
  'ssh -W %h:%p -F config gate',
  'ssh -W %h:%p -p 1 -o HostName=other gate',
])('refuses the ProxyCommand %j, which is not equivalent to a plain jump host', (command) => {
  expect(() => load(inventoryWithSshArgs(`-o 'ProxyCommand=${command}'`))).toThrow(
    'the route to a is not known: its ProxyCommand is not supported',
  );
});

it.each<[Files, string]>([
  [inventoryWithSshArgs('-F ssh.cfg'), 'the route to a is not known: its -F'],
  [inventoryWithSshArgs('-o HostName=other'), 'the route to a is not known: its HostName'],
  [inventoryWithSshArgs('-o " ProxyCommand=id"'), 'the route to a is not known'],
  [inventoryWithSshArgs('-J "$(id)"'), 'the route to a is not known: its ProxyJump'],
  [
    inventoryWithSshArgs('-o ProxyJump=none -o ProxyCommand="ssh -W %h:%p gate"'),
    'both ProxyJump=none and a jump host',
  ],
  [inventoryWithSshArgs('-J'), 'the route to a is not known'],
  [inventoryWithSshArgs('-J {{ gate }}'), 'ansible_ssh_common_args of a is a Jinja template'],
  [{ hosts: 'a ansible_ssh_executable=./tunnel' }, 'ansible_ssh_executable'],
  [{ hosts: 'a', 'host_vars/a': 'ansible_host: !vault |\n  $ANSIBLE_VAULT;1.1' }, 'ansible_host of a'],
  [{ hosts: 'a', 'host_vars/a/b.yml': 'a: [' }, 'host_vars/a/b.yml: it is not valid YAML'],
  [{ hosts: 'a', 'host_vars/a': '\0' }, 'host_vars/a: cannot be read'],
  [{ hosts: 'a\n[all:vars]\nansible_user=ops # me' }, 'a cannot be reached as "ops # me@a"'],
  [{ 'aws.yml': 'plugin: aws_ec2' }, 'aws.yml: not read, because it configures a plugin'],
])('refuses an inventory whose ssh route cannot be determined: %j', (files, message) =>
  expect(() => load(files)).toThrow(message),
);

it('reports an error for a symlink loop in the inventory folder', () => {
  const cwd = writeSite({ hosts: 'a' });
  for (const name of ['x', 'y']) symlinkSync('.', join(cwd, 'site', name));
  expect(() => load({}, {}, cwd)).toThrow(/too many/u);
});

it.each<[Files, string]>([
  [{ 'cloud.py': '#!/bin/sh' }, 'cloud.py: not read, because it is a program'],
  [{ 'aws.yml': 'plugin: aws_ec2' }, 'aws.yml: not read, because it configures a plugin'],
  [{ 'group_vars/all/vault.yml': VAULT }, 'vault.yml: not read, because it is encrypted'],
  [inventoryWithSshArgs('-o LocalCommand=id'), 'LocalCommand is not passed on to ssh'],
  [{ 'host_vars/a': 'ansible_ssh_private_key_file: "{{ key }}"' }, 'IdentityFile is not passed on'],
  [{ 'host_vars/a': 'ansible_ssh_pass: "{{ secret }}"' }, ': password is not passed on to ssh, so a login'],
  [{ more: 'b ansible_connection=winrm' }, 'hosts with the connection winrm get no ssh'],
  [{ '../ansible.cfg': '[ssh_connection]\nssh_args = -F ssh.cfg' }, 'ansible.cfg: ssh_args is outside'],
  [{ '../host_vars/a': 'ansible_host: b' }, './host_vars is outside'],
])('adds a note about an ignored file or setting: %j', (files, message) => {
  const { notes = [], inventory } = load({ hosts: 'a', ...files });
  expect(notes.map((note) => formatProblems([note]))).toEqual([expect.stringContaining(message)]);
  expect(inventory.nodes.find(({ name }) => name === 'a')).not.toHaveProperty('sshOptions');
});

it('adds a note for $ANSIBLE_REMOTE_PORT, but none for options that do not affect the route', () => {
  const files = {
    ...inventoryWithSshArgs('-C -o ControlPersist=60'),
    '../ansible.cfg': '#remote_user=x\nssh_args=-o ControlPersist=60',
  };
  expect(load(files).notes).toEqual([]);
  expect(load(files, { env: { ANSIBLE_REMOTE_PORT: '2' } }).notes?.[0]?.message).toContain(
    '$ANSIBLE_REMOTE_PORT',
  );
});

it('a Jinja template in the ansible_user of a host is an error if --nodes names that host or a group, but not if it names only another host', () => {
  const files = { hosts: 'a\n[web]\nb', 'host_vars/a': 'ansible_user: "{{ who }}"' };
  for (const nodes of ['b', 'root@b'])
    expect(load(files, { nodes }).inventory.nodes).toMatchObject([{ name: 'b' }]);
  for (const nodes of ['a,b', '@web']) expect(() => load(files, { nodes })).toThrow('ansible_user of a');
});

it('passes the private key file to ssh, and watches host_vars files for changes', () => {
  const { inventory, files } = load({ hosts: 'a', 'host_vars/a.yml': 'ansible_private_key_file: ~/.ssh/a' });
  expect(inventory.nodes[0]?.sshOptions).toEqual(['IdentityFile=~/.ssh/a']);
  expect(files).toContainEqual(expect.stringMatching(/host_vars\/a\.yml$/u));
});

it('runs the checks of a node over ssh if the node is behind a jump host', () => {
  const routes = ['-J gate', '-o ProxyJump=none', ''].map(
    (args) => load(inventoryWithSshArgs(args)).inventory.nodes[0]?.via,
  );
  expect(routes).toEqual(['ssh', undefined, undefined]);
});

it('gives different cluster ids to the same address behind different jump hosts', () => {
  const [one, other] = ['-J staging', '-J prod'].map((args) => load(inventoryWithSshArgs(args)).inventory.id);
  expect(one).not.toBe(other);
});

it('requires trust for the sshOptions of a node in a configuration in the current folder', () => {
  const files = { '../plasmatop.yaml': 'nodes: [{ name: a, sshOptions: [ProxyJump=gate] }]' };
  expect(() => load(files, { inventoryFile: undefined })).toThrow('gives ssh the options "ProxyJump=gate"');
});
