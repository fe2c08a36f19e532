/** Shared code for the checks that speak a service's own protocol. Each protocol module exports `handshake`. */
import type { BodyRules } from '../../model/checks/check-kind.ts';
import type { TextResponse } from '../../model/checks/kinds.ts';
import { sanitiseMessage, sanitiseOutput } from '../../model/text/sanitise.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';
import { BODY_KEPT_CHARS, bodyFailure, extractFieldValues, isBodyIgnored } from './http-response.ts';

/** The request that a check sends over one TCP connection, and how it reads the answer. */
export type Handshake<Read = { readonly response: TextResponse; readonly failure?: ProbeFailure }> = {
  readonly request: Buffer;
  /** Returns all follow-up messages that are due after `received`, including those that were already sent. */
  readonly replies?: (received: Buffer) => readonly Buffer[];
  /** Whether the answer is complete. Without it, the service closes the connection after its answer. */
  readonly isComplete?: (received: Buffer) => boolean;
  /** True if `read` applies a pattern from the topology, which may be slow. */
  readonly hasCustomPattern?: boolean;
  readonly read: (received: Buffer) => Read;
};

/** Long enough for a whole error message. The screen cuts it where it has no room. */
const EXCERPT_CHARS = 160;

const quotingFailure = (text: string, kind: 'body' | 'status' = 'body'): ProbeFailure =>
  probeFailure(kind, `says "${sanitiseMessage(text, EXCERPT_CHARS)}"`);

/** Applies the body rules to a text answer. Values that the check does not read, such as counters, are dropped. */
export const readText = (spec: BodyRules, text: string, values: object): ReturnType<Handshake['read']> => {
  const json = extractFieldValues(spec, text, values) ?? {};
  const lines = Object.entries(json).map(([name, value]) => `${name} ${value}`);
  const body = sanitiseOutput(lines.length === 0 ? text : lines.join('\n'), BODY_KEPT_CHARS);
  const response: TextResponse = { kind: 'text', body, json };
  if (isBodyIgnored(spec) || bodyFailure(spec, text, values, json) === undefined) return { response };
  // An error text such as "NOAUTH" is more useful than the names of the missing values.
  return { response, failure: quotingFailure(text) };
};

/** An error that the service reports. `affectsAllClients`: it affects every client, not only ours. */
export type ServerRefusal = { readonly text: string; readonly affectsAllClients: boolean };

/** Builds the outcome for a server error. The failure kind is `status` if it affects all clients, or else `body`. */
export const refusalOutcome = ({ text, affectsAllClients }: ServerRefusal) => ({
  response: { kind: 'text', body: sanitiseOutput(text, BODY_KEPT_CHARS) } as const,
  failure: quotingFailure(text, affectsAllClients ? 'status' : 'body'),
});

/** Builds `read` for a service that only has to answer without an error. `healthy` is the body reported on success. */
export const readUnlessError =
  (errorIn: (received: Buffer) => ServerRefusal | undefined, healthy: string): Handshake['read'] =>
  (received) => {
    const error = errorIn(received);
    return error === undefined ? { response: { kind: 'text', body: healthy } } : refusalOutcome(error);
  };
