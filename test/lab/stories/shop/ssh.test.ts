/** Stories about hosts whose settings get in the way of what the console does over ssh. */
import { expect, it } from 'vitest';
import { configDesk, servicesDesk, sh } from '../../hosts.ts';

it('checks etcd over ssh on a host that resolves its name to 127.0.1.1, and names requiretty', async () => {
  expect(await sh('node02', 'getent ahostsv4 node02')).toMatch(/^127\.0\.1\.1 /);
  const carried = configDesk('nodes: [node01, { name: node02, via: ssh }, node03]\ntopology: found');
  const { instances } = JSON.parse((await carried.run('status', '--json')).stdout);
  expect(instances).toContainEqual(expect.objectContaining({ id: 'etcd@node02', verdict: 'ok' }));

  const peers = { id: 'peers', kind: 'tcp', port: 2380 };
  const described = configDesk('nodes: [{ name: node02, via: ssh }]\ntopology: topology.yaml', {
    'topology.yaml': JSON.stringify({
      name: 'shop',
      services: [{ name: 'etcd', unit: 'etcd.service', checks: [peers] }],
    }),
  });
  expect(JSON.parse((await described.run('status', '--json')).stdout)).toMatchObject({
    instances: [{ checks: [{ id: 'etcd@node02#peers', verdict: 'ok' }] }],
  });

  await sh('node02', 'echo Defaults requiretty >/etc/sudoers.d/tty');
  const at = servicesDesk('node02', [{ name: 'etcd', unit: 'etcd.service' }]);
  const plan = async () => {
    const { stdout } = await at.run('restart', 'etcd@node02', '--dry-run', '--json');
    return JSON.parse(stdout.split('\n')[0] ?? '');
  };
  const rule = 'Defaults:ops !requiretty';
  expect(await plan()).toMatchObject({ refusals: [expect.stringContaining(rule)] });
  await sh('node02', `echo '${rule}' >>/etc/sudoers.d/tty`);
  expect(await plan()).toMatchObject({ refusals: [] });
});
