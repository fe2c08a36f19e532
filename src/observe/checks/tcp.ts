/** Checks that a TCP port accepts connections, optionally with TLS. With a handshake, it also reads the answer. */
import type { Socket } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import { isCurrentAt, isDatesCheck } from '../../model/checks/certificates.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Certificate, ProbeResult } from '../../model/observation.ts';
import type { Dialler } from './dial.ts';
import {
  failureOf,
  overdueFailure,
  type ProbeFailure,
  type ProbeOutcome,
  probeFailure,
  readOrFail,
} from './failure.ts';
import type { Handshake } from './handshake.ts';
import { startDeadline, startStopwatch } from './timing.ts';

const RESPONSE_MAX_BYTES = 65_536;
/** The whole answer is parsed again after each chunk, so their number is limited. A normal answer has only a few. */
const CHUNKS_MAX = 1000;
const LINGER_MS = 500;

export type ProbeOptions = {
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly dialler: Dialler;
  readonly handshake?: Handshake<ProbeOutcome>;
};

/**
 * Sends the request unless the service speaks first. The FIN follows the answer, because web servers abort at a FIN.
 */
const sendUnlessGreeted = (socket: Socket, request: Buffer, greetingMs: number, clock: Clock): void => {
  const cancel = clock.after(greetingMs, () => socket.write(request));
  socket.on('close', cancel).once('data', () => {
    cancel();
    socket.end();
  });
};

/** Collects the answer, and sends the follow-up messages. */
const runHandshake = (
  socket: Socket,
  { replies, isComplete }: Handshake<ProbeOutcome>,
  onFirstByte: () => void,
  onEnd: (received: Buffer, failure?: ProbeFailure) => void,
): void => {
  let received: Buffer = Buffer.alloc(0);
  let sentReplies = 0;
  let chunkCount = 0;
  const end = (failure?: ProbeFailure): void => onEnd(received, failure);
  /** Without `dueReplies`, the exchange is over: it has failed, or the response is complete. */
  const nextStep = (): { readonly failure?: ProbeFailure; readonly dueReplies?: readonly Buffer[] } => {
    if (received.length > RESPONSE_MAX_BYTES)
      return { failure: probeFailure('too-large', `answer larger than ${RESPONSE_MAX_BYTES / 1024} KiB`) };
    if (chunkCount > CHUNKS_MAX)
      return { failure: probeFailure('too-large', `answer in more than ${CHUNKS_MAX} pieces`) };
    return isComplete?.(received) ? {} : { dueReplies: replies?.(received).slice(sentReplies) ?? [] };
  };
  socket
    .on('data', (chunk: Buffer) => {
      if (received.length === 0) onFirstByte();
      received = Buffer.concat([received, chunk]);
      chunkCount += 1;
      const step: ReturnType<typeof nextStep> = readOrFail(nextStep, false);
      if (step.dueReplies === undefined) return end(step.failure);
      for (const reply of step.dueReplies) socket.write(reply);
      sentReplies += step.dueReplies.length;
    })
    // Socket errors are ignored: a service that refuses clients often resets the connection right after its message.
    .on('close', () =>
      end(received.length === 0 || isComplete !== undefined ? failureOf({ code: 'ECONNRESET' }) : undefined),
    );
};

/** A check of the dates needs only the certificate, and not a server that accepts us as its client. */
const outcomeOfError = (
  error: Error,
  { spec }: CheckTarget,
  certificate: Certificate | undefined,
  nowMs: number,
): ProbeOutcome => {
  if (!isDatesCheck(spec) || certificate === undefined) return { failure: failureOf(error) };
  return isCurrentAt(certificate, nowMs)
    ? { response: { kind: 'tcp' } }
    : { failure: failureOf({ code: 'CERT_HAS_EXPIRED' }) };
};

/** Runs one TCP check and closes its connection. Rejects only if the configured certificates cannot be used. */
export const probeTcp = (
  target: CheckTarget,
  { timeoutMs, clock, dialler, handshake }: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> =>
  new Promise((resolve) => {
    const { atMs, lap, total } = startStopwatch(clock);
    let firstByte: { readonly firstByteMs: number } | undefined;

    const report = (outcome: ProbeOutcome): void => {
      endDeadline();
      const phases = { ...connection.laps, ...firstByte, ...total() };
      resolve(dialler.resultOf(target, connection.certificate, { atMs, phases }, outcome));
    };
    const end = (outcome: ProbeOutcome): void => {
      connection.pendingConnect?.stop();
      connection.socket?.destroy();
      report(outcome);
    };

    const connection = dialler.dial(target, (socket) => {
      if (socket instanceof Error)
        return end(outcomeOfError(socket, target, connection.certificate, clock.now()));
      if (handshake === undefined) {
        // Linger, because a greeting sent to a closed socket causes a reset, which the service logs as an error.
        const cancel = clock.after(LINGER_MS, () => socket.destroy());
        socket.on('close', cancel).resume().end();
        return report({ response: { kind: 'tcp' } });
      }
      lap();
      const onFirstByte = (): void => {
        firstByte = { firstByteMs: lap() };
        connection.stage = 'body';
      };
      runHandshake(socket, handshake, onFirstByte, (received, failure) => {
        const mayBeSlow = handshake.hasCustomPattern === true || received.length > SHORT_BYTES;
        end(failure ? { failure } : readOrFail(() => handshake.read(received), mayBeSlow));
      });
      const { request, isComplete } = handshake;
      if (target.greetingMs !== undefined) sendUnlessGreeted(socket, request, target.greetingMs, clock);
      // Not every protocol has a QUIT command, but every service closes the connection after the client's FIN.
      else if (isComplete === undefined) socket.end(request);
      else socket.write(request);
    });
    const endDeadline = startDeadline(timeoutMs, signal, (cause) =>
      end({
        failure: overdueFailure(cause, connection.stage, timeoutMs, connection.pendingConnect?.refusal()),
      }),
    );
  });
