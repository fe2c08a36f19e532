/** Tests on a real Patroni and a real HAProxy that a plain yes loses no order and no port. */
import { describe, expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { bareDesk, lab, type Node, nodes, onHost, sh, shown, statusSays } from '../../hosts.ts';

const healthy = healthyPattern({ nodes: 3 });
const sql = (node: Node, query: string): Promise<string> =>
  onHost(node, 'psql', '-Atq', '-h', '127.0.0.1', '-U', 'postgres', '-c', query);
const feeds = (node: Node): Promise<string> =>
  sql(node, "select count(*) from pg_stat_replication where state = 'streaming'");

/** Waits until a primary feeds two replicas, and returns it. */
const primary = async (): Promise<Node> => {
  let found: Node | undefined;
  const look = async () => {
    found = nodes[(await Promise.all(nodes.map(feeds))).indexOf('2')];
    return found;
  };
  await expect.poll(look).toBeDefined();
  return found as Node;
};

describe('a plain yes', () => {
  it('does not restart a primary whose replicas receive nothing', async () => {
    const leader = await primary();
    await sh(
      leader,
      "sed -i '1i host replication all 10.77.0.0/24 reject' /var/lib/postgresql/15/shop/pg_hba.conf",
    );
    await sql(leader, 'select pg_reload_conf()');
    const cutOff = async () => {
      await sql(leader, 'select pg_terminate_backend(pid) from pg_stat_replication');
      return feeds(leader);
    };
    await expect.poll(cutOff).toBe('0');
    await sql(
      leader,
      'create table if not exists orders (at timestamptz); insert into orders values (now())',
    );

    const at = bareDesk();
    const { headline } = await statusSays(at, /^Patroni(?!.* logs new errors)/iu);
    expect(headline.cause).toContain(`replica lacks writes of ${leader}`);
    const { exitCode, stdout } = await at.run('restart', `patroni@${leader}`, '--yes');
    expect(stdout).toContain(`writes that only ${leader} has may be lost`);
    expect(stdout).toContain('patroni: 1 vote now');
    expect(exitCode).toBe(77);
    expect(at.audit()).toEqual([]);
  });

  it('is enough for a primary whose replicas are current', async () => {
    const at = bareDesk();
    await statusSays(at, healthy);
    const { stdout } = await at.run('restart', `patroni@${await primary()}`, '--dry-run', '--json');
    expect(JSON.parse(stdout.split('\n')[0] ?? '')).not.toHaveProperty('confirmationText');
  });

  it('carries a wrong port to one HAProxy only', async () => {
    for (const node of ['node01', 'node02'] as const)
      await sh(node, "sed -i 's/bind \\*:5000/bind *:5001/' /etc/haproxy/haproxy.cfg");
    const before = await shown('node02', 'haproxy', 'InvocationID');
    const { exitCode, stdout } = await bareDesk().run('restart', 'haproxy', '--rolling', '--yes');
    expect(stdout).toContain('/etc/haproxy/haproxy.cfg is newer than the running process on node01, node02');
    expect(stdout).toMatch(
      /none done; node01: restarted, but it no longer listens on port 5000; not started node02/u,
    );
    expect(exitCode).toBe(1);
    expect(await shown('node02', 'haproxy', 'InvocationID')).toBe(before);
    await lab('use');
  });
});
