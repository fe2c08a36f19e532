/** Remembers for a moment that a lost service is back: what needs it takes longer until it works again. */

import type { ServiceState } from '../../model/cluster.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import type { JudgeInput } from './judge-input.ts';

/** Members find each other, elect a leader and are noticed by their clients within this time after their start. */
const REJOIN_MS = 30_000;

/** How long a service may take to notice that it can work again, ms. */
export const rejoinMs = (service: Pick<Service, 'startMs'> | undefined): number =>
  REJOIN_MS + (service?.startMs ?? 0);

/** The service without which this one cannot work, on whatever node. */
const missingFor = ({
  lacks,
  blockedBy,
}: Pick<ServiceState, 'lacks' | 'blockedBy'>): ServiceName | undefined => lacks ?? blockedBy?.service;

/**
 * What the service could not work without until a moment ago. If that one has itself recovered after another one, the
 * other one is meant. `now`: what keeps it from working at present.
 */
export const recoveryOf = (
  service: Service,
  now: Pick<ServiceState, 'lacks' | 'blockedBy'>,
  { previous, nowMs }: Pick<JudgeInput, 'previous' | 'nowMs'>,
  isBack: (name: ServiceName) => boolean,
): ServiceState['recovers'] => {
  const before = previous?.services.get(service.name);
  if (missingFor(now) !== undefined || before === undefined) return undefined;
  const missing = missingFor(before);
  const known = missing === undefined ? before.recovers : undefined;
  const after = known?.after ?? (missing && (previous?.services.get(missing)?.recovers?.after ?? missing));
  if (after === undefined) return undefined;
  // It may have started already before the other one works.
  if (!isBack(after)) return { after };
  const sinceMs = known?.sinceMs ?? nowMs;
  return nowMs - sinceMs < rejoinMs(service) ? { after, sinceMs } : undefined;
};

/** The service that is back, and after which this one still recovers. */
export const recoversAfter = (
  service: Pick<ServiceState, 'recovers'> | undefined,
): ServiceName | undefined => (service?.recovers?.sinceMs === undefined ? undefined : service.recovers.after);
