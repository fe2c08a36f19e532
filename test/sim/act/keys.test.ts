/**
 * Tests actions from the keyboard: what the confirmation shows, what reaches the node, and what is recorded. The whole
 * program runs against the simulated demo cluster in virtual time.
 */

import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import {
  failedWithExit,
  HEALTHY,
  LOST_QUORUM,
  READY_FOR_YES,
  RECOVERED_IN,
  restartTitle,
} from '../../helpers/screen-text.ts';
import { openSimulated } from '../harness/simulated.ts';
import {
  confirmDialog,
  expectNoActionRan,
  readUnitProperty,
  selectOnNode02,
  untilUnitState,
  withoutLayout,
} from './helpers.ts';

const FAST_SIMULATION = { columns: 80, rows: 24, speed: 10 };

it('after a confirmed stop of a service, start restores only that unit, and bring-up restores its dependants', async () => {
  const cluster = await openSimulated(FAST_SIMULATION);
  const { screen, audit } = cluster;
  const stopConfirmation = withoutLayout(await screen.press('l', 'j', 'j', ...paletteKeys('stop')));
  expect(stopConfirmation).toContain('node02$ sudo -n systemctl stop -- chainfire.service');
  expect(stopConfirmation).toContain('flaredb, iam and 3 boot steps will stop');
  expect(stopConfirmation).toContain('To undo: bring up node02, or start only chainfire');
  expect(withoutLayout(await screen.press('tab'))).toContain(
    'will hold for chainfire and flaredb: 3 votes now and 2 afterwards',
  );
  await cluster.clock.advance(1000);
  expect(await screen.press('y', 'enter', 'ctrl-y')).toMatch(/type "chainfire" to continue/iu);
  await screen.press('esc');
  expectNoActionRan(cluster);

  await screen.press(...paletteKeys('stop'), ...'chainfire');
  await confirmDialog(screen);
  await screen.until(/stopped in <?\d+ s; flaredb, iam and 3 steps stopped with it/u);
  expect(await screen.press(...paletteKeys('stop'))).toContain('it is already down');
  await screen.press('esc');

  expect(withoutLayout(await screen.press(...paletteKeys('start')))).toContain(
    'Leaves flaredb, iam and 3 boot steps stopped',
  );
  await confirmDialog(screen);
  await screen.until(/● start chainfire@node02[\s\S]*up in \d+ s/u);
  expect(await readUnitProperty(cluster, 'node02', 'flaredb')).toBe('inactive');

  expect(withoutLayout(await screen.press(...paletteKeys('bring up')))).toContain(
    'sudo -n systemctl start --no-block -- flaredb.service +4 units',
  );
  await confirmDialog(screen);
  await screen.until(/brought back flaredb, iam and 3 steps in \d+ s/u);
  await screen.until(HEALTHY);
  expect(await screen.press(...paletteKeys('bring up'))).toContain('nothing is down on node02');
  expect(audit()).toMatchObject(
    ['stop', 'start', 'bring-up'].flatMap((verb) => [
      { verb, phase: 'intent', node: 'node02' },
      { verb, outcome: 'succeeded', exitCode: 0 },
    ]),
  );
});

it('stops and starts a whole node, each with one command that names all its services', async () => {
  const cluster = await openSimulated(FAST_SIMULATION);
  const { screen } = cluster;
  expect(withoutLayout(await screen.press('2', 'j', ...paletteKeys('stop'), 'tab'))).toMatch(
    /systemctl stop -- chainfire\.service .*k8shost\.service/u,
  );
  await screen.press(...'node02');
  await confirmDialog(screen);
  await screen.until(/● stop node02[\s\S]*stopped in <?\d+ s; 3 steps stopped with it/u);
  expect(await readUnitProperty(cluster, 'node02', 'k8shost')).toBe('inactive');
  expect(withoutLayout(await screen.press(...paletteKeys('start'), 'tab'))).toMatch(
    /systemctl start -- chainfire\.service .*k8shost\.service/u,
  );
  await confirmDialog(screen);
  await screen.until(/● start node02[\s\S]*started chainfire, [\s\S]* in \d+ s/u);
  expect(await readUnitProperty(cluster, 'node02', 'k8shost')).toBe('active');
});

it('reset-failed clears a failed state, and starts nothing', async () => {
  const cluster = await openSimulated({ ...FAST_SIMULATION, scenario: 'quorum-loss' });
  const { screen } = cluster;
  await screen.until(/✖ down +failed/u);
  await untilUnitState(cluster, 'node02', 'chainfire', 'failed');
  await cluster.clock.advance(2000);
  expect(await screen.press('2', 'j', 'l', ...paletteKeys('reset failed'))).toContain(
    'Clear the failed state of chainfire on node02',
  );
  await confirmDialog(screen);
  await screen.until('failed state cleared: chainfire; not started');
  expect(await readUnitProperty(cluster, 'node02', 'chainfire')).toBe('inactive');
});

it('reruns a failed first-boot step when confirmed, but not when cancelled', async () => {
  const cluster = await openSimulated({ ...FAST_SIMULATION, scenario: 'join-failure' });
  const { screen } = cluster;
  await screen.press('5');
  await screen.until(new RegExp(`flaredb-cluster-join +\\S+ +${failedWithExit(1)}`, 'u'));
  const confirmation = withoutLayout(await screen.press('n', 'r', 'tab'));
  expect(confirmation).toContain('$ ssh node03 -- sudo -n systemctl reset-failed -- flaredb-cluster-join');
  expect(confirmation).toContain('$ ssh node03 -- sudo -n systemctl restart --no-block -- flaredb-clu');
  expect(await screen.press('n')).not.toContain('Rerun flaredb-cluster-join');
  expectNoActionRan(cluster);
  await screen.press(...paletteKeys('rerun'));
  await confirmDialog(screen);
  await screen.until(/● rerun flaredb-cluster-join@node03 [\s\S]*done in <?\d+ s, exit 0/u);
  expect(await screen.press('4', 'enter')).toMatch(/outcome +done in[\s\S]*ran +ssh [\s\S]*ran +ssh /u);
  expect(cluster.audit()).toMatchObject([{ verb: 'rerun' }, { outcome: 'succeeded', exitCode: 0 }]);
});

it('restarts a service on one node at a time, the leader last, and never loses the quorum', async () => {
  const cluster = await openSimulated({ ...FAST_SIMULATION, columns: 100, rows: 30 });
  const { screen, audit } = cluster;
  expect(await screen.press('g', 'r')).toMatch(
    /1 node02 \(follower\).*\n.* 2 node03 \(follower\).*\n.* 3 node01 \(leader\)/u,
  );
  await screen.until(READY_FOR_YES);
  expect(await screen.press('enter')).not.toContain(restartTitle('chainfire', '3 nodes'));
  expectNoActionRan(cluster);
  await screen.press('r');
  await confirmDialog(screen);
  await screen.until(/node0\d,\s+node0\d\s+and\s+node0\d\s+are\s+healthy/u);
  expect(screen.output()).not.toContain(LOST_QUORUM);
  const rollout = audit()[0]?.id;
  expect(audit()).toMatchObject([
    { phase: 'rollout-begin' },
    ...['node02', 'node03', 'node01'].flatMap((node, index) => [
      { rollout, node, phase: 'intent', step: `step ${index + 1} of 3` },
      { rollout, node, outcome: 'succeeded' },
    ]),
    { phase: 'rollout-end', outcome: 'done' },
  ]);
});

it('brings up a node in rescue mode over the existing ssh connection, and proposes no restart', async () => {
  const { screen, world } = await openSimulated(FAST_SIMULATION);
  await screen.press('2', 'down');
  world.rescue('node02');
  await screen.until(/next +bring up node02[\s\S]*❯node02.*no data/u);
  await screen.press(...paletteKeys('next steps'));
  expect(await screen.until(/bring up node02.*rescue mode/u)).not.toMatch(/restart|fix ssh/u);
  await screen.press('esc', '2', 'r');
  await confirmDialog(screen);
  await screen.until(/brought back chainfire/u);
  await screen.until(HEALTHY);
});

it('with audit.reason set, actions and shells require a reason, which is written to the audit log', async () => {
  const cluster = await openSimulated({
    ...FAST_SIMULATION,
    config: { audit: { file: 'audit.jsonl', reason: true } },
  });
  const { screen } = cluster;
  await selectOnNode02(screen, 'fiberlb');
  for (const keys of [['r'], paletteKeys('shell')]) {
    expect(await screen.press(...keys, 'enter')).toContain('a reason is required');
    expect(await screen.press('y')).toMatch(/why +y/u);
    await screen.press('esc');
  }
  expectNoActionRan(cluster);
  await screen.press('r', 'new certificate', 'enter');
  await confirmDialog(screen);
  await screen.until(RECOVERED_IN);
  expect(cluster.audit()).toMatchObject([{ reason: 'new certificate' }, { reason: 'new certificate' }]);
});

const makeWorldWritable = (file: string): void => {
  writeFileSync(file, '');
  chmodSync(file, 0o666);
};

it.each([
  ['unwritable', makeWorldWritable, /nothing ran: the audit cannot be written/u],
  ['unreadable', mkdirSync, /refused: the audit log could not be read/u],
])('runs nothing when the audit becomes %s at the last moment, and says why', async (_, spoil, reason) => {
  const cluster = await openSimulated(FAST_SIMULATION);
  const invocationBefore = await readUnitProperty(cluster, 'node02', 'fiberlb', 'InvocationID');
  await selectOnNode02(cluster.screen, 'fiberlb');
  await cluster.screen.press('r');
  await cluster.screen.until(READY_FOR_YES);
  spoil(join(cluster.directory, 'audit.jsonl'));
  await cluster.screen.press('ctrl-y');
  await cluster.screen.until(reason);
  await cluster.clock.advance(2000);
  expect(await readUnitProperty(cluster, 'node02', 'fiberlb', 'InvocationID')).toBe(invocationBefore);
});
