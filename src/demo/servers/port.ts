/**
 * One TCP port of a simulated node: open, closed (refused), silent (accepts, then says nothing), or shut: it refuses new
 * connections and keeps the others.
 */
import { createServer, type Server, type Socket } from 'node:net';
import { LOOPBACK } from './ports.ts';

/** How long to wait before a port that was taken is tried again. */
export const RETRY_MS = 200;

export type GateMode = 'open' | 'closed' | 'silent' | 'shut';

export class Gate {
  readonly port: number;
  readonly #onConnection: (socket: Socket) => void;
  readonly #sockets = new Set<Socket>();
  #server: Server | undefined;
  #mode: GateMode = 'closed';
  #listening: Promise<unknown> = Promise.resolve();

  /** `onConnection` is called with each connection while the gate is open. */
  constructor(port: number, onConnection: (socket: Socket) => void) {
    this.port = port;
    this.#onConnection = onConnection;
  }

  /** Resolves when the last change of mode has taken effect. */
  async settled(): Promise<void> {
    await this.#listening;
  }

  set(mode: GateMode): void {
    const before = this.#mode;
    this.#mode = mode;
    if (mode === 'closed' || mode === 'shut') this.#close(mode === 'closed');
    else this.#listen();
    if (before === mode) return;
    if (mode === 'silent') for (const socket of this.#sockets) socket.pause();
    // Connections that were held while silent belong to a boot that is over.
    if (before === 'silent') for (const socket of this.#sockets) socket.destroy();
  }

  #listen(): void {
    if (this.#server !== undefined) return;
    // Nagle's delay would add 40 ms to every answer of an ssh session.
    const server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#server = server;
    server.on('error', () => {
      if (this.#server !== server) return;
      this.#server = undefined;
      setTimeout(() => this.set(this.#mode), RETRY_MS).unref();
    });
    this.#listening = new Promise((resolve) => {
      for (const event of ['listening', 'error', 'close']) server.once(event, resolve);
    });
    server.listen({ port: this.port, host: LOOPBACK, exclusive: true });
  }

  #accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    socket.on('error', () => socket.destroy());
    if (this.#mode === 'open') this.#onConnection(socket);
    else if (this.#mode === 'closed') socket.destroy();
  }

  #close(endsAll: boolean): void {
    this.#server?.close();
    this.#server = undefined;
    if (!endsAll) return;
    for (const socket of this.#sockets) socket.destroy();
  }
}
