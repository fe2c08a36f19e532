/** Tests a lab host that imitates NixOS. It runs the services of PlasmaCloud and two more, `shop` and `cart`. */

import { beforeEach, expect, it } from 'vitest';
import { KILLED, pattern } from '../../../helpers/screen-text.ts';
import {
  HEALTHY_HEADLINE,
  lab,
  onHost,
  operatorHost,
  operatorWithServices,
  sh,
  unitProperty,
  untilAllActiveOn,
  waitForStatusHeadline,
} from '../../hosts.ts';

const NODE = 'node02';
const WORKING_PROGRAM = 'exec sleep infinity';
const FAILING_PROGRAM = 'echo unknown option >&2; exit 2';

/** Writes a service into the configuration: its version, and the lines of its program. */
const declareService = (name: string, ...lines: readonly string[]) =>
  onHost(NODE, 'sh', '-c', `printf '%s\\n' "$@" >/etc/nixos/${name}.nix`, 'sh', ...lines);
const rebuild = (args: string) => sh(NODE, `nixos-rebuild ${args}`);
const shopOperator = () =>
  operatorWithServices(
    NODE,
    ['shop', 'cart'].map((name) => ({ name, unit: `${name}.service` })),
  );

/** Waits until `status` names this change, runs the advised command, and expects a recovery. Returns the command. */
const followUndoAdvice = async (change: string): Promise<string> => {
  const operator = shopOperator();
  let text = '';
  await expect
    .poll(async () => (text = (await operator.run('status')).stdout))
    .toContain(`change: ${change}`);
  const command = /1 {2}undo the switch of NixOS.* as root on node02: (.*)/u.exec(text)?.[1] ?? text;
  await sh(NODE, command);
  await expect.poll(() => sh(NODE, 'systemctl is-active shop cart')).toBe('active\nactive');
  return command;
};

beforeEach(async () => {
  await lab('nixos', NODE);
  await expect.poll(() => lab('settled'), { interval: 500 }).toBe('');
  await declareService('shop', '1.0', '[ ! -e /var/lib/shop-v2 ] || exit 1', WORKING_PROGRAM);
  await declareService('cart', '1.0', WORKING_PROGRAM);
  await rebuild('switch');
});

it('reads the status, searches logs and restarts a service on NixOS', async () => {
  const operator = operatorHost();
  await untilAllActiveOn(NODE);
  await waitForStatusHeadline(operator, HEALTHY_HEADLINE);
  expect((await operator.run('logs', NODE, '--grep', 'started iam')).stdout).toContain('Started iam.service');

  const invocationBefore = await unitProperty(NODE, 'fiberlb', 'InvocationID');
  expect(await operator.run('restart', `fiberlb@${NODE}`, '--yes')).toMatchObject({ exitCode: 0 });
  expect(await unitProperty(NODE, 'fiberlb', 'InvocationID')).not.toBe(invocationBefore);
});

it('reports nixos-rebuild switch as one change, and advises a rollback', async () => {
  const session = await shopOperator().open(140, 36);
  await session.until(/healthy/);
  await declareService('shop', '2.0', FAILING_PROGRAM);
  await rebuild('switch');
  await session.press('4');
  const events = await session.until(/NixOS went from generation 2 to 3 \(changed shop\)/);
  // Events before the boot, which are listed below it, include the files that building the lab's image has changed.
  const [eventsSinceBoot] = events.split('booted');
  expect(eventsSinceBoot).not.toMatch(/passwd|sudoers|static|shop\.nix/u);
  expect(await followUndoAdvice('NixOS went from generation 2 to 3 (changed shop)')).toBe(
    'nixos-rebuild switch --rollback',
  );
});

it('names a NixOS rollback as the cause when the older service version fails on migrated data, and advises switching forward again', async () => {
  await declareService('shop', '2.0', ': >/var/lib/shop-v2', WORKING_PROGRAM);
  await rebuild('switch');
  await expect.poll(() => sh(NODE, 'ls /var/lib/shop-v2')).not.toBe('');
  await rebuild('switch --rollback');
  expect(await followUndoAdvice('NixOS went back from generation 3 to 2 (changed shop)')).toContain(
    '--switch-generation 3',
  );
});

it('reports that nixos-rebuild test dropped a unit, and does not advise --rollback', async () => {
  await sh(NODE, 'rm /etc/nixos/cart.nix');
  await rebuild('test');
  expect(
    await followUndoAdvice('NixOS went from generation 2 to a test configuration (dropped cart)'),
  ).not.toContain('rollback');
});

it('names a generation from nixos-rebuild boot as the cause only after the reboot', async () => {
  await declareService('shop', '2.0', FAILING_PROGRAM);
  await rebuild('boot');
  await lab('kill', NODE, 'shop');
  const operator = shopOperator();
  await waitForStatusHeadline(operator, pattern`${KILLED}`);
  expect((await operator.run('status')).stdout).not.toMatch(/to 3|generation 3|shop\.nix/u);
  await lab('reboot', NODE);
  expect(await followUndoAdvice('NixOS went from generation 2 to 3 (changed shop)')).toBe(
    'nixos-rebuild switch --rollback',
  );
});

it('finds a service that runs an older build, and a generation that needs a reboot', async () => {
  await declareService('cart', '1.1', 'sleep infinity; exit');
  await rebuild('switch');
  // The times of files are read in whole seconds, so the change must fall into a later second than the start.
  await sh(NODE, 'start=$(date +%s); until [ "$(date +%s)" -gt $((start + 1)) ]; do :; done');
  // This is the state in which `restartIfChanged = false` leaves a unit.
  const newerBuild = `/nix/store/${'a'.repeat(32)}-cart-1.2/bin/cart`;
  const folder = '/run/systemd/system/cart.service.d';
  await sh(
    NODE,
    `mkdir -p ${folder} && printf '[Service]\\nExecStart=\\nExecStart=${newerBuild}\\n' >${folder}/next.conf && systemctl daemon-reload`,
  );
  await sh(
    NODE,
    `unshare -m sh -c 'mount -o remount,bind,rw /nix/store; touch /run/booted-system/kernel /nix/var/nix/profiles/system/kernel'`,
  );
  const session = await shopOperator().open(200, 90);
  await session.until(/A reboot is needed on node02/u);
  await session.press('2', 'enter', 'G');
  await session.until(/cart +node02 +cart +1\.2 +needs a restart: \S+ and 1 more changed/u);
  await session.until(/shop +node02 +shop +1\.0 +none/u);
});
