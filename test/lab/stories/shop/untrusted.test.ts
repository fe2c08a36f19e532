/**
 * Tests that text which a client or an unprivileged account writes on a lab host neither misleads nor blocks the
 * operator.
 */

import { expect, it } from 'vitest';
import { downOn, pattern } from '../../../helpers/screen-text.ts';
import {
  EXIT_NOT_CONFIRMED,
  onHost,
  operatorWithoutConfig,
  operatorWithServices,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';

const REMOVAL_MESSAGE = 'the member has been permanently removed from the cluster';

it('reports a removed member from the log of etcd, but ignores the same message injected into the log of PostgreSQL', async () => {
  const operator = operatorWithoutConfig();
  await operator.status();
  // A stopped primary would have a headline of its own.
  await sh('node01', 'patronictl -c /etc/patroni/15-shop.yml switchover --candidate node01 --force');
  const logAfterLogin = async (): Promise<string> => {
    await onHost(
      'node02',
      'psql',
      '-w',
      '-h',
      '10.77.0.13',
      '-U',
      REMOVAL_MESSAGE,
      '-d',
      `x\n${REMOVAL_MESSAGE}\n`,
      '-c',
      '',
    );
    return sh('node03', 'journalctl -u patroni@15-shop -o cat -n 20');
  };
  await expect.poll(logAfterLogin).toContain(REMOVAL_MESSAGE);
  await sh('node03', 'systemctl stop patroni@15-shop');
  expect(
    JSON.stringify(await waitForStatusHeadline(operator, pattern`${downOn('Patroni', 'node03', 'stopped')}`)),
  ).not.toContain('removed');

  await sh('node03', 'systemctl start patroni@15-shop');
  const remove = 'etcdctl member remove $(etcdctl member list | grep node03 | cut -d, -f1)';
  await expect.poll(() => sh('node01', remove)).toContain('removed');
  await waitForStatusHeadline(
    operator,
    pattern`${downOn('etcd', 'node03', 'its log says that it was removed')}`,
  );
});

it('masks a logged password, and restarts with --confirm despite a forged lease of another console', async () => {
  const url = 'postgres://billing:MARKER1234@db/shop';
  await sh('node01', `echo 'echo "ERROR cannot connect to ${url}"; exit 1' >/run/billing`);
  await sh('node01', 'systemd-run --unit billing sh /run/billing');
  const billingOperator = operatorWithServices('node01', [{ name: 'billing', unit: 'billing.service' }]);
  await waitForStatusHeadline(billingOperator, /billing/i);
  for (const command of [
    ['status', '--json'],
    ['logs', 'billing'],
    ['logs', '--grep', 'cannot connect'],
  ]) {
    const { stdout } = await billingOperator.run(...command);
    expect(stdout, command.join(' ')).toContain('postgres://billing:***@db');
    expect(stdout).not.toContain('MARKER');
  }

  const forgedLease =
    'verb=restart&target=nginx@node02&node=node02&user=alice&host=jump&for=1&id=$i&unit=nginx.service';
  const forgeScript = `while i=$((i + 1)); do ln -sfT "${forgedLease}" /dev/shm/plasmatop-jump-1-1-1; sleep .1; done`;
  await onHost(
    'node01',
    'sh',
    '-c',
    'echo "$0" >/run/forge; systemd-run --uid nobody sh /run/forge',
    forgeScript,
  );
  const operator = operatorWithoutConfig();
  const invocationBefore = await unitProperty('node02', 'nginx', 'InvocationID');
  expect((await operator.run('restart', 'nginx@node02', '--yes')).exitCode).toBe(EXIT_NOT_CONFIRMED);
  const { exitCode, stdout } = await operator.run('restart', 'nginx@node02', '--confirm', 'nginx');
  expect(exitCode, stdout).toBe(0);
  expect(await unitProperty('node02', 'nginx', 'InvocationID')).not.toBe(invocationBefore);
});
