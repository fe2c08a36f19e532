/** Tests how a byte stream is split into D-Bus messages, and that invalid headers are refused. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  DbusError,
  encodeMessage,
  Frames,
  MESSAGE_TYPE,
} from '../../../../../src/observe/systemd/dbus/message.ts';

const signal = (text: string, serial: number): Buffer =>
  encodeMessage({
    type: MESSAGE_TYPE.signal,
    serial,
    path: '/a',
    interface: 'a.b',
    member: 'C',
    signature: 's',
    body: [text],
  });

/** Cuts bytes at the given places, which may be in any order. */
const splitAt = (bytes: Buffer, offsets: readonly number[]): Buffer[] => {
  const sorted = [...new Set(offsets.map((offset) => offset % (bytes.length + 1)))].sort((a, b) => a - b);
  return [0, ...sorted].map((from, index) => bytes.subarray(from, sorted[index] ?? bytes.length));
};

describe('the reader of D-Bus frames', () => {
  it('the D-Bus frame reader returns the same messages however the bytes are split', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string(), { minLength: 1 }), fc.array(fc.nat()), (texts, offsets) => {
        const messages = texts.map((text, index) => signal(text, index + 1));
        const frames = new Frames();
        const received = splitAt(Buffer.concat(messages), offsets).flatMap((chunk) => frames.feed(chunk));
        expect(received.map((message) => message.toString('hex'))).toEqual(
          messages.map((message) => message.toString('hex')),
        );
      }),
    );
  });

  it('the D-Bus frame reader refuses a message of 2 GB as soon as the header arrives', () => {
    const header = signal('x', 1).subarray(0, 16);
    header.writeUInt32LE(2 ** 31, 4);
    expect(() => new Frames().feed(header)).toThrow(DbusError);
    header.writeUInt32LE(8, 4);
    header.writeUInt32LE(2 ** 32 - 1, 12);
    expect(() => new Frames().feed(header)).toThrow(/4294967320 bytes/);
  });

  it.each([
    ['an invalid byte order', 0, 0x78],
    ['an invalid message type', 1, 0],
    ['another version of the protocol', 3, 2],
  ])('the D-Bus frame reader refuses a message with a bad header: %s', (_, offset, value) => {
    const message = Buffer.from(signal('x', 1));
    message[offset] = value;
    expect(() => new Frames().feed(message)).toThrow(DbusError);
  });

  it('random bytes make the D-Bus frame reader throw no error other than DbusError', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 200 })), (chunks) => {
        const frames = new Frames();
        try {
          for (const chunk of chunks) frames.feed(Buffer.from(chunk));
        } catch (error) {
          expect(error).toBeInstanceOf(DbusError);
        }
      }),
    );
  });
});
