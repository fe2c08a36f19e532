/**
 * Tests the views of past events: replayed recordings, events read from the nodes' journals, and `plasmatop report`.
 * The whole program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { ARE_HEALTHY, HEALTHY, KILLED, patternWith } from '../helpers/screen-text.ts';
import { EXIT } from './harness/exit-codes.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 100, rows: 24 };

it('a recording can be browsed read-only, with plasmatop replay and from a live console', async () => {
  const { start, open, onNode, clock, fakeSsh } = simulate();
  const recorder = start('record');
  await clock.advance(10_000);
  await onNode('node02', 'sudo systemctl stop iam');
  await clock.advance(10_000);
  expect(recorder.stdout()).toContain('Recording into');
  await recorder.stop();

  fakeSsh.sent.length = 0;
  const replay = await open(['replay'], SMALL_TERMINAL);
  await replay.until(patternWith('su')`PAST 2026-03-02 03:00:\d\d.*${ARE_HEALTHY}`);
  await replay.until(/IAM is down on node02: stopped/u);
  expect(await replay.press(':', 'how it began', 'enter')).toMatch(/PAUSED.*iam@node02 changed first/su);
  expect(await replay.press('r')).toContain('a recording is shown, so nothing can be changed');
  expect(await replay.press('<')).toMatch(HEALTHY);
  expect(await replay.press('>')).not.toMatch(HEALTHY);
  await replay.press('q');
  expect(await clock.resolve(replay.exited)).toBe(0);
  expect(fakeSsh.sent).toEqual([]);

  const liveConsole = await open([], SMALL_TERMINAL);
  await liveConsole.until(/IAM is down on node02: stopped/u);
  await liveConsole.press(':', 'how it began', 'enter');
  await liveConsole.until(/PAST .*iam@node02 changed first/su);
  expect(await liveConsole.press('r')).toContain(
    'a recording is shown, so nothing can be changed; :now returns to the present',
  );
  await onNode('node02', 'sudo systemctl start iam');
  await clock.advance(3000);
  const presentScreen = await liveConsole.press(...paletteKeys('now'));
  expect(presentScreen).toMatch(/ live$/mu);
  expect(presentScreen).not.toMatch(/PAST|▸ iam .*stopped|IAM is down on node02: stopped/u);
});

it('reads events from the journals for periods without a recording', async () => {
  const { open, run, onNode, clock } = simulate();
  await onNode('node02', 'sudo systemctl kill -s KILL fiberlb');
  await clock.advance(600_000);
  await onNode('node02', 'sudo systemctl stop iam');
  await clock.advance(60_000);
  const { stdout } = await run('report');
  expect(stdout).toMatch(/^## Times without a recording.*^\| [\d:]+ \| iam@node02 \| stopped \|$/msu);
  const screen = await open([], SMALL_TERMINAL);
  await screen.until(/IAM is down on node02: stopped/u);
  await screen.press('4');
  await screen.until(patternWith('su')`journal: started.*fiberlb@node02 .*journal: failed, ${KILLED}`);
});

it('reports who stopped a service by hand, and the action that ended the incident', async () => {
  const { screen, run, onNode, clock } = await openSimulated(SMALL_TERMINAL);
  await onNode('node02', 'sudo -n systemctl stop fiberlb');
  await clock.advance(15_000);
  await run('start', 'fiberlb@node02', '--confirm', 'fiberlb', '--reason', 'ticket <i>4711</i>');
  await screen.until(HEALTHY);
  await screen.stop();
  const { stdout, ...result } = await run('report', '--since', '1h');
  expect(result).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).toMatch(
    /^Action on the same node just before: stop fiberlb@node02, by ops with sudo on the node/mu,
  );
  expect(stdout).toMatch(/^\| Cluster healthy again \| [\d:]+, after \d+ s \|$/mu);
  expect(stdout).toContain('Resolved after a start: fiberlb on node02');
  expect(stdout).toMatch(/\| start fiberlb@node02 \| ticket \\<i\\>4711\\<\/i\\> \| up in 5 s/u);
  expect(await run('report', '--out', 'incident.html')).toMatchObject({ exitCode: 0 });
  expect(await run('report', '--out', 'incident.html')).toMatchObject({ exitCode: EXIT.cannotCreate });
});

it('gives each of several incidents in quick succession its own title and cause', async () => {
  const { start, open, run, onNode, clock } = simulate();
  const recorder = start('record');
  await clock.advance(10_000);
  for (const [unit, forMs] of [
    ['fiberlb', 10_000],
    ['novanet', 90_000],
    ['flashdns', 70_000],
  ] as const) {
    await onNode('node02', `sudo systemctl stop ${unit}`);
    await clock.advance(forMs);
    await onNode('node02', `sudo systemctl start --no-block ${unit}`);
    await clock.advance(25_000);
  }
  await recorder.stop();
  const { stdout } = await run('report', '--since', '1h');
  expect(stdout.match(/(?<=^## )\w+(?= is )/gmu)).toEqual(['FiberLB', 'NovaNET', 'FlashDNS']);
  expect(stdout.match(/(?<=^### Cause\n\n)\w+/gmu)).toEqual(['fiberlb', 'novanet', 'flashdns']);
  expect(stdout).not.toContain('other fault');
  const screen = await open([], SMALL_TERMINAL);
  await screen.until(/earlier: .*FlashDNS is/u);
  await screen.press(':', 'how it began', 'enter');
  await screen.until(/flashdns@node02 changed first/u);
});

it('a new console has the recorded graphs and incidents, and enter shows the screen of an incident', async () => {
  const { start, open, onNode, clock } = simulate();
  const recorder = start('record');
  await clock.advance(60_000);
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await clock.advance(120_000);
  await onNode('node02', 'sudo systemctl start fiberlb');
  await clock.advance(120_000);
  await recorder.stop();
  await clock.advance(180_000);

  const screen = await open();
  await screen.until(HEALTHY);
  // The three minutes without a recording are a gap.
  await screen.until(/⣿{10,}·{8,}.*The last \d+ min, on all nodes together/su);
  await screen.press('t');
  await screen.until('The last hour, on all');
  await screen.press('4');
  await screen.until(/03:01:0\d .* incident +2 min: FiberLB is down on node02/u);
  await screen.press('/', 'incident', 'enter', 'enter');
  await screen.until(/PAST 2026-03-02 03:0[123].*FiberLB is down on node02/su);
});

it('a report dates an incident from its fault, and does not take the repair for the last change before it', async () => {
  const { start, run, onNode, clock } = simulate();
  await clock.advance(120_000);
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await clock.advance(600_000);
  const recorder = start('record');
  await clock.advance(90_000);
  await onNode('node02', 'sudo systemctl start fiberlb');
  await clock.advance(90_000);
  await recorder.stop();
  const { stdout } = await run('report');
  expect(stdout).toMatch(/The incident lasted 11 min .*from 03:02:0\d to 03:13/u);
  expect(stdout).not.toMatch(/Last change:.*start/u);
});
