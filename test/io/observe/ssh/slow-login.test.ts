/** Tests logins that need time or fail for a reason on the way: tunnels, ssh agents and tinyssh. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, chmodSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { effectiveSsh } from '../../../../src/observe/ssh/effective-config.ts';
import { behindJump } from '../../../helpers/jump-host.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { createServers } from '../../../helpers/servers.ts';
import { startSshd } from '../../../helpers/sshd.ts';
import { toolOrSkip, toolPath } from '../../../helpers/tool.ts';

const LIMIT = { timeoutMs: 30_000 };
/** Less than any of the slow logins here needs. */
const SHORT_MS = 2000;
const NEVER = new AbortController().signal;

const serve = async () => {
  const { configFile, close } = await startSshd();
  onTestFinished(close);
  const path = (name: string): string => join(dirname(configFile), name);
  const configure = (line: string): void => appendFileSync(configFile, `  ${line}\n`);
  return { configFile, path, configure };
};

/** Writes a ProxyCommand that runs `script` before it connects, and returns its line for ssh_config. */
const tunnel = (file: string, script: string): string => {
  const carry = 'exec 3<>"/dev/tcp/$1/$2"; exec 4<&0; cat <&4 >&3 & exec cat <&3';
  writeFileSync(file, `cd ${dirname(file)}; echo >>starts\n${script}\n${carry}\n`);
  return `ProxyCommand bash ${file} %h %p`;
};

describe.skipIf(toolOrSkip('sshd') !== undefined)('ConnectTimeout', () => {
  it('is that of the options, else that of ssh_config', async () => {
    const { configFile, configure } = await serve();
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
  ])('decides whether the first command waits for a server that answers late: "%s"', async (line, result) => {
    const { configFile } = await serve();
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
    const { connection } = linksTo(configFile, ['node01'], SHORT_MS);
    expect(await connection.run(['true'], { timeoutMs: 1.5 * SHORT_MS })).toMatchObject(result);
  });
});

describe.skipIf(toolOrSkip('sshd') !== undefined)('a ProxyCommand', () => {
  it('gets more time than a plain connection, and the first command waits for it', async () => {
    const { configFile, configure, path } = await serve();
    configure(tunnel(path('tunnel'), 'sleep 4'));
    const { connection } = linksTo(configFile, ['node01'], SHORT_MS);
    expect(await connection.run(['true'], { timeoutMs: 3000 })).toMatchObject({ ok: true });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
  });

  it('gets that time on the way to a jump host, too', async () => {
    const { configFile, jump } = await behindJump({});
    appendFileSync(configFile, `  ${tunnel(join(jump.directory, 'tunnel'), 'sleep 4')}\n`);
    const { connection } = linksTo(configFile, ['node01'], SHORT_MS);
    expect(await connection.run(['true'], { timeoutMs: 3000 })).toMatchObject({ ok: true });
  });

  it('does not hold up the test of a login with a child that outlives ssh', async () => {
    const { configFile, configure, path } = await serve();
    // The child keeps the stderr of ssh open until the test's directory is removed.
    configure(tunnel(path('tunnel'), 'while [ -e starts ]; do sleep 0.2; done >/dev/null &'));
    const login = await linksTo(configFile).connections.testLogin('node01', NEVER);
    expect([login.isAuthenticated, login.failure]).toEqual([true, undefined]);
  });

  const SIGN_ON = 'echo A browser was opened. If not, sign in at https://login.example/device >&2';

  it('is started once for a sign-on that takes longer than ConnectTimeout', async () => {
    const { configFile, configure, path } = await serve();
    configure('ConnectTimeout 1');
    configure(
      tunnel(path('tunnel'), `${SIGN_ON}; until [ -e token ]; do sleep 0.1; kill -0 $PPID || exit; done`),
    );
    const { connection } = linksTo(configFile, ['node01'], 1000);
    const first = connection.run(['true'], LIMIT);
    await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval' } });
    writeFileSync(path('token'), '');
    expect(await first).toMatchObject({ ok: true });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
  });

  const giveUpAfter = async (said: string) => {
    const { configFile, configure, path } = await serve();
    const waits = 'until [ -e late ]; do sleep 0.1; kill -0 $PPID || exit; done';
    configure(tunnel(path('tunnel'), `[ -e token ] || { ${said}; ${waits}; exit 1; }`));
    const { connection, connections } = linksTo(configFile);
    void connection.run(['true'], LIMIT);
    await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval' } });
    writeFileSync(path('late'), '');
    return { connection, connections, path };
  };

  it('is not started again without a person after a sign-on that nobody made', async () => {
    const { connection, connections, path } = await giveUpAfter(SIGN_ON);
    await expect.poll(connections.hasGivenUp).toBe(true);
    connections.noteResponse('node01');
    expect(connection.state()).toMatchObject({ failure: { kind: 'asks' } });
    expect(readFileSync(path('starts'), 'utf8')).toBe('\n');
    writeFileSync(path('token'), '');
    await connections.logIn({ onLine: () => {} });
    expect(connection.state().state).toBe('up');
  });

  it('says how to retry after it has waited in silence, and is started by :log in but not by the prompts at startup', async () => {
    const { configFile, configure, path } = await serve();
    configure('ConnectTimeout 1');
    configure(tunnel(path('tunnel'), 'until [ -e token ]; do sleep 0.1; kill -0 $PPID || exit; done'));
    const { connection, connections } = linksTo(configFile, ['node01'], 1000);
    await connection.run(['true'], LIMIT);
    expect(connection.state()).toMatchObject({
      failure: { kind: 'timeout', mayAwaitSignOn: true, remedy: expect.stringContaining(':log in') },
    });
    writeFileSync(path('token'), '');
    await connections.preflight({ interactive: true, write: () => {} });
    expect([connection.state().state, connections.hasGivenUp()]).toEqual(['failed', false]);
    await connections.logIn({ onLine: () => {} });
    expect([connection.state().state, readFileSync(path('starts'), 'utf8')]).toEqual(['up', '\n\n']);
  });

  it('is started again at once if it is a plain relay to a host that does not answer', async () => {
    const { configFile, configure, path } = await serve();
    configure('ConnectTimeout 1');
    tunnel(path('nc'), '[ -e up ] || { touch up; while kill -0 $PPID; do sleep 0.1; done; exit; }');
    writeFileSync(path('nc'), `#!/usr/bin/env bash\n${readFileSync(path('nc'), 'utf8')}`);
    chmodSync(path('nc'), 0o700);
    configure(`ProxyCommand ${path('nc')} %h %p`);
    const { connection } = linksTo(configFile, ['node01'], 1000);
    expect(await connection.run(['true'], LIMIT)).toMatchObject({ failure: { kind: 'timeout' } });
    await expect.poll(connection.state).toMatchObject({ state: 'up' });
  });

  it('is started again if its link was only that of a manual', async () => {
    const { connection, path } = await giveUpAfter(
      'echo For a faster tunnel, see https://docs.example/numpy >&2',
    );
    await expect.poll(() => readFileSync(path('starts'), 'utf8')).toContain('\n\n');
    writeFileSync(path('token'), '');
    await expect.poll(connection.state).toMatchObject({ state: 'up' });
  });
});

describe.skipIf(toolOrSkip('sshd') !== undefined)('an ssh agent', () => {
  const SIGN_REQUEST = 13;
  const FAILURE = Buffer.of(0, 0, 0, 1, 5);

  /** Moves the key into a real agent, behind a token that needs a second to sign and refuses what `refuses` says. */
  const withToken = async (refuses: (isBusy: boolean) => boolean) => {
    const { configFile, configure, path } = await serve();
    const agent = spawn('ssh-agent', ['-D', '-a', path('agent')], { stdio: 'ignore' });
    const ended = once(agent, 'exit');
    onTestFinished(async () => void (agent.kill() && (await ended)));
    await expect.poll(() => existsSync(path('agent'))).toBe(true);
    execFileSync('ssh-add', ['-q', path('id')], { env: { ...process.env, SSH_AUTH_SOCK: path('agent') } });
    rmSync(path('id'));
    let isBusy = false;
    let requests = 0;
    const token = createServer((client) => {
      const real = connect(path('agent')).on('error', () => {});
      real.pipe(client);
      let received = Buffer.alloc(0);
      client.on('error', () => {}).on('close', () => real.destroy());
      client.on('data', (chunk: Buffer) => {
        received = Buffer.concat([received, chunk]);
        if (received.length < 4 || received.length < 4 + received.readUInt32BE()) return;
        const request = received;
        received = Buffer.alloc(0);
        if (request[4] !== SIGN_REQUEST) return void real.write(request);
        requests += 1;
        if (refuses(isBusy)) return void client.write(FAILURE);
        isBusy = true;
        setTimeout(() => {
          isBusy = false;
          real.write(request);
        }, 1000);
      });
    }).listen(path('token'));
    onTestFinished(() => void token.close());
    await once(token, 'listening');
    configure(`IdentityAgent ${path('token')}`);
    return { configFile, requests: () => requests };
  };

  it('that signs one request at a time gets the logins one after the other', async () => {
    const { configFile, requests } = await withToken((isBusy) => isBusy);
    const names = ['a', 'b', 'c', 'd', 'e'];
    const { connections } = linksTo(configFile, names);
    const ran = await Promise.all(
      names.map((name) => connections.connection(name)?.run(['true'], { timeoutMs: 4000 })),
    );
    expect(ran).toMatchObject(names.map(() => ({ ok: true })));
    expect(requests()).toBeGreaterThan(names.length);
  });

  it('that always refuses is named, and is asked only twice', async () => {
    const { configFile, requests } = await withToken(() => true);
    const { connection, connections } = linksTo(configFile);
    const failure = { kind: 'agent', detail: expect.stringContaining('agent refused operation') as unknown };
    expect(await connection.run(['true'], LIMIT)).toMatchObject({ failure });
    expect([requests(), connections.hasGivenUp()]).toEqual([2, true]);
    expect(await connections.testLogin('node01', NEVER)).toMatchObject({ failure });
  });
});

it.skipIf(toolOrSkip('sshd') ?? toolOrSkip('tinysshd'))('tinyssh is named, by the doctor too', async () => {
  const { configFile, configure, path } = await serve();
  execFileSync(toolPath('tinysshd-makekey') ?? '', ['-q', path('keys')]);
  configure(`ProxyCommand ${toolPath('tinysshd')} -q ${path('keys')}`);
  const { connection, connections } = linksTo(configFile);
  const failure = { kind: 'unsupported', detail: expect.stringContaining('tinyssh') as unknown };
  expect(await connection.run(['true'], LIMIT)).toMatchObject({ failure });
  expect(await connections.testLogin('node01', NEVER)).toMatchObject({ failure });
});
