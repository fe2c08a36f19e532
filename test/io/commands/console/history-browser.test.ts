/**
 * Tests browsing recorded history from a live console, with a real recording on disk and key presses. `<` and `>`
 * step to the previous and next change.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createHistoryBrowser } from '../../../../src/commands/console/history-browser.ts';
import type { Config } from '../../../../src/config/types.ts';
import { createIncident } from '../../../../src/history/incident/incident.ts';
import { findRecentIncidents } from '../../../../src/history/recording/find-incidents.ts';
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
import { runPaletteCommand } from '../../../helpers/keys.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { lostQuorum, pattern } from '../../../helpers/screen-text.ts';
import { failingProbe, passingProbe, START_MS, worldWithNodes } from '../../../unit/diagnose/world.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-look-back-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** A console on three nodes. */
const openConsole = () => {
  const { topology, inventory, options, targets } = worldWithNodes();
  let nowMs = START_MS;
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
  const config = () => ({ record: { directory }, audit: { file: join(directory, 'no-audit') } }) as Config;
  const { travel, stop } = createHistoryBrowser(
    screen,
    { store, config, collect: async () => ({}), connections: undefined },
    clock,
    { read: async () => {} },
    {},
  );
  store.onEffect((effect) => runEffect({ travel }, effect));
  return {
    ...{ store, screen, effects },
    /**
     * Advances the clock by 2 s and records one poll. Each argument is a fault: "iam@node02" refuses connections,
     * "node02" times out, and "only node02" times out while the other nodes are not polled.
     */
    poll: (...faults: readonly string[]): void => {
      nowMs += 2000;
      const polledTargets = targets.filter(({ node }) =>
        faults.every((fault) => !fault.startsWith('only') || fault === `only ${node}`),
      );
      const observations = polledTargets.map(
        (target): Observation => ({
          kind: 'probe',
          check: target.id,
          result: faults.some((fault) => fault.endsWith(` ${target.node}`) || fault === target.node)
            ? failingProbe(nowMs, 'timeout')
            : faults.includes(target.instance)
              ? failingProbe(nowMs, 'refused')
              : passingProbe(target, nowMs),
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

/** Returns the displayed moment in ms since START, or 'now' in the live view. */
const displayedTime = ({ screen }: Console): number | 'now' => {
  const { mode, nowMs } = screen.getState();
  return mode.source === 'past' ? nowMs - START_MS : 'now';
};

/** Opens a console and records an incident: healthy until 6 s, iam down from 10 s, flashdns down from 14 s. */
const consoleAfterIncident = async (): Promise<Console> => {
  const session = openConsole();
  for (let count = 0; count < 3; count += 1) session.poll();
  session.poll('iam@node02');
  session.poll('iam@node02');
  session.poll('iam@node02', 'flashdns@node03');
  session.poll('iam@node02', 'flashdns@node03');
  const { nowMs } = session.store.getState();
  // A change reaches the disk a moment later.
  await expect.poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs).toBe(nowMs);
  return session;
};

describe('a live console', () => {
  test('the < key steps back to just before each recorded change, and the > key steps forward until the live view returns', async () => {
    const session = await consoleAfterIncident();
    const changes = [...new Set(session.store.getState().events.map(({ atMs }) => atMs - START_MS))];
    const [last = 0, before = 0] = changes;
    session.press('<');
    await expect.poll(() => displayedTime(session)).toBe(last - 2000);
    session.press('<');
    await expect.poll(() => displayedTime(session)).toBe(before - 2000);
    session.press('>');
    await expect.poll(() => displayedTime(session)).toBe(before);
    session.press('>');
    await expect.poll(() => displayedTime(session)).toBe(last);
    session.press('>');
    await expect.poll(() => displayedTime(session)).toBe('now');
    await session.close();
  });

  test('twenty rapid presses of > move forward in history without running through to the live view', async () => {
    const session = await consoleAfterIncident();
    for (const key of [':', ...'how it began', 'enter']) session.press(key);
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const incidentStart = displayedTime(session);
    for (let count = 0; count < 20; count += 1) session.press('>');
    await expect.poll(() => displayedTime(session)).not.toBe(incidentStart);
    expect(displayedTime(session)).not.toBe('now');
    await session.close();
  });

  test('the command ":how it began" jumps to the first change of the incident, and lists the later events', async () => {
    const session = await consoleAfterIncident();
    for (const key of [':', ...'how it began', 'enter']) session.press(key);
    await expect.poll(() => displayedTime(session)).toBeTypeOf('number');
    const { ui, cluster } = session.screen.getState();
    expect(ui.notice?.text).toMatch(/^iam@node02 changed first: down/u);
    expect(cluster.instances.get('flashdns@node03')?.verdict).toBe('ok');
    await expect
      .poll(() => session.screen.getState().laterEvents.map(({ subject }) => subject))
      .toContainEqual({ kind: 'instance', service: 'flashdns', node: 'node03' });
    await session.close();
  });

  test('for a node that was briefly unknown and then unreachable, ":how it began" reports "down, unreachable" as the first change', async () => {
    const session = openConsole();
    for (let count = 0; count < 3; count += 1) session.poll();
    for (let count = 0; count < 2; count += 1) session.poll('only node02');
    expect(session.store.getState().cluster.verdict).toBe('unknown');
    session.poll('node02');
    const { nowMs, events } = session.store.getState();
    expect(events.map(({ reason }) => reason).join()).not.toContain('no answer, trying again');
    await expect
      .poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs)
      .toBe(nowMs);
    for (const key of [':', ...'how it began', 'enter']) session.press(key);
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    expect(session.screen.getState().ui.notice?.text).toMatch(/^node02 changed first: down, unreachable/u);
    await session.close();
  });

  test('for a fault present since the first poll, ":how it began" reports that the fault is older than the recording', async () => {
    const session = openConsole();
    for (let count = 0; count < 2; count += 1) session.poll('iam@node02', 'flashdns@node03');
    const { nowMs } = session.store.getState();
    await expect
      .poll(async () => (await openRecording([directory]).catch(() => undefined))?.toMs)
      .toBe(nowMs);
    for (const key of [':', ...'how it began', 'enter']) session.press(key);
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    expect(session.screen.getState().ui.notice?.text).toBe('the fault is older than the recording');
    await session.close();
  });

  test('the live status keeps updating while history is shown, and a view opened in history stays open after ":now"', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const pastCluster = session.screen.getState().cluster;
    session.press('2');
    session.poll();
    session.poll();
    expect(session.store.getState().cluster.verdict).toBe('ok');
    expect(session.screen.getState()).toMatchObject({ cluster: pastCluster, liveStatus: { verdict: 'ok' } });
    runPaletteCommand(session.screen, 'now');
    expect(displayedTime(session)).toBe('now');
    expect(session.screen.getState()).toBe(session.store.getState());
    expect(session.screen.getState().ui.stack.at(-1)?.view).toBe('nodes');
    await session.close();
  });

  test('while history is shown, q warns about a running action instead of quitting, and the outcome of the action appears as a notice', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const { topology, inventory, cluster, facts, options } = session.store.getState();
    const input = { topology, inventory, cluster, facts, options, sudo: true };
    const plan = planRestart({ ...input, instance: 'iam@node02' });
    const action: Action = { id: '1', plan, phase: 'running', startedAtMs: START_MS, message: '' };
    session.store.dispatch({ kind: 'action', action });
    session.press('q');
    expect(session.screen.getState().ui.notice?.text).toMatch(/iam@node02 is still running/u);
    const finishedAction: Action = {
      ...action,
      phase: 'done',
      outcome: 'succeeded',
      message: 'recovered in 12 s',
    };
    session.store.dispatch({ kind: 'action', action: finishedAction });
    expect(session.screen.getState().ui.notice?.text).toBe('now: restart iam@node02: recovered in 12 s');
    runPaletteCommand(session.screen, 'now');
    expect(actionsOf(session.screen.getState().rollouts)).toEqual([finishedAction]);
    await session.close();
  });

  test('while history is shown, Esc in the home view returns to the live state', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    session.press('4');
    session.press('esc');
    expect(displayedTime(session)).not.toBe('now');
    session.press('esc');
    expect(displayedTime(session)).toBe('now');
    await session.close();
  });

  test('the console returns to history when an Esc turns out to be the start of an escape sequence', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const before = session.screen.getState();
    session.press('esc');
    expect(displayedTime(session)).toBe('now');
    session.screen.dispatch({ kind: 'esc-undone', before });
    await expect.poll(() => displayedTime(session)).toBe(before.nowMs - START_MS);
    await session.close();
  });

  test('text typed into the command palette during the switch from history to the live view is kept', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const before = displayedTime(session);
    session.press('>');
    await expect.poll(() => displayedTime(session)).not.toBe(before);
    session.press('>');
    for (const key of [':', 'r', 'q']) session.press(key);
    await expect.poll(() => displayedTime(session)).toBe('now');
    expect(session.screen.getState().ui.palette?.text).toBe('rq');
    await session.close();
  });

  test('the console refuses every action key while showing history', async () => {
    const session = await consoleAfterIncident();
    session.press('<');
    await expect.poll(() => displayedTime(session)).not.toBe('now');
    const before = session.effects.length;
    const actionBindings = BINDINGS.filter(({ risk }) => risk);
    expect(actionBindings.length).toBeGreaterThan(8);
    for (const { chords, command } of actionBindings) {
      for (const chord of chords) {
        const resolution = resolve(session.screen.getState(), chord);
        if ('command' in resolution && resolution.command === command)
          expect(resolution.kind).toBe('refused');
        session.press(chord);
        expect(session.screen.getState().ui.dialog).toBeUndefined();
      }
    }
    // A command that is dispatched directly has no effect either.
    session.screen.dispatch({ kind: 'command', command: 'restart' });
    expect(session.effects).toHaveLength(before);
    await session.close();
  });

  test('the last recorded incident has the same summary sentence as the report', async () => {
    const session = openConsole();
    const [chainfire, flaredb] = ['chainfire', 'flaredb'].map((name) => [`${name}@node02`, `${name}@node03`]);
    for (let count = 0; count < 3; count += 1) session.poll();
    for (let count = 0; count < 3; count += 1) session.poll('chainfire@node03', ...(flaredb ?? []));
    for (let count = 0; count < 4; count += 1) session.poll(...(chainfire ?? []), ...(flaredb ?? []));
    for (let count = 0; count < 3; count += 1) session.poll();
    const { nowMs, events } = session.store.getState();
    await session.close();
    const [end, incidentStart] = events.filter(({ subject }) => subject.kind === 'cluster');
    const recording = await openRecording([directory]);
    const { add, finish } = createIncident();
    for await (const moment of recording.moments()) add(moment.cluster);
    const [lastIncident] = await Array.fromAsync(findRecentIncidents(recording, nowMs));
    expect(lastIncident).toMatchObject({ toMs: end?.atMs, sentence: finish()?.worst.sentence });
    expect(lastIncident?.fromMs).toBeLessThanOrEqual(incidentStart?.atMs ?? 0);
    expect(lastIncident?.sentence).toMatch(pattern`^${lostQuorum('Chainfire')}`);
  });

  test('the console shows why history is unavailable when there is no recording or recording is off', async () => {
    const session = openConsole();
    session.press('<');
    await expect.poll(() => session.screen.getState().ui.notice?.text).toMatch(/there is no recording/u);
    const { topology, inventory, options } = session.store.getState();
    const mode = { readOnly: false, source: 'live', unrecorded: 'recording is off' } as const;
    session.store.dispatch({ kind: 'configured', topology, inventory, options, mode });
    session.press('<');
    expect(session.screen.getState().ui.notice?.text).toBe('recording is off');
    await session.close();
  });
});
