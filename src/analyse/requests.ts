/** Dates the requests in the access logs of a node, and adds them to a history for each unit. */

import type { AccessLogPart, MeasurementOf, RequestCount } from '../model/measurement-schema.ts';
import type { UnitName } from '../model/topology.ts';
import type { UnitTraffic } from '../model/traffic.ts';
import { arrivalOf, DELAY_MAX_MS } from './arrival.ts';
import { addRequests, newRequestHistory, type RequestHistory, trafficOf } from './request-history.ts';
import { INTERVAL_MS } from './request-series.ts';

/** The share of a log's delay that remains after each reading in which its lines came sooner. */
const DELAY_DECAY = 0.9;

/** A longer time between two readings means that polling was paused, ms. */
const PAUSED_MS = 4 * INTERVAL_MS;

const addToHistory = (
  history: RequestHistory,
  requests: readonly (RequestCount & { readonly atMs: number })[],
) => {
  // Requests within the same few seconds belong to one interval, even if they are from different files.
  const intervals = Map.groupBy(requests, ({ atMs }) => Math.ceil(atMs / INTERVAL_MS));
  for (const [, counts] of [...intervals].toSorted(([a], [b]) => a - b))
    addRequests(history, Math.max(counts[0]?.atMs ?? 0, history.recent.at(-1)?.atMs ?? 0), counts);
};

/** The requests of a part with their times on our clock, and how late its lines are. */
const datedRequests = (part: AccessLogPart, { atMs, nodeNowMs, previousMs }: MeasurementOf<'requests'>) => {
  const arrival = arrivalOf({ ...part, nowMs: atMs, nodeNowMs, previousMs });
  // The end of a file that grows too fast is a sample of all that was written, unless we have paused.
  const weight = atMs - previousMs > PAUSED_MS ? 1 : 1 + part.skipped / part.bytes;
  const requests = part.requests.map(({ loggedMs, ...request }) => ({
    ...request,
    count: request.count * weight,
    atMs: arrival.atMsOf(loggedMs),
  }));
  return {
    requests,
    delayMs: Math.max(arrival.delayMs, ...part.flushDelaysMs.filter((ms) => ms <= DELAY_MAX_MS)),
  };
};

/** Adds a measurement to the histories, and returns the traffic of each unit that has ever logged a request. */
export const analyseRequests = (
  histories: Map<UnitName, RequestHistory>,
  measurement: MeasurementOf<'requests'>,
): readonly UnitTraffic[] => {
  const { atMs, parts, incompleteUnits } = measurement;
  for (const [unit, unitParts] of Map.groupBy(parts, (part) => part.unit)) {
    const datedParts = unitParts.map((part) => datedRequests(part, measurement));
    const previous = histories.get(unit);
    // If our clock was set back, the history would stay in the future.
    const history = previous && (previous.recent.at(-1)?.atMs ?? 0) <= atMs ? previous : newRequestHistory();
    history.delayMs = Math.max(
      Math.floor(history.delayMs * DELAY_DECAY),
      ...datedParts.map(({ delayMs }) => delayMs),
    );
    histories.set(unit, history);
    addToHistory(
      history,
      datedParts.flatMap(({ requests }) => requests),
    );
  }
  return [...histories].map(([unit, history]) => {
    const isIncomplete = incompleteUnits.includes(unit);
    return { unit, ...trafficOf(history, atMs), ...(isIncomplete && { isIncomplete }) };
  });
};
