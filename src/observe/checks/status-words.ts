/** Reads a health page that nobody has described, by the words that such pages have in common. Pure. */
import { sanitiseMessage } from '../../model/text/sanitise.ts';

const SICK =
  /^(?:down|fail|failed|failing|failure|unhealthy|degraded|unavailable|unreachable|disconnected|out.of.service|not.?(?:ok|ready|serving|healthy))$/iu;
/** These are a fault only as a status: elsewhere they may be the level of a log, or a colour. */
const ALARMING = /^(?:warn|warning|error|critical|fatal|red|false)$/iu;
const STATUS_KEY = /^(?:status|state|health|healthy|ok|ready)$/iu;
const MESSAGE_KEY = /^(?:error|exception|message|description|output|reason)$/iu;

const DEPTH = 4;
const PARTS_NAMED = 3;
const LINES_READ = 100;
const QUOTE_CHARS = 120;

type Entry = readonly [string, unknown];

const entriesOf = (value: unknown): readonly Entry[] =>
  typeof value === 'object' && value !== null ? Object.entries(value) : [];

const isBadStatus = (word: string): boolean => SICK.test(word) || ALARMING.test(word);

const statusIn = (entries: readonly Entry[]): readonly Entry[] =>
  entries.filter(([key, value]) => STATUS_KEY.test(key) && ['string', 'boolean'].includes(typeof value));

/** "DOWN", "not healthy"; undefined if no status of this object is bad. */
const badStatus = (entries: readonly Entry[]): string | undefined => {
  const [key, value] = statusIn(entries).find(([, one]) => isBadStatus(String(one))) ?? [];
  if (key === undefined) return undefined;
  return String(value) === 'false'
    ? `not ${key.replace(/^(?:status|state|health)$/iu, 'ok')}`
    : String(value);
};

/** ": connection refused", from this object or from its details; else empty. */
const messageIn = (entries: readonly Entry[]): string => {
  const all = [...entries, ...entries.flatMap(([, value]) => entriesOf(value))];
  const found = all.find(
    ([key, value]) => MESSAGE_KEY.test(key) && typeof value === 'string' && value !== '',
  );
  return found === undefined ? '' : `: ${found[1]}`;
};

/** The innermost parts that are not well: "db is DOWN: no route", "database: failing". */
const sickParts = (value: unknown, name: string, depth: number): readonly string[] =>
  entriesOf(value).flatMap(([key, part]) => {
    if (typeof part === 'string') return SICK.test(part) && !STATUS_KEY.test(key) ? `${key}: ${part}` : [];
    const entries = entriesOf(part);
    const named = entries.find(([one, text]) => one === 'name' && typeof text === 'string')?.[1];
    const own = String(named ?? (Array.isArray(value) ? name : key));
    const inner = depth < DEPTH ? sickParts(part, own, depth + 1) : [];
    const status = badStatus(entries);
    return inner.length > 0 || status === undefined ? inner : `${own} is ${status}${messageIn(entries)}`;
  });

/** The first line that tells of a fault in more than one word. HTML is a page for people, and says anything. */
const sickLine = (text: string): string | undefined =>
  text.trimStart().startsWith('<')
    ? undefined
    : text.split('\n', LINES_READ).find((line) => {
        const words = line.slice(0, QUOTE_CHARS).match(/\w+/gu) ?? [];
        return words.length > 1 && words.some((word) => SICK.test(word));
      });

export type StatusWords = {
  /** Set if the page says that the service as a whole is not well: "says DOWN". */
  readonly verdict?: string;
  /** The part of the page that names the fault, if any does. */
  readonly quote?: string;
};

const sanitised = (text: string | undefined): string | undefined =>
  text ? sanitiseMessage(text, QUOTE_CHARS) : undefined;

/** `value`: the body as JSON, if it is that. A good status of the whole outweighs its parts: some are optional. */
export const readStatusWords = (text: string, value: unknown): StatusWords => {
  if (typeof value !== 'object') {
    const whole = String(value ?? text).trim();
    return isBadStatus(whole)
      ? { verdict: sanitised(`status ${whole}`) }
      : { quote: sanitised(sickLine(text)) };
  }
  const entries = entriesOf(value);
  const parts = sickParts(value, 'a part', 1).slice(0, PARTS_NAMED).join(', ');
  const status = badStatus(entries);
  // A list is data, such as the members of a group.
  const hasNoStatus = statusIn(entries).length === 0 && !Array.isArray(value);
  if (status === undefined)
    return { verdict: sanitised(hasNoStatus ? parts : undefined), quote: sanitised(parts) };
  const message = messageIn(entries);
  return {
    verdict: sanitised(`status ${status}`),
    quote: sanitised(parts || (message && `status ${status}${message}`)),
  };
};
