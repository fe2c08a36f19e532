/** Watches, searches and restarts on a host with other tools, shells and rights than Debian's own. */
import { describe, expect, it } from 'vitest';
import { palette } from '../../../helpers/keys.ts';
import {
  downOn,
  healthyPattern,
  IS_HEALTHY,
  KILLED,
  pattern,
  RECOVERED_IN,
} from '../../../helpers/screen-text.ts';
import { bareDesk, type Desk, lab, onHost, servicesDesk, sh, shown, statusSays } from '../../hosts.ts';
import { allUnitsRules, exactRules, installSudoers, namedUnitsRules } from '../../sudoers.ts';

const NODE = 'node01';
const desk = (login = NODE): Desk => bareDesk(['--nodes', login]);

const restart = (at: Desk) => at.run('restart', `api@${NODE}`, '--confirm', 'api');

const watchSearchRestart = async (at: Desk): Promise<void> => {
  await statusSays(at, pattern`api on 1 node ${IS_HEALTHY}`);
  expect((await at.run('logs', '--grep', 'serving http')).stdout).toContain('Serving HTTP on');
  await onHost(NODE, 'systemctl', 'kill', '-s', 'KILL', 'api');
  await statusSays(at, pattern`${downOn('api', 'node01', `failed, ${KILLED}`)}`);
  expect(await restart(at)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(RECOVERED_IN) });
  expect(await shown(NODE, 'api', 'ActiveState')).toBe('active');
};

type Finding = Readonly<Record<'check' | 'state' | 'message' | 'remedy', string>>;

const problems = async ({ run }: Desk): Promise<readonly Finding[]> =>
  JSON.parse((await run('doctor', '--json')).stdout).nodes[0].findings.filter(
    ({ state }: Finding) => state !== 'ok',
  );

const SUDOERS = {
  'named units': namedUnitsRules('api.service'),
  'every unit': allUnitsRules(),
  'exact rules': exactRules('api.service'),
};

const install = (file: keyof typeof SUDOERS) => installSudoers(NODE, SUDOERS[file]);
const useSudoRs = () => onHost(NODE, 'ln', '-s', '/usr/lib/cargo/bin/sudo', '/usr/local/bin/');

describe('other tools', () => {
  it('uutils and sudo-rs leave no blind spot, and a check that hangs is told from one that fails', async () => {
    await install('exact rules');
    await useSudoRs();
    await sh(NODE, 'ln -s /usr/lib/cargo/bin/coreutils/* /usr/lib/cargo/bin/findutils/* /usr/local/bin/');
    expect(await lab('ssh', NODE, 'timeout --version; sudo --version 2>&1')).toMatch(
      /^timeout (?!.GNU)[\s\S]*sudo-rs/,
    );
    await watchSearchRestart(desk());
    expect((await problems(desk())).filter(({ check }) => check !== 'sudo')).toEqual([]);

    const checks = [{ id: 'ask', kind: 'command', run: ['sleep', '60'], timeout: '1s' }];
    await statusSays(
      servicesDesk(NODE, [{ name: 'api', unit: 'api.service', checks }]),
      pattern`${downOn('api', 'node01', 'timeout')}`,
    );
  });

  it('busybox leaves some, each with its remedy', async () => {
    await sh(
      NODE,
      `mkdir /opt/bin; busybox --install -s /opt/bin; cd /usr/bin; ln -s $PWD/*ctl $PWD/systemd-* $PWD/sudo /opt/bin
      usermod -s /opt/bin/sh ops; echo 'SetEnv PATH=/opt/bin' >/etc/ssh/sshd_config.d/busybox.conf; systemctl restart ssh`,
    );
    await watchSearchRestart(desk());
    expect(await problems(desk())).toEqual(
      expect.arrayContaining([
        expect.objectContaining({
          message: 'ports and connections: ss is not installed',
          remedy: 'install iproute2 there',
        }),
        expect.objectContaining({ message: 'changed files: its find lacks an option' }),
      ]),
    );
  });

  it.each(['elvish', 'fish', 'tcsh'])('%s as login shell', async (shell) => {
    await onHost(NODE, 'usermod', '-s', `/usr/bin/${shell}`, 'ops');
    await watchSearchRestart(desk());
    expect(await problems(desk())).toEqual([]);
  });
});

describe('rights', () => {
  it('root acts without sudo, and another account is told that it is missing', async () => {
    await sh(
      NODE,
      `printf 'PermitRootLogin prohibit-password\\nAllowUsers root\\n' >/etc/ssh/sshd_config.d/0-root.conf
      install -D -m 600 ~ops/.ssh/authorized_keys /root/.ssh/authorized_keys; rm /usr/bin/sudo; systemctl restart ssh`,
    );
    expect(await problems(desk())).toMatchObject([
      { remedy: expect.stringContaining('sudo is not installed') },
    ]);
    await watchSearchRestart(desk(`root@${NODE}`));
    expect(await problems(desk(`root@${NODE}`))).toEqual([]);
  });

  it('each sudoers file allows what the table in docs/rights.md says, with sudo and with sudo-rs', async () => {
    const allows = async (): Promise<readonly string[]> => {
      const cells: string[] = [];
      for (const file of ['named units', 'every unit', 'exact rules'] as const) {
        await install(file);
        cells.push((await restart(desk())).exitCode === 0 ? 'yes' : 'no');
      }
      return cells;
    };
    expect(await allows()).toEqual(['yes', 'yes', 'yes']);
    await useSudoRs();
    const isOld = /0\.2\.\d\b/u.test(await lab('ssh', NODE, 'sudo --version 2>&1'));
    expect(await allows()).toEqual(['no', isOld ? 'no' : 'yes', 'yes']);
    await install('named units');
    expect(await problems(desk())).toMatchObject([
      { remedy: expect.stringContaining('exact rules for sudo-rs') },
    ]);
  });

  it('names who has stopped a service with sudo-rs', async () => {
    await install('exact rules');
    await useSudoRs();
    await lab('ssh', NODE, 'sudo -n systemctl stop -- api.service');
    expect((await desk().run('status')).stdout).toMatch(/ops ran sudo systemctl stop/);
  });
});

describe('what is out of sight', () => {
  it('reads the journal of a unit with LogNamespace=', async () => {
    const script =
      'echo meter is ready; until [ -e /run/break ]; do sleep .2; done; echo db: Permission denied; sleep 1; exit 1';
    await sh(
      NODE,
      `printf '%s\\n' [Service] LogNamespace=meter 'ExecStart=sh -c "${script}"' [Install] WantedBy=multi-user.target \\
        >/etc/systemd/system/meter.service; systemctl enable --now meter`,
    );
    const at = desk();
    await expect.poll(async () => (await at.run('logs', 'meter')).stdout).toContain('meter is ready');
    expect((await at.run('logs', '--grep', 'is ready')).stdout).toContain('meter is ready');
    const screen = await at.open(120);
    await screen.until(healthyPattern({ services: 2, nodes: 1 }));
    await onHost(NODE, 'touch', '/run/break');
    await screen.until(/db: Permission denied/);
  });

  it('names the units of another account, hidden processes and a log of dpkg that may not be read', async () => {
    await sh(
      NODE,
      `install -D /dev/null /var/lib/systemd/linger/viewer; install /dev/null /var/lib/systemd/linger/ops
      install -m 600 /dev/null /var/log/dpkg.log; mkdir /etc/systemd/system/ssh.service.d
      printf '[Service]\\nProtectProc=invisible\\n' >/etc/systemd/system/ssh.service.d/hide.conf
      systemctl daemon-reload; systemctl restart ssh`,
    );
    expect((await problems(desk())).map(({ message }) => message)).toEqual([
      'the processes of units: /proc hides those of other accounts (hidepid)',
      'the user units of viewer: each account has its own systemd',
      '/var/log/dpkg.log: the account may not read it',
    ]);
  });

  it('says that an account sees only its own lines of the journal', async () => {
    await sh(
      NODE,
      'cp ~ops/.ssh/authorized_keys ~viewer/.ssh/; runuser -u viewer logger mine; journalctl --sync',
    );
    const at = desk(`viewer@${NODE}`);
    expect(await problems(at)).toContainEqual(expect.objectContaining({ check: 'journal' }));
    expect((await at.run('logs', 'api')).exitCode).not.toBe(0);
    const screen = await at.open(120);
    await screen.until(/\d blind spot/);
    await screen.press(...palette('blind spots'));
    await screen.until(/errors in the logs on node01: /);
  });
});
