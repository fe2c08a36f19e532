/**
 * Reads the certificate that a server offers only after a request in its own protocol. Each conversation ends with the
 * protocol's goodbye, because servers log a client that hangs up, and tools such as fail2ban count those lines.
 */

import type { Socket } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { isCurrentAt, isSelfSigned } from '../../model/checks/certificates.ts';
import type { StartTlsProtocol } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Certificate, ProbeResult } from '../../model/observation.ts';
import { failureOf, overdueFailure, type ProbeFailure, probeFailure } from './failure.ts';
import type { ProbeOptions } from './tcp.ts';
import { startDeadline, startStopwatch } from './timing.ts';

/** A request, and the patterns for its complete answer and for one that leads on to TLS. All texts are Latin-1. */
type Step = { readonly send: string; readonly complete: RegExp; readonly agrees: RegExp };
type Dialogue = { readonly steps: readonly Step[]; readonly goodbye: string };

const numbered = (send: string, agrees: RegExp): Step => ({
  send,
  complete: /^\d{3}(?: .{0,998})?\r\n/mu,
  agrees,
});
const oneLine = (send: string, agrees: RegExp): Step => ({ send, complete: /\n/u, agrees });
const tagged = (send: string, agrees: RegExp): Step => ({ send, complete: /^a .{0,998}\r\n/mu, agrees });

const SSL_REQUEST = '\x00\x00\x00\x08\x04\xd2\x16\x2f';

/** A step that sends nothing awaits the greeting. TLS is requested only if it is offered, because a refusal is logged. */
const DIALOGUES: Readonly<Record<StartTlsProtocol, Dialogue>> = {
  smtp: {
    steps: [
      numbered('', /^220 /mu),
      numbered('EHLO plasmatop.invalid\r\n', /^250[ -]STARTTLS\b/imu),
      numbered('STARTTLS\r\n', /^220/u),
    ],
    goodbye: 'QUIT\r\n',
  },
  imap: {
    steps: [
      oneLine('', /^\* OK/iu),
      tagged('a CAPABILITY\r\n', / STARTTLS\b/iu),
      tagged('a STARTTLS\r\n', /^a OK/imu),
    ],
    goodbye: 'a LOGOUT\r\n',
  },
  pop3: {
    steps: [
      oneLine('', /^\+OK/u),
      { send: 'CAPA\r\n', complete: /^(?:\.|-ERR.{0,998})\r\n/mu, agrees: /^STLS\b/imu },
      oneLine('STLS\r\n', /^\+OK/u),
    ],
    goodbye: 'QUIT\r\n',
  },
  ftp: {
    steps: [
      numbered('', /^220 /mu),
      // vsftpd does not list AUTH TLS, but only the commands that come with it.
      numbered('FEAT\r\n', /^ (?:AUTH TLS|PBSZ)\b/imu),
      numbered('AUTH TLS\r\n', /^234/u),
    ],
    goodbye: 'QUIT\r\n',
  },
  // PostgreSQL logs nothing if a client leaves before the first byte of its login.
  postgresql: { steps: [{ send: SSL_REQUEST, complete: /./su, agrees: /^S$/u }], goodbye: '' },
};

const ANSWER_MAX_CHARS = 16_384;
/** A mail server may delay its greeting on purpose, as postscreen does for 6 s, or for a lookup of our address, ms. */
const SMTP_PATIENCE_MS = 12_000;
/** How long the server gets to close the connection after the goodbye, ms. */
const GOODBYE_MS = 500;
const SUBMISSION_PORT = 587;

/** Whether the server expects a handshake. `refused`: it has offered TLS, and then turned the request down. */
type Agreement = boolean | 'refused';

/** Calls `onEnd` once, with the server's answer, or with the reason why it has given none. */
const negotiate = (
  socket: Socket,
  steps: readonly Step[],
  onEnd: (end: Agreement | ProbeFailure) => void,
): void => {
  const remainingSteps = [...steps];
  let answer = '';
  const finish = (end: Agreement | ProbeFailure): void => {
    socket.off('data', onData).off('close', onClose);
    onEnd(end);
  };
  const onClose = (): void => finish(failureOf({ code: 'ECONNRESET' }));
  const sendNext = (): void => {
    const [step] = remainingSteps;
    answer = '';
    if (step === undefined) finish(true);
    else if (step.send !== '') socket.write(step.send, 'latin1');
  };
  const onData = (chunk: Buffer): void => {
    answer += chunk.toString('latin1');
    if (answer.length > ANSWER_MAX_CHARS)
      finish(probeFailure('too-large', `answer larger than ${ANSWER_MAX_CHARS / 1024} KiB`));
    else if (remainingSteps[0]?.complete.test(answer)) {
      if (remainingSteps.shift()?.agrees.test(answer)) sendNext();
      else finish(remainingSteps.length === 0 && steps.length > 1 ? 'refused' : false);
    }
  };
  socket.on('data', onData).on('close', onClose);
  sendNext();
};

/** The server closes first, because it logs an error if it cannot send its last answer. */
const sayGoodbye = (socket: Socket, { goodbye }: Dialogue, clock: Clock, onClosed: () => void): void => {
  const cancel = clock.after(GOODBYE_MS, onClosed);
  socket.resume().once('close', () => {
    cancel();
    onClosed();
  });
  if (goodbye === '') socket.end();
  else socket.write(goodbye, 'latin1');
};

/**
 * Whether the dates of the certificate matter to nobody. By default, mail exchangers and clients of PostgreSQL encrypt
 * without verifying, and Debian gives both servers a self-signed certificate that nobody renews.
 */
const isPlaceholder = (certificate: Certificate, protocol: StartTlsProtocol, port: number): boolean =>
  isSelfSigned(certificate) &&
  (protocol === 'postgresql' || (protocol === 'smtp' && port !== SUBMISSION_PORT));

/**
 * Runs one check with `starttls`. It passes without a certificate if the server offers no TLS, or only a placeholder.
 * Its duration is that of the connection alone, because a late greeting says nothing about the server's health.
 */
export const probeStartTls = (
  target: CheckTarget,
  protocol: StartTlsProtocol,
  { timeoutMs, clock, dialler }: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> =>
  new Promise((resolve) => {
    const dialogue = DIALOGUES[protocol];
    const { atMs, total, result } = startStopwatch(clock);
    let connectTime: ReturnType<typeof total> | undefined;
    let hasEnded = false;

    /** `failure` counts only if no certificate was read: a server that wants one from us breaks off after its own. */
    const end = (failure?: ProbeFailure): void => {
      if (hasEnded) return;
      hasEnded = true;
      endDeadline();
      connection.pendingConnect?.stop();
      connection.socket?.destroy();
      const { certificate: presented, laps } = connection;
      const certificate =
        presented && !isPlaceholder(presented, protocol, target.port) ? presented : undefined;
      const isInvalid = certificate && !dialler.isInsecure && !isCurrentAt(certificate, clock.now());
      const otherFailure = presented ? undefined : failure;
      const finalFailure = isInvalid ? failureOf({ code: 'CERT_HAS_EXPIRED' }) : otherFailure;
      const outcome = finalFailure ? { failure: finalFailure } : { response: { kind: 'tcp' } as const };
      const phases = { connectMs: laps.connectMs, ...(connectTime ?? total()) };
      resolve(dialler.resultOf(target, certificate, { atMs, phases }, outcome));
    };
    const limitTo = (ms: number): (() => void) =>
      startDeadline(ms, signal, (cause) => {
        const failure = overdueFailure(cause, connection.stage, ms, connection.pendingConnect?.refusal());
        if (cause === 'timeout' || connectTime === undefined) return end(failure);
        // The caller is released at once, but the conversation gets a moment to reach its goodbye.
        resolve(result({ failure }));
        endDeadline = clock.after(GOODBYE_MS, end);
      });

    const connection = dialler.dial(
      target,
      (socket) =>
        socket instanceof Error ? end(failureOf(socket)) : sayGoodbye(socket, dialogue, clock, end),
      (socket, startTls) => {
        connectTime = total();
        if (protocol === 'smtp') {
          endDeadline();
          endDeadline = limitTo(Math.max(timeoutMs, SMTP_PATIENCE_MS));
        }
        negotiate(socket, dialogue.steps, (agreement) => {
          if (agreement === true) startTls();
          else if (agreement === false) sayGoodbye(socket, dialogue, clock, end);
          else if (agreement === 'refused')
            sayGoodbye(socket, dialogue, clock, () =>
              end(probeFailure('protocol', 'offers STARTTLS, but refuses it')),
            );
          else end(agreement);
        });
      },
    );
    let endDeadline = limitTo(timeoutMs);
  });
