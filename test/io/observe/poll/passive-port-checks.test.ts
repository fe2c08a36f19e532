/**
 * Tests that a plain TCP check avoids connecting while the node's socket list shows the port as listening. Uses a
 * real port, and the real `ss` over ssh.
 */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { probeTargetOf } from '../../../../src/discovery/chosen-check.ts';
import { type Clock, systemClock } from '../../../../src/lib/clock.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { createKnownCertificates } from '../../../../src/observe/poll/known-certificates.ts';
import { withPassivePortChecks } from '../../../../src/observe/poll/passive-port-checks.ts';
import { createServers } from '../../../helpers/servers.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { finishCommand, type SshServerOptions, startSshServer } from '../../../helpers/ssh-server.ts';
import { createTestCa } from '../../../helpers/tls.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

/** Sets up a TCP check of a local port, and polls it five times. */
const pollFiveTimes = async (node: SshServerOptions = {}, intervalMs?: number, isSensitive = false) => {
  const servers = createServers();
  onTestFinished(() => servers.closeAll());
  const service = await servers.tcp((socket) => socket.resume());
  const ssh = await startSshServer(node);
  onTestFinished(ssh.close);
  const { connection } = openSshPool(ssh.configFile);
  await connection.run(['true'], { timeoutMs: 30_000 });
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: Math.random,
  });
  const runLineSpy = vi.spyOn(connection, 'runLine');
  let nowMs = 0;
  let connectCount = 0;
  const probe = withPassivePortChecks({
    probe: (...check) => {
      connectCount += 1;
      return prober.probe(...check);
    },
    connection: () => connection,
    intervalMs: 2000,
    clock: { ...systemClock, monotonic: () => nowMs },
    isSensitive: () => isSensitive,
  });
  const check = {
    id: 'port',
    kind: 'tcp',
    port: service.port,
    slow: '20s',
  } as const;
  const defaultTarget = probeTargetOf('slurmd', { node: 'node01', host: '127.0.0.1' }, check);
  const target = { ...defaultTarget, spec: { ...defaultTarget.spec, intervalMs } };
  const poll = (afterMs = 1200) => {
    nowMs += afterMs;
    return probe(target, new AbortController().signal);
  };
  for (let polls = 0; polls < 5; polls += 1) expect(await poll()).toMatchObject({ ok: true });
  return { service, poll, runLineSpy, connectCount: () => connectCount };
};

describe.skipIf(missingToolReason('ss') !== undefined)('a plain TCP check', () => {
  it('while ss lists a port as listening, a TCP check opens no further connection until the reconnect interval has passed', async () => {
    const { poll, connectCount } = await pollFiveTimes();
    expect(await poll()).toMatchObject({ response: { isListed: true } });
    expect(connectCount()).toBe(1);
    await poll(RENEW_MS);
    expect(connectCount()).toBe(2);
  });

  it('a TCP check does not connect again to a program that logs an error for it, but still notices a closed port', async () => {
    const { service, poll, connectCount } = await pollFiveTimes({}, undefined, true);
    expect(await poll(RENEW_MS)).toMatchObject({ response: { isListed: true } });
    expect(connectCount()).toBe(1);
    await service.close();
    expect(await poll()).toMatchObject({ failure: { kind: 'refused' } });
  });

  it('after the reconnect interval, a TCP check skips ss for one poll, and uses the ss listing again in the next poll', async () => {
    const { poll, runLineSpy } = await pollFiveTimes();
    runLineSpy.mockClear();
    await poll(RENEW_MS);
    expect(runLineSpy).not.toHaveBeenCalled();
    expect(await poll()).toMatchObject({ response: { isListed: true } });
  });

  it('a plain TCP check fails at the next poll when the port is closed', async () => {
    const { service, poll } = await pollFiveTimes();
    await service.close();
    expect(await poll()).toMatchObject({ failure: { kind: 'refused' } });
  });

  it('a plain TCP check connects at every poll if the node refuses to list its sockets', async () => {
    const { connectCount } = await pollFiveTimes({ exec: (_, channel) => finishCommand(channel, 126) });
    expect(connectCount()).toBe(5);
  });

  it('a TCP check with a custom interval connects at every poll', async () => {
    expect((await pollFiveTimes({}, 2000)).connectCount()).toBe(5);
  });
});

const knownCertificatesOn = (clock: Clock) =>
  createKnownCertificates({
    clock,
    openStore: () => ({ save: () => undefined }),
    serviceOf: () => undefined,
    unchangedMs: () => undefined,
  });

it.skipIf(missingToolReason('ss') !== undefined)(
  'an expired server that wants a client certificate fails each poll, but gets one handshake a minute',
  async () => {
    const servers = createServers();
    onTestFinished(() => servers.closeAll());
    const expired = await (await createTestCa()).issue({ notBefore: new Date(0), notAfter: new Date(1000) });
    const { port } = await servers.tls({ ...expired, requestCert: true }, (socket) => socket.resume());
    const ssh = await startSshServer({});
    onTestFinished(ssh.close);
    const { connection } = openSshPool(ssh.configFile);
    await connection.run(['true'], { timeoutMs: 30_000 });
    let nowMs = Date.now();
    const clock = { ...systemClock, now: () => nowMs };
    const prober = createProber({ tls: { insecure: false }, timeoutMs: 30_000, clock, random: Math.random });
    const handshake = vi.fn(prober.probe);
    const certificates = knownCertificatesOn(clock);
    const options = { probe: handshake, connection: () => connection, intervalMs: 2000, clock, certificates };
    const probe = withPassivePortChecks(options);
    const check = { id: 'tls', kind: 'tcp', port, tls: true, onlyDates: true } as const;
    const target = probeTargetOf('etcd', { node: 'node01', host: '127.0.0.1' }, check);
    for (let polls = 0; polls < 5; polls += 1, nowMs += 20_000)
      expect(await probe(target, new AbortController().signal)).toMatchObject({
        atMs: nowMs,
        failure: { kind: 'tls-expired' },
      });
    expect(handshake).toHaveBeenCalledTimes(2);
  },
);

it('a mail server gets no STARTTLS conversation at each poll, also if its node does not list its ports', async () => {
  const servers = createServers();
  onTestFinished(() => servers.closeAll());
  let conversations = 0;
  const { port } = await servers.tcp((socket) => {
    conversations += 1;
    socket.write('220 mail ESMTP\r\n');
    socket.on('data', (request) =>
      String(request).startsWith('QUIT') ? socket.end() : socket.write('250 mail\r\n'),
    );
  });
  let nowMs = Date.now();
  const clock = { ...systemClock, now: () => nowMs };
  const prober = createProber({ tls: { insecure: false }, timeoutMs: 30_000, clock, random: Math.random });
  const certificates = knownCertificatesOn(clock);
  const probe = withPassivePortChecks({
    probe: prober.probe,
    connection: () => undefined,
    intervalMs: 2000,
    clock,
    certificates,
  });
  const check = { id: 'tls', kind: 'tcp', port, tls: true, starttls: 'smtp', onlyDates: true } as const;
  const target = probeTargetOf('postfix', { node: 'node01', host: '127.0.0.1' }, check);
  for (let polls = 0; polls < 5; polls += 1, nowMs += 2000) await probe(target, new AbortController().signal);
  expect(conversations).toBe(1);
});
