/** Tests lab hosts whose name resolution or sudo settings obstruct checks and actions over ssh. */

import { expect, it } from 'vitest';
import { operatorWithConfig, operatorWithServices, sh } from '../../hosts.ts';

it("checks etcd over ssh on a host whose name resolves to 127.0.1.1, and explains sudo's requiretty", async () => {
  expect(await sh('node02', 'getent ahostsv4 node02')).toMatch(/^127\.0\.1\.1 /);
  const operatorWithDiscovery = operatorWithConfig(
    'nodes: [node01, { name: node02, via: ssh }, node03]\ntopology: found',
  );
  const { instances } = JSON.parse((await operatorWithDiscovery.run('status', '--json')).stdout);
  expect(instances).toContainEqual(expect.objectContaining({ id: 'etcd@node02', verdict: 'ok' }));

  const peerPortCheck = { id: 'peers', kind: 'tcp', port: 2380 };
  const operatorWithTopology = operatorWithConfig(
    'nodes: [{ name: node02, via: ssh }]\ntopology: topology.yaml',
    {
      'topology.yaml': JSON.stringify({
        name: 'shop',
        services: [{ name: 'etcd', unit: 'etcd.service', checks: [peerPortCheck] }],
      }),
    },
  );
  expect(JSON.parse((await operatorWithTopology.run('status', '--json')).stdout)).toMatchObject({
    instances: [{ checks: [{ id: 'etcd@node02#peers', verdict: 'ok' }] }],
  });

  await sh('node02', 'echo Defaults requiretty >/etc/sudoers.d/tty');
  const operator = operatorWithServices('node02', [{ name: 'etcd', unit: 'etcd.service' }]);
  const dryRunPlan = async () => {
    const { stdout } = await operator.run('restart', 'etcd@node02', '--dry-run', '--json');
    return JSON.parse(stdout.split('\n')[0] ?? '');
  };
  const rule = 'Defaults:ops !requiretty';
  expect(await dryRunPlan()).toMatchObject({ refusals: [expect.stringContaining(rule)] });
  await sh('node02', `echo '${rule}' >>/etc/sudoers.d/tty`);
  expect(await dryRunPlan()).toMatchObject({ refusals: [] });
});
