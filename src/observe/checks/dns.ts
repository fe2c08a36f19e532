/**
 * Sends one DNS question directly to the node. This bypasses the resolver and its cache, and shows the response code.
 * The question goes over UDP, or over TCP where ssh carries it.
 */
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { type DecodedPacket, decode, encode, RECURSION_DESIRED, streamEncode } from 'dns-packet';
import type { Clock } from '../../lib/clock.ts';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import type { Check, DnsAnswer } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Phases, ProbeResult } from '../../model/observation.ts';
import { failureOf, overdueFailure, type ProbeFailure, probeFailure, readOrFail } from './failure.ts';
import { type Reaching, type Route, reach, reachTcp } from './reach.ts';
import { startDeadline, startStopwatch } from './timing.ts';

/** `decode` also returns `rcode`, which its published type lacks. */
type Decoded = DecodedPacket & { readonly rcode: string };

/** The result of one datagram: an answer, a failure or both. */
export type DnsOutcome = {
  readonly answer?: DnsAnswer;
  readonly failure?: ProbeFailure;
};

const MAX_ADDRESSES = 16;
const HEADER_BYTES = 12;

const sameName = (left: string, right: string): boolean =>
  left.replace(/\.$/, '').toLowerCase() === right.replace(/\.$/, '').toLowerCase();

const isOurQuestion = (packet: Decoded, spec: Check<'dns'>): boolean => {
  const [question] = packet.questions ?? [];
  // Some servers send an error without the question; then only the id can identify it.
  if (question === undefined) return packet.rcode !== 'NOERROR';
  return (
    question.type === spec.type && (question.class ?? 'IN') === 'IN' && sameName(question.name, spec.query)
  );
};

/** The last CNAME in the answer, if there is one. */
const aliasOf = (packet: Decoded): string | undefined =>
  (packet.answers ?? []).flatMap((record) => (record.type === 'CNAME' ? [record.data] : [])).at(-1);

const addressesOf = (packet: Decoded): string[] =>
  (packet.answers ?? [])
    .flatMap((record) => (record.type === 'A' ? [record.data] : []))
    .slice(0, MAX_ADDRESSES);

/** Parses a datagram as the answer to `spec` with this `id`; undefined when it answers another question. */
export const readDnsAnswer = (message: Buffer, id: number, spec: Check<'dns'>): DnsOutcome | undefined => {
  if (message.length < HEADER_BYTES || message.readUInt16BE(0) !== id) return undefined;
  let packet: Decoded;
  try {
    packet = decode(message) as Decoded;
  } catch {
    return { failure: probeFailure('protocol', `${message.length} bytes that are not DNS`) };
  }
  // `decode` reads missing bytes at the end as nothing, which would give an address of three numbers.
  if ((decode.bytes ?? 0) > message.length) {
    return { failure: probeFailure('protocol', `an answer cut short after ${message.length} bytes`) };
  }
  if (packet.type !== 'response') {
    return { failure: probeFailure('protocol', 'the question itself came back, not an answer') };
  }
  if (!isOurQuestion(packet, spec)) return undefined;

  const answer: DnsAnswer = { kind: 'dns', rcode: packet.rcode, addresses: addressesOf(packet) };
  if (spec.rcode !== undefined && answer.rcode === spec.rcode) return { answer };
  if (answer.rcode !== 'NOERROR') return { answer, failure: probeFailure('status', answer.rcode) };
  if (spec.address !== undefined && answer.addresses.includes(spec.address)) return { answer };
  const alias = aliasOf(packet);
  const none = alias === undefined ? 'no address' : `an alias without an address, ${alias}`;
  const came = answer.addresses.length > 0 ? answer.addresses.join(', ') : none;
  const cut = packet.flag_tc ? ' (truncated answer)' : '';
  return {
    answer,
    failure: probeFailure('body', `${spec.query} is ${came}, expected ${spec.rcode ?? spec.address}${cut}`),
  };
};

/** Asks the target for the A record of `spec.query`; never rejects. `random` in [0, 1) gives the id of the question. */
export const probeDns = (
  target: CheckTarget,
  spec: Check<'dns'>,
  options: {
    readonly timeoutMs: number;
    readonly clock: Clock;
    readonly random: () => number;
    readonly route?: Route;
  },
  signal: AbortSignal,
): Promise<ProbeResult> =>
  new Promise((resolve) => {
    const { timeoutMs, clock } = options;
    const atMs = clock.now();
    const watch = startStopwatch(clock);
    const startedMs = watch.now();
    const id = Math.floor(options.random() * 0x1_0000);
    const question = {
      type: 'query' as const,
      id,
      flags: RECURSION_DESIRED,
      questions: [{ type: spec.type, name: spec.query, class: 'IN' as const }],
    };
    let resolvedMs: number | undefined;
    let unrelatedReplies = 0;
    let endStream = (): void => {};

    const end = ({ answer, failure }: DnsOutcome): void => {
      endDeadline();
      reaching.stop();
      endStream();
      const nowMs = watch.now();
      const phases: Phases = {
        ...(resolvedMs !== undefined && { dnsMs: resolvedMs - startedMs }),
        ...(answer !== undefined && { firstByteMs: nowMs - (resolvedMs ?? startedMs) }),
        ...watch.total(),
      };
      if (failure !== undefined) resolve({ ok: false, atMs, phases, failure, ...(answer && { answer }) });
      else if (answer !== undefined) resolve({ ok: true, atMs, phases, answer });
    };

    const read = (message: Buffer): DnsOutcome | undefined =>
      readOrFail(() => readDnsAnswer(message, id, spec), message.length > SHORT_BYTES);

    /** Over TCP, each message follows its length in two bytes. */
    const askOverTcp = (route: Route): Reaching =>
      reachTcp({
        host: target.host,
        port: target.port,
        route,
        onResolved: () => {},
        onReached: (socket) => {
          let received = Buffer.alloc(0);
          endStream = () => socket.destroy();
          socket.on('data', (chunk) => {
            received = Buffer.concat([received, chunk]);
            const length = received.length < 2 ? Number.POSITIVE_INFINITY : received.readUInt16BE(0);
            if (received.length < 2 + length) return;
            const reading = read(received.subarray(2, 2 + length));
            end(reading ?? { failure: probeFailure('protocol', 'an answer to another question') });
          });
          socket.on('end', () =>
            end({ failure: probeFailure('protocol', 'connection closed without an answer') }),
          );
          socket.write(streamEncode(question));
        },
        onFailed: (error) => end({ failure: failureOf(error) }),
      });

    const askOverUdp = (): Reaching =>
      reach<DnsOutcome>({
        host: target.host,
        onResolved: () => {
          resolvedMs = watch.now();
        },
        attempt: ({ address, family }, { onReached, onFailed }) => {
          const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
          socket.on('error', onFailed);
          socket.on('message', (message) => {
            const reading = read(message);
            if (reading === undefined) {
              unrelatedReplies += 1;
              return;
            }
            socket.close();
            onReached(reading);
          });
          // With a connected socket the kernel drops packets from other hosts, and an ICMP "port unreachable" arrives as
          // an error.
          socket.connect(target.port, address, (error?: Error) => {
            // Errors while connecting, such as no route or no permission to broadcast, arrive here and not as events.
            if (error) onFailed(error);
            else socket.send(encode(question));
          });
          return () => socket.close();
        },
        onReached: end,
        onFailed: (error) => end({ failure: failureOf(error) }),
      });
    const reaching = options.route === undefined ? askOverUdp() : askOverTcp(options.route);

    const endDeadline = startDeadline(timeoutMs, signal, (why) => {
      if (why === 'timeout' && unrelatedReplies > 0) {
        end({
          failure: probeFailure(
            'protocol',
            `${unrelatedReplies} ${unrelatedReplies === 1 ? 'answer' : 'answers'}, none to the question asked`,
          ),
        });
        return;
      }
      const stage = resolvedMs === undefined && isIP(target.host) === 0 ? 'name' : 'answer';
      end({ failure: overdueFailure(why, stage, timeoutMs, reaching.refusal()) });
    });
  });
