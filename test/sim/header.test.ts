/** Tests how the console's header, and the views below it, follow the cluster, its connections and this host. */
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

const SMALL = { columns: 100, rows: 24 };

it('follows a stop and a start by the signals of systemd, although the next poll is an hour away', async () => {
  const { screen, onNode } = await openSimulated({ ...SMALL, config: { poll: { interval: '1h' } } });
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
  const { screen, clock, world } = await openSimulated(SMALL);
  const starve = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) {
      await clock.starve(900);
      await clock.advance(100);
    }
  };
  await starve(20);
  expect(screen.text()).toMatch(
    patternWith(
      'su',
    )`${healthySentence(9, 3)}.*─ note: Local host is too busy: each node is checked every \d+ s\.`,
  );
  world.request('node02', 'stop', 'novanet.service');
  await starve(15);
  expect(screen.text()).toContain(downOn('NovaNET', 'node02', 'stopped'));
  expect(screen.text().match(/Local host is too busy/gu)).toHaveLength(1);
  const faults = (await screen.press('4'))
    .split('\n')
    .filter((line) => /→\S? (?:degraded|down|unknown)/u.test(line));
  expect(faults).toContainEqual(expect.stringContaining('novanet@node02'));
  expect(faults.filter((line) => !/novanet/iu.test(line))).toEqual([]);
  await clock.until(() => expect(screen.text()).not.toContain('too busy'));
});

it('names the limit behind slow requests', async () => {
  const { screen } = await openSimulated({ ...SMALL, scenario: 'slow' });
  await screen.until('FlareDB on node02 is throttled by CPUQuota=5%.');
  await screen.until('of requests are slow');
  await screen.press('enter');
  await screen.until(/users: .*fiberlb@node02: .*iam@node02: .*flaredb on node02: it is throttled/su);
});

it.each([
  ['at once through the bus', { poll: { interval: '1h' } }],
  ['at the next poll without it', { ssh: { follow: false } }],
])('reads the dependencies of a unit again when systemd has read the changed file: %s', async (_, config) => {
  const { wires, world, clock, onNode } = await openSimulated({ ...SMALL, config });
  const askedNodes = () =>
    wires.sent.splice(0).flatMap(({ line, node }) => (line.includes('StartLimitBurst') ? node : []));
  world.inject({ kind: 'unit-file', node: 'node02', unit: 'flaredb.service', edit: { requires: [] } });
  await clock.advance(5000);
  askedNodes();
  await onNode('node02', 'sudo systemctl daemon-reload');
  await clock.advance(10_000);
  expect(askedNodes()).toContain('node02');
});

it('stays live without asking for the units of a node whose systemd signals nothing, and asks after a signal', async () => {
  const { screen, wires, clock, onNode } = await openSimulated({ ...SMALL, nodes: 1 });
  const asked = () => wires.sent.splice(0).filter(({ line }) => line.includes('list-jobs'));
  await clock.advance(10_000);
  expect(asked()).not.toEqual([]);
  await clock.advance(10_000);
  expect(asked()).toEqual([]);
  expect(screen.text()).toMatch(pattern` live\n.*${ARE_HEALTHY}`);
  await onNode('node01', 'sudo systemctl stop flashdns');
  await clock.until(() => expect(asked()).not.toEqual([]), 3000);
});

it('stays healthy while ssh fails, shows the remedy, and refuses a restart there', async () => {
  const { screen, wires, audit } = await openSimulated(SMALL);
  wires.cut.set('node02', {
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
  wires.cut.clear();
  await screen.until(/node02.*ssh up/u);
});
