/** Writes a search for the root entry of a directory server, and reads its result (RFC 4511). */
import { HAS_ROOT_ENTRY } from '../../model/checks/kinds.ts';
import { type Handshake, readUnlessError, type ServerRefusal } from './handshake.ts';

const FILTER = Buffer.from('objectClass');

/** A SearchRequest with message id 1 for the root DSE itself (scope 0), without attributes ("1.1"). */
const ldapRequest = Buffer.concat([
  Buffer.from([0x30, 0x2a, 2, 1, 1, 0x63, 0x25, 4, 0, 10, 1, 0, 10, 1, 0, 2, 1, 0, 2, 1, 0, 1, 1, 0]),
  Buffer.from([0x87, FILTER.length]),
  FILTER,
  Buffer.from([0x30, 5, 4, 3]),
  Buffer.from('1.1'),
]);

type Element = { readonly tag: number; readonly body: Buffer; readonly rest: Buffer };

/** Parses the first BER element: tag, length (short or long form) and body. Undefined if it is incomplete. */
const firstElement = (bytes: Buffer = Buffer.alloc(0)): Element | undefined => {
  const [tag, lengthByte] = bytes;
  if (tag === undefined || lengthByte === undefined) return undefined;
  const extraLengthBytes = lengthByte > 0x80 ? lengthByte - 0x80 : 0;
  if (extraLengthBytes > 4 || bytes.length < 2 + extraLengthBytes) return undefined;
  const start = 2 + extraLengthBytes;
  const end = start + (extraLengthBytes === 0 ? lengthByte : bytes.readUIntBE(2, extraLengthBytes));
  return end > bytes.length
    ? undefined
    : { tag, body: bytes.subarray(start, end), rest: bytes.subarray(end) };
};

/** A normal answer has two messages. The limit keeps a flood of messages from blocking the event loop. */
const MESSAGES_MAX = 10;
const SEARCH_RESULT_DONE = 0x65;

/** Returns the body of the SearchResultDone message; undefined until it has arrived. */
const resultIn = (received: Buffer): Buffer | undefined => {
  let remaining = received;
  for (let count = 0; count < MESSAGES_MAX; count += 1) {
    const message = firstElement(remaining);
    if (message === undefined) return undefined;
    const operation = firstElement(firstElement(message.body)?.rest);
    if (operation?.tag === SEARCH_RESULT_DONE) return operation.body;
    remaining = message.rest;
  }
  return undefined;
};

/** The result codes that mean the server rejects all clients, not only ours. */
const BUSY: ReadonlyMap<number, string> = new Map([
  [51, 'busy'],
  [52, 'unavailable'],
]);

/** Returns the error in the search result; undefined if the search succeeded. */
const ldapError = (received: Buffer): ServerRefusal | undefined => {
  const result = resultIn(received);
  const code = result && firstElement(result);
  if (code === undefined) return { text: 'not an LDAP answer', affectsAllClients: false };
  const resultCode = code.body[0] ?? 0;
  if (resultCode === 0) return undefined;
  // An LDAPResult has the resultCode, the matchedDN and the diagnosticMessage, in that order.
  const serverMessage = firstElement(firstElement(code.rest)?.rest)?.body.toString('utf8');
  const busyText = BUSY.get(resultCode);
  return {
    text: serverMessage || (busyText ?? `LDAP result ${resultCode}`),
    affectsAllClients: busyText !== undefined,
  };
};

export const handshake = (): Handshake => ({
  request: ldapRequest,
  isComplete: (received) => resultIn(received) !== undefined,
  read: readUnlessError(ldapError, HAS_ROOT_ENTRY),
});
