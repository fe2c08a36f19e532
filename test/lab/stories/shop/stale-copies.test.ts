/**
 * Tests on a real Patroni, Redis and etcd that an ordinary confirmation neither promotes a stale replica nor relies on
 * a dead voter. `lab('use')` writes an order to the database, and `lab('damage')` counts the lost orders.
 */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import type { Session } from '../../../e2e/driver.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern, NEXT_LABEL, pattern, READY_FOR_YES } from '../../../helpers/screen-text.ts';
import {
  addDropIn,
  EXIT_NOT_CONFIRMED,
  lab,
  type Node,
  nodes,
  onHost,
  operatorWithoutConfig,
  sh,
  unitProperty,
  unwrapText,
} from '../../hosts.ts';

const healthyHeadline = healthyPattern({ nodes: 3 });
const PATRONI = 'patroni@15-shop';

const findPrimary = async (): Promise<Node> => {
  const roles = await Promise.all(
    nodes.map((node) =>
      onHost(node, 'psql', '-Atq', '-h', '127.0.0.1', '-U', 'postgres', '-c', 'select pg_is_in_recovery()'),
    ),
  );
  return nodes[roles.indexOf('f')] as Node;
};

/** Waits until the console counts the votes of all three members. Ends in the tree. */
const untilAllVote = async (session: Session): Promise<void> => {
  await session.until(healthyHeadline);
  await session.press(...paletteKeys('blind spots'));
  await session.until((text) => healthyHeadline.test(text) && /patroni ●●● 3 of 3 votes/iu.test(text));
  await session.press('1');
};

const stopPatroni = (node: Node): Promise<string> => onHost(node, 'systemctl', 'stop', PATRONI);

const crashPatroni = async (node: Node): Promise<string> => {
  await addDropIn(node, PATRONI, '[Service]\nRestart=no');
  return onHost(node, 'systemctl', 'kill', '-s', 'KILL', PATRONI);
};

/** Opens a console, stops both replicas, and then places orders that only the primary has. */
const withStaleReplicas = async (takeDown = stopPatroni) => {
  const operator = operatorWithoutConfig();
  const session = await operator.open(160, 40);
  await untilAllVote(session);
  const leader = await findPrimary();
  const replicas = nodes.filter((node) => node !== leader);
  await expect.poll(() => lab('use')).toBe('');
  await Promise.all(replicas.map(takeDown));
  for (let orders = 0; orders < 5; orders += 1) await lab('use');
  await session.until(/patroni .*1 of 3/iu);
  return { operator, session, leader, replicas };
};

it('the fix starts the last primary before its stale replicas, and loses no writes', async () => {
  const { operator, session, leader } = await withStaleReplicas(crashPatroni);
  await crashPatroni(leader);
  await session.until(new RegExp(`${NEXT_LABEL}  .* patroni on ${leader} .*F fix`, 'u'));
  await session.press('F');
  await confirmDialog(session);
  for (const steps of [1, 2, 3])
    await expect
      .poll(() => operator.audit().filter(({ phase }) => phase === 'outcome').length)
      .toBeGreaterThanOrEqual(steps);
  await expect.poll(() => operator.audit().at(-1)).toMatchObject({ phase: 'rollout-end' });
  const actionRecords = operator.audit().filter(({ phase }) => phase === 'intent' || phase === 'outcome');
  expect(actionRecords.slice(0, 2).map(({ node }) => node)).toEqual([leader, leader]);
  expect(operator.audit().at(-1)).toMatchObject({ outcome: 'done' });
  expect(actionRecords).toHaveLength(6);
  expect({ leader: await findPrimary(), lostOrders: await lab('damage') }).toEqual({
    leader,
    lostOrders: '0',
  });
});

it('while the primary is powered off, a stale replica is not started without typed confirmation by the palette, the fix or start --yes', async () => {
  const { operator, session, leader, replicas } = await withStaleReplicas();
  await lab('yank', leader);
  await session.until(new RegExp(`${NEXT_LABEL}  .*check power and network of ${leader}`, 'u'));
  await session.press(...paletteKeys(`start patroni ${replicas[0]}`));
  expect(unwrapText(await session.until(/Type "patroni"/u))).toContain(
    `${leader} was the last primary of patroni`,
  );
  await session.press('esc', 'F');
  await session.until(new RegExp(`needs your decision: ${leader} was the last primary`, 'u'));
  const { exitCode, stdout } = await operatorWithoutConfig().run('start', `patroni@${replicas[0]}`, '--yes');
  expect({ exitCode, stdout }).toEqual({
    exitCode: EXIT_NOT_CONFIRMED,
    stdout: expect.stringContaining('last primary of patroni is not known'),
  });
  expect(operator.audit()).toEqual([]);
  for (const node of replicas) expect(await unitProperty(node, PATRONI, 'ActiveState')).toBe('inactive');
});

it("requires the typed name to run a timer's job that would start a stale replica through Requires=", async () => {
  // Discovery ignores a timer that is not enabled, so only systemd knows what its job requires.
  const script = `cd /run/systemd/system
    printf '[Unit]\\nRequires=${PATRONI}.service\\n[Service]\\nType=oneshot\\nExecStart=true\\n' >dump.service
    printf '[Timer]\\nOnCalendar=*-07-01\\n' >dump.timer
    systemctl daemon-reload; systemctl start dump.timer`;
  const { operator, session, leader, replicas } = await withStaleReplicas();
  await sh(replicas[0] as Node, script);
  await onHost(leader, 'systemctl', 'stop', PATRONI);
  await session.until(new RegExp(`${NEXT_LABEL}  .* patroni on ${leader} `, 'u'));
  await session.press('3', '/', ...'dump.timer', 'enter');
  await session.until(/dump\.timer +next/u);
  await session.press('r');
  expect(unwrapText(await session.until(/Type "dump"/u))).toContain(
    `${leader} was the last primary of patroni`,
  );
  expect(operator.audit()).toEqual([]);
  for (const node of replicas) expect(await unitProperty(node, PATRONI, 'ActiveState')).toBe('inactive');
});

it('requires the typed name to start the former primary after a replica took over without its writes', async () => {
  const session = await operatorWithoutConfig().open(160, 40);
  await untilAllVote(session);
  const leader = await findPrimary();
  const sql = (query: string) =>
    onHost(leader, 'psql', '-Atq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query);
  // The replicas go on running, but the primary no longer lets them connect.
  await onHost(leader, 'sed', '-i', '1i host replication all 0.0.0.0/0 reject', await sql('show hba_file'));
  await sql('select pg_reload_conf()');
  await expect.poll(() => sql('select pg_terminate_backend(pid) from pg_stat_replication')).toBe('');
  await lab('use');
  await session.until(/patroni .*1 of 3/iu);
  await onHost(leader, 'systemctl', 'stop', PATRONI);
  // The replicas vote again before one of them leads, and until then the start of the former primary loses nothing.
  await session.until(new RegExp(`patroni .*2 of 3 votes, leader (?!${leader})`, 'u'));
  await session.press(...paletteKeys(`start patroni ${leader}`));
  const hazard = `without the latest writes of ${leader}`;
  await session.until((text) => unwrapText(text).includes(hazard) && text.includes('Type "patroni"'));
});

it('does not start a Redis primary that would empty its replica', async () => {
  const redis = (node: Node, ...args: readonly string[]) => onHost(node, 'redis-cli', '-p', '6390', ...args);
  const file = '/etc/redis/redis-cart.conf';
  await addDropIn('node03', 'redis-server@cart', '[Service]\nRestart=no');
  await sh(
    'node03',
    `printf 'save ""\\nrepl-diskless-sync-delay 0\\n' >>${file}; systemctl restart redis-server@cart`,
  );
  const replicaConfig = `${await onHost('node03', 'cat', file)}\nreplicaof 10.77.0.13 6390`;
  await onHost(
    'node02',
    'sh',
    '-c',
    'echo "$1" >"$0"; systemctl enable -q --now redis-server@cart',
    file,
    replicaConfig,
  );
  await redis('node03', 'set', 'cart', 'full');
  await expect.poll(() => redis('node02', 'dbsize')).toBe('1');
  await lab('kill', 'node03', 'redis-server@cart');
  await expect.poll(() => redis('node02', 'info', 'replication')).toContain('master_link_status:down');

  const { exitCode, stdout } = await operatorWithoutConfig().run('restart', 'redis-server@node03', '--yes');
  expect(unwrapText(stdout)).toContain('may start with less data than its replica on node02, or with none');
  expect({ exitCode, keys: await redis('node02', 'dbsize') }).toEqual({
    exitCode: EXIT_NOT_CONFIRMED,
    keys: '1',
  });
});

it('refuses to restart an etcd member if another member hangs just before the confirmation', async () => {
  const operator = operatorWithoutConfig();
  const session = await operator.open(160, 40);
  await session.until(healthyHeadline);
  const invocationBefore = await unitProperty('node02', 'etcd', 'InvocationID');
  const pid = await unitProperty('node03', 'etcd', 'MainPID');
  const failureModes = [
    {
      die: () => onHost('node03', 'kill', '-STOP', pid),
      revive: () => onHost('node03', 'kill', '-CONT', pid),
    },
    { die: () => lab('cut', 'node03'), revive: () => lab('heal', 'node03') },
  ];
  for (const { die, revive } of failureModes) {
    await session.until(/etcd .*ok, leader/u);
    await session.press(...paletteKeys('restart etcd node02'));
    await session.until(pattern`${READY_FOR_YES}`);
    await die();
    await session.press('ctrl-y');
    await session.until((text) => /refused.*quorum/u.test(text) && /etcd .*2 of 3/u.test(text));
    expect({ run: await unitProperty('node02', 'etcd', 'InvocationID'), audit: operator.audit() }).toEqual({
      run: invocationBefore,
      audit: [],
    });
    await revive();
    await session.press('esc');
  }
});
