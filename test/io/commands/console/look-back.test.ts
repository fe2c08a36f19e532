/** A live console that shows the past: what it records is real, and so are the keys. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createHistoryBrowser } from '../../../../src/commands/console/history-browser.ts';
import type { Config } from '../../../../src/config/types.ts';
import { createIncident } from '../../../../src/history/incident/incident.ts';
import { findLastIncident } from '../../../../src/history/recording/find-incidents.ts';
import { openRecording } from '../../../../src/history/recording/reader.ts';
import { createRecorder } from '../../../../src/history/recording/writer.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Action } from '../../../../src/model/action.ts';
import { actionsOf } from '../../../../src/model/actions/rollouts.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { type Effect, runEffect } from '../../../../src/state/effects.ts';
import { BINDINGS } from '../../../../src/state/keys/bindings.ts';
import { press, resolve } from '../../../../src/state/keys/resolve.ts';
import { createScreenStore } from '../../../../src/state/screen-store.ts';
import { createAppStore } from '../../../../src/state/store.ts';
import { choose } from '../../../helpers/keys.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { lostQuorum, pattern } from '../../../helpers/screen-text.ts';
import { fail, pass, START, worldOf } from '../../../unit/diagnose/world.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-look-back-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** A console on three nodes. */
const openConsole = () => {
  const { topology, inventory, options, targets } = worldOf();
  let nowMs = START;
  const clock = { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs };
  const store = createAppStore({
    ...{ topology, inventory, options, nowMs, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const recorder = createRecorder({
    ...{ directory, clock, pid: 1, limits: () => ({ hours: 24, megabytes: 200 }) },
    onStopped: (reason) => {
      throw new Error(reason);
    },
    onNotice: () => {},
  });
  const screen = createScreenStore(store);
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  const config = () => ({ record: { directory } }) as Config;
  const { travel, stop } = createHistoryBrowser(
    screen,
    { store, config },
    clock,
    { read: async () => {} },
    {},
  );
  store.onEffect((effect) => runEffect({ travel }, effect));
  return {
    ...{ store, screen, effects },
    /**
     * Two seconds pass, and these instances refuse connections, or these nodes are silent. "only node02": the others are
     * not asked.
     */
    poll: (...down: readonly string[]): void => {
      nowMs += 2000;
      const asked = targets.filter(({ node }) =>
        down.every((word) => !word.startsWith('only') || word === `only ${node}`),
      );
      const observations = asked.map(
        (target): Observation => ({
          kind: 'probe',
          check: target.id,
          result: down.some((word) => word.endsWith(` ${target.node}`) || word === target.node)
            ? fail(nowMs, 'timeout')
            : down.includes(target.instance)
              ? fail(nowMs, 'refused')
              : pass(target, nowMs),
        }),
      );
      const before = store.getState();
      store.dispatch({ kind: 'observed', observations, nowMs });
      recorder.record(observations, before, store.getState());
    },
    press: (key: string): void => press(screen, [key]),
    close: async () => {
      stop();
      await recorder.close();
    },
  };
};

type Console = ReturnType<typeof openConsole>;

const shownAt = ({ screen }: Console): number | 'now' => {
  const { mode, nowMs } = screen.getState();
  return mode.source === 'past' ? nowMs - START : 'now';
};

/** Two polls show that a service is down: it was healthy until 6 s, and iam is down from 10 s on, flashdns from 14 s. */
const incident = async (): Promise<Console> => {
  const one = openConsole();
  for (let count = 0; count < 3; count += 1) one.poll();
  one.poll('iam@node02');
  one.poll('iam@node02');
  one.poll('iam@node02', 'flashdns@node03');
  one.poll('iam@node02', 'flashdns@node03');
  const { nowMs } = one.store.getState();
  // A change reaches the disk a moment later.
  await expect.poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs).toBe(nowMs);
  return one;
};

describe('a live console', () => {
  test('steps back before each change, forward again, and arrives in the present', async () => {
    const one = await incident();
    const changes = [...new Set(one.store.getState().events.map(({ atMs }) => atMs - START))];
    const [last = 0, before = 0] = changes;
    one.press('<');
    await expect.poll(() => shownAt(one)).toBe(last - 2000);
    one.press('<');
    await expect.poll(() => shownAt(one)).toBe(before - 2000);
    one.press('>');
    await expect.poll(() => shownAt(one)).toBe(before);
    one.press('>');
    await expect.poll(() => shownAt(one)).toBe(last);
    one.press('>');
    await expect.poll(() => shownAt(one)).toBe('now');
    await one.close();
  });

  test('takes one step at a time, even if a key is held down', async () => {
    const one = await incident();
    for (const key of [':', ...'how it began', 'enter']) one.press(key);
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const began = shownAt(one);
    for (let count = 0; count < 20; count += 1) one.press('>');
    await expect.poll(() => shownAt(one)).not.toBe(began);
    expect(shownAt(one)).not.toBe('now');
    await one.close();
  });

  test('shows how the trouble began, and lists what followed', async () => {
    const one = await incident();
    for (const key of [':', ...'how it began', 'enter']) one.press(key);
    await expect.poll(() => shownAt(one)).toBeTypeOf('number');
    const { ui, cluster } = one.screen.getState();
    expect(ui.notice?.text).toMatch(/^iam@node02 changed first: down/u);
    expect(cluster.instances.get('flashdns@node03')?.verdict).toBe('ok');
    await expect
      .poll(() => one.screen.getState().laterEvents.map(({ subject }) => subject))
      .toContainEqual({ kind: 'instance', service: 'flashdns', node: 'node03' });
    await one.close();
  });

  test('names a node as the first although its silence was not certain at first', async () => {
    const one = openConsole();
    for (let count = 0; count < 3; count += 1) one.poll();
    for (let count = 0; count < 2; count += 1) one.poll('only node02');
    expect(one.store.getState().cluster.verdict).toBe('unknown');
    one.poll('node02');
    const { nowMs, events } = one.store.getState();
    expect(events.map(({ reason }) => reason).join()).not.toContain('no answer, trying again');
    await expect
      .poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs)
      .toBe(nowMs);
    for (const key of [':', ...'how it began', 'enter']) one.press(key);
    await expect.poll(() => shownAt(one)).not.toBe('now');
    expect(one.screen.getState().ui.notice?.text).toMatch(/^node02 changed first: down, unreachable/u);
    await one.close();
  });

  test('names nothing as the first if it was broken before the recording', async () => {
    const one = openConsole();
    for (let count = 0; count < 2; count += 1) one.poll('iam@node02', 'flashdns@node03');
    const { nowMs } = one.store.getState();
    await expect
      .poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs)
      .toBe(nowMs);
    for (const key of [':', ...'how it began', 'enter']) one.press(key);
    await expect.poll(() => shownAt(one)).not.toBe('now');
    expect(one.screen.getState().ui.notice?.text).toBe('the fault is older than the recording');
    await one.close();
  });

  test('goes on observing, tells how it is now, and keeps the view on the way back', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const shown = one.screen.getState().cluster;
    one.press('2');
    one.poll();
    one.poll();
    expect(one.store.getState().cluster.verdict).toBe('ok');
    expect(one.screen.getState()).toMatchObject({ cluster: shown, liveStatus: { verdict: 'ok' } });
    choose(one.screen, 'now');
    expect(shownAt(one)).toBe('now');
    expect(one.screen.getState()).toBe(one.store.getState());
    expect(one.screen.getState().ui.stack.at(-1)?.view).toBe('nodes');
    await one.close();
  });

  test('does not quit from the past while an action runs, and tells how it ends', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const { topology, inventory, cluster, facts, options } = one.store.getState();
    const input = { topology, inventory, cluster, facts, options, sudo: true };
    const plan = planRestart({ ...input, instance: 'iam@node02' });
    const action: Action = { id: '1', plan, phase: 'running', startedAtMs: START, message: '' };
    one.store.dispatch({ kind: 'action', action });
    one.press('q');
    expect(one.screen.getState().ui.notice?.text).toMatch(/iam@node02 is still running/u);
    const ended: Action = { ...action, phase: 'done', outcome: 'succeeded', message: 'recovered in 12 s' };
    one.store.dispatch({ kind: 'action', action: ended });
    expect(one.screen.getState().ui.notice?.text).toBe('now: restart iam@node02: recovered in 12 s');
    choose(one.screen, 'now');
    expect(actionsOf(one.screen.getState().rollouts)).toEqual([ended]);
    await one.close();
  });

  test('returns with esc from the home view', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    one.press('4');
    one.press('esc');
    expect(shownAt(one)).not.toBe('now');
    one.press('esc');
    expect(shownAt(one)).toBe('now');
    await one.close();
  });

  test('comes back to the past if an Esc was the beginning of another key', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const before = one.screen.getState();
    one.press('esc');
    expect(shownAt(one)).toBe('now');
    one.screen.dispatch({ kind: 'esc-undone', before });
    await expect.poll(() => shownAt(one)).toBe(before.nowMs - START);
    await one.close();
  });

  test('keeps what is typed into the palette while the present comes by itself', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const before = shownAt(one);
    one.press('>');
    await expect.poll(() => shownAt(one)).not.toBe(before);
    one.press('>');
    for (const key of [':', 'r', 'q']) one.press(key);
    await expect.poll(() => shownAt(one)).toBe('now');
    expect(one.screen.getState().ui.palette?.text).toBe('rq');
    await one.close();
  });

  test('changes nothing from the past, whatever key is pressed', async () => {
    const one = await incident();
    one.press('<');
    await expect.poll(() => shownAt(one)).not.toBe('now');
    const before = one.effects.length;
    const acting = BINDINGS.filter(({ risk }) => risk);
    expect(acting.length).toBeGreaterThan(8);
    for (const { chords, command } of acting) {
      for (const chord of chords) {
        const found = resolve(one.screen.getState(), chord);
        if ('command' in found && found.command === command) expect(found.kind).toBe('refused');
        one.press(chord);
        expect(one.screen.getState().ui.dialog).toBeUndefined();
      }
    }
    // Even an effect of the past reaches nothing that acts.
    one.screen.dispatch({ kind: 'command', command: 'restart' });
    expect(one.effects).toHaveLength(before);
    await one.close();
  });

  test('finds the last trouble in what was recorded, and names it like the report', async () => {
    const one = openConsole();
    const [chainfire, flaredb] = ['chainfire', 'flaredb'].map((name) => [`${name}@node02`, `${name}@node03`]);
    for (let count = 0; count < 3; count += 1) one.poll();
    for (let count = 0; count < 3; count += 1) one.poll('chainfire@node03', ...(flaredb ?? []));
    for (let count = 0; count < 4; count += 1) one.poll(...(chainfire ?? []), ...(flaredb ?? []));
    for (let count = 0; count < 3; count += 1) one.poll();
    const { nowMs, events } = one.store.getState();
    await one.close();
    const [end, began] = events.filter(({ subject }) => subject.kind === 'cluster');
    const recording = await openRecording([directory]);
    const { add, finish } = createIncident();
    for await (const moment of recording.moments()) add(moment.cluster);
    const trouble = await findLastIncident(recording, nowMs);
    expect(trouble).toMatchObject({ toMs: end?.atMs, sentence: finish()?.worst.sentence });
    expect(trouble?.fromMs).toBeLessThanOrEqual(began?.atMs ?? 0);
    expect(trouble?.sentence).toMatch(pattern`^${lostQuorum('Chainfire')}`);
  });

  test('says why there is no past', async () => {
    const one = openConsole();
    one.press('<');
    await expect.poll(() => one.screen.getState().ui.notice?.text).toMatch(/there is no recording/u);
    const { topology, inventory, options } = one.store.getState();
    const mode = { readOnly: false, source: 'live', unrecorded: 'recording is off' } as const;
    one.store.dispatch({ kind: 'configured', topology, inventory, options, mode });
    one.press('<');
    expect(one.screen.getState().ui.notice?.text).toBe('recording is off');
    await one.close();
  });
});
