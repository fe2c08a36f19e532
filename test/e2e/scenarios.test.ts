/** Tests what `plasmatop status` and the console show in each scenario of the demo. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { type DemoCluster, type ProgramEnd, startDemoCluster, startQuickCluster } from './demo-cluster.ts';
import { openConsole } from './driver.ts';
import { runInside } from './inside.ts';
import { variantOf } from './variant.ts';

/** Repeats `status` until it prints the expected text, because the scenario goes on meanwhile. */
const statusUntil = (cluster: DemoCluster, said: RegExp): Promise<ProgramEnd> =>
  waitFor(async () => {
    const end = await runInside(['status', '--config', cluster.configFile]);
    expect(end.stdout).toMatch(said);
    return end;
  });

const inScenario = async (
  args: readonly string[],
  look: (cluster: DemoCluster) => Promise<void>,
  start = startQuickCluster,
): Promise<void> => {
  const cluster = await start(...args);
  try {
    await look(cluster);
  } finally {
    await cluster.stop();
  }
};

describe('the demo scenario', () => {
  it('steady is healthy in status, as text and as JSON', () =>
    inScenario(['--scenario', 'steady'], async (cluster) => {
      const end = await statusUntil(cluster, /healthy/);
      expect(end.exitCode).toBe(0);
      const json = await runInside(['status', '--json', '--config', cluster.configFile]);
      const told = JSON.parse(json.stdout) as Record<string, unknown>;
      expect(json.exitCode).toBe(0);
      expect(told).toMatchObject({ schema: 1, cluster: 'demo', verdict: 'ok', counts: { ok: 27, down: 0 } });
    }));

  it('quorum-loss shows one cause, and what it means for users', () =>
    inScenario(['--scenario', 'quorum-loss', '--speed', '10'], async (cluster) => {
      // A unit that systemd is just restarting does not count as a cause.
      const end = await statusUntil(
        cluster,
        /lost its quorum: 1 of 3 votes, 2 needed[\s\S]*cause {2}chainfire on node02, node03/,
      );
      expect(end.exitCode).toBe(2);
      expect(end.stdout).toMatch(/Running VMs are not affected/);
    }));

  it('node-loss shows one unreachable node, and no lost quorum', () =>
    inScenario(['--scenario', 'node-loss', '--speed', '10'], async (cluster) => {
      const end = await statusUntil(cluster, /node0\d is unreachable/);
      expect(end.exitCode).toBe(1);
      expect(end.stdout).not.toContain('lost its quorum');
    }));

  it('slow shows a service that answers too slowly', () =>
    inScenario(
      ['--scenario', 'slow'],
      async (cluster) => {
        const session = openConsole({ args: ['--config', cluster.configFile], columns: 120, rows: 40 });
        try {
          await session.until(/LightningStor is slow on node02\./);
        } finally {
          session.dispose();
        }
      },
      // Within the timeout of the quick cluster the service would not answer at all.
      startDemoCluster,
    ));

  it('missing-file has a question that names the missing file, and a restart that does not succeed', () =>
    inScenario(['--scenario', 'missing-file'], async (cluster) => {
      const session = openConsole({ args: ['--config', cluster.configFile], columns: 120, rows: 40 });
      const says =
        'systemd would stop chainfire and not start it again: ConditionPathExists=/etc/chainfire/config.toml is not met';
      try {
        await session.until(/All 9 services on 3 nodes are healthy/);
        session.type('l', 'j', 'j', 'r');
        await session.until((text) => text.replace(/[│\s]+/gu, ' ').includes(`condition ${says}`));
        await session.until(/Type chainfire to go on/);
        session.type('n');
      } finally {
        session.dispose();
      }
      const unconfirmed = await cluster.run('restart', 'chainfire@node02', '--yes');
      expect(unconfirmed.stdout).toContain(says);
      expect(unconfirmed.exitCode).toBe(77);
      const { stdout, exitCode } = await cluster.run('restart', 'chainfire@node02', '--confirm', 'chainfire');
      expect(stdout).toMatch(/^failed .*systemd did not start it: ConditionPathExists=.* is not met$/mu);
      expect(exitCode).toBe(1);
      const bringUp = await cluster.run('start', 'node02', '--dry-run');
      expect(bringUp.stdout).toContain(
        'nothing to start on node02: chainfire has an unmet ConditionPathExists=/etc/chainfire/config.toml',
      );
    }));

  it('cert-expiry shows that a certificate has expired', () =>
    inScenario(['--scenario', 'cert-expiry'], async (cluster) => {
      const end = await statusUntil(cluster, /certificate/i);
      expect(end.exitCode).not.toBe(0);
      expect(end.stdout).toMatch(/expired/);
    }));

  it('split-brain shows two leaders', () =>
    inScenario(['--scenario', 'split-brain', '--speed', '10'], async (cluster) => {
      const end = await statusUntil(cluster, /two leaders/i);
      expect(end.exitCode).not.toBe(0);
    }));

  it('join-failure shows the step as the cause, and that its member has not joined', () =>
    inScenario(['--scenario', 'join-failure', '--speed', '10'], async (cluster) => {
      // During a retry systemd does not report how the last try ended. At first the member is only starting.
      const end = await statusUntil(
        cluster,
        /FlareDB has not joined on node03: flaredb-cluster-join fail[\s\S]*cause {2}flaredb-cluster-join on node03 · .*join refused by leader/,
      );
      expect(end.exitCode).toBe(1);
      expect(end.stdout).toMatch(/flaredb@node03 +degraded +not joined: flaredb-cluster-join/);
    }));

  it('no-sudo refuses what the account may not do, with the reason, and offers the rest', () =>
    inScenario(['--scenario', 'no-sudo'], async (cluster) => {
      const session = openConsole({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
      try {
        await session.until(/All 9 services on 3 nodes are healthy/);
        session.type('2');
        await session.until(/node02.*no sudo/);
        expect(session.text()).toMatch(/node03.*ssh up/);
        session.type('down', 'r');
        await session.until(/this account may not run anything with sudo on node02: see docs\/rights\.md/);
        session.type('down');
        await session.until(/sudo: restart and rerun ok; start, stop, reset-failed, bring-up and/);
        session.type('x');
        await session.until(/this account may not run sudo systemctl stop on node03/);
        session.type('r');
        await session.until(/Restart all services on node03/);
      } finally {
        session.dispose();
      }
    }));

  it('no-sudo without a check of the rights lets sudo itself refuse the action', () =>
    inScenario(['--scenario', 'no-sudo'], async (cluster) => {
      const variant = variantOf(cluster, {
        config: (text) => text.replace('sudo: true }', 'sudo: true, checkRights: false }'),
      });
      onTestFinished(() => variant.remove());
      const args = ['--config', variant.configFile, 'restart', 'fiberlb@node02', '--yes'];
      const end = await runInside(args);
      expect(end.stdout).toMatch(/password is required|sudo/);
      expect(end.exitCode).toBe(1);
    }));

  it('no-sudo without sudo refuses what only root may do, and tries what polkit may refuse', () =>
    inScenario(['--scenario', 'no-sudo'], async (cluster) => {
      const withoutSudo = (more = '') => {
        const variant = variantOf(cluster, {
          config: (text) => text.replace('sudo: true }', `sudo: false${more} }`),
        });
        onTestFinished(() => variant.remove());
        return variant.configFile;
      };
      const asOps = withoutSudo();
      const session = openConsole({ args: ['--config', asOps], columns: 100, rows: 30 });
      try {
        await session.until(/All 9 services on 3 nodes are healthy/);
        session.type('2');
        await session.until(/node02.*no right/);
        expect(session.text()).toMatch(/node03.*ssh up/);
        session.type('down', 'r');
        await session.until(/only root may run systemctl restart on node02, there is no polkit/);
        session.type('down');
        await session.until(/rights +polkit does not allow this account to control/);
        session.type('r');
        await session.until(/rights +polkit on node03 may refuse it: only a try shows/);
      } finally {
        session.dispose();
      }
      const restart = (configFile: string, target: string, ...flags: string[]) =>
        runInside(['restart', target, '--config', configFile, '--yes', ...flags]);
      const none = await restart(asOps, 'fiberlb@node02');
      expect(none.stdout).toMatch(
        /^refused: .*no right to `systemctl restart -- fiberlb\.service` on node02/m,
      );
      expect(none.exitCode).toBe(2);
      const asks = await restart(asOps, 'fiberlb@node03');
      expect(asks.stdout).toMatch(/^failed .*Interactive authentication required/m);
      expect(asks.exitCode).toBe(1);
      const root = await restart(withoutSudo(', user: root'), 'fiberlb@node02', '--dry-run');
      expect(root.stdout).toMatch(/^could-run/m);
      expect(root.exitCode).toBe(0);
    }));

  it('drift shows a healthy cluster, and where its units differ from the topology', () =>
    inScenario(['--scenario', 'drift'], async (cluster) => {
      const session = openConsole({ args: ['--config', cluster.configFile], columns: 80, rows: 24 });
      try {
        const screen = await session.until(/drift {2}flaredb requires chainfire: missing on node02/);
        expect(screen.split('\n').findIndex((line) => line.includes('drift'))).toBe(2);
        expect(screen).toContain('· +1 more');
        await session.until(/All 9 services on 3 nodes are healthy/);
      } finally {
        session.dispose();
      }
      const end = await statusUntil(cluster, /Drift from the topology/);
      expect(end.exitCode).toBe(0);
      expect(end.stdout).toContain('k8shost requires flaredb on node02: not in the topology');
      const told = JSON.parse(
        (await runInside(['status', '--json', '--config', cluster.configFile])).stdout,
      ) as Record<string, unknown>;
      expect(told).toMatchObject({
        verdict: 'ok',
        drift: [
          { unit: 'flaredb.service', on: 'chainfire.service', kind: 'missing', nodes: ['node02'], of: 3 },
          { unit: 'k8shost.service', on: 'flaredb.service', kind: 'extra', nodes: ['node02'], of: 3 },
        ],
      });
    }));

  it('steady shows units that stay down after a stop and start of chainfire as one cause with its remedy', () =>
    inScenario(['--scenario', 'steady', '--speed', '20'], async (cluster) => {
      const ssh = async (command: string): Promise<void> => {
        expect((await cluster.ssh('node02', command)).exitCode).toBe(0);
      };
      await ssh('sudo -n systemctl stop chainfire');
      await ssh('sudo -n systemctl start chainfire');
      const end = await statusUntil(
        cluster,
        /5 units on node02 were not restarted after chainfire restarted/,
      );
      expect(end.exitCode).toBe(1);
      expect(end.stdout).toMatch(/flaredb \+4 on node02 · not restarted: bring up/);
      expect(end.stdout).toMatch(/flaredb@node02 {2}down {2}not restarted: bring up/);

      await ssh('sudo -n systemctl start multi-user.target');
      await statusUntil(cluster, /All 9 services on 3 nodes are healthy/);
    }));
});
