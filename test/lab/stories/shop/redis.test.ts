/** Tests faults of a real Redis in which no unit fails: a second primary, and a reboot that leaves it stopped. */

import { expect, it } from 'vitest';
import {
  lab,
  type Node,
  type OperatorHost,
  onHost,
  operatorWithoutConfig,
  waitForStatusHeadline,
} from '../../hosts.ts';

const UNIT = 'redis-server@cart';
const REDIS_OK = /▸ redis-server .*● ok/u;
const untilRedisIsOk = (operator: OperatorHost) =>
  expect.poll(async () => (await operator.run('status')).stdout).toMatch(/^redis-server +ok/mu);
const redis = (node: Node, ...args: readonly string[]) => onHost(node, 'redis-cli', '-p', '6390', ...args);

it('a first status run accepts two independent Redis servers, but reports two primaries after one replicated the other and was promoted', async () => {
  const file = '/etc/redis/redis-cart.conf';
  const install = `echo "$1" >"$0"; systemctl enable -q --now ${UNIT}`;
  await onHost('node02', 'sh', '-c', install, file, await onHost('node03', 'cat', file));
  await untilRedisIsOk(operatorWithoutConfig());

  await redis('node02', 'replicaof', '10.77.0.13', '6390');
  await expect.poll(() => redis('node02', 'info', 'replication')).toContain('master_link_status:up');
  await redis('node02', 'replicaof', 'no', 'one');
  expect(await operatorWithoutConfig().run('status')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('Redis has two primaries: node02 and node03.'),
  });
});

it('reports a disabled Redis as down if a reboot stopped it, but drops it from status if systemctl stop did', async () => {
  const redisDown = /Redis is down on node03: stopped, disabled at boot/u;
  const consoleOperator = operatorWithoutConfig();
  const statusOperator = operatorWithoutConfig();
  const consoleBeforeDisable = await consoleOperator.open(160, 40);
  await consoleBeforeDisable.until(REDIS_OK);
  await onHost('node03', 'systemctl', 'disable', UNIT);
  const consoleAfterDisable = await operatorWithoutConfig().open(160, 40);
  await consoleAfterDisable.until(REDIS_OK);
  await untilRedisIsOk(statusOperator);

  const bootId = () => onHost('node03', 'cat', '/proc/sys/kernel/random/boot_id');
  const firstBoot = await bootId();
  await lab('reboot', 'node03');
  await expect.poll(bootId).not.toBe(firstBoot);
  await expect.poll(() => onHost('node03', 'systemctl', 'is-system-running')).toBe('running');
  for (const operator of [consoleOperator, statusOperator])
    expect((await waitForStatusHeadline(operator, redisDown)).verdict).toBe('down');
  for (const session of [consoleBeforeDisable, consoleAfterDisable]) await session.until(redisDown);
  expect(await statusOperator.run('status')).toMatchObject({ exitCode: 2 });

  await onHost('node03', 'systemctl', 'start', UNIT);
  await untilRedisIsOk(statusOperator);
  await onHost('node03', 'systemctl', 'stop', UNIT);
  await expect.poll(async () => (await statusOperator.run('status')).stdout).not.toMatch(/^redis-server /mu);
});
