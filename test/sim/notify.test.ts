/**
 * Tests notifications by the terminal (bell and OSC 9) and by the configured `notify.command`. The whole program runs
 * against the simulated demo cluster in virtual time.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { downSentence, healthySentence, LOST_QUORUM, lostQuorum, pattern } from '../helpers/screen-text.ts';
import { openSimulated } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };
const APPEND_ALERT_SCRIPT = 'echo "$PLASMATOP_CLUSTER|$PLASMATOP_VERDICT|$PLASMATOP_SUMMARY" >>alerts';

const alertsIn = (directory: string) => readFileSync(join(directory, 'alerts'), 'utf8').trim().split('\n');

it('sends one notification for a lost quorum, to the terminal and to notify.command', async () => {
  const config = { notify: { terminal: true, command: ['sh', '-c', APPEND_ALERT_SCRIPT] } };
  const { screen, clock, directory } = await openSimulated({
    ...SMALL_TERMINAL,
    config,
    scenario: 'quorum-loss',
  });
  await screen.until(LOST_QUORUM);
  await clock.advance(10_000);
  expect(alertsIn(directory)).toEqual([
    expect.stringMatching(pattern`^demo\|down\|${lostQuorum('Chainfire')}`),
  ]);
  expect(screen.output()).toContain(`\u0007\u001b]9;demo: ${lostQuorum('Chainfire')}`);
});

it('with notify.terminal off, alerts go only to notify.command, whose failure is shown on the screen', async () => {
  const config = {
    notify: { terminal: false, command: ['sh', '-c', `${APPEND_ALERT_SCRIPT}; echo no pager >&2; exit 1`] },
  };
  const { screen, world, clock, directory } = await openSimulated({ ...SMALL_TERMINAL, config });
  world.request('node02', 'stop', 'fiberlb.service');
  await screen.until('notify.command failed: no pager');
  world.request('node02', 'start', 'fiberlb.service');
  await clock.until(() =>
    expect(alertsIn(directory)).toEqual([
      `demo|degraded|${downSentence('FiberLB', 'node02', 'stopped')}`,
      `demo|ok|${healthySentence(9, 3)}`,
    ]),
  );
  expect(screen.output()).not.toContain('\u0007');
});
