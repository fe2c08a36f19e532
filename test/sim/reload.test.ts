/** Changes the configuration of a running console. A valid one is applied, and an invalid one is reported. */
import { expect, it } from 'vitest';
import {
  ARE_HEALTHY,
  downOn,
  HEALTHY,
  patternWith,
  READY_FOR_YES,
  restartTitle,
} from '../helpers/screen-text.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL = { columns: 100, rows: 24 };
const FIBERLB_ON_NODE02 = ['/', 'fiberlb', 'enter', 'g', 'right', 'down', 'down'];
const MISTAKES = { adress: 5, readOny: true };

it('adds a node and keeps the cursor and the data of the others, and changes keys', async () => {
  const { screen, configure } = await openSimulated(SMALL);
  await screen.press('down', 'down', 'down');
  const nodes = [1, 2, 3, 4].map((number) => ({ name: `node0${number}`, address: '127.0.0.1' }));
  configure({ nodes });
  const text = await screen.until('demo  4 nodes');
  expect(text).toMatch(/❯..▸ iam/u);
  expect(text).not.toContain('no data yet');
  configure({ keys: { help: 'H' } });
  await screen.until(patternWith('su')`demo {2}3 nodes.*${ARE_HEALTHY}`);
  expect(await screen.press('H')).toContain('HELP');
});

it('keeps the old configuration, and lists each mistake of the new one until it is corrected', async () => {
  const { screen, configure } = await openSimulated(SMALL);
  configure(MISTAKES);
  expect(await screen.until(/old configuration kept: plasmatop.yaml:\d+: adress: unknown key/u)).toMatch(
    HEALTHY,
  );
  expect(await screen.press('?')).toMatch(
    /readOny: unknown key "readOny"\s+remedy: did you mean readOnly\?/u,
  );
  await screen.press('?');
  configure({ banner: 'STAGING' });
  expect(await screen.until('STAGING')).not.toContain('old configuration');
});

it('forbids actions at once, even the one in the open dialog; a new name waits for a running action', async () => {
  const { screen, configure, clock, audit, wires } = await openSimulated(SMALL);
  await screen.press(...FIBERLB_ON_NODE02, 'r');
  await screen.until(READY_FOR_YES);
  configure({ readOnly: true });
  await screen.until(/READ-ONLY.*takes effect when the confirmation is answered/su);
  await screen.press('ctrl-y');
  await screen.until('read-only: nothing can be changed from here');
  expect(await screen.press('n')).toContain('READ-ONLY');
  expect(audit()).toEqual([]);
  expect(wires.sent.filter(({ line }) => /sudo -n systemctl .*restart -- fiberlb/u.test(line))).toEqual([]);

  configure({});
  await clock.until(() => expect(screen.text()).not.toContain('READ-ONLY'));
  await screen.press('r');
  await screen.until(patternWith('su')`${restartTitle('fiberlb', 'node02')}.*${READY_FOR_YES}`);
  await screen.press('ctrl-y');
  configure({ cluster: 'renamed' });
  await screen.until(' renamed  3 nodes');
  expect(audit()).toMatchObject([{ phase: 'intent' }, { cluster: 'demo', outcome: 'succeeded' }]);
});

it('shows nothing from systemd while ssh is turned off', async () => {
  const { screen, configure, onNode } = await openSimulated({ columns: 100, rows: 40 });
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await screen.press(...FIBERLB_ON_NODE02, 'enter');
  await screen.until(/fiberlb on node02.*Unit\n.*inactive/su);
  configure({ ssh: { enabled: false } });
  const page = await screen.until(/fiberlb on node02 +✖ down.*refused.*No ssh to this node/su);
  expect(page).not.toMatch(/inactive|stopped|\n Log/u);
  configure({});
  await screen.until(downOn('FiberLB', 'node02', 'stopped'));
});

it('applies or reports a change without a terminal as well', async () => {
  const { start, configure, clock } = simulate();
  const { stdout } = start();
  const printed = (text: RegExp) => clock.until(() => expect(stdout()).toMatch(text));
  await printed(HEALTHY);
  configure(MISTAKES);
  await printed(/configuration {2}old configuration kept: \S+:\d+: adress: unknown key/u);
  configure({});
  await printed(/configuration {2}the error in the file is fixed/u);
  expect(stdout()).not.toContain('now in effect');
  configure({ banner: 'STAGING' });
  await printed(/configuration {2}the new configuration is now in effect/u);
});

it('watches a unit from the list of all units once a key asks for its restart', async () => {
  const nodes = [1, 2].map((number) => ({ name: `node0${number}`, services: ['chainfire'] }));
  const screen = await simulate({ config: { nodes } }).open([], SMALL);
  await screen.press('3', '/', 'fiberlb node02', 'enter');
  await screen.until(/❯.*fiberlb/u);
  await screen.press('r');
  await screen.until(patternWith('su')`${restartTitle('fiberlb-2', 'node02')}.*fiberlb\.service`, 10_000);
});
