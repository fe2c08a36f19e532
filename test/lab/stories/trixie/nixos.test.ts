/** Tests a host that is laid out like NixOS, with the services of PlasmaCloud and two of its own. */
import { beforeEach, expect, it } from 'vitest';
import { KILLED, pattern } from '../../../helpers/screen-text.ts';
import { allActiveOn, desk, healthy, lab, onHost, servicesDesk, sh, shown, statusSays } from '../../hosts.ts';

const NODE = 'node02';
const RUNS = 'exec sleep infinity';
const FAILS = 'echo unknown option >&2; exit 2';

/** Writes a service into the configuration: its version, and the lines of its program. */
const declare = (name: string, ...lines: readonly string[]) =>
  onHost(NODE, 'sh', '-c', `printf '%s\\n' "$@" >/etc/nixos/${name}.nix`, 'sh', ...lines);
const rebuild = (words: string) => sh(NODE, `nixos-rebuild ${words}`);
const shopDesk = () =>
  servicesDesk(
    NODE,
    ['shop', 'cart'].map((name) => ({ name, unit: `${name}.service` })),
  );

/** Waits until `status` names this change, and runs the command that it advises. That must bring all back. */
const undo = async (change: string): Promise<string> => {
  const at = shopDesk();
  let text = '';
  await expect.poll(async () => (text = (await at.run('status')).stdout)).toContain(`change: ${change}`);
  const command = /1 {2}undo the switch of NixOS.* as root on node02: (.*)/u.exec(text)?.[1] ?? text;
  await sh(NODE, command);
  await expect.poll(() => sh(NODE, 'systemctl is-active shop cart')).toBe('active\nactive');
  return command;
};

beforeEach(async () => {
  await lab('nixos', NODE);
  await expect.poll(() => lab('settled'), { interval: 500 }).toBe('');
  await declare('shop', '1.0', '[ ! -e /var/lib/shop-v2 ] || exit 1', RUNS);
  await declare('cart', '1.0', RUNS);
  await rebuild('switch');
});

it('watches, searches and restarts there', async () => {
  const at = desk();
  await allActiveOn(NODE);
  await statusSays(at, healthy);
  expect((await at.run('logs', NODE, '--grep', 'started iam')).stdout).toContain('Started iam.service');

  const before = await shown(NODE, 'fiberlb', 'InvocationID');
  expect(await at.run('restart', `fiberlb@${NODE}`, '--yes')).toMatchObject({ exitCode: 0 });
  expect(await shown(NODE, 'fiberlb', 'InvocationID')).not.toBe(before);
});

it('tells a switch as one change, and advises the rollback', async () => {
  const session = await shopDesk().open(140, 36);
  await session.until(/healthy/);
  await declare('shop', '2.0', FAILS);
  await rebuild('switch');
  await session.press('4');
  const events = await session.until(/NixOS went from generation 2 to 3 \(changed shop\)/);
  expect(events).not.toMatch(/passwd|sudoers|static|shop\.nix/u);
  expect(await undo('NixOS went from generation 2 to 3 (changed shop)')).toBe(
    'nixos-rebuild switch --rollback',
  );
});

it('blames a rollback that meets migrated data, and advises the way forward', async () => {
  await declare('shop', '2.0', ': >/var/lib/shop-v2', RUNS);
  await rebuild('switch');
  await expect.poll(() => sh(NODE, 'ls /var/lib/shop-v2')).not.toBe('');
  await rebuild('switch --rollback');
  expect(await undo('NixOS went back from generation 3 to 2 (changed shop)')).toContain(
    '--switch-generation 3',
  );
});

it('sees a test that drops a unit, and does not advise a rollback past the running generation', async () => {
  await sh(NODE, 'rm /etc/nixos/cart.nix');
  await rebuild('test');
  expect(await undo('NixOS went from generation 2 to a test configuration (dropped cart)')).not.toContain(
    'rollback',
  );
});

it('blames a generation for the next boot only when that boot has come', async () => {
  await declare('shop', '2.0', FAILS);
  await rebuild('boot');
  await lab('kill', NODE, 'shop');
  const at = shopDesk();
  await statusSays(at, pattern`${KILLED}`);
  expect((await at.run('status')).stdout).not.toMatch(/to 3|generation 3|shop\.nix/u);
  await lab('reboot', NODE);
  expect(await undo('NixOS went from generation 2 to 3 (changed shop)')).toBe(
    'nixos-rebuild switch --rollback',
  );
});

it('finds a service that runs an older build, and a generation that needs a reboot', async () => {
  await declare('cart', '1.1', 'sleep infinity; exit');
  await rebuild('switch');
  // The times of files are read in whole seconds, so the change must fall into a later second than the start.
  await sh(NODE, 'start=$(date +%s); until [ "$(date +%s)" -gt $((start + 1)) ]; do :; done');
  // This is the state in which `restartIfChanged = false` leaves a unit.
  const next = `/nix/store/${'a'.repeat(32)}-cart-1.2/bin/cart`;
  const folder = '/run/systemd/system/cart.service.d';
  await sh(
    NODE,
    `mkdir -p ${folder} && printf '[Service]\\nExecStart=\\nExecStart=${next}\\n' >${folder}/next.conf && systemctl daemon-reload`,
  );
  await sh(
    NODE,
    `unshare -m sh -c 'mount -o remount,bind,rw /nix/store; touch /run/booted-system/kernel /nix/var/nix/profiles/system/kernel'`,
  );
  const session = await shopDesk().open(200, 90);
  await session.until(/A reboot is needed on node02/u);
  await session.press('2', 'enter', 'G');
  await session.until(/cart +node02 +cart +1\.2 +needs a restart: \S+ and 1 more changed/u);
  await session.until(/shop +node02 +shop +1\.0 +none/u);
});
