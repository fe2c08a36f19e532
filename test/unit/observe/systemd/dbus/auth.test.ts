/** Tests the client side of the D-Bus authentication handshake. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Auth } from '../../../../../src/observe/systemd/bus-client.ts';
import { DbusError } from '../../../../../src/observe/systemd/dbus/message.ts';

const OK = `OK ${'0123456789abcdef'.repeat(2)}\r\n`;
/** Feeds text from the server. Returns the client's reply, and any bytes after the end of the handshake. */
const feedText = (auth: Auth, text: string): { readonly send: string; readonly rest: string | undefined } => {
  const { send, rest } = auth.feed(Buffer.from(text, 'latin1'));
  return { send, rest: rest?.toString('latin1') };
};

describe('D-Bus authentication', () => {
  it('the D-Bus handshake logs in without naming a user, and passes on the bytes that arrive after the OK line', () => {
    const auth = new Auth();
    expect(feedText(auth, 'DATA\r\n')).toEqual({ send: 'DATA\r\n', rest: undefined });
    expect(feedText(auth, `${OK}l\u0002`)).toEqual({ send: 'BEGIN\r\n', rest: 'l\u0002' });
  });

  it('the D-Bus handshake falls back to ANONYMOUS after a first rejection, and fails after a second rejection', () => {
    const auth = new Auth();
    expect(feedText(auth, 'REJECTED EXTERNAL ANONYMOUS\r\n').send).toBe('AUTH ANONYMOUS\r\n');
    expect(feedText(auth, OK).send).toBe('BEGIN\r\n');

    const refused = new Auth();
    feedText(refused, 'REJECTED\r\n');
    expect(() => feedText(refused, 'REJECTED\r\n')).toThrow(DbusError);
  });

  it('the D-Bus handshake ignores login script output that has no trailing newline', () => {
    expect(feedText(new Auth(), '\u001b[mDATA\r\n').send).toBe('DATA\r\n');
    expect(feedText(new Auth(), `\u001b[m${OK}`).send).toBe('BEGIN\r\n');
  });

  it('the D-Bus handshake skips the output of login scripts, up to a limit', () => {
    const auth = new Auth();
    expect(feedText(auth, 'Welcome to node02!\nDATABASE host\nDATA\r\n').send).toBe('DATA\r\n');
    expect(() => {
      for (let line = 0; line < 2000; line++) feedText(auth, `${'yes '.repeat(20)}\n`);
    }).toThrow(DbusError);
  });

  it('the D-Bus handshake works however the bytes are split', async () => {
    const bytes = Buffer.from(`hello\nDATA\r\n${OK}rest`);
    await fc.assert(
      fc.property(fc.nat({ max: bytes.length }), (splitAt) => {
        const auth = new Auth();
        const first = auth.feed(bytes.subarray(0, splitAt));
        const second =
          first.rest === undefined
            ? auth.feed(bytes.subarray(splitAt))
            : { send: '', rest: bytes.subarray(splitAt) };
        expect(first.send + second.send).toBe('DATA\r\nBEGIN\r\n');
        expect((first.rest?.toString() ?? '') + (second.rest?.toString() ?? '')).toBe('rest');
      }),
    );
  });
});
