/** The units view in a cluster, and as the home view of one host. */
import { expect, it } from 'vitest';
import { palette } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { plain, sayYes, untilUnit } from './act/helpers.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL = { columns: 80, rows: 24 };
const UNWATCHED = 'systemd-networkd-wait-online';
const isList = ({ line }: { readonly line: string }): boolean => line.includes('LastTriggerUSec,');

it('keeps its cursor and its own filter', async () => {
  const { screen } = await openSimulated(SMALL);
  expect(await screen.press('3', '/', 'timer', 'enter', 'j')).toMatch(
    /❯. certbot\.timer {2,}next in.*node\[01-03\]/u,
  );
  expect(await screen.press('1')).toContain('flashdns');
  expect(await screen.press('3')).toMatch(/❯. certbot\.timer/u);
  expect(screen.text()).not.toContain('flashdns');
});

it('lists the units only while it is open, and does not reopen with an old list', async () => {
  const { screen, wires, clock } = await openSimulated({ ...SMALL, config: { poll: { interval: '1h' } } });
  await clock.advance(10_000);
  expect(wires.sent.filter(isList)).toEqual([]);
  await screen.press('3', '/', 'timer', 'enter');
  await screen.until('certbot.timer');
  await screen.press('1');
  await clock.advance(130_000);
  expect(wires.sent.filter(isList)).toHaveLength(3);
  wires.intercept = (command) => (isList(command) ? { out: '', err: '' } : undefined);
  expect(await screen.press('3')).not.toContain('certbot.timer');
});

it.each(['logrotate.timer', UNWATCHED])(
  'changes nothing when the confirmation for %s is cancelled',
  async (unit) => {
    const { screen, clock, wires } = await openSimulated(SMALL);
    const name = unit.replace('.timer', '');
    await screen.press('3', '/', unit, 'enter', 'r');
    expect(await screen.until(new RegExp(`(Run|Restart) ${name}`, 'u'))).toMatch(HEALTHY);
    await clock.advance(2000);
    await screen.press('esc', '4');
    wires.sent.length = 0;
    await clock.advance(30_000);
    expect(screen.text()).not.toMatch(new RegExp(`unknown|${name}`, 'u'));
    expect(wires.sent.filter(({ line }) => line.includes(`${name}.service`))).toEqual([]);
    expect(await screen.press('1', '/', name, 'enter')).toContain('No row matches');
  },
);

it('runs a confirmed job on all nodes of its row, also after a cancelled confirmation', async () => {
  const { screen } = await openSimulated(SMALL);
  await screen.press('3', '/', 'logrotate.timer', 'enter', 'r');
  await screen.until('Run logrotate');
  await screen.press('esc', 'r');
  await sayYes(screen);
  await screen.until('3 of 3 done');
});

it('offers a command on the nodes of an unwatched unit', async () => {
  const { screen } = await openSimulated(SMALL);
  expect(await screen.press('3', '/', UNWATCHED, 'enter', '!')).toContain('Run a command on node[01-03]');
});

it('follows the log where the cursor rests, and watches a unit only for an action', async () => {
  const simulation = await openSimulated({ ...SMALL, nodes: 1 });
  const { screen, wires, clock, onNode } = simulation;
  await clock.advance(2000);
  wires.sent.length = 0;
  await screen.press('j', 'j', 'j', '/', UNWATCHED, 'enter');
  await screen.until(/Finished/u);
  expect(wires.sent.filter(({ line }) => line.includes('--follow'))).toHaveLength(1);
  await onNode('node01', `sudo systemctl stop ${UNWATCHED}`);
  await screen.until(/ inactive [\s\S]*Stopped/u);

  await screen.press('enter');
  await screen.until(/Active: inactive[\s\S]*\[Unit\]/u);
  await screen.press('esc', 'L');
  await screen.until('Stopped');
  expect(await screen.press('esc', '1', '/', 'online', 'enter')).toContain('No row matches');

  await screen.press('esc', 'esc', 'r');
  await screen.until(`Start ${UNWATCHED}`);
  expect(await screen.press('tab')).not.toContain('answers, but');
  await sayYes(screen);
  await untilUnit(simulation, 'node01', UNWATCHED, 'active');
});

it('is the home view of one host, with the cursor on the cause', async () => {
  const { screen, onNode, clock } = await openSimulated({ ...SMALL, nodes: 1 });
  await screen.until(/node01 .*up \d+ \w+ +cpu +\d+ % +mem +\d+ %/u);
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/❯✖ novanet/u);
  expect(await screen.press('G', '2', 'esc')).not.toMatch(/❯✖ novanet/u);
  expect(await screen.press('n')).toMatch(/❯✖ novanet +stopped/u);
  await screen.press('q');
  expect(await clock.resolve(screen.exited)).toBe(0);
});

it('speaks of no cluster, level or ssh on this host, and forecasts no quorum that it cannot see', async () => {
  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: 'this-host' }];
  const { open, run, onNode } = simulate({ config: { nodes } });
  const screen = await open([], { columns: 120, rows: 50 });
  await screen.until(/healthy/u);
  await screen.press('r');
  const seen = [await screen.until(/type/iu)];
  expect(plain(screen.text())).toContain('no other member of chainfire or flaredb is watched');
  expect(screen.text()).not.toMatch(/needed|→|No impact is expected|breaks/u);
  seen.push(await screen.press('tab'));
  await screen.press('esc');
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/✖ novanet/u);
  for (const view of '12345') {
    for (const key of [view, 'g', 'k', 'enter']) seen.push(await screen.press(key));
  }
  for (const keys of [['enter', 'G'], ['?'], ['?', 'enter'], palette('impact'), palette('next steps'), [':']])
    seen.push(await screen.press('3', ...keys));
  seen.push((await run('status')).stdout);
  // These are the names and texts of the topology itself.
  const lines = seen
    .flatMap((text) => text.split('\n'))
    .filter((line) => !/cluster(-| failure| operations)/iu.test(line));
  expect([...new Set(lines)].filter((line) => /\b(cluster|levels?|ssh|one more)\b/iu.test(line))).toEqual([]);
});

it('keeps the cursor on a stopped unit when it stops on an earlier node, too', async () => {
  const { screen, onNode } = await openSimulated(SMALL);
  await onNode('node02', 'sudo systemctl stop novanet');
  await screen.press('3');
  await screen.until(/❯✖ novanet/u);
  await screen.press('j', 'k');
  await onNode('node01', 'sudo systemctl stop novanet');
  await screen.until(/❯✖ novanet .*node\[01-02\]/u);
});
