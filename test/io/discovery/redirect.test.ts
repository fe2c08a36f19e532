/** Asks a web server that sends everybody to another port. */
import { expect, it, onTestFinished } from 'vitest';
import { chooseChecks } from '../../../src/discovery/choose-checks.ts';
import type { DraftService } from '../../../src/discovery/draft.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { createProber } from '../../../src/observe/checks/prober.ts';
import { known } from '../../helpers/known.ts';
import { serve } from './serve.ts';

const nginx = known('nginx');

const portsAsked = async (ports: readonly number[]): Promise<readonly number[]> => {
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

it('asks the site behind a redirect, also while it fails', async () => {
  const redirect = await serve(() => 301);
  const site = await serve(() => 502);
  expect(await portsAsked([redirect, site])).toEqual([site]);
});

it('is content with a redirect where nothing else answers', async () => {
  const redirect = await serve(() => 301);
  expect(await portsAsked([redirect])).toEqual([redirect]);
});
