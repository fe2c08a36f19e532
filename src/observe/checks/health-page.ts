/** Interprets a health page for which the topology has no rules, by common status words such as "DOWN". Pure. */
import { sanitiseMessage } from '../../model/text/sanitise.ts';

const FAULT_WORD =
  /^(?:down|fail|failed|failing|failure|unhealthy|degraded|unavailable|unreachable|disconnected|out.of.service|not.?(?:ok|ready|serving|healthy))$/iu;
/** These words mean a fault only as the value of a status field. Elsewhere they may be a log level or a colour. */
const BAD_STATUS_VALUE = /^(?:warn|warning|error|critical|fatal|red|false)$/iu;
const STATUS_KEY = /^(?:status|state|health|healthy|ok|ready)$/iu;
const MESSAGE_KEY = /^(?:error|exception|message|description|output|reason)$/iu;

const MAX_DEPTH = 4;
const PARTS_NAMED = 3;
const LINES_READ = 100;
const QUOTE_CHARS = 120;

type Entry = readonly [string, unknown];

const entriesOf = (value: unknown): readonly Entry[] =>
  typeof value === 'object' && value !== null ? Object.entries(value) : [];

const isBadStatus = (word: string): boolean => FAULT_WORD.test(word) || BAD_STATUS_VALUE.test(word);

const statusIn = (entries: readonly Entry[]): readonly Entry[] =>
  entries.filter(([key, value]) => STATUS_KEY.test(key) && ['string', 'boolean'].includes(typeof value));

/** Returns the object's bad status, such as "DOWN" or "not healthy"; undefined if it has none. */
const badStatus = (entries: readonly Entry[]): string | undefined => {
  const [key, value] = statusIn(entries).find(([, status]) => isBadStatus(String(status))) ?? [];
  if (key === undefined) return undefined;
  return String(value) === 'false'
    ? `not ${key.replace(/^(?:status|state|health)$/iu, 'ok')}`
    : String(value);
};

/** Returns a suffix such as ": connection refused" from the object or its children; empty if there is none. */
const messageIn = (entries: readonly Entry[]): string => {
  const candidates = [...entries, ...entries.flatMap(([, value]) => entriesOf(value))];
  const messageEntry = candidates.find(
    ([key, value]) => MESSAGE_KEY.test(key) && typeof value === 'string' && value !== '',
  );
  return messageEntry === undefined ? '' : `: ${messageEntry[1]}`;
};

/** Describes the innermost components that report a fault: "db is DOWN: no route", "database: failing". */
const failingParts = (value: unknown, name: string, depth: number): readonly string[] =>
  entriesOf(value).flatMap(([key, part]) => {
    if (typeof part === 'string')
      return FAULT_WORD.test(part) && !STATUS_KEY.test(key) ? `${key}: ${part}` : [];
    const entries = entriesOf(part);
    const declaredName = entries.find(([field, text]) => field === 'name' && typeof text === 'string')?.[1];
    const partName = String(declaredName ?? (Array.isArray(value) ? name : key));
    const innerFailures = depth < MAX_DEPTH ? failingParts(part, partName, depth + 1) : [];
    const status = badStatus(entries);
    return innerFailures.length > 0 || status === undefined
      ? innerFailures
      : `${partName} is ${status}${messageIn(entries)}`;
  });

/** Returns the first line of several words that has a fault word. HTML is skipped, as it may contain any word. */
const faultLine = (text: string): string | undefined =>
  text.trimStart().startsWith('<')
    ? undefined
    : text.split('\n', LINES_READ).find((line) => {
        const words = line.slice(0, QUOTE_CHARS).match(/\w+/gu) ?? [];
        return words.length > 1 && words.some((word) => FAULT_WORD.test(word));
      });

export type HealthPageStatus = {
  /** Set if the page reports that the whole service is unhealthy: "status DOWN". */
  readonly verdict?: string;
  /** The part of the page that names the fault, if any does. */
  readonly quote?: string;
};

const sanitised = (text: string | undefined): string | undefined =>
  text ? sanitiseMessage(text, QUOTE_CHARS) : undefined;

/** `value` is the parsed body, if it is JSON. A good overall status overrides failing parts, which may be optional. */
export const readHealthPage = (text: string, value: unknown): HealthPageStatus => {
  if (typeof value !== 'object') {
    const bodyText = String(value ?? text).trim();
    return isBadStatus(bodyText)
      ? { verdict: sanitised(`status ${bodyText}`) }
      : { quote: sanitised(faultLine(text)) };
  }
  const entries = entriesOf(value);
  const parts = failingParts(value, 'a part', 1).slice(0, PARTS_NAMED).join(', ');
  const status = badStatus(entries);
  // A top-level array is data, such as the members of a group, and gives no verdict.
  const hasNoStatus = statusIn(entries).length === 0 && !Array.isArray(value);
  if (status === undefined)
    return { verdict: sanitised(hasNoStatus ? parts : undefined), quote: sanitised(parts) };
  const message = messageIn(entries);
  return {
    verdict: sanitised(`status ${status}`),
    quote: sanitised(parts || (message && `status ${status}${message}`)),
  };
};
