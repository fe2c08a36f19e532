/** Tests how discovery chooses a check for the backends of a real HAProxy that has no Prometheus exporter. */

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
import { missingToolReason, toolPath } from '../../helpers/tool.ts';
import { waitFor } from '../../helpers/wait-for.ts';
import { recordedShopNodes } from '../../unit/discovery/shop.ts';
import { loopbackTarget } from '../../unit/observe/checks/target.ts';

const signal = new AbortController().signal;
const proberWith = (credentials?: Credentials) =>
  createProber({
    ...{ tls: { insecure: false }, timeoutMs: 5000, clock: systemClock, random: () => 0.5 },
    ...(credentials && { credentials: new Map([['haproxy', credentials]]) }),
  });

const configuration = (
  sitePort: number,
  statsPort: number,
  protectedStatsPort: number,
  closedPort: number,
  tcpProxyPort: number,
  databasePort: number,
): string => `
defaults
  mode http
  timeout connect 1s
  timeout client 5s
  timeout server 5s
frontend site
  bind 127.0.0.1:${sitePort}
  default_backend pages
backend pages
  server web1 127.0.0.1:${closedPort} check inter 50ms
  server web2 127.0.0.1:${closedPort} disabled
backend files
  server disk1 127.0.0.1:${closedPort}
listen page
  bind 127.0.0.1:${statsPort}
  stats enable
  stats uri /stats
listen database
  mode tcp
  bind 127.0.0.1:${tcpProxyPort}
  server db1 127.0.0.1:${databasePort}
listen locked
  bind 127.0.0.1:${protectedStatsPort}
  stats enable
  stats uri /
  stats auth admin:secret
`;

describe.skipIf(missingToolReason('haproxy'))('the backends of HAProxy', () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-haproxy-'));
  let [sitePort, statsPort, protectedStatsPort, tcpProxyPort]: readonly number[] = [];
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
    [sitePort = 0, statsPort = 0, protectedStatsPort = 0, tcpProxyPort = 0] = await Promise.all(
      Array.from({ length: 4 }, freePort),
    );
    // A free port may be taken by another test at any time, but the kernel never hands out this one.
    const closedPort = 1;
    const file = join(directory, 'haproxy.cfg');
    writeFileSync(
      file,
      configuration(
        sitePort,
        statsPort,
        protectedStatsPort,
        closedPort,
        tcpProxyPort,
        (database.address() as AddressInfo).port,
      ),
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

  /** Chooses the checks for an HAProxy that listens on these ports. */
  const chooseOnPorts = async (
    ...ports: readonly (number | undefined)[]
  ): Promise<readonly ChosenCheck[]> => {
    const known = knownSoftware('haproxy.service');
    const service = draftOf(recordedShopNodes()).services.find(({ name }) => name === 'haproxy');
    if (known === undefined || service === undefined) throw new Error('HAProxy is not known');
    const open = new Map([['node01', ports.filter((port) => port !== undefined)]]);
    const serviceWithPorts = { ...service, ports: open, localPorts: [], peerPorts: [] };
    const prober = proberWith();
    const probeUnlessRejected = skipRejected(
      prober.probe,
      join(directory, randomUUID()),
      Date.now,
      () => undefined,
    );
    const probe: Prober['probe'] = (probeTarget, signal) =>
      probeUnlessRejected(probeTarget, signal, service.unit);
    return chooseChecks(
      serviceWithPorts,
      { node: 'node01', host: '127.0.0.1' },
      { ...prober, probe },
      signal,
    );
  };

  /** Writes the chosen checks to a topology, loads it, and runs its `backends` check. */
  const runBackendsCheck = async (chosen: readonly ChosenCheck[], credentials?: Credentials) => {
    const checks = new Map([['haproxy', chosen.map(({ isOff: _, ...enabledCheck }) => enabledCheck)]]);
    const nodes = recordedShopNodes();
    const loaded = loadTopology({
      text: topologyText({ draft: draftOf(nodes), checks, nodes, silent: [] }, 'shop'),
    });
    const services = loaded.ok ? loaded.topology.services : [];
    const spec = services.find(({ name }) => name === 'haproxy')?.checks.find(({ id }) => id === 'backends');
    if (spec === undefined) throw new Error('no check of the backends was chosen');
    return proberWith(credentials).probe(loopbackTarget(spec.port, spec, { service: 'haproxy' }), signal);
  };

  it('the discovered HAProxy check reads the stats page, and lists backends without a working server first', async () => {
    const chosen = await waitFor(async () => {
      const checks = await chooseOnPorts(sitePort, statsPort);
      expect(checks.map(({ check, isOff }) => [check.id, check.port, isOff])).toEqual([
        ['web', sitePort, undefined],
        ['backends', statsPort, undefined],
      ]);
      return checks;
    });
    await waitFor(async () =>
      expect(await runBackendsCheck(chosen)).toMatchObject({
        failure: { detail: 'no server for pages (1 DOWN, 1 MAINT)' },
        response: {
          body: expect.stringMatching(/^pages\/web1 DOWN\npages\/web2 MAINT\npages\/BACKEND DOWN\n/u),
        },
      }),
    );
  });

  it('discovery finds the HAProxy stats page without sending any data to a database behind a TCP listener', async () => {
    expect((await chooseOnPorts(tcpProxyPort, sitePort, statsPort)).map(({ check }) => check.port)).toEqual([
      sitePort,
      statsPort,
    ]);
    expect(received).toBe('');
  });

  it('a password-protected HAProxy stats page gets a disabled check, which can read the backends once credentials are configured', async () => {
    const chosen = await chooseOnPorts(sitePort, protectedStatsPort);
    const disabledCheck = chosen.find(({ isOff }) => isOff);
    expect(disabledCheck).toMatchObject({
      check: { id: 'backends', port: protectedStatsPort },
      source: expect.stringContaining('services.haproxy.headers'),
    });
    expect(await runBackendsCheck(chosen)).toMatchObject({ failure: { detail: '401 Unauthorized' } });
    const authorization = `Basic ${Buffer.from('admin:secret').toString('base64')}`;
    await waitFor(async () =>
      expect(await runBackendsCheck(chosen, { headers: { authorization } })).toMatchObject({
        failure: { detail: 'no server for pages (1 DOWN, 1 MAINT)' },
      }),
    );
  });

  it('an HAProxy without a stats page gets no backends check in the discovered topology', async () => {
    const chosen = await chooseOnPorts(sitePort);
    const nodes = recordedShopNodes();
    const checks = new Map([['haproxy', chosen]]);
    const text = topologyText({ draft: draftOf(nodes), checks, nodes, silent: [] }, 'shop');
    expect(text).not.toContain('id: backends');
    expect(loadTopology({ text })).toMatchObject({ ok: true });
  });
});
