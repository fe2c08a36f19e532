/**
 * Simulates one TCP port of a node. The port is `open`, `closed` (refuses connections), `silent` (accepts them but
 * never answers) or `shut` (refuses new connections but keeps the existing ones).
 */
import { createServer, type Server, type Socket } from 'node:net';
import { LOOPBACK } from './free-ports.ts';

/** How long to wait before a port that was taken is tried again. */
export const RETRY_MS = 200;

/** The server behind one port of a simulated node. */
export type PortServer = {
  /** Opens, closes or silences the port to match the simulated world. */
  readonly syncWithWorld: () => void;
  /** Resolves when the last change has taken effect. */
  readonly settled: () => Promise<unknown>;
  readonly close: () => void;
};

type PortMode = 'open' | 'closed' | 'silent' | 'shut';

/** `desiredMode` says how the port should behave. `onConnection` is called with each connection while it is open. */
export const tcpPort = (
  port: number,
  desiredMode: () => PortMode,
  onConnection: (socket: Socket) => void,
): PortServer => {
  const sockets = new Set<Socket>();
  let server: Server | undefined;
  let mode: PortMode = 'closed';
  let listening: Promise<unknown> = Promise.resolve();

  const accept = (socket: Socket): void => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (mode === 'open') onConnection(socket);
    else if (mode === 'closed') socket.destroy();
  };
  const listen = (): Server => {
    // Nagle's delay would add 40 ms to every answer of an ssh session.
    const newServer = createServer({ noDelay: true }, accept).on('error', () => {
      if (server !== newServer) return;
      server = undefined;
      setTimeout(() => setMode(mode), RETRY_MS).unref();
    });
    listening = new Promise((resolve) => {
      for (const event of ['listening', 'error', 'close']) newServer.once(event, resolve);
    });
    return newServer.listen({ port, host: LOOPBACK, exclusive: true });
  };
  const setMode = (next: PortMode): void => {
    const isListening = next === 'open' || next === 'silent';
    if (!isListening) server?.close();
    server = isListening ? (server ?? listen()) : undefined;
    if (next === mode) return;
    // Connections that were held while the port was silent belong to the previous boot.
    if (next === 'closed' || mode === 'silent') for (const socket of sockets) socket.destroy();
    if (next === 'silent') for (const socket of sockets) socket.pause();
    mode = next;
  };
  return {
    syncWithWorld: () => setMode(desiredMode()),
    settled: () => listening,
    close: () => setMode('closed'),
  };
};
