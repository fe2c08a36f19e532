/** Tests faults of a real Redis in which no unit fails: a second primary, and a reboot that leaves it stopped. */

import { expect, it } from 'vitest';
import { bareDesk, type Desk, lab, type Node, onHost, statusSays } from '../../hosts.ts';

const UNIT = 'redis-server@cart';
const REDIS_OK = /▸ redis-server +● ok/u;
const untilRedisIsOk = (desk: Desk) =>
  expect.poll(async () => (await desk.run('status')).stdout).toMatch(/^redis-server +ok/mu);
const redis = (node: Node, ...words: readonly string[]) => onHost(node, 'redis-cli', '-p', '6390', ...words);

it('tells two primaries of one group from independent servers, without having seen the group', async () => {
  const file = '/etc/redis/redis-cart.conf';
  const install = `echo "$1" >"$0"; systemctl enable -q --now ${UNIT}`;
  await onHost('node02', 'sh', '-c', install, file, await onHost('node03', 'cat', file));
  await untilRedisIsOk(bareDesk());

  await redis('node02', 'replicaof', '10.77.0.13', '6390');
  await expect.poll(() => redis('node02', 'info', 'replication')).toContain('master_link_status:up');
  await redis('node02', 'replicaof', 'no', 'one');
  expect(await bareDesk().run('status')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining('Redis has two primaries: node02 and node03.'),
  });
});

it('reports a disabled service that a reboot has left stopped, until it is retired on purpose', async () => {
  const down = /Redis is down on node03: stopped, disabled at boot/u;
  const watching = bareDesk();
  const polling = bareDesk();
  const openedBefore = await watching.open(160, 40);
  await openedBefore.until(REDIS_OK);
  await onHost('node03', 'systemctl', 'disable', UNIT);
  const openedAfter = await bareDesk().open(160, 40);
  await openedAfter.until(REDIS_OK);
  await untilRedisIsOk(polling);

  const bootId = () => onHost('node03', 'cat', '/proc/sys/kernel/random/boot_id');
  const firstBoot = await bootId();
  await lab('reboot', 'node03');
  await expect.poll(bootId).not.toBe(firstBoot);
  await expect.poll(() => onHost('node03', 'systemctl', 'is-system-running')).toBe('running');
  for (const desk of [watching, polling]) expect((await statusSays(desk, down)).verdict).toBe('down');
  for (const session of [openedBefore, openedAfter]) await session.until(down);
  expect(await polling.run('status')).toMatchObject({ exitCode: 2 });

  await onHost('node03', 'systemctl', 'start', UNIT);
  await untilRedisIsOk(polling);
  await onHost('node03', 'systemctl', 'stop', UNIT);
  await expect.poll(async () => (await polling.run('status')).stdout).not.toMatch(/^redis-server /mu);
});
