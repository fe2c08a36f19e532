/** Takes a logged HTTP request apart for the screen. The node counts requests by the stricter rules of access/. Pure. */

import { isJsonObject, parseJson } from '../model/json.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';

export type LoggedRequest = {
  readonly status: number;
  /** The method and the path: "GET /cart?id=7". */
  readonly target: string;
  readonly durationMs?: number | undefined;
  readonly client?: string | undefined;
  /** Absent if the format has none, or the client has sent none. */
  readonly agent?: string | undefined;
  /** The server that answered, the client and other details, the most useful one first. */
  readonly details: readonly (string | undefined)[];
};

const QUOTED_REQUEST = String.raw`"(?<method>[A-Z]{3,7}) (?:https?:\/\/[^/ ]{1,255})?(?<path>[/*]\S{0,2000}) HTTP\/[\d.]{1,3}"`;

/** `CLIENT - USER [TIME] "REQUEST" STATUS BYTES`, perhaps after the name of a site, and perhaps with more fields. */
const COMMON_FORMAT = new RegExp(
  String.raw`^(?:\S{1,255} )?(?<client>\S{1,64}) \S{1,64} \S{1,64} (?:\[[^\]]{1,40}\] )?${QUOTED_REQUEST} (?<status>\d{3}) (?:\d{1,20}|-)(?: "[^"]{0,2000}" "(?<agent>[^"]{0,2000})")?(?<rest> .*)?$`,
  'u',
);
/**
 * `CLIENT:PORT [TIME] FRONTEND BACKEND/SERVER TIMERS STATUS BYTES - - STATE … "REQUEST"`. The last timer is the total.
 * The request must be the only quoted field, because in other formats a client chooses the text of the later ones.
 */
const HAPROXY_FORMAT = new RegExp(
  String.raw`^(?=[^"]*"[^"]*"$)(?:[^"]{0,300}?: )?(?<client>\S{1,64}):\d{1,5} \[[^\]]{1,40}\] \S{1,255} (?<server>\S{1,255}) (?:-?\d{1,9}\/){4}\+?(?<ms>\d{1,9}) (?<status>\d{3}) \S{1,20} \S{1,255} \S{1,255} (?<state>\S\S)\S\S [^"]{0,2000}${QUOTED_REQUEST}$`,
  'u',
);
/** nginx's `$request_time`, in seconds: with its usual names, or as the first field that was added to the format. */
const REQUEST_TIME = /^ (\d{1,6}\.\d{3})(?!\S)| (?:rt|request_time)=(\d{1,6}\.\d{3})(?!\S)/u;

/** Drops a field that is empty or was masked. */
const withoutPlaceholder = (text: string | undefined): string | undefined =>
  text === undefined || /^(?:-+|<address>|\*{3})$/u.test(text) ? undefined : text;

/** The status after a quoted request, or after HAProxy's timers. */
const STATUS = /(?<= HTTP\/[\d.]{1,3}"| (?:-?\d{1,9}\/){4}\+?\d{1,9}) ([1-5]\d\d)(?= )/u;
const BRACKETED_TIME = / ?\[\d\d\/[A-Z][a-z]{2}\/[\d:.]{1,24}(?: [+-]\d{4})?\]/u;
const ANY_REQUEST = new RegExp(` ?${QUOTED_REQUEST}`, 'u');

/** A format of the operator's own. All of its other fields are kept, because their meaning is not known. */
const fromOtherFormat = (text: string): LoggedRequest | undefined => {
  const { method, path } = ANY_REQUEST.exec(text)?.groups ?? {};
  const [, status] = STATUS.exec(text) ?? [];
  if (!method || !status || !BRACKETED_TIME.test(text)) return undefined;
  const rest = text.replace(STATUS, '').replace(ANY_REQUEST, '').replace(BRACKETED_TIME, '');
  return { status: Number(status), target: `${method} ${path}`, details: [rest.trim()] };
};

const fromText = (text: string): LoggedRequest | undefined => {
  if (!text.includes(' HTTP/')) return undefined;
  const fields = (HAPROXY_FORMAT.exec(text) ?? COMMON_FORMAT.exec(text))?.groups;
  if (!fields) return fromOtherFormat(text);
  const { status, method, path, ms, server, state, client, agent, rest = '' } = fields;
  const seconds = REQUEST_TIME.exec(rest)?.slice(1).join('');
  const durationMs = ms ?? (seconds && 1000 * Number(seconds));
  return {
    status: Number(status),
    target: `${method} ${path}`,
    durationMs: durationMs === undefined ? undefined : Number(durationMs),
    client: withoutPlaceholder(client),
    agent: withoutPlaceholder(agent),
    details: [server, state, client, agent, rest.replace(REQUEST_TIME, '').trim()].map(withoutPlaceholder),
  };
};

const NAME_CHARS = 2000;

/** A request in the JSON of Caddy, or in JSON with the names of nginx's variables. Both give durations in seconds. */
const fromJson = (text: string): LoggedRequest | undefined => {
  const json = text.includes('"status"') ? parseJson(text) : undefined;
  if (!isJsonObject(json)) return undefined;
  const fields = { ...json, ...(isJsonObject(json.request) && json.request) };
  const field = (...names: readonly string[]): string | undefined => {
    const value = names.map((name) => fields[name]).find((one) => ['string', 'number'].includes(typeof one));
    // JSON's escapes may stand for control characters.
    return value === undefined ? undefined : sanitiseLine(String(value), NAME_CHARS);
  };
  const [status = '', method, path] = [
    field('status'),
    field('method', 'request_method'),
    field('uri', 'request_uri'),
  ];
  // The error of an application is worth more than the request during which it happened.
  const hasMessage = ![undefined, 'handled request'].includes(field('error', 'err', 'msg', 'message'));
  if (!/^\d{3}$/u.test(status) || !method || !path || hasMessage) return undefined;
  const seconds = Number(field('request_time', isJsonObject(json.request) ? 'duration' : ''));
  const [client, agent] = [field('client_ip', 'remote_ip', 'remote_addr'), field('http_user_agent')];
  return {
    status: Number(status),
    target: `${method} ${path}`,
    durationMs: Number.isFinite(seconds) ? 1000 * seconds : undefined,
    client,
    agent,
    details: [client, agent],
  };
};

/** The request that the line records; undefined for any other line, and for an unknown format. */
export const requestIn = (text: string): LoggedRequest | undefined =>
  text.startsWith('{') ? fromJson(text) : fromText(text);
