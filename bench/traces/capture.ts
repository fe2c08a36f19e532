/**
 * Converts the events of a running console to the entries of a trace. This is loaded into the console's process, so it
 * imports little.
 */

import { channel } from 'node:diagnostics_channel';
import type { ActionEnd } from '../../src/act/outcome/goal.ts';
import type { Verification } from '../../src/act/outcome/verifier.ts';
import type { Submission } from '../../src/act/outcome/verify-action.ts';
import type { Cluster } from '../../src/model/cluster.ts';
import { isAnalysedFact } from '../../src/model/collector-results.ts';
import { type TraceEvent, traceChannel } from '../../src/observe/trace.ts';
import type { Entry } from './format.ts';

/** Serialises a value. Maps become lists of pairs, as the schemas expect. */
const toJson = (value: unknown): string =>
  JSON.stringify(value, (_, inner: unknown) => (inner instanceof Map ? [...inner] : inner));

/** The result of an evaluation, by which a replay is compared with the live run. */
export const findingsKey = ({ headline, findings }: Cluster): string =>
  [headline.verdict, ...findings.map(({ id }) => id)].join(' ');

export type CapturedLine = { readonly entry: unknown; readonly findings?: string };

/** What `verifyAction` publishes at its beginning, and at its end. */
type VerificationEvent =
  { readonly verification: Verification; readonly sent: Submission } | { readonly end: ActionEnd };

const verificationChannel = channel('plasmatop:verification');

const verificationEntryOf = (event: VerificationEvent): Entry => {
  if ('end' in event) return { kind: 'verified', outcome: event.end.outcome, message: event.end.message };
  const { options, plan, before, baseline } = event.verification;
  const { sentAt, sinceMs, snapshotBefore, lostResult, isStep, canary } = event.sent;
  const times = {
    atMs: options.clock.now(),
    beganMs: baseline.beganMs,
    beforeMs: before.atMs,
    sentAtMs: sentAt.wallMs,
  };
  return { kind: 'sent', plan, ...times, sinceMs, snapshotBefore, lostResult, isStep, canaryMs: canary?.ms };
};

/** Calls `write` with one line of JSON, a `CapturedLine`, for each entry. Returns a function that ends the capture. */
export const capture = (write: (line: string) => void): (() => void) => {
  let configured: Cluster | undefined;
  const entryOf = (event: TraceEvent): Entry | undefined => {
    switch (event.kind) {
      case 'configured': {
        const {
          atMs,
          topology,
          inventory,
          options: { lag: _, ...options },
        } = event.cluster;
        const isSame = topology === configured?.topology && inventory === configured.inventory;
        configured = event.cluster;
        return { kind: 'configured', atMs, options, ...(!isSame && { topology, inventory }) };
      }
      case 'measured':
        return event;
      case 'collected': {
        const { observation } = event;
        return 'response' in observation && isAnalysedFact(observation.kind)
          ? { kind: 'collected', node: observation.node, collector: observation.kind }
          : undefined;
      }
      case 'evaluated': {
        const observations = event.observations.filter(({ kind }) => !isAnalysedFact(kind));
        return { kind: 'evaluated', atMs: event.cluster.atMs, load: event.load, observations };
      }
    }
  };
  const listener = (message: unknown): void => {
    const event = message as TraceEvent;
    const entry = entryOf(event);
    const findings = event.kind === 'evaluated' ? findingsKey(event.cluster) : undefined;
    if (entry !== undefined) write(toJson({ entry, findings } satisfies CapturedLine));
  };
  const verificationListener = (event: unknown): void =>
    write(toJson({ entry: verificationEntryOf(event as VerificationEvent) } satisfies CapturedLine));
  traceChannel.subscribe(listener);
  verificationChannel.subscribe(verificationListener);
  return () => {
    traceChannel.unsubscribe(listener);
    verificationChannel.unsubscribe(verificationListener);
  };
};
