/** Interprets the directives that `configuration-nginx.awk` prints. Pure. */

import type { AccessLogSetting, LogDestination } from '../../model/server-configuration.ts';
import {
  boundTo,
  cleanName,
  fileAt,
  JOURNAL,
  OFF,
  parseAddress,
  pathsOf,
  syslogAt,
  upstreamsAt,
} from './addresses.ts';
import { type Directive, distinct, flattened, has, lastValue, named } from './directives.ts';
import type { Interpreted, Site, Upstream } from './types.ts';

const COMBINED =
  '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" "$http_user_agent"';

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', r: '\r', n: '\n' };
const unescaped = (word: string): string =>
  word.replace(/\\(["'\\trn])/gu, (_, character: string) => ESCAPES[character] ?? character);

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Parses a time such as `1m30s`. A number without a unit means seconds. */
const timeMs = (text: string): number =>
  [...text.matchAll(/(\d{1,9})(ms|[smhd])?/gu)].reduce(
    (total, [, number, unit = 's']) => total + Number(number) * (UNIT_MS[unit] ?? 0),
    0,
  );

/** The folder of relative log paths, and the log formats by name. */
type Context = { readonly prefix: string; readonly formats: ReadonlyMap<string, string> };

const formatsIn = (http: readonly Directive[]): Context['formats'] => {
  const defined = named(flattened(http), 'log_format').map(({ args: [name = '', ...parts] }) => {
    const strings = parts[0]?.startsWith('escape=') ? parts.slice(1) : parts;
    return [name, strings.map(unescaped).join('')] as const;
  });
  return new Map([['combined', COMBINED], ...defined]);
};

const destinationOf = (target: string, prefix: string): LogDestination => {
  if (target.startsWith('syslog:')) return syslogAt(target.slice('syslog:'.length));
  const path = unescaped(target).replace(/\$(?:\{\w{1,100}\}|\w+)/gu, '*');
  return fileAt(path.startsWith('/') ? path : `${prefix}/${path}`);
};

const settingOf = (args: readonly string[], { prefix, formats }: Context): AccessLogSetting => {
  const [target = '', formatName = 'combined', ...options] = args;
  const destination = destinationOf(target, prefix);
  if (destination.kind === 'off') return { destination };
  if (options.some((option) => option.startsWith('gzip')) && destination.kind === 'file')
    return { destination: { kind: 'elsewhere', description: `the compressed file ${destination.path}` } };
  const format = formats.get(formatName);
  const flush = options.find((option) => option.startsWith('flush='));
  const isBuffered = options.some((option) => option.startsWith('buffer='));
  return {
    destination,
    ...(format !== undefined && { format }),
    ...(isBuffered && { flushMs: flush ? timeMs(flush) : Number.POSITIVE_INFINITY }),
    ...(options.includes('if') && { isConditional: true }),
  };
};

type Logs = readonly AccessLogSetting[];

/** The logs of a block. Its own directives replace all inherited ones, and `off` cancels the others of its level. */
const logsOf = (block: readonly Directive[], inherited: Logs, context: Context): Logs => {
  const own = named(block, 'access_log');
  if (own.length === 0) return inherited;
  if (own.some(({ args }) => args[0] === 'off')) return [];
  return own
    .map(({ args }) => settingOf(args, context))
    .filter(({ destination }) => destination.kind !== 'off');
};

const rootLocation = (server: readonly Directive[]): readonly Directive[] =>
  named(server, 'location').find(({ args }) => args[0] === '/')?.children ?? [];

/** False for a server that only redirects, refuses or shows nginx's own status. */
const servesSomething = (server: readonly Directive[]): boolean => {
  const all = flattened(server);
  if (has(server, 'return')) return false;
  if (has(all, 'pass')) return true;
  const locations = named(server, 'location').map(({ children }) => children);
  const isOnlyStatus =
    has(all, 'stub_status') && locations.every((one) => has(one, 'stub_status') || has(one, 'return'));
  return !isOnlyStatus && !has(rootLocation(server), 'return');
};

/** `.example.org` stands for the domain and its subdomains. */
const namesOf = (server: readonly Directive[]): readonly string[] => [
  ...new Set(
    named(server, 'server_name').flatMap(({ args }) =>
      args.map((name) => cleanName(name).toLowerCase().replace(/^\./u, '')),
    ),
  ),
];

const logsOfServer = (server: readonly Directive[], inherited: Logs, context: Context): Logs => {
  const own = logsOf(server, inherited, context);
  const ofLocations = flattened(server).flatMap(({ children }) => logsOf(children, [], context));
  const isOff =
    own.length === 0 && logsOf(rootLocation(server), [], context).length === 0 && servesSomething(server);
  const [site] = namesOf(server);
  const all = [...own, ...ofLocations, ...(isOff ? [{ destination: OFF }] : [])];
  return site === undefined ? all : all.map((setting) => ({ ...setting, site }));
};

/** nginx opens a file once, so a buffer that one directive sets holds the lines of all that name the file. */
const withSharedBuffers = (logs: Logs): Logs => {
  const pathOf = ({ destination }: AccessLogSetting) => pathsOf([destination])[0];
  const buffered = logs.filter((log) => log.flushMs !== undefined && pathOf(log) !== undefined);
  const flushByPath = new Map(buffered.map((log) => [pathOf(log), log.flushMs]));
  return logs.map((log) => {
    const flushMs = flushByPath.get(pathOf(log));
    return flushMs === undefined ? log : { ...log, flushMs };
  });
};

const listensOf = (server: readonly Directive[]) => {
  const written = named(server, 'listen').map(({ args }) => args);
  return (written.length > 0 ? written : [['80']]).flatMap(([word = '', ...options]) => {
    const { host, port = 80, path } = parseAddress(word);
    if (word === '' || path !== undefined || options.includes('quic')) return [];
    const socket = `${host.replace(/^(?:\*|0\.0\.0\.0)$/u, '')} ${port}`;
    return { socket, host, port, options: lastValue(server, 'ssl') === 'on' ? [...options, 'ssl'] : options };
  });
};

/** An option of `listen` applies to all servers on the same address and port. */
const sitesOf = (servers: readonly (readonly Directive[])[]): readonly Site[] => {
  const listens = servers.flatMap((server) => {
    const names = namesOf(server);
    return listensOf(server).map((listen) => ({ ...listen, names }));
  });
  const socketsWith = (option: string) =>
    new Set(listens.filter(({ options }) => options.includes(option)).map(({ socket }) => socket));
  const [tls, proxied] = [socketsWith('ssl'), socketsWith('proxy_protocol')];
  return listens
    .filter(({ socket }) => !proxied.has(socket))
    .map(({ names, port, host, socket }) => ({ names, port, isTls: tls.has(socket), ...boundTo(host) }));
};

/** The servers of `upstream` blocks, and the destinations that do not name such a block. */
const upstreamsOf = (all: readonly Directive[]): readonly Upstream[] => {
  const groups = new Set(named(all, 'upstream').map(({ args }) => args[0]?.toLowerCase()));
  return named(all, 'pass', 'server').flatMap(({ name, args: [word = ''] }) =>
    name === 'pass' && groups.has(parseAddress(word).host) ? [] : upstreamsAt(word),
  );
};

export const interpretNginx = (directives: readonly Directive[]): Interpreted => {
  const all = flattened(directives);
  const http = named(directives, 'http').flatMap(({ children }) => children);
  const servers = named(http, 'server').map(({ children }) => children);
  const context = { prefix: lastValue(directives, 'prefix') ?? '', formats: formatsIn(http) };
  const defaultLogs = named(directives, 'default_access_log').map(({ args }) => settingOf(args, context));
  const inherited = logsOf(http, defaultLogs, context);
  const defaultErrorLog = has(directives, 'error_log') ? [] : named(directives, 'default_error_log');
  const errorLogs = [...defaultErrorLog, ...named(all, 'error_log')].map(({ args: [target = ''] }) =>
    /^(?:stderr$|memory:)/u.test(target) ? JOURNAL : destinationOf(target, context.prefix),
  );
  return {
    accessLogs: distinct(withSharedBuffers(servers.flatMap((one) => logsOfServer(one, inherited, context)))),
    errorLogs: pathsOf(errorLogs),
    sites: distinct(sitesOf(servers)),
    upstreams: distinct(upstreamsOf(all)),
  };
};
