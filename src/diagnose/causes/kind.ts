/** Finds out what is wrong with an instance that fails by itself: the kind of cause, and the reason. */

import type { CauseKind, RootCause } from '../../model/cause.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import { loadFault } from '../../model/load-faults.ts';
import type { ProbeFailureKind } from '../../model/observation.ts';
import type { Reason, TlsFailure } from '../../model/reason.ts';
import { isFailing, isIdle, skippedBy } from '../../model/unit.ts';
import { certificateKey } from '../facts/answer.ts';
import { missingUnit } from './obstacle.ts';
import { steadyReason } from './stable-reason.ts';

const isTls = (kind: ProbeFailureKind | undefined): kind is TlsFailure => kind?.startsWith('tls-') === true;

type TlsFault = { readonly tls: TlsFailure; readonly certificate?: string };

/** Set if the certificate is all that is wrong with the instance. */
const tlsFault = (instance: InstanceState, facts: ClusterFacts): TlsFault | undefined => {
  let found: TlsFault | undefined;
  for (const { id, verdict } of instance.checks) {
    if (verdict !== 'failing' && verdict !== 'degraded') continue;
    const last = facts.checks.get(id)?.last;
    const kind = last === undefined || last.ok ? undefined : last.failure.kind;
    if (!isTls(kind)) return undefined;
    const certificate = last?.certificate && certificateKey(last.certificate);
    found ??= { tls: kind, certificate };
  }
  return found;
};

const fromUnit = ({ verdict, reason, unit }: InstanceState): CauseKind | undefined => {
  if (unit === undefined) return undefined;
  if (reason?.kind === 'stopping') return 'stopped';
  // Beside others that run, a unit that is down is a fault all the same.
  if (verdict !== 'down' && reason?.kind !== 'units') return undefined;
  if (loadFault(unit) !== undefined) return 'no-unit';
  // A timer's job that runs again has failed until it succeeds.
  const because = reason?.kind === 'units' ? reason.first.because : reason;
  if (isFailing(unit) || because?.kind === 'failed') return 'failed';
  if (skippedBy(unit) !== undefined) return 'skipped';
  return isIdle(unit) ? 'stopped' : undefined;
};

/**
 * `certificate`: which one is at fault, if that is the problem and it is known. `isDropped`: systemd did not start it for want
 * of something that it requires.
 */
export type Fault = {
  readonly kind: CauseKind;
  readonly reason: Reason | undefined;
  readonly tls?: TlsFailure;
  readonly certificate?: string;
  readonly isDropped?: boolean;
};

/** What is wrong with an instance whose failure nothing else explains. */
export const faultOf = (instance: InstanceState, facts: ClusterFacts): Fault => {
  switch (instance.verdict) {
    case 'late':
      return { kind: 'late', reason: { kind: 'start-overdue' } };
    case 'starting':
      return { kind: 'starting', reason: { kind: 'still-starting' } };
    default:
      break;
  }
  const kind = fromUnit(instance);
  const reason = steadyReason(instance);
  if (kind === 'stopped' && instance.unit !== undefined) {
    return { kind, reason, isDropped: missingUnit(facts, instance.node, instance.unit.unit) !== undefined };
  }
  if (kind !== undefined) return { kind, reason };
  const tls = tlsFault(instance, facts);
  if (tls !== undefined) return { kind: 'certificate', reason, ...tls };
  return { kind: reason?.kind === 'slow' ? 'slow' : 'unhealthy', reason };
};

/** A key that is the same for equal faults. It leaves out digits, because numbers change at every poll. */
export const alike = (reason: Reason | undefined): string =>
  JSON.stringify(reason ?? '').replaceAll(/\d+/gu, '#');

/** What is wrong with the certificate that a cause is about; undefined if it is about none. */
export const tlsFailureOf = ({ reason }: Pick<RootCause, 'reason'>): TlsFailure | undefined =>
  reason?.kind === 'certificate' || reason?.kind === 'node-certificate' ? reason.failure : undefined;
