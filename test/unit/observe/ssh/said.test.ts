/** Tests how a banner is told from the lines of ssh itself. */
import { expect, it } from 'vitest';
import { splitBanner } from '../../../../src/observe/ssh/banner.ts';
import { classifyConnection } from '../../../../src/observe/ssh/classify-failure.ts';

it.each([
  ['Idle sessions are timed out.', 'closed'],
  ['channel 0: open failed: connect failed: Connection timed out\r\nstdio forwarding failed', 'timeout'],
  ['nc: Connection refused\r\nkex_exchange_identification: Connection closed by remote host', 'refused'],
])('behind a proxy, a connection that is closed after %j is %s', (text, kind) => {
  const { sshOutput } = splitBanner(`${text}\r\nConnection closed by UNKNOWN port 65535\r\n`, true);
  expect(classifyConnection(sshOutput).kind).toBe(kind);
});

it('a line between stars is part of the banner, unless it is the warning of OpenSSH', () => {
  const lines = [
    '** WARNING: connection is not using a post-quantum key exchange algorithm.',
    '** This session may be vulnerable to "store now, decrypt later" attacks.',
    '** The server may need to be upgraded. See https://openssh.com/pq.html',
    '** To log in, visit https://x/y **',
  ];
  expect(splitBanner(lines.join('\r\n'), false).banner).toBe('To log in, visit https://x/y **');
});
