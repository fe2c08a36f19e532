/** Tests the advice for a real Galera cluster that is down on all three members, and follows that advice. */

import { expect, it } from 'vitest';
import {
  type Node,
  nodes,
  type OperatorHost,
  onHost,
  operatorWithoutConfig,
  pressAndConfirm,
  sh,
  unitProperty,
} from '../../hosts.ts';

const FIND_MEMBER = /find the most advanced Galera member/u;
const BOOTSTRAP_STEPS = [
  { message: expect.stringMatching(FIND_MEMBER) },
  { message: expect.stringContaining('galera_new_cluster') },
];
const GRASTATE = '/var/lib/mysql/grastate.dat';
const SETTINGS = `[mysqld]
bind-address = 0.0.0.0
binlog_format = row
wsrep_on = ON
wsrep_provider = /usr/lib/galera/libgalera_smm.so
wsrep_provider_options = gcache.size=8M
wsrep_cluster_address = gcomm://${nodes.join(',')}`;

const onAllHosts = (script: string) => Promise.all(nodes.map((node) => sh(node, script)));
const sql = (node: Node, query: string) => onHost(node, 'mariadb', '-Ne', query);
const untilClusterSize = (size: number) =>
  expect
    .poll(() => sql('node01', "show status like 'wsrep_cluster_size'"))
    .toBe(`wsrep_cluster_size\t${size}`);

/** Replaces Slurm with one MariaDB server on each host. */
const installServers = async (): Promise<void> => {
  await sh('node01', 'systemctl disable -q --now slurmctld slurmdbd mariadb');
  await sh('node01', 'rm /etc/mysql/mariadb.conf.d/90-lab.cnf');
  await onAllHosts('systemctl disable -q --now slurmd; systemctl enable -q mariadb');
};

const formGalera = async (): Promise<void> => {
  await installServers();
  await onAllHosts(`echo '${SETTINGS}' >/etc/mysql/mariadb.conf.d/99-galera.cnf`);
  await onHost('node01', 'galera_new_cluster');
  for (const node of nodes) await sh(node, 'systemctl start mariadb');
  await untilClusterSize(3);
};

/** Stops the members in order, each after a write, so that node03 is the most advanced. */
const stopInOrder = async (): Promise<void> => {
  for (const node of nodes) {
    await sql(node, `create database written_on_${node}`);
    await sh(node, 'systemctl stop mariadb');
  }
};

/** Returns the next steps that `status --json` advises. */
const advisedSteps = async ({ run }: OperatorHost): Promise<readonly { readonly message: string }[]> =>
  JSON.parse((await run('status', '--json')).stdout).next;

it('advises a Galera bootstrap after an orderly stop, and the other members are started by name after the bootstrap', async () => {
  await formGalera();
  await sql('node01', 'create user plasmatop');
  const operatorWithState = operatorWithoutConfig();
  await expect.poll(async () => (await operatorWithState.run('status')).stdout).toMatch(/^mariadb +ok/mu);
  await stopInOrder();
  for (const operator of [operatorWithState, operatorWithoutConfig()])
    await expect.poll(() => advisedSteps(operator)).toMatchObject(BOOTSTRAP_STEPS);

  const operatorWithoutState = operatorWithoutConfig();
  const screen = await operatorWithoutState.open();
  await screen.until(FIND_MEMBER);
  await screen.press('F');
  await screen.until(/No automatic fix is available/u);

  expect(await onAllHosts(`grep safe_to_bootstrap ${GRASTATE}`)).toEqual(
    [0, 0, 1].map((flag) => `safe_to_bootstrap: ${flag}`),
  );
  await onHost('node03', 'galera_new_cluster');
  await screen.until(/next +restart mariadb on node01 \(not known to be safe\)/u);
  for (const node of ['node01', 'node02'])
    expect(await operatorWithState.run('start', `mariadb@${node}`, '--confirm', 'mariadb')).toMatchObject({
      exitCode: 0,
    });
  await untilClusterSize(3);
  expect(await sql('node01', 'show databases')).toContain('written_on_node03');
});

it('advises a Galera bootstrap after a crash, while two members hang in their start and one has failed', async () => {
  await formGalera();
  const screen = await operatorWithoutConfig().open();
  await screen.until(/▸ mariadb .*● ok/u);
  // node03 loses the record of its last view, so it gives up, while the others wait for it.
  await onAllHosts('pkill -STOP -x mariadbd');
  await sh('node03', 'rm /var/lib/mysql/gvwstate.dat');
  await onAllHosts('systemctl kill -s KILL mariadb');
  await expect.poll(() => unitProperty('node03', 'mariadb', 'ActiveState')).toBe('failed');
  expect(await unitProperty('node01', 'mariadb', 'ActiveState')).toBe('activating');
  await screen.until(FIND_MEMBER);
  await expect.poll(() => advisedSteps(operatorWithoutConfig())).toMatchObject(BOOTSTRAP_STEPS);

  await onAllHosts(
    'systemctl stop --no-block mariadb; systemctl kill -s KILL mariadb; systemctl stop mariadb',
  );
  for (const position of await onAllHosts('galera_recovery')) expect(position).toMatch(/position=\S+:\d+/u);
  await sh('node02', `sed -i 's/safe_to_bootstrap: 0/safe_to_bootstrap: 1/' ${GRASTATE}; galera_new_cluster`);
  await screen.until((text) => !FIND_MEMBER.test(text) && /restart mariadb on node0[13].*F fix/u.test(text));
  await pressAndConfirm(screen, 'F', 'Fix: ');
  await untilClusterSize(3);
});

it('advises no Galera bootstrap for standalone MariaDB servers', async () => {
  await installServers();
  await onAllHosts('systemctl start mariadb; systemctl stop mariadb');
  const advice = (await advisedSteps(operatorWithoutConfig())).map((step) => step.message).join('\n');
  expect(advice).toContain('mariadb on node01');
  expect(advice).not.toContain('Galera');
});
