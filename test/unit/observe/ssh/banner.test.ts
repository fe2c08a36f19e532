/** Tests how the login banner of a server is separated from the messages of the ssh client. */
import { expect, it } from 'vitest';
import { splitBanner } from '../../../../src/observe/ssh/banner.ts';
import { classifyConnection } from '../../../../src/observe/ssh/classify-failure.ts';

it.each([
  ['Idle sessions are timed out.', 'closed'],
  ['channel 0: open failed: connect failed: Connection timed out\r\nstdio forwarding failed', 'timeout'],
  ['nc: Connection refused\r\nkex_exchange_identification: Connection closed by remote host', 'refused'],
])('classifies a proxied connection that closes after %j as %s', (text, kind) => {
  const { sshOutput } = splitBanner(`${text}\r\nConnection closed by UNKNOWN port 65535\r\n`, true);
  expect(classifyConnection(sshOutput).kind).toBe(kind);
});

it('treats a line that starts with ** as banner text, unless it is the post-quantum warning of OpenSSH', () => {
  const lines = [
    '** WARNING: connection is not using a post-quantum key exchange algorithm.',
    '** This session may be vulnerable to "store now, decrypt later" attacks.',
    '** The server may need to be upgraded. See https://openssh.com/pq.html',
    '** To log in, visit https://x/y **',
  ];
  expect(splitBanner(lines.join('\r\n'), false).banner).toBe('To log in, visit https://x/y **');
});
