/**
 * Tests `failureSummary`, which turns the stderr of a failed sudo or systemctl command into a message with a remedy.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { failureSummary } from '../../../../src/act/run/command-error.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const world = healthyWorld(inventoryOf(3), 1_800_000_000_000);
const restartPlan = (instance: `${string}@${string}`) =>
  planRestart({
    cluster: world.cluster(),
    instance,
    sudo: true,
  });
/** Returns recorded error output of systemctl or sudo. */
const recordedStderr = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/ssh/${name}`, import.meta.url), 'utf8');

const summaryOfFailure = (instance: `${string}@${string}`, exitCode: number, stderr: string): string => {
  const plan = restartPlan(instance);
  return failureSummary(plan, plan.commands.at(-1) ?? [], exitCode, stderr);
};

describe('the text of a failed command', () => {
  it('the message of a failed command suggests !requiretty, and no NOPASSWD rule, if sudo demands a tty', () => {
    const text = summaryOfFailure('iam@node02', 1, 'sudo: sorry, you must have a tty to run sudo');
    expect(text).toContain('!requiretty');
    expect(text).not.toContain('NOPASSWD');
  });

  it.each([
    'sudo: interactive authentication is required',
    'sudo: A terminal is required to authenticate',
    "sudo: I'm sorry ops. I'm afraid I can't do that",
    'Sorry, user ops is not allowed to execute /usr/bin/systemctl as root on node02.',
    'sudo: Ein Passwort ist notwendig',
  ])('when sudo denies a command, the error message suggests a sudoers line (sudo says: %s)', (message) => {
    expect(summaryOfFailure('fiberlb@node02', 1, `${message}\n`)).toBe(
      `exit 1: ${message} – allow it in sudoers: NOPASSWD: /usr/bin/systemctl restart -- fiberlb.service`,
    );
  });

  it('when sudo demands a password on NixOS, the error message suggests security.sudo.extraRules', () => {
    const plan = restartPlan('fiberlb@node02');
    const path = '/run/current-system/sw/bin/systemctl';
    const message = failureSummary(
      plan,
      plan.commands.at(-1) ?? [],
      1,
      'sudo: a password is required\n',
      path,
    );
    expect(message).toBe(
      `exit 1: sudo: a password is required – allow it in security.sudo.extraRules: "${path} restart -- fiberlb.service" with NOPASSWD`,
    );
  });

  it('when stderr has a sudo warning before a systemctl error, the message reports the systemctl error', () => {
    const stderrWithWarning = 'sudo: Rechner node02 unbekannt\nJob for fiberlb.service failed.\n';
    expect(summaryOfFailure('fiberlb@node02', 1, stderrWithWarning)).toContain(
      'Job for fiberlb.service failed. – read the log of fiberlb',
    );
  });

  it.each([
    [
      'perm-viewer-sudo.err',
      1,
      'exit 1: sudo: a password is required – allow it in sudoers: NOPASSWD: /usr/bin/systemctl restart -- fiberlb.service',
    ],
    [
      'perm-ops-nodashn.err',
      1,
      'exit 1: sudo: a password is required – allow it in sudoers: NOPASSWD: /usr/bin/systemctl restart -- fiberlb.service',
    ],
    [
      'perm-viewer-restart.err',
      4,
      'exit 4: Failed to restart fiberlb.service: Access denied – set ssh.sudo: true, or allow it with polkit',
    ],
    [
      'polkit-ops-nosudo.err',
      1,
      'exit 1: Failed to restart fiberlb.service: Interactive authentication required. – set ssh.sudo: true, or allow it with polkit',
    ],
    [
      'start-notfound.err',
      5,
      'exit 5: Failed to restart nosuch.service: Unit nosuch.service not found. – check the unit name in the topology',
    ],
    [
      'hang-flaredb.err',
      1,
      'exit 1: Job for flaredb.service failed because a timeout was exceeded. – read the log of fiberlb',
    ],
  ])(
    'the message of a failed command gives the error and a remedy for the recorded stderr %s',
    (name, exitCode, message) => {
      expect(summaryOfFailure('fiberlb@node02', exitCode, recordedStderr(name))).toBe(message);
    },
  );

  it('the message of a failed restart warns that dependent units may stay stopped', () => {
    expect(summaryOfFailure('chainfire@node02', 1, recordedStderr('restart-chainfire-failing.err'))).toBe(
      'exit 1: Job for chainfire.service failed because the control process exited with error code. – read the log of chainfire; 5 units that require it may stay stopped',
    );
  });

  it('the message of a failed command says "no error message" if stderr is empty', () => {
    expect(summaryOfFailure('fiberlb@node02', 3, '')).toBe('exit 3: no error message');
  });
});

it.each([
  ['sudo -n systemctl reboot', 'Access denied', /denied – an inhibitor may block the shutdown/u],
  ['systemctl reboot', 'Access denied', /set ssh.sudo.*an inhibitor may block/u],
  ['systemctl reboot', 'Operation denied due to active block inhibitor', /– wait for the work/u],
])('points to inhibitors when "%s" fails with "%s"', (line, error, remedy) => {
  const command = line.split(' ');
  const plan = { ...restartPlan('fiberlb@node01'), customCommand: REBOOT, commands: [command] };
  expect(failureSummary(plan, command, 1, `Call to Reboot failed: ${error}`)).toMatch(remedy);
});
