/**
 * Tells from its words what a log line says about a piece of work. The words are those of many programs, and no line
 * needs to have any: lost-success.ts decides by the past of the log what they are worth. Pure.
 */

import type { LogLine } from '../model/observation.ts';
import { ACCESS_STATUS, levelOf, reportsFailure, severityOf } from './error-line.ts';
import { withoutValues } from './file-lines.ts';
import { INFO, WARNING } from './log-types.ts';
import { messageOf } from './message.ts';

/**
 * - `success`: the line says that work was done.
 * - `neutral`: it has no telling word, so it may stand for work that was done.
 * - `chatter`: it is logged whether or not the work succeeds, such as a connection or a heartbeat.
 * - `error`: the program has failed, or warns.
 * - `setback`: an ordinary line says that work was dropped or put off.
 * - `refusal`: a client was turned away, which may be the client's own fault.
 */
export type Outcome = 'success' | 'neutral' | 'chatter' | 'error' | 'setback' | 'refusal';

const SUCCESS =
  /(?<!(?:\bnot|n't|\bnever|\bno)(?: be| been)? )\b(?:succe(?:ss(?:ful(?:ly)?)?|eded)|ok|done|finished|complete[d]?|sent|delivered|relayed|saved|stored|written|wrote|processed|handled|served|answered|repl(?:y|ied)|resolved|uploaded|published|flushed|shipped|exported|committed|synced|acked|acknowledged|granted|authenticated|logged in|login(?=: )|accept(?=\b(?! \w))|accepted (?:password|publickey)|dhcpack|noerror)\b|\berr=0\b/iu;
/** A program reports that it is alive, or that it has nothing to do. Such a line may well say "ok" or "timeout". */
const IDLE =
  /\b(?:heartbeat|keep-?alive|alive|health\w{0,6}|ping|pong|tick|idle|stat(?:istic)?s|uptime|nothing to|(?:queue|spool|inbox)(?: is)? empty|empty queue|no (?:new |more |pending )?(?:action|jobs?|work|messages?|tasks?|items?|files?|events?))\b/iu;
/** Work arrives, begins or is looked for. */
const INTAKE =
  /\b(?:(?:dis)?connect(?:ed|ion|ing)?|accepted|received?|got|incoming|attempt|start(?:ed|ing)?|begin|open(?:ed)?|clos(?:ed|ing)|(?:en)?queued|quer(?:y|ies)|poll(?:ed|ing)?|check(?:ing)?|wait(?:ing)?|sleep(?:ing)?|(?:process|send|handl|fetch|forward|upload|runn)ing|forwarded|picked)\b/iu;
const SETBACK =
  /\b(?:bounced?|discard(?:ed|ing)|postponed|re-?queu(?:ed|eing|ing)|retry(?:ing)?|reconnecting|back(?:ing)?[ -]?off|giv(?:ing|e) up|gave up|abort(?:ed|ing)|abandoned|ignor(?:ed|ing)|skipp(?:ed|ing)|blocked|throttled|declined|lost|undeliverable|dead[ -]letter(?:ed)?|tempfail|servfail|(?:dhcp)?nac?k|no (?:answer|reply|response|address(?:es)? available|free)|(?:not|never)(?: be| been)? (?:[a-z]{2,12}ed|sent|written|done))\b(?![=_])/iu;
/** A client has a wrong password, asks for what it may not have, or does not speak the protocol. */
const REFUSAL =
  /\b(?:(?:log[io]n|auth(?:entication|orization)?|password|bind)\W{1,3}(?:\w{1,12} )?(?:fail(?:ed|ure)?|incorrect|invalid|rejected|mismatch)|(?:failed|invalid|incorrect|wrong|bad|unknown|no such) (?:log[io]n|password|credentials|user(?:name)?|recipient|command)|user unknown|access-reject|relay(?:ing)? (?:access )?(?:denied|not permitted)|NOQUEUE|non-SMTP|protocol error|handshake)\b/iu;
/** A line of success may count the few items that were left out: "sent 80, 2 dropped", "failed=1". */
const COUNTED_FAILURES =
  /\b\d+ (?:[a-z]{3,12}ed|errors?|lost)\b|\b(?:[a-z]{3,12}ed|errors?|lost)[=:] ?\d+\b/giu;
const ADVICE = /\bdeprecat/iu;
/** Only the beginning of a long line is searched. */
const MAX_CHARS = 500;

/** Whether the line says that a client was turned away, as after a mistyped password. */
export const isRefusal = (text: string): boolean => REFUSAL.test(text.slice(0, MAX_CHARS));

/** Whether the line says that something was done, in whatever words: "thumbnail rendered". */
export const namesDeed = (text: string): boolean =>
  /\b[a-z]{3,12}ed\b/iu.test(messageOf(text).slice(0, MAX_CHARS));

/** The outcome of a line that is neither an error nor a warning by its level. */
export const outcomeByWords = (line: LogLine): Outcome => {
  const message = messageOf(line.text).slice(0, MAX_CHARS);
  const text = SUCCESS.test(message) ? message.replaceAll(COUNTED_FAILURES, '') : message;
  // Without its level, the line is judged by its words.
  if (SETBACK.test(text) || reportsFailure({ ...line, text, priority: INFO }))
    return isRefusal(text) ? 'refusal' : 'setback';
  if (SUCCESS.test(text)) return 'success';
  return INTAKE.test(text) ? 'chatter' : 'neutral';
};

/** `isError`: the history of the log takes the line for an error. */
export const outcomeOf = (line: LogLine, isError: boolean): Outcome => {
  const { text } = line;
  if (ACCESS_STATUS.test(text)) return reportsFailure(line) ? 'error' : 'success';
  const isWarning = severityOf(line) <= WARNING;
  if (ADVICE.test(text) || (!isWarning && IDLE.test(messageOf(text)))) return 'chatter';
  if (!isWarning && !(isError && levelOf(text) === undefined)) return outcomeByWords(line);
  return isRefusal(text) ? 'refusal' : 'error';
};

const LABEL_WORDS = 6;
const RESULT_FIELD = /^[a-z_]{1,12}=[a-z0]{1,12}$/iu;

/**
 * A few words by which an operator recognises a kind of ordinary line, with "…" for the rest: `invoice … was sent`,
 * `status=sent`. Values are left out, because they may be private, and differ from line to line.
 */
export const labelOf = ({ text }: LogLine): string => {
  const message = messageOf(text).slice(0, MAX_CHARS);
  const result = message.split(/[\s,]+/u).find((word) => RESULT_FIELD.test(word) && SUCCESS.test(word));
  if (result !== undefined) return result;
  const words = withoutValues(message)
    .split(' ')
    .map((word) => (/\d|\*{3}/u.test(word) ? '…' : word))
    .filter((word, index, all) => word !== '…' || all[index - 1] !== '…');
  const firstIndex = Math.max(0, words.findIndex((word) => SUCCESS.test(word)) + 1 - LABEL_WORDS);
  return words
    .slice(firstIndex, firstIndex + LABEL_WORDS)
    .join(' ')
    .replaceAll(/^… ?|[ …,:;]{1,100}$/gu, '');
};
