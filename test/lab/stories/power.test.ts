/** Tests hosts that lose power or reboot: the console reconnects by itself. */
import { describe, expect, it } from 'vitest';
import { untilKeysAccepted } from '../../e2e/confirm.ts';
import { selectInstance } from '../../e2e/select.ts';
import { LOST_QUORUM, pattern, voteCount } from '../../helpers/screen-text.ts';
import {
  HEALTHY_HEADLINE,
  holdStart,
  lab,
  operatorHost,
  unitProperty,
  untilConnected,
  waitForStatusHeadline,
} from '../hosts.ts';
import { expectReport } from '../report.ts';

describe('a host', () => {
  it('when two of three hosts lose power, the quorum is reported as lost, and the cluster is healthy after both return', async () => {
    const operator = operatorHost();
    const openedMs = Date.now();
    const session = await operator.openHealthy();
    const onTwoHosts = (command: string) => Promise.all([lab(command, 'node02'), lab(command, 'node03')]);
    await onTwoHosts('yank');
    await session.until(pattern`${LOST_QUORUM}: ${voteCount(1, 3, 2)}`);
    const displayedMs = Date.now();
    expect((await waitForStatusHeadline(operator, /quorum/)).verdict).toBe('down');
    await onTwoHosts('on');
    await session.until(HEALTHY_HEADLINE);
    await expectReport(operator, {
      openedMs,
      displayedMs,
      cause: /^node02, node03: no answer to any check\./m,
      fixed: /Resolved after a reboot: node02, node03:/,
    });
  });

  it('a rebooting host is displayed as booting, and then as healthy with the new process id of its service', async () => {
    const session = await operatorHost().openHealthy();
    const release = await holdStart('node02', 'chainfire');
    await lab('reboot', 'node02');
    await expect.poll(() => unitProperty('node02', 'chainfire', 'SubState')).toBe('start-pre');
    await session.until(/◌ Booting node02: /);
    await release();
    await session.until(HEALTHY_HEADLINE);
    await untilKeysAccepted(session);
    await untilConnected(session);
    await selectInstance(session, 'chainfire', 'node02');
    await session.press('enter');
    const pid = await unitProperty('node02', 'chainfire', 'MainPID');
    await session.until(new RegExp(`active \\(running\\) for .* · 0 restarts · pid ${pid}\\b`));
  });
});
