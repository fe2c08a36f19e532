/**
 * A D-Bus client for a node's system bus, independent of the transport: takes bytes, returns bytes to send and
 * systemd's signals.
 */
import {
  DbusError,
  decodeMessage,
  encodeMessage,
  Frames,
  MESSAGE_TYPE,
  type Message,
} from './dbus/message.ts';

/** Limits what is read before the login succeeds: login scripts may print text before the bus answers. */
const NOISE_BYTES_MAX = 64 * 1024;

export type AuthStep = {
  /** To send to the bus; may be empty. */
  readonly send: string;
  /** Set once logged in: the bytes after the login, which already belong to messages. */
  readonly rest?: Buffer;
};

/** One login, as systemd's own clients do it: first EXTERNAL, as the user that the bridge runs as, then ANONYMOUS. */
export class Auth {
  /** The client's first message; the zero byte is part of the protocol. */
  static readonly hello = '\0AUTH EXTERNAL\r\n';
  #buffered: Buffer = Buffer.alloc(0);
  #bytesRead = 0;
  #isAnonymous = false;

  /** Takes bytes from the bus. Throws a DbusError when the bus refuses the login. */
  feed(chunk: Buffer): AuthStep {
    this.#bytesRead += chunk.length;
    this.#buffered = Buffer.concat([this.#buffered, chunk]);
    let send = '';
    for (let end = this.#buffered.indexOf('\n'); end !== -1; end = this.#buffered.indexOf('\n')) {
      const line = this.#buffered.toString('latin1', 0, end).trimEnd();
      this.#buffered = this.#buffered.subarray(end + 1);
      // A login script may have printed text without a line end before the first answer.
      if (/OK [0-9a-f]{32}$|^OK [0-9a-f]+$/u.test(line))
        return { send: `${send}BEGIN\r\n`, rest: this.#buffered };
      if (/DATA$|^DATA\b/u.test(line)) send += 'DATA\r\n';
      else if (/^(?:REJECTED|ERROR)\b/u.test(line)) send += this.#tryAnonymous();
    }
    if (this.#bytesRead > NOISE_BYTES_MAX) throw new DbusError('the answer is not a D-Bus login');
    return { send };
  }

  #tryAnonymous(): string {
    if (this.#isAnonymous) throw new DbusError('the bus does not let this user in');
    this.#isAnonymous = true;
    return 'AUTH ANONYMOUS\r\n';
  }
}

const BUS = 'org.freedesktop.DBus';
const BUS_PATH = '/org/freedesktop/DBus';
const SYSTEMD = 'org.freedesktop.systemd1';
const SYSTEMD_PATH = '/org/freedesktop/systemd1';
export const MANAGER = `${SYSTEMD}.Manager`;
export const PROPERTIES = 'org.freedesktop.DBus.Properties';
export const UNIT_PATH = `${SYSTEMD_PATH}/unit`;

const managerSignalRule = (member: string): string =>
  `type='signal',sender='${SYSTEMD}',path='${SYSTEMD_PATH}',interface='${MANAGER}',member='${member}'`;

const MATCH_RULES = [
  managerSignalRule('JobNew'),
  managerSignalRule('JobRemoved'),
  `type='signal',sender='${SYSTEMD}',interface='${PROPERTIES}',member='PropertiesChanged',path_namespace='${UNIT_PATH}'`,
  // A systemd that re-executes itself gets a new name on the bus, and needs a new subscription.
  `type='signal',sender='${BUS}',path='${BUS_PATH}',interface='${BUS}',member='NameOwnerChanged',arg0='${SYSTEMD}'`,
];

/** Subscriptions survive a re-execution of systemd, so this error counts as success. */
const ALREADY_SUBSCRIBED = `${SYSTEMD}.AlreadySubscribed`;
const DENIED: ReadonlySet<string | undefined> = new Set([
  `${BUS}.Error.AccessDenied`,
  `${BUS}.Error.AuthFailed`,
]);

/** The bus answers, but denies access. */
export class BusRefusal extends DbusError {}

export type BusEvents = {
  readonly write: (bytes: Buffer) => void;
  /** Signals arrive from now on. Also called after systemd has re-executed itself. Earlier changes are not reported. */
  readonly onLive: () => void;
  readonly onSignal: (message: Message) => void;
  /** Called when a ping is answered. `isSubscribed`: the subscription is intact, and all earlier signals have come. */
  readonly onPong?: (isSubscribed: boolean) => void;
};

type Call = Readonly<Record<'path' | 'interface' | 'member' | 'destination', string>>;

export class BusClient {
  readonly #events: BusEvents;
  readonly #frames = new Frames();
  readonly #auth = new Auth();
  /** Member names of unanswered calls, by serial. */
  readonly #calls = new Map<number, string>();
  #isLoggedIn = false;
  #serial = 0;
  /** systemd's unique name on the bus; signals from any other sender are ignored. */
  #systemd: string | undefined;

  constructor(events: BusEvents) {
    this.#events = events;
    events.write(Buffer.from(Auth.hello));
  }

  /** Processes bytes from the bus. Throws a DbusError when the session cannot continue. */
  feed(chunk: Buffer): void {
    let bytes = chunk;
    if (!this.#isLoggedIn) {
      const { send, rest } = this.#auth.feed(chunk);
      if (send !== '') this.#events.write(Buffer.from(send));
      if (rest === undefined) return;
      this.#isLoggedIn = true;
      this.#greet();
      bytes = rest;
    }
    for (const frame of this.#frames.feed(bytes)) this.#handleMessage(decodeMessage(frame));
  }

  /**
   * Subscribes again, to which systemd answers whether it still knows this subscriber. D-Bus's own Ping would prove
   * less, because the bridge answers it itself. Must be called only after `onLive`.
   */
  ping(): void {
    this.#subscribe();
    this.#calls.set(this.#serial, 'ping');
  }

  #greet(): void {
    const bus = { path: BUS_PATH, interface: BUS, destination: BUS };
    this.#call({ ...bus, member: 'Hello' });
    for (const rule of MATCH_RULES) this.#call({ ...bus, member: 'AddMatch' }, rule);
    this.#subscribe();
    // Sent last because nothing waits for it: a reload that ends before this match is active is covered by the poll
    // that follows the subscription.
    this.#call({ ...bus, member: 'AddMatch' }, managerSignalRule('Reloading'));
  }

  #subscribe(): void {
    this.#call({ path: SYSTEMD_PATH, interface: MANAGER, destination: SYSTEMD, member: 'Subscribe' });
  }

  #call(call: Call, argument?: string): void {
    this.#serial += 1;
    this.#calls.set(this.#serial, call.member);
    this.#events.write(
      encodeMessage({
        type: MESSAGE_TYPE.call,
        serial: this.#serial,
        ...call,
        ...(argument === undefined ? {} : { signature: 's', body: [argument] }),
      }),
    );
  }

  #handleMessage(message: Message): void {
    if (message.type === MESSAGE_TYPE.signal) this.#handleSignal(message);
    else this.#handleReply(message);
  }

  #handleSignal(message: Message): void {
    if (message.sender === BUS && message.member === 'NameOwnerChanged') this.#handleOwnerChange(message);
    else if (message.sender === this.#systemd && this.#systemd !== undefined) this.#events.onSignal(message);
  }

  #handleReply(message: Message): void {
    const serial = message.replySerial ?? 0;
    const member = this.#calls.get(serial);
    if (member === undefined) return;
    this.#calls.delete(serial);
    const { errorName } = message;
    if (member === 'ping') {
      const isFromSystemd = this.#systemd !== undefined && message.sender === this.#systemd;
      this.#events.onPong?.(errorName === ALREADY_SUBSCRIBED && isFromSystemd);
      // A successful reply means that the subscription had been lost, so it is handled below as a new one.
      if (message.type !== MESSAGE_TYPE.reply) return;
    }
    if (message.type === MESSAGE_TYPE.error && errorName !== ALREADY_SUBSCRIBED) {
      const detail = `${member}: ${errorName ?? 'refused'}`;
      // Other errors are temporary: systemd was not on the bus yet, or was just leaving it.
      throw DENIED.has(errorName) ? new BusRefusal(detail) : new DbusError(detail);
    }
    if (message.type !== MESSAGE_TYPE.reply && message.type !== MESSAGE_TYPE.error) return;
    if (member !== 'Subscribe' && member !== 'ping') return;
    this.#systemd = message.sender;
    this.#events.onLive();
  }

  #handleOwnerChange(message: Message): void {
    const [name, , owner] = message.body();
    if (name !== SYSTEMD) return;
    this.#systemd = undefined;
    // One subscription call at a time, however often systemd's name disappears and returns.
    if (owner !== '' && ![...this.#calls.values()].includes('Subscribe')) this.#subscribe();
  }
}
