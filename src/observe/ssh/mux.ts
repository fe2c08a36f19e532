/**
 * Opens channels over the control socket of an OpenSSH master, so that a command needs no local process. After
 * `MUX_C_PROXY` (PROTOCOL.mux of OpenSSH 7.4 and later), that socket carries the messages of RFC 4254 as the node sends
 * them, so all input is untrusted.
 */
import { connect } from 'node:net';
import { Duplex, Readable } from 'node:stream';

const MUX = { hello: 1, version: 4, askProxy: 0x1000000f, proxy: 0x8000000f } as const;
const SSH = {
  ...{ open: 90, confirmation: 91, openFailure: 92, windowAdjust: 93, data: 94, extendedData: 95 },
  ...{ eof: 96, close: 97, request: 98, failure: 100 },
} as const;

/** The most that a node may send on a channel beyond what has been read, bytes. */
const WINDOW = 1024 * 1024;
const PACKET = 32 * 1024;
/** OpenSSH's limit for one message, in both directions. */
const MESSAGE_MAX = 256 * 1024;
/** A well-behaved node never leaves this many channels open, or this many of our bytes unread. */
const CHANNELS_MAX = 1000;
const UNREAD_MAX = 16 * WINDOW;
/** The exit code of a POSIX shell for a command that cannot be executed. */
const NOT_RUN = 126;

/** A uint32, a boolean or a string of RFC 4251. */
type Field = number | boolean | string | Buffer;

const encode = (fields: readonly Field[]): Buffer =>
  Buffer.concat(
    fields.flatMap((field) => {
      if (typeof field === 'boolean') return Buffer.of(Number(field));
      const head = Buffer.alloc(4);
      head.writeUInt32BE(typeof field === 'number' ? field : Buffer.byteLength(field));
      return typeof field === 'number' ? head : [head, Buffer.from(field)];
    }),
  );

/** Reads the fields of a message in order. Throws a `RangeError` beyond its end. */
const readerOf = (message: Buffer) => {
  let at = 0;
  const take = (bytes: number): Buffer => {
    at += bytes;
    if (at > message.length) throw new RangeError('a message is too short');
    return message.subarray(at - bytes, at);
  };
  const uint32 = (): number => take(4).readUInt32BE();
  return { uint32, byte: (): number => take(1).readUInt8(), string: (): Buffer => take(uint32()) };
};
type Reader = ReturnType<typeof readerOf>;

/** `code` is the reason code of RFC 4254, section 5.1. `words` is the server's description, and is not sanitised. */
export type Refusal = { readonly code: number; readonly words: string };

export type ChannelEnd = {
  /** The node refused to open the channel, so the command was not sent. */
  readonly refusal?: Refusal;
  /** Set if the command has ended. It is 255 if no exit status was sent, as after a signal. */
  readonly exitCode?: number;
};

export type Channel = {
  /** While the stream is not read, the node cannot send more. It emits no errors. Destroying it closes the channel. */
  readonly stream: Duplex & { bytesRead: number };
  readonly stderr: Readable;
  /** Resolves when the node has opened the channel, which it may never do. */
  readonly opened: Promise<void>;
  /** Resolves when the node closes the channel or the connection ends. sshd closes a session only after its command. */
  readonly ended: Promise<ChannelEnd>;
};

export type ChannelAsk = {
  readonly type: 'session' | 'direct-tcpip';
  readonly fields?: readonly Field[];
  /** The channel requests to send once it is open, each starting with the request type. */
  readonly requests?: readonly (readonly Field[])[];
  /** The node is known to refuse the channel, so it ends as refused and nothing is sent. */
  readonly isOverLimit?: boolean;
};

type Send = (type: number, ...fields: readonly Field[]) => void;

const createChannel = (send: Send, { type, requests = [] }: ChannelAsk) => {
  const [opened, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<ChannelEnd>()];
  let peer: { readonly id: number; readonly packet: number; window: number } | undefined;
  let isClosed = false;
  let hasEof = false;
  let exitCode: number | undefined;
  /** The bytes received that have not yet been returned to the node with a window adjustment. */
  let used = 0;
  /** Continues a write or an EOF that waits for the channel to open, or for more window. */
  let resume: (() => void) | undefined;

  const sendToPeer = (message: number, ...fields: readonly Field[]): void => {
    if (peer !== undefined && !isClosed) send(message, peer.id, ...fields);
    isClosed ||= peer !== undefined && message === SSH.close;
  };
  const grant = (): void => {
    const read = used - stream.readableLength - stderr.readableLength;
    if (read < WINDOW / 2) return;
    used -= read;
    sendToPeer(SSH.windowAdjust, read);
  };
  /** Null is the end of the input. */
  const write = (chunk: Buffer | null, done: () => void): void => {
    let rest = chunk;
    while (peer !== undefined && !isClosed && rest?.length && peer.window > 0) {
      const part = rest.subarray(0, Math.min(peer.window, peer.packet));
      peer.window -= part.length;
      sendToPeer(SSH.data, part);
      rest = rest.subarray(part.length);
    }
    resume = !isClosed && (peer === undefined || rest?.length) ? () => write(rest, done) : undefined;
    if (resume !== undefined) return;
    if (chunk === null) sendToPeer(SSH.eof);
    done();
  };
  // Deferred, because a stream calls `read` before its buffered data has been consumed.
  const read = (): void => queueMicrotask(grant);
  const stderr = new Readable({ read });
  const duplex = new Duplex({
    // A forwarded connection closes like a socket. A session stays open after EOF, to receive the exit code.
    allowHalfOpen: type === 'session',
    autoDestroy: type !== 'session',
    read,
    write: (chunk, _encoding, done) => write(chunk, done),
    final: (done) => write(null, done),
    destroy: (error, done) => {
      sendToPeer(SSH.close);
      // The node may keep the channel open for long. Removing the listeners frees the data that they have collected.
      for (const output of [stream, stderr.destroy()]) output.removeAllListeners('data');
      done(error);
    },
  });
  const stream = Object.assign(duplex, { bytesRead: 0 }).on('error', () => {});

  const endOutput = (): void => {
    if (!hasEof) for (const output of [stream, stderr]) output.push(null);
    hasEof = true;
  };
  const end = (how: ChannelEnd): void => {
    isClosed = true;
    endOutput();
    resume?.();
    ended.resolve(how);
  };
  const take = (output: Readable, data: Buffer): void => {
    used += data.length;
    stream.bytesRead += data.length;
    if (used > WINDOW) throw new RangeError('the node ignores the window');
    // Copy the data, so that a small slice does not keep the whole socket buffer alive.
    if (!hasEof && data.length > 0) output.push(Buffer.from(data));
    grant();
  };

  /** Returns true for the last message of the channel. Throws a `RangeError` for one that breaks the protocol. */
  const receive = (message: number, from: Reader): boolean => {
    const isAnswer = message === SSH.confirmation || message === SSH.openFailure;
    if (isAnswer !== (peer === undefined)) throw new RangeError('a message is out of order');
    if (message === SSH.confirmation) {
      peer = { id: from.uint32(), window: from.uint32(), packet: Math.min(PACKET, from.uint32() || 1) };
      // A command that was cancelled meanwhile must not run.
      if (stream.destroyed) sendToPeer(SSH.close);
      for (const request of requests) sendToPeer(SSH.request, ...request);
      opened.resolve();
    } else if (message === SSH.windowAdjust && peer) peer.window += from.uint32();
    else if (message === SSH.data) take(stream, from.string());
    else if (message === SSH.extendedData && from.uint32() === 1) take(stderr, from.string());
    else if (message === SSH.eof) endOutput();
    else if (message === SSH.request) {
      const [name, wantsReply] = [from.string().toString(), from.byte()];
      if (name === 'exit-status') exitCode = Math.min(255, from.uint32());
      // With ClientAliveInterval, sshd sends keepalive requests on a channel, and disconnects without a reply.
      if (wantsReply) sendToPeer(SSH.failure);
    } else if (message === SSH.openFailure)
      end({ refusal: { code: from.uint32(), words: from.string().toString() } });
    else if (message === SSH.failure) {
      exitCode = NOT_RUN;
      take(stderr, Buffer.from('its sshd refuses to run a command\n'));
    }
    if (message === SSH.failure || message === SSH.close) sendToPeer(SSH.close);
    if (message === SSH.close) end({ exitCode: exitCode ?? 255 });
    resume?.();
    return message === SSH.close || message === SSH.openFailure;
  };
  /** Handles a lost connection. A command that has already sent EOF and its exit code still counts as completed. */
  const lose = (): void => end(hasEof && exitCode !== undefined ? { exitCode } : {});
  return { channel: { stream, stderr, opened: opened.promise, ended: ended.promise }, receive, lose, end };
};

/** Connects to the master. The mux ends with the master or at the first protocol violation. Never throws. */
export const createMux = (controlPath: string) => {
  const socket = connect(controlPath).on('error', () => {});
  const channels = new Map<number, ReturnType<typeof createChannel>>();
  const greetings: number[] = [MUX.hello, MUX.proxy];
  let lastId = 0;
  let refusals = 0;
  let rest: Buffer = Buffer.alloc(0);
  let fault: string | undefined;

  // An unencrypted packet is a length, a padding length of 0, and the payload.
  const send: Send = (type, ...fields) =>
    void socket.write(encode([Buffer.concat([Buffer.of(0, type), encode(fields)])]));
  socket.write(encode([encode([MUX.hello, MUX.version]), encode([MUX.askProxy, 0])]));

  const receive = (from: Reader): void => {
    if (greetings.length > 0) {
      if (from.uint32() !== greetings.shift()) throw new RangeError('this ssh is older than OpenSSH 7.4');
      return;
    }
    const [, message, id] = [from.byte(), from.byte(), from.uint32()];
    if (message === SSH.openFailure) refusals += 1;
    if (channels.get(id)?.receive(message, from)) channels.delete(id);
    if (channels.size > CHANNELS_MAX || socket.writableLength > UNREAD_MAX)
      throw new RangeError('the node does not keep up');
  };
  socket.on('data', (chunk: Buffer) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    try {
      while (rest.length >= 4) {
        const end = 4 + rest.readUInt32BE();
        if (end > MESSAGE_MAX) throw new RangeError('a message is too long');
        if (end > rest.length) return;
        const message = rest.subarray(4, end);
        rest = rest.subarray(end);
        receive(readerOf(message));
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      fault = error.message;
      socket.destroy();
    }
  });

  return {
    open: (ask: ChannelAsk): Channel => {
      const { channel, ...inner } = createChannel(send, ask);
      if (socket.destroyed) inner.lose();
      else if (ask.isOverLimit) inner.end({ refusal: { code: 0, words: '' } });
      else {
        lastId = (lastId + 1) >>> 0;
        channels.set(lastId, { channel, ...inner });
        send(SSH.open, ask.type, lastId, WINDOW, PACKET, ...(ask.fields ?? []));
      }
      return channel;
    },
    /** Counts refused channels. The master never frees them, slows down as they add up, and exits at 16,384. */
    refusals: () => refusals,
    /** Resolves when no channel can be opened any more; with the reason, unless the master has simply ended. */
    ended: new Promise<string | undefined>((resolve) => {
      socket.on('close', () => {
        for (const { lose } of channels.values()) lose();
        resolve(fault);
      });
    }),
  };
};
