/** Tests how often a plain TCP check connects, with a real port and the real `ss` of this machine behind ssh. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { probeTargetOf } from '../../../../src/discovery/chosen-check.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createProber } from '../../../../src/observe/checks/prober.ts';
import { RENEW_MS } from '../../../../src/observe/checks/renewal.ts';
import { withPassivePortChecks } from '../../../../src/observe/poll/passive-port-checks.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { createServers } from '../../../helpers/servers.ts';
import { answer, type SshServerOptions, startSshServer } from '../../../helpers/ssh-server.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const watch = async (node: SshServerOptions = {}, intervalMs?: number) => {
  const servers = createServers();
  onTestFinished(() => servers.closeAll());
  const service = await servers.tcp((socket) => socket.resume());
  const ssh = await startSshServer(node);
  onTestFinished(ssh.close);
  const { connection } = linksTo(ssh.configFile);
  await connection.run(['true'], { timeoutMs: 30_000 });
  const prober = createProber({
    tls: { insecure: false },
    timeoutMs: 30_000,
    clock: systemClock,
    random: Math.random,
  });
  const lists = vi.spyOn(connection, 'runLine');
  let nowMs = 0;
  let connects = 0;
  const probe = withPassivePortChecks({
    probe: (...check) => {
      connects += 1;
      return prober.probe(...check);
    },
    connection: () => connection,
    intervalMs: 2000,
    clock: { ...systemClock, monotonic: () => nowMs },
  });
  const check = {
    id: 'port',
    kind: 'tcp',
    port: service.port,
    slow: '20s',
  } as const;
  const usual = probeTargetOf('slurmd', { node: 'node01', host: '127.0.0.1' }, check);
  const target = { ...usual, spec: { ...usual.spec, intervalMs } };
  const poll = (afterMs = 1200) => {
    nowMs += afterMs;
    return probe(target, new AbortController().signal);
  };
  for (let polls = 0; polls < 5; polls += 1) expect(await poll()).toMatchObject({ ok: true });
  return { service, poll, lists, connects: () => connects };
};

describe.skipIf(toolOrSkip('ss') !== undefined)('a plain TCP check', () => {
  it('connects once while the node says that the port listens, and again after a while', async () => {
    const { poll, connects } = await watch();
    expect(await poll()).toMatchObject({ response: { isListed: true } });
    expect(connects()).toBe(1);
    await poll(RENEW_MS);
    expect(connects()).toBe(2);
  });

  it('asks the node for no list in a poll that connects anyway, and takes its word afterwards', async () => {
    const { poll, lists } = await watch();
    lists.mockClear();
    await poll(RENEW_MS);
    expect(lists).not.toHaveBeenCalled();
    expect(await poll()).toMatchObject({ response: { isListed: true } });
  });

  it('fails at the next poll when the port is closed', async () => {
    const { service, poll } = await watch();
    await service.close();
    expect(await poll()).toMatchObject({ failure: { kind: 'refused' } });
  });

  it('connects each time where the node does not tell', async () => {
    const { connects } = await watch({ exec: (_, channel) => answer(channel, 126) });
    expect(connects()).toBe(5);
  });

  it('connects each time if it has an interval of its own', async () => {
    expect((await watch({}, 2000)).connects()).toBe(5);
  });
});
