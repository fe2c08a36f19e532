/**
 * The pattern with which a node preselects the lines whose text may give them a worse level than their priority. It
 * must match every line for which `shownLine` finds such a level, and may match others. Pure.
 */

import { ERROR, INFO } from './log-types.ts';

const ERROR_PARTS = [
  // Names of levels, and the words of a plain failure. The last one is "ошибка" in both cases, as bytes of UTF-8.
  'err|fatal|ftl|crit|alert|emerg|panic|severe|fehler|schwerwiegend|grave',
  String.raw`exception|fail|cannot|can.t|could not|unable|refused|denied|\xd1\x88\xd0\xb8\xd0\xb1|\xd0\xa8\xd0\x98\xd0\x91`,
  // Levels as one letter or as a number.
  String.raw`^[ef]\d\d\d\d |^e \x5b\d|\d e \x7c |[\x5b<:][ef][\x5d>]|(?:level|lvl|severity)\w*\x22?[=:] ?\x22?(?:[ef]|[56]0)\b`,
  // The status of a request, in a line of text or in JSON.
  String.raw`(?:http/[\d.]+\x22|/\x2b?\d+) 5\d\d |status\x22: ?\x22?5\d\d`,
];

const WARNING_PARTS = [
  'warn|wrn',
  String.raw`^w\d\d\d\d |^w \x5b\d|\d w \x7c |[\x5b<:]w[\x5d>]|(?:level|lvl|severity)\w*\x22?[=:] ?\x22?(?:w|40)\b`,
  String.raw`(?:http/[\d.]+\x22|/\x2b?\d+) 4\d\d |status\x22: ?\x22?4\d\d`,
];

/** A regular expression of PCRE2 that ignores case; undefined if no text changes which lines have this level. */
export const levelPattern = (level: number): string | undefined => {
  if (level < ERROR || level >= INFO) return undefined;
  return [...ERROR_PARTS, ...(level > ERROR ? WARNING_PARTS : [])].join('|');
};
