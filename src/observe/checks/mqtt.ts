/** Sends an MQTT 3.1.1 CONNECT packet to a broker, and reads the CONNACK. No password is ever sent. */
import { ANSWERS_LOGINS } from '../../model/checks/kinds.ts';
import { type Handshake, type Refusal, readError } from './handshake.ts';

/** A clean session with an empty client id: the broker assigns one, so two consoles do not disconnect each other. */
const CONNECT = Buffer.from([0x10, 12, 0, 4, ...Buffer.from('MQTT'), 4, 2, 0, 10, 0, 0]);
const DISCONNECT = Buffer.from([0xe0, 0]);

const CONNACK = 0x20;
const CONNACK_BYTES = 4;
const UNAVAILABLE = 3;

/** A refused login counts as healthy, because it shows that the broker can check logins. */
const mqttError = (received: Buffer): Refusal | undefined => {
  if (received[0] !== CONNACK) return { text: 'not an MQTT answer', isForAll: false };
  return received[3] === UNAVAILABLE ? { text: 'server unavailable', isForAll: true } : undefined;
};

export const handshake = (): Handshake => ({
  request: Buffer.concat([CONNECT, DISCONNECT]),
  isWhole: (received) => received.length >= CONNACK_BYTES,
  read: readError(mqttError, ANSWERS_LOGINS),
});
