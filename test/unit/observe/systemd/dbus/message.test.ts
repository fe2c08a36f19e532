/**
 * Tests the encoding and decoding of D-Bus messages, including malformed ones. In the 16-byte fixed header, the body
 * length is at offset 4, the serial at 8, and the length of the header fields at 12.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  DbusError,
  decodeMessage,
  encodeMessage,
  MESSAGE_TYPE,
} from '../../../../../src/observe/systemd/dbus/message.ts';
import { caseCount } from '../../../../helpers/cases.ts';
import { recordedFrames } from '../bus-recording.ts';

/** A message with this body and this signature, even if they do not match. */
const forgeMessage = (signature: string, body: Buffer): Buffer => {
  const validMessage = encodeMessage({
    type: 4,
    serial: 1,
    path: '/x',
    interface: 'a.b',
    member: 'C',
    signature: 's',
    body: [''],
  });
  // The header's last field is the signature: one character is replaced by a text of any length.
  const offset = validMessage.lastIndexOf(Buffer.from('\u0001g\u0000\u0001s\u0000', 'latin1'));
  const fields = Buffer.concat([
    validMessage.subarray(16, offset + 3),
    Buffer.from([signature.length]),
    Buffer.from(`${signature}\0`, 'latin1'),
  ]);
  const header = Buffer.from(validMessage.subarray(0, 16));
  header.writeUInt32LE(body.length, 4);
  header.writeUInt32LE(fields.length, 12);
  const padding = Buffer.alloc((8 - ((16 + fields.length) % 8)) % 8);
  return Buffer.concat([header, fields, padding, body]);
};

const uint32 = (...values: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(values.length * 4);
  for (const [index, value] of values.entries()) bytes.writeUInt32LE(value, index * 4);
  return bytes;
};

/** Reads the whole body. True if that works, false if it is refused with a DbusError; any other error is thrown. */
const isDecodable = (bytes: Buffer): boolean => {
  try {
    decodeMessage(bytes).body();
    return true;
  } catch (error) {
    if (!(error instanceof DbusError)) throw error;
    return false;
  }
};

describe('D-Bus messages', () => {
  it('an encoded D-Bus message is decoded to the original header and body', async () => {
    const text = fc.string({ unit: 'grapheme' }).filter((each) => !each.includes('\0'));
    const word = fc.stringMatching(/^[A-Za-z]{1,20}$/);
    await fc.assert(
      fc.property(
        fc.record({ serial: fc.integer({ min: 1, max: 2 ** 32 - 1 }), member: word, sender: word }),
        fc.tuple(text, fc.nat(), fc.boolean(), fc.maxSafeNat(), fc.array(text), fc.uint8Array()),
        ({ serial, member, sender }, [stringValue, uint32Value, booleanValue, uint64Value, list, bytes]) => {
          const message = decodeMessage(
            encodeMessage({
              ...{ type: MESSAGE_TYPE.reply, serial, member, sender, replySerial: 3 },
              signature: 'sa{sv}utbasay',
              body: [
                stringValue,
                [['Key', ['(uo)', [uint32Value, '/a']]]],
                uint32Value,
                uint64Value,
                booleanValue,
                list,
                Buffer.from(bytes),
              ],
            }),
          );
          expect(message).toMatchObject({ type: MESSAGE_TYPE.reply, serial, member, sender, replySerial: 3 });
          const [first, dict, ...rest] = message.body();
          expect(first).toBe(stringValue);
          expect(dict).toEqual([['Key', [expect.anything(), [[uint32Value, '/a']]]]]);
          expect(rest).toEqual([uint32Value, uint64Value, booleanValue, list, Buffer.from(bytes)]);
          // The body can be read twice.
          expect(message.body()[0]).toBe(stringValue);
        },
      ),
    );
  });

  it('a big-endian D-Bus message is decoded correctly', () => {
    const littleEndian = forgeMessage('u', uint32(1));
    const bigEndian = Buffer.from(littleEndian);
    bigEndian[0] = 0x42;
    for (const offset of [4, 8, 12]) bigEndian.writeUInt32BE(littleEndian.readUInt32LE(offset), offset);
    // path, interface and member: the length of each text is in the four bytes before it.
    for (const [name, length] of [
      ['/x', 2],
      ['a.b', 3],
      ['C', 1],
    ] as const) {
      bigEndian.writeUInt32BE(length, littleEndian.indexOf(`${name}\0`) - 4);
    }
    bigEndian.writeUInt32BE(1, bigEndian.length - 4);
    expect(decodeMessage(bigEndian)).toMatchObject({ path: '/x', interface: 'a.b', member: 'C' });
    expect(decodeMessage(bigEndian).body()).toEqual([1]);
  });

  it.each([
    ['an array of structs without members', 'a()', uint32(8, 0, 0, 0)],
    ['an array of dicts without members', 'a{}', uint32(8, 0, 0, 0)],
    ['an array of the reserved struct type "r"', 'ar', uint32(8, 0, 0, 0)],
    [
      'an array of empty structs within a variant',
      'v',
      Buffer.from('\u0003a()\u0000\u0000\u0000\u0000\u0008\0\0\0\0\0\0\0\0\0\0\0', 'latin1'),
    ],
    [
      'a signature that runs off the end, in an array',
      'a(g)',
      Buffer.concat([uint32(8, 0), Buffer.alloc(7), Buffer.of(200)]),
    ],
    ['a text that runs off the end', 's', uint32(4_000_000_000)],
    ['an array that runs off the end', 'au', uint32(4_000_000_000, 1)],
    ['bytes that run off the end', 'ay', uint32(4_000_000_000, 1)],
    ['a type that does not exist', '!', uint32(1)],
    ['a struct that is never closed', '(u', uint32(1)],
    ['120 nested structs', `${'('.repeat(120)}u${')'.repeat(120)}`, uint32(1)],
    ['a body that is shorter than its signature', 'ay(u)', uint32(1, 1)],
  ])('a malformed D-Bus message is refused: %s', (_, signature, body) => {
    expect(isDecodable(forgeMessage(signature, body))).toBe(false);
  });

  it('D-Bus messages with too many nested variants are refused', () => {
    expect(isDecodable(forgeMessage('v', Buffer.from('\u0001v\0'.repeat(100_000), 'latin1')))).toBe(false);
  });

  it('a D-Bus message with 900 kB of deeply nested structs is refused', () => {
    const depth = 30;
    const signature = `a${'('.repeat(depth)}y${')'.repeat(depth)}`;
    const body = Buffer.concat([uint32(900_000, 0), Buffer.alloc(900_000)]);
    expect(isDecodable(forgeMessage(signature, body))).toBe(false);
  });

  it('invalid UTF-8 in a D-Bus string is decoded as replacement characters', () => {
    const body = Buffer.concat([uint32(2), Buffer.from([0xff, 0xfe, 0])]);
    expect(decodeMessage(forgeMessage('s', body)).body()).toEqual(['\ufffd\ufffd']);
  });

  it('D-Bus messages that are corrupted or truncated cause no error other than DbusError', async () => {
    const frames = recordedFrames('stop-start');
    await fc.assert(
      fc.property(
        fc.nat({ max: frames.length - 1 }),
        fc.array(fc.tuple(fc.nat(), fc.nat({ max: 255 })), { maxLength: 8 }),
        fc.nat(),
        (index, changes, truncateAt) => {
          const bytes = Buffer.from(frames[index] ?? Buffer.alloc(16));
          for (const [offset, value] of changes) bytes[offset % bytes.length] = value;
          isDecodable(bytes);
          isDecodable(bytes.subarray(0, truncateAt % bytes.length));
        },
      ),
      { numRuns: caseCount(2000) },
    );
  });

  it('D-Bus messages with a random signature and body cause no error other than DbusError', async () => {
    const signature = fc.string({ unit: fc.constantFrom(...'(){}ybnqiuxtdsogavr'), maxLength: 40 });
    await fc.assert(
      fc.property(signature, fc.uint8Array({ maxLength: 300 }), (types, body) => {
        isDecodable(forgeMessage(types, Buffer.from(body)));
      }),
      { numRuns: caseCount(3000) },
    );
  });
});
