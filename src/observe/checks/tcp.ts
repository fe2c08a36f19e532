/** Checks that a TCP port accepts connections, and if the check has something to say, what the service answers. */
import { isIP, type Socket } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import {
  failureOf,
  type Outcome,
  overdueFailure,
  type ProbeFailure,
  probeFailure,
  readOrFail,
  type Stage,
} from './failure.ts';
import type { Handshake } from './handshake.ts';
import { type Route, reachTcp } from './reach.ts';
import { type Laps, startDeadline, startStopwatch } from './timing.ts';

const ANSWER_MAX_BYTES = 65_536;
/** All that has come is looked at with each piece. An honest answer comes in a few. */
const PIECES_MAX = 1000;
const LINGER_MS = 500;

export type ProbeOptions = {
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly route?: Route | undefined;
  readonly handshake?: Handshake<Outcome>;
};

/** Sends the request and collects the answer. */
const converse = (
  socket: Socket,
  { request, replies, isWhole }: Handshake<Outcome>,
  onFirstByte: () => void,
  onOver: (received: Buffer, failure?: ProbeFailure) => void,
): void => {
  let received: Buffer = Buffer.alloc(0);
  let replied = 0;
  let pieces = 0;
  const end = (failure?: ProbeFailure): void => onOver(received, failure);
  const nextStep = (): { readonly failure?: ProbeFailure; readonly due?: readonly Buffer[] } => {
    if (received.length > ANSWER_MAX_BYTES)
      return { failure: probeFailure('too-large', `answer larger than ${ANSWER_MAX_BYTES / 1024} KiB`) };
    if (pieces > PIECES_MAX)
      return { failure: probeFailure('too-large', `answer in more than ${PIECES_MAX} pieces`) };
    return isWhole?.(received) ? {} : { due: replies?.(received).slice(replied) ?? [] };
  };
  socket
    .on('data', (chunk: Buffer) => {
      if (received.length === 0) onFirstByte();
      received = Buffer.concat([received, chunk]);
      pieces += 1;
      const step: ReturnType<typeof nextStep> = readOrFail(nextStep, false);
      if (step.due === undefined) end(step.failure);
      for (const reply of step.due ?? []) socket.write(reply);
      replied += step.due?.length ?? 0;
    })
    // A service that refuses its clients often cuts the connection right after it has said why: the close follows.
    .on('error', () => {})
    .on('close', () =>
      end(received.length === 0 || isWhole !== undefined ? failureOf({ code: 'ECONNRESET' }) : undefined),
    );
  // Not every protocol has a word for goodbye, but all services close a connection on which no more will come.
  if (isWhole === undefined) socket.end(request);
  else socket.write(request);
};

/** Connects to the target's host and port, and closes the connection in the end; never rejects. */
export const probeTcp = (
  target: CheckTarget,
  { timeoutMs, clock, route, handshake }: ProbeOptions,
  signal: AbortSignal,
): Promise<ProbeResult> =>
  new Promise((resolve) => {
    const watch = startStopwatch(clock);
    const laps: Laps = {};
    let stage: Stage = isIP(target.host) === 0 ? 'name' : 'connect';
    let socket: Socket | undefined;

    const end = (outcome: Outcome): void => {
      endDeadline();
      reaching.stop();
      socket?.destroy();
      resolve(watch.result(outcome, laps));
    };
    const endDeadline = startDeadline(timeoutMs, signal, (why) =>
      end({ failure: overdueFailure(why, stage, timeoutMs, reaching.refusal()) }),
    );

    const reaching = reachTcp({
      host: target.host,
      port: target.port,
      route,
      onResolved: () => {
        laps.dnsMs = watch.lap();
        stage = 'connect';
      },
      onReached: (reached) => {
        laps.connectMs = watch.lap();
        if (handshake === undefined) {
          // A greeting that meets a closed socket causes a reset, which the service logs as an error.
          const cancel = clock.after(LINGER_MS, () => reached.destroy());
          reached.on('error', () => {}).on('close', cancel);
          reached.resume().end();
          return end({ answer: { kind: 'tcp' } });
        }
        socket = reached;
        stage = 'answer';
        const onFirstByte = (): void => {
          laps.firstByteMs = watch.lap();
          stage = 'body';
        };
        converse(reached, handshake, onFirstByte, (received, failure) => {
          const mayBeSlow = handshake.hasOwnPattern === true || received.length > SHORT_BYTES;
          end(failure ? { failure } : readOrFail(() => handshake.read(received), mayBeSlow));
        });
      },
      onFailed: (error) => end({ failure: failureOf(error) }),
    });
  });
