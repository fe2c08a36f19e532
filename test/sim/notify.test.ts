/** Tests that an operator who is not looking is notified: by the terminal, and by a command of their own. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HEALTHY, openSimulated } from './harness/simulated.ts';

const SMALL = { columns: 80, rows: 24 };

it('notifies once of a lost quorum, and once of its end', async () => {
  const command = ['sh', '-c', 'echo "$PLASMATOP_CLUSTER|$PLASMATOP_VERDICT|$PLASMATOP_SENTENCE" >>alerts'];
  const config = { notify: { terminal: true, command } };
  const { screen, clock, directory } = await openSimulated({ ...SMALL, config, scenario: 'quorum-loss' });
  const alerts = () => readFileSync(join(directory, 'alerts'), 'utf8').trim().split('\n');
  await screen.until(/lost its quorum.*F fix/su);
  expect(alerts()).toEqual([expect.stringMatching(/^demo\|down\|Chainfire has lost its quorum/u)]);
  expect(screen.output()).toContain('\u0007\u001b]9;demo: Chainfire has lost its quorum');
  await screen.press('F');
  await screen.until('Ctrl-Y yes');
  await screen.press('ctrl-y');
  await screen.until(HEALTHY);
  await clock.until(() => expect(alerts().at(-1)).toMatch(/^demo\|ok\|All 9 services/u));
  expect(alerts().filter((line) => line.includes('lost its quorum'))).toHaveLength(1);
});

it('shows why the command failed, and rings no bell that is turned off', async () => {
  const config = { notify: { terminal: false, command: ['sh', '-c', 'echo no pager >&2; exit 1'] } };
  const { screen, world } = await openSimulated({ ...SMALL, config });
  world.request('node02', 'stop', 'fiberlb.service');
  await screen.until('notify.command failed: no pager');
  expect(screen.output()).not.toContain('\u0007');
});
