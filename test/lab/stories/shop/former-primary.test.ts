/**
 * Tests on a real Patroni and Redis which starts and restarts of a member run on a plain yes. Each command runs without
 * any memory of the roles, as it does for an operator who arrives after the fault.
 */

import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  EXIT_NOT_CONFIRMED,
  type Node,
  nodes,
  onHost,
  operatorWithoutConfig,
  unitProperty,
  unwrapText,
} from '../../hosts.ts';

const PATRONI = 'patroni@15-shop';
const FAILOVER = { timeout: 120_000 };

const patronictl = (...args: readonly string[]) =>
  onHost('node01', 'patronictl', '-c', '/etc/patroni/15-shop.yml', ...args);

const membersWithRole = async (role: string): Promise<readonly Node[]> => {
  const members: { Member: Node; Role: string; State: string }[] = JSON.parse(
    await patronictl('list', '-f', 'json'),
  );
  return members
    .filter(({ Role, State }) => Role === role && State === 'running')
    .map(({ Member }) => Member);
};

const crash = (node: Node) => onHost(node, 'systemctl', 'kill', '-s', 'KILL', PATRONI);

const untilReplaced = (node: Node) =>
  expect.poll(async () => (await membersWithRole('Leader')).some((one) => one !== node), FAILOVER).toBe(true);

const runWithYes = async (verb: string, instance: string) => {
  const { exitCode, stdout } = await operatorWithoutConfig().run(verb, instance, '--yes');
  return { exitCode, text: unwrapText(stdout) };
};

const needsName = (reason: string) => ({
  exitCode: EXIT_NOT_CONFIRMED,
  text: expect.stringContaining(reason),
});

it('starts a crashed replica on a plain yes, but neither a command nor the fix starts a crashed primary', async () => {
  const [replica] = (await membersWithRole('Replica')) as [Node];
  // After SIGKILL, it could be a former primary that has hung.
  await onHost(replica, 'systemctl', 'kill', '-s', 'SEGV', PATRONI);
  await expect.poll(() => unitProperty(replica, PATRONI, 'ActiveState')).toBe('failed');
  expect(await runWithYes('start', `patroni@${replica}`)).toMatchObject({ exitCode: 0 });

  const operator = operatorWithoutConfig();
  const session = await operator.open(160, 40);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.until(/patroni .*ok, primary/u);
  const [primary] = (await membersWithRole('Leader')) as [Node];
  await crash(primary);
  await untilReplaced(primary);
  await session.until(new RegExp(`patroni .*(?:leader|primary) (?!${primary})`, 'iu'));
  await session.press('F');
  await session.until((text) => unwrapText(text).includes(`patroni on ${primary} was the primary`));
  expect(operator.audit()).toEqual([]);

  await onHost(primary, 'systemctl', 'reset-failed', PATRONI);
  expect(await runWithYes('start', `patroni@${primary}`)).toEqual(
    needsName(`patroni on ${primary} may have been the primary, and did not stop in order`),
  );
  expect(await unitProperty(primary, PATRONI, 'ActiveState')).toBe('inactive');
});

it('starts a primary that was stopped in order on a plain yes', async () => {
  const operator = operatorWithoutConfig();
  const [primary] = (await membersWithRole('Leader')) as [Node];
  expect(await operator.run('stop', `patroni@${primary}`, '--confirm', 'patroni')).toMatchObject({
    exitCode: 0,
  });
  await untilReplaced(primary);
  expect(await operator.run('start', `patroni@${primary}`, '--yes')).toMatchObject({ exitCode: 0 });
});

it('needs the name for a replica that writes wait for, if Patroni would not replace it or Redis is asked to WAIT', async () => {
  const dryRun = async (instance: string) =>
    unwrapText((await operatorWithoutConfig().run('restart', instance, '--dry-run')).stdout);
  await patronictl('edit-config', '--force', '-s', 'synchronous_mode=true');
  await expect.poll(() => membersWithRole('Sync Standby'), FAILOVER).toHaveLength(1);
  const [[standby], [spare]] = [await membersWithRole('Sync Standby'), await membersWithRole('Replica')] as [
    [Node],
    [Node],
  ];
  const waits = (service: string, node: Node) => `writes to ${service} may stop until ${node} is back`;
  expect(await dryRun(`patroni@${standby}`)).not.toContain('--confirm');

  await patronictl('pause', '--wait');
  expect(await runWithYes('restart', `patroni@${standby}`)).toEqual(needsName(waits('patroni', standby)));
  await patronictl('resume', '--wait');
  await onHost(spare, 'sh', '-c', `echo 'tags: { nosync: true }' >>/etc/patroni/15-shop.yml`);
  await patronictl('reload', '--force', 'shop', spare);
  await expect.poll(() => patronictl('list'), FAILOVER).toContain('nosync');
  expect(await runWithYes('restart', `patroni@${standby}`)).toEqual(needsName(waits('patroni', standby)));

  const [, replica, primary] = nodes as readonly [Node, Node, Node];
  const redis = (node: Node, ...args: readonly string[]) => onHost(node, 'redis-cli', '-p', '6390', ...args);
  const file = '/etc/redis/redis-cart.conf';
  const install =
    'printf "%s\\nreplicaof 10.77.0.13 6390\\n" "$1" >"$0"; systemctl enable -q --now redis-server@cart';
  await onHost(replica, 'sh', '-c', install, file, await onHost(primary, 'cat', file));
  await expect.poll(() => redis(replica, 'info', 'replication')).toContain('master_link_status:up');
  expect(await runWithYes('restart', `redis-server@${replica}`)).toMatchObject({ exitCode: 0 });
  await redis(primary, 'wait', '1', '100');
  expect(await runWithYes('restart', `redis-server@${replica}`)).toEqual(
    needsName(waits('redis-server', replica)),
  );
});
