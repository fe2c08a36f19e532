/** Tests the rolling reboot on a real etcd. */
import { expect, it } from 'vitest';
import { palette } from '../../../helpers/keys.ts';
import { bareDesk, confirm, type Node, nodes, onHost, sh, untilConnected } from '../../hosts.ts';

/** When etcd began to stop before the reboot, and when it was ready after it, by the host's journal, in seconds. */
const downtimeOn = async (node: Node): Promise<readonly number[]> => {
  const lines = (await sh(node, 'journalctl _PID=1 UNIT=etcd.service -o short-unix')).split('\n');
  return ['Stopping', 'Started'].map((word) =>
    Number.parseFloat(lines.findLast((line) => line.includes(word)) ?? ''),
  );
};

const boots = () => Promise.all(nodes.map((node) => onHost(node, 'cat', '/proc/sys/kernel/random/boot_id')));

it('reboots the three members of etcd in turn, each after the one before it is back', async () => {
  const rule = 'echo "ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot" >/etc/sudoers.d/reboot';
  await Promise.all(nodes.map((node) => sh(node, rule)));
  const at = bareDesk();
  const before = await boots();
  const screen = await at.open();
  await screen.until(/▸ etcd +● ok, leader/);

  await untilConnected(screen);
  const confirmation = await confirm(screen, palette('reboot all'), 'Reboot 3 nodes');
  expect(confirmation).toMatch(/etcd.*: 3 votes now, 2 meanwhile/);
  const end = () => at.audit().find(({ phase }) => phase === 'rollout-end');
  const outcomes = () => at.audit().filter(({ phase }) => phase === 'outcome').length;
  for (const done of [1, 2, 3]) await expect.poll(outcomes).toBeGreaterThanOrEqual(done);
  await expect.poll(end).toBeDefined();

  expect(end()).toMatchObject({ own: 'reboot', outcome: 'done' });
  const steps = at.audit().flatMap(({ node, phase }) => (node === undefined ? [] : [phase]));
  expect(steps).toEqual(nodes.flatMap(() => ['intent', 'outcome']));
  expect(new Set([...before, ...(await boots())]).size).toBe(6);
  // All hosts have the same clock.
  const order = at.audit().flatMap(({ node, phase }) => (phase === 'intent' ? [node as Node] : []));
  const times: number[] = [];
  for (const node of order) times.push(...(await downtimeOn(node)));
  expect(times).not.toContain(Number.NaN);
  expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
});
