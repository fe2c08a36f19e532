/** Inventories lead where the real Ansible has connected (test/fixtures/ansible), or say what is not followed. */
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
type Taken = { title: string; path: string; files: Files; routes: Record<string, string | null> };

const TAKEN = readFileSync(new URL('../../fixtures/ansible/routes.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line): Taken => JSON.parse(line));

/** Writes the files into the folder `site`, and returns the folder around it. */
const siteOf = (files: Files): string => {
  const cwd = mkdtempSync(join(tmpdir(), 'plasmatop-ansible-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, 'site', name)), { recursive: true });
    writeFileSync(join(cwd, 'site', name), text, { mode: 0o600 });
  }
  return cwd;
};

/** Throws the problems. */
const load = (files: Files, options: Partial<LoadOptions> = {}, cwd = siteOf(files)): Config => {
  const env = { ANSIBLE_CONFIG: '../ansible.cfg' in files ? undefined : '/dev/null', ...options.env };
  const loaded = loadConfig({ cwd, home: cwd, inventoryFile: 'site', ...options, env });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.config;
};

/** The ProxyCommands of the fixtures, and the jump hosts that they log in to. */
const SAME_AS: Files = {
  'ssh -W %h:%p gate': 'gate',
  'ssh -q -W [%h]:%p -l jo gate': 'jo@gate',
  'ssh -W %h:%p -q jo@old': 'jo@old',
  'ssh old -p 2022 -W "%h:%p"': 'old:2022',
};

/** In the words of `ssh -G`. */
const routeOf = ({ ssh = '', sshOptions = [] }: ClusterNode): string => {
  const [, user = '?', host, port = 22] = /^(?:ssh:\/\/)?(?:(.*)@)?([^:]*)(?::(\d+))?$/u.exec(ssh) ?? [];
  const jump = sshOptions.find((option) => /^proxyjump=/iu.test(option))?.slice(10) ?? 'none';
  return `user ${user}, hostname ${host}, port ${port}${jump === 'none' ? '' : `, proxyjump ${jump}`}`;
};

it.each(TAKEN)('connects as Ansible does: $title', ({ path, files, routes }) => {
  const { nodes } = load(files, { inventoryFile: path }).inventory;
  const wanted = Object.entries(routes).map(([name, route]) => [
    name,
    // Without a route, ssh has refused Ansible's arguments.
    route?.replace(/proxycommand (.*)/u, (_, command) => `proxyjump ${SAME_AS[command]}`) ??
      expect.any(String),
  ]);
  expect(Object.fromEntries(nodes.map((node) => [node.name, routeOf(node)]))).toEqual(
    Object.fromEntries(wanted),
  );
});

const withArgs = (args: string): Files => ({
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
])('takes the ProxyCommand %j for no jump host', (command) => {
  expect(() => load(withArgs(`-o 'ProxyCommand=${command}'`))).toThrow(
    'the route to a is not known: its ProxyCommand is not supported',
  );
});

it.each<[Files, string]>([
  [withArgs('-F ssh.cfg'), 'the route to a is not known: its -F'],
  [withArgs('-o HostName=other'), 'the route to a is not known: its HostName'],
  [withArgs('-o " ProxyCommand=id"'), 'the route to a is not known'],
  [withArgs('-J "$(id)"'), 'the route to a is not known: its ProxyJump'],
  [withArgs('-o ProxyJump=none -o ProxyCommand="ssh -W %h:%p gate"'), 'both ProxyJump=none and a jump host'],
  [withArgs('-J'), 'the route to a is not known'],
  [withArgs('-J {{ gate }}'), 'ansible_ssh_common_args of a is a Jinja template'],
  [{ hosts: 'a ansible_ssh_executable=./tunnel' }, 'ansible_ssh_executable'],
  [{ hosts: 'a', 'host_vars/a': 'ansible_host: !vault |\n  $ANSIBLE_VAULT;1.1' }, 'ansible_host of a'],
  [{ hosts: 'a', 'host_vars/a/b.yml': 'a: [' }, 'host_vars/a/b.yml: it is not valid YAML'],
  [{ hosts: 'a', 'host_vars/a': '\0' }, 'host_vars/a: cannot be read'],
  [{ hosts: 'a\n[all:vars]\nansible_user=ops # me' }, 'a cannot be reached as "ops # me@a"'],
  [{ 'aws.yml': 'plugin: aws_ec2' }, 'aws.yml: not read, because it configures a plugin'],
])('refuses %j', (files, message) => expect(() => load(files)).toThrow(message));

it('ends in a circle of links', () => {
  const cwd = siteOf({ hosts: 'a' });
  for (const name of ['x', 'y']) symlinkSync('.', join(cwd, 'site', name));
  expect(() => load({}, {}, cwd)).toThrow(/too many/u);
});

it.each<[Files, string]>([
  [{ 'cloud.py': '#!/bin/sh' }, 'cloud.py: not read, because it is a program'],
  [{ 'aws.yml': 'plugin: aws_ec2' }, 'aws.yml: not read, because it configures a plugin'],
  [{ 'group_vars/all/vault.yml': VAULT }, 'vault.yml: not read, because it is encrypted'],
  [withArgs('-o LocalCommand=id'), 'LocalCommand is not passed on to ssh'],
  [{ 'host_vars/a': 'ansible_ssh_private_key_file: "{{ key }}"' }, 'IdentityFile is not passed on'],
  [{ 'host_vars/a': 'ansible_ssh_pass: "{{ secret }}"' }, ': password is not passed on to ssh, so a login'],
  [{ more: 'b ansible_connection=winrm' }, 'hosts with the connection winrm get no ssh'],
  [{ '../ansible.cfg': '[ssh_connection]\nssh_args = -F ssh.cfg' }, 'ansible.cfg: ssh_args is outside'],
  [{ '../host_vars/a': 'ansible_host: b' }, './host_vars is outside'],
])('says that it passes over %j', (files, message) => {
  const { notes = [], inventory } = load({ hosts: 'a', ...files });
  expect(notes.map((note) => formatProblems([note]))).toEqual([expect.stringContaining(message)]);
  expect(inventory.nodes.find(({ name }) => name === 'a')).not.toHaveProperty('sshOptions');
});

it('names a setting of the environment, and is silent on what changes no route', () => {
  const files = {
    ...withArgs('-C -o ControlPersist=60'),
    '../ansible.cfg': '#remote_user=x\nssh_args=-o ControlPersist=60',
  };
  expect(load(files).notes).toEqual([]);
  expect(load(files, { env: { ANSIBLE_REMOTE_PORT: '2' } }).notes?.[0]?.message).toContain(
    '$ANSIBLE_REMOTE_PORT',
  );
});

it('refuses an unknown route only if that host may be chosen', () => {
  const files = { hosts: 'a\n[web]\nb', 'host_vars/a': 'ansible_user: "{{ who }}"' };
  for (const nodes of ['b', 'root@b'])
    expect(load(files, { nodes }).inventory.nodes).toMatchObject([{ name: 'b' }]);
  for (const nodes of ['a,b', '@web']) expect(() => load(files, { nodes })).toThrow('ansible_user of a');
});

it('passes a key on, and watches the files of the variables', () => {
  const { inventory, files } = load({ hosts: 'a', 'host_vars/a.yml': 'ansible_private_key_file: ~/.ssh/a' });
  expect(inventory.nodes[0]?.sshOptions).toEqual(['IdentityFile=~/.ssh/a']);
  expect(files).toContainEqual(expect.stringMatching(/host_vars\/a\.yml$/u));
});

it('checks a node behind a jump host from there, as its address may be another host here', () => {
  const routes = ['-J gate', '-o ProxyJump=none', ''].map(
    (args) => load(withArgs(args)).inventory.nodes[0]?.via,
  );
  expect(routes).toEqual(['ssh', undefined, undefined]);
});

it('tells the same address behind two jump hosts apart', () => {
  const [one, other] = ['-J staging', '-J prod'].map((args) => load(withArgs(args)).inventory.id);
  expect(one).not.toBe(other);
});

it("wants trust for a node's options in a configuration of the current folder", () => {
  const files = { '../plasmatop.yaml': 'nodes: [{ name: a, sshOptions: [ProxyJump=gate] }]' };
  expect(() => load(files, { inventoryFile: undefined })).toThrow('gives ssh the options "ProxyJump=gate"');
});
