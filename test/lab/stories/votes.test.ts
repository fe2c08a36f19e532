/** Tests who has a vote: a learner has none, and with two leaders the question before a restart warns. */
import { beforeEach, describe, expect, inject, it } from 'vitest';
import { selectInstance } from '../../e2e/select.ts';
import { asked, calm, desk, healthy, lab, nodes, onHost, plain, shown, statusSays } from '../hosts.ts';

describe.skipIf(inject('whyNoLab') !== '')('the quorum', () => {
  beforeEach(calm);

  it('does not count a learner, even after the learner has stopped', async () => {
    const at = desk();
    await Promise.all(nodes.map((node) => lab('fault', node, 'learner', 'chainfire', 'node03')));
    const chainfire = async () => (await at.status()).services.find(({ name }) => name === 'chainfire');
    const group = { members: ['node01', 'node02'], voteless: ['node03'], expected: 2, needed: 2 };
    await expect
      .poll(chainfire, { timeout: 60_000, interval: 500 })
      .toMatchObject({ verdict: 'ok', quorum: { ...group, votes: 2, standing: 'held' } });
    const session = await at.open();
    await session.until(healthy, 60_000);
    await onHost('node03', 'systemctl', 'stop', 'chainfire');
    await session.until(/Chainfire is down on node03|not restarted|services are down/, 60_000);
    expect(session.text()).not.toMatch(/Chainfire.*quorum/);
    // A new process never gets an answer from the learner, so it counts a possible third vote. Two of three are enough.
    await expect
      .poll(chainfire, { timeout: 60_000, interval: 500 })
      .toMatchObject({ quorum: { standing: 'held', expected: 3, votes: 2 } });
    await onHost('node02', 'systemctl', 'stop', 'chainfire');
    await session.until(/Chainfire has lost its quorum: 1 of 2 votes, 2 needed/, 60_000);
  });

  it('has two leaders after a network fault, and the question before a restart warns of it', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 60_000);
    await lab('fault', 'node01', 'stale', 'chainfire');
    await lab('apart', 'node01');
    await session.until(/Chainfire has two leaders: node01 and node02/, 60_000);
    // The nodes may have told of the cut by now.
    await session.until(
      /NEXT +1 (?:find the network fault|check firewall and routes) between node01 and node02/,
      30_000,
    );
    const before = await shown('node02', 'chainfire', 'InvocationID');
    await selectInstance(session, 'chainfire', 'node02');
    const dialog = plain(await asked(session, 'r', 'Restart chainfire on node02'));
    expect(dialog).toContain('Two sides lead this group: changes may be lost.');
    expect(dialog).toContain('find the network fault between node01 and node02 first');
    session.press('esc');
    await lab('heal', 'node01');
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
    expect(await shown('node02', 'chainfire', 'InvocationID')).toBe(before);
    expect(at.audit()).toEqual([]);
  });
});
