/** Tests what can fail between the console and a host: the network, sshd, the host key, sudo rights. */
import { beforeEach, describe, expect, inject, it } from 'vitest';
import { selectInstance } from '../../e2e/select.ts';
import { allActiveOn, calm, desk, healthy, lab, onHost, shown, statusSays } from '../hosts.ts';
import { expectReport } from '../report.ts';

describe.skipIf(inject('whyNoLab') !== '')('a host', () => {
  beforeEach(calm);

  it('is unreachable, not down, while its packets are lost, and healthy again afterwards', {
    tags: 'gate',
  }, async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const stagedMs = Date.now();
    await lab('cut', 'node03', 'drop');
    const text = await session.until(/node03 is unreachable/, 40_000);
    expect(text).not.toContain('lost its quorum');
    await allActiveOn('node03');
    expect(await statusSays(at, /node03 is unreachable/)).toMatchObject({
      verdict: 'degraded',
      counts: { down: 0, blocked: 0 },
    });
    await lab('heal', 'node03');
    await session.until(healthy, 60_000);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^node03: no answer to any check\./m,
      mended: /node03 \| without a reboot/,
      checkedEveryMs: 2000,
    });
    expect(await statusSays(at, healthy)).toMatchObject({ counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });

  it('is not unreachable when it refuses every connection, but its services are down', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    await lab('refuse', 'node03');
    // A new `status` cannot know that the host is not booting. A console that goes on polling knows it after a minute.
    const told = await statusSays(at, /node03 may be booting/);
    const text = await session.until(/services are down on node03: (stopped|refused)/, 100_000);
    expect(text).not.toMatch(/unreachable|lost its quorum/);
    expect(await shown('node03', 'ssh', 'ActiveState')).toBe('inactive');
    expect(told.nodes).toContainEqual(
      expect.objectContaining({
        name: 'node03',
        link: expect.objectContaining({ failure: expect.objectContaining({ kind: 'refused' }) }),
      }),
    );
    session.press('2', 'j', 'j');
    await session.until(/❯node03 .* ssh fails/, 30_000);
    await session.until(/Connection refused\s+the host is up but its sshd does not answer/, 30_000);
    await onHost('node03', 'systemctl', 'start', 'ssh', 'multi-user.target');
    await session.until(healthy, 60_000);
    expect(await statusSays(at, healthy)).toMatchObject({ counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });

  it('has no ssh connection after a reinstallation until its new host key is trusted', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const key = () => onHost('node03', 'cat', '/etc/ssh/ssh_host_ed25519_key.pub');
    const before = await key();
    await lab('rekey', 'node03');
    session.press('2', 'j', 'j');
    await session.until(
      /❯node03 .* ssh fails[\s\S]*key has changed|❯node03 .* ssh fails[\s\S]*host key/i,
      60_000,
    );
    await expect.poll(key).not.toBe(before);
    await allActiveOn('node03');
    expect(JSON.stringify(await at.status())).toContain('host-key-changed');
    await lab('trust');
    await session.until(/All 9[\s\S]*❯node03 .* ssh up/, 90_000);
    expect(JSON.stringify(await at.status())).not.toContain('host-key-changed');
    expect(at.audit()).toEqual([]);
  });

  it('is watched when sudo allows nothing, but a restart does not run', { tags: 'gate' }, async () => {
    const at = desk({ as: 'viewer' });
    const session = await at.open();
    await session.until(healthy, 30_000);
    const before = await shown('node02', 'fiberlb', 'InvocationID');
    session.press('2');
    await session.until(/no sudo/, 30_000);
    session.press('1');
    await selectInstance(session, 'fiberlb', 'node02');
    session.press('r');
    await session.until(/sudo/);
    session.press('ctrl-y');
    await session.until((text) => !text.includes('Go on?'));
    expect(at.audit()).toEqual([]);
    expect(await shown('node02', 'fiberlb', 'InvocationID')).toBe(before);
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok' });
  });
});
