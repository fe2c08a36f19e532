/**
 * Tests on a real Patroni and HAProxy that an action confirmed only with --yes, without the typed service name, loses
 * no data and does not close a port on all nodes.
 */

import { describe, expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  EXIT_NOT_CONFIRMED,
  lab,
  type Node,
  nodes,
  onHost,
  operatorWithoutConfig,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';

const healthyHeadline = healthyPattern({ nodes: 3 });
const sql = (node: Node, query: string): Promise<string> =>
  onHost(node, 'psql', '-Atq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query);
const streamingReplicaCount = (node: Node): Promise<string> =>
  sql(node, "select count(*) from pg_stat_replication where state = 'streaming'");

/** Waits until a primary feeds two replicas, and returns it. */
const waitForPrimary = async (): Promise<Node> => {
  let primaryNode: Node | undefined;
  const findPrimary = async () => {
    primaryNode = nodes[(await Promise.all(nodes.map(streamingReplicaCount))).indexOf('2')];
    return primaryNode;
  };
  await expect.poll(findPrimary).toBeDefined();
  return primaryNode as Node;
};

describe('a restart confirmed only with --yes', () => {
  it('a restart with --yes alone is refused for a primary whose replicas are disconnected', async () => {
    const leader = await waitForPrimary();
    await sh(
      leader,
      "sed -i '1i host replication all 10.77.0.0/24 reject' /var/lib/postgresql/15/shop/pg_hba.conf",
    );
    await sql(leader, 'select pg_reload_conf()');
    const disconnectReplicas = async () => {
      await sql(leader, 'select pg_terminate_backend(pid) from pg_stat_replication');
      return streamingReplicaCount(leader);
    };
    await expect.poll(disconnectReplicas).toBe('0');
    await sql(
      leader,
      'create table if not exists orders (at timestamptz); insert into orders values (now())',
    );

    const operator = operatorWithoutConfig();
    const { headline } = await waitForStatusHeadline(operator, /^Patroni(?!.* logs new errors)/iu);
    expect(headline.cause).toContain(`replica lacks writes of ${leader}`);
    const { exitCode, stdout } = await operator.run('restart', `patroni@${leader}`, '--yes');
    expect(stdout).toContain(`writes that only ${leader} has may be lost`);
    expect(stdout).toContain('patroni: 1 vote now');
    expect(exitCode).toBe(EXIT_NOT_CONFIRMED);
    expect(operator.audit()).toEqual([]);
  });

  it('a restart with --yes alone is allowed for a primary whose replicas are up to date', async () => {
    const operator = operatorWithoutConfig();
    await waitForStatusHeadline(operator, healthyHeadline);
    const { stdout } = await operator.run(
      'restart',
      `patroni@${await waitForPrimary()}`,
      '--dry-run',
      '--json',
    );
    expect(JSON.parse(stdout.split('\n')[0] ?? '')).not.toHaveProperty('confirmationText');
  });

  it('the last replica needs the name only once the primary waits for it', async () => {
    const leader = await waitForPrimary();
    const [stopped, last] = nodes.filter((node) => node !== leader) as [Node, Node];
    await sh(stopped, 'systemctl stop patroni@15-shop');
    const operator = operatorWithoutConfig();
    const plan = async () =>
      JSON.parse(
        (await operator.run('restart', `patroni@${last}`, '--dry-run', '--json')).stdout.split('\n')[0] ?? '',
      );
    expect(await plan()).not.toHaveProperty('confirmationText');
    await sh(
      leader,
      'patronictl -c /etc/patroni/15-shop.yml edit-config -q --force -s synchronous_mode=true',
    );
    await expect.poll(() => sql(leader, 'select sync_state from pg_stat_replication')).toBe('sync');
    expect(await plan()).toMatchObject({
      confirmationText: 'patroni',
      steps: [{ hazards: [expect.stringContaining('the primary needs a replica to confirm them')] }],
    });
  });

  it('a rolling restart of HAProxy stops after the first node if a changed configuration closes a port there', async () => {
    for (const node of ['node01', 'node02'] as const)
      await sh(node, "sed -i 's/bind \\*:5000/bind *:5001/' /etc/haproxy/haproxy.cfg");
    const invocationBefore = await unitProperty('node02', 'haproxy', 'InvocationID');
    const { exitCode, stdout } = await operatorWithoutConfig().run(
      'restart',
      'haproxy',
      '--rolling',
      '--yes',
    );
    expect(stdout).toContain('/etc/haproxy/haproxy.cfg is newer than the running process on node01, node02');
    expect(stdout).toMatch(
      /: node01: restarted, but it no longer listens on port 5000; node02 was not touched/u,
    );
    expect(exitCode).toBe(1);
    expect(await unitProperty('node02', 'haproxy', 'InvocationID')).toBe(invocationBefore);
    await lab('use');
  });
});
