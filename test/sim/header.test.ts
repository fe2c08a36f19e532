/**
 * Tests how the console's header, and the views below it, follow the cluster, its connections and this host. The whole
 * program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import {
  ARE_HEALTHY,
  downOn,
  HEALTHY,
  healthySentence,
  LOST_QUORUM,
  pattern,
  patternWith,
  restartTitle,
} from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 100, rows: 24 };

it('shows a stop and a start from systemd signals, although the next poll is an hour away', async () => {
  const { screen, onNode } = await openSimulated({ ...SMALL_TERMINAL, config: { poll: { interval: '1h' } } });
  expect(screen.text()).toMatch(/^ demo {2}3 nodes +\d\d:\d\d:\d\d {2}live$/mu);
  await onNode('node02', 'sudo systemctl stop k8shost');
  await screen.until(/▸ k8shost .*\n.*node02 +✖ down +stopped/u, 5000);
  await onNode('node02', 'sudo systemctl start k8shost');
  await screen.until(HEALTHY, 30_000);
  await onNode('node02', 'sudo systemctl stop chainfire');
  expect(
    await screen.until(patternWith('su')`${downOn('Chainfire', 'node02')}.*▸ flaredb [^\n]*⊘`, 5000),
  ).not.toContain(LOST_QUORUM);
  expect(await screen.press('4')).toMatch(/chainfire@node02 .*down/u);
});

it('says that this host is too busy, blames no node for it, and still reports a stopped service', async () => {
  const { screen, clock, world } = await openSimulated(SMALL_TERMINAL);
  const overloadHost = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      await clock.freezeProcess(900);
      await clock.advance(100);
    }
  };
  await overloadHost(20);
  expect(screen.text()).toMatch(
    patternWith(
      'su',
    )`${healthySentence(9, 3)}.*─ note: Local host is too busy: each node is checked every \d+ s\.`,
  );
  world.request('node02', 'stop', 'novanet.service');
  await overloadHost(15);
  expect(screen.text()).toContain(downOn('NovaNET', 'node02', 'stopped'));
  expect(screen.text().match(/Local host is too busy/gu)).toHaveLength(1);
  const faults = (await screen.press('4'))
    .split('\n')
    .filter((line) => /→\S? (?:degraded|down|unknown)/u.test(line));
  expect(faults).toContainEqual(expect.stringContaining('novanet@node02'));
  expect(faults.filter((line) => !/novanet/iu.test(line))).toEqual([]);
  await clock.until(() => expect(screen.text()).not.toContain('too busy'));
});

it('names a CPU quota as the cause of slow requests', async () => {
  const { screen } = await openSimulated({ ...SMALL_TERMINAL, scenario: 'slow' });
  await screen.until('FlareDB on node02 is throttled by CPUQuota=5%.');
  await screen.until('of requests are slow');
  await screen.press('enter');
  await screen.until(/users: .*fiberlb@node02: .*iam@node02: .*flaredb on node02: it is throttled/su);
});

it.each([
  ['at once through D-Bus', { poll: { interval: '1h' } }],
  ['at the next poll without D-Bus', { ssh: { follow: false } }],
])('rereads the dependencies of a unit after a daemon-reload: %s', async (_, config) => {
  const { fakeSsh, world, clock, onNode } = await openSimulated({ ...SMALL_TERMINAL, config });
  /** The nodes whose unit settings were read since the last call. */
  const takeNodesQueriedForSettings = () =>
    fakeSsh.sent.splice(0).flatMap(({ line, node }) => (line.includes('StartLimitBurst') ? node : []));
  world.inject({ kind: 'unit-file', node: 'node02', unit: 'flaredb.service', edit: { requires: [] } });
  await clock.advance(5000);
  takeNodesQueriedForSettings();
  await onNode('node02', 'sudo systemctl daemon-reload');
  await clock.advance(10_000);
  expect(takeNodesQueriedForSettings()).toContain('node02');
});

it('skips systemd snapshots while a node sends no signals, and takes one after a signal', async () => {
  const { screen, fakeSsh, clock, onNode } = await openSimulated({ ...SMALL_TERMINAL, nodes: 1 });
  /** The systemd snapshot commands that were sent since the last call. */
  const takeSnapshotQueries = () => fakeSsh.sent.splice(0).filter(({ line }) => line.includes('list-jobs'));
  await clock.advance(10_000);
  expect(takeSnapshotQueries()).not.toEqual([]);
  await clock.advance(10_000);
  expect(takeSnapshotQueries()).toEqual([]);
  expect(screen.text()).toMatch(pattern` live\n.*${ARE_HEALTHY}`);
  await onNode('node01', 'sudo systemctl stop flashdns');
  await clock.until(() => expect(takeSnapshotQueries()).not.toEqual([]), 3000);
});

it('shows the cluster as healthy while ssh to a node fails, gives a remedy, and refuses a restart on that node', async () => {
  const { screen, fakeSsh, audit } = await openSimulated(SMALL_TERMINAL);
  fakeSsh.failures.set('node02', {
    kind: 'auth',
    detail: 'Permission denied (publickey)',
    remedy: 'check user and key',
  });
  await screen.press('2', 'down');
  expect(await screen.until(/❯node02.*ssh fails/u)).toMatch(HEALTHY);
  expect(await screen.press('enter')).toMatch(/ssh fails: .*Permission denied.*check user and key/su);
  await screen.press('1', 'g', 'right', 'down', 'down', 'r');
  await screen.until(
    patternWith('su')`${restartTitle('chainfire', 'node02')}.*no ssh to node02: .*Permission denied`,
  );
  await screen.press('ctrl-y', 'esc', '2');
  expect(audit()).toEqual([]);
  fakeSsh.failures.clear();
  await screen.until(/node02.*ssh up/u);
});
