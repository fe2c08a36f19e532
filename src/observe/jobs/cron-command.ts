/** Masks the secrets in a command of cron. Pure. */

import { redactCommandLine } from '../../model/text/command-line.ts';

const COMMENT = /\s#[^'"]{0,1000}$/u;
const ORIGIN = String.raw`\b[a-z]{2,10}://[\w.-]{1,255}(?::\d{1,5})?`;
/** The path of a URL that cron calls is often its only password. It may contain a `;` or `&` that lacks its quotes. */
const URL_WITH_PATH = new RegExp(
  String.raw`(${ORIGIN})[/?#](?:[^\s'"<>|&;]|[&;](?![&>\s])(?<!&&)){0,2000}`,
  'giu',
);
const URL_WITHOUT_PATH = new RegExp(`(${ORIGIN}/)`, 'giu');
/** The shell takes the rest of a query without quotes for another command. */
const WORD_AFTER_AMPERSAND = /(?<=[^\s&<>|]&)[^\s&;<>|'"]{1,2000}/gu;

export const redactCronCommand = (command: string): string => {
  const shortened = command
    .replace(COMMENT, '')
    .replace(URL_WITH_PATH, '$1/')
    .replace(WORD_AFTER_AMPERSAND, '***');
  return redactCommandLine(shortened).replace(URL_WITHOUT_PATH, '$1***');
};
