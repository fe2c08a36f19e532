/** Tests how services that went down recover: by an action in the console, or by systemd. */

import { describe, expect, it } from 'vitest';
import { confirmByName } from '../../e2e/confirm.ts';
import { selectInstance } from '../../e2e/select.ts';
import { paletteKeys } from '../../helpers/keys.ts';
import { KILLED, LOST_QUORUM, pattern, restartTitle } from '../../helpers/screen-text.ts';
import {
  HEALTHY_HEADLINE,
  lab,
  onHost,
  operatorHost,
  pressAndConfirm,
  sh,
  unitProperty,
  untilAllActiveOn,
  waitForStatusHeadline,
} from '../hosts.ts';
import { expectReport } from '../report.ts';

describe('a service that went down', () => {
  it('a service that exited on SIGTERM recovers through a restart from the console', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost();
    const openedMs = Date.now();
    const session = await operator.openHealthy();
    // systemd does not restart a daemon that exits cleanly after a SIGTERM, nor stop the units that require it.
    await lab('kill', 'node02', 'chainfire', 'TERM');
    await session.until(/chainfire.*down/i);
    const displayedMs = Date.now();
    expect(await unitProperty('node02', 'chainfire', 'ActiveState')).toBe('inactive');
    expect((await waitForStatusHeadline(operator, /chainfire/i)).verdict).not.toBe('ok');

    await selectInstance(session, 'chainfire', 'node02');
    await session.press(...paletteKeys('restart'));
    await session.until(pattern`${restartTitle('chainfire', 'node02')}`);
    // Somebody sent the signal, so the stop is a decision, and undoing it needs the name.
    await session.until(/chainfire on node02 was stopped/);
    await confirmByName(session, 'chainfire');
    await session.until(/● restart chainfire@node02[\s\S]*recovered/);
    await session.until(HEALTHY_HEADLINE);
    await untilAllActiveOn('node02');
    await expectReport(operator, {
      openedMs,
      displayedMs,
      cause: /^chainfire on node02: stopped\./m,
      fixed: /Action: restart chainfire@node02,.*Resolved after a start: chainfire on node02:/s,
    });
    await expect.poll(operator.audit).toMatchObject([
      { phase: 'intent', verb: 'restart', target: 'chainfire@node02' },
      { phase: 'outcome', verb: 'restart', outcome: 'succeeded', exitCode: 0 },
    ]);
  });

  it('when systemd restarts a service after a SIGKILL, the console shows the kill and then counts one restart', async () => {
    const session = await operatorHost().openHealthy();
    await lab('kill', 'node02', 'chainfire', 'KILL');
    const text = await session.until(pattern`${KILLED}`);
    expect(text).not.toContain(LOST_QUORUM);
    await session.until(HEALTHY_HEADLINE);
    expect(await unitProperty('node02', 'chainfire', 'NRestarts')).toBe('1');
    await selectInstance(session, 'chainfire', 'node02');
    await session.press('enter');
    await session.until(/active \(running\) for .* · 1 restart/);
  });

  it('units that stayed stopped after a stop and start of their dependency recover through the "bring up" action', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await onHost('node02', 'systemctl', 'stop', 'chainfire');
    await onHost('node02', 'systemctl', 'start', 'chainfire');
    expect(await unitProperty('node02', 'iam', 'ActiveState')).toBe('inactive');
    expect(await onHost('node02', 'systemctl', '--failed', '--no-legend')).toBe('');
    expect(
      (
        await waitForStatusHeadline(
          operator,
          /5 units on node02 were not restarted after chainfire restarted/,
        )
      ).verdict,
    ).not.toBe('ok');
    await session.press('2', 'j');
    await session.until(/❯node02/);
    await session.until(/5 units on node02 were not restarted/);
    const dialog = await pressAndConfirm(session, paletteKeys('bring up'), 'Bring up node02');
    expect(dialog).toMatch(/Starts flaredb, iam and 3 boot steps/);
    await session.until(/brought back flaredb, iam and 3 steps in \d+ s/);
    await untilAllActiveOn('node02');
    await expect.poll(operator.audit).toMatchObject([
      { phase: 'intent', verb: 'bring-up', target: 'node02' },
      { phase: 'outcome', verb: 'bring-up', outcome: 'succeeded', exitCode: 0 },
    ]);
  });

  it('a service that has hit its start limit recovers through the start action, which runs reset-failed first', async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await lab('fault', 'node02', 'fail', 'fiberlb', 'no config');
    await lab('kill', 'node02', 'fiberlb');
    // The restarts by systemd alone would take half a minute to reach the limit.
    await sh('node02', 'for try in 1 2 3 4 5 6; do systemctl start fiberlb; done');
    const fiberlbState = () => unitProperty('node02', 'fiberlb', 'ActiveState');
    await expect.poll(fiberlbState).toBe('failed');
    expect((await waitForStatusHeadline(operator, /fiberlb/i)).verdict).not.toBe('ok');
    await lab('clear', 'node02', 'fail', 'fiberlb');
    await selectInstance(session, 'fiberlb', 'node02');
    await session.until(/✖ (failed|down)/);
    const dialog = await pressAndConfirm(
      session,
      [...paletteKeys('start'), 'tab'],
      'Start fiberlb on node02',
    );
    expect(dialog).toMatch(/reset-failed -- fiberlb\.service/);
    await session.until(/● start fiberlb@node02[\s\S]*up in <?\d+ s/);
    expect(await fiberlbState()).toBe('active');
    await expect.poll(operator.audit).toMatchObject([
      { phase: 'intent', verb: 'start', target: 'fiberlb@node02' },
      { phase: 'outcome', verb: 'start', outcome: 'succeeded', exitCode: 0 },
    ]);
  });
});
