/** Tests to which address of its node a check over ssh connects. */
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import { createRoutes } from '../../../../src/observe/checks/routes.ts';
import { startStopwatch } from '../../../../src/observe/checks/timing.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { loopbackTarget } from './target.ts';

const ssLine = (address: string, unit: string): string =>
  `tcp LISTEN 0 4096 ${address}:2380 0.0.0.0:* uid:102 ino:1 sk:1 cgroup:/system.slice/${unit} <->`;

/** The node holds the floating address 10.0.0.100 at the moment. */
const ADDRESSES = [
  '2: eth0    inet 10.0.0.1/24 brd 10.0.0.255 scope global eth0',
  '2: eth0    inet 10.0.0.100/32 scope global eth0',
].join('\n');

/** A node on which these sockets listen. It resolves its own name to none of them. */
const fakeNodeListeningOn = (...sockets: readonly (readonly [address: string, unit: string])[]) => {
  const tried: string[] = [];
  let listings = 0;
  const run = async ([program]: readonly string[]) => {
    if (program === 'ip') return { ok: true, exitCode: 0, stdout: ADDRESSES };
    listings += 1;
    return { ok: true, exitCode: 0, stdout: sockets.map((one) => ssLine(...one)).join('\n') };
  };
  const probeViaRoute = createRoutes(new WeakMap(), () => ({ run }) as unknown as SshConnection, {
    ...systemClock,
    monotonic: () => 0,
  });
  const probe = async ({ host }: CheckTarget) => {
    tried.push(host);
    const isOpen = sockets.some(([address]) => address === host);
    return startStopwatch(systemClock).result(
      isOpen ? { response: { kind: 'tcp' } } : { failure: { kind: 'refused', detail: '' } },
    );
  };
  const spec = { kind: 'tcp', id: 'peers', port: 2380 } as const;
  const check = (host = 'node01', overrides: { readonly host?: string } = {}) =>
    probeViaRoute(
      loopbackTarget(2380, { ...spec, ...overrides }, { host, via: 'ssh' }),
      probe,
      new AbortController().signal,
    );
  return { check, tried, listings: () => listings };
};

describe('a check over ssh of a port that is closed on loopback', () => {
  it("a check over ssh that is refused on loopback falls back to the service's listening address, and skips loopback in later polls", async () => {
    const { check, tried } = fakeNodeListeningOn(
      ['10.0.0.100', 'haproxy.service'],
      ['10.0.0.1', 'etcd.service'],
    );
    expect(await check()).toMatchObject({ ok: true, fromNode: '10.0.0.1' });
    await check();
    expect(tried).toEqual(['127.0.0.1', '10.0.0.1', '10.0.0.1']);
  });

  it('a check over ssh with the host "{address}" finds the service\'s listening address without trying loopback', async () => {
    const { check, tried } = fakeNodeListeningOn(['10.0.0.1', 'etcd.service']);
    expect(await check('node01', { host: '{address}' })).toMatchObject({ ok: true, fromNode: '10.0.0.1' });
    expect(tried).toEqual(['node01', '10.0.0.1']);
  });

  it('if a different unit holds the port, a check over ssh fails as refused and does not list the sockets again at the next poll', async () => {
    const { check, listings } = fakeNodeListeningOn(['10.0.0.100', 'haproxy.service']);
    for (const _ of ['first poll', 'second poll'])
      expect(await check()).toMatchObject({ failure: { kind: 'refused' } });
    expect(listings()).toBe(1);
  });

  it('a refused check over ssh does not try other addresses if the configuration names an IP address', async () => {
    const { check } = fakeNodeListeningOn(['10.0.0.1', 'etcd.service']);
    expect(await check('10.0.0.2')).toMatchObject({ failure: { kind: 'refused' } });
  });
});
