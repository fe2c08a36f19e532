/** Tests the logins to jump hosts with the real ssh client: one for all nodes, and never an answer without a person. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createJumps } from '../../../../src/observe/ssh/jump-hosts.ts';
import { createLogin } from '../../../../src/observe/ssh/login.ts';
import type { SshPool } from '../../../../src/observe/ssh/pool.ts';
import { behindJump } from '../../../helpers/jump-host.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const NODES = ['a', 'b', 'c'];

const connectAll = async (connections: SshPool) => [
  ...(await connections.preflight({ interactive: false, write: () => {}, timeoutMs: 30_000 })).values(),
];
const all = (state: object): readonly object[] => NODES.map(() => state);

describe('a jump host that asks for a code', () => {
  it.each(['ProxyJump jump', 'ProxyJump ops@outer,jump', 'ProxyCommand ssh -q -F CONFIG -W %h:%p jump'])(
    'is tried once for all nodes, and gets no answer: %s',
    async (way) => {
      const { configFile, jump } = await behindJump({ code: '123456' }, way);
      const { connections } = linksTo(configFile, NODES);
      const failed = { failure: { kind: 'asks', atJump: true } };
      expect(await connectAll(connections)).toMatchObject(all(failed));
      // Nor do a second preflight, a sign of life or the doctor try again.
      connections.noteResponse('a');
      await connectAll(connections);
      expect(await connections.testLogin('a', new AbortController().signal)).toMatchObject(failed);
      expect([jump.answers(), jump.connections()]).toEqual([[], 1]);
    },
  );

  it.each(['ProxyCommand ssh -F CONFIG jump nc %h %p', 'ProxyCommand env ssh -F CONFIG -W %h:%p jump'])(
    'gets no answer from a ProxyCommand that cannot be shared: %s',
    async (way) => {
      const { configFile, jump } = await behindJump({ code: '123456' }, way);
      expect(await connectAll(linksTo(configFile).connections)).toMatchObject([
        { failure: { kind: 'asks' } },
      ]);
      expect(jump.answers()).toEqual([]);
    },
  );
});

it('a ProxyCommand is not started if the script that stands in for a person cannot run', async () => {
  const { configFile, jump } = await behindJump(
    { code: '1' },
    'ProxyCommand env ssh -F CONFIG -W %h:%p jump',
  );
  const controlPath = join(jump.directory, 'socket');
  writeFileSync(`${controlPath}.ask`, '', { mode: 0o600 });
  const to = { target: 'node01', configFile, options: [], connectTimeoutMs: 10_000, controlPath };
  const { route } = createJumps({ endpointFor: () => async () => to, clock: systemClock });
  const login = createLogin({
    endpoint: (signal) => route(login, to, signal),
    limit: (start) => void start(),
    clock: systemClock,
    onState: () => {},
  });
  onTestFinished(login.close);
  expect(await login.ready()).toMatchObject({ kind: 'config', remedy: expect.stringContaining('noexec') });
  expect(jump.connections()).toBe(0);
});

describe('a jump host', () => {
  it('carries all nodes over one connection, and again after it was gone', async () => {
    const { configFile, jump } = await behindJump({});
    const { connections } = linksTo(configFile, NODES);
    const states = () => [...connections.states().values()];
    expect(await connectAll(connections)).toMatchObject(all({ state: 'up' }));
    expect(jump.connections()).toBe(1);
    await jump.pause(true);
    await expect.poll(states).toMatchObject(all({ failure: { kind: 'refused', atJump: true } }));
    await jump.pause(false);
    await expect.poll(states).toMatchObject(all({ state: 'up' }));
    expect(jump.connections()).toBe(2);
  });

  it('is reached over the connection that the operator has open', async () => {
    const { configFile, jump } = await behindJump({});
    const socket = join(jump.directory, 'own');
    appendFileSync(configFile, `  ControlPath ${socket}\n`);
    const own = spawn('ssh', ['-F', configFile, '-M', '-N', 'jump'], { stdio: 'ignore' });
    const ended = once(own, 'exit');
    onTestFinished(async () => {
      await promisify(execFile)('ssh', ['-F', configFile, '-O', 'exit', 'jump']);
      await ended;
    });
    await expect.poll(() => existsSync(socket)).toBe(true);
    expect(await connectAll(linksTo(configFile, NODES).connections)).toMatchObject(all({ state: 'up' }));
    expect(jump.connections()).toBe(1);
  });

  it('that leads to itself is a fault of ssh_config', async () => {
    const { configFile } = await behindJump({});
    appendFileSync(configFile, 'Host jump\n  ProxyJump far\nHost far\n  ProxyJump jump\n');
    expect(await connectAll(linksTo(configFile).connections)).toMatchObject([
      { failure: { kind: 'config' } },
    ]);
  });

  it.skipIf(toolOrSkip('sshd') !== undefined)(
    'is not blamed for a node that refuses its connection',
    async () => {
      const sshd = await startSshd();
      onTestFinished(sshd.close);
      const { configFile } = sshd;
      writeFileSync(
        configFile,
        `Host node01\n  Port 1\n  ProxyJump jump\n${readFileSync(configFile, 'utf8')}`,
      );
      const [state] = await connectAll(linksTo(configFile).connections);
      expect(state).toMatchObject({ failure: { kind: 'refused' } });
      expect(state).not.toHaveProperty('failure.atJump');
    },
  );
});
