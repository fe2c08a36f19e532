/**
 * Tests actions that meet an obstacle: missing rights, an unmet condition, a lost connection, the console's end. In
 * the scenario no-sudo, the account may do nothing on node02, and only restart units on node03. The whole program runs
 * against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { ARE_HEALTHY, HEALTHY, patternWith, READY_FOR_YES, restartTitle } from '../helpers/screen-text.ts';
import { EXIT } from './harness/exit-codes.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const TERMINAL_SIZE = { columns: 100, rows: 30 };

it.each([
  [
    true,
    /node02.*no sudo/u,
    'this account may not run anything with sudo on node02',
    paletteKeys('stop'),
    'this account may not run sudo systemctl stop on node03',
  ],
  [
    false,
    /node02.*no right/u,
    'only root may run systemctl restart on node02, there is no polkit',
    ['r'],
    'polkit on node03 may refuse it: that is known only after trying',
  ],
])(
  'with ssh.sudo set to %s, the console explains which actions the account may not run',
  async (sudo, node02Row, node02Refusal, node03Keys, node03Message) => {
    const { screen, audit } = await openSimulated({
      ...TERMINAL_SIZE,
      scenario: 'no-sudo',
      config: { ssh: { sudo } },
    });
    await screen.until(HEALTHY);
    await screen.press('2');
    expect(await screen.until(node02Row)).toMatch(/node03.*ssh up/u);
    expect(await screen.press('down', 'r')).toContain(node02Refusal);
    await screen.press('down', ...node03Keys);
    await screen.until(node03Message);
    expect(audit()).toEqual([]);
  },
);

it.each([
  ['node02', 2, /^refused: .*no permission for `systemctl restart -- fiberlb\.service` on node02/mu],
  ['node03', 1, /^failed .*Interactive authentication required/mu],
])(
  'with ssh.sudo off, a restart that the account may not run on %s prints the reason and exits with %d',
  async (node, exitCode, text) => {
    const { run } = simulate({ scenario: 'no-sudo', config: { ssh: { sudo: false } } });
    const result = await run('restart', `fiberlb@${node}`, '--yes');
    expect(result).toMatchObject({ exitCode, stdout: expect.stringMatching(text) });
  },
);

it('restarting a unit with an unmet start condition requires --confirm, and then fails', async () => {
  const { run } = simulate({ scenario: 'missing-file' });
  const unmet = 'ConditionPathExists=/etc/chainfire/config.toml';
  expect(await run('restart', 'chainfire@node02', '--yes')).toMatchObject({
    exitCode: EXIT.notPermitted,
    stdout: expect.stringContaining(
      `systemd would stop chainfire and not start it again: ${unmet} is not met`,
    ),
  });
  expect(await run('restart', 'chainfire@node02', '--confirm', 'chainfire')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining(`systemd did not start it: ${unmet} is not met`),
  });
  expect((await run('start', 'node02', '--dry-run')).stdout).toContain(
    `nothing to start on node02: chainfire has an unmet ${unmet}`,
  );
});

it('the plan forecasts a lost quorum vote for a service whose dependency would not start again', async () => {
  const { stdout } = await simulate({ scenario: 'missing-file' }).run(
    'restart',
    'chainfire@node02',
    '--dry-run',
  );
  expect(stdout).toContain('chainfire and flaredb: 3 votes now and 2 afterwards');
});

it('a check that runs once an hour does not delay the result of an action', async () => {
  const { run, onNode, clock } = simulate({ config: { services: { fiberlb: { interval: '1h' } } } });
  await onNode('node02', 'sudo systemctl stop fiberlb');
  const beganMs = clock.now();
  expect(await run('start', 'fiberlb@node02', '--confirm', 'fiberlb')).toMatchObject({
    exitCode: 0,
    stderr: '',
  });
  expect(clock.now() - beganMs).toBeLessThan(60_000);
});

it('a restart still reports its result after ssh drops and reconnects', async () => {
  const { screen, fakeSsh, clock, audit } = await openSimulated(TERMINAL_SIZE);
  await screen.press(':', 'rest chain n2', 'enter');
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  await clock.until(() =>
    expect(fakeSsh.sent.map(({ line }) => line).join()).toMatch(
      /sudo -n systemctl \S* ?restart -- chainfire/u,
    ),
  );
  fakeSsh.failures.set('node02', { kind: 'closed', detail: 'connection closed', remedy: '' });
  await screen.press('4');
  await screen.until('connection lost');
  fakeSsh.failures.clear();
  await screen.until('although the ssh connection was lost');
  expect(audit()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'succeeded' }]);
});

/** Closes a console after the first step of a rolling restart, and opens another one. */
const afterInterruption = async () => {
  const { screen, open, audit, onNode } = await openSimulated(TERMINAL_SIZE);
  const restartedNodes = () => audit().flatMap(({ phase, node }) => (phase === 'intent' ? [node] : []));
  await screen.press('/', 'fiberlb', 'enter', 'g', 'r');
  await screen.until(patternWith('su')`${restartTitle('fiberlb', '3 nodes')}.*${READY_FOR_YES}`);
  await screen.press('ctrl-y');
  await screen.until('working on node01');
  await screen.press('p');
  await screen.until('paused; node02 next');
  await screen.stop();
  const next = await open([], TERMINAL_SIZE);
  await next.until(
    patternWith(
      'su',
    )`${ARE_HEALTHY}.*restart fiberlb on 3 nodes was interrupted: node02 and node03 left\. Type :continue rollout`,
  );
  return { next, restartedNodes, onNode };
};

it('continuing an interrupted rollout requires typing the service name if two of the three instances have since been stopped', async () => {
  const { next, onNode } = await afterInterruption();
  for (const node of ['node01', 'node02']) await onNode(node, 'sudo systemctl stop fiberlb');
  await next.until(/FiberLB is down/u);
  await next.press(...paletteKeys('continue rollout'));
  await next.until('Type "fiberlb" to continue');
});

it('the next console continues an interrupted rollout with its remaining targets', async () => {
  const { next, restartedNodes } = await afterInterruption();
  await next.press(...paletteKeys('continue rollout'));
  await next.until(patternWith('su')`${restartTitle('fiberlb', '2 nodes')}.*${READY_FOR_YES}`);
  await next.press('ctrl-y');
  expect(await next.until(/node0\d\s+are\s+healthy/u)).not.toContain('continue rollout');
  expect(restartedNodes()).toEqual(['node01', 'node02', 'node03']);
});
