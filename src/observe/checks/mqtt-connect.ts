/** Writes the first message of a session with a broker of MQTT 3.1.1, and reads the answer. No password is ever sent. */

/** No name: the broker invents one, so that two consoles do not end each other's session. It forgets the session. */
const CONNECT = Buffer.from([0x10, 12, 0, 4, ...Buffer.from('MQTT'), 4, 2, 0, 10, 0, 0]);
const DISCONNECT = Buffer.from([0xe0, 0]);
export const mqttRequest = Buffer.concat([CONNECT, DISCONNECT]);

const CONNACK = 0x20;
const ANSWER_BYTES = 4;
const UNAVAILABLE = 3;

export const isWholeConnack = (received: Buffer): boolean => received.length >= ANSWER_BYTES;

/** A refusal of the console shows that the broker can check logins. */
export const mqttError = (
  received: Buffer,
): { readonly text: string; readonly isForAll: boolean } | undefined => {
  if (received[0] !== CONNACK) return { text: 'no answer of MQTT', isForAll: false };
  return received[3] === UNAVAILABLE ? { text: 'server unavailable', isForAll: true } : undefined;
};
