/** Tests the keys r and F on a join step with Restart=on-failure, in each phase of systemd's own attempts. */

import { describe, expect, it } from 'vitest';
import { READY_FOR_YES } from '../../helpers/screen-text.ts';
import { simulate } from '../harness/simulated.ts';
import { confirmDialog, mutatingCommands } from './helpers.ts';

const STEP = 'chainfire-cluster-join';
const NODE = 'node03';
const ERROR = 'ERROR join refused: token expired';

/** Attempts of `SLOW_MS` never reach the start limit. After five of them, the diagnosis stops proposing a rerun. */
const SLOW_MS = 80_000;
const QUICK_MS = 15_000;

const PHASES = {
  'its second attempt': { attemptMs: QUICK_MS, state: { sub: 'start', restarts: 1 } },
  'its seventh attempt': { attemptMs: SLOW_MS, state: { sub: 'start', restarts: 6 } },
  'a pause': { attemptMs: SLOW_MS, state: { sub: 'auto-restart', restarts: 6 } },
  'the failed state': { attemptMs: QUICK_MS, state: { sub: 'failed' } },
} as const;
type Phase = keyof typeof PHASES;

const bootWithFailingJoin = async (attemptMs: number) => {
  const simulation = simulate({ scenario: 'first-boot' });
  const { world, clock, audit } = simulation;
  const heals = { by: 'restart', times: 99 } as const;
  const fault = { node: NODE, unit: `${STEP}.service`, code: 1, line: ERROR, kills: false, heals };
  world.inject({ kind: 'exits', ...fault, afterMs: attemptMs });
  const unitOf = (name: string) => world.node(NODE)?.manager?.unit(`${name}.service`);
  const untilState = (state: object) => clock.until(() => expect(unitOf(STEP)).toMatchObject(state), 900_000);
  return {
    ...simulation,
    unitOf,
    untilState,
    /** Opens the console, with the cursor on the step. */
    openOnStep: async () => {
      const screen = await simulation.open();
      await screen.until(`${STEP} on ${NODE} ·`);
      await screen.press('5', 'n');
      await screen.until(new RegExp(`❯\\W*${STEP}`, 'u'));
      return screen;
    },
    /** Resolves with the audit record in which the key's action ends. */
    result: (key: string) =>
      clock.until(() => {
        const record = audit().find(({ phase }) => phase === (key === 'F' ? 'rollout-end' : 'outcome'));
        expect(record).toBeDefined();
        return record;
      }, 900_000),
    /** Counts how often systemd has had to end a run of the step with a signal. */
    interruptions: async () =>
      (await simulation.onNode(NODE, `journalctl -u ${STEP}.service`)).split(`Stopping ${STEP}`).length - 1,
    reruns: () =>
      mutatingCommands(simulation).filter((line) => line.includes(`restart --no-block -- ${STEP}`)),
  };
};

/** The console is opened early, because a pause is shorter than its start. */
const openInPhase = async (phase: Phase) => {
  const { attemptMs, state } = PHASES[phase];
  const boot = await bootWithFailingJoin(attemptMs);
  await boot.untilState(attemptMs === SLOW_MS ? { restarts: 6 } : { sub: 'auto-restart' });
  const screen = await boot.openOnStep();
  await boot.untilState(state);
  await boot.clock.advance(500);
  return { ...boot, screen };
};

describe.each(['r', 'F'])('the key %s', (key) => {
  describe.each(Object.keys(PHASES) as Phase[])('on a join in %s', (phase) => {
    it('reruns the join without interrupting an attempt, and reports its success', async () => {
      const { screen, world, result, unitOf, interruptions, reruns } = await openInPhase(phase);
      await screen.press(key);
      await confirmDialog(screen);
      world.clearFaults();
      expect(await result(key)).toMatchObject({ outcome: key === 'F' ? 'done' : 'succeeded' });
      expect([unitOf(STEP)?.sub, reruns().length, await interruptions()]).toEqual(['exited', 1, 0]);
      if (key === 'F') expect(unitOf('flaredb-cluster-join')?.sub).toBe('exited');
    });

    it('reports the error if the rerun fails again', async () => {
      const { screen, result, interruptions, reruns, audit } = await openInPhase(phase);
      await screen.press(key);
      await confirmDialog(screen);
      expect(await result(key)).toMatchObject({
        outcome: key === 'F' ? 'stopped' : 'failed',
        message: expect.stringContaining('token expired'),
      });
      expect([reruns().length, await interruptions()]).toEqual([1, 0]);
      expect(audit().map(({ verb }) => verb)).not.toContain('bring-up');
    });
  });

  it.each<[Phase, object]>([
    ['a pause', { sub: 'start' }],
    ['its seventh attempt', { sub: 'auto-restart' }],
    ['its second attempt', { sub: 'failed' }],
  ])('keeps a confirmation that was opened in %s valid in the state %j', async (phase, state) => {
    const { screen, world, clock, result, untilState, unitOf, interruptions } = await openInPhase(phase);
    await screen.press(key);
    await screen.until(READY_FOR_YES);
    await untilState(state);
    await clock.advance(1000);
    world.clearFaults();
    await screen.press('ctrl-y');
    expect(await result(key)).toMatchObject({ outcome: key === 'F' ? 'done' : 'succeeded' });
    expect([unitOf(STEP)?.sub, await interruptions()]).toEqual(['exited', 0]);
  });

  it("sends no rerun if systemd's own attempt succeeds", async () => {
    const { screen, world, clock, result, untilState, reruns } = await openInPhase('a pause');
    await screen.press(key);
    await screen.until(READY_FOR_YES);
    world.clearFaults();
    await untilState({ sub: 'start' });
    await clock.advance(100);
    await screen.press('ctrl-y');
    expect(await result(key)).toMatchObject({ outcome: key === 'F' ? 'done' : 'succeeded' });
    expect(reruns()).toEqual([]);
  });
});
