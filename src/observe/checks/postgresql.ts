/** Writes the first message of a login to PostgreSQL, and reads the answer. No password is ever sent. */
import { ASKS_FOR_PASSWORD } from '../../model/checks/kinds.ts';
import { type Handshake, type Refusal, readError } from './handshake.ts';

/** Version 3.0 of the protocol. */
const VERSION = Buffer.from([0, 3, 0, 0]);
const PARAMETERS = Buffer.from('user\0plasmatop\0database\0postgres\0\0');

const size = Buffer.alloc(4);
size.writeInt32BE(size.length + VERSION.length + PARAMETERS.length);
const loginRequest = Buffer.concat([size, VERSION, PARAMETERS]);

type Message = { readonly type: string; readonly body: Buffer };

/** A server without a password sends about 20. Thousands of tiny ones would keep this process from its work. */
const MESSAGES_MAX = 100;

/** Each message is a letter, the length of the rest, and the rest. */
const messagesIn = (received: Buffer): readonly Message[] => {
  const messages: Message[] = [];
  let at = 0;
  while (at + 5 <= received.length && messages.length < MESSAGES_MAX) {
    const end = at + 1 + Math.max(4, received.readInt32BE(at + 1));
    if (end > received.length) break;
    messages.push({ type: received.toString('latin1', at, at + 1), body: received.subarray(at + 5, end) });
    at = end;
  }
  return messages;
};

/** A request for a login has a number other than 0, which means that none is needed. */
const isRequest = ({ type, body }: Message): boolean => type === 'R' && body.some((byte) => byte !== 0);

/** The answer to a StartupMessage ends with a request for a password, an ErrorResponse, or ReadyForQuery. */
const isWholeLogin = (received: Buffer): boolean =>
  messagesIn(received).some((message) => isRequest(message) || 'EZ'.includes(message.type));

/** The SQLSTATE classes that mean the server rejects all clients: no resources (53), or it starts, recovers or shuts down (57). */
const FOR_ALL = /^5[37]/u;

/** The error that it reports, such as "the database system is starting up"; undefined if a login is possible. */
const loginError = (received: Buffer): Refusal | undefined => {
  const error = messagesIn(received).find(({ type }) => type === 'E');
  if (error === undefined)
    return isWholeLogin(received) ? undefined : { text: 'not a PostgreSQL answer', isForAll: false };
  // The fields of an ErrorResponse end with a zero byte, and begin with a letter: M is the message, C the SQLSTATE code.
  const fields = error.body.toString('utf8').split('\0');
  const field = (letter: string): string | undefined =>
    fields.find((one) => one.startsWith(letter))?.slice(1);
  return { text: field('M') ?? 'an error without a message', isForAll: FOR_ALL.test(field('C') ?? '') };
};

export const handshake = (): Handshake => ({
  request: loginRequest,
  isWhole: isWholeLogin,
  read: readError(loginError, ASKS_FOR_PASSWORD),
});
