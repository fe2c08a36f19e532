/**
 * Tests jump hosts with the real ssh client. All nodes share one login to the jump host, and its prompts are never
 * answered automatically.
 */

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
import { startNodeBehindJumpHost } from '../../../helpers/jump-host.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

const NODES = ['a', 'b', 'c'];

const connectAll = async (connections: SshPool) => [
  ...(await connections.preflight({ interactive: false, write: () => {}, timeoutMs: 30_000 })).values(),
];
const forEveryNode = (state: object): readonly object[] => NODES.map(() => state);

describe('a jump host that prompts for a one-time code', () => {
  it.each(['ProxyJump jump', 'ProxyJump ops@outer,jump', 'ProxyCommand ssh -q -F CONFIG -W %h:%p jump'])(
    'in non-interactive mode, a jump host that prompts for a code is tried once for all nodes and is sent no code (%s)',
    async (proxyLine) => {
      const { configFile, jump } = await startNodeBehindJumpHost({ code: '123456' }, proxyLine);
      const { connections } = openSshPool(configFile, NODES);
      const promptFailure = { failure: { kind: 'interactive-auth', atJump: true } };
      expect(await connectAll(connections)).toMatchObject(forEveryNode(promptFailure));
      // A check response, a second preflight and a login test must not retry either.
      connections.noteResponse('a');
      await connectAll(connections);
      expect(await connections.testLogin('a', new AbortController().signal)).toMatchObject(promptFailure);
      expect([jump.enteredCodes(), jump.connections()]).toEqual([[], 1]);
    },
  );

  it.each(['ProxyCommand ssh -F CONFIG jump nc %h %p', 'ProxyCommand env ssh -F CONFIG -W %h:%p jump'])(
    'a jump host that prompts for a code is sent no code, even through a ProxyCommand that nodes cannot share (%s)',
    async (proxyLine) => {
      const { configFile, jump } = await startNodeBehindJumpHost({ code: '123456' }, proxyLine);
      expect(await connectAll(openSshPool(configFile).connections)).toMatchObject([
        { failure: { kind: 'interactive-auth' } },
      ]);
      expect(jump.enteredCodes()).toEqual([]);
    },
  );
});

it('a ProxyCommand is not started if the askpass script is not executable', async () => {
  const { configFile, jump } = await startNodeBehindJumpHost(
    { code: '1' },
    'ProxyCommand env ssh -F CONFIG -W %h:%p jump',
  );
  const controlPath = join(jump.directory, 'socket');
  writeFileSync(`${controlPath}.ask`, '', { mode: 0o600 });
  const endpoint = { target: 'node01', configFile, options: [], connectTimeoutMs: 10_000, controlPath };
  const { route } = createJumps({ endpointFor: () => async () => endpoint, clock: systemClock });
  const login = createLogin({
    endpoint: (signal) => route(login, endpoint, signal),
    limit: (start) => void start(),
    clock: systemClock,
    onState: () => {},
  });
  onTestFinished(login.close);
  expect(await login.ready()).toMatchObject({ kind: 'config', remedy: expect.stringContaining('noexec') });
  expect(jump.connections()).toBe(0);
});

describe('a jump host', () => {
  it('all nodes share one connection to their jump host, and reconnect after an outage of the jump host', async () => {
    const { configFile, jump } = await startNodeBehindJumpHost({});
    const { connections } = openSshPool(configFile, NODES);
    const states = () => [...connections.states().values()];
    expect(await connectAll(connections)).toMatchObject(forEveryNode({ state: 'up' }));
    expect(jump.connections()).toBe(1);
    await jump.pause(true);
    await expect.poll(states).toMatchObject(forEveryNode({ failure: { kind: 'refused', atJump: true } }));
    await jump.pause(false);
    await expect.poll(states).toMatchObject(forEveryNode({ state: 'up' }));
    expect(jump.connections()).toBe(2);
  });

  it('when the operator has a ControlMaster open to the jump host, the pool reuses that connection', async () => {
    const { configFile, jump } = await startNodeBehindJumpHost({});
    const socket = join(jump.directory, 'own');
    appendFileSync(configFile, `  ControlPath ${socket}\n`);
    const operatorMaster = spawn('ssh', ['-F', configFile, '-M', '-N', 'jump'], { stdio: 'ignore' });
    const ended = once(operatorMaster, 'exit');
    onTestFinished(async () => {
      await promisify(execFile)('ssh', ['-F', configFile, '-O', 'exit', 'jump']);
      await ended;
    });
    await expect.poll(() => existsSync(socket)).toBe(true);
    expect(await connectAll(openSshPool(configFile, NODES).connections)).toMatchObject(
      forEveryNode({ state: 'up' }),
    );
    expect(jump.connections()).toBe(1);
  });

  it('a ProxyJump cycle is reported as a configuration failure', async () => {
    const { configFile } = await startNodeBehindJumpHost({});
    appendFileSync(configFile, 'Host jump\n  ProxyJump far\nHost far\n  ProxyJump jump\n');
    expect(await connectAll(openSshPool(configFile).connections)).toMatchObject([
      { failure: { kind: 'config' } },
    ]);
  });

  it.skipIf(missingToolReason('sshd') !== undefined)(
    'when a node refuses the connection from its jump host, the failure is attributed to the node, not to the jump host',
    async () => {
      const sshd = await startSshd();
      onTestFinished(sshd.close);
      const { configFile } = sshd;
      writeFileSync(
        configFile,
        `Host node01\n  Port 1\n  ProxyJump jump\n${readFileSync(configFile, 'utf8')}`,
      );
      const [state] = await connectAll(openSshPool(configFile).connections);
      expect(state).toMatchObject({ failure: { kind: 'refused' } });
      expect(state).not.toHaveProperty('failure.atJump');
    },
  );
});
