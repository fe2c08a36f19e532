/** Runs the built program against the demo, as a new user does. test/sim and test/e2e have the details of each step. */
import { readdirSync } from 'node:fs';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { confirmByName } from '../e2e/confirm.ts';
import { runProgram } from '../e2e/demo-cluster.ts';
import { program, repository } from '../e2e/driver.ts';
import {
  createTestDirectory,
  expectNormalScreen,
  launchTestSession,
  openTestConsole,
  startTestCluster,
} from '../e2e/test-resources.ts';
import { downOn, pattern } from '../helpers/screen-text.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';

it('the built program prints its version, and suggests the right command for a misspelt one', async () => {
  expect((await runProgram(['--version'])).stdout).toMatch(/^plasmatop \d+\.\d+\.\d+$/u);
  expect(await runProgram(['stauts'])).toMatchObject({
    exitCode: EXIT.usage,
    stderr: expect.stringContaining('status'),
  });
});

it('the built program reads times on a Node that was built without Temporal', async () => {
  const recording = 'test/fixtures/first-boot';
  const args = ['--no-harmony-temporal', program, 'report', recording, '--since', '2020-01-02 03:04'];
  const { stdout } = await execa(process.execPath, args, { cwd: repository, env: { TZ: 'Europe/Berlin' } });
  const native = await runProgram(args.slice(2), { env: { TZ: 'Europe/Berlin' } });
  expect(native.exitCode).toBe(0);
  expect(stdout).toBe(native.stdout);
});

it('the demo opens in colour, writes no state files, and restores the terminal on exit', async () => {
  const XDG_STATE_HOME = createTestDirectory();
  const session = launchTestSession({ args: ['demo'], env: { XDG_STATE_HOME } });
  await session.until(/Booting 3 nodes.*Try: when a join has failed/su);
  expect(session.output()).toContain('\u001b[38;2;');
  // The first q closes the view of the boot.
  await session.press('q');
  await session.until(/SERVICE +USES/u);
  await session.press('q');
  expect(await session.exited).toEqual({ code: 0, signal: undefined });
  expectNormalScreen(session);
  expect(readdirSync(XDG_STATE_HOME)).toEqual([]);
});

it('the console reports a stopped service, starts it with r and audits the action, after which wait succeeds', async () => {
  const cluster = await startTestCluster('--speed', '5');
  const run = (...args: readonly string[]) => runProgram([...args, '--config', cluster.configFile]);
  const session = await openTestConsole(cluster);
  await cluster.ssh('node02', 'sudo systemctl stop k8shost');
  await session.until(pattern`${downOn('K8sHost', 'node02')}`);
  const refused = await run('restart', 'k8shost@node02', '--yes', '--read-only');
  expect(refused).toMatchObject({
    exitCode: EXIT.notPermitted,
    stderr: expect.stringContaining('read-only'),
  });
  await session.press('/', 'k8shost', 'enter', 'g', 'r');
  await session.until(/Start k8shost on node02/u);
  await confirmByName(session, 'k8shost');
  await session.until(/up in <?\d+ s/u);
  expect(await cluster.audit()).toMatchObject([
    { phase: 'intent', node: 'node02', unit: 'k8shost.service' },
    { phase: 'outcome', outcome: 'succeeded' },
  ]);
  expect(await run('wait', '--for', 'healthy')).toMatchObject({ exitCode: 0 });
});
