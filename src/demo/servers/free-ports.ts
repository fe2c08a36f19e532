/** Finds loopback ports for a demo below the ephemeral range, so that no other program gets them by chance. */
import { createSocket } from 'node:dgram';
import { type EventEmitter, once } from 'node:events';
import { createServer } from 'node:net';

export const LOOPBACK = '127.0.0.1';

const LOWEST_PORT = 10_000;
/** The ephemeral range begins at this port or above on Linux, macOS and Windows. */
const HIGHEST_PORT = 32_768;
const PORTS_PER_SLOT = 64;

export type Closable = EventEmitter & { readonly close: () => unknown };

const bindUdp = (port: number): Closable =>
  createSocket('udp4').bind({ port, address: LOOPBACK, exclusive: true });
const listenTcp = (port: number): Closable =>
  createServer().listen({ port, host: LOOPBACK, exclusive: true });

/** Resolves to false if the port is taken. */
const isListening = (socket: Closable): Promise<boolean> =>
  once(socket, 'listening').then(Boolean, () => false);

const isFree = (socket: Closable): Promise<boolean> => isListening(socket).finally(() => socket.close());

/**
 * Yields ports on which both a TCP and a UDP server can listen on loopback, and throws when there are no more. A UDP
 * socket on the first port of each slot claims that slot until `claims` are closed. Two demos that run at once then
 * never try the same port, even while one of them has closed it because its unit is down. `randomShare` is in [0, 1).
 */
export async function* freePorts(randomShare: number, claims: Closable[]): AsyncGenerator<number, never> {
  const length = Math.floor((HIGHEST_PORT - LOWEST_PORT) / PORTS_PER_SLOT);
  const slots = Array.from({ length }, (_, index) => LOWEST_PORT + index * PORTS_PER_SLOT);
  // Each demo begins at a random slot, so that two seldom try the same one.
  const firstSlot = Math.floor(randomShare * slots.length);
  for (const firstPort of [...slots.slice(firstSlot), ...slots.slice(0, firstSlot)]) {
    const claim = bindUdp(firstPort);
    claims.push(claim);
    if (!(await isListening(claim))) continue;
    for (let port = firstPort + 1; port < firstPort + PORTS_PER_SLOT; port += 1)
      if ((await isFree(listenTcp(port))) && (await isFree(bindUdp(port)))) yield port;
  }
  throw new Error('no free ports on loopback for the demo');
}
