/** Tests that a console opened after an incident reconstructs it from the journals of the lab hosts. */

import { describe, expect, it } from 'vitest';
import { KILLED, pattern } from '../../helpers/screen-text.ts';
import { lab, operatorHost, sh, unitProperty, untilAllActiveOn } from '../hosts.ts';
import { secondsAfter } from '../report.ts';

/** When systemd on the host last wrote this about the unit, ms; NaN if it has not. */
const loggedMs = async (message: string): Promise<number> => {
  const lines = await sh('node02', 'journalctl _PID=1 UNIT=fiberlb.service -o short-unix --reverse');
  return 1000 * Number.parseFloat(lines.split('\n').find((line) => line.includes(message)) ?? '');
};

describe('a console opened after an incident', () => {
  it("a console opened after an incident lists the times of a unit's earlier failure and restart from the journal", async () => {
    await lab('kill', 'node02', 'fiberlb');
    await expect.poll(() => unitProperty('node02', 'fiberlb', 'NRestarts')).toBe('1');
    await untilAllActiveOn('node02');
    const failedMs = await loggedMs('Main process exited');
    const startedMs = await loggedMs('Started ');
    const openedMs = Date.now();
    const session = await operatorHost().openHealthy();
    await session.press('4');
    const text = await session.until(pattern`fiberlb@node02 .*journal: failed, ${KILLED}`);
    const timeOf = (event: string): string =>
      new RegExp(`(\\d\\d:\\d\\d:\\d\\d).*fiberlb@node02 .*journal: ${event}`).exec(text)?.[1] ?? '';
    // systemd waits five seconds before it starts the unit again.
    expect(secondsAfter(startedMs, timeOf('failed'))).toBeLessThan(0);
    expect(secondsAfter(failedMs, timeOf('started'))).toBeGreaterThan(0);
    expect(secondsAfter(openedMs, timeOf('started'))).toBeLessThanOrEqual(0);
  });
});
