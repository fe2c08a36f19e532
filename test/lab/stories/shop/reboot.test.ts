/** Tests the rolling reboot on a real etcd. */
import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import {
  type Node,
  nodes,
  onHost,
  operatorWithoutConfig,
  sh,
  untilConnected,
  unwrapText,
} from '../../hosts.ts';

/** When etcd began to stop before the reboot, and when it was ready after it, by the host's journal, in seconds. */
const downtimeOn = async (node: Node): Promise<readonly number[]> => {
  const lines = (await sh(node, 'journalctl _PID=1 UNIT=etcd.service -o short-unix')).split('\n');
  return ['Stopping', 'Started'].map((event) =>
    Number.parseFloat(lines.findLast((line) => line.includes(event)) ?? ''),
  );
};

const bootIds = () =>
  Promise.all(nodes.map((node) => onHost(node, 'cat', '/proc/sys/kernel/random/boot_id')));

it('reboots the three members of etcd in turn, each after the one before it is back', async () => {
  const rule = 'echo "ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot" >/etc/sudoers.d/reboot';
  await Promise.all(nodes.map((node) => sh(node, rule)));
  const operator = operatorWithoutConfig();
  const bootIdsBefore = await bootIds();
  const screen = await operator.open(140, 60);
  await screen.until(/▸ etcd .*● ok, leader/);

  await untilConnected(screen);
  await screen.press(...paletteKeys('etcd'), ...paletteKeys('reboot 3 nodes'));
  // The only Redis runs on node03. Apart from that, the idle hosts have nothing to warn of.
  await screen.until(/node03 .*Redis.*Type "node03"/su);
  await screen.press('tab');
  const confirmation = unwrapText(
    await screen.until(
      (text) => / 3 votes now.*Type "node03"/su.test(text) && !/hazard|not been checked/u.test(text),
    ),
  );
  await screen.press(...'node03');
  await confirmDialog(screen);
  expect(confirmation).toMatch(/etcd.*: 3 votes now, 2 during the action/);
  const rolloutEnd = () => operator.audit().find(({ phase }) => phase === 'rollout-end');
  const outcomeCount = () => operator.audit().filter(({ phase }) => phase === 'outcome').length;
  for (const done of [1, 2, 3]) await expect.poll(outcomeCount).toBeGreaterThanOrEqual(done);
  await expect.poll(rolloutEnd).toBeDefined();

  expect(rolloutEnd()).toMatchObject({ customCommand: 'reboot', outcome: 'done' });
  const steps = operator.audit().flatMap(({ node, phase }) => (node === undefined ? [] : [phase]));
  expect(steps).toEqual(nodes.flatMap(() => ['intent', 'outcome']));
  expect(new Set([...bootIdsBefore, ...(await bootIds())]).size).toBe(6);
  // All hosts have the same clock.
  const order = operator.audit().flatMap(({ node, phase }) => (phase === 'intent' ? [node as Node] : []));
  const times: number[] = [];
  for (const node of order) times.push(...(await downtimeOn(node)));
  expect(times).not.toContain(Number.NaN);
  expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
});

it('the reboot confirmation warns of each service that may not start again', async () => {
  const screen = await operatorWithoutConfig().open(180, 70);
  await screen.until(/▸ etcd .*● ok, leader/);
  await untilConnected(screen);
  await sh('node03', 'echo no-such-setting 1 >>/etc/redis/redis-cart.conf');
  for (const node of ['node01', 'node02'] as const)
    await sh(node, 'echo no-such-setting >>/etc/haproxy/haproxy.cfg; systemctl disable nginx');
  await sh('node01', 'systemctl disable etcd; systemctl enable --runtime etcd');

  await screen.press(...paletteKeys('etcd'), ...paletteKeys('reboot 3 nodes'));
  await screen.until(/tab \d+ more warnings/u);
  await screen.press('tab');
  const warnings = [
    /haproxy\.cfg is newer than the running process/u,
    /redis\S* on node03 would start with changed files/u,
    /nginx on node01 may not come back after the reboot: it is disabled/u,
    /nginx on node02 may not come back after the reboot: it is disabled/u,
    /etcd on node01 may not come back after the reboot: it is enabled only until then/u,
    /haproxy on node01 may not come back after the reboot: its configuration has an error/u,
  ];
  await screen.until((text) => warnings.every((warning) => warning.test(unwrapText(text))));
  // A warning that comes after the dialog was ready must be acknowledged first.
  await expect
    .poll(() => (screen.text().includes('enter use the new plan') ? screen.press('enter') : screen.text()))
    .toMatch(/Type "\S+" to continue/u);
});
