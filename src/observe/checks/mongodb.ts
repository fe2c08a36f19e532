/**
 * Encodes MongoDB's `hello` command, which needs no login and names the primary, and decodes the answer. A driver is
 * not used, because it does far more and supports neither our deadlines nor our ssh routes.
 */
import type { Check } from '../../model/checks/kinds.ts';
import { type Handshake, readText } from './handshake.ts';

type Value = string | number | boolean | null;

/** The header has four int32 fields: messageLength, requestID, responseTo and opCode. */
const HEADER_BYTES = 16;
const OP_MSG = 2013;
/** The header is followed by four bytes of flags and the section kind, which is 0 for a document. */
const DOCUMENT_OFFSET = HEADER_BYTES + 5;

const int32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
};

/** `{ hello: 1, $db: 'admin' }` in BSON. */
const COMMAND = Buffer.concat([
  Buffer.from('\x10hello\0'),
  int32(1),
  Buffer.from('\x02$db\0'),
  int32('admin\0'.length),
  Buffer.from('admin\0'),
]);

const helloRequest = Buffer.concat([
  int32(DOCUMENT_OFFSET + 4 + COMMAND.length + 1),
  int32(0),
  int32(0),
  int32(OP_MSG),
  Buffer.alloc(5),
  int32(4 + COMMAND.length + 1),
  COMMAND,
  Buffer.alloc(1),
]);

/** More than the number of members that a replica set can have. */
const MAX_ARRAY_STRINGS = 100;

/** Counts the leading strings of the BSON array at `start`. Each has a type byte, its index as a name, and a length. */
const countStrings = (bytes: Buffer, start: number): number => {
  let count = 0;
  for (let offset = start + 4; bytes[offset] === 2 && count < MAX_ARRAY_STRINGS; count += 1) {
    const lengthOffset = offset + String(count).length + 2;
    offset = lengthOffset + 4 + bytes.readUInt32LE(lengthOffset);
  }
  return count;
};

/** Readers by BSON type. Each returns the length in bytes and, if useful, a value. An array gives its string count. */
const BSON_READERS: Readonly<
  Record<number, (bytes: Buffer, offset: number) => readonly [length: number, value?: Value]>
> = {
  1: (bytes, offset) => [8, bytes.readDoubleLE(offset)],
  2: (bytes, offset) => {
    const length = bytes.readInt32LE(offset);
    return [4 + length, bytes.toString('utf8', offset + 4, offset + 3 + length)];
  },
  3: (bytes, offset) => [bytes.readInt32LE(offset)],
  4: (bytes, offset) => [bytes.readInt32LE(offset), countStrings(bytes, offset)],
  5: (bytes, offset) => [5 + bytes.readInt32LE(offset)],
  7: () => [12],
  8: (bytes, offset) => [1, bytes[offset] === 1],
  9: () => [8],
  10: () => [0, null],
  16: (bytes, offset) => [4, bytes.readInt32LE(offset)],
  17: () => [8],
  18: (bytes, offset) => [8, Number(bytes.readBigInt64LE(offset))],
};

/** Returns the top-level values of the document. The bytes are untrusted, so parsing stops at the first error. */
const documentValues = (bytes: Buffer): Readonly<Record<string, Value>> => {
  const values = new Map<string, Value>();
  let offset = DOCUMENT_OFFSET + 4;
  while (offset < bytes.length) {
    const nameEnd = bytes.indexOf(0, offset + 1);
    const read = BSON_READERS[bytes[offset] ?? 0];
    if (nameEnd === -1 || read === undefined) break;
    const name = bytes.toString('utf8', offset + 1, nameEnd);
    try {
      const [length, value] = read(bytes, nameEnd + 1);
      if (length < 0) break;
      if (value !== undefined) values.set(name, value);
      offset = nameEnd + 1 + length;
    } catch {
      break;
    }
  }
  return Object.fromEntries(values);
};

/** Derives the member's state as in MongoDB's driver specification "Server Discovery and Monitoring". */
const stateOf = (hello: Readonly<Record<string, Value>>): string => {
  if (hello.isWritablePrimary === true) return 'primary';
  if (hello.isreplicaset === true) return 'in no replica set';
  if (hello.arbiterOnly === true) return 'arbiter';
  return hello.secondary === true ? 'secondary' : 'recovering';
};

/**
 * Returns the answer's scalars and `state`. `primary` is "none" if a member knows no primary. `voters` is a lower
 * bound, because the answer omits hidden members and does not say whether passive members vote.
 */
const readHello = (received: Buffer): Readonly<Record<string, Value>> => {
  const hello = documentValues(received);
  // MongoDB sends this error for some seconds after SIGTERM, while its clients move to the other members.
  if (hello.codeName === 'ShutdownInProgress') return { state: 'stopping' };
  if (hello.isWritablePrimary === undefined) return hello;
  const state = stateOf(hello);
  const voters = Number(hello.hosts ?? 0) + Number(hello.arbiters ?? 0);
  return { state, ...(state !== 'primary' && { primary: 'none' }), ...(voters > 0 && { voters }), ...hello };
};

export const handshake = (spec: Check<'mongodb'>): Handshake => ({
  request: helloRequest,
  isComplete: (received) => received.length >= 4 && received.length >= received.readInt32LE(0),
  read: (received) => {
    const hello = readHello(received);
    const values = spec.fields.flatMap(({ name }) =>
      Object.hasOwn(hello, name) ? [[name, hello[name]]] : [],
    );
    return readText(spec, JSON.stringify(hello), Object.fromEntries(values));
  },
});
