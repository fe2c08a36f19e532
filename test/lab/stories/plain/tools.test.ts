/**
 * Tests status, log search and restart on a lab host whose tools, login shell or permissions differ from Debian's
 * defaults. A blind spot is something that plasmatop reports it cannot observe.
 */

import { describe, expect, it } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import {
  downOn,
  healthyPattern,
  IS_HEALTHY,
  KILLED,
  pattern,
  RECOVERED_IN,
} from '../../../helpers/screen-text.ts';
import {
  lab,
  type OperatorHost,
  onHost,
  operatorWithoutConfig,
  operatorWithServices,
  sh,
  unitProperty,
  waitForStatusHeadline,
} from '../../hosts.ts';
import { allUnitsRules, exactRules, installSudoers, namedUnitsRules } from '../../sudoers.ts';

const NODE = 'node01';
const operatorFor = (login = NODE): OperatorHost => operatorWithoutConfig(['--nodes', login]);

const restart = (operator: OperatorHost) => operator.run('restart', `api@${NODE}`, '--confirm', 'api');

/** Asserts that plasmatop reads the status and the log of `api`, detects its kill, and restarts it. */
const expectBasicCommandsWork = async (operator: OperatorHost): Promise<void> => {
  await waitForStatusHeadline(operator, pattern`api on 1 node ${IS_HEALTHY}`);
  expect((await operator.run('logs', '--grep', 'serving http')).stdout).toContain('Serving HTTP on');
  await onHost(NODE, 'systemctl', 'kill', '-s', 'KILL', 'api');
  await waitForStatusHeadline(operator, pattern`${downOn('api', 'node01', `failed, ${KILLED}`)}`);
  expect(await restart(operator)).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining(RECOVERED_IN),
  });
  expect(await unitProperty(NODE, 'api', 'ActiveState')).toBe('active');
};

type Finding = Readonly<Record<'check' | 'state' | 'message' | 'remedy', string>>;

/** Returns the findings of `plasmatop doctor` that are not ok. */
const doctorProblems = async ({ run }: OperatorHost): Promise<readonly Finding[]> =>
  JSON.parse((await run('doctor', '--json')).stdout).nodes[0].findings.filter(
    ({ state }: Finding) => state !== 'ok',
  );

const SUDOERS = {
  'named units': namedUnitsRules('api.service'),
  'every unit': allUnitsRules(),
  'exact rules': exactRules('api.service'),
};

const installSudoersFile = (file: keyof typeof SUDOERS) => installSudoers(NODE, SUDOERS[file]);
const useSudoRs = () => onHost(NODE, 'ln', '-s', '/usr/lib/cargo/bin/sudo', '/usr/local/bin/');

describe('a host with alternative tools', () => {
  it('on a host with uutils and sudo-rs, doctor finds no blind spot, and a hung check is reported as a timeout', async () => {
    await installSudoersFile('exact rules');
    await useSudoRs();
    await sh(NODE, 'ln -s /usr/lib/cargo/bin/coreutils/* /usr/lib/cargo/bin/findutils/* /usr/local/bin/');
    expect(await lab('ssh', NODE, 'timeout --version; sudo --version 2>&1')).toMatch(
      /^timeout (?!.GNU)[\s\S]*sudo-rs/,
    );
    await expectBasicCommandsWork(operatorFor());
    expect((await doctorProblems(operatorFor())).filter(({ check }) => check !== 'sudo')).toEqual([]);

    const checks = [{ id: 'ask', kind: 'command', run: ['sleep', '60'], timeout: '1s' }];
    await waitForStatusHeadline(
      operatorWithServices(NODE, [{ name: 'api', unit: 'api.service', checks }]),
      pattern`${downOn('api', 'node01', 'timeout')}`,
    );
  });

  it('status, logs and restart work on a busybox host, and doctor lists what cannot be observed there', async () => {
    await sh(
      NODE,
      `mkdir /opt/bin; busybox --install -s /opt/bin; cd /usr/bin; ln -s $PWD/*ctl $PWD/systemd-* $PWD/sudo /opt/bin
      usermod -s /opt/bin/sh ops; echo 'SetEnv PATH=/opt/bin' >/etc/ssh/sshd_config.d/busybox.conf; systemctl restart ssh`,
    );
    await expectBasicCommandsWork(operatorFor());
    expect(await doctorProblems(operatorFor())).toEqual(
      expect.arrayContaining([
        expect.objectContaining({
          message: 'ports and connections: ss is not installed',
          remedy: 'install iproute2 there',
        }),
        expect.objectContaining({ message: 'changed files: its find lacks an option' }),
      ]),
    );
  });

  it.each(['elvish', 'fish', 'tcsh'])(
    'status, logs and restart work, and doctor finds no problem, with an unusual login shell: %s',
    async (shell) => {
      await onHost(NODE, 'usermod', '-s', `/usr/bin/${shell}`, 'ops');
      await expectBasicCommandsWork(operatorFor());
      expect(await doctorProblems(operatorFor())).toEqual([]);
    },
  );
});

describe('permissions', () => {
  it('without sudo installed, root can run actions, and doctor reports the missing sudo to other accounts', async () => {
    await sh(
      NODE,
      `printf 'PermitRootLogin prohibit-password\\nAllowUsers root\\n' >/etc/ssh/sshd_config.d/0-root.conf
      install -D -m 600 ~ops/.ssh/authorized_keys /root/.ssh/authorized_keys; rm /usr/bin/sudo; systemctl restart ssh`,
    );
    expect(await doctorProblems(operatorFor())).toMatchObject([
      { remedy: expect.stringContaining('sudo is not installed') },
    ]);
    await expectBasicCommandsWork(operatorFor(`root@${NODE}`));
    expect(await doctorProblems(operatorFor(`root@${NODE}`))).toEqual([]);
  });

  it('each sudoers file allows what the table in docs/rights.md says, with sudo and with sudo-rs', async () => {
    const restartAllowedByFile = async (): Promise<readonly string[]> => {
      const cells: string[] = [];
      for (const file of ['named units', 'every unit', 'exact rules'] as const) {
        await installSudoersFile(file);
        cells.push((await restart(operatorFor())).exitCode === 0 ? 'yes' : 'no');
      }
      return cells;
    };
    expect(await restartAllowedByFile()).toEqual(['yes', 'yes', 'yes']);
    await useSudoRs();
    const isOldSudoRs = /0\.2\.\d\b/u.test(await lab('ssh', NODE, 'sudo --version 2>&1'));
    expect(await restartAllowedByFile()).toEqual(['no', isOldSudoRs ? 'no' : 'yes', 'yes']);
    await installSudoersFile('named units');
    expect(await doctorProblems(operatorFor())).toMatchObject([
      { remedy: expect.stringContaining('exact rules for sudo-rs') },
    ]);
  });

  it('status names the user who stopped a service through sudo-rs', async () => {
    await installSudoersFile('exact rules');
    await useSudoRs();
    await lab('ssh', NODE, 'sudo -n systemctl stop -- api.service');
    expect((await operatorFor().run('status')).stdout).toMatch(/ops ran sudo systemctl stop/);
  });
});

describe('a host with restricted visibility', () => {
  it('plasmatop reads the journal of a unit with LogNamespace=', async () => {
    const script =
      'echo meter is ready; until [ -e /run/break ]; do sleep .2; done; echo db: Permission denied; sleep 1; exit 1';
    await sh(
      NODE,
      `printf '%s\\n' [Service] LogNamespace=meter 'ExecStart=sh -c "${script}"' [Install] WantedBy=multi-user.target \\
        >/etc/systemd/system/meter.service; systemctl enable --now meter`,
    );
    const operator = operatorFor();
    await expect.poll(async () => (await operator.run('logs', 'meter')).stdout).toContain('meter is ready');
    expect((await operator.run('logs', '--grep', 'is ready')).stdout).toContain('meter is ready');
    const screen = await operator.open(120);
    await screen.until(healthyPattern({ services: 2, nodes: 1 }));
    await onHost(NODE, 'touch', '/run/break');
    await screen.until(/db: Permission denied/);
  });

  it("doctor reports another account's units, hidden processes and an unreadable dpkg log", async () => {
    await sh(
      NODE,
      `install -D /dev/null /var/lib/systemd/linger/viewer; install /dev/null /var/lib/systemd/linger/ops
      install -m 600 /dev/null /var/log/dpkg.log; mkdir /etc/systemd/system/ssh.service.d
      printf '[Service]\\nProtectProc=invisible\\n' >/etc/systemd/system/ssh.service.d/hide.conf
      systemctl daemon-reload; systemctl restart ssh`,
    );
    expect((await doctorProblems(operatorFor())).map(({ message }) => message)).toEqual([
      'the processes of units: /proc hides those of other accounts (hidepid)',
      'the user units of viewer: each account has its own systemd',
      '/var/log/dpkg.log: the account may not read it',
    ]);
  });

  it('the console reports a blind spot when the account cannot read the system journal', async () => {
    await sh(
      NODE,
      'cp ~ops/.ssh/authorized_keys ~viewer/.ssh/; runuser -u viewer logger mine; journalctl --sync',
    );
    const operator = operatorFor(`viewer@${NODE}`);
    expect(await doctorProblems(operator)).toContainEqual(expect.objectContaining({ check: 'journal' }));
    expect((await operator.run('logs', 'api')).exitCode).not.toBe(0);
    const screen = await operator.open(120);
    await screen.until(/\d blind spot/);
    await screen.press(...paletteKeys('blind spots'));
    await screen.until(/errors in the logs on node01: /);
  });
});
