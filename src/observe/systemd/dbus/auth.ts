/**
 * Authenticates with a D-Bus bus: the client's side of the SASL lines, in the same way as systemd's own clients. Pure.
 */
import { DbusError } from './frames.ts';

/** Limits what is read before the login succeeds: login scripts may print text before the bus answers. */
const NOISE_BYTES_MAX = 64 * 1024;

export type AuthStep = {
  /** To send to the bus; may be empty. */
  readonly send: string;
  /** Set once logged in: the bytes after the login, which already belong to messages. */
  readonly rest?: Buffer;
};

/** One login: first EXTERNAL, as the user that the bridge runs as, then ANONYMOUS. */
export class Auth {
  /** What the client sends first; the zero byte is part of the protocol. */
  static readonly hello = '\0AUTH EXTERNAL\r\n';
  #held: Buffer = Buffer.alloc(0);
  #heard = 0;
  #isAnonymous = false;

  /** Takes bytes from the bus. Throws a DbusError when the bus refuses the login. */
  feed(chunk: Buffer): AuthStep {
    this.#heard += chunk.length;
    this.#held = Buffer.concat([this.#held, chunk]);
    let send = '';
    for (let end = this.#held.indexOf('\n'); end !== -1; end = this.#held.indexOf('\n')) {
      const line = this.#held.toString('latin1', 0, end).trimEnd();
      this.#held = this.#held.subarray(end + 1);
      // What a login script has printed without a line end stands before the first answer.
      if (/OK [0-9a-f]{32}$|^OK [0-9a-f]+$/u.test(line))
        return { send: `${send}BEGIN\r\n`, rest: this.#held };
      if (/DATA$|^DATA\b/u.test(line)) send += 'DATA\r\n';
      else if (/^(?:REJECTED|ERROR)\b/u.test(line)) send += this.#tryAnonymous();
    }
    if (this.#heard > NOISE_BYTES_MAX) throw new DbusError('what came is no D-Bus login');
    return { send };
  }

  #tryAnonymous(): string {
    if (this.#isAnonymous) throw new DbusError('the bus does not let this user in');
    this.#isAnonymous = true;
    return 'AUTH ANONYMOUS\r\n';
  }
}
