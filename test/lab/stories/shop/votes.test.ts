import { describe, expect, it } from 'vitest';
import { bareDesk, configDesk, type Desk, lab, nodes, onHost, sh, shown, sshConfig } from '../../hosts.ts';

const etcdctl = (...words: readonly string[]): Promise<string> => onHost('node01', 'etcdctl', ...words);

/** Waits until so many members take changes. */
const working = (count: number): Promise<void> => {
  const health = async (): Promise<number> => {
    const answers = await Promise.all(
      nodes.map((node) => sh(node, 'etcdctl --command-timeout 1s endpoint health 2>&1')),
    );
    return answers.filter((answer) => answer.includes('is healthy')).length;
  };
  return expect.poll(health).toBe(count);
};

/** Says yes to a restart of etcd on node02, which must not be enough. Returns the forecast of the votes. */
const refusedVotes = async (at: Desk): Promise<unknown> => {
  const before = await shown('node02', 'etcd', 'InvocationID');
  const { exitCode, stdout } = await at.run('restart', 'etcd@node02', '--yes', '--json');
  const plan = JSON.parse(stdout.split('\n')[0] ?? '');
  expect({ exitCode, plan }).toMatchObject({
    exitCode: 77,
    plan: { typed: 'etcd', danger: { kind: 'quorum' } },
  });
  expect(await shown('node02', 'etcd', 'InvocationID')).toBe(before);
  return plan.quorum[0];
};

describe('a restart of one member of etcd', () => {
  it('needs no name while all three are sound', async () => {
    const { stdout } = await bareDesk().run('restart', 'etcd@node02', '--dry-run', '--json');
    const plan = JSON.parse(stdout.split('\n')[0] ?? '');
    expect(plan).toMatchObject({ refusals: [], quorum: [{ now: 3, during: 2, expected: 3 }] });
    expect(plan).not.toHaveProperty('confirmationText');
  });

  it('needs the name while another one is cut off from its peers', async () => {
    await lab('apart', 'node03');
    const metrics = () => lab('jump', 'curl', '-s', 'http://10.77.0.13:2379/metrics');
    await expect.poll(metrics).toContain('etcd_server_has_leader 0');
    await working(2);
    expect(await refusedVotes(bareDesk())).toMatchObject({ now: 2, during: 1, expected: 3 });
  });

  it('needs the name while the first one hangs, although the services are found only then', async () => {
    await lab('kill', 'node01', 'etcd.service', 'STOP');
    await working(2);
    expect(await refusedVotes(bareDesk())).toMatchObject({ now: 2, during: 1, expected: 3 });
  });

  it('needs the name while a fourth one is on a dead node', async () => {
    // etcd takes a new member only after all have been connected for five seconds.
    const add = () => etcdctl('member', 'add', 'node04', '--peer-urls=http://10.77.0.14:2380');
    await expect.poll(add).toMatch(/^Member/);
    const at = configDesk(`nodes: [${nodes.join(', ')}, { name: node04, address: 10.77.0.14 }]`, {
      ssh_config: `Host node04\n  HostName 10.77.0.14\n${sshConfig()}`,
    });
    expect(await refusedVotes(at)).toMatchObject({ now: 3, during: 2, expected: 4, needed: 3 });
  });
});
