/** Tests what the built program does with real ssh clients while it watches: in the console, `wait` and `metrics`. */

import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, it, onTestFinished } from 'vitest';
import { loadConfig } from '../../src/config/load.ts';
import { openRecording } from '../../src/history/recording/reader.ts';
import { paletteKeys } from '../helpers/keys.ts';
import { readPrometheus } from '../helpers/prometheus-text.ts';
import {
  ARE_HEALTHY,
  downOn,
  healthyPattern,
  pattern,
  patternWith,
  READY_FOR_YES,
  RECOVERED_IN,
  restartTitle,
} from '../helpers/screen-text.ts';
import { newStateHome } from '../helpers/state-home.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';
import { confirmByName } from './confirm.ts';
import { startDemoCluster } from './demo-cluster.ts';
import { launch, program } from './driver.ts';
import { socketDirectoriesOf, sshClientsOf, sshMastersOf } from './processes.ts';

const HEALTHY = healthyPattern({ services: 9, nodes: 3 });

/** Starts a cluster for this test. */
const startEditableCluster = async (...args: readonly string[]) => {
  const cluster = await startDemoCluster(...args);
  onTestFinished(cluster.stop);
  const { configFile } = cluster;
  const pathOf = (name: string): string => join(dirname(configFile), name);
  const read = (name: string): string => readFileSync(pathOf(name), 'utf8');
  return {
    ...cluster,
    read,
    /** Replaces text in one of the cluster's files. */
    edit: (name: string, from: string | RegExp, to: string) =>
      writeFileSync(pathOf(name), read(name).replace(from, to)),
    /** Starts the console, or the command in `args`, in a pty. */
    open: (args: readonly string[] = [], env = {}) => {
      const session = launch({ args: [...args, '--config', configFile], columns: 100, rows: 50, env });
      onTestFinished(session.dispose);
      return session;
    },
  };
};

describe('the console', () => {
  it('the console shows a stopped service as down, restarts the service on request, and restores the terminal on exit', async () => {
    const cluster = await startEditableCluster('--speed', '20');
    const session = cluster.open();
    // The first frame was drawn before Ink was loaded. Nothing of it may remain.
    await session.until(pattern`^ demo {2}3 nodes +\d\d:\d\d:\d\d {2}live\n.*${ARE_HEALTHY}`);
    expect([session.isAlternateScreen(), session.isCursorVisible()]).toEqual([true, false]);
    await cluster.ssh('node02', 'sudo systemctl stop fiberlb');
    await session.until(pattern`${downOn('FiberLB', 'node02', 'stopped')}`);
    await session.press(':', 'rest fiber n2', 'enter');
    await session.until(pattern`${restartTitle('fiberlb', 'node02')}`);
    await confirmByName(session, 'fiberlb');
    await session.until(pattern`${RECOVERED_IN}`);
    await session.press('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
    expect(await cluster.audit()).toMatchObject([
      { phase: 'intent', node: 'node02', unit: 'fiberlb.service', verb: 'restart' },
      { phase: 'outcome', outcome: 'succeeded', exitCode: 0 },
    ]);
    expect([session.isAlternateScreen(), session.isCursorVisible()]).toEqual([false, true]);
    // Mouse reports were switched on, and off again.
    expect(session.output().match(/(?<=\u001b\[\?1000)[hl]/gu)).toEqual(['h', 'l']);
  });

  it('an open log continues after the ssh settings change and can be shown in the pager, and unused ssh clients are closed', async () => {
    const cluster = await startEditableCluster('--speed', '20');
    cluster.edit('plasmatop.yaml', 'sudo: true', 'sudo: true, follow: false');
    const session = cluster.open([], { PAGER: 'head -n 1 "$1"; read line; :' });
    await session.until(HEALTHY);
    await session.press('l', 'j', 'j', 'L');
    await session.until(/LOG chainfire on node02 .*following.*listening on/su);
    cluster.edit('plasmatop.yaml', 'sudo: true', 'sudo: true, options: [ConnectTimeout=31]');
    const hasNewOption = (line: string): boolean => line.includes('ConnectTimeout=31');
    await expect
      .poll(async () => (await sshMastersOf(session.pid)).map(hasNewOption))
      .toEqual([true, true, true]);
    await cluster.ssh('node02', 'sudo systemctl stop chainfire');
    const log = await session.until(/Stopped chainfire/iu);
    expect(log.match(/listening on/gu)).toHaveLength(1);
    expect(log).not.toContain('lines may be missing');
    expect(await sshClientsOf(session.pid)).toHaveLength(3);
    await session.press(...paletteKeys('pager'));
    await session.until(/Z node02 chainfire\.service /u);
    session.type('enter');
    await session.until((text) => text.includes('LOG chainfire') && !text.includes('Keys are ignored'));
    await session.press('q');
    cluster.edit('plasmatop.yaml', 'sudo: true', 'enabled: false');
    await expect.poll(() => sshClientsOf(session.pid)).toEqual([]);
  });

  it('after a console is killed during a rollout, the next console offers to continue the rollout', async () => {
    const cluster = await startEditableCluster();
    const home = newStateHome();
    const env = { XDG_STATE_HOME: home };
    const first = cluster.open([], env);
    await first.until(HEALTHY);
    await first.press('r');
    await first.until(patternWith('su')`${restartTitle('chainfire', '3 nodes')}.*${READY_FOR_YES}`);
    await first.press('ctrl-y');
    const loaded = loadConfig({ env, cwd: home, home, file: cluster.configFile });
    const recordedRollouts = async () => {
      const recording = await openRecording(loaded.ok ? [loaded.config.record.directory] : []);
      return (await recording.at(recording.toMs))?.rollouts;
    };
    await expect.poll(recordedRollouts).toHaveLength(1);
    first.kill('SIGKILL');
    await first.exited;
    expect(await recordedRollouts()).toHaveLength(1);
    await cluster
      .open([], env)
      .until(/restart chainfire on 3 nodes was interrupted: .* left\. Type :continue/u);
  });

  it('at the host key prompt during start-up, SIGTERM exits, "no" starts the console without ssh to the node, and "yes" connects', async () => {
    const cluster = await startEditableCluster();
    cluster.edit('ssh_config', 'StrictHostKeyChecking yes', 'StrictHostKeyChecking ask');
    cluster.edit('known_hosts', /^node02 .*\n/mu, '');
    const openUntilHostKeyPrompt = async () => {
      const session = cluster.open();
      await session.until(/continue connecting \(yes\/no/u);
      expect(session.isAlternateScreen()).toBe(false);
      return session;
    };
    const stopped = await openUntilHostKeyPrompt();
    stopped.kill('SIGTERM');
    expect((await stopped.exited).code).toBe(EXIT.sigterm);
    for (const [answer, row] of [
      ['no', /node02.*ssh fails/u],
      ['yes', /node02.*ssh up/u],
    ] as const) {
      const session = await openUntilHostKeyPrompt();
      session.type(answer, 'enter');
      await session.until(HEALTHY);
      await session.press('2');
      await session.until(row);
      expect(cluster.read('known_hosts').includes('node02')).toBe(answer === 'yes');
      await session.press('ctrl-c');
    }
  });
});

it('plasmatop wait lists the missing units on Ctrl-C, exits with 141 on a closed pipe, and leaves no ssh process', async () => {
  const cluster = await startEditableCluster('--scenario', 'first-boot');
  const session = cluster.open(['wait']);
  await session.until(/ starting/u);
  session.type('ctrl-c');
  expect((await session.exited).code).toBe(EXIT.sigint);
  expect(session.text()).toMatch(/stopped after \d:\d\d: missing /u);
  expect([...(await sshClientsOf(session.pid)), ...socketDirectoriesOf(session.pid)]).toEqual([]);

  const piped = execa(process.execPath, [program, 'wait', '--config', cluster.configFile], {
    reject: false,
    buffer: false,
  });
  piped.stdout.destroy();
  expect((await piped).exitCode).toBe(EXIT.sigpipe);
  expect(await sshClientsOf(piped.pid ?? 0)).toEqual([]);
});

it('plasmatop status and doctor do not exit with 0 on a closed pipe while the cluster is not healthy', async () => {
  const { configFile } = await startEditableCluster('--scenario', 'first-boot');
  for (const command of ['status', 'doctor']) {
    const piped = execa(process.execPath, [program, command, '--config', configFile], {
      reject: false,
      buffer: false,
    });
    piped.stdout.destroy();
    expect((await piped).exitCode, command).toBeGreaterThan(0);
  }
});

it('plasmatop metrics exports certificate expiry, warns about a public listen address, and leaves no ssh process', async () => {
  const cluster = await startEditableCluster('--scenario', 'cert-expiry');
  const session = cluster.open(['metrics', '--listen', '[::]:0']);
  const text = await session.until(
    /anyone who can reach this address.*Serving http:\/\/\[::\]:\d+\/metrics/su,
  );
  const url = `http://[::1]:${/:(\d+)\/metrics/u.exec(text)?.[1]}`;
  const expiredFlags = async () => {
    const families = readPrometheus(await (await fetch(`${url}/metrics`)).text());
    const { samples = [] } = families.get('plasmatop_certificate_expiry_timestamp_seconds') ?? {};
    const byNode = new Map(samples.map(({ labels, value }) => [labels.node, value < Date.now() / 1000]));
    return [...byNode.values()].toSorted();
  };
  await expect.poll(expiredFlags).toEqual([false, false, true]);
  await expect.poll(async () => (await fetch(`${url}/healthz`)).status).toBe(200);
  expect((await cluster.run('status')).stdout).toMatch(/certificate.*expired/iu);
  session.kill('SIGTERM');
  expect((await session.exited).code).toBe(EXIT.sigterm);
  expect([...(await sshClientsOf(session.pid)), ...socketDirectoriesOf(session.pid)]).toEqual([]);
});
