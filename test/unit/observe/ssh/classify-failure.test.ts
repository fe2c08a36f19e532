/** Tests how the error output of the OpenSSH client is classified into kinds of connection failure. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sshFailureText } from '../../../../src/diagnose/reasons/ssh-text.ts';
import type { SshFailureKind } from '../../../../src/model/observation.ts';
import { classifyConnection } from '../../../../src/observe/ssh/classify-failure.ts';

/** What the OpenSSH client really printed, see test/fixtures/ssh. */
const recordedStderr = (name: string): string =>
  readFileSync(new URL(`../../../fixtures/ssh/${name}`, import.meta.url), 'utf8');

describe('classifyConnection', () => {
  it.each<[string, SshFailureKind, string]>([
    [
      'ssh-hostkey-changed.err',
      'host-key-changed',
      'Host key for node03 has changed and you have requested strict checking.',
    ],
    ['ssh-hostkey-unknown.err', 'host-key-unknown', 'Host key verification failed.'],
    ['ssh-off-node.err', 'refused', 'ssh: connect to host 10.77.0.12 port 22: Connection refused'],
    ['ssh-port-closed.err', 'refused', 'ssh: connect to host 10.77.0.11 port 2222: Connection refused'],
    ['ssh-while-booting.err', 'refused', 'ssh: connect to host 10.77.0.11 port 22: Connection refused'],
    ['ssh-unknown-host.err', 'unreachable', 'ssh: connect to host 10.77.0.99 port 22: No route to host'],
    ['off-ssh.err', 'timeout', 'ssh: connect to host 10.77.0.12 port 22: Connection timed out'],
    ['cut-drop-new-ssh.err', 'timeout', 'ssh: connect to host 10.77.0.13 port 22: Connection timed out'],
    ['cut-link-new-ssh.err', 'timeout', 'ssh: connect to host 10.77.0.13 port 22: Connection timed out'],
    ['cut-drop-mux-cmd.err', 'timeout', 'ssh: connect to host 10.77.0.13 port 22: Connection timed out'],
    ['perm-root-login.err', 'auth', 'root@10.77.0.11: Permission denied (publickey).'],
    ['parallel-30-maxstartups.out', 'busy', '8 kex_exchange_identification: read: Connection reset by peer'],
  ])('classifies the recorded output %s as %s', (name, kind, detail) => {
    const failure = classifyConnection(recordedStderr(name));
    expect(failure).toMatchObject({ kind, detail });
    expect(failure.remedy).not.toBe('');
  });

  it.each<[string, SshFailureKind]>([
    ['ssh: Could not resolve hostname nowhere: Name or service not known', 'dns'],
    ['command-line: line 0: Bad configuration option: nosuch', 'config'],
    ["Can't open user config file /x: No such file or directory", 'config'],
    ['Unable to negotiate with 10.0.0.1 port 22: no matching key exchange method found.', 'config'],
    ['Connection timed out during banner exchange\r\nConnection to 10.0.0.1 port 22 timed out', 'timeout'],
    ['Timeout, server 10.0.0.1 not responding.\r\n', 'timeout'],
    ['Received disconnect from 10.0.0.1 port 22:2: Too many authentication failures', 'auth'],
    [
      'channel 0: open failed: connect failed: No route to host\r\nstdio forwarding failed\r\nkex_exchange_identification: Connection closed by remote host',
      'unreachable',
    ],
    ['Connection to 10.0.0.1 closed by remote host.', 'closed'],
    ['Load key "/k": invalid format\r\nops@a: Permission denied (publickey).', 'auth'],
    ['Load key "/k": invalid format\r\nops@a: Permission denied (password).', 'interactive-auth'],
    [
      'Load key "/k": invalid format\r\nops@jump: Permission denied (publickey).\r\nConnection closed by UNKNOWN port 65535',
      'auth',
    ],
    ['something else', 'closed'],
    ['', 'closed'],
  ])('classifies the message %j as %s', (text, kind) => {
    expect(classifyConnection(text).kind).toBe(kind);
  });

  it.each([
    ['command-line: line 0: Bad configuration option: nosuch', 'ssh rejects its configuration', 'ssh_config'],
    [
      'unix_listener: cannot bind to path /tmp/x: Read-only file system',
      'this host has no place for the ssh sockets',
      'TMPDIR',
    ],
    [
      'Unable to negotiate with 10.0.0.1 port 22: no matching cipher found.',
      'the handshake fails',
      'algorithm',
    ],
  ])('blames the configuration of ssh only if ssh rejects it (%s)', (stderr, text, remedy) => {
    const failure = classifyConnection(stderr);
    expect(sshFailureText(failure)).toBe(text);
    expect(failure.remedy).toContain(remedy);
  });

  it.each([
    ['Closed until 5 pm.\r\nConnection closed by 10.0.0.1 port 22', 'Closed until 5 pm.'],
    ['Received disconnect from 10.0.0.1 port 22:11: bye\r\nDisconnected from 10.0.0.1 port 22', /: bye$/],
    ['Connection closed by 10.0.0.1 port 22', 'Connection closed by 10.0.0.1 port 22'],
  ])('uses the last message of the server as the detail: %j', (text, detail) => {
    const expected = typeof detail === 'string' ? detail : expect.stringMatching(detail);
    expect(classifyConnection(text)).toMatchObject({ kind: 'closed', detail: expected as unknown });
  });

  it.each([
    ['ssh: connect to host 10.0.0.9 port 22: Connection refused', true],
    ['ssh: Could not resolve hostname jump: Name or service not known', true],
    ['ops@10.0.0.9: Permission denied (publickey).', true],
    ['channel 0: open failed: connect failed: Connection refused\r\nstdio forwarding failed', undefined],
  ])('detects whether the jump host itself has failed: %j', (text, atJump) => {
    const closed = 'kex_exchange_identification: Connection closed by remote host';
    expect(classifyConnection(`${text}\r\n${closed}`).atJump).toBe(atJump);
    expect(classifyConnection(text).atJump).toBeUndefined();
  });

  it('removes control characters from any message', async () => {
    expect(classifyConnection('\u001b]52;c;AAAA\u0007root@x: Permission denied (publickey).').detail).toBe(
      '·root@x: Permission denied (publickey).',
    );
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const { detail, remedy } = classifyConnection(text);
        expect(`${detail}${remedy}`).not.toMatch(/[\u0000-\u001f\u007f-\u009f]/u);
        expect(detail).not.toBe('');
      }),
    );
  });
});
