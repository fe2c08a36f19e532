/** Tests actions on nodes whose sudo asks for a password. The node answers as sudo 1.9 does. */
import { expect, it } from 'vitest';
import { createSudoPassword } from '../../../../src/act/run/sudo-password.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import { setUpRunner } from './set-up-runner.ts';

const restart: ActionRequest = {
  verb: 'restart',
  target: { kind: 'instance', service: 'fiberlb', node: 'node02' },
};
const WRONG_PASSWORD_ERROR =
  'Sorry, try again.\n\nsudo: no password was provided\nsudo: 1 incorrect password attempt\n';
const SUDO_PREFIX = 'sudo -S --prompt=';

/**
 * Sets up an action runner whose operator types these passwords, one for each prompt. The correct one is "secret".
 */
const setUpWithPasswords = async (...passwords: (string | undefined)[]) => {
  const prompts: string[] = [];
  const password = createSudoPassword(async (prompt) => {
    prompts.push(prompt);
    return passwords.shift();
  });
  const fixture = await setUpRunner({ password, sudoNeedsPassword: true });
  fixture.handleAll((command, reply, input) => {
    if (input !== 'secret\n') return reply(1, '', WRONG_PASSWORD_ERROR);
    if (command.includes(' restart '))
      fixture.poller.invocation = `after ${fixture.server.commands().length}`;
    return reply(0);
  });
  return { ...fixture, prompts };
};

it('prompts once for two actions, and passes the password only to the standard input of sudo', async () => {
  const { runner, planOf, server, auditRecords, actions, prompts } = await setUpWithPasswords('secret');
  const plan = planOf(restart);
  expect(plan.commandLines.at(-1)).toBe('ssh -t node02 -- sudo systemctl restart -- fiberlb.service');
  for (let times = 0; times < 2; times += 1) {
    expect(await runner.execute(planOf(restart))).toMatchObject({ outcome: 'succeeded' });
  }
  expect(prompts).toEqual(['sudo on node02 asks for your password: ']);
  const restartCommands = [
    `${SUDO_PREFIX} systemctl reset-failed -- fiberlb.service`,
    `${SUDO_PREFIX} systemctl restart -- fiberlb.service`,
  ];
  expect(server.commands()).toEqual([`${SUDO_PREFIX} -v`, ...restartCommands, ...restartCommands]);
  expect(auditRecords()[0]).toMatchObject({ commands: restartCommands.map((command) => command.split(' ')) });
  expect(JSON.stringify([auditRecords(), actions, server.commands()])).not.toContain('secret');
});

it('tries a wrong password once, sends nothing else, and asks again at the next action', async () => {
  const { runner, planOf, server, auditRecords, prompts } = await setUpWithPasswords('guess', 'secret');
  expect(await runner.execute(planOf(restart))).toMatchObject({
    outcome: 'refused',
    message: 'sudo on node02 refused the password; nothing was sent',
  });
  expect(server.commands()).toEqual([`${SUDO_PREFIX} -v`]);
  expect(auditRecords()).toEqual([]);
  expect(await runner.execute(planOf(restart))).toMatchObject({ outcome: 'succeeded' });
  expect(prompts).toHaveLength(2);
});

it('sends nothing when the operator gives no password', async () => {
  const { runner, planOf, server } = await setUpWithPasswords(undefined, '');
  for (let times = 0; times < 2; times += 1) {
    expect(await runner.execute(planOf(restart))).toMatchObject({
      outcome: 'refused',
      message: 'no password for sudo was given; nothing was sent',
    });
  }
  expect(server.commands()).toEqual([]);
});
