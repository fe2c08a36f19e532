/** Tests a patch night on the shop: from the console, from the shell, and from the Ansible play of the docs. */

import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, expect, it } from 'vitest';
import { confirmByName } from '../../../e2e/confirm.ts';
import { program } from '../../../e2e/driver.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  holdStart,
  lab,
  type Node,
  nodes,
  type OperatorHost,
  onHost,
  operatorWithoutConfig,
  sh,
  temporaryDirectory,
  unitProperty,
  untilConnected,
  waitForStatusHeadline,
} from '../../hosts.ts';
import { labScript, workerLabEnv } from '../../script.ts';

const HEALTHY = healthyPattern({ nodes: 3 });

beforeEach(async () => {
  for (const node of nodes) await sh(node, 'echo "ops ALL=(ALL) NOPASSWD: ALL" >/etc/sudoers.d/all');
});

const bootIds = (): Promise<readonly string[]> =>
  Promise.all(nodes.map((node) => onHost(node, 'cat', '/proc/sys/kernel/random/boot_id')));

/** The states of the web servers in both HAProxies. */
const serverStates = async (): Promise<readonly string[]> => {
  const query = 's.connect("/run/haproxy/admin.sock"); s.send(b"show stat\\n"); print(s.makefile().read())';
  const script = `import socket; s = socket.socket(socket.AF_UNIX); ${query}`;
  const balancers = ['node01', 'node02'] as const;
  const tables = await Promise.all(balancers.map((node) => onHost(node, 'python3', '-c', script)));
  const rows = tables.flatMap((table) => table.split('\n').filter((row) => row.startsWith('pages,node')));
  return rows.map((row) => row.split(',')[17] ?? '');
};

const ALL_SERVERS_UP = ['UP', 'UP', 'UP', 'UP'];

/** The nodes on which a typed command has begun, in order. */
const patchedNodes = (operator: OperatorHost): readonly Node[] =>
  operator
    .audit()
    .flatMap(({ phase, node, customCommand }) =>
      phase === 'intent' && String(customCommand).startsWith('`') ? [node as Node] : [],
    );

it('one confirmation patches and reboots the three nodes, while a customer orders and loses no write', async () => {
  const operator = operatorWithoutConfig();
  const bootIdsBefore = await bootIds();
  const screen = await operator.open(120, 70);
  await screen.until(/▸ etcd .*● ok, leader/u);
  await screen.until(/▸ patroni\S* .*● ok, (?:leader|primary)/u);
  await untilConnected(screen);
  await screen.press(...paletteKeys('etcd'), '!', 'sudo touch /run/reboot-required', 'enter');
  await screen.until(/one node at a time/u);
  await screen.press('ctrl-o');
  await screen.until(/Patch .*one at a time/u);
  await screen.press('tab');
  const confirmation = await screen.until(
    (text) => /Patch .*HAProxy drains each node.*Type "/su.test(text) && !text.includes('not been checked'),
  );
  await confirmByName(screen, /Type "(.+?)" to continue/u.exec(confirmation)?.[1] ?? '');
  await expect.poll(() => patchedNodes(operator)).toHaveLength(1);

  const rolloutEnd = () => operator.audit().find(({ phase }) => phase === 'rollout-end');
  const orders: { readonly step: number; readonly worked: boolean }[] = [];
  while (rolloutEnd() === undefined) {
    const worked = await lab('use').then(
      () => true,
      () => false,
    );
    orders.push({ step: patchedNodes(operator).length, worked });
  }

  expect(rolloutEnd()).toMatchObject({ outcome: 'done' });
  expect(new Set([...bootIdsBefore, ...(await bootIds())]).size).toBe(6);
  for (const step of [1, 2, 3]) expect(orders).toContainEqual({ step, worked: true });
  // An order can fail only while Patroni replaces the primary, which the first node never is.
  expect(orders).not.toContainEqual({ step: 1, worked: false });
  await expect.poll(() => lab('damage')).toBe('0');
  await expect.poll(serverStates).toEqual(ALL_SERVERS_UP);
});

it('a patch restarts what uses a replaced library, and stops at the node on which its command fails', async () => {
  const operator = operatorWithoutConfig();
  await waitForStatusHeadline(operator, HEALTHY);
  const patch = ['run', 'sudo /usr/local/bin/update', 'etcd', '--rolling', '--canary', '1s', '--json'];
  const plan = JSON.parse((await operator.run(...patch, '--dry-run')).stdout.split('\n')[0] ?? '');
  const [first, second, third] = plan.steps.map(({ target }: { target: Node }) => target) as [
    Node,
    Node,
    Node,
  ];
  const install = (node: Node, script: string) =>
    onHost(node, 'sh', '-c', 'echo "$0" >/usr/local/bin/update; chmod +x /usr/local/bin/update', script);
  // Patroni's PostgreSQL is the only service with this library.
  const library = '$(readlink -f /usr/lib/*-linux-gnu/libxml2.so.2)';
  await install(first, `#!/bin/sh\nf=${library}; cp $f $f.new; mv $f.new $f`);
  await install(second, '#!/bin/sh\necho "No space left on device" >&2; exit 100');
  await install(third, '#!/bin/sh\ntouch /run/touched');
  const invocations = () =>
    Promise.all(['patroni@15-shop', 'etcd'].map((unit) => unitProperty(first, unit, 'InvocationID')));
  const [patroniBefore, etcdBefore] = await invocations();
  const bootIdsBefore = await bootIds();

  const { exitCode, stdout } = await operator.run(...patch, '--confirm', plan.confirmationText);
  const lines = stdout.split('\n').map((line) => JSON.parse(line));

  expect(exitCode, stdout).toBe(1);
  expect(lines.at(-1).actions).toMatchObject([
    { node: first, outcome: 'succeeded', message: expect.stringContaining('restarted patroni') },
    { node: second, outcome: 'failed', message: expect.stringContaining('exit 100') },
  ]);
  expect(lines).toContainEqual(
    expect.objectContaining({ kind: 'output', node: second, text: expect.stringContaining('No space left') }),
  );
  const [patroniAfter, etcdAfter] = await invocations();
  expect([patroniAfter === patroniBefore, etcdAfter === etcdBefore]).toEqual([false, true]);
  expect(await bootIds()).toEqual(bootIdsBefore);
  expect(await sh(third, 'ls /run/touched')).toBe('');
  expect(patchedNodes(operator)).toEqual([first, second]);
  expect(await serverStates()).toEqual(ALL_SERVERS_UP);
});

it('says that a node is rebooting while its own reboot lasts, and gives no advice about sshd', async () => {
  const operator = operatorWithoutConfig();
  const screen = await operator.open(120, 50);
  await screen.until(HEALTHY);
  const releaseSshd = await holdStart('node02', 'ssh');
  const reboot = operator.run('reboot', 'node02', '--confirm', 'node02');
  const header = (await screen.until(/node02 is rebooting/u)).split('1 tree')[0];
  expect(header).not.toMatch(/sshd/u);
  expect((await operator.status()).headline.summary).toMatch(/node02 is rebooting/u);
  await releaseSshd();
  expect((await reboot).exitCode).toBe(0);
  await screen.until(HEALTHY);
});

it('the Ansible play of docs/scripts.md updates and reboots one web server after the other', async () => {
  const directory = temporaryDirectory();
  const docs = readFileSync(new URL('../../../../docs/scripts.md', import.meta.url), 'utf8');
  const files = {
    'play.yaml': /### In an Ansible play.*?```yaml\n(.*?)```/su.exec(docs)?.[1] ?? '',
    hosts: '[web]\nnode01\nnode02\n[database]\nnode03\n',
    plasmatop: `#!/bin/sh\nexec '${process.execPath}' '${program}' -i '${directory}/hosts' "$@"\n`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  chmodSync(join(directory, 'plasmatop'), 0o700);
  const home = temporaryDirectory();
  const operator = operatorWithoutConfig(['-i', join(directory, 'hosts')], home);
  await waitForStatusHeadline(operator, HEALTHY);
  const bootIdsBefore = await bootIds();

  const env = ['HOME', 'XDG_CONFIG_HOME', 'XDG_STATE_HOME'].map((name) => `${name}=${home}`);
  const ansible = ['ansible-playbook', '-i', join(directory, 'hosts'), join(directory, 'play.yaml')];
  const variables = [...env, 'LC_ALL=C.UTF-8', `PATH=${directory}:${process.env.PATH}`];
  // The play runs eight actions, so only the time limit of the whole story applies.
  await execa(labScript, ['jump', 'env', ...variables, ...ansible], { stdin: 'ignore', env: workerLabEnv() });

  const outcomes = operator.audit().filter(({ phase }) => phase === 'outcome');
  expect(outcomes.map(({ node, verb, outcome }) => `${node} ${verb} ${outcome}`)).toEqual(
    ['node01', 'node02'].flatMap((node) =>
      ['drain', 'run', 'undrain', 'run'].map((verb) => `${node} ${verb} succeeded`),
    ),
  );
  expect((await bootIds()).map((id, index) => id === bootIdsBefore[index])).toEqual([false, false, true]);
  await expect.poll(serverStates).toEqual(ALL_SERVERS_UP);
});
