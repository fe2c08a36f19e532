/** Drains and restores servers of a real HAProxy through its runtime API, with each program that can reach it. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, get, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { drainServer, restoreServer, withdrawServer } from '../../../../src/act/run/balancer-control.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { Drain } from '../../../../src/model/drain-schema.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import {
  findClient,
  hasOldWorker,
  queryServers,
  serversWithLastingWork,
} from '../../../../src/observe/servers/haproxy-runtime.ts';
import { createLocalConnection } from '../../../../src/observe/ssh/local-connection.ts';
import { missingToolReason, toolPath } from '../../../helpers/tool.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const localNode = () => {
  const connection = createLocalConnection('node01', 4, systemClock);
  onTestFinished(() => connection.close());
  const progress: string[] = [];
  const context = {
    connections: { connection: () => connection },
    clock: systemClock,
    signal: new AbortController().signal,
    onProgress: (message: string) => progress.push(message),
  };
  return { shell: shellOn(connection), context, progress };
};

/** Starts an HAProxy with the servers a and b, of which a gets the first request. Requests wait in `openResponses`. */
const startHaproxy = async (optionsOfA: string) => {
  const directory = mkdtempSync(join(tmpdir(), 'haproxy-'));
  const openResponses: ServerResponse[] = [];
  const web = createServer((_, response) => openResponses.push(response)).listen(0, '127.0.0.1');
  await once(web, 'listening');
  const address = `127.0.0.1:${(web.address() as AddressInfo).port}`;
  const socket = join(directory, 'admin.sock');
  const front = join(directory, 'front.sock');
  const file = join(directory, 'haproxy.cfg');
  writeFileSync(
    file,
    `global\n stats socket ${socket} level admin\nlisten web\n mode http\n balance first\n bind ${front}\n server a ${address} ${optionsOfA}\n server b ${address}\n${optionsOfA === 'check' ? `backend copy\n server a ${address} track web/a\n server b ${address}\n` : ''}`,
  );
  const daemon = spawn(toolPath('haproxy') ?? 'haproxy', ['-W', '-db', '-f', file], { stdio: 'ignore' });
  const ended = once(daemon, 'exit');
  onTestFinished(async () => {
    daemon.kill();
    await ended;
    web.closeAllConnections();
    web.close();
    rmSync(directory, { recursive: true, force: true });
  });
  await waitFor(() => expect([socket, front].every(existsSync)).toBe(true));
  return { socket, front, openResponses, reload: () => daemon.kill('SIGUSR2') };
};

describe.skipIf(missingToolReason('haproxy'))('HAProxy', () => {
  /** `hidden` is a program that the node lacks. With the option `check`, a second backend tracks the server a. */
  const setUp = async (hidden = 'none', optionsOfA = '') => {
    const haproxy = await startHaproxy(optionsOfA);
    const node = localNode();
    const lines: typeof node.shell.lines = (command, options) =>
      node.shell.lines(
        [...command].map((word) => word.replace(`-v ${hidden} `, '-v no-such-program ')),
        options,
      );
    const access = await findClient({ ...node.shell, lines }, haproxy.socket, { mode: 'none' });
    if (!('client' in access)) throw new Error(access.problem);
    const { client } = access;
    const drain: Drain = {
      kind: 'haproxy',
      name: 'web/a',
      node: 'node01',
      client,
      backend: 'web',
      server: 'a',
    };
    const states = async (change?: string) =>
      (await queryServers(node.shell, client, change))?.map(({ admin }) => admin).join(' ');
    await waitFor(async () => expect(await states()).toMatch(/^ready( ready)+$/u));
    return { ...haproxy, ...node, client, drain, states };
  };

  it.each([
    ['socat', 'none'],
    ['perl', 'socat'],
  ])('with %s, a drain waits for the open request, and the server is put back', async (program, hidden) => {
    const { front, openResponses, context, progress, client, drain, states } = await setUp(hidden);
    expect(client[0]).toBe(program);
    const response = once(get({ socketPath: front, agent: false }), 'response');
    await waitFor(() => expect(openResponses).toHaveLength(1));
    const result = drainServer(context, drain);
    await waitFor(() => expect(progress).toContain('draining, waiting for 1 open request'));
    openResponses[0]?.end();
    expect((await response)[0].resume().statusCode).toBe(200);
    expect(await result).toEqual({ isDrained: true });
    expect(await states()).toBe('drained ready');
    expect(await restoreServer(context, drain, true)).toEqual({ isDrained: false });
    expect(await states()).toBe('ready ready');
  });

  it.each(['state maint', 'state drain', 'weight 0'])(
    'the last server is not drained while its peer has %s',
    async (setting) => {
      const { context, drain, states } = await setUp();
      const before = await states(`set server web/b ${setting}`);
      expect(await drainServer(context, drain)).toMatchObject({ isDrained: false, isLastServer: true });
      expect(await states()).toBe(before);
    },
  );

  it('a server that somebody else disables is neither claimed nor put back', async () => {
    const { context, drain, states } = await setUp();
    await states('set server web/a state maint');
    const untouched = { isDrained: false, note: expect.stringContaining('somebody else') };
    expect(await drainServer(context, drain)).toEqual(untouched);
    expect(await restoreServer(context, drain, true)).toEqual(untouched);
    expect(await states()).toBe('disabled ready');
  });

  it.each([
    ['state maint', ['maintenance']],
    ['weight 0', ['weight']],
    ['weight 0; set server web/a state maint', ['maintenance', 'weight']],
  ] as const)('a server with %s is put back only if the plan ends that', async (setting, ends) => {
    const { shell, client, context, drain, states } = await setUp();
    const [server] = (await queryServers(shell, client, `set server web/a ${setting}`)) ?? [];
    expect(server?.disabledBy).toEqual(ends);
    expect(await restoreServer(context, drain, true)).toHaveProperty('note');
    expect(await states()).toBe('disabled ready');
    expect(await restoreServer(context, { ...drain, ends: [...ends] }, true)).toEqual({ isDrained: false });
    expect(await states()).toBe('ready ready');
  });

  it('a weight of 0 in the configuration cannot be ended', async () => {
    const { socket } = await startHaproxy('weight 0');
    const servers = await queryServers(localNode().shell, ['socat', 'stdio', `unix-connect:${socket}`]);
    expect(servers?.[0]).toMatchObject({ admin: 'disabled', disabledBy: undefined });
  });

  it('a request that outlasts the wait is a problem, unless the plan has announced it', async () => {
    const { front, openResponses, shell, client, context, drain, states } = await setUp();
    const response = once(get({ socketPath: front, agent: false }), 'response');
    await waitFor(() => expect(openResponses).toHaveLength(1));
    expect((await queryServers(shell, client))?.map(({ isIdle }) => isIdle)).toEqual([undefined, true]);
    expect(await serversWithLastingWork(shell, client, 30_000)).toEqual(new Set());
    await waitFor(async () => expect(await serversWithLastingWork(shell, client, 1000)).toContain('web/a'));
    const hurried = { ...context, clock: { ...systemClock, activeMs: () => 100 * systemClock.activeMs() } };
    const text = '1 open request did not end within 30 s';
    expect(await drainServer(hurried, drain)).toEqual({ isDrained: true, problem: text, hasOpenWork: true });
    await states('set server web/a state ready');
    expect(await drainServer(hurried, { ...drain, hasLastingWork: true })).toEqual({
      isDrained: true,
      note: text,
    });
    openResponses[0]?.end();
    (await response)[0].resume();
  });

  it('a server in its slow start counts as a peer, and is drained and put back', async () => {
    const { context, drain, states } = await setUp('none', 'slowstart 60s');
    await states('set server web/a state maint; set server web/a state ready');
    const other = { ...drain, server: 'b' };
    expect(await drainServer(context, other)).toEqual({ isDrained: true });
    expect(await restoreServer(context, other, true)).toEqual({ isDrained: false });
    expect(await drainServer(context, drain)).toEqual({ isDrained: true });
    expect(await restoreServer(context, drain, true)).toEqual({ isDrained: false });
    expect(await states()).toBe('ready ready');
  });

  it.each([
    ['web', 'copy'],
    ['copy', 'web'],
  ])('a tracked server and its tracker are drained and put back, first in %s', async (...backends) => {
    const { context, drain, states } = await setUp('none', 'check');
    const drains = backends.map((backend) => ({ ...drain, backend }));
    for (const one of drains) expect(await drainServer(context, one)).toEqual({ isDrained: true });
    expect(await states()).toBe('drained ready drained ready');
    for (const one of drains) expect(await restoreServer(context, one, true)).toEqual({ isDrained: false });
    expect(await states()).toBe('ready ready ready ready');
  });

  it('after a reload, a drain waits for the request that the old worker still has', async () => {
    const { front, openResponses, reload, shell, client, context, progress, drain } = await setUp();
    const response = once(get({ socketPath: front, agent: false }), 'response');
    await waitFor(() => expect(openResponses).toHaveLength(1));
    expect(await hasOldWorker(shell, client)).toBe(false);
    reload();
    await waitFor(async () => {
      expect((await queryServers(shell, client))?.map(({ sessions }) => sessions)).toEqual([0, 0]);
    });
    const result = drainServer(context, drain);
    await waitFor(() => expect(progress.at(-1)).toContain('old worker'));
    openResponses[0]?.end();
    (await response)[0].resume();
    expect(await result).toEqual({ isDrained: true });
  });

  it('a server is withdrawn without waiting for its open request, unless it is the last one', async () => {
    const { front, openResponses, context, drain, states } = await setUp();
    const response = once(get({ socketPath: front, agent: false }), 'response');
    await waitFor(() => expect(openResponses).toHaveLength(1));
    expect(await withdrawServer(context, drain)).toEqual({ isDrained: true });
    expect(await withdrawServer(context, { ...drain, server: 'b' })).toMatchObject({ isLastServer: true });
    expect(await states()).toBe('drained ready');
    openResponses[0]?.end();
    (await response)[0].resume();
  });

  it('a server that HAProxy does not know is a problem', async () => {
    const { context, drain } = await setUp();
    expect(await drainServer(context, { ...drain, server: 'c' })).toMatchObject({
      problem: expect.any(String),
    });
  });
});

it.each([
  ['exit 0', { isDrained: true, problem: undefined }],
  ['exit 3', { isDrained: false, note: 'somebody else has disabled web' }],
  ['echo denied >&2; exit 1', { isDrained: true, problem: 'sh exited with 1: denied' }],
  ['exit 127', { isDrained: false, problem: 'sh exited with 127' }],
])('the drain command "%s" results in %j', async (script, expected) => {
  const drain: Drain = {
    kind: 'commands',
    name: 'web',
    node: 'node01',
    run: ['sh', '-c', script],
    undo: ['true'],
  };
  expect(await drainServer(localNode().context, drain)).toEqual(expected);
});
