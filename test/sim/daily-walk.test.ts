/**
 * Walks through the weekly tasks and the logs in docs/guide.md. `press(key, pattern)` checks that these sections
 * mention the key, presses it, and waits for a matching screen. The whole program runs against the simulated demo
 * cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { HEALTHY, patternWith, READY_FOR_YES, restartTitle } from '../helpers/screen-text.ts';
import { expectNoActionRan } from './act/helpers.ts';
import { openSimulated } from './harness/simulated.ts';
import { documentedKeyPresser } from './harness/walk.ts';

const CTRL_U = '\u0015';

const open = async () => {
  const simulation = await openSimulated({ columns: 100, rows: 24, speed: 4 });
  return { ...simulation, press: documentedKeyPresser(['Weekly tasks', 'Logs'], simulation.screen) };
};

it('the documented keys sort by memory, find a timer and open a log, without changing a node', async () => {
  const { screen, press, ...simulation } = await open();
  // The CPU is known from the second reading on.
  await screen.until(/chainfire .*\d %/u);
  await press('O', /▾MEMORY.*\n.*❯ +k8shost@node0\d/u);
  await press('O', /▾CPU/u);
  await press('esc', /Level 1/u);
  await press('2', /MEMORY.*❯node01/su);
  await press('enter', /disks.*memory.*load/su);

  await press('3', /UNIT/u);
  await screen.press('/', 'backup.timer');
  await press('enter', /❯.*backup\.timer .*next/u);
  await screen.press('/', CTRL_U, 'flashdns');
  await press('enter', /❯.*flashdns/u);
  await press(':unit file', /identical on all.*Description=FlashDNS/su);

  await screen.press('1', 'g');
  await press('L', /^(?=.*node01 )(?=.*node02 )(?!.*Level 1)/su);
  await press('v', /info\+/u);
  expect(screen.text()).toMatch(HEALTHY);
  expectNoActionRan(simulation);
});

it('the documented keys run a rolling restart, find it in the events and journals, and start a maintenance window', async () => {
  const { screen, press, audit, run, onNode } = await open();
  await screen.press('/', 'flashdns', 'enter', 'g');
  await screen.until(/❯.*flashdns/u);
  await press('r', patternWith('su')`${restartTitle('flashdns', '3 nodes')}.*${READY_FOR_YES}`);
  await press('Ctrl-T', patternWith('su')`canary for 10 s.*${READY_FOR_YES}`);
  await press('Ctrl-Y', /node0\d,\s+node0\d\s+and\s+node0\d\s+are\s+healthy/u);
  const phases = audit().map(({ phase }) => phase);
  expect(phases.join(' ')).toBe(`rollout-begin ${'intent outcome '.repeat(3)}rollout-end`);
  await press('4', /restart flashdns/u);
  await press(':search all journals', /all journals/u);
  await screen.press('stopping');
  await press('enter', /node03 flashdns +Stopping/u);

  await press('2', /❯node01/u);
  await press(':maintenance', /maintenance/iu);
  await press('3h kernel', /3h kernel/u);
  await press('enter', /06:0\d/u);
  await onNode('node01', 'sudo -n systemctl stop -- flashdns.service');
  expect(await run('status')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('kernel') });
});
