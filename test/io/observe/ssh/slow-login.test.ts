/**
 * Tests slow or failing logins with a real sshd: ConnectTimeout, ProxyCommand tunnels with browser sign-on, ssh
 * agents and tinyssh.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { effectiveSsh } from '../../../../src/observe/ssh/effective-config.ts';
import { startNodeBehindJumpHost } from '../../../helpers/jump-host.ts';
import { createServers } from '../../../helpers/servers.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason, toolPath } from '../../../helpers/tool.ts';

const RUN_OPTIONS = { timeoutMs: 30_000 };
/** Less than any of the slow logins here needs. */
const SHORT_MS = 2000;
const NEVER_ABORTED = new AbortController().signal;

const setUpSshd = async () => {
  const { configFile, close } = await startSshd();
  onTestFinished(close);
  const path = (name: string): string => join(dirname(configFile), name);
  const configure = (line: string): void => appendFileSync(configFile, `  ${line}\n`);
  return { configFile, path, configure };
};

/**
 * Writes a ProxyCommand that runs `script` before it connects, and returns its line for ssh_config. Each start
 * appends a newline to the file `starts`.
 */
const writeTunnel = (file: string, script: string): string => {
  const relay = 'exec 3<>"/dev/tcp/$1/$2"; exec 4<&0; cat <&4 >&3 & exec cat <&3';
  writeFileSync(file, `cd ${dirname(file)}; echo >>starts\n${script}\n${relay}\n`);
  return `ProxyCommand bash ${file} %h %p`;
};

describe.skipIf(missingToolReason('sshd') !== undefined)('ConnectTimeout', () => {
  it('ConnectTimeout is taken from the ssh options, or else from ssh_config', async () => {
    const { configFile, configure } = await setUpSshd();
    const timeoutMs = async (...options: readonly string[]) => {
      const effective = await effectiveSsh({ target: 'node01', configFile, options }, systemClock);
      return effective.ok && effective.ssh.connectTimeoutMs;
    };
    expect(await timeoutMs()).toBeUndefined();
    configure('ConnectTimeout 1m');
    expect([await timeoutMs(), await timeoutMs('ConnectTimeout=7')]).toEqual([60_000, 7000]);
  });

  it.each([
    ['ConnectTimeout 30', { ok: true }],
    ['', { ok: false, failure: { kind: 'timeout' } }],
  ])(
    'a command on a slow server succeeds with ConnectTimeout 30 in ssh_config, and times out without that line (line: "%s")',
    async (line, result) => {
      const { configFile } = await setUpSshd();
      const config = readFileSync(configFile, 'utf8');
      const servers = createServers();
      onTestFinished(servers.closeAll);
      const { port } = await servers.tcp((socket) => {
        const timer = setTimeout(() => {
          const sshd = connect(Number(/Port (\d+)/u.exec(config)?.[1]), '127.0.0.1').on('error', () => {});
          socket
            .on('close', () => sshd.destroy())
            .pipe(sshd)
            .pipe(socket);
        }, 2 * SHORT_MS);
        onTestFinished(() => clearTimeout(timer));
      });
      writeFileSync(configFile, `Port ${port}\n${line}\n${config}`);
      const { connection } = openSshPool(configFile, ['node01'], SHORT_MS);
      expect(await connection.run(['true'], { timeoutMs: 1.5 * SHORT_MS })).toMatchObject(result);
    },
  );
});

describe.skipIf(missingToolReason('sshd') !== undefined)('a ProxyCommand', () => {
  it('a login through a slow ProxyCommand gets a longer timeout than a direct login, so the first command succeeds', async () => {
    const { configFile, configure, path } = await setUpSshd();
    configure(writeTunnel(path('tunnel'), 'sleep 4'));
    const { connection } = openSshPool(configFile, ['node01'], SHORT_MS);
    expect(await connection.run(['true'], { timeoutMs: 3000 })).toMatchObject({ ok: true });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
  });

  it('a login gets a longer timeout when the jump host is reached through a slow ProxyCommand', async () => {
    const { configFile, jump } = await startNodeBehindJumpHost({});
    appendFileSync(configFile, `  ${writeTunnel(join(jump.directory, 'tunnel'), 'sleep 4')}\n`);
    const { connection } = openSshPool(configFile, ['node01'], SHORT_MS);
    expect(await connection.run(['true'], { timeoutMs: 3000 })).toMatchObject({ ok: true });
  });

  it('the login test finishes even if a child process of the ProxyCommand outlives ssh', async () => {
    const { configFile, configure, path } = await setUpSshd();
    // The child keeps the stderr of ssh open until the test's directory is removed.
    configure(writeTunnel(path('tunnel'), 'while [ -e starts ]; do sleep 0.2; done >/dev/null &'));
    const login = await openSshPool(configFile).connections.testLogin('node01', NEVER_ABORTED);
    expect([login.isAuthenticated, login.failure]).toEqual([true, undefined]);
  });

  const SIGN_ON = 'echo A browser was opened. If not, sign in at https://login.example/device >&2';

  it('a ProxyCommand is started once for a sign-on that takes longer than ConnectTimeout', async () => {
    const { configFile, configure, path } = await setUpSshd();
    configure('ConnectTimeout 1');
    configure(
      writeTunnel(
        path('tunnel'),
        `${SIGN_ON}; until [ -e token ]; do sleep 0.1; kill -0 $PPID || exit; done`,
      ),
    );
    const { connection } = openSshPool(configFile, ['node01'], 1000);
    const first = connection.run(['true'], RUN_OPTIONS);
    await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval' } });
    writeFileSync(path('token'), '');
    expect(await first).toMatchObject({ ok: true });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
  });

  /**
   * Starts a login whose proxy prints a URL and then fails. Creating the file `token` lets later attempts succeed.
   */
  const failLoginAfter = async (printCommand: string) => {
    const { configFile, configure, path } = await setUpSshd();
    const waitLoop = 'until [ -e late ]; do sleep 0.1; kill -0 $PPID || exit; done';
    configure(writeTunnel(path('tunnel'), `[ -e token ] || { ${printCommand}; ${waitLoop}; exit 1; }`));
    const { connection, connections } = openSshPool(configFile);
    void connection.run(['true'], RUN_OPTIONS);
    await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval' } });
    writeFileSync(path('late'), '');
    return { connection, connections, path };
  };

  it('a ProxyCommand is not restarted automatically after an uncompleted browser sign-on', async () => {
    const { connection, connections, path } = await failLoginAfter(SIGN_ON);
    await expect.poll(connections.hasGivenUp).toBe(true);
    connections.noteResponse('node01');
    expect(connection.state()).toMatchObject({ failure: { kind: 'interactive-auth' } });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
    writeFileSync(path('token'), '');
    await connections.logIn({ onLine: () => {} });
    expect(connection.state().state).toBe('up');
  });

  it('a connection that was opened with prompts survives the hang-up of the terminal', async () => {
    const { connection, connections, path } = await failLoginAfter(SIGN_ON);
    await expect.poll(connections.hasGivenUp).toBe(true);
    writeFileSync(path('token'), '');
    await connections.logIn({ onLine: () => {} });
    const masterPid = execFileSync('pgrep', ['-P', `${process.pid}`, '-f', `ssh .*${path('')}`], {
      encoding: 'utf8',
    });
    process.kill(Number(masterPid), 'SIGHUP');
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ ok: true });
    expect(process.kill(Number(masterPid), 0)).toBe(true);
  });

  it('a ProxyCommand that times out silently is run again by the advised ":log in", but not by the start-up login', async () => {
    const { configFile, configure, path } = await setUpSshd();
    configure('ConnectTimeout 1');
    configure(writeTunnel(path('tunnel'), 'until [ -e token ]; do sleep 0.1; kill -0 $PPID || exit; done'));
    const { connection, connections } = openSshPool(configFile, ['node01'], 1000);
    await connection.run(['true'], RUN_OPTIONS);
    expect(connection.state()).toMatchObject({
      failure: { kind: 'timeout', mayAwaitSignOn: true, remedy: expect.stringContaining(':log in') },
    });
    writeFileSync(path('token'), '');
    await connections.preflight({ interactive: true, write: () => {} });
    expect([connection.state().state, connections.hasGivenUp()]).toEqual(['failed', false]);
    await connections.logIn({ onLine: () => {} });
    expect([connection.state().state, readFileSync(path('starts'), 'utf8')]).toEqual(['up', '\n\n']);
  });

  it('when a plain relay such as nc times out as the ProxyCommand, the connection is retried automatically', async () => {
    const { configFile, configure, path } = await setUpSshd();
    configure('ConnectTimeout 1');
    writeTunnel(path('nc'), '[ -e up ] || { touch up; while kill -0 $PPID; do sleep 0.1; done; exit; }');
    writeFileSync(path('nc'), `#!/usr/bin/env bash\n${readFileSync(path('nc'), 'utf8')}`);
    chmodSync(path('nc'), 0o700);
    configure(`ProxyCommand ${path('nc')} %h %p`);
    const { connection } = openSshPool(configFile, ['node01'], 1000);
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ failure: { kind: 'timeout' } });
    await expect.poll(connection.state).toMatchObject({ state: 'up' });
  });

  it('a failed ProxyCommand that printed a documentation URL, not a sign-on URL, is restarted automatically', async () => {
    const { connection, path } = await failLoginAfter(
      'echo For a faster tunnel, see https://docs.example/numpy >&2',
    );
    await expect.poll(() => readFileSync(path('starts'), 'utf8')).toContain('\n\n');
    writeFileSync(path('token'), '');
    await expect.poll(connection.state).toMatchObject({ state: 'up' });
  });
});

describe.skipIf(missingToolReason('sshd') !== undefined)('an ssh agent', () => {
  const SIGN_REQUEST = 13;
  const FAILURE = Buffer.of(0, 0, 0, 1, 5);

  /**
   * Puts the key in a real agent behind a simulated hardware token, which takes 1 s to sign and fails if `refuses`
   * returns true.
   */
  const agentWithToken = async (refuses: (isBusy: boolean) => boolean) => {
    const { configFile, configure, path } = await setUpSshd();
    const agent = spawn('ssh-agent', ['-D', '-a', path('agent')], { stdio: 'ignore' });
    const ended = once(agent, 'exit');
    onTestFinished(async () => void (agent.kill() && (await ended)));
    await expect.poll(() => existsSync(path('agent'))).toBe(true);
    execFileSync('ssh-add', ['-q', path('id')], { env: { ...process.env, SSH_AUTH_SOCK: path('agent') } });
    rmSync(path('id'));
    let isBusy = false;
    let requests = 0;
    const token = createServer((client) => {
      const agentSocket = connect(path('agent')).on('error', () => {});
      agentSocket.pipe(client);
      let received = Buffer.alloc(0);
      client.on('error', () => {}).on('close', () => agentSocket.destroy());
      client.on('data', (chunk: Buffer) => {
        received = Buffer.concat([received, chunk]);
        if (received.length < 4 || received.length < 4 + received.readUInt32BE()) return;
        const request = received;
        received = Buffer.alloc(0);
        if (request[4] !== SIGN_REQUEST) return void agentSocket.write(request);
        requests += 1;
        if (refuses(isBusy)) return void client.write(FAILURE);
        isBusy = true;
        setTimeout(() => {
          isBusy = false;
          agentSocket.write(request);
        }, 1000);
      });
    }).listen(path('token'));
    onTestFinished(() => void token.close());
    await once(token, 'listening');
    configure(`IdentityAgent ${path('token')}`);
    return { configFile, requests: () => requests };
  };

  it('logins to five nodes all succeed although the ssh agent refuses concurrent signing requests', async () => {
    const { configFile, requests } = await agentWithToken((isBusy) => isBusy);
    const names = ['a', 'b', 'c', 'd', 'e'];
    const { connections } = openSshPool(configFile, names);
    const results = await Promise.all(
      names.map((name) => connections.connection(name)?.run(['true'], { timeoutMs: 4000 })),
    );
    expect(results).toMatchObject(names.map(() => ({ ok: true })));
    expect(requests()).toBeGreaterThan(names.length);
  });

  it('an ssh agent that always refuses to sign is reported as the cause of the failed login after two signing requests', async () => {
    const { configFile, requests } = await agentWithToken(() => true);
    const { connection, connections } = openSshPool(configFile);
    const failure = { kind: 'agent', detail: expect.stringContaining('agent refused operation') as unknown };
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ failure });
    expect([requests(), connections.hasGivenUp()]).toEqual([2, true]);
    expect(await connections.testLogin('node01', NEVER_ABORTED)).toMatchObject({ failure });
  });
});

it.skipIf(missingToolReason('sshd') ?? missingToolReason('tinysshd'))(
  'reports a tinyssh server as unsupported, both for commands and in the login test',
  async () => {
    const { configFile, configure, path } = await setUpSshd();
    execFileSync(toolPath('tinysshd-makekey') ?? '', ['-q', path('keys')]);
    configure(`ProxyCommand ${toolPath('tinysshd')} -q ${path('keys')}`);
    const { connection, connections } = openSshPool(configFile);
    const failure = { kind: 'unsupported', detail: expect.stringContaining('tinyssh') as unknown };
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ failure });
    expect(await connections.testLogin('node01', NEVER_ABORTED)).toMatchObject({ failure });
  },
);
