/**
 * Reads the configuration files of web servers and load balancers: the names of their sites, and the addresses to which
 * they pass requests. The node filters the files, so only the directives that `known/` describes leave it. Pure.
 */

import { isIP } from 'node:net';
import { type KnownSoftware, knownSoftware } from '../config/topology/known.ts';
import { HOST_NAME } from '../config/topology/names.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { killedAfter } from '../model/text/shell-quote.ts';
import { isLoaded } from '../model/unit.ts';
import { type Lines, numberedParts, parseParts, partsLine } from '../observe/systemd/parts.ts';
import type { DraftService, NodeFindings } from './draft.ts';
import type { Configuration, FoundUnit, Site, Upstream } from './found-unit.ts';

type Rules = NonNullable<KnownSoftware['configuration']>;

const LINES_MAX = 2000;
const LINE_CHARS = 300;

/** Prints the directives `$2` of the files `$1`, without comments and credentials. `%` marks an unreadable file. */
const FILTER = [
  `for f in $1; do if [ -r "$f" ]; then cat -- "$f"; echo; elif [ -e "$f" ]; then echo "%$f"; fi; done`,
  'sed -E "s/#.*//; s,[^[:space:]/]*@,,g; s/[[:space:]]+/ /g"',
  `grep -a -o -E -e "^%/[^ ]+" -e "$2"`,
  `head -n ${LINES_MAX}`,
].join(' | ');

const commandOf = ({ files, block, listen, name, upstream }: Rules): readonly string[] => {
  const directives = [block, listen, name, upstream].filter(Boolean).join('|');
  return killedAfter(2, 'env', 'LC_ALL=C', 'sh', '-c', FILTER, 'sh', files.join(' '), directives);
};

/** Parses `https://host:8443`, `*:80`, `[::]:443` or `8080`. The host is empty if the word has none. */
const addressIn = (word: string) => {
  const [, scheme, rest = ''] = /^(?:([a-z0-9]+):\/\/)?(.*)$/u.exec(word) ?? [];
  const [ending = '', digits] = /(?:^|:)(\d{1,5})$/u.exec(rest) ?? [];
  const host = rest.slice(0, rest.length - ending.length).replace(/^\[|\]$/gu, '');
  const port = Number(digits) >= 1 && Number(digits) <= 65_535 ? Number(digits) : undefined;
  return { scheme, host: host === 'localhost' ? '127.0.0.1' : host, port };
};

/** A name that a client can request, unlike a wildcard, a pattern or an address. It also serves as the id of a check. */
export const isSiteName = (name: string): boolean =>
  name.length <= 63 && HOST_NAME.test(name) && /^[a-z0-9].*\.[a-z][a-z0-9-]*$/u.test(name);

const wordsOf = (line: string): readonly string[] => line.split(/[ ,;{}"]+/u).filter(Boolean);

/** A port with one of these options expects the PROXY protocol or UDP, and may log an error for a plain request. */
const NO_PLAIN_HTTP = ['proxy_protocol', 'accept-proxy', 'quic'];

const sitesOf = (block: Lines, rules: Rules): readonly Site[] => {
  const directives = (pattern: string) => block.filter((line) => new RegExp(pattern, 'u').test(line));
  const written = directives(rules.name).flatMap((line) => wordsOf(line.toLowerCase()).map(addressIn));
  const names = [...new Set(written.map(({ host }) => host).filter(isSiteName))];
  const { scheme, port = scheme === 'http' ? 80 : 443 } = written[0] ?? {};
  if (rules.listen === undefined) return [{ names, port, isTls: scheme !== 'http' && port !== 80 }];
  const listens = directives(rules.listen).map(wordsOf);
  return listens.flatMap(([, address = '', ...options]) => {
    const { host, port } = addressIn(address);
    if (port === undefined || options.some((option) => NO_PLAIN_HTTP.includes(option))) return [];
    const isTls = options.includes('ssl') || port % 1000 === 443;
    return {
      names,
      port,
      isTls,
      address: isIP(host) === 0 || /^(?:0\.0\.0\.0|::)$/u.test(host) ? undefined : host,
    };
  });
};

const upstreamOf = (line: string): Upstream => {
  const word = wordsOf(line).at(-1) ?? '';
  const path = /^(?:(?:[a-z]+:\/\/|proxy:)?unix:?)?\/?(\/[\w./-]+)/u.exec(word)?.[1];
  const { host, port } = addressIn(word);
  return path === undefined ? { host: host || '127.0.0.1', port } : { path };
};

const parseConfiguration = (answer: Lines, rules: Rules): Configuration => {
  const lines = answer.slice(0, LINES_MAX).map((line) => sanitiseLine(line, LINE_CHARS));
  const [start, upstream] = [new RegExp(rules.block, 'u'), new RegExp(rules.upstream, 'u')];
  const blocks: string[][] = [];
  for (const line of lines) {
    if (start.test(line)) blocks.push([]);
    blocks.at(-1)?.push(line);
  }
  return {
    sites: blocks.flatMap((block) => sitesOf(block, rules)),
    upstreams: lines.filter((line) => upstream.test(line)).map(upstreamOf),
    unreadable: lines.find((line) => line.startsWith('%'))?.slice(1),
  };
};

/**
 * Returns the shell line that reads the configurations of these units, and the parser that adds them to the units.
 * Undefined if no unit has a known configuration.
 */
export const configurationQuery = (units: readonly FoundUnit[]) => {
  const rulesOf = ({ unit, program }: FoundUnit) => knownSoftware(unit, program)?.configuration;
  const all = [...new Set(units.flatMap((unit) => (isLoaded(unit) && rulesOf(unit)) || []))];
  if (all.length === 0) return undefined;
  const asked = numberedParts(all.map(commandOf));
  const parse = (text: string): readonly FoundUnit[] => {
    const { status, parts } = parseParts(text, asked);
    return units.map((unit) => {
      const rules = rulesOf(unit);
      const lines = rules && status === 'complete' && parts[`item${all.indexOf(rules)}`];
      return lines ? { ...unit, configuration: parseConfiguration(lines, rules) } : unit;
    });
  };
  return { line: partsLine(asked), parse };
};

/** The configuration of a service on one node; undefined if it was not read there. */
export const configurationOn = (nodes: readonly NodeFindings[], node: string, { unit }: DraftService) =>
  nodes.find((one) => one.node === node)?.units.find((one) => one.unit === unit.unit)?.configuration;
