/** Asks a real HAProxy, which has no exporter, about its backends. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { knownSoftware } from '../../../src/config/topology/known-software.ts';
import { loadTopology } from '../../../src/config/topology/load.ts';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import type { ChosenCheck } from '../../../src/discovery/chosen-check.ts';
import { draftOf } from '../../../src/discovery/draft.ts';
import { skipRejected } from '../../../src/discovery/rejections.ts';
import { topologyText } from '../../../src/discovery/render-yaml.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Credentials } from '../../../src/observe/checks/dial.ts';
import { createProber, type Prober } from '../../../src/observe/checks/prober.ts';
import { freePort } from '../../helpers/sshd.ts';
import { toolOrSkip, toolPath } from '../../helpers/tool.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { shop } from '../../unit/discovery/shop.ts';
import { target } from '../../unit/observe/checks/target.ts';

const never = new AbortController().signal;
const proberWith = (credentials?: Credentials) =>
  createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
    ...(credentials && { credentials: new Map([['haproxy', credentials]]) }),
  });

const configuration = (
  site: number,
  page: number,
  locked: number,
  dead: number,
  passing: number,
  database: number,
): string => `
defaults
  mode http
  timeout connect 1s
  timeout client 5s
  timeout server 5s
frontend site
  bind 127.0.0.1:${site}
  default_backend pages
backend pages
  server web1 127.0.0.1:${dead} check inter 50ms
  server web2 127.0.0.1:${dead} disabled
backend files
  server disk1 127.0.0.1:${dead}
listen page
  bind 127.0.0.1:${page}
  stats enable
  stats uri /stats
listen database
  mode tcp
  bind 127.0.0.1:${passing}
  server db1 127.0.0.1:${database}
listen locked
  bind 127.0.0.1:${locked}
  stats enable
  stats uri /
  stats auth admin:secret
`;

describe.skipIf(toolOrSkip('haproxy'))('the backends of HAProxy', () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-haproxy-'));
  let [site, page, locked, passing]: readonly number[] = [];
  let received = '';
  const database = createServer((socket) =>
    socket
      .on('error', () => undefined)
      .on('data', (data) => {
        received += data;
        socket.end();
      }),
  );
  let stop = async (): Promise<void> => undefined;

  beforeAll(async () => {
    // The database listens first, or it could be given one of the free ports.
    await once(database.listen(0, '127.0.0.1'), 'listening');
    [site = 0, page = 0, locked = 0, passing = 0] = await Promise.all(Array.from({ length: 4 }, freePort));
    // A free port may be taken by another test at any time, but the kernel never hands out this one.
    const dead = 1;
    const file = join(directory, 'haproxy.cfg');
    writeFileSync(
      file,
      configuration(site, page, locked, dead, passing, (database.address() as AddressInfo).port),
    );
    const daemon = spawn(toolPath('haproxy') ?? 'haproxy', ['-db', '-f', file], { stdio: 'ignore' });
    const ended = once(daemon, 'exit');
    stop = async () => {
      daemon.kill();
      await ended;
    };
  });
  afterAll(async () => {
    await stop();
    database.close();
    rmSync(directory, { recursive: true, force: true });
  });

  const choose = async (...ports: readonly (number | undefined)[]): Promise<readonly ChosenCheck[]> => {
    const known = knownSoftware('haproxy.service');
    const service = draftOf(shop()).services.find(({ name }) => name === 'haproxy');
    if (known === undefined || service === undefined) throw new Error('HAProxy is not known');
    const open = new Map([['node01', ports.filter((port) => port !== undefined)]]);
    const own = { ...service, ports: open, localPorts: [], peerPorts: [] };
    const prober = proberWith();
    const remembering = skipRejected(prober.probe, join(directory, randomUUID()), Date.now, () => undefined);
    const probe: Prober['probe'] = (to, signal) => remembering(to, signal, service.unit);
    return chooseChecks(own, { node: 'node01', host: '127.0.0.1' }, { ...prober, probe }, never);
  };

  /** What the check says once it is in the topology that was written. */
  const ask = async (chosen: readonly ChosenCheck[], credentials?: Credentials) => {
    const checks = new Map([['haproxy', chosen.map(({ isOff: _, ...one }) => one)]]);
    const nodes = shop();
    const loaded = loadTopology({
      text: topologyText({ draft: draftOf(nodes), checks, nodes, silent: [] }, 'shop'),
    });
    const services = loaded.ok ? loaded.topology.services : [];
    const spec = services.find(({ name }) => name === 'haproxy')?.checks.find(({ id }) => id === 'backends');
    if (spec === undefined) throw new Error('no check of the backends was chosen');
    return proberWith(credentials).probe(target(spec.port, spec, { service: 'haproxy' }), never);
  };

  it('are read from its stats page, with the servers of those that have none first', async () => {
    const chosen = await waitFor(async () => {
      const checks = await choose(site, page);
      expect(checks.map(({ check, isOff }) => [check.id, check.port, isOff])).toEqual([
        ['web', site, undefined],
        ['backends', page, undefined],
      ]);
      return checks;
    });
    await waitFor(async () =>
      expect(await ask(chosen)).toMatchObject({
        failure: { detail: 'no server for pages (1 DOWN, 1 MAINT)' },
        response: {
          body: expect.stringMatching(/^pages\/web1 DOWN\npages\/web2 MAINT\npages\/BACKEND DOWN\n/u),
        },
      }),
    );
  });

  it('are looked for without sending a byte to the database behind another port', async () => {
    expect((await choose(passing, site, page)).map(({ check }) => check.port)).toEqual([site, page]);
    expect(received).toBe('');
  });

  it('are read with a password, which the configuration holds', async () => {
    const chosen = await choose(site, locked);
    const off = chosen.find(({ isOff }) => isOff);
    expect(off).toMatchObject({
      check: { id: 'backends', port: locked },
      source: expect.stringContaining('services.haproxy.headers'),
    });
    expect(await ask(chosen)).toMatchObject({ failure: { detail: '401 Unauthorized' } });
    const authorization = `Basic ${Buffer.from('admin:secret').toString('base64')}`;
    await waitFor(async () =>
      expect(await ask(chosen, { headers: { authorization } })).toMatchObject({
        failure: { detail: 'no server for pages (1 DOWN, 1 MAINT)' },
      }),
    );
  });

  it('get no check and are no blind spot without a stats page, because the journal has their state', async () => {
    const chosen = await choose(site);
    const nodes = shop();
    const checks = new Map([['haproxy', chosen]]);
    const text = topologyText({ draft: draftOf(nodes), checks, nodes, silent: [] }, 'shop');
    expect(text).not.toContain('id: backends');
    expect(loadTopology({ text })).toMatchObject({ ok: true });
  });
});
