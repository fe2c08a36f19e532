/** Tests the quorum: it is lost with two hosts or two stopped members, and kept when all three restart in turn. */
import { setTimeout as delay } from 'node:timers/promises';
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import { selectInstance } from '../../e2e/select.ts';
import {
  allActiveOn,
  asked,
  calm,
  type Desk,
  desk,
  healthy,
  lab,
  nodes,
  onHost,
  plain,
  shown,
  statusSays,
} from '../hosts.ts';
import { expectReport } from '../report.ts';
import { sampled, votesOver } from '../samples.ts';

describe.skipIf(inject('whyNoLab') !== '')('the quorum', () => {
  beforeEach(calm);

  it('is lost when two hosts lose power, and regained when they are on again', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const stagedMs = Date.now();
    await lab('yank', 'node02');
    await lab('yank', 'node03');
    await session.until(/lost its quorum: 1 of 3 votes, 2 needed/, 40_000);
    // systemd sees no fault on the remaining host.
    expect(await onHost('node01', 'systemctl', 'is-system-running')).toBe('running');
    expect(await shown('node01', 'chainfire', 'SubState')).toBe('running');
    expect((await statusSays(at, /quorum/)).verdict).toBe('down');

    await lab('on', 'node02');
    await session.until((text) => !/lost its quorum/.test(text), 60_000);
    await lab('on', 'node03');
    await session.until(healthy, 90_000);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^node02, node03: no answer to any check\./m,
      mended: /node02, node03 \| booted/,
      checkedEveryMs: 2000,
    });
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });

  it('is lost when chainfire stops on two hosts, and regained by actions in the console', {
    tags: 'gate',
  }, async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const stagedMs = Date.now();
    await onHost('node03', 'systemctl', 'stop', 'chainfire');
    await session.until((text) => !healthy.test(text), 30_000);
    await selectInstance(session, 'chainfire', 'node02');
    // Stopping a second member breaks the quorum, so the question needs the typed name, not one key or a wrong name.
    const dialog = plain(await asked(session, 'x', 'Stop chainfire on node02'));
    expect(dialog).toContain('This breaks the quorum.');
    session.press('y', 'enter');
    await session.until(/to go on: y/);
    expect(await shown('node02', 'chainfire', 'ActiveState')).toBe('active');
    expect(at.audit()).toEqual([]);
    session.press('backspace', ...'chainfire');
    await session.until(/to go on: chainfire/);
    await sayYes(session);
    await session.until(/lost its quorum/, 30_000);
    const states = () => Promise.all(nodes.map((node) => shown(node, 'chainfire', 'ActiveState')));
    expect(await states()).toEqual(['active', 'inactive', 'inactive']);
    expect((await statusSays(at, /lost its quorum/)).verdict).toBe('down');

    // A member that is down has no vote to lose, so a yes is enough.
    await asked(session, 'r', 'Restart chainfire on node02');
    await session.until(/Go on\?/);
    await sayYes(session);
    // FlareDB was stopped together with Chainfire, and needs a bring-up.
    await session.until(/chainfire +◐ degraded 2\/3 leader node01/, 40_000);
    expect(await states()).toEqual(['active', 'active', 'inactive']);
    const told = async () => (await at.status()).services;
    await expect.poll(told, { timeout: 60_000, interval: 500 }).toContainEqual(
      expect.objectContaining({
        name: 'chainfire',
        quorum: expect.objectContaining({ standing: 'held', votes: 2 }),
      }),
    );
    await session.until(/● restart chainfire@node02[\s\S]*recovered/, 40_000);
    const unfiltered = (): string => {
      if (session.text().includes('filter chainfire')) session.press('esc');
      return session.text();
    };
    await expect.poll(unfiltered, { interval: 500 }).not.toContain('filter chainfire');
    session.press('2', 'G');
    await session.until(/❯node03/);
    await asked(session, 'u', 'Bring up node03');
    await sayYes(session);
    await session.until(/brought back chainfire/, 60_000);
    session.press('k');
    await session.until(/❯node02/);
    await asked(session, 'u', 'Bring up node02');
    await sayYes(session);
    await session.until(healthy, 60_000);
    for (const node of nodes) await allActiveOn(node);
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27 } });
    await expect.poll(() => at.audit().length).toBe(8);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^chainfire on node02, node03: stopped\.[\s\S]*An action stopped chainfire@node02.*: stop/m,
      mended: /chainfire@node02 \| restart chainfire@node02,[\s\S]*chainfire@node03 \| bring up node03,/,
    });
    // The console shows how it began, and then the present again.
    session.press('b');
    // systemd first stops what requires Chainfire. On a busy machine the console sees that as a step of its own.
    await session.until(/PAST[\s\S]*(?:Chainfire|FlareDB|IAM) is down on node03/, 30_000);
    session.press('0');
    await session.until((text) => healthy.test(text) && !text.includes('PAST'), 30_000);
    expect(at.audit().filter(({ phase }) => phase === 'outcome')).toMatchObject([
      { verb: 'stop', target: 'chainfire@node02', outcome: 'succeeded' },
      { verb: 'restart', target: 'chainfire@node02', outcome: 'succeeded' },
      { verb: 'bring-up', target: 'node03', outcome: 'succeeded' },
      { verb: 'bring-up', target: 'node02', outcome: 'succeeded' },
    ]);
  });

  it('is kept during a rolling restart of chainfire, with three consoles open', async () => {
    // Polls often, and waits long enough for a busy machine: no step begins without fresh data of every member.
    const at = desk({ poll: '{ interval: 1s, timeout: 900ms }' });
    const [session, ...others] = await Promise.all([at.open(), at.open(80, 24), at.open(120, 40)]);
    const consoles = [session, ...others];
    await Promise.all(consoles.map((one) => one.until(healthy, 60_000)));
    const runs = () => Promise.all(nodes.map((node) => shown(node, 'chainfire', 'InvocationID')));
    const before = await runs();
    const samples = nodes.map((node) => sampled(node, 'chainfire'));
    session.press('g');
    await session.until(/❯.*chainfire/);
    await asked(session, 'r', 'Restart chainfire on 3 nodes');
    await sayYes(session);
    await session.until(/restart chainfire on 3 nodes +0 of 3/);
    session.press('4');
    let isOver = false;
    onTestFinished(() => {
      isOver = true;
    });
    const lost: string[] = [];
    const watched = consoles.map((one) =>
      one.until((text) => {
        if (/lost its quorum/.test(text)) lost.push(text);
        return isOver;
      }, 150_000),
    );
    // Meanwhile, `status` runs again and again.
    const asks = (async () => {
      while (!isOver) {
        if (/quorum/.test((await at.status()).headline.sentence)) lost.push('status');
        // Each `status` is a whole program, so the pause leaves time to the hosts.
        await delay(500);
      }
    })();
    await session.until(/3 of 3 done in/, 130_000);
    await Promise.all(consoles.map((one) => one.until(healthy, 60_000)));
    isOver = true;
    await Promise.all([asks, ...watched]);
    expect(lost).toEqual([]);
    for (const [index, run] of (await runs()).entries()) expect(run).not.toBe(before[index]);
    // In each sample, at least two of the three members know a leader, and at least two are active for systemd.
    const votes = votesOver(samples);
    expect(votes.length).toBeGreaterThan(20);
    expect(Math.min(...votes.map(({ led }) => led))).toBeGreaterThanOrEqual(2);
    expect(Math.min(...votes.map(({ active }) => active))).toBe(2);

    await expect.poll(() => at.audit().at(-1)?.phase).toBe('rollout-end');
    expect(at.audit().map(({ phase }) => phase)).toEqual([
      'rollout-begin',
      ...Array.from({ length: 3 }, () => ['intent', 'outcome']).flat(),
      'rollout-end',
    ]);
    expect(at.audit().at(-2)).toMatchObject({ target: 'chainfire@node01', outcome: 'succeeded' });
    // The other consoles show the restart, too.
    for (const other of others) {
      other.press('4');
      await other.until(/restart chainfire/, 20_000);
    }
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
  }, 240_000);

  it('is kept when two operators each restart a member at the same time', {
    tags: 'gate',
    timeout: 240_000,
  }, async () => {
    // Each operator has a separate audit file, as on two hosts: only the nodes know of both actions.
    const poll = '{ interval: 3s, timeout: 2900ms }';
    const [one, other] = [desk({ poll }), desk({ poll })];
    // A console that was killed in an earlier story has left its own.
    const notes = () => Promise.all(nodes.map((node) => onHost(node, 'ls', '/dev/shm')));
    const before = await notes();
    await statusSays(one, healthy);
    const samples = nodes.map((node) => sampled(node, 'chainfire'));
    const restart = (at: Desk, node: string) => at.run('restart', `chainfire@${node}`, '--yes');
    let told = '';
    // On a busy machine, a restart may be refused because data is missing. Then both are tried again.
    while (!/ has been restarting chainfire@node0[12] for \d+ s/.test(told)) {
      const ends = await Promise.all([restart(one, 'node01'), restart(other, 'node02')]);
      const refused = ends.filter(({ exitCode }) => exitCode !== 0);
      expect(refused.length).toBeGreaterThan(0);
      if (refused.length === 1) told = refused[0]?.stdout.trim().split('\n').at(-1) ?? '';
    }
    const votes = votesOver(samples);
    expect(votes.length).toBeGreaterThan(20);
    expect(Math.min(...votes.map(({ active }) => active))).toBe(2);
    // The ended actions have left no files on the nodes.
    expect(await notes()).toEqual(before);
  });
});
