/** Tests on a real etcd that a restart which would break the quorum requires the service's name to be typed. */

import { describe, expect, it } from 'vitest';
import {
  EXIT_NOT_CONFIRMED,
  lab,
  nodes,
  type OperatorHost,
  onHost,
  operatorWithConfig,
  operatorWithoutConfig,
  sh,
  sshConfig,
  unitProperty,
} from '../../hosts.ts';

const etcdctl = (...args: readonly string[]): Promise<string> => onHost('node01', 'etcdctl', ...args);

/** Waits until `count` members report that they are healthy. */
const untilHealthyMembers = (count: number): Promise<void> => {
  const countHealthy = async (): Promise<number> => {
    const outputs = await Promise.all(
      nodes.map((node) => sh(node, 'etcdctl --command-timeout 1s endpoint health 2>&1')),
    );
    return outputs.filter((output) => output.includes('is healthy')).length;
  };
  return expect.poll(countHealthy).toBe(count);
};

/** Asserts that a restart of etcd on node02 is refused with only --yes. Returns the plan's quorum forecast. */
const forecastOfRefusedRestart = async (operator: OperatorHost): Promise<unknown> => {
  const invocationBefore = await unitProperty('node02', 'etcd', 'InvocationID');
  const { exitCode, stdout } = await operator.run('restart', 'etcd@node02', '--yes', '--json');
  const plan = JSON.parse(stdout.split('\n')[0] ?? '');
  expect({ exitCode, plan }).toMatchObject({
    exitCode: EXIT_NOT_CONFIRMED,
    plan: { confirmationText: 'etcd', risk: { kind: 'quorum' } },
  });
  expect(await unitProperty('node02', 'etcd', 'InvocationID')).toBe(invocationBefore);
  return plan.quorum[0];
};

describe('a restart of one member of etcd', () => {
  it('restarting an etcd member does not require typing the service name while all three members are healthy', async () => {
    const { stdout } = await operatorWithoutConfig().run('restart', 'etcd@node02', '--dry-run', '--json');
    const plan = JSON.parse(stdout.split('\n')[0] ?? '');
    expect(plan).toMatchObject({ refusals: [], quorum: [{ now: 3, during: 2, expected: 3 }] });
    expect(plan).not.toHaveProperty('confirmationText');
  });

  it('restarting an etcd member requires typing the service name while another member is partitioned from its peers', async () => {
    await lab('apart', 'node03');
    const metrics = () => lab('jump', 'curl', '-s', 'http://10.77.0.13:2379/metrics');
    await expect.poll(metrics).toContain('etcd_server_has_leader 0');
    await untilHealthyMembers(2);
    expect(await forecastOfRefusedRestart(operatorWithoutConfig())).toMatchObject({
      now: 2,
      during: 1,
      expected: 3,
    });
  });

  it('restarting an etcd member requires typing the service name if another member hangs during discovery', async () => {
    await lab('kill', 'node01', 'etcd.service', 'STOP');
    await untilHealthyMembers(2);
    expect(await forecastOfRefusedRestart(operatorWithoutConfig())).toMatchObject({
      now: 2,
      during: 1,
      expected: 3,
    });
  });

  it('restarting an etcd member requires typing the service name while a fourth member is on an unreachable node', async () => {
    // etcd takes a new member only after all have been connected for five seconds.
    const add = () => etcdctl('member', 'add', 'node04', '--peer-urls=http://10.77.0.14:2380');
    await expect.poll(add).toMatch(/^Member/);
    const operator = operatorWithConfig(
      `nodes: [${nodes.join(', ')}, { name: node04, address: 10.77.0.14 }]`,
      {
        ssh_config: `Host node04\n  HostName 10.77.0.14\n${sshConfig()}`,
      },
    );
    expect(await forecastOfRefusedRestart(operator)).toMatchObject({
      now: 3,
      during: 2,
      expected: 4,
      needed: 3,
    });
  });
});
