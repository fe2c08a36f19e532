/** Tests how login banners, forced-command messages and login script output are handled, with the real ssh client. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { takeSnapshot } from '../../../../src/observe/systemd/snapshot.ts';
import { startNodeBehindJumpHost } from '../../../helpers/jump-host.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import {
  finishCommand,
  realShell,
  type SshServerOptions,
  startSshServer,
} from '../../../helpers/ssh-server.ts';

const connectTo = async (options: SshServerOptions) => {
  const server = await startSshServer(options);
  onTestFinished(server.close);
  return { server, ...openSshPool(server.configFile) };
};
const RUN_OPTIONS = { timeoutMs: 30_000 };

describe('a login banner', () => {
  const banner = '# One more check is needed.\n# Please open https://login.example/a/0123\n';

  it.each(['node', 'jump host'])(
    'a login banner that contains an approval URL is shown while the login to a %s awaits approval',
    async (host) => {
      const { promise: approval, resolve: approve } = Promise.withResolvers<void>();
      const { connection } =
        host === 'node'
          ? await connectTo({ banner, approval })
          : openSshPool((await startNodeBehindJumpHost({ banner, approval })).configFile);
      const firstCommand = connection.run(['true'], RUN_OPTIONS);
      const detail = expect.stringContaining('needed. Please open https://login.example/a/0123') as unknown;
      await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval', detail } });
      approve();
      await expect.poll(connection.state).toMatchObject({ state: 'up' });
      expect(await firstCommand).toMatchObject({ ok: true });
    },
  );

  it('a login banner that says "timed out" does not hide the authentication failure of a node behind a jump host', async () => {
    const node = { banner: 'Idle sessions are timed out.\n', refusal: 'Closed until 5 pm.\n' };
    const { connection } = openSshPool(
      (await startNodeBehindJumpHost({}, 'ProxyJump jump', node)).configFile,
    );
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ failure: { kind: 'auth' } });
  });

  it('a refused login is reported as an authentication failure that quotes the banner, even if the banner resembles a host key error', async () => {
    const { connection } = await connectTo({
      wrongKey: true,
      banner: 'Host key verification failed? Ask the help desk.\n',
    });
    const detail = expect.stringMatching(/\(publickey\); login banner: .* Ask the help desk\.$/u) as unknown;
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ failure: { kind: 'auth', detail } });
  });
});

describe('a forced command that only prints a message', () => {
  const message = 'Please log in as "admin", not as "ops".';
  const failure = {
    kind: 'no-commands',
    detail: expect.stringContaining(message) as unknown,
    remedy: expect.stringContaining('ssh.user') as unknown,
  };

  it('when a forced command prints a message and exits, the snapshot fails and quotes the message', async () => {
    const { connection } = await connectTo({
      exec: (_, channel) => finishCommand(channel, 142, `${message}\n\n`),
    });
    expect(await takeSnapshot(connection, [], { clock: systemClock, ...RUN_OPTIONS })).toMatchObject({
      failure,
    });
  });

  it('when a forced command prints a message and hangs past the timeout, the snapshot fails and quotes the message', async () => {
    const { connection } = await connectTo({ exec: (_, channel) => channel.write(`${message}\n\n`) });
    const snapshot = () => takeSnapshot(connection, [], { clock: systemClock, timeoutMs: 1500 });
    await expect.poll(snapshot).toMatchObject({ failure });
  });
});

it.each([
  ['only read-only commands are allowed', 'update plasmatop-read-only'],
  ['bash: line 1: /usr/bin/cat: Resource temporarily unavailable', 'limits on processes'],
])('exit code 126 is blamed on an old forced command only with its message (%s)', async (stderr, remedy) => {
  const { connection } = await connectTo({
    exec: (_, channel) => finishCommand(channel, 126, '', `${stderr}\n`),
  });
  expect(await takeSnapshot(connection, [], { clock: systemClock, ...RUN_OPTIONS })).toMatchObject({
    failure: { summary: 'it does not run the commands', remedy: expect.stringContaining(remedy) as unknown },
  });
});

it.each([false, true])(
  'strips an unterminated last line of a login script from command output (shared session: %s)',
  async (isShared) => {
    const { connection } = await connectTo({
      exec: (command, channel) => realShell(`printf 'Welcome\\n\\033]0;title\\007'; ${command}`, channel),
    });
    const markerResult = await connection.runLine('echo plasmatop:begin', { ...RUN_OPTIONS, isShared });
    expect(markerResult).toMatchObject({ stdout: 'Welcome\nplasmatop:begin\n' });
    expect(await connection.run(['echo', 'Id=a'], RUN_OPTIONS)).toMatchObject({ stdout: 'Welcome\nId=a\n' });
  },
);

it('a command completes at its end marker even if a hung process keeps the session open', async () => {
  const { connection } = await connectTo({ exec: (_, channel) => channel.write('1\nplasmatop:end\n') });
  expect(await connection.runLine('echo 1; echo plasmatop:end', RUN_OPTIONS)).toMatchObject({
    ok: true,
    exitCode: 0,
  });
});
