/**
 * Records how the real Ansible connects to the hosts of sample inventories, and prints the results in the format of
 * test/fixtures/ansible/routes.jsonl. A fake ssh passes Ansible's arguments to `ssh -G`, so each result is the
 * configuration that ssh would use.
 * Usage: node scripts/ansible-routes.ts [COUNT of random inventories] [SEED], with `ansible` in PATH.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import * as fc from 'fast-check';
import { stringify } from 'yaml';

type Case = { readonly title: string; readonly path: string; readonly files: Record<string, string> };

const ini = (title: string, hosts: string, more = {}): Case => ({
  title,
  path: 'site/hosts',
  files: { hosts, ...more },
});

const HANDWRITTEN: readonly Case[] = [
  ini(
    'old spellings, a second mention and priorities',
    `[old]
a ansible_user=deploy ansible_port=2200
d ansible_ssh_host=10.0.0.2 ansible_host=10.0.0.1
[first]
b
c
[second]
b:2222
c
[first:vars]
ansible_user=first
ansible_group_priority=10
[second:vars]
ansible_user=second
[old:vars]
ansible_ssh_user=root
ansible_ssh_port=22`,
  ),
  ini('variables beside the file', '[web]\nweb1\nweb2\nweb3\n[web:vars]\nansible_user=www', {
    'host_vars/web1.yml': 'ansible_host: node01',
    'host_vars/web1.yaml': 'ansible_host: hidden',
    'host_vars/web2/a.yml': 'ansible_host: early\nansible_port: 2201',
    'host_vars/web2/b/c': 'ansible_host: late',
    'host_vars/web2/c.txt': 'ansible_host: text',
    'host_vars/web2/d~': 'ansible_host: backup',
    'host_vars/web2.yml': 'ansible_host: hidden',
    'host_vars/web3.json': '{"ansible_port": 2203, "ansible_user": null}',
    'group_vars/all.yml': 'ansible_user: ops',
    'group_vars/web.yml': '---\n# nothing yet\n',
  }),
  ini('a host with the name of its group', '[db]\ndb ansible_host=10.0.0.1\ndb2'),
  ini(
    'a host with the name of a later group',
    '[top:children]\ndb\n[web]\ndb ansible_host=10.0.0.1\n[db]\ndb2',
  ),
  ini('hosts without a group', 'a\nb\n[all]\nc\n[web]\nb\n[ungrouped:vars]\nansible_port=2201'),
  ini(
    'quotes and comments',
    String.raw`a ansible_user="'ops'" ansible_port='2201' # a comment
b ansible_ssh_common_args="-o ProxyCommand=\"ssh -W %h:%p gate\""
c ansible_ssh_common_args=-J\ gate ansible_user=None
[g]
d
[g:vars]
ansible_port = 2202 # a comment
ansible_user="ops" # a comment
ansible_ssh_common_args="-o ProxyCommand=\"ssh -q -W [%h]:%p -l jo gate\""`.replaceAll('\n', '\r\n'),
  ),
  {
    title: 'a folder',
    path: 'site',
    files: {
      '10-web.ini': '[web]\nweb[1:2]:2201 ansible_user=first',
      '20-more/db.yml': 'db:\n  hosts:\n    web1:2202:\n      ansible_user: second\n    db1:',
      '20-more/group_vars/db.yml': 'ansible_user: nested',
      'group_vars/db': 'ansible_ssh_common_args: -J gate',
      'README.md': 'Our hosts.',
      'hosts.bak': 'gone',
      '.hidden': 'gone',
    },
  },
];

const ARGS = [
  ...[
    '-J gate',
    '-Jjo@gate:2022,inner',
    '-o ProxyJump=gate2',
    '-o "proxyjump gate3"',
    '-oProxyJump=none',
    '',
  ],
  ...['-o ProxyCommand="ssh -W %h:%p -q jo@old"', `-o 'ProxyCommand=ssh old -p 2022 -W "%h:%p"'`],
  ...['-p 2300', '-l arg', '-o User=opt -o Port=2301', '-C -o StrictHostKeyChecking=no'],
];
const VALUES = {
  host: ['10.0.0.1', '10.0.0.2', 'real.example', 'other'],
  user: ['ann', 'bob', 'cy', 'di'],
  port: [22, 2201, 2202, 2203],
};
const GROUPS = ['all', 'zone', 'db', 'web', 'Edge', 'app', 'ungrouped'];
const HOSTS = ['h1', 'h2', 'h3', 'h4', 'db', 'h5.example'];

const pair = (name: string, values: readonly unknown[]) =>
  fc.tuple(fc.constant(`ansible_${name}`), fc.constantFrom(...values));
const vars = fc
  .array(
    fc.oneof(
      ...Object.entries(VALUES).flatMap(([name, values]) => [
        { weight: 4, arbitrary: pair(name, [...values, ...(name === 'host' ? [] : [null])]) },
        pair(`ssh_${name}`, values),
      ]),
      { weight: 3, arbitrary: pair('ssh_common_args', ARGS) },
      pair('ssh_extra_args', ARGS),
      pair('ssh_args', ARGS),
      { weight: 3, arbitrary: pair('group_priority', [0, 2, 10]) },
    ),
    { maxLength: 2 },
  )
  .map((pairs) => Object.fromEntries(pairs));
const mention = fc.tuple(fc.constantFrom(...HOSTS), fc.constantFrom('', '', ':2400', ':2401'), vars);
const group = fc.record({
  name: fc.constantFrom(...GROUPS),
  hosts: fc.array(mention, { minLength: 1, maxLength: 3 }),
  children: fc.subarray(GROUPS.slice(1, -1), { maxLength: 2 }),
  vars,
});
const source = fc.tuple(
  fc.boolean(),
  fc.uniqueArray(group, { minLength: 2, maxLength: 4, selector: ({ name }) => name }),
);
const varsFile = fc.tuple(
  fc.constantFrom(...GROUPS.map((name) => `group_vars/${name}`), ...HOSTS.map((name) => `host_vars/${name}`)),
  fc.constantFrom('.yml', '.yaml', '/a.yml', '/b', '/c.off'),
  vars,
);

const python = (value: unknown): string => (value === null ? 'None' : JSON.stringify(value));

const textOf = ([isYaml, drawnGroups]: typeof source extends fc.Arbitrary<infer T> ? T : never): string => {
  // A group may have only later groups as children, which prevents cycles.
  const groups = drawnGroups.map((one) => ({
    ...one,
    children: one.children.filter((child) => GROUPS.indexOf(child) > GROUPS.indexOf(one.name)),
  }));
  const assignments = (variables: object) =>
    Object.entries(variables).map(([key, value]) => `${key}=${python(value)}`);
  const sections = groups.flatMap(({ name, hosts, children, vars }) => [
    `[${name}]`,
    ...hosts.map(([host, port, hostVars]) => [host + port, ...assignments(hostVars)].join(' ')),
    `[${name}:vars]`,
    ...assignments(vars),
    `[${name}:children]`,
    ...children,
    ...children.map((child) => `[${child}]`),
  ]);
  const bodies = groups.map(({ name, hosts, children, vars }) => [
    name,
    {
      hosts: Object.fromEntries(hosts.map(([host, port, hostVars]) => [host + port, hostVars])),
      vars,
      children: Object.fromEntries(children.map((child) => [child, null])),
    },
  ]);
  return isYaml ? stringify(Object.fromEntries(bodies)) : sections.join('\n');
};

const [count = 40, seed = 1] = process.argv.slice(2).map(Number);
const site = fc.tuple(fc.array(source, { minLength: 1, maxLength: 2 }), fc.array(varsFile, { maxLength: 6 }));
const random = (await fc.sample(fc.noBias(site), { numRuns: count, seed })).map(
  ([sources, more], index): Case => ({
    title: `random ${seed}.${index}`,
    path: sources.length > 1 ? 'site' : 'site/hosts0',
    files: Object.fromEntries([
      ...sources.map((one, at) => [`hosts${at}`, textOf(one)]),
      ...more.map(([stem, end, variables]) => [stem + end, stringify(variables)]),
    ]),
  }),
);

const [ssh, version] = ['command -v ssh', 'ansible --version'].map(
  (line) => execFileSync('sh', ['-c', line], { encoding: 'utf8' }).split('\n')[0],
);
/**
 * The fake ssh. The user is "?" if Ansible sets none. `ssh -G` prints nothing if it rejects the arguments, for example
 * two jump hosts.
 */
const FAKE_SSH = `#!/bin/sh
for last; do :; done
echo 'User ?' >config.$$
${ssh} -G -F config.$$ "$@" >"routes/\${last#true }" || true
`;

for (const one of [...HANDWRITTEN, ...random]) {
  const cwd = mkdtempSync(join(tmpdir(), 'ansible-'));
  for (const [name, text] of Object.entries(one.files)) {
    mkdirSync(dirname(join(cwd, 'site', name)), { recursive: true });
    writeFileSync(join(cwd, 'site', name), text);
  }
  mkdirSync(join(cwd, 'routes'));
  writeFileSync(join(cwd, 'ssh'), FAKE_SSH, { mode: 0o700 });
  const env = { PATH: `${cwd}:${process.env.PATH}`, HOME: cwd, LC_ALL: 'C.UTF-8' };
  const result = spawnSync(
    'ansible',
    ['all', '-i', one.path, '-m', 'raw', '-a', 'true {{ inventory_hostname }}'],
    { cwd, env },
  );
  if (result.status !== 0 || result.stderr.includes('Unable to parse'))
    throw new Error(`${one.title}: ${result.stderr}`);
  const routes = readdirSync(join(cwd, 'routes')).map((name) => {
    const text = readFileSync(join(cwd, 'routes', name), 'utf8');
    const lines = text.match(/^(?:user|hostname|port|proxyjump|proxycommand) .*/gmu);
    return [name, lines?.join(', ') ?? null];
  });
  console.log(JSON.stringify({ ...one, version, routes: Object.fromEntries(routes) }));
  rmSync(cwd, { recursive: true });
}
