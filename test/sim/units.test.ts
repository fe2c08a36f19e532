/**
 * Tests the units view (key 3), which lists all systemd units, including unwatched units outside the topology. It is
 * the home view on a single host. The whole program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { confirmDialog, untilUnitState, withoutLayout } from './act/helpers.ts';
import { HANGING_COMMAND } from './harness/fake-ssh.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };
const UNWATCHED_UNIT = 'systemd-networkd-wait-online';
const isUnitListQuery = ({ line }: { readonly line: string }): boolean => line.includes('LastTriggerUSec,');

it('the units view keeps its cursor and filter across view changes, and does not filter the tree', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  expect(await screen.press('3', '/', 'timer', 'enter', 'j')).toMatch(
    /❯. certbot\.timer {2,}next in.*node\[01-03\]/u,
  );
  expect(await screen.press('1')).toContain('flashdns');
  expect(await screen.press('3')).toMatch(/❯. certbot\.timer/u);
  expect(screen.text()).not.toContain('flashdns');
});

it('the units view queries the unit list only while open, and shows no stale list when reopened', async () => {
  const { screen, fakeSsh, clock } = await openSimulated({
    ...SMALL_TERMINAL,
    config: { poll: { interval: '1h' } },
  });
  await clock.advance(10_000);
  expect(fakeSsh.sent.filter(isUnitListQuery)).toEqual([]);
  await screen.press('3', '/', 'timer', 'enter');
  await screen.until('certbot.timer');
  await screen.press('1');
  await clock.advance(130_000);
  expect(fakeSsh.sent.filter(isUnitListQuery)).toHaveLength(3);
  fakeSsh.intercept = (command) => (isUnitListQuery(command) ? HANGING_COMMAND : undefined);
  expect(await screen.press('3')).not.toContain('certbot.timer');
});

it.each(['logrotate.timer', UNWATCHED_UNIT])(
  'changes nothing when the confirmation for %s is cancelled',
  async (unit) => {
    const { screen, clock, fakeSsh } = await openSimulated(SMALL_TERMINAL);
    const name = unit.replace('.timer', '');
    await screen.press('3', '/', unit, 'enter', 'r');
    expect(await screen.until(new RegExp(`(Run|Restart) ${name}`, 'u'))).toMatch(HEALTHY);
    await clock.advance(2000);
    await screen.press('esc', '4');
    fakeSsh.sent.length = 0;
    await clock.advance(30_000);
    expect(screen.text()).not.toMatch(new RegExp(`unknown|${name}`, 'u'));
    expect(fakeSsh.sent.filter(({ line }) => line.includes(`${name}.service`))).toEqual([]);
    expect(await screen.press('1', '/', name, 'enter')).toContain('No row matches');
  },
);

it('runs the service of a timer on all nodes of its row, even after a cancelled first attempt', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  await screen.press('3', '/', 'logrotate.timer', 'enter', 'r');
  await screen.until('Run logrotate');
  await screen.press('esc', 'r');
  await screen.until('Type "logrotate"');
  await screen.press(...'logrotate');
  await confirmDialog(screen);
  await screen.until('3 of 3 done');
});

it('the key ! offers to run a command on the nodes of an unwatched unit', async () => {
  const { screen } = await openSimulated(SMALL_TERMINAL);
  expect(await screen.press('3', '/', UNWATCHED_UNIT, 'enter', '!')).toContain(
    'Run a command on node[01-03]',
  );
});

it('the units view follows only the log of the selected unit, and starts watching that unit only for an action', async () => {
  const simulation = await openSimulated({ ...SMALL_TERMINAL, nodes: 1 });
  const { screen, fakeSsh, clock, onNode } = simulation;
  await clock.advance(2000);
  fakeSsh.sent.length = 0;
  await screen.press('j', 'j', 'j', '/', UNWATCHED_UNIT, 'enter');
  await screen.until(/Finished/u);
  expect(fakeSsh.sent.filter(({ line }) => line.includes('--follow'))).toHaveLength(1);
  await onNode('node01', `sudo systemctl stop ${UNWATCHED_UNIT}`);
  await screen.until(/ inactive [\s\S]*Stopped/u);

  await screen.press('enter');
  await screen.until(/Active: inactive[\s\S]*\[Unit\]/u);
  await screen.press('esc', 'L');
  await screen.until('Stopped');
  expect(await screen.press('esc', '1', '/', 'online', 'enter')).toContain('No row matches');

  await screen.press('esc', 'esc', 'r');
  await screen.until(`Start ${UNWATCHED_UNIT}`);
  expect(await screen.press('tab')).not.toContain('answers, but');
  await screen.press('tab', ...UNWATCHED_UNIT);
  await confirmDialog(screen);
  await untilUnitState(simulation, 'node01', UNWATCHED_UNIT, 'active');
});

it('the units view is the home view of a single host, and selects the stopped unit', async () => {
  const { screen, onNode, clock } = await openSimulated({ ...SMALL_TERMINAL, nodes: 1 });
  await screen.until(/node01 .*up \d+ \w+ +cpu +\d+ % +mem +\d+ %/u);
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/❯✖ novanet/u);
  expect(await screen.press('G', '2', 'esc')).not.toMatch(/❯✖ novanet/u);
  expect(await screen.press('n')).toMatch(/❯✖ novanet +stopped/u);
  await screen.press('q');
  expect(await clock.resolve(screen.exited)).toBe(0);
});

it('on a single local host, no screen mentions a cluster, levels or ssh, and a restart has no quorum forecast', async () => {
  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: 'this-host' }];
  const { open, run, onNode } = simulate({ config: { nodes } });
  const screen = await open([], { columns: 120, rows: 50 });
  await screen.until(/healthy/u);
  await screen.press('r');
  const screens = [await screen.until(/type/iu)];
  screens.push(await screen.press('tab'));
  expect(withoutLayout(screen.text())).toContain('no other member of chainfire or flaredb is watched');
  expect(screens.join('\n')).not.toMatch(/needed|→|No impact is expected|breaks/u);
  await screen.press('esc');
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/✖ novanet/u);
  for (const view of '12345') {
    for (const key of [view, 'g', 'k', 'enter']) screens.push(await screen.press(key));
  }
  for (const keys of [
    ['enter', 'G'],
    ['?'],
    ['?', 'enter'],
    paletteKeys('impact'),
    paletteKeys('next steps'),
    [':'],
  ])
    screens.push(await screen.press('3', ...keys));
  screens.push((await run('status')).stdout);
  // These are the names and texts of the topology itself.
  const lines = screens
    .flatMap((text) => text.split('\n'))
    .filter((line) => !/cluster(-| failure| operations)/iu.test(line));
  expect([...new Set(lines)].filter((line) => /\b(cluster|levels?|ssh|one more)\b/iu.test(line))).toEqual([]);
});

it('keeps the cursor on a stopped unit when its row gains a second node', async () => {
  const { screen, onNode } = await openSimulated(SMALL_TERMINAL);
  await onNode('node02', 'sudo systemctl stop novanet');
  await screen.press('3');
  await screen.until(/❯✖ novanet/u);
  await screen.press('j', 'k');
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/❯✖ novanet .*node\[01-02\]/u);
});
