/** Reboots hosts that have running work, that are a jump host, or on which the console itself runs. */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { confirmDialog } from '../../e2e/confirm.ts';
import { launch, type ProcessSession, program } from '../../e2e/driver.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { READY_FOR_YES } from '../../helpers/screen-text.ts';
import {
  type Node,
  nodes,
  type OperatorHost,
  onHost,
  operatorWithConfig,
  sh,
  sshConfig,
  untilConnected,
  unwrapText,
} from '../hosts.ts';
import { LAB_TIMEOUT_MS, labDirectory, labScript, workerLabEnv } from '../script.ts';

const CONFIG = `topology: topology.yaml\nnodes: [${nodes.join(', ')}]`;
const { services, firstBoot } = builtinTopology();
const PLASMACLOUD_UNITS = [...services, ...firstBoot.steps].map(({ unit }) => unit);
const TOPOLOGY = JSON.stringify({ name: 'web', services: [{ name: 'web', unit: 'web.service' }] });

/** Replaces the services of all hosts by a redundant one, and allows their reboot. */
const prepareHosts = () =>
  Promise.all(
    nodes.map((node) =>
      sh(
        node,
        `echo 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot' >/etc/sudoers.d/reboot
        printf '%s\\n' [Service] 'ExecStart=sleep infinity' [Install] WantedBy=multi-user.target >/etc/systemd/system/web.service
        systemctl disable --now ${PLASMACLOUD_UNITS.join(' ')}
        systemctl enable --now web`,
      ),
    ),
  );

const openConsole = async (routes = '') => {
  await prepareHosts();
  const operator = operatorWithConfig(CONFIG, {
    'topology.yaml': TOPOLOGY,
    ssh_config: `${routes}\n${sshConfig()}`,
  });
  const screen = await operator.open(160, 50);
  await untilConnected(screen);
  return { operator, screen };
};

/** Opens the confirmation, and returns its whole text once all nodes have answered. */
const planReboot = async (screen: ProcessSession): Promise<string> => {
  await screen.press(...paletteKeys('reboot 3 nodes'), 'tab');
  return unwrapText(
    await screen.until(
      (text) => text.includes('Reboot 3 nodes') && !text.includes('not been checked'),
      LAB_TIMEOUT_MS,
    ),
  );
};

const rebootedNodes = (operator: OperatorHost) =>
  operator.audit().flatMap(({ node, phase }) => (phase === 'intent' ? [node] : []));

const untilRolloutEnds = (operator: OperatorHost) =>
  expect.poll(() => operator.audit().find(({ phase }) => phase === 'rollout-end')).toBeDefined();

/** Installs a package whose script never ends. dpkg runs in no job, as it does in somebody's shell. */
const beginUpgrade = async (node: Node): Promise<void> => {
  await sh(
    node,
    `mkdir -p /run/slow/DEBIAN; cd /run/slow/DEBIAN
    printf '%s\\n' 'Package: slow' 'Version: 1' 'Architecture: all' 'Maintainer: nobody' 'Description: slow' >control
    printf '%s\\n' '#!/bin/sh' 'touch /run/installing; sleep 900' >postinst; chmod 755 . postinst
    dpkg-deb -b /run/slow /run/slow.deb; setsid -f dpkg -i /run/slow.deb >/dev/null 2>&1`,
  );
  await expect.poll(() => onHost(node, 'ls', '/run/installing')).not.toBe('');
};

it("the reboot confirmation warns of an inhibitor, a timer's job, a manual job and a running dpkg", async () => {
  const { screen } = await openConsole();
  await sh(
    'node01',
    `cd /etc/systemd/system
    printf '%s\\n' [Service] Type=oneshot 'ExecStart=systemd-inhibit --what=sleep:shutdown --who=backup --why="für morgen" sleep 900' >archive.service
    printf '%s\\n' [Service] 'ExecStart=systemd-inhibit --what=shutdown --mode=delay --who=patient sleep 900' >report.service
    printf '%s\\n' [Timer] OnCalendar=yearly >report.timer
    systemctl start --no-block archive report.timer report`,
  );
  await expect.poll(() => sh('node01', 'systemd-inhibit --list')).toContain('2 inhibitors');
  await sh('node02', 'systemd-run --unit migration sleep 900');
  await beginUpgrade('node03');

  const text = await planReboot(screen);
  expect(text).toContain('"backup" inhibits the shutdown of node01 (für morgen)');
  expect(text).toContain('the job archive is running on node01');
  expect(text).toContain('the job report is running on node01');
  expect(text).toContain('the job migration is running on node02');
  expect(text).toContain('dpkg is at work on node03');
  expect(text).toMatch(/type "node01"/iu);
  expect(text).not.toMatch(/patient|could not be read|at work on node0[12]/u);
});

it('the reboot confirmation warns of files that would be erased, and of services that are not watched', async () => {
  const { screen } = await openConsole();
  await sh('node01', 'echo orders >/tmp/export.sql; mkdir /run/web; echo job >/run/web/1');
  await sh(
    'node02',
    'mkdir /srv/in; mount -t tmpfs none /srv/in; echo job >/srv/in/1; echo x >/tmp/setup.log',
  );
  await sh(
    'node03',
    'cd /etc/systemd/system; cp web.service mail.service; cp web.service bill.service; systemctl enable --now mail bill; systemctl stop bill',
  );

  const text = await planReboot(screen);
  for (const place of ['/tmp on node01', '/run/web on node01', '/srv/in on node02'])
    expect(text).toContain(`the files in ${place} do not outlast a reboot`);
  expect(text).toContain('mail runs on node03 and is not watched');
  expect(text).toContain('bill on node03 was stopped, and the boot would start it');
  expect(text).not.toMatch(/\/tmp on node0[23]|runs on node0[12] and/u);
});

it('a rolling reboot reboots node01 although its logind is masked, and stops before node02, where dpkg started after the plan was shown', async () => {
  await sh('node01', 'systemctl mask --now systemd-logind dbus-org.freedesktop.login1.service');
  const { operator, screen } = await openConsole();
  await planReboot(screen);
  await screen.until((text) => text.includes(READY_FOR_YES) && !text.includes('to continue'));
  await beginUpgrade('node02');
  await confirmDialog(screen);
  await untilRolloutEnds(operator);
  await screen.until(/dpkg is at work on node02/u);
  expect(rebootedNodes(operator)).toEqual(['node01']);
  expect(await onHost('node02', 'pgrep', '-c', '-x', 'dpkg')).toBe('1');
});

it('reboots the jump host last, and reaches the other nodes again', async () => {
  const { operator, screen } = await openConsole('Host node02\n ProxyJump node01');
  const text = await planReboot(screen);
  expect(text).toContain('node01 is the jump host');
  expect(text).toContain('3 node01 (jump host)');
  await screen.press(...'node01');
  await confirmDialog(screen);
  for (const count of [2, 3])
    await expect.poll(() => rebootedNodes(operator).length).toBeGreaterThanOrEqual(count);
  await untilRolloutEnds(operator);
  expect(rebootedNodes(operator)).toEqual(['node02', 'node03', 'node01']);
  expect(operator.audit().at(-1)).toMatchObject({ outcome: 'done' });
});

/** Copies the console, Node with its libraries and the ssh key to a host. Returns the command that starts it there. */
const installConsole = async (node: Node): Promise<readonly string[]> => {
  const root = join(labDirectory(), 'nodes', node, 'merged');
  const libraries = (await execa('ldd', [process.execPath])).stdout.match(/\/\S+/gu) ?? [];
  const loader = libraries
    .find((path) => path.includes('/ld-'))
    ?.split('/')
    .at(-1);
  const files = ['bin', 'dist', 'known', 'package.json'].map((name) => join(dirname(program), '..', name));
  const keys = ['keys', 'known_hosts'].map((name) => join(labDirectory(), name));
  await execa('cp', ['-rL', ...libraries, ...files, ...keys, join(root, 'opt')]);
  await execa('cp', [process.execPath, join(root, 'opt/node')]);
  writeFileSync(join(root, 'opt/ssh_config'), sshConfig().replaceAll(labDirectory(), '/opt'));
  writeFileSync(join(root, 'opt/topology.yaml'), TOPOLOGY);
  writeFileSync(join(root, 'opt/plasmatop.yaml'), `${CONFIG}\nssh: { config: ssh_config }`);
  return [
    `/opt/${loader}`,
    '--library-path',
    '/opt',
    '/opt/node',
    '/opt/bin/plasmatop.js',
    '--config',
    '/opt/plasmatop.yaml',
  ];
};

it('detects which node the console runs on and plans its reboot last, although all hosts share a kernel', async () => {
  await prepareHosts();
  const variables = ['HOME=/root', 'LANG=C.UTF-8', 'TERM=xterm', 'PLASMATOP_TEST_ACK_KEYS=1'];
  const command = [labScript, 'exec', 'node01', ...variables, ...(await installConsole('node01'))] as const;
  const screen = launch({ args: [], command, columns: 160, rows: 50, env: workerLabEnv() });
  onTestFinished(async () => {
    // A signal would reach only the shell that has entered the host.
    screen.hangUp();
    await screen.exited;
    screen.dispose();
  });
  await screen.until(/healthy/u, LAB_TIMEOUT_MS);
  await untilConnected(screen);
  const text = await planReboot(screen);
  expect(text.match(/the console runs on \w+/gu)).toEqual(['the console runs on node01']);
  expect(text).toContain('3 node01 (this host)');
  expect(text).toMatch(/type "node01"/iu);
});
