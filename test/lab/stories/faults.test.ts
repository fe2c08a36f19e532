/** Tests services that run with a fault: DNS queries without an answer, an expired certificate, a slow link. */
import { beforeEach, describe, expect, inject, it, onTestFinished } from 'vitest';
import { allActiveOn, calm, desk, healthy, lab, onHost, shown, statusSays } from '../hosts.ts';
import { expectReport } from '../report.ts';

describe.skipIf(inject('whyNoLab') !== '')('a service', () => {
  beforeEach(calm);

  it('is degraded when its DNS check fails and its HTTPS check succeeds', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    const stagedMs = Date.now();
    await lab('fault', 'node02', 'deaf', 'flashdns');
    await session.until(/FlashDNS/, 30_000);
    const text = await session.until(/1 of 2 checks/, 30_000);
    expect(text).not.toMatch(/FlashDNS is down/);
    const told = await statusSays(at, /FlashDNS/);
    expect(told).toMatchObject({ verdict: 'degraded', counts: { degraded: 1, down: 0, ok: 26 } });
    expect(told.instances).toContainEqual(
      expect.objectContaining({
        id: 'flashdns@node02',
        verdict: 'degraded',
        reason: expect.stringMatching(/1 of 2 checks: dns.* timeout/),
      }),
    );
    // systemd sees no fault.
    expect(await shown('node02', 'flashdns', 'SubState')).toBe('running');
    await lab('clear', 'node02', 'deaf', 'flashdns');
    await session.until(healthy, 30_000);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^flashdns on node02: 1 of 2 checks: dns timeout\./m,
      mended: /flashdns on node02 \| without a restart/,
      checkedEveryMs: 2000,
    });
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });

  it('fails for want of disk space, which is named before its exit code, and comes first in the next steps', {
    tags: 'gate',
  }, async () => {
    const folder = '/var/lib/plasmavmc';
    onTestFinished(async () => {
      await onHost('node02', 'umount', folder);
    });
    await onHost(
      'node02',
      'sh',
      '-c',
      `mkdir -p ${folder}; mount -t tmpfs -o size=1m tmpfs ${folder}; cat /dev/zero >${folder}/fill`,
    );
    const at = desk();
    const session = await at.open();
    // Its checks still pass.
    await session.until(
      /PlasmaVMC is degraded[\s\S]*plasmavmc on node02 · \/var\/lib\/plasmavmc is full/,
      40_000,
    );
    await lab('fault', 'node02', 'fail', 'plasmavmc');
    await onHost('node02', 'systemctl', 'restart', '--no-block', 'plasmavmc');
    await session.until(/PlasmaVMC is down on node02: \/var\/lib\/plasmavmc is full/, 40_000);
    await session.until(/NEXT +1 free space on \/var\/lib\/plasmavmc: plasmavmc@node02/);
    const told = await statusSays(at, /PlasmaVMC is down on node02: \/var\/lib\/plasmavmc is full/);
    expect(told.nodes).toContainEqual(
      expect.objectContaining({
        name: 'node02',
        hostFaults: [{ kind: 'full', mount: folder, services: ['plasmavmc'] }],
      }),
    );
    await lab('clear', 'node02', 'fail', 'plasmavmc');
    await onHost('node02', 'rm', `${folder}/fill`);
    await session.until(healthy, 60_000);
  });

  it('is degraded while it takes long to stop, although it still answers', async () => {
    const folder = '/run/systemd/system/fiberlb.service.d';
    onTestFinished(async () => {
      await onHost('node02', 'sh', '-c', `rm -rf ${folder}; systemctl daemon-reload`);
    });
    await onHost(
      'node02',
      'sh',
      '-c',
      `mkdir -p ${folder}; printf '[Service]\\nExecStop=/bin/sleep 40\\nTimeoutStopSec=60\\n' >${folder}/slow.conf; systemctl daemon-reload`,
    );
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    await onHost('node02', 'systemctl', 'stop', '--no-block', 'fiberlb');
    await session.until(/FiberLB is degraded on node02: stopping/, 40_000);
    expect(await shown('node02', 'fiberlb', 'ActiveState')).toBe('deactivating');
  });

  it('shows its expired certificate as the reason until the certificate is renewed', async () => {
    const at = desk();
    const session = await at.open();
    await session.until(healthy, 30_000);
    await lab('fault', 'node02', 'expired', 'fiberlb');
    await onHost('node02', 'systemctl', 'restart', 'fiberlb');
    await session.until(/certificate expired/, 30_000);
    expect(await shown('node02', 'fiberlb', 'SubState')).toBe('running');
    const told = await statusSays(at, /FiberLB|certificate/i);
    expect(told.instances).toContainEqual(
      expect.objectContaining({ id: 'fiberlb@node02', reason: 'certificate expired' }),
    );
    await session.until(/NEXT +1 renew the certificate of fiberlb on node02/);
    // The daemon reads its certificate only at its start, so this command also restarts it.
    await lab('clear', 'node02', 'expired', 'fiberlb');
    await session.until(healthy, 30_000);
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });

  it('is slow behind a slow link, not down', async () => {
    // The timeout leaves time for a new connection, which takes three round trips.
    const at = desk({ poll: '{ interval: 4s, timeout: 3900ms }' });
    const session = await at.open();
    await session.until(healthy, 30_000);
    const stagedMs = Date.now();
    await lab('slow', 'node03', '390');
    const connect =
      'begun=$(date +%s%N); : </dev/tcp/10.77.0.13/22; echo $((($(date +%s%N) - begun) / 1000000))';
    expect(Number(await lab('jump', 'bash', '-c', connect))).toBeGreaterThanOrEqual(780);
    const seen: string[] = [];
    await session.until((text) => {
      seen.push(text);
      return /The link to node03 is slow[\s\S]*chainfire +◐ degraded slow/.test(text);
    }, 60_000);
    expect(seen.filter((text) => /lost its quorum|✖/.test(text))).toEqual([]);
    // The screen still reacts to keys.
    session.press('2', 'j', 'j');
    const page = await session.until(/❯node03[\s\S]* Node node03/);
    expect(page).toMatch(/❯node03 ◐ degraded ssh up/);
    session.press('enter', 'G');
    await session.until(/slow (\d{3} ms|1\.\d s)/);
    session.press('1');
    await session.until(/▸ chainfire/);
    const told = await at.status();
    expect(told.counts).toMatchObject({ down: 0, blocked: 0 });
    await allActiveOn('node03');
    await lab('heal', 'node03');
    await session.until(healthy, 60_000);
    await expectReport(at, {
      atMs: stagedMs,
      cause: /^node03: slow link, /m,
      mended: / node03 \| without a reboot/,
      checkedEveryMs: 4000,
    });
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27 } });
    expect(at.audit()).toEqual([]);
  });
});
