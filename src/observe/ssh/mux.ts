/**
 * Opens channels over the control socket of an OpenSSH master, so that a command needs no local process. After
 * `MUX_C_PROXY` (PROTOCOL.mux of OpenSSH 7.4 and later), that socket carries the messages of RFC 4254 as the node sends
 * them, so all input is untrusted.
 */
import { connect } from 'node:net';
import { Duplex, Readable } from 'node:stream';

const MUX = { hello: 1, version: 4, proxyRequest: 0x1000000f, proxyReply: 0x8000000f } as const;
/** The numbers of the SSH_MSG_CHANNEL_* messages. */
const SSH = {
  open: 90,
  confirmation: 91,
  openFailure: 92,
  windowAdjust: 93,
  data: 94,
  extendedData: 95,
  eof: 96,
  close: 97,
  request: 98,
  failure: 100,
} as const;
const EXTENDED_DATA_STDERR = 1;

/** The most that a node may send on a channel beyond what has been read, bytes. */
const WINDOW_BYTES = 1024 * 1024;
const PACKET_BYTES = 32 * 1024;
/** OpenSSH's limit for one message, in both directions. */
const MESSAGE_MAX = 256 * 1024;
/** A well-behaved node never leaves this many channels open, or this many of our bytes unread. */
const CHANNELS_MAX = 1000;
const UNREAD_MAX = 16 * WINDOW_BYTES;
/** The exit code of a POSIX shell for a command that cannot be executed. */
const NOT_RUN = 126;
/** OpenSSH rejects an exec request if it gets no process or no pipes. A forced command is started, and then refuses. */
export const EXEC_FAILED = 'its sshd could not start the command';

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
  let offset = 0;
  const take = (bytes: number): Buffer => {
    offset += bytes;
    if (offset > message.length) throw new RangeError('a message is too short');
    return message.subarray(offset - bytes, offset);
  };
  const uint32 = (): number => take(4).readUInt32BE();
  return { uint32, byte: (): number => take(1).readUInt8(), string: (): Buffer => take(uint32()) };
};
type Reader = ReturnType<typeof readerOf>;

/**
 * `code` is the reason code of RFC 4254, section 5.1. `description` is the server's description, and is not sanitised.
 */
export type ChannelRefusal = { readonly code: number; readonly description: string };

export type ChannelEnd = {
  /** The node refused to open the channel, so the command was not sent. */
  readonly refusal?: ChannelRefusal;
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

export type ChannelOpenRequest = {
  readonly type: 'session' | 'direct-tcpip';
  readonly fields?: readonly Field[];
  /** The channel requests to send once it is open, each starting with the request type. */
  readonly requests?: readonly (readonly Field[])[];
  /** The node is known to refuse the channel, so it ends as refused and nothing is sent. */
  readonly isOverLimit?: boolean;
};

type Send = (type: number, ...fields: readonly Field[]) => void;

/** Creates the streams of one channel, with the flow control of RFC 4254, section 5.2. */
const createChannel = (send: Send, { type, requests = [] }: ChannelOpenRequest) => {
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<ChannelEnd>();
  /** The node's end of the channel; undefined until the node has confirmed it. */
  let peer: { readonly id: number; readonly maxPacketBytes: number; window: number } | undefined;
  let isClosed = false;
  let hasEof = false;
  let exitCode: number | undefined;
  /** The bytes received that have not yet been returned to the node with a window adjustment. */
  let unacknowledgedBytes = 0;
  /** Continues a write or an EOF that waits for the channel to open, or for more window. */
  let resumeWrite: (() => void) | undefined;

  const sendToPeer = (message: number, ...fields: readonly Field[]): void => {
    if (peer !== undefined && !isClosed) send(message, peer.id, ...fields);
    isClosed ||= peer !== undefined && message === SSH.close;
  };
  /** Lets the node send more, once half of the window has been consumed. */
  const adjustWindow = (): void => {
    const consumedBytes = unacknowledgedBytes - stream.readableLength - stderr.readableLength;
    if (consumedBytes < WINDOW_BYTES / 2) return;
    unacknowledgedBytes -= consumedBytes;
    sendToPeer(SSH.windowAdjust, consumedBytes);
  };
  /** Sends a chunk as far as the node's window allows, and calls `done` when all is sent. Null sends EOF. */
  const write = (chunk: Buffer | null, done: () => void): void => {
    let unsent = chunk;
    while (peer !== undefined && !isClosed && unsent?.length && peer.window > 0) {
      const part = unsent.subarray(0, Math.min(peer.window, peer.maxPacketBytes));
      peer.window -= part.length;
      sendToPeer(SSH.data, part);
      unsent = unsent.subarray(part.length);
    }
    const mustWait = !isClosed && (peer === undefined || Boolean(unsent?.length));
    resumeWrite = mustWait ? () => write(unsent, done) : undefined;
    if (mustWait) return;
    if (chunk === null) sendToPeer(SSH.eof);
    done();
  };
  // Deferred, because a stream calls `read` before its buffered data has been consumed.
  const read = (): void => queueMicrotask(adjustWindow);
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
      stderr.destroy();
      for (const output of [stream, stderr]) output.removeAllListeners('data');
      done(error);
    },
  });
  const stream = Object.assign(duplex, { bytesRead: 0 }).on('error', () => {});

  const endOutput = (): void => {
    if (!hasEof) for (const output of [stream, stderr]) output.push(null);
    hasEof = true;
  };
  const end = (result: ChannelEnd): void => {
    isClosed = true;
    endOutput();
    resumeWrite?.();
    ended.resolve(result);
  };
  const deliver = (output: Readable, data: Buffer): void => {
    unacknowledgedBytes += data.length;
    stream.bytesRead += data.length;
    if (unacknowledgedBytes > WINDOW_BYTES) throw new RangeError('the node ignores the window');
    // Copy the data, so that a small slice does not keep the whole socket buffer alive.
    if (!hasEof && data.length > 0) output.push(Buffer.from(data));
    adjustWindow();
  };

  const handleConfirmation = (reader: Reader): void => {
    peer = {
      id: reader.uint32(),
      window: reader.uint32(),
      maxPacketBytes: Math.min(PACKET_BYTES, reader.uint32() || 1),
    };
    // A command that was cancelled meanwhile must not run.
    if (stream.destroyed) sendToPeer(SSH.close);
    for (const request of requests) sendToPeer(SSH.request, ...request);
    opened.resolve();
  };

  const handleRequest = (reader: Reader): void => {
    const name = reader.string().toString();
    const wantsReply = reader.byte();
    if (name === 'exit-status') exitCode = Math.min(255, reader.uint32());
    // With ClientAliveInterval, sshd sends keepalive requests on a channel, and disconnects without a reply.
    if (wantsReply) sendToPeer(SSH.failure);
  };

  /** The handlers by message number. Other messages are ignored. */
  const handlers: Readonly<Record<number, (reader: Reader) => void>> = {
    [SSH.confirmation]: handleConfirmation,
    [SSH.openFailure]: (reader) =>
      end({ refusal: { code: reader.uint32(), description: reader.string().toString() } }),
    [SSH.windowAdjust]: (reader) => {
      if (peer) peer.window += reader.uint32();
    },
    [SSH.data]: (reader) => deliver(stream, reader.string()),
    [SSH.extendedData]: (reader) => {
      if (reader.uint32() === EXTENDED_DATA_STDERR) deliver(stderr, reader.string());
    },
    [SSH.eof]: endOutput,
    [SSH.request]: handleRequest,
    [SSH.failure]: () => {
      exitCode = NOT_RUN;
      deliver(stderr, Buffer.from(`${EXEC_FAILED}\n`));
      sendToPeer(SSH.close);
    },
    [SSH.close]: () => {
      sendToPeer(SSH.close);
      end({ exitCode: exitCode ?? 255 });
    },
  };

  /** Returns true for the last message of the channel. Throws a `RangeError` for one that breaks the protocol. */
  const receive = (message: number, reader: Reader): boolean => {
    const isOpenResponse = message === SSH.confirmation || message === SSH.openFailure;
    if (isOpenResponse !== (peer === undefined)) throw new RangeError('a message is out of order');
    handlers[message]?.(reader);
    resumeWrite?.();
    return message === SSH.close || message === SSH.openFailure;
  };
  /** Handles a lost connection. A command that has already sent EOF and its exit code still counts as completed. */
  const handleDisconnect = (): void => end(hasEof && exitCode !== undefined ? { exitCode } : {});
  return {
    channel: { stream, stderr, opened: opened.promise, ended: ended.promise },
    receive,
    handleDisconnect,
    end,
  };
};

/**
 * Connects to the master. The mux ends with the master. At the first protocol violation it calls `endMaster`, and
 * closes its socket only once that has resolved: before OpenSSH 10.7, a master writes to freed memory if its client
 * vanishes while the node keeps sending. Never throws.
 */
export const createMux = (controlPath: string, endMaster: (fault: string) => Promise<unknown>) => {
  const socket = connect(controlPath).on('error', () => {});
  const channels = new Map<number, ReturnType<typeof createChannel>>();
  const expectedGreetings: number[] = [MUX.hello, MUX.proxyReply];
  let lastId = 0;
  let refusals = 0;
  let unparsed: Buffer = Buffer.alloc(0);
  let fault: string | undefined;

  // An unencrypted packet is a length, a padding length of 0, and the payload.
  const send: Send = (type, ...fields) =>
    void socket.write(encode([Buffer.concat([Buffer.of(0, type), encode(fields)])]));
  socket.write(encode([encode([MUX.hello, MUX.version]), encode([MUX.proxyRequest, 0])]));

  const receive = (reader: Reader): void => {
    if (expectedGreetings.length > 0) {
      if (reader.uint32() !== expectedGreetings.shift())
        throw new RangeError('this ssh is older than OpenSSH 7.4');
      return;
    }
    reader.byte(); // Skips the padding length.
    const message = reader.byte();
    const id = reader.uint32();
    if (message === SSH.openFailure) refusals += 1;
    if (channels.get(id)?.receive(message, reader)) channels.delete(id);
    if (channels.size > CHANNELS_MAX || socket.writableLength > UNREAD_MAX)
      throw new RangeError('the node does not keep up');
  };
  socket.on('data', (chunk: Buffer) => {
    if (fault !== undefined) return;
    unparsed = unparsed.length === 0 ? chunk : Buffer.concat([unparsed, chunk]);
    try {
      while (unparsed.length >= 4) {
        const end = 4 + unparsed.readUInt32BE();
        if (end > MESSAGE_MAX) throw new RangeError('a message is too long');
        if (end > unparsed.length) return;
        const message = unparsed.subarray(4, end);
        unparsed = unparsed.subarray(end);
        receive(readerOf(message));
      }
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      fault = error.message;
      void endMaster(fault).then(() => socket.destroy());
    }
  });

  return {
    open: (request: ChannelOpenRequest): Channel => {
      const { channel, ...controls } = createChannel(send, request);
      if (socket.destroyed || fault !== undefined) controls.handleDisconnect();
      else if (request.isOverLimit) controls.end({ refusal: { code: 0, description: '' } });
      else {
        lastId = (lastId + 1) >>> 0;
        channels.set(lastId, { channel, ...controls });
        send(SSH.open, request.type, lastId, WINDOW_BYTES, PACKET_BYTES, ...(request.fields ?? []));
      }
      return channel;
    },
    /** Counts refused channels. The master never frees them, slows down as they add up, and exits at 16,384. */
    refusals: () => refusals,
    /** Resolves when no channel can be opened any more; with the reason, unless the master has simply ended. */
    ended: new Promise<string | undefined>((resolve) => {
      socket.on('close', () => {
        for (const { handleDisconnect } of channels.values()) handleDisconnect();
        resolve(fault);
      });
    }),
  };
};
