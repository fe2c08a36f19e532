/** Reads and writes D-Bus: splits a byte stream into messages, decodes and encodes them, and names objects. Pure. */
import DBusBuffer, { type SignatureTree } from '@homebridge/dbus-native/lib/dbus-buffer.js';
import native from '@homebridge/dbus-native/lib/message.js';

/** The protocol allows 128 MiB; the answers expected here are far smaller than this. */
const MESSAGE_BYTES_MAX = 1024 * 1024;
const HEADER_BYTES = 16;
const LITTLE_ENDIAN = 0x6c;
const BIG_ENDIAN = 0x42;
const VERSION = 1;

/** The bytes are not D-Bus, or exceed a limit. */
export class DbusError extends Error {}

/** The length of the message that begins with these 16 bytes. Throws a DbusError. */
const lengthOf = (header: Buffer): number => {
  const [byteOrder, type = 0, , version] = header;
  if ((byteOrder !== LITTLE_ENDIAN && byteOrder !== BIG_ENDIAN) || version !== VERSION || type === 0) {
    throw new DbusError('the answer is not a D-Bus message');
  }
  const read = (offset: number): number =>
    byteOrder === LITTLE_ENDIAN ? header.readUInt32LE(offset) : header.readUInt32BE(offset);
  const bodyBytes = read(4);
  const headerFieldBytes = read(12);
  // The header is padded to a multiple of eight bytes.
  const length = HEADER_BYTES + Math.ceil(headerFieldBytes / 8) * 8 + bodyBytes;
  if (length > MESSAGE_BYTES_MAX) throw new DbusError(`a message of ${length} bytes was announced`);
  return length;
};

/** Collects bytes and returns whole messages; holds at most one message and one chunk. */
export class Frames {
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  #neededBytes = HEADER_BYTES;

  /** The messages that `chunk` completes. Throws a DbusError; after that nothing more can be read. */
  feed(chunk: Buffer): readonly Buffer[] {
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes < this.#neededBytes) return [];
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks, this.#bufferedBytes);
    const messages: Buffer[] = [];
    let offset = 0;
    this.#neededBytes = HEADER_BYTES;
    while (bytes.length - offset >= HEADER_BYTES) {
      const length = lengthOf(bytes.subarray(offset, offset + HEADER_BYTES));
      if (bytes.length - offset < length) {
        this.#neededBytes = length;
        break;
      }
      messages.push(bytes.subarray(offset, offset + length));
      offset += length;
    }
    const remainder = bytes.subarray(offset);
    this.#chunks = remainder.length === 0 ? [] : [remainder];
    this.#bufferedBytes = remainder.length;
    return messages;
  }
}

export const MESSAGE_TYPE = { call: 1, reply: 2, error: 3, signal: 4 } as const;

type HeaderFields = {
  readonly path?: string;
  readonly interface?: string;
  readonly member?: string;
  readonly errorName?: string;
  readonly replySerial?: number;
  readonly sender?: string;
};

export type OutgoingMessage = HeaderFields & {
  readonly type: (typeof MESSAGE_TYPE)[keyof typeof MESSAGE_TYPE];
  /** Starts at 1. */
  readonly serial: number;
  readonly destination?: string;
  /** A variant is written as [signature, value], a dict as an array of [key, value]. */
  readonly signature?: string;
  readonly body?: readonly unknown[];
};

/** A received message. Its fields come from the other side and are not sanitised. */
export type Message = HeaderFields & {
  readonly type: number;
  readonly serial: number;
  /**
   * Decodes the body: a variant is [type, [value]], bytes are a Buffer, 64-bit numbers are doubles. Throws a DbusError.
   */
  readonly body: () => readonly unknown[];
};

/** The specification allows 32 nested arrays and 32 nested structs. */
const DEPTH_MAX = 64;
/** Values in one message; the largest that systemd sends has a few hundred. */
const VALUES_MAX = 20_000;
const SIGNATURE_MAX = 255;

/** The library's decoder, with limits on depth, number of values and length, because its input is untrusted. */
class BoundedBuffer extends DBusBuffer {
  #depth = 0;
  #values = 0;

  override readTree(tree: SignatureTree): unknown {
    this.#depth += 1;
    this.#values += 1;
    if (this.#depth > DEPTH_MAX || this.#values > VALUES_MAX)
      throw new DbusError('a message of too many values');
    const value = super.readTree(tree);
    this.#depth -= 1;
    return value;
  }

  // A struct without members takes no bytes, so reading an array of them would never end.
  override readStruct(struct: readonly SignatureTree[]): unknown[] {
    if (struct.length === 0) throw new DbusError('a struct without members');
    return super.readStruct(struct);
  }

  override readArray(element: SignatureTree, bytes: number): unknown {
    this.#check(bytes);
    return super.readArray(element, bytes);
  }

  override readInt8(): number {
    this.#check(1);
    return super.readInt8();
  }

  override readString(length: number): string {
    this.#check(length + 1);
    return super.readString(length);
  }

  #check(bytes: number): void {
    if (this.pos + bytes > this.buffer.length) throw new DbusError('a message that ends too early');
  }
}

/** Turns all errors of the library and of Node into a DbusError. */
const withDbusErrors = <T>(read: () => T): T => {
  try {
    return read();
  } catch (error) {
    if (error instanceof DbusError) throw error;
    throw new DbusError('a message that cannot be read');
  }
};

const FIELD = {
  path: 1,
  interface: 2,
  member: 3,
  errorName: 4,
  replySerial: 5,
  sender: 7,
  signature: 8,
} as const;

const asString = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
const asNumber = (value: unknown): number | undefined => (typeof value === 'number' ? value : undefined);

/** Decodes the header of a whole message, as returned by `Frames`. Throws a DbusError. */
export const decodeMessage = (bytes: Buffer): Message =>
  withDbusErrors(() => {
    const buffer = new BoundedBuffer(bytes, 0, { littleEndian: bytes[0] === LITTLE_ENDIAN });
    const [, type, , , , serial, fields] = buffer.read('yyyyuua(yv)');
    const headerFields = new Map<unknown, unknown>();
    for (const field of Array.isArray(fields) ? fields : []) headerFields.set(field[0], field[1]?.[1]?.[0]);
    const signature = asString(headerFields.get(FIELD.signature)) ?? '';
    return {
      type: asNumber(type) ?? 0,
      serial: asNumber(serial) ?? 0,
      path: asString(headerFields.get(FIELD.path)),
      interface: asString(headerFields.get(FIELD.interface)),
      member: asString(headerFields.get(FIELD.member)),
      errorName: asString(headerFields.get(FIELD.errorName)),
      replySerial: asNumber(headerFields.get(FIELD.replySerial)),
      sender: asString(headerFields.get(FIELD.sender)),
      body: () =>
        withDbusErrors(() => {
          if (signature === '') return [];
          if (signature.length > SIGNATURE_MAX) throw new DbusError('a signature that is too long');
          const offset = buffer.pos;
          buffer.align(3);
          const body = buffer.read(signature);
          buffer.pos = offset;
          return body;
        }),
    };
  });

/** Encodes a message. Throws when the body does not match its signature, which is a bug in the caller. */
export const encodeMessage = (message: OutgoingMessage): Buffer => native.marshall(message);

/**
 * Escapes a name for an object path, as in `chainfire_2eservice`. Every byte that is not a letter or digit, and a digit
 * at the start, is written in hex.
 */
export const busLabel = (name: string): string => {
  if (name === '') return '_';
  return [...Buffer.from(name)]
    .map((byte, index) => {
      const char = String.fromCharCode(byte);
      const isPlain = /[A-Za-z]/u.test(char) || (index > 0 && /\d/u.test(char));
      return isPlain ? char : `_${byte.toString(16).padStart(2, '0')}`;
    })
    .join('');
};

/** The name behind a label; undefined for an invalid label. The name comes from a node, and is not sanitised. */
export const nameOfLabel = (label: string): string | undefined => {
  if (!/^(?:[A-Za-z0-9]|_[0-9a-f]{2})+$/u.test(label)) return undefined;
  const bytes = label.replaceAll(/_([0-9a-f]{2})/gu, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(bytes, 'latin1').toString();
};
