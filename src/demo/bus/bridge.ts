/** Simulates a node's `systemd-stdio-bridge`: its system bus, as far as systemd's signals need it. */
import {
  busLabel,
  decodeMessage,
  encodeMessage,
  Frames,
  MESSAGE_TYPE,
  type Message,
} from '../../observe/systemd/dbus/message.ts';
import type { Shell } from '../shell/reply.ts';
import { jobPath, serviceState, unitState } from '../shell/unit-properties.ts';
import type { Manager } from '../sim/manager.ts';

type Signal = { readonly path: string; readonly interface: string; readonly member: string };

const BUS = 'org.freedesktop.DBus';
const SYSTEMD = 'org.freedesktop.systemd1';
const MANAGER = `${SYSTEMD}.Manager`;
const MANAGER_PATH = '/org/freedesktop/systemd1';
/** The unique bus names. systemd is the first client of its bus, and an ssh login is a later one. */
const SYSTEMD_NAME = ':1.0';
const CLIENT_NAME = ':1.7';
const SERVER_ID = 'd1e5a2b36c74489fa0b1c2d3e4f50617';

export type BridgeOptions = {
  /** Undefined while the node has no power. */
  readonly shell: () => Shell | undefined;
  readonly write: (bytes: Buffer) => void;
  /** Called when the bridge ends by itself, with its exit code. */
  readonly end: (code: number) => void;
};

export class Bridge {
  readonly #options: BridgeOptions;
  readonly #frames = new Frames();
  /** The systemd instance of this connection. A reboot replaces the instance and ends the connection. */
  readonly #manager: Manager | undefined;
  /** The incomplete line of the SASL authentication; undefined after BEGIN. */
  #partialAuthLine: string | undefined = '';
  #serial = 0;
  #isSubscribed = false;
  #lastJobSeq = 0;
  #seenChanges = -1;
  #seenReloads = 0;
  #lastFingerprints = new Map<string, string>();
  #ended = false;

  constructor(options: BridgeOptions) {
    this.#options = options;
    this.#manager = options.shell()?.manager;
  }

  /** Handles bytes from the client. Anything that is not D-Bus ends the connection, as on a real bus. */
  feed(chunk: Buffer): void {
    if (this.#ended) return;
    try {
      const bytes = this.#partialAuthLine === undefined ? chunk : this.#authenticate(chunk);
      for (const frame of this.#frames.feed(bytes)) this.#handleCall(decodeMessage(frame));
    } catch {
      this.#end(1);
    }
  }

  endOfInput(): void {
    this.#end(0);
  }

  /** Sends signals for the changes since the last call. */
  check(): void {
    const shell = this.#options.shell();
    if (this.#ended || shell === undefined) return;
    const { manager } = shell;
    if (manager !== this.#manager || manager.isRescue) {
      this.#end(1);
      return;
    }
    if (!this.#isSubscribed || manager.changes === this.#seenChanges) return;
    this.#seenChanges = manager.changes;
    for (; this.#seenReloads < manager.reloads; this.#seenReloads += 1) {
      for (const isReloading of [true, false]) {
        this.#signal({ path: MANAGER_PATH, interface: MANAGER, member: 'Reloading' }, 'b', [isReloading]);
      }
    }
    this.#signalUnitChanges(shell);
    // As of systemd 246 a unit's change is sent before the end of its job.
    this.#signalJobEvents(manager);
  }

  #signalUnitChanges(shell: Shell): void {
    const { manager } = shell;
    for (const [name, fingerprint] of this.#fingerprints(shell)) {
      const unit = this.#lastFingerprints.get(name) === fingerprint ? undefined : manager.unit(name);
      this.#lastFingerprints.set(name, fingerprint);
      if (unit === undefined) continue;
      const path = `${MANAGER_PATH}/unit/${busLabel(name)}`;
      const header = { path, interface: `${BUS}.Properties`, member: 'PropertiesChanged' };
      // A service first sends its own properties, and then those that every unit has.
      if (unit.definition.kind === 'service')
        this.#signal(header, 'sa{sv}as', ['org.freedesktop.systemd1.Service', serviceState(unit), []]);
      this.#signal(header, 'sa{sv}as', ['org.freedesktop.systemd1.Unit', unitState(shell, unit), []]);
    }
  }

  #signalJobEvents(manager: Manager): void {
    for (const { seq, id, unit, result } of manager.queue.eventsAfter(this.#lastJobSeq)) {
      this.#lastJobSeq = seq;
      const isNew = result === undefined;
      this.#signal(
        { path: MANAGER_PATH, interface: MANAGER, member: isNew ? 'JobNew' : 'JobRemoved' },
        isNew ? 'uos' : 'uoss',
        [id, jobPath(id), unit, ...(isNew ? [] : [result])],
      );
    }
  }

  /** For each unit, a text that changes whenever one of its signalled properties does. */
  #fingerprints(shell: Shell): ReadonlyMap<string, string> {
    const { manager } = shell;
    return new Map(
      manager.units().map((unit) => {
        const { definition, active, sub, invocation, stateChangeMs, conditionMs } = unit;
        const job = manager.queue.of(definition.name)?.id;
        return [
          definition.name,
          [serviceState(unit), active, sub, invocation, stateChangeMs, conditionMs, job].join(),
        ];
      }),
    );
  }

  /** Answers the lines of the SASL authentication, and returns the bytes after BEGIN. */
  #authenticate(chunk: Buffer): Buffer {
    // latin1 keeps one character per byte: what follows the login is binary.
    let text = (this.#partialAuthLine ?? '') + chunk.toString('latin1');
    for (let end = text.indexOf('\n'); end !== -1; end = text.indexOf('\n')) {
      const line = text.slice(0, end).replace(/^\0/u, '').trimEnd();
      text = text.slice(end + 1);
      if (line === 'BEGIN') {
        this.#partialAuthLine = undefined;
        return Buffer.from(text, 'latin1');
      }
      if (line === 'AUTH EXTERNAL') this.#writeLine('DATA');
      else if (line === 'DATA') this.#writeLine(`OK ${SERVER_ID}`);
      else this.#writeLine('ERROR');
    }
    this.#partialAuthLine = text;
    return Buffer.alloc(0);
  }

  #writeLine(line: string): void {
    this.#options.write(Buffer.from(`${line}\r\n`));
  }

  /** Every call is accepted. Match rules are ignored, because the console asks for all signals that are sent here. */
  #handleCall(message: Message): void {
    if (message.member === 'Subscribe') this.#subscribe(message);
    else this.#reply(message, BUS);
  }

  #subscribe(message: Message): void {
    const shell = this.#options.shell();
    if (shell === undefined) return;
    if (this.#isSubscribed) {
      this.check();
      if (!this.#ended) this.#reply(message, SYSTEMD_NAME, `${SYSTEMD}.AlreadySubscribed`);
      return;
    }
    this.#isSubscribed = true;
    this.#seenChanges = shell.manager.changes;
    this.#seenReloads = shell.manager.reloads;
    this.#lastFingerprints = new Map(this.#fingerprints(shell));
    this.#lastJobSeq = shell.manager.queue.eventsAfter(0).at(-1)?.seq ?? 0;
    this.#reply(message, SYSTEMD_NAME);
  }

  #reply({ serial }: Message, sender: string, errorName?: string): void {
    const type = errorName === undefined ? MESSAGE_TYPE.reply : MESSAGE_TYPE.error;
    this.#send({ type, sender, destination: CLIENT_NAME, replySerial: serial, errorName });
  }

  #signal(signal: Signal, signature: string, body: readonly unknown[]): void {
    this.#send({ type: MESSAGE_TYPE.signal, ...signal, sender: SYSTEMD_NAME, signature, body });
  }

  #send(message: Omit<Parameters<typeof encodeMessage>[0], 'serial'>): void {
    this.#serial += 1;
    this.#options.write(encodeMessage({ ...message, serial: this.#serial }));
  }

  #end(code: number): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#options.end(code);
  }
}

export const isBridge = (command: string): boolean => command === 'systemd-stdio-bridge';
