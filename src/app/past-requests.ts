/** Turns the recent past of the nodes' access logs into samples for the graphs. */

import { countOf, shareOf } from '../analyse/request-counts.ts';
import { p95Of } from '../analyse/request-durations.ts';
import { RATE_WINDOW_MS } from '../analyse/request-series.ts';
import { isServerError } from '../logs/access/outcome.ts';
import type { NodeName } from '../model/inventory.ts';
import { serviceAt } from '../model/topology/shared-unit-names.ts';
import type { ServiceName, UnitName } from '../model/topology.ts';
import { shellOn } from '../observe/collect/shell.ts';
import {
  type LogPast,
  type RequestLogs,
  type RequestPeriod,
  readPastRequests,
} from '../observe/files/past-requests.ts';
import { lowPriority } from '../observe/ssh/low-priority.ts';
import { aggregateFigures } from '../state/figures.ts';
import type { Figures, TimedSample } from '../state/state.ts';
import type { App } from './app.ts';

/** The logs of one instance; none if its node has not listed them. `aheadMs` is how far the clock of its node is ahead of ours. */
export type InstancePast = {
  readonly service: ServiceName;
  readonly logs: readonly LogPast[];
  readonly aheadMs: number;
};

/** The figures of one instance in the window that begins at `ourFromMs`; undefined if one of its logs is not known. */
const figuresIn = ({ logs, aheadMs }: InstancePast, ourFromMs: number): Figures | undefined => {
  if (logs.length === 0) return {};
  const fromMs = ourFromMs + aheadMs;
  const toMs = fromMs + RATE_WINDOW_MS;
  if (logs.some(({ sinceMs }) => sinceMs > fromMs)) return undefined;
  const shareInWindow = (period: RequestPeriod): number =>
    period.toMs === period.fromMs
      ? Number(period.toMs >= fromMs && period.toMs < toMs)
      : Math.max(0, Math.min(toMs, period.toMs) - Math.max(fromMs, period.fromMs)) /
        (period.toMs - period.fromMs);
  const periods = logs.flatMap((log) => log.periods.filter((period) => shareInWindow(period) > 0));
  const requests = periods.flatMap((period) =>
    period.requests.map((request) => ({ ...request, count: request.count * shareInWindow(period) })),
  );
  const perSecond = Number(((1000 * countOf(requests)) / RATE_WINDOW_MS).toPrecision(2));
  return {
    requests: periods.some(({ isRateUnknown }) => isRateUnknown) ? undefined : perSecond,
    errors: shareOf(requests, ({ outcome }) => isServerError(outcome)),
    p95: p95Of(requests),
  };
};

/** A rate is the sum of all instances, so it is unknown if that of one is. */
const serviceFigures = (parts: readonly Figures[]): Figures => {
  const figures = aggregateFigures(parts.map((part) => ({ ...part, requests: part.requests ?? 1 })));
  return parts.some(({ requests }) => requests === undefined) ? { ...figures, requests: undefined } : figures;
};

/** Returns a sample for each half minute from a service's first request until `untilMs`. Pure. */
export const requestSamples = (pasts: readonly InstancePast[], untilMs: number): readonly TimedSample[] =>
  [...Map.groupBy(pasts, ({ service }) => service)].flatMap(([service, instances]) => {
    const firstMs = instances
      .flatMap(({ logs, aheadMs }) =>
        logs.flatMap(({ periods }) => periods.map(({ fromMs }) => fromMs - aheadMs)),
      )
      .reduce((one, other) => Math.min(one, other), untilMs);
    const samples: TimedSample[] = [];
    for (let toMs = untilMs; toMs > firstMs; toMs -= RATE_WINDOW_MS) {
      const fromMs = toMs - RATE_WINDOW_MS;
      const parts = instances.flatMap((instance) => figuresIn(instance, fromMs) ?? []);
      if (parts.length < instances.length) break;
      samples.push({ fromMs, toMs, figures: new Map([[`service:${service}`, serviceFigures(parts)]]) });
    }
    return samples;
  });

type PastReader = Pick<App, 'store' | 'collect' | 'connections'>;

const readNode = async (
  { store, collect, connections }: PastReader,
  node: NodeName,
  withinMs: number,
  signal: AbortSignal,
): Promise<readonly InstancePast[]> => {
  let listing: (RequestLogs & { readonly aheadMs: number }) | undefined;
  await collect(node, 'request-logs', {
    onRequestLogs: (logs, aheadMs) => {
      listing = { ...logs, aheadMs };
    },
  });
  const connection = connections?.connection(node);
  const serviceOf = (unit: UnitName) => serviceAt(store.getState(), node, unit)?.name;
  if (listing === undefined || connection === undefined)
    return (store.getState().facts.traffic.get(node) ?? []).flatMap(({ unit }) => {
      const service = serviceOf(unit);
      return service === undefined ? [] : { service, logs: [], aheadMs: 0 };
    });
  const { aheadMs } = listing;
  const pasts = await readPastRequests(shellOn(lowPriority(connection), { signal }), listing, withinMs);
  return [...Map.groupBy(pasts, ({ unit }) => serviceOf(unit))].flatMap(([service, logs]) =>
    service === undefined ? [] : { service, logs, aheadMs },
  );
};

/** Reads the last `withinMs` of the access logs, one node after the other. Resolves with the samples before `untilMs`. */
export const readRequestSamples = async (
  app: PastReader,
  { withinMs, untilMs }: { readonly withinMs: number; readonly untilMs: number },
  signal: AbortSignal,
): Promise<readonly TimedSample[]> => {
  const pasts: InstancePast[] = [];
  for (const [node, traffic] of app.store.getState().facts.traffic)
    if (traffic.length > 0 && !signal.aborted) pasts.push(...(await readNode(app, node, withinMs, signal)));
  return requestSamples(pasts, untilMs);
};
