/** Tests which port discovery checks when one port of a web server only redirects. */

import { expect, it, onTestFinished } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import type { DraftService } from '../../../src/discovery/draft.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';
import { serveHttpStatus } from './serve.ts';

const nginx = knownSoftwareNamed('nginx');

/** Returns the ports of the checks chosen for an nginx that listens on `ports`. */
const checkedPorts = async (ports: readonly number[]): Promise<readonly number[]> => {
  const service: DraftService = {
    ...{ id: 'nginx.service', name: 'nginx', software: nginx, ports: new Map([['a', ports]]) },
    ...{ localPorts: [], needs: new Map(), peerPorts: [], hasUnconnectedMembers: false },
    unit: { unit: 'nginx.service' } as DraftService['unit'],
  };
  const prober = createProber({
    ...{ tls: { insecure: false }, timeoutMs: 1000, clock: systemClock, random: Math.random },
  });
  onTestFinished(() => prober.close());
  const { signal } = new AbortController();
  const chosen = await chooseChecks(service, { node: 'a', host: '127.0.0.1' }, prober, signal);
  return chosen.map(({ check }) => check.port);
};

it('prefers the port of the site to a redirecting port, even while the site returns 502', async () => {
  const redirectPort = await serveHttpStatus(() => 301);
  const sitePort = await serveHttpStatus(() => 502);
  expect(await checkedPorts([redirectPort, sitePort])).toEqual([sitePort]);
});

it('checks the redirecting port if there is no other port', async () => {
  const redirectPort = await serveHttpStatus(() => 301);
  expect(await checkedPorts([redirectPort])).toEqual([redirectPort]);
});
