/**
 * Tests that routine stops, restarts and reboots cause no notification, unless they take too long, get worse or
 * repeat. The whole program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import {
  downSentence,
  HEALTHY,
  LOST_QUORUM,
  READY_FOR_YES,
  unreachableNode,
} from '../helpers/screen-text.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const UNIT = 'fiberlb.service';

/** Opens the console. `alerts` returns the texts of its terminal notifications (OSC 9) so far. */
const openWithAlerts = async () => {
  const simulation = await openSimulated({ columns: 100, rows: 15, config: { notify: { terminal: true } } });
  const alerts = () =>
    simulation.screen
      .output()
      .split(']9;demo: ')
      .slice(1)
      .map((text) => text.split('\u0007')[0]);
  return { ...simulation, alerts };
};

it('sends no alert for brief stops on one node after another, but alerts for an instance that stays stopped', async () => {
  const { world, clock, screen, alerts } = await openWithAlerts();
  for (const node of ['node01', 'node02', 'node03']) {
    world.request(node, 'stop', UNIT);
    await clock.advance(25_000);
    world.request(node, 'start', UNIT);
    await screen.until(HEALTHY);
  }
  expect(alerts()).toEqual([]);
  world.request('node03', 'stop', UNIT);
  await clock.advance(65_000);
  expect(alerts()).toEqual([downSentence('FiberLB', 'node03', 'stopped')]);
});

it('alerts at once when a second stop loses the quorum', async () => {
  const { world, clock, screen, alerts } = await openWithAlerts();
  world.request('node03', 'stop', 'chainfire.service');
  await clock.advance(12_000);
  expect(alerts()).toEqual([]);
  world.request('node02', 'stop', 'chainfire.service');
  await screen.until(LOST_QUORUM);
  expect(alerts()).toHaveLength(1);
});

it('alerts for a node that loses power, even during the grace period of a stopped service', async () => {
  const { world, clock, alerts } = await openWithAlerts();
  world.request('node01', 'stop', UNIT);
  world.inject({ kind: 'vanish', node: 'node02' });
  await clock.advance(25_000);
  expect(alerts()).toEqual([expect.stringContaining(unreachableNode('node02'))]);
});

it('alerts only after five minutes for a node that does not return from a reboot, and alerts again when a service stops on another node', async () => {
  const { world, clock, alerts } = await openWithAlerts();
  world.reboot('node02');
  await clock.advance(2000);
  world.inject({ kind: 'vanish', node: 'node02' });
  await clock.advance(240_000);
  expect(alerts()).toEqual([]);
  await clock.advance(140_000);
  expect(alerts()).toEqual([expect.stringContaining(unreachableNode('node02'))]);
  world.request('node03', 'stop', UNIT);
  await clock.advance(70_000);
  expect(alerts()).toHaveLength(2);
});

it('ignores one reboot, and reports four reboots as one recurring fault in the console and in status', async () => {
  const { world, clock, screen, alerts, run } = await openWithAlerts();
  const reboot = async () => {
    world.reboot('node02');
    await clock.advance(60_000);
  };
  await reboot();
  await screen.until(HEALTHY);
  expect(alerts()).toEqual([]);
  for (let more = 0; more < 3; more += 1) await reboot();
  const sentence = 'node02 fails repeatedly: it reboots without a shutdown.';
  await screen.until(sentence);
  expect(alerts()).toEqual([sentence]);
  expect(await run('status')).toMatchObject({ exitCode: 1, stdout: expect.stringContaining(sentence) });
});

it('counts reboots as a recurring fault only if the console did not request them', async () => {
  const { world, clock, open, run, audit } = simulate();
  const screen = await open([], { columns: 100, rows: 24 });
  await screen.until(HEALTHY);
  await screen.press('2', 'down');
  for (let reboots = 0; reboots < 3; reboots += 1) {
    await screen.press('2', ...paletteKeys('reboot'));
    expect(await screen.until(READY_FOR_YES)).toContain('Reboot node02');
    await screen.press('ctrl-y');
    await clock.advance(70_000);
  }
  expect(audit().filter(({ outcome }) => outcome === 'succeeded')).toHaveLength(3);
  expect(screen.text()).not.toContain('fails repeatedly');
  expect(await run('status')).toMatchObject({ exitCode: 0 });

  for (let reboots = 0; reboots < 3; reboots += 1) {
    world.reboot('node02');
    await clock.advance(60_000);
  }
  await screen.until('node02 fails repeatedly: it reboots without a shutdown.');
  expect(JSON.parse((await run('status', '--json')).stdout).causes).toMatchObject([
    { recurrence: { count: 3 } },
  ]);
});

it('takes five manual restarts of iam for planned, reports six as one recurring fault, and is healthy again once the restarts stop', async () => {
  const { world, clock, run, open } = simulate();
  const restart = async () => {
    world.request('node02', 'restart', 'iam.service');
    await clock.advance(60_000);
  };
  for (let count = 0; count < 5; count++) await restart();
  const screen = await open([], { columns: 100, rows: 15 });
  await screen.until(HEALTHY);
  await restart();
  await screen.until('iam on node02 fails repeatedly: it is restarted.');
  const { causes } = JSON.parse((await run('status', '--json')).stdout);
  expect(causes).toMatchObject([{ services: ['iam'], recurrence: { count: 6 } }]);
  await screen.until(HEALTHY, 120_000);
});

it('reports a service as healthy after a manual restart has ended its crashes', async () => {
  const { world, clock, run } = simulate();
  for (let crash = 0; crash < 4; crash += 1) {
    world.kill('node02', UNIT, 9);
    await clock.advance(40_000);
  }
  world.request('node02', 'restart', UNIT);
  await clock.advance(20_000);
  expect((await run('status')).stdout).toMatch(HEALTHY);
});

it('does not report repeated runs of plasmatop restart as a recurring fault', async () => {
  const { clock, run } = simulate();
  for (let restarts = 0; restarts < 3; restarts += 1) {
    expect(await run('restart', 'fiberlb@node02', '--yes')).toMatchObject({ exitCode: 0 });
    await clock.advance(20_000);
  }
  expect(JSON.parse((await run('status', '--json')).stdout)).toMatchObject({ verdict: 'ok', causes: [] });
});

it('status reports that fiberlb restarts "after lightningstor starts" when that has happened three times, and proposes no undo', async () => {
  const { world, clock, run } = simulate({ hasRoutine: true });
  for (let restarts = 0; restarts < 3; restarts += 1) {
    world.request('node02', 'restart', 'lightningstor.service');
    await clock.advance(1000);
    world.request('node02', 'restart', UNIT);
    await clock.advance(30_000);
  }
  const { causes, next } = JSON.parse((await run('status', '--json')).stdout);
  expect(causes).toContainEqual(
    expect.objectContaining({
      services: ['fiberlb'],
      reason: expect.stringContaining('after lightningstor starts'),
    }),
  );
  expect(JSON.stringify(next)).not.toContain('undo');
});
