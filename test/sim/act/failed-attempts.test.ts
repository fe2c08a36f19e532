/** Tests the advice after an operator's attempt has failed, in the console, in `status` and in the fix. */

import { expect, it } from 'vitest';
import { HEALTHY, READY_FOR_YES, restartStep } from '../../helpers/screen-text.ts';
import { openSimulated, type Simulation, simulate } from '../harness/simulated.ts';

const UNIT = 'fiberlb.service';
const ERROR = 'ERROR the secret is wrong';
const RESTART = restartStep('fiberlb', 'node02');
const FAILED = /fiberlb on node02 failed \d+ (?:s|min) ago; correct this first/u;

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

type Step = { readonly message: string; readonly why: string; readonly command?: string };
const stepsIn = async ({ run }: Simulation): Promise<readonly Step[]> =>
  JSON.parse((await run('status', '--json')).stdout).next;
const wordsIn = async (simulation: Simulation): Promise<string> =>
  (await stepsIn(simulation)).map(({ message }) => message).join('\n');

const afterFailedRestart = async () => {
  const simulation = simulate();
  await breakUnit(simulation);
  expect(await simulation.run('restart', 'fiberlb@node02', '--yes')).toMatchObject({ exitCode: 1 });
  await simulation.clock.advance(60_000);
  return simulation;
};

it('does not mention a failure that no operator has caused', async () => {
  const simulation = simulate();
  await breakUnit(simulation);
  expect(await wordsIn(simulation)).not.toMatch(FAILED);
});

it('names the failure and its error in status, without a command', async () => {
  const steps = await stepsIn(await afterFailedRestart());
  expect(steps).toMatchObject([
    { message: expect.stringMatching(FAILED), why: expect.stringContaining('the secret is wrong') },
  ]);
  expect(steps[0]?.command).toBeUndefined();
});

it('lets the operator finish with the fix after a correction that the console cannot see', async () => {
  const simulation = await openSimulated({ columns: 80, rows: 24 });
  const { screen, world } = simulation;
  await breakUnit(simulation, 'flaredb.service');
  await screen.press('F');
  expect(await screen.until(READY_FOR_YES)).not.toContain('no change has been seen');
  await screen.press('ctrl-y');
  await screen.until('not fixed');
  await screen.until(/next +restart flaredb on node02 failed \d+ s ago; correct this.*F retry/u);

  world.clearFaults();
  await screen.press('F');
  expect(await screen.until(READY_FOR_YES)).toMatch(
    /retry +restart flaredb on node02 failed \d+ s ago.*no change has been seen since: the secret is wrong/su,
  );
  await screen.press('ctrl-y');
  await screen.until(HEALTHY);
});

it('treats a boot step as failed only after an operator has rerun it', async () => {
  const simulation = simulate({ scenario: 'first-boot' });
  const rerun = 'rerun flaredb-cluster-join on node02';
  await breakUnit(simulation, 'flaredb-cluster-join.service');
  expect((await wordsIn(simulation)).split('\n')).toContain(rerun);
  await simulation.run('restart', 'flaredb-cluster-join@node02', '--yes');
  await simulation.clock.advance(60_000);
  const [first] = await stepsIn(simulation);
  expect(first?.message).toBe(`${rerun} failed 1 min ago; correct this first`);
});

it('sees a correction of the configuration while the console is open', async () => {
  const { open, world } = await afterFailedRestart();
  const screen = await open();
  await screen.until(FAILED);
  await screen.until(/failed 2 min ago/u, 200_000);
  world.inject({ kind: 'file', node: 'node02', path: '/etc/fiberlb/config.toml' });
  await screen.until(/next +read the log of fiberlb on node02/u, 60_000);
});

it.each<[string, boolean, (simulation: Simulation) => unknown]>([
  [
    'its configuration changes',
    true,
    ({ world }) => world.inject({ kind: 'file', node: 'node02', path: '/etc/fiberlb/config.toml' }),
  ],
  ['a peer comes up', true, ({ onNode }) => onNode('node03', 'sudo systemctl restart fiberlb')],
  ['its node reboots', true, ({ world }) => world.reboot('node02')],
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
])('after %s, the step counts as new: %s', async (_, isNew, happen) => {
  const simulation = await afterFailedRestart();
  await happen(simulation);
  await simulation.clock.advance(200_000);
  const words = await wordsIn(simulation);
  expect(words).toContain(RESTART);
  expect(FAILED.test(words)).toBe(!isNew);
});
