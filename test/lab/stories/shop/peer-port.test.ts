/**
 * Tests on a real etcd, of which only the client port is checked, that a member with a closed peer port does not count
 * as redundancy.
 */

import { expect, it } from 'vitest';
import { EXIT_NOT_CONFIRMED, onHost, operatorWithConfig, sh, unwrapText } from '../../hosts.ts';

const topology = `name: group
services:
  - name: store
    unit: etcd.service
    interchangeable: true
    ports: [{ port: 2380, name: peers }]
    checks: [{ id: clients, kind: tcp, port: 2379 }]
`;

it("refuses to restart a member with --yes while another member's peer port is closed", async () => {
  const operator = operatorWithConfig('nodes: [node01, node02, node03]\ntopology: ./group.yaml', {
    'group.yaml': topology,
  });
  const healthyDryRun = await operator.run('restart', 'store@node01', '--dry-run');
  expect(unwrapText(healthyDryRun.stdout)).toContain('needs no typed name, because');

  await sh(
    'node03',
    "echo 'ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380' >>/etc/default/etcd; systemctl restart etcd",
  );
  expect(await onHost('node03', 'ss', '-Hltn', 'sport', ':2380')).toContain('127.0.0.1:2380');
  const { exitCode, stdout } = await operator.run('restart', 'store@node01', '--yes');
  expect(unwrapText(stdout)).toContain('store may stop working without this instance');
  expect({ exitCode, audit: operator.audit() }).toEqual({ exitCode: EXIT_NOT_CONFIRMED, audit: [] });
});
