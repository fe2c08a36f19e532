/** Tests actions that lose their connection or their console, and that a console leaves no process on the hosts. */
import { beforeEach, describe, expect, inject, it } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import type { ProcessSession } from '../../e2e/driver.ts';
import { childOf, isAlive } from '../../e2e/processes.ts';
import { askRestart, selectInstance } from '../../e2e/select.ts';
import { calm, desk, healthy, lab, nodes, onHost, shown, statusSays } from '../hosts.ts';
import { expectReport } from '../report.ts';

/** Matches only on the jobs page, because other pages have the same text in a line at the bottom. */
const onJobs = (words: RegExp): RegExp => new RegExp(`ACTION .*SENT +TOOK[\\s\\S]*(?:${words.source})`);

/** Sends a restart that is still running on the host when this returns, because the daemon does not become ready. */
const restartThatHangs = async (session: ProcessSession): Promise<void> => {
  await lab('fault', 'node02', 'hang', 'novanet');
  await askRestart(session, 'novanet', 'node02');
  await sayYes(session);
  const state = () => shown('node02', 'novanet', 'ActiveState');
  await expect.poll(state, { interval: 100 }).toBe('activating');
};

describe.skipIf(inject('whyNoLab') !== '')('an action', () => {
  beforeEach(calm);

  it('gets its outcome from the host when its lost ssh connection is back', { tags: 'gate' }, async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    await restartThatHangs(session);
    session.press('4');
    await session.until(onJobs(/restart novanet@node02/));
    const stagedMs = Date.now();
    await lab('cut', 'node02', 'drop');
    await session.until(onJobs(/connection lost/), 60_000);
    await lab('clear', 'node02', 'hang', 'novanet');
    await lab('heal', 'node02');
    const text = await session.until(onJobs(/recovered in|no sign that/), 90_000);
    expect(text).toContain('although the ssh connection was lost');
    await session.until(healthy, 60_000);
    const run = await shown('node02', 'novanet', 'InvocationID');
    await expect.poll(() => at.audit().length).toBe(2);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^node02: no answer to any check\./m,
      mended: /node02 \| without a reboot/,
      checkedEveryMs: 2000,
    });
    expect(at.audit()).toMatchObject([
      { phase: 'intent', verb: 'restart', target: 'novanet@node02' },
      { phase: 'outcome', outcome: 'succeeded', runs: { 'novanet.service': run } },
    ]);
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
  });

  it('gets its outcome from the next console when its own console was killed', async () => {
    const at = desk();
    const first = await at.openUnderShell();
    await first.until(healthy, 30_000);
    const before = await shown('node02', 'novanet', 'InvocationID');
    await restartThatHangs(first);
    const pid = await childOf(first.pid);
    process.kill(pid, 'SIGKILL');
    await expect.poll(() => isAlive(pid)).toBe(false);
    expect(at.audit()).toMatchObject([
      { phase: 'intent', target: 'novanet@node02', before: { 'novanet.service': before } },
    ]);

    const session = await at.open();
    session.press('4');
    await session.until(onJobs(/restart novanet@node02/), 30_000);
    await lab('clear', 'node02', 'hang', 'novanet');
    await session.until(onJobs(/found: restarted .* after the command, active since, healthy/), 60_000);
    const run = await shown('node02', 'novanet', 'InvocationID');
    expect(run).not.toBe(before);
    await expect.poll(() => at.audit().length).toBe(2);
    expect(at.audit()[1]).toMatchObject({
      phase: 'outcome',
      id: at.audit()[0]?.id,
      outcome: 'succeeded',
      resolved: true,
      runs: { 'novanet.service': run },
    });
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
  });
});

describe.skipIf(inject('whyNoLab') !== '')('a console', () => {
  beforeEach(calm);

  it('leaves no process on the hosts, neither log readers nor ssh sessions', { tags: 'gate' }, async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const readers = async (): Promise<number> =>
      (await onHost('node02', 'pgrep', '-u', 'ops', '-x', 'journalctl')).split('\n').filter(Boolean).length;
    const sessions = () => Promise.all(nodes.map((node) => onHost(node, 'pgrep', '-u', 'ops', '-a')));
    await expect.poll(readers).toBe(1);
    await selectInstance(session, 'fiberlb', 'node02');
    session.press('L');
    await session.until(/fiberlb: listening/, 20_000);
    await expect.poll(readers).toBe(2);
    session.press('esc');
    await expect.poll(readers).toBe(1);
    session.press('q');
    expect((await session.exited).code).toBe(0);
    await expect.poll(sessions).toEqual(nodes.map(() => ''));
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
    await expect.poll(sessions).toEqual(nodes.map(() => ''));
    expect(at.audit()).toEqual([]);
  });
});
