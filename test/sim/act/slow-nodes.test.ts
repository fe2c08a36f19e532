/** Tests a confirmation whose nodes are not read in time. The whole program runs in virtual time. */
import { expect, it } from 'vitest';
import { READY_FOR_YES } from '../../helpers/screen-text.ts';
import { HANGING_COMMAND } from '../harness/fake-ssh.ts';
import { openSimulated, type Screen, type Simulation } from '../harness/simulated.ts';
import {
  confirmDialog,
  expectNoActionRan,
  mutatingCommands,
  selectOnNode02,
  withoutLayout,
} from './helpers.ts';

const RESTART = 'sudo -n systemctl restart';

/** Opens the confirmation of a restart on node02, where every reading hangs except the snapshot. */
const openSlowConfirmation = async () => {
  const simulation = await openSimulated({ columns: 80, rows: 24 });
  const { screen, fakeSsh } = simulation;
  await selectOnNode02(screen, 'chainfire');
  // An earlier confirmation has read everything, so only the new readings are missing.
  await screen.press('r');
  await screen.until(READY_FOR_YES);
  await screen.press('esc');
  await simulation.clock.advance(2000);
  fakeSsh.intercept = ({ node, line }) =>
    node === 'node02' && !/^sudo -n systemctl|list-jobs|\/dev\/shm/u.test(line) ? HANGING_COMMAND : undefined;
  await screen.press('r');
  return simulation;
};

const untilRestartIsSent = (simulation: Simulation & { readonly screen: Screen }, limitMs: number) =>
  simulation.clock.until(
    () => expect(mutatingCommands(simulation).join(), simulation.screen.text()).toContain(RESTART),
    limitMs,
  );

it('names the node that was not read, needs the name, and then does not wait for that node again', async () => {
  const simulation = await openSlowConfirmation();
  const { screen, clock } = simulation;
  await clock.advance(4800);
  expect(withoutLayout(screen.text())).toMatch(/! .* of node02 were not read in time/u);
  await screen.press('ctrl-y');
  expectNoActionRan(simulation);
  await screen.press('chainfire', 'ctrl-y');
  await untilRestartIsSent(simulation, 6000);
});

it('keeps the typed name when the missing readings time out', async () => {
  const simulation = await openSlowConfirmation();
  const { screen } = simulation;
  await screen.until('not read in time');
  await screen.press('chainfire');
  await screen.until('could not be read');
  await screen.press('ctrl-y');
  await untilRestartIsSent(simulation, 6000);
});

it('counts the time in which a busy host did not run the console', async () => {
  const simulation = await openSlowConfirmation();
  const { screen, clock } = simulation;
  await clock.freezeProcess(4200);
  await clock.advance(600);
  await screen.press('chainfire', 'ctrl-y');
  // Each of the last readings is interrupted for so long that all responses expire.
  for (let count = 0; count < 3; count += 1) {
    await clock.freezeProcess(20_000);
    await clock.advance(1);
  }
  await untilRestartIsSent(simulation, 1000);
});

it('still refuses the restart if another member is seen to fail after the confirmation', async () => {
  const simulation = await openSlowConfirmation();
  const { screen, onNode } = simulation;
  await screen.until('not read in time');
  await screen.press('chainfire');
  await confirmDialog(screen);
  await onNode('node03', 'sudo systemctl kill -s KILL chainfire');
  await screen.until(/would\s+break\s+a\s+quorum/u, 10_000);
  expect(mutatingCommands(simulation).join()).not.toContain(RESTART);
});

it.each([
  ['', READY_FOR_YES],
  ['chain', 'after the name'],
])('if the node answers late and "%s" is typed, the confirmation shows "%s"', async (typed, expected) => {
  const { screen, clock, fakeSsh } = await openSimulated();
  await selectOnNode02(screen, 'chainfire');
  fakeSsh.roundTripMs = 4500;
  await screen.press('r');
  await screen.until('not read in time');
  fakeSsh.roundTripMs = undefined;
  await screen.press(...typed);
  await clock.advance(6000);
  expect(screen.text()).toContain(expected);
});
