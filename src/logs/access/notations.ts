/**
 * Parses the notations in which nginx, Apache and HAProxy define a log format. The meanings and units of the fields are
 * from their manuals: ngx_http_log_module, mod_log_config, and section 8.2 of HAProxy's configuration manual. Pure.
 */

import type { LogSyntax } from '../../model/server-configuration.ts';
import type { Field, Role, Token } from './layout.ts';

const field = (role: Role): Field => ({ role });
const duration = (unitMs: number, rank = 0): Field => ({ role: 'duration', unitMs, rank });
const TEXT = field('text');
const WORD = field('word');
const TIME = field('time');
const LIST: Field = { role: 'word', isList: true };
/** "05/Jan/2026:10:00:07 +0100". */
const TIME_AND_ZONE = [TIME, ' ', TIME];

type FieldTable = readonly (readonly [name: RegExp, tokens: Token | readonly Token[]])[];

/** A field that no row names may hold any text. */
const tokensForName = (table: FieldTable, name: string): readonly Token[] =>
  [table.find(([pattern]) => pattern.test(name))?.[1] ?? TEXT].flat();

/** Splits the format at each match of `pattern`, which `tokensOf` replaces. */
const tokenise = (
  format: string,
  pattern: RegExp,
  tokensOf: (match: RegExpExecArray) => readonly Token[],
) => {
  const tokens: Token[] = [];
  let end = 0;
  for (const match of format.matchAll(pattern)) {
    tokens.push(format.slice(end, match.index), ...tokensOf(match));
    end = match.index + match[0].length;
  }
  return [...tokens, format.slice(end)];
};

const NGINX: FieldTable = [
  [/^status$/u, field('status')],
  [/^request$/u, field('request')],
  [/^(?:request_uri|uri|document_uri)$/u, field('path')],
  [/^request_method$/u, field('method')],
  [/^time_local$/u, TIME_AND_ZONE],
  [/^(?:time_iso8601|msec)$/u, TIME],
  [/^request_time$/u, duration(1000)],
  [/^upstream_response_time$/u, { ...duration(1000, 1), isList: true }],
  [/^remote_addr$/u, field('client')],
  [/^http_(?:x_forwarded_for|x_real_ip|cf_connecting_ip)$/u, { role: 'client', isList: true }],
  [/^http_user_agent$/u, field('agent')],
  [/^(?:body_bytes_sent|bytes_sent|request_length|connection|connection_requests)$/u, field('number')],
  [/^upstream_(?:addr|status|\w+_time|response_length|bytes_\w+)$/u, LIST],
  [
    /^(?:host|scheme|pipe|pid|hostname|request_id|gzip_ratio|upstream_cache_status|is_args|args|query_string)$/u,
    WORD,
  ],
  [/^(?:server_\w+|remote_port|ssl_(?:protocol|cipher)|http_host)$/u, WORD],
];

const nginxTokens = (format: string): readonly Token[] =>
  tokenise(format, /\$(?:\{(\w+)\}|(\w+))/gu, ([, braced, bare]) =>
    tokensForName(NGINX, braced ?? bare ?? ''),
  );

/** The names are the letter of a field, after its argument in braces if it has one. */
const APACHE: FieldTable = [
  [/^s$/u, field('status')],
  [/^r$/u, field('request')],
  [/^U$|^\{request_uri\}e$/u, field('path')],
  [/^m$/u, field('method')],
  [/^t$/u, ['[', ...TIME_AND_ZONE, ']']],
  [/^D$|^\{us\}T$/u, duration(0.001)],
  [/^\{ms\}T$/u, duration(1, 1)],
  [/^(?:\{s\})?T$/u, duration(1000, 2)],
  [/^(?:\{c\})?[ah]$/u, field('client')],
  [/^\{x-forwarded-for\}i$/u, { role: 'client', isList: true }],
  [/^\{user-agent\}i$/u, field('agent')],
  [/^[bBIOSk]$/u, field('number')],
  [/^[AHlLqvVX]$|[pP]$/u, WORD],
];

/** A time in the notation of strftime is one field for each of its words. */
const strftimeTokens = (format: string): readonly Token[] => {
  const pattern = format.replace(/^(?:begin|end):/u, '');
  if (pattern.endsWith('_frac')) return [TIME];
  return pattern.split(' ').flatMap((_, index) => (index === 0 ? [TIME] : [' ', TIME]));
};

const apacheTokens = (format: string): readonly Token[] => {
  // After a redirect within the server, `%s` is the status of the original request, and `%>s` the one that was sent.
  const hasFinalStatus = format.includes('%>s');
  const unescaped = format.replaceAll('\\t', '\t');
  return tokenise(
    unescaped,
    /%[!\d,<>]{0,40}(?:\{([^}]{0,200})\})?[<>]?(\^[a-zA-Z]{2}|[a-zA-Z%])/gu,
    (match) => {
      const [directive, argument, letter = ''] = match;
      if (letter === '%') return ['%'];
      if (letter === 's' && hasFinalStatus && directive !== '%>s') return [WORD];
      if (letter === 't' && argument) return strftimeTokens(argument);
      return tokensForName(APACHE, argument ? `{${argument.toLowerCase()}}${letter}` : letter);
    },
  );
};

const HAPROXY: FieldTable = [
  [/^ST$|^\[(?:txn\.)?status\]$/u, field('status')],
  [/^r$/u, field('request')],
  [/^(?:HP|HPO|HU)$|^\[capture\.req\.uri[\],]/u, field('path')],
  [/^HM$|^\[capture\.req\.method[\],]/u, field('method')],
  [/^(?:T|Tl|trg|trl)$/u, TIME_AND_ZONE],
  [/^(?:t|tr|Ts)$/u, TIME],
  // The time until the response begins says more than the total, which includes a long download. It is -1 without a
  // response.
  [/^Tr$/u, duration(1)],
  [/^Ta$/u, duration(1, 1)],
  [/^(?:Tu|Tt)$/u, duration(1, 2)],
  [/^tsc?$/u, field('flags')],
  [/^ci$/u, field('client')],
  [/^h[rs]l?$/u, { role: 'text', isOptional: true }],
  [/^(?:ID|CC|CS|\[.*)$/u, TEXT],
  [/^/u, WORD],
];

/**
 * `%{+Q}r` puts quotes around one field, and `%{+Q}o` around all that follow. Only those that may hold spaces matter.
 */
const haproxyTokens = (format: string): readonly Token[] => {
  let quotesAll = false;
  const pattern = /%(?:\([^)]{0,100}\))?(?:\{([^}]{0,40})\})?(\[[^\]]{0,400}\]|[A-Za-z]+|%)/gu;
  const tokens = tokenise(format.replaceAll(/ +/gu, ' '), pattern, ([, options = '', name = '']) => {
    const isQuoted = options.includes('+Q') || (quotesAll && !options.includes('-Q'));
    if (name === 'o') quotesAll = isQuoted;
    if (name === '%' || name === 'o') return [name === '%' ? '%' : ''];
    const meaning = tokensForName(HAPROXY, name);
    return isQuoted && (name === 'r' || name.startsWith('[')) ? ['"', ...meaning, '"'] : meaning;
  });
  // A format that begins with `%{+Q}o ` logs no space at its start.
  return tokens[0] === '' && tokens[1] === '' && tokens[2] === ' ' ? tokens.slice(3) : tokens;
};

const PLAIN: FieldTable = [
  [/^seconds$/u, duration(1000)],
  [/^milliseconds$/u, duration(1)],
  [/^microseconds$/u, duration(0.001)],
  [/^nanoseconds$/u, duration(0.000_001)],
  ...(
    [
      'status',
      'request',
      'path',
      'method',
      'time',
      'flags',
      'client',
      'agent',
      'prefix',
      'word',
      'number',
    ] as const
  ).map((role) => [new RegExp(`^${role}$`, 'u'), field(role)] as const),
];

/** The field that a name in known/logs/access-logs.yaml stands for, such as `status` or `milliseconds`. */
export const plainField = (name: string): Field => tokensForName(PLAIN, name)[0] as Field;

/** The notation of known/logs/access-logs.yaml: `<client> "<request>" <status> <milliseconds>ms`. */
const plainTokens = (format: string): readonly Token[] =>
  tokenise(format, /<([a-z]+)>/gu, ([, name = '']) => [plainField(name)]);

const PARSERS = { nginx: nginxTokens, apache: apacheTokens, haproxy: haproxyTokens, plain: plainTokens };

/** Parses a format. A field that is not known becomes text, so this never fails. */
export const parseFormat = (syntax: LogSyntax | 'plain', format: string): readonly Token[] =>
  PARSERS[syntax](format);
