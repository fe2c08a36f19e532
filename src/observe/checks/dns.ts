/**
 * Sends one DNS query directly to the node, which bypasses the resolver's cache and exposes the response code. The
 * query uses UDP, or TCP if it goes through ssh.
 */
import { createSocket } from 'node:dgram';
import { isIP } from 'node:net';
import { type DecodedPacket, decode, encode, type Packet, RECURSION_DESIRED, streamEncode } from 'dns-packet';
import { SHORT_BYTES } from '../../lib/try-read.ts';
import type { Check, DnsResponse } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import { plural } from '../../model/text/phrases.ts';
import { connectToHost } from './connect.ts';
import {
  failedOutcome,
  failureOf,
  overdueFailure,
  type ProbeOutcome,
  probeFailure,
  readOrFail,
} from './failure.ts';
import type { Handshake } from './handshake.ts';
import { type ProbeOptions, probeTcp } from './tcp.ts';
import { type Laps, startDeadline, startStopwatch } from './timing.ts';

/** `decode` also returns `rcode`, which its published type lacks. */
type Decoded = DecodedPacket & { readonly rcode: string };

type DnsOutcome = ProbeOutcome<DnsResponse>;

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

const recordsOf = ({ answers = [] }: Decoded, type: 'A' | 'CNAME'): string[] =>
  answers.flatMap((record) => (record.type === type ? [record.data] : []));

/** Parses a datagram as the answer to `spec` with this `id`; undefined when it answers another question. */
export const readDnsResponse = (message: Buffer, id: number, spec: Check<'dns'>): DnsOutcome | undefined => {
  if (message.length < HEADER_BYTES || message.readUInt16BE(0) !== id) return undefined;
  let packet: Decoded;
  try {
    packet = decode(message) as Decoded;
  } catch {
    return failedOutcome('protocol', `${message.length} bytes that are not DNS`);
  }
  // `decode` does not throw on a truncated message, and would return an address with three octets.
  if ((decode.bytes ?? 0) > message.length)
    return failedOutcome('protocol', `an answer cut short after ${message.length} bytes`);
  if (packet.type !== 'response')
    return failedOutcome('protocol', 'the query was echoed instead of answered');
  if (!isOurQuestion(packet, spec)) return undefined;

  const addresses = recordsOf(packet, 'A').slice(0, MAX_ADDRESSES);
  const response: DnsResponse = { kind: 'dns', rcode: packet.rcode, addresses };
  if (spec.rcode !== undefined && response.rcode === spec.rcode) return { response };
  if (response.rcode !== 'NOERROR') return { response, failure: probeFailure('status', response.rcode) };
  if (spec.address !== undefined && addresses.includes(spec.address)) return { response };
  const alias = recordsOf(packet, 'CNAME').at(-1);
  const noAddressText = alias === undefined ? 'no address' : `an alias without an address, ${alias}`;
  const actual = addresses.length > 0 ? addresses.join(', ') : noAddressText;
  const suffix = packet.flag_tc ? ' (truncated answer)' : '';
  return {
    response,
    failure: probeFailure(
      'body',
      `${spec.query} is ${actual}, expected ${spec.rcode ?? spec.address}${suffix}`,
    ),
  };
};

const questionOf = (spec: Check<'dns'>, id: number): Packet => ({
  type: 'query',
  id,
  flags: RECURSION_DESIRED,
  questions: [{ type: spec.type, name: spec.query, class: 'IN' }],
});

/** Over TCP, each message has a two-byte length prefix (RFC 1035, section 4.2.2). */
const tcpHandshake = (spec: Check<'dns'>, id: number): Handshake<DnsOutcome> => ({
  request: streamEncode(questionOf(spec, id)),
  isComplete: (received) => received.length >= 2 && received.length >= 2 + received.readUInt16BE(0),
  read: (received) =>
    readDnsResponse(received.subarray(2, 2 + received.readUInt16BE(0)), id, spec) ??
    failedOutcome('protocol', 'an answer to another query'),
});

/** Asks the target for the A record of `spec.query`; never rejects. `random` in [0, 1) gives the id of the question. */
export const probeDns = (
  target: CheckTarget,
  spec: Check<'dns'>,
  options: Omit<ProbeOptions, 'handshake'> & { readonly random: () => number },
  signal: AbortSignal,
): Promise<ProbeResult> => {
  const { timeoutMs, clock } = options;
  const id = Math.floor(options.random() * 0x1_0000);
  if (target.via === 'ssh')
    return probeTcp(target, { ...options, handshake: tcpHandshake(spec, id) }, signal);
  return new Promise((resolve) => {
    const stopwatch = startStopwatch(clock);
    const laps: Laps = {};
    let unrelatedReplies = 0;

    const end = (outcome: DnsOutcome): void => {
      endDeadline();
      pendingConnect.stop();
      if (outcome.response !== undefined) laps.firstByteMs = stopwatch.lap();
      resolve(stopwatch.result(outcome, laps));
    };

    const pendingConnect = connectToHost<DnsOutcome>({
      host: target.host,
      onResolved: () => {
        laps.dnsMs = stopwatch.lap();
      },
      attempt: ({ address, family }, { onReached, onFailed }) => {
        const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
        socket.on('error', onFailed);
        socket.on('message', (message) => {
          const reading = readOrFail(() => readDnsResponse(message, id, spec), message.length > SHORT_BYTES);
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
          else socket.send(encode(questionOf(spec, id)));
        });
        return () => socket.close();
      },
      onReached: end,
      onFailed: (error) => end({ failure: failureOf(error) }),
    });

    const endDeadline = startDeadline(timeoutMs, signal, (cause) => {
      if (cause === 'timeout' && unrelatedReplies > 0)
        return end(
          failedOutcome('protocol', `${plural(unrelatedReplies, 'answer')}, none to the question asked`),
        );
      const stage = laps.dnsMs === undefined && isIP(target.host) === 0 ? 'name' : 'response';
      end({ failure: overdueFailure(cause, stage, timeoutMs, pendingConnect.refusal()) });
    });
  });
};
