/**
 * Tests the next steps that the console, `status` and the fix (the key F) propose after an operator's restart has
 * failed. The whole program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { HEALTHY, READY_FOR_YES, restartStep } from '../../helpers/screen-text.ts';
import { openSimulated, type Simulation, simulate } from '../harness/simulated.ts';

const UNIT = 'fiberlb.service';
const ERROR = 'ERROR the secret is wrong';
const RESTART_STEP = restartStep('fiberlb', 'node02');
const FAILED_ATTEMPT_ADVICE = /fiberlb on node02 failed \d+ (?:s|min) ago; correct this first/u;

/** Makes every start of the unit fail, until the faults are cleared. */
const breakUnit = async ({ world, clock }: Simulation, unit = UNIT): Promise<void> => {
  const heals = { by: 'restart', times: 99 } as const;
  world.inject({
    kind: 'exits',
    node: 'node02',
    unit,
    code: 3,
    afterMs: 300,
    line: ERROR,
    kills: true,
    heals,
  });
  await clock.advance(120_000);
};

type Step = { readonly message: string; readonly reason: string; readonly command?: string };
const nextStepsFromStatus = async ({ run }: Simulation): Promise<readonly Step[]> =>
  JSON.parse((await run('status', '--json')).stdout).next;
const nextStepMessages = async (simulation: Simulation): Promise<string> =>
  (await nextStepsFromStatus(simulation)).map(({ message }) => message).join('\n');

const afterFailedRestart = async () => {
  const simulation = simulate();
  await breakUnit(simulation);
  expect(await simulation.run('restart', 'fiberlb@node02', '--yes')).toMatchObject({ exitCode: 1 });
  await simulation.clock.advance(60_000);
  return simulation;
};

it('mentions no failed attempt if no operator has tried a restart', async () => {
  const simulation = simulate();
  await breakUnit(simulation);
  expect(await nextStepMessages(simulation)).not.toMatch(FAILED_ATTEMPT_ADVICE);
});

it('status reports a failed restart with its error, and proposes no command', async () => {
  const steps = await nextStepsFromStatus(await afterFailedRestart());
  expect(steps).toMatchObject([
    {
      message: expect.stringMatching(FAILED_ATTEMPT_ADVICE),
      reason: expect.stringContaining('the secret is wrong'),
    },
  ]);
  expect(steps[0]?.command).toBeUndefined();
});

it('pressing F after a failed fix warns that no change has been seen since, but retries the restart and succeeds if the fault is gone', async () => {
  const simulation = await openSimulated({ columns: 80, rows: 24 });
  const { screen, world } = simulation;
  await breakUnit(simulation, 'flaredb.service');
  await screen.press('F');
  expect(await screen.until(READY_FOR_YES)).not.toContain('no change has been seen');
  await screen.press('ctrl-y');
  await screen.until('not fixed');
  await screen.until(/next +restart flaredb on node02 failed \d+ s ago; correct this.*\n?.*F retry/u);

  world.clearFaults();
  await screen.press('F');
  expect(await screen.until(READY_FOR_YES)).toMatch(
    /! restart flaredb on node02 failed \d+ s ago.*no[\s│]+change has been seen since: the secret is wrong/su,
  );
  await screen.press('ctrl-y');
  await screen.until(HEALTHY);
});

it('reports a failed attempt for a boot step only after an operator has rerun the step', async () => {
  const simulation = simulate({ scenario: 'first-boot' });
  const rerun = 'rerun flaredb-cluster-join on node02';
  await breakUnit(simulation, 'flaredb-cluster-join.service');
  expect((await nextStepMessages(simulation)).split('\n')).toContain(rerun);
  await simulation.run('restart', 'flaredb-cluster-join@node02', '--yes');
  await simulation.clock.advance(60_000);
  const [first] = await nextStepsFromStatus(simulation);
  expect(first?.message).toBe(`${rerun} failed 1 min ago; correct this first`);
});

it('an open console drops the failed-attempt advice when the service configuration changes', async () => {
  const { open, world } = await afterFailedRestart();
  const screen = await open();
  await screen.until(FAILED_ATTEMPT_ADVICE);
  await screen.until(/failed 2 min ago/u, 200_000);
  world.inject({ kind: 'file', node: 'node02', path: '/etc/fiberlb/config.toml' });
  await screen.until(/next +read the log of fiberlb on node02/u, 60_000);
});

it.each<[string, boolean, (simulation: Simulation) => unknown]>([
  [
    'the service configuration changes',
    true,
    ({ world }) => world.inject({ kind: 'file', node: 'node02', path: '/etc/fiberlb/config.toml' }),
  ],
  ['a peer comes up', true, ({ onNode }) => onNode('node03', 'sudo systemctl restart fiberlb')],
  ['the node reboots', true, ({ world }) => world.reboot('node02')],
  ['ten minutes pass', true, ({ clock }) => clock.advance(500_000)],
  [
    'another file changes',
    false,
    ({ world }) => world.inject({ kind: 'file', node: 'node02', path: '/etc/motd' }),
  ],
  [
    'an unrelated service comes up',
    false,
    ({ onNode }) => onNode('node03', 'sudo systemctl restart flashdns'),
  ],
])(
  'the advice about a failed restart is dropped only after a relevant event (event: %s, dropped: %s)',
  async (_, isForgotten, applyChange) => {
    const simulation = await afterFailedRestart();
    await applyChange(simulation);
    await simulation.clock.advance(200_000);
    const messages = await nextStepMessages(simulation);
    expect(messages).toContain(RESTART_STEP);
    expect(FAILED_ATTEMPT_ADVICE.test(messages)).toBe(!isForgotten);
  },
);
