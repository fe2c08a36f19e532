/** Sends an MQTT 3.1.1 CONNECT packet to a broker, and reads the CONNACK. No password is ever sent. */
import { RESPONDS_TO_LOGINS } from '../../model/checks/kinds.ts';
import { type Handshake, readUnlessError, type ServerRefusal } from './handshake.ts';

/** A clean session with an empty client id: the broker assigns one, so two consoles do not disconnect each other. */
const CONNECT = Buffer.from([0x10, 12, 0, 4, ...Buffer.from('MQTT'), 4, 2, 0, 10, 0, 0]);
const DISCONNECT = Buffer.from([0xe0, 0]);

const CONNACK = 0x20;
const CONNACK_BYTES = 4;
const UNAVAILABLE = 3;

/**
 * Returns the error in the broker's response, if any. A refused login counts as healthy, because it shows that the
 * broker can check logins.
 */
const mqttError = (received: Buffer): ServerRefusal | undefined => {
  if (received[0] !== CONNACK) return { text: 'not an MQTT answer', affectsAllClients: false };
  return received[3] === UNAVAILABLE ? { text: 'server unavailable', affectsAllClients: true } : undefined;
};

export const handshake = (): Handshake => ({
  request: Buffer.concat([CONNECT, DISCONNECT]),
  isComplete: (received) => received.length >= CONNACK_BYTES,
  read: readUnlessError(mqttError, RESPONDS_TO_LOGINS),
});
