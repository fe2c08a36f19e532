/** Reads and writes D-Bus: splits a byte stream into messages, decodes and encodes them, and names objects. Pure. */
import DBusBuffer, { type SignatureTree } from '@homebridge/dbus-native/lib/dbus-buffer.js';
import native from '@homebridge/dbus-native/lib/message.js';

/** The protocol allows 128 MiB; the answers expected here are far smaller than this. */
const MESSAGE_BYTES_MAX = 1024 * 1024;
const HEADER_BYTES = 16;
const LITTLE = 0x6c;
const BIG = 0x42;
const VERSION = 1;

/** The bytes are not D-Bus, or exceed a limit. */
export class DbusError extends Error {}

/** The length of the message that begins with these 16 bytes. Throws a DbusError. */
const lengthOf = (header: Buffer): number => {
  const [order, type = 0, , version] = header;
  if ((order !== LITTLE && order !== BIG) || version !== VERSION || type === 0) {
    throw new DbusError('the answer is not a D-Bus message');
  }
  const read = (at: number): number => (order === LITTLE ? header.readUInt32LE(at) : header.readUInt32BE(at));
  const length = HEADER_BYTES + Math.ceil(read(12) / 8) * 8 + read(4);
  if (length > MESSAGE_BYTES_MAX) throw new DbusError(`a message of ${length} bytes was announced`);
  return length;
};

/** Collects bytes and returns whole messages; holds at most one message and one chunk. */
export class Frames {
  #chunks: Buffer[] = [];
  #held = 0;
  #wanted = HEADER_BYTES;

  /** The messages that `chunk` completes. Throws a DbusError; after that nothing more can be read. */
  feed(chunk: Buffer): readonly Buffer[] {
    this.#chunks.push(chunk);
    this.#held += chunk.length;
    if (this.#held < this.#wanted) return [];
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks, this.#held);
    const messages: Buffer[] = [];
    let at = 0;
    this.#wanted = HEADER_BYTES;
    while (bytes.length - at >= HEADER_BYTES) {
      const length = lengthOf(bytes.subarray(at, at + HEADER_BYTES));
      if (bytes.length - at < length) {
        this.#wanted = length;
        break;
      }
      messages.push(bytes.subarray(at, at + length));
      at += length;
    }
    const rest = bytes.subarray(at);
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#held = rest.length;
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
const reading = <T>(read: () => T): T => {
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

const text = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);
const number = (value: unknown): number | undefined => (typeof value === 'number' ? value : undefined);

/** Decodes the header of a whole message, as returned by `Frames`. Throws a DbusError. */
export const decodeMessage = (bytes: Buffer): Message =>
  reading(() => {
    const buffer = new BoundedBuffer(bytes, 0, { littleEndian: bytes[0] === 0x6c });
    const [, type, , , , serial, fields] = buffer.read('yyyyuua(yv)');
    const known = new Map<unknown, unknown>();
    for (const field of Array.isArray(fields) ? fields : []) known.set(field[0], field[1]?.[1]?.[0]);
    const signature = text(known.get(FIELD.signature)) ?? '';
    return {
      type: number(type) ?? 0,
      serial: number(serial) ?? 0,
      path: text(known.get(FIELD.path)),
      interface: text(known.get(FIELD.interface)),
      member: text(known.get(FIELD.member)),
      errorName: text(known.get(FIELD.errorName)),
      replySerial: number(known.get(FIELD.replySerial)),
      sender: text(known.get(FIELD.sender)),
      body: () =>
        reading(() => {
          if (signature === '') return [];
          if (signature.length > SIGNATURE_MAX) throw new DbusError('a signature that is too long');
          const at = buffer.pos;
          buffer.align(3);
          const body = buffer.read(signature);
          buffer.pos = at;
          return body;
        }),
    };
  });

/** Encodes a message. Throws when the body does not match its signature, which is a bug in the caller. */
export const encodeMessage = (message: OutgoingMessage): Buffer => native.marshall(message);

/** `chainfire_2eservice`: every byte that is not a letter or digit, and a digit at the start, is written in hex. */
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
