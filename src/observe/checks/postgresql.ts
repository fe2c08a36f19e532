/** Sends a StartupMessage to PostgreSQL, and reads the answer. No password is ever sent. */
import { REQUESTS_PASSWORD } from '../../model/checks/kinds.ts';
import { type Handshake, readUnlessError, type ServerRefusal } from './handshake.ts';

/** Version 3.0 of the protocol. */
const VERSION = Buffer.from([0, 3, 0, 0]);
const PARAMETERS = Buffer.from('user\0plasmatop\0database\0postgres\0\0');

const size = Buffer.alloc(4);
size.writeInt32BE(size.length + VERSION.length + PARAMETERS.length);
const loginRequest = Buffer.concat([size, VERSION, PARAMETERS]);

type Message = { readonly type: string; readonly body: Buffer };

/** A login without a password yields about 20 messages. The limit keeps a flood from blocking the event loop. */
const MESSAGES_MAX = 100;

/** Parses the complete messages. Each message has a type letter, an int32 length that includes itself, and a body. */
const messagesIn = (received: Buffer): readonly Message[] => {
  const messages: Message[] = [];
  let offset = 0;
  while (offset + 5 <= received.length && messages.length < MESSAGES_MAX) {
    const end = offset + 1 + Math.max(4, received.readInt32BE(offset + 1));
    if (end > received.length) break;
    messages.push({
      type: received.toString('latin1', offset, offset + 1),
      body: received.subarray(offset + 5, end),
    });
    offset = end;
  }
  return messages;
};

/** True for an authentication request. Code 0 is AuthenticationOk, which requests nothing. */
const isAuthenticationRequest = ({ type, body }: Message): boolean =>
  type === 'R' && body.some((byte) => byte !== 0);

/** The answer to a StartupMessage ends with a request for a password, an ErrorResponse, or ReadyForQuery. */
const isLoginResponseComplete = (received: Buffer): boolean =>
  messagesIn(received).some((message) => isAuthenticationRequest(message) || 'EZ'.includes(message.type));

/** The SQLSTATE classes that affect all clients: insufficient resources (53) and operator intervention (57). */
const SERVER_WIDE_SQLSTATE = /^5[37]/u;

/** Returns the server's error, such as "the database system is starting up"; undefined if a login is possible. */
const loginError = (received: Buffer): ServerRefusal | undefined => {
  const error = messagesIn(received).find(({ type }) => type === 'E');
  if (error === undefined)
    return isLoginResponseComplete(received)
      ? undefined
      : { text: 'not a PostgreSQL answer', affectsAllClients: false };
  // The fields of an ErrorResponse end with a zero byte, and begin with a letter: M is the message, C the SQLSTATE
  // code.
  const fields = error.body.toString('utf8').split('\0');
  const field = (letter: string): string | undefined =>
    fields.find((entry) => entry.startsWith(letter))?.slice(1);
  return {
    text: field('M') ?? 'an error without a message',
    affectsAllClients: SERVER_WIDE_SQLSTATE.test(field('C') ?? ''),
  };
};

export const handshake = (): Handshake => ({
  request: loginRequest,
  isComplete: isLoginResponseComplete,
  read: readUnlessError(loginError, REQUESTS_PASSWORD),
});
