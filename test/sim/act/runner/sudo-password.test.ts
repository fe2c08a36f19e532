/** Tests actions on nodes whose sudo asks for a password. The node answers as sudo 1.9 does. */
import { expect, it } from 'vitest';
import { createSudoPassword } from '../../../../src/act/run/sudo-password.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import { bench } from './bench.ts';

const restart: ActionRequest = {
  verb: 'restart',
  target: { kind: 'instance', service: 'fiberlb', node: 'node02' },
};
const WRONG = 'Sorry, try again.\n\nsudo: no password was provided\nsudo: 1 incorrect password attempt\n';
const LEAD = 'sudo -S --prompt=';

/** A bench whose operator gives these answers, one for each question. */
const asking = async (...answers: (string | undefined)[]) => {
  const questions: string[] = [];
  const password = createSudoPassword(async (question) => {
    questions.push(question);
    return answers.shift();
  });
  const tools = await bench({ password, sudoNeedsPassword: true });
  tools.handleAll((command, reply, input) => {
    if (input !== 'secret\n') return reply(1, '', WRONG);
    if (command.includes(' restart ')) tools.poller.invocation = `after ${tools.server.commands().length}`;
    return reply(0);
  });
  return { ...tools, questions };
};

it('asks once, and gives the password only to the input of sudo', async () => {
  const { runner, planOf, server, audited, actions, questions } = await asking('secret');
  const plan = planOf(restart);
  expect(plan.commandLines.at(-1)).toBe('ssh -t node02 -- sudo systemctl restart -- fiberlb.service');
  for (let times = 0; times < 2; times += 1) {
    expect(await runner.execute(planOf(restart))).toMatchObject({ outcome: 'succeeded' });
  }
  expect(questions).toEqual(['sudo on node02 asks for your password: ']);
  const both = [
    `${LEAD} systemctl reset-failed -- fiberlb.service`,
    `${LEAD} systemctl restart -- fiberlb.service`,
  ];
  expect(server.commands()).toEqual([`${LEAD} -v`, ...both, ...both]);
  expect(audited()[0]).toMatchObject({ commands: both.map((command) => command.split(' ')) });
  expect(JSON.stringify([audited(), actions, server.commands()])).not.toContain('secret');
});

it('tries a wrong password once, sends nothing else, and asks again at the next action', async () => {
  const { runner, planOf, server, audited, questions } = await asking('guess', 'secret');
  expect(await runner.execute(planOf(restart))).toMatchObject({
    outcome: 'refused',
    message: 'sudo on node02 refused the password; nothing was sent',
  });
  expect(server.commands()).toEqual([`${LEAD} -v`]);
  expect(audited()).toEqual([]);
  expect(await runner.execute(planOf(restart))).toMatchObject({ outcome: 'succeeded' });
  expect(questions).toHaveLength(2);
});

it('sends nothing when the operator gives no password', async () => {
  const { runner, planOf, server } = await asking(undefined, '');
  for (let times = 0; times < 2; times += 1) {
    expect(await runner.execute(planOf(restart))).toMatchObject({
      outcome: 'refused',
      message: 'no password for sudo was given; nothing was sent',
    });
  }
  expect(server.commands()).toEqual([]);
});
