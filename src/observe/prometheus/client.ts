/**
 * A client for the HTTP API of Prometheus and compatible servers, through which a fleet of thousands of nodes is
 * watched. Failures are returned with a remedy, and are not thrown.
 */
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { Agent, request } from 'undici';
import { type FleetQueryResults, hostIn, type QueryName, type Sample } from '../../model/fleet.ts';
import { isJsonObject, parseJson } from '../../model/json.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { failureOf } from '../checks/failure.ts';
import { createMask, type Mask } from '../checks/mask-credentials.ts';
import {
  ageQuery,
  type PrometheusConfig,
  probesQuery,
  QUERY_NAMES,
  queriesOf,
  queryOfSeries,
  recordedQuery,
  statesQuery,
  type WatchedFleet,
} from './queries.ts';

/** A busy Prometheus may need long for thousands of nodes without recorded series. */
const TIMEOUT_MS = 60_000;
/** A megabyte is enough for 5000 names. A response beyond this limit is rejected. */
const MAX_BYTES = 64 * 1024 ** 2;
/** With more failing series than this, only their counts are queried. */
const NAMES_MAX = 5000;
/** Without these parameters, Thanos and VictoriaMetrics return partial results when one of their stores is down. */
const NO_PARTIAL_RESULTS = { partial_response: 'false', deny_partial_response: '1' };
/** The exact states of units are queried for at most this many nodes. */
const STATES_MAX = 300;
const LABEL_CHARS = 200;
/** An error is clipped to this length before masking. It exceeds any header, so that an echoed token stays whole. */
const ERROR_CHARS = 256 * 1024;

export type PrometheusFailure = { readonly ok: false; readonly problem: string; readonly remedy: string };

export const prometheusFailure = (problem: string, remedy: string): PrometheusFailure => ({
  ok: false,
  problem,
  remedy,
});

type QueryResult = { readonly ok: true; readonly samples: readonly Sample[] } | PrometheusFailure;

export type FleetPollResult =
  | {
      readonly ok: true;
      readonly answers: FleetQueryResults;
      /** Age of the newest data, ms. */
      readonly ageMs: number;
      /** The rules of `plasmatop metrics --rules` are in use. */
      readonly isRecorded: boolean;
    }
  | PrometheusFailure;

export type PrometheusClient = ReturnType<typeof createPrometheusClient>;

const unzip = promisify(gunzip);

const sanitiseLabel = (text: unknown): string => sanitiseLine(String(text), LABEL_CHARS);

/** Parses the samples of a response; undefined if it is not an instant vector. */
const samplesIn = (body: unknown): readonly Sample[] | undefined => {
  const data = isJsonObject(body) && isJsonObject(body.data) ? body.data : {};
  if (data.resultType !== 'vector' || !Array.isArray(data.result)) return undefined;
  return data.result.flatMap((series): Sample[] => {
    if (!isJsonObject(series) || !isJsonObject(series.metric) || !Array.isArray(series.value)) return [];
    const labels = Object.entries(series.metric).map(
      ([name, value]) => [sanitiseLabel(name), sanitiseLabel(value)] as const,
    );
    return [{ labels: Object.fromEntries(labels), value: Number(series.value[1]) }];
  });
};

const REMEDIES: Readonly<Record<number, string>> = {
  401: 'give it a token or password: prometheus.headers names a file with "Authorization: …"',
  403: 'give it a token or password: prometheus.headers names a file with "Authorization: …"',
  404: 'check prometheus.url: Mimir has the API under /prometheus, VictoriaMetrics under /select/0/prometheus',
  422: 'Prometheus refuses queries of this size: load the rules of "plasmatop metrics --rules"',
};

const statusFailure = (status: number, body: unknown, mask: Mask): PrometheusFailure => {
  const error =
    isJsonObject(body) && typeof body.error === 'string'
      ? `: ${sanitiseLabel(mask.text(body.error.slice(0, ERROR_CHARS)))}`
      : '';
  const remedy = REMEDIES[status] ?? 'look into the log of Prometheus, and check prometheus.select';
  return prometheusFailure(`Prometheus answers ${status}${error}`, remedy);
};

const TOTALS: readonly QueryName[] = ['nodes', 'units', 'probes'];
const LISTS = QUERY_NAMES.filter((name) => !TOTALS.includes(name));

/** Reads, decompresses and parses a response; undefined if it is not JSON. Throws if it is too large. */
const readJsonBody = async (response: Awaited<ReturnType<typeof request>>): Promise<unknown> => {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > MAX_BYTES) throw new Error('the answer is too large');
  }
  const raw = Buffer.concat(chunks);
  const isZipped = response.headers['content-encoding'] === 'gzip';
  return parseJson(String(isZipped ? await unzip(raw, { maxOutputLength: MAX_BYTES }) : raw));
};

export const createPrometheusClient = ({ url, headers, ca }: PrometheusConfig) => {
  const agent = new Agent({ connect: ca === undefined ? {} : { ca }, bodyTimeout: TIMEOUT_MS });
  const mask = createMask(headers);

  /** Runs one instant query in PromQL. */
  const runQuery = async (query: string): Promise<QueryResult> => {
    try {
      const response = await request(`${url}/api/v1/query`, {
        method: 'POST',
        dispatcher: agent,
        headersTimeout: TIMEOUT_MS,
        headers: {
          ...headers,
          'user-agent': 'plasmatop',
          'accept-encoding': 'gzip',
          'content-type': 'application/x-www-form-urlencoded',
        },
        body: new URLSearchParams({ query, ...NO_PARTIAL_RESULTS }).toString(),
      });
      const body = await readJsonBody(response);
      if (response.statusCode !== 200) return statusFailure(response.statusCode, body, mask);
      if (isJsonObject(body) && body.isPartial === true) {
        const problem = 'a part of the stores behind Prometheus does not answer';
        return prometheusFailure(problem, 'look into the log of VictoriaMetrics');
      }
      const samples = samplesIn(body);
      return samples === undefined
        ? prometheusFailure(`${sanitiseLabel(url)} does not answer like Prometheus`, 'check prometheus.url')
        : { ok: true, samples };
    } catch (error) {
      const remedy = 'check that it runs, and that prometheus.url and prometheus.ca are right';
      return prometheusFailure(`Prometheus does not answer: ${failureOf(error).detail}`, remedy);
    }
  };

  /** Runs a query, and throws its failure as the `cause` of an error, so that a poll stops at the first one. */
  const samplesOf = async (query: string): Promise<readonly Sample[]> => {
    const result = await runQuery(query);
    if (!result.ok) throw new Error(result.problem, { cause: result });
    return result.samples;
  };

  /**
   * Queries the series of the recording rules; undefined if there are none. With `isCounted`, the lists were too long,
   * and have only counts instead of node names.
   */
  const queryRecordedSeries = async (fleet: WatchedFleet) => {
    const totals = await samplesOf(recordedQuery(fleet, TOTALS));
    if (totals.length === 0) return undefined;
    const { group } = fleet.prometheus;
    const labels = ['__name__', ...(group === undefined ? [] : [group]), 'name', 'service', 'port'];
    const listQuery = recordedQuery(fleet, LISTS);
    const [seriesCount] = await samplesOf(`count (${listQuery})`);
    const isCounted = (seriesCount?.value ?? 0) > NAMES_MAX;
    const listSamples = await samplesOf(
      isCounted ? `count by (${labels.join(', ')}) (${listQuery})` : listQuery,
    );
    const queryOf = ({ labels }: Sample) => queryOfSeries(labels.__name__ ?? '') ?? 'none';
    return { isCounted, samplesByQuery: Object.groupBy([...totals, ...listSamples], queryOf) };
  };

  /** Queries the series of the exporters, which costs the server more than the recorded ones. */
  const queryRawSeries = async (fleet: WatchedFleet) => {
    const samplesByQuery: Partial<Record<string, readonly Sample[]>> = {};
    // One at a time: together they would only compete for the CPU of the server.
    for (const [name, query] of Object.entries(queriesOf(fleet)))
      samplesByQuery[name] = await samplesOf(query);
    return { isCounted: false, samplesByQuery };
  };

  const pollFleet = async (fleet: WatchedFleet): Promise<FleetPollResult> => {
    const { node } = fleet.prometheus;
    const fromRules = await queryRecordedSeries(fleet);
    const { isCounted, samplesByQuery } = fromRules ?? (await queryRawSeries(fleet));
    const lists = QUERY_NAMES.map((name) => [name, samplesByQuery[name] ?? []]);
    const results = Object.fromEntries(lists) as Record<QueryName, readonly Sample[]>;
    const nodesWithInactiveUnits = results.inactiveUnitList.flatMap(({ labels }) => labels[node] ?? []);
    const queriedNodes = new Set([...new Set(nodesWithInactiveUnits)].slice(0, STATES_MAX));
    const silentHosts = results.silentNodeList.flatMap(({ labels }) => hostIn(labels[node] ?? '') || []);
    const [age] = await samplesOf(ageQuery(fleet, fromRules !== undefined));
    // Nothing matches an empty list, so an answer without series costs almost nothing.
    const states = await samplesOf(statesQuery(fleet, [...queriedNodes]));
    const respondingProbeList = await samplesOf(probesQuery(fleet, silentHosts.slice(0, STATES_MAX), 1));
    return {
      ok: true,
      answers: {
        ...results,
        states,
        queriedNodes,
        passingProbeList: respondingProbeList,
        isCounted,
      },
      ageMs: (age?.value ?? 0) * 1000,
      isRecorded: fromRules !== undefined,
    };
  };

  return {
    runQuery,
    /** Runs all queries that are needed to evaluate the fleet. */
    pollFleet: (fleet: WatchedFleet): Promise<FleetPollResult> =>
      pollFleet(fleet).catch(({ message, cause }) => cause ?? prometheusFailure(message, '')),
    close: () => agent.close(),
  };
};
