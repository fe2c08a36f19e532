/** Tests a whole demo as a real cluster: its configuration, HTTPS, DNS and ssh, and that it leaves nothing behind. */

import { existsSync, statSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import { expectedTargets } from '../../../src/model/topology/graph.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { seededRandom, topology } from '../../unit/demo/worlds.ts';
import { acceptsConnections, configOf, httpsGet, portOf, proberOf, runSsh, startTestDemo } from './demos.ts';

describe('a steady demo', () => {
  test('a steady demo passes every check in the configuration that the demo wrote', async () => {
    const demo = await startTestDemo();
    const config = configOf(demo);
    expect(config.cluster).toBe('demo');
    expect(config.ssh.configFile).toBe(demo.sshConfigFile);
    expect(config.audit.file.startsWith(demo.directory)).toBe(true);
    const prober = proberOf(demo);
    const targets = expectedTargets(topology, config.inventory);
    const results = await Promise.all(
      targets.map(async (target) => ({
        id: target.id,
        result: await prober.probe(target, new AbortController().signal),
      })),
    );
    expect(results).toHaveLength(30);
    expect(results.filter(({ result }) => !result.ok)).toEqual([]);
  });

  test('the directory of a demo has mode 0700, and its files have mode 0600', async () => {
    const demo = await startTestDemo();
    expect(statSync(demo.directory).mode & 0o777).toBe(0o700);
    for (const name of await readdir(demo.directory))
      expect(statSync(join(demo.directory, name)).mode & 0o777).toBe(0o600);
  });

  test('a steady demo answers 404 for an unknown path and NXDOMAIN for an unknown DNS name', async () => {
    const demo = await startTestDemo();
    expect(await httpsGet(demo, 'node01', 2379, '/nosuch')).toMatchObject({ status: 404 });
    const config = configOf(demo);
    const prober = proberOf(demo);
    const target = expectedTargets(topology, config.inventory).find(({ spec }) => spec.kind === 'dns');
    if (target?.spec.kind !== 'dns') throw new Error('no dns check');
    const result = await prober.probe(
      { ...target, spec: { ...target.spec, query: 'nosuch.local' } },
      new AbortController().signal,
    );
    expect(result).toMatchObject({ ok: false, response: { kind: 'dns', rcode: 'NXDOMAIN' } });
  });

  test('the configuration of a seven-node demo lists nine services for the first five nodes and six for the others', async () => {
    const demo = await startTestDemo({ nodes: 7 });
    const config = configOf(demo);
    expect(config.inventory.nodes.map((node) => node.services.length)).toEqual([9, 9, 9, 9, 9, 6, 6]);
    expect((await httpsGet(demo, 'node07', 10_250, '/healthz')).body).toBe('ok');
  });
});

describe('a unit that goes down', () => {
  test('a stopped demo unit refuses connections, and listens on the same ports after its next start', async () => {
    const demo = await startTestDemo();
    const config = configOf(demo);
    const prober = proberOf(demo);
    const targets = expectedTargets(topology, config.inventory).filter(
      ({ service, node }) => service === 'flashdns' && node === 'node02',
    );
    const probeAll = () =>
      Promise.all(targets.map((target) => prober.probe(target, new AbortController().signal)));
    expect((await probeAll()).map(({ ok }) => ok)).toEqual([true, true]);

    expect(await runSsh(demo, ['node02', 'sudo -n systemctl stop --no-block flashdns'])).toMatchObject({
      code: 0,
    });
    await waitFor(async () => {
      const kinds = (await probeAll()).map((result) => (result.ok ? 'ok' : result.failure.kind));
      expect(kinds).toEqual(['refused', 'refused']);
    });
    await expect(httpsGet(demo, 'node02', 853, '/health')).rejects.toMatchObject({ code: 'ECONNREFUSED' });

    await runSsh(demo, ['node02', 'sudo -n systemctl start --no-block flashdns']);
    demo.advanceTo(demo.world.nowMs + 10_000);
    await waitFor(async () => expect((await probeAll()).map(({ ok }) => ok)).toEqual([true, true]));
  });

  test('after a quorum loss, the surviving demo member answers 503 with the error "no leader"', async () => {
    const demo = await startTestDemo({ scenario: 'quorum-loss' });
    demo.advanceTo(10_000);
    const reply = await httpsGet(demo, 'node01', 2379, '/health');
    expect(reply.status).toBe(503);
    expect(JSON.parse(reply.body)).toMatchObject({
      status: 'degraded',
      raft: 'candidate',
      error: 'no leader',
    });
  });
});

test('node-loss: the node accepts connections but stays silent, also on open connections', async () => {
  const demo = await startTestDemo({ scenario: 'node-loss' });
  const config = configOf(demo);
  const prober = proberOf(demo, 300);
  const target = expectedTargets(topology, config.inventory).find(
    ({ id }) => id === 'chainfire@node02#health',
  );
  if (target === undefined) throw new Error('no target');
  await waitFor(async () => {
    expect(await prober.probe(target, new AbortController().signal)).toMatchObject({ ok: true });
  });
  demo.advanceTo(10_000);
  expect(await prober.probe(target, new AbortController().signal)).toMatchObject({
    ok: false,
    failure: { kind: 'timeout' },
  });
  expect(await acceptsConnections(target.port)).toBe(true);
  await expect(httpsGet(demo, 'node02', 9090, '/health', 300)).rejects.toThrow('silent');
  const sshResult = await runSsh(demo, ['-o', 'ConnectTimeout=1', 'node02', 'true']);
  expect(sshResult.code).toBe(255);
  expect((await httpsGet(demo, 'node01', 2379, '/health')).status).toBe(200);
});

test('the first-boot scenario opens the ports of its nodes gradually as they boot', async () => {
  const demo = await startTestDemo({ scenario: 'first-boot' });
  await expect(httpsGet(demo, 'node01', 2379, '/health')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  expect((await runSsh(demo, ['node01', 'true'])).err).toContain('Connection refused');
  demo.advanceTo(14_000);
  await waitFor(async () => expect((await httpsGet(demo, 'node01', 2379, '/health')).status).toBe(200));
  await expect(httpsGet(demo, 'node03', 2379, '/health')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  demo.advanceTo(70_000);
  await waitFor(async () => expect((await httpsGet(demo, 'node03', 10_250, '/healthz')).body).toBe('ok'));
});

test('the slow scenario delays HTTP responses', async () => {
  const demo = await startTestDemo({ scenario: 'slow' });
  demo.advanceTo(5000);
  const endpoint = demo.world.endpoint('node02', 'flaredb');
  expect(endpoint.kind === 'open' && endpoint.delayMs).toBeGreaterThan(0);
  expect((await httpsGet(demo, 'node02', 2479, '/health')).status).toBe(200);
  await expect(httpsGet(demo, 'node02', 2479, '/health', 200)).rejects.toThrow('silent');
});

test('the cert-expiry scenario serves one expired certificate, and one that expires in five days', async () => {
  const demo = await startTestDemo({ scenario: 'cert-expiry' });
  await expect(httpsGet(demo, 'node02', 2379, '/health')).rejects.toMatchObject({ code: 'CERT_HAS_EXPIRED' });
  expect((await httpsGet(demo, 'node01', 2379, '/health')).status).toBe(200);
  const config = configOf(demo);
  const prober = proberOf(demo);
  const target = expectedTargets(topology, config.inventory).find(
    ({ id }) => id === 'chainfire@node03#health',
  );
  if (target === undefined) throw new Error('no target');
  const result = await prober.probe(target, new AbortController().signal);
  const days = ((result.certificate?.notAfterMs ?? 0) - Date.now()) / 86_400_000;
  expect(days).toBeGreaterThan(4);
  expect(days).toBeLessThan(6);
  expect(result.certificate?.names).toEqual(expect.arrayContaining(['node03', 'localhost', '127.0.0.1']));
});

test('simulated time follows the clock at the configured speed', async () => {
  let monotonicMs = 0;
  const clock = {
    ...systemClock,
    now: () => Date.now(),
    monotonic: () => monotonicMs,
    activeMs: () => monotonicMs,
  };
  const demo = await startTestDemo({ scenario: 'quorum-loss', speed: 10, clock });
  expect((await httpsGet(demo, 'node02', 2379, '/health')).status).toBe(200);
  monotonicMs = 500;
  await waitFor(async () => {
    await expect(httpsGet(demo, 'node02', 2379, '/health')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
  });
  expect(demo.world.nowMs).toBe(5000);
});

describe('stopping a demo', () => {
  test('stopping a demo leaves no open port, connection or file, even while commands run', async () => {
    const demo = await startTestDemo({ scenario: 'node-loss' });
    const config = configOf(demo);
    const ports = config.inventory.nodes.flatMap((node) => [...node.ports.values()]);
    const prober = proberOf(demo);
    const targets = expectedTargets(topology, config.inventory);
    await Promise.all(targets.map((target) => prober.probe(target, new AbortController().signal)));
    const journalFollower = runSsh(demo, ['node01', 'journalctl -f -u chainfire']);
    const loggedIn = runSsh(demo, ['node03', 'hostname']);
    await loggedIn;
    demo.advanceTo(10_000);
    const hanging = runSsh(demo, ['node02', 'true']);
    await waitFor(async () => expect(await acceptsConnections(portOf(demo, 'node02', 2379))).toBe(true));
    await demo.stop();
    expect((await journalFollower).code).toBe(255);
    expect((await hanging).code).toBe(255);
    for (const port of ports) expect(await acceptsConnections(port)).toBe(false);
    expect(existsSync(demo.directory)).toBe(false);
    await demo.stop();
  });
});

test('two demos at the same time use different ports', async () => {
  const [first, second] = await Promise.all([
    startTestDemo({ scenario: 'first-boot', random: seededRandom(7) }),
    startTestDemo({ scenario: 'first-boot', random: seededRandom(7) }),
  ]);
  const portsOf = (demo: typeof first): readonly number[] =>
    configOf(demo).inventory.nodes.flatMap((node) => [...node.ports.values()]);
  expect(new Set([...portsOf(first), ...portsOf(second)]).size).toBe(60);
});
