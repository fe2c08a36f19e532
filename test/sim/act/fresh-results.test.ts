/**
 * Tests that a confirmed action polls the cluster again, and sends its command only if the fresh results allow it.
 * chainfire is a service with a quorum; fiberlb has none. The whole program runs against the simulated demo cluster in
 * virtual time.
 */
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { downOn, HEALTHY, READY_FOR_YES } from '../../helpers/screen-text.ts';
import { openSimulated } from '../harness/simulated.ts';
import { confirmDialog, mutatingCommands, untilUnitState, withoutLayout } from './helpers.ts';

type OpenSimulation = Awaited<ReturnType<typeof openSimulated>>;

const restartedNodes = (simulation: OpenSimulation): readonly string[] =>
  simulation.fakeSsh.sent
    .filter(({ line }) => /^sudo -n systemctl restart/u.test(line))
    .map(({ node }) => node);

/** systemd signals neither of these faults, so only a poll can find them. */
const NODE03_FAULTS = {
  'loses power': ({ world }: OpenSimulation) => world.inject({ kind: 'vanish', node: 'node03' }),
  hangs: ({ world }: OpenSimulation, service = 'chainfire') =>
    world.inject({ kind: 'slow', node: 'node03', service, delayMs: 60_000 }),
};

const openRestartConfirmation = async ({ screen }: OpenSimulation, target: string): Promise<void> => {
  await screen.press(...paletteKeys(`restart ${target}`));
  await screen.until(READY_FOR_YES);
};

it.each(Object.entries(NODE03_FAULTS))(
  'refuses to restart a quorum member when another member %s just before the confirmation',
  async (_, injectFault) => {
    const simulation = await openSimulated({ columns: 200 });
    await openRestartConfirmation(simulation, 'chainfire node02');
    injectFault(simulation);
    await simulation.screen.press('ctrl-y');
    expect(withoutLayout(await simulation.screen.until(/refused/u))).toMatch(/would break a quorum/u);
    expect({ sent: mutatingCommands(simulation), audit: simulation.audit() }).toEqual({
      sent: [],
      audit: [],
    });
  },
);

it('refuses to restart a quorum member while another member hangs, even with a poll interval of one hour', async () => {
  const simulation = await openSimulated({
    columns: 200,
    config: { poll: { interval: '1h', timeout: '20s' } },
  });
  await openRestartConfirmation(simulation, 'chainfire node02');
  NODE03_FAULTS.hangs(simulation);
  await simulation.screen.press('ctrl-y');
  expect(withoutLayout(await simulation.screen.until(/refused/u))).toMatch(/chainfire on node03.*quorum/u);
  expect(restartedNodes(simulation)).toEqual([]);
});

it('refuses to restart an instance when the only other running instance hangs just before the confirmation', async () => {
  const simulation = await openSimulated({ columns: 200 });
  await simulation.onNode('node01', 'sudo systemctl stop fiberlb');
  await simulation.screen.until(downOn('FiberLB', 'node01'));
  await openRestartConfirmation(simulation, 'fiberlb node02');
  NODE03_FAULTS.hangs(simulation, 'fiberlb');
  await simulation.screen.press('ctrl-y');
  await simulation.screen.until(/refused/u);
  expect(restartedNodes(simulation)).toEqual([]);
});

it('restarts one of five quorum members although another member hangs just before the confirmation', async () => {
  const simulation = await openSimulated({ nodes: 5 });
  await openRestartConfirmation(simulation, 'chainfire node02');
  NODE03_FAULTS.hangs(simulation);
  await simulation.screen.press('ctrl-y');
  await simulation.clock.until(() => expect(restartedNodes(simulation)).toEqual(['node02']));
});

it('polls again after one lost response, and then sends the restart', async () => {
  const simulation = await openSimulated();
  await openRestartConfirmation(simulation, 'chainfire node02');
  NODE03_FAULTS.hangs(simulation);
  await simulation.screen.press('ctrl-y');
  await simulation.clock.advance(700);
  expect(restartedNodes(simulation)).toEqual([]);
  simulation.world.clearFaults();
  await simulation.clock.until(() => expect(restartedNodes(simulation)).toEqual(['node02']));
});

it('stops a rollout if the poll before its next step shows that the quorum would be lost', async () => {
  const simulation = await openSimulated({ columns: 200 });
  const { screen, fakeSsh, world, clock, audit } = simulation;
  await openRestartConfirmation(simulation, 'chainfire');
  // The second step begins by reading its units' settings. The third node starts to hang at that moment.
  // A hang of the first one would be blamed on its restart.
  fakeSsh.rewrite = (out, { node, line }) => {
    const [first] = restartedNodes(simulation);
    const third = ['node01', 'node02', 'node03'].find((name) => name !== first && name !== node) ?? '';
    if (first !== undefined && node !== first && line.includes('PropagatesStopTo'))
      world.inject({ kind: 'slow', node: third, service: 'chainfire', delayMs: 60_000 });
    return out;
  };
  await screen.press('ctrl-y');
  await clock.until(() => expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end' }), 300_000);
  expect(audit().at(-1)).toMatchObject({ outcome: 'stopped', message: expect.stringContaining('quorum') });
  expect(restartedNodes(simulation)).toHaveLength(1);
});

it('fixes a failed service even if the poll results were stale when the fix was requested', async () => {
  const simulation = await openSimulated();
  const { screen, clock, crash } = simulation;
  crash('node02', 'fiberlb');
  await screen.until(/FiberLB.*F fix/su);
  // The process is stalled for so long that all answers are outdated.
  await clock.freezeProcess(30_000);
  expect(screen.text()).toContain('stale');
  expect(await screen.press('F')).toMatch(/fiberlb on node02/u);
  await confirmDialog(screen);
  await untilUnitState(simulation, 'node02', 'fiberlb', 'active');
  await screen.until(HEALTHY);
});

it('sends the restart after a new poll if the results became stale just after the confirmation', async () => {
  const simulation = await openSimulated();
  // Without a delay, new responses would replace the stale ones in the instant in which the process resumes.
  for (const node of ['node01', 'node02', 'node03'])
    simulation.world.inject({ kind: 'slow', node, service: 'chainfire', delayMs: 100 });
  await openRestartConfirmation(simulation, 'chainfire node02');
  await simulation.screen.press('ctrl-y');
  await simulation.clock.freezeProcess(30_000);
  expect(simulation.screen.text()).toContain('stale');
  expect(restartedNodes(simulation)).toEqual([]);
  await simulation.clock.until(() => expect(restartedNodes(simulation)).toEqual(['node02']));
});
