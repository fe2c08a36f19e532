/** Tests the console on an overloaded host, where it runs only a tenth of the time. */
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import { selectInstance } from '../../e2e/select.ts';
import { starve } from '../../helpers/starve.ts';
import { asked, calm, desk, healthy, onHost, shown, statusSays } from '../hosts.ts';
import { expectReport } from '../report.ts';

describe.skipIf(inject('whyNoLab') !== '')('a console on a jump host that is too busy', () => {
  beforeEach(calm);

  it('reports a healthy cluster as healthy, and names a service that stops', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const feed = starve(session.pid);
    onTestFinished(feed);
    const busy = /This host is too busy: each node is checked every \d+ s/;
    await session.until((text) => busy.test(text) && healthy.test(text), 60_000);
    const stagedMs = Date.now();
    await onHost('node02', 'systemctl', 'stop', 'novanet');
    await session.until(/NovaNET is down on node02: stopped/, 60_000);

    feed();
    // A console that continues after SIGSTOP drops what was just typed: the shell may have had the terminal meanwhile.
    await session.until((text) => !text.includes('too busy'), 60_000);
    const nodesView = (): string => {
      session.press('2');
      return session.text();
    };
    await expect.poll(nodesView, { timeout: 30_000, interval: 1000 }).toMatch(/❯node01 .*ssh/);
    session.press('1');
    await session.until(/▸ novanet/);
    await selectInstance(session, 'novanet', 'node02');
    await asked(session, 's', 'Start novanet on node02');
    await sayYes(session);
    await session.until(/start novanet@node02[\s\S]*up in <?\d+ [sm]/, 120_000);
    expect(await shown('node02', 'novanet', 'ActiveState')).toBe('active');
    await session.until((text) => healthy.test(text) && !text.includes('too busy'), 60_000);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^novanet on node02: stopped\./m,
      mended: /novanet on node02 \| start novanet@node02,/,
    });
    expect(await statusSays(at, healthy)).toMatchObject({ counts: { ok: 27 } });
    expect(at.audit()).toMatchObject([
      { phase: 'intent', verb: 'start', target: 'novanet@node02' },
      { phase: 'outcome', verb: 'start', outcome: 'succeeded', exitCode: 0 },
    ]);
  });
});
