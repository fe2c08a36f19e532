/** Tests what becomes of the words that a node has for people at login, with the real ssh client. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { takeSnapshot } from '../../../../src/observe/systemd/snapshot.ts';
import { behindJump } from '../../../helpers/jump-host.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { answer, realShell, type SshServerOptions, startSshServer } from '../../../helpers/ssh-server.ts';

const open = async (options: SshServerOptions) => {
  const server = await startSshServer(options);
  onTestFinished(server.close);
  return { server, ...linksTo(server.configFile) };
};
const ANSWER = { timeoutMs: 30_000 };

describe('a banner', () => {
  const banner = '# One more check is needed.\n# Please open https://login.example/a/0123\n';

  it.each(['node', 'jump host'])('with a link is shown while the login to a %s waits', async (host) => {
    const { promise: approval, resolve: approve } = Promise.withResolvers<void>();
    const { connection } =
      host === 'node'
        ? await open({ banner, approval })
        : linksTo((await behindJump({ banner, approval })).configFile);
    const first = connection.run(['true'], ANSWER);
    const detail = expect.stringContaining('needed. Please open https://login.example/a/0123') as unknown;
    await expect.poll(connection.state).toMatchObject({ failure: { kind: 'approval', detail } });
    approve();
    await expect.poll(connection.state).toMatchObject({ state: 'up' });
    expect(await first).toMatchObject({ ok: true });
  });

  it('does not change the kind of a refusal by PAM behind a jump host', async () => {
    const node = { banner: 'Idle sessions are timed out.\n', refusal: 'Closed until 5 pm.\n' };
    const { connection } = linksTo((await behindJump({}, 'ProxyJump jump', node)).configFile);
    expect(await connection.run(['true'], ANSWER)).toMatchObject({ failure: { kind: 'auth' } });
  });

  it('is quoted with a refused login, and does not change its kind', async () => {
    const { connection } = await open({
      wrongKey: true,
      banner: 'Host key verification failed? Ask the help desk.\n',
    });
    const detail = expect.stringMatching(/\(publickey\); login banner: .* Ask the help desk\.$/u) as unknown;
    expect(await connection.run(['true'], ANSWER)).toMatchObject({ failure: { kind: 'auth', detail } });
  });
});

describe('a forced command that answers with a sentence', () => {
  const sentence = 'Please log in as "admin", not as "ops".';
  const failure = {
    kind: 'no-commands',
    detail: expect.stringContaining(sentence) as unknown,
    remedy: expect.stringContaining('ssh.user') as unknown,
  };

  it('is quoted', async () => {
    const { connection } = await open({ exec: (_, channel) => answer(channel, 142, `${sentence}\n\n`) });
    expect(await takeSnapshot(connection, [], { clock: systemClock, ...ANSWER })).toMatchObject({ failure });
  });

  it('is quoted, too, if it then waits for longer than the question does', async () => {
    const { connection } = await open({ exec: (_, channel) => channel.write(`${sentence}\n\n`) });
    const snapshot = () => takeSnapshot(connection, [], { clock: systemClock, timeoutMs: 1500 });
    await expect.poll(snapshot).toMatchObject({ failure });
  });
});

it.each([false, true])(
  'a login script without a line end is part of no answer; repeated: %s',
  async (isShared) => {
    const { connection } = await open({
      exec: (command, channel) => realShell(`printf 'Welcome\\n\\033]0;title\\007'; ${command}`, channel),
    });
    const marked = await connection.runLine('echo plasmatop:begin', { ...ANSWER, isShared });
    expect(marked).toMatchObject({ stdout: 'Welcome\nplasmatop:begin\n' });
    expect(await connection.run(['echo', 'Id=a'], ANSWER)).toMatchObject({ stdout: 'Welcome\nId=a\n' });
  },
);

it('a question is answered although a process that hangs keeps its session open', async () => {
  const { connection } = await open({ exec: (_, channel) => channel.write('1\nplasmatop:end\n') });
  expect(await connection.runLine('echo 1; echo plasmatop:end', ANSWER)).toMatchObject({
    ok: true,
    exitCode: 0,
  });
});
