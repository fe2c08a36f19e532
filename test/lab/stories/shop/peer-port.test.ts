/** Tests on a real etcd, which is checked only by its client port, that a member without its peer port is no peer. */
import { expect, it } from 'vitest';
import { configDesk, onHost, plain, sh } from '../../hosts.ts';

const topology = `name: group
services:
  - name: store
    unit: etcd.service
    ports: [{ port: 2380, name: peers }]
    checks: [{ id: clients, kind: tcp, port: 2379 }]
`;

it('needs the name to restart a member while the peer port of another one is closed', async () => {
  const operator = configDesk('nodes: [node01, node02, node03]\ntopology: ./group.yaml', {
    'group.yaml': topology,
  });
  const healthy = await operator.run('restart', 'store@node01', '--dry-run');
  expect(plain(healthy.stdout)).toContain('why safe');

  await sh(
    'node03',
    "echo 'ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380' >>/etc/default/etcd; systemctl restart etcd",
  );
  expect(await onHost('node03', 'ss', '-Hltn', 'sport', ':2380')).toContain('127.0.0.1:2380');
  const { exitCode, stdout } = await operator.run('restart', 'store@node01', '--yes');
  expect(plain(stdout)).toContain('store may stop working without this instance');
  expect({ exitCode, audit: operator.audit() }).toEqual({ exitCode: 77, audit: [] });
});
