/**
 * Changes the configuration of a running console. A valid one is applied, and an invalid one is reported. The whole
 * program runs against the simulated demo cluster in virtual time.
 */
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

const SMALL_TERMINAL = { columns: 100, rows: 24 };
const KEYS_TO_FIBERLB_ON_NODE02 = ['/', 'fiberlb', 'enter', 'g', 'right', 'down', 'down'];
const MISSPELT_SETTINGS = { adress: 5, readOny: true };

it('a configuration reload adds a node without losing the cursor or existing data, and applies new key bindings', async () => {
  const { screen, configure } = await openSimulated(SMALL_TERMINAL);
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

it('an invalid configuration is not applied, and its errors are listed until they are corrected', async () => {
  const { screen, configure } = await openSimulated(SMALL_TERMINAL);
  configure(MISSPELT_SETTINGS);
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

it('a configuration reload applies readOnly at once, but defers a new cluster name until a running action ends', async () => {
  const { screen, configure, clock, audit, fakeSsh } = await openSimulated(SMALL_TERMINAL);
  await screen.press(...KEYS_TO_FIBERLB_ON_NODE02, 'r');
  await screen.until(READY_FOR_YES);
  configure({ readOnly: true });
  await screen.until(/READ-ONLY.*takes effect when the confirmation is answered/su);
  await screen.press('ctrl-y');
  await screen.until('read-only: nothing can be changed from here');
  expect(await screen.press('n')).toContain('READ-ONLY');
  expect(audit()).toEqual([]);
  expect(fakeSsh.sent.filter(({ line }) => /sudo -n systemctl .*restart -- fiberlb/u.test(line))).toEqual([]);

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
  await screen.press(...KEYS_TO_FIBERLB_ON_NODE02, 'enter');
  await screen.until(/fiberlb on node02.*Unit\n.*inactive/su);
  configure({ ssh: { enabled: false } });
  const page = await screen.until(/fiberlb on node02 +✖ down.*refused.*No ssh to this node/su);
  expect(page).not.toMatch(/inactive|stopped|\n Log/u);
  configure({});
  await screen.until(downOn('FiberLB', 'node02', 'stopped'));
});

it('configuration changes are also applied or rejected when the console runs without a terminal', async () => {
  const { start, configure, clock } = simulate();
  const { stdout } = start();
  const untilPrinted = (text: RegExp) => clock.until(() => expect(stdout()).toMatch(text));
  await untilPrinted(HEALTHY);
  configure(MISSPELT_SETTINGS);
  await untilPrinted(/configuration {2}old configuration kept: \S+:\d+: adress: unknown key/u);
  configure({});
  await untilPrinted(/configuration {2}the error in the file is fixed/u);
  expect(stdout()).not.toContain('now in effect');
  configure({ banner: 'STAGING' });
  await untilPrinted(/configuration {2}the new configuration is now in effect/u);
});

it('the restart key on an unwatched unit in the units view adds it as a service and opens its confirmation', async () => {
  const nodes = [1, 2].map((number) => ({ name: `node0${number}`, services: ['chainfire'] }));
  const screen = await simulate({ config: { nodes } }).open([], SMALL_TERMINAL);
  await screen.press('3', '/', 'fiberlb node02', 'enter');
  await screen.until(/❯.*fiberlb/u);
  await screen.press('r');
  await screen.until(patternWith('su')`${restartTitle('fiberlb-2', 'node02')}.*fiberlb\.service`, 10_000);
});
