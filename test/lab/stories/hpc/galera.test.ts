/** Tests the advice for a real Galera cluster that is down on all three members, and follows that advice. */

import { expect, it } from 'vitest';
import { bareDesk, confirm, type Desk, type Node, nodes, onHost, sh, shown } from '../../hosts.ts';

const FIND_MEMBER = /find the most advanced Galera member/u;
const PROCEDURE = [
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

const onAll = (script: string) => Promise.all(nodes.map((node) => sh(node, script)));
const sql = (node: Node, query: string) => onHost(node, 'mariadb', '-Ne', query);
const untilClusterSize = (size: number) =>
  expect
    .poll(() => sql('node01', "show status like 'wsrep_cluster_size'"))
    .toBe(`wsrep_cluster_size\t${size}`);

/** Replaces Slurm with one MariaDB server on each host. */
const installServers = async (): Promise<void> => {
  await sh('node01', 'systemctl disable -q --now slurmctld slurmdbd mariadb');
  await sh('node01', 'rm /etc/mysql/mariadb.conf.d/90-lab.cnf');
  await onAll('systemctl disable -q --now slurmd; systemctl enable -q mariadb');
};

const formGalera = async (): Promise<void> => {
  await installServers();
  await onAll(`echo '${SETTINGS}' >/etc/mysql/mariadb.conf.d/99-galera.cnf`);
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

const stepsAt = async ({ run }: Desk): Promise<readonly { readonly message: string }[]> =>
  JSON.parse((await run('status', '--json')).stdout).next;

it('shows the bootstrap after an orderly stop, with and without saved state, and then starts the others', async () => {
  await formGalera();
  await sql('node01', 'create user plasmatop');
  const experienced = bareDesk();
  await expect.poll(async () => (await experienced.run('status')).stdout).toMatch(/^mariadb +ok/mu);
  await stopInOrder();
  for (const desk of [experienced, bareDesk()])
    await expect.poll(() => stepsAt(desk)).toMatchObject(PROCEDURE);

  const newcomer = bareDesk();
  const screen = await newcomer.open();
  await screen.until(FIND_MEMBER);
  await screen.press('F');
  await screen.until(/No automatic fix is available/u);

  expect(await onAll(`grep safe_to_bootstrap ${GRASTATE}`)).toEqual(
    [0, 0, 1].map((flag) => `safe_to_bootstrap: ${flag}`),
  );
  await onHost('node03', 'galera_new_cluster');
  // The step is shown at once, but F runs it only when the first member has proved healthy.
  await screen.until(/next +restart mariadb on node01.*F fix/u);
  await confirm(screen, 'F', 'Fix the cluster?');
  await untilClusterSize(3);
  expect(await sql('node01', 'show databases')).toContain('written_on_node03');
});

it('shows the bootstrap after a crash, while members hang in their start and one has failed', async () => {
  await formGalera();
  const screen = await bareDesk().open();
  await screen.until(/▸ mariadb +● ok/u);
  // node03 loses the record of its last view, so it gives up, while the others wait for it.
  await onAll('pkill -STOP -x mariadbd');
  await sh('node03', 'rm /var/lib/mysql/gvwstate.dat');
  await onAll('systemctl kill -s KILL mariadb');
  await expect.poll(() => shown('node03', 'mariadb', 'ActiveState')).toBe('failed');
  expect(await shown('node01', 'mariadb', 'ActiveState')).toBe('activating');
  await screen.until(FIND_MEMBER);
  await expect.poll(() => stepsAt(bareDesk())).toMatchObject(PROCEDURE);

  await onAll('systemctl stop --no-block mariadb; systemctl kill -s KILL mariadb; systemctl stop mariadb');
  for (const position of await onAll('galera_recovery')) expect(position).toMatch(/position=\S+:\d+/u);
  await sh('node02', `sed -i 's/safe_to_bootstrap: 0/safe_to_bootstrap: 1/' ${GRASTATE}; galera_new_cluster`);
  await screen.until((text) => !FIND_MEMBER.test(text) && /restart mariadb on node0[13].*F fix/u.test(text));
  await confirm(screen, 'F', 'Fix the cluster?');
  await untilClusterSize(3);
});

it('shows no bootstrap for standalone servers', async () => {
  await installServers();
  await onAll('systemctl start mariadb; systemctl stop mariadb');
  const words = (await stepsAt(bareDesk())).map((step) => step.message).join('\n');
  expect(words).toContain('mariadb on node01');
  expect(words).not.toContain('Galera');
});
