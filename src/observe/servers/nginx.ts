/**
 * Derives the logs, sites and upstreams of nginx from its directives, as `configuration-nginx.awk` prints them. `pass`
 * stands for `proxy_pass` and similar directives. Pure.
 *
 * The script adds `prefix`, `default_access_log` and `default_error_log` from the options with which nginx was built
 * and started, and shortens the option `if=CONDITION` to `if`.
 */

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
import {
  type Directive,
  directivesNamed,
  distinct,
  flattenDirectives,
  hasDirective,
  lastValue,
  valuesOf,
} from './directives.ts';
import type { Backend, InterpretedConfiguration, Site, Upstream } from './types.ts';

const COMBINED_FORMAT =
  '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent "$http_referer" "$http_user_agent"';

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', r: '\r', n: '\n' };
const unescaped = (text: string): string =>
  text.replace(/\\(["'\\trn])/gu, (_, character: string) => ESCAPES[character] ?? character);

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
  const customFormats = directivesNamed(flattenDirectives(http), 'log_format').map(
    ({ args: [name = '', ...parts] }) => {
      const strings = parts[0]?.startsWith('escape=') ? parts.slice(1) : parts;
      return [name, strings.map(unescaped).join('')] as const;
    },
  );
  return new Map([['combined', COMBINED_FORMAT], ...customFormats]);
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
const logsOf = (block: readonly Directive[], inheritedLogs: Logs, context: Context): Logs => {
  const directives = directivesNamed(block, 'access_log');
  if (directives.length === 0) return inheritedLogs;
  if (directives.some(({ args }) => args[0] === 'off')) return [];
  return directives
    .map(({ args }) => settingOf(args, context))
    .filter(({ destination }) => destination.kind !== 'off');
};

const rootLocation = (server: readonly Directive[]): readonly Directive[] =>
  directivesNamed(server, 'location').find(({ args }) => args[0] === '/')?.children ?? [];

/** False for a server that only redirects, refuses or shows nginx's own status. */
const servesSomething = (server: readonly Directive[]): boolean => {
  const allDirectives = flattenDirectives(server);
  if (hasDirective(server, 'return')) return false;
  if (hasDirective(allDirectives, 'pass')) return true;
  const locations = directivesNamed(server, 'location').map(({ children }) => children);
  const isOnlyStatus =
    hasDirective(allDirectives, 'stub_status') &&
    locations.every((location) => hasDirective(location, 'stub_status') || hasDirective(location, 'return'));
  return !isOnlyStatus && !hasDirective(rootLocation(server), 'return');
};

/** Returns the names of a server block. `.example.org`, which includes the subdomains, becomes `example.org`. */
const namesOf = (server: readonly Directive[]): readonly string[] => [
  ...new Set(
    directivesNamed(server, 'server_name').flatMap(({ args }) =>
      args.map((name) => cleanName(name).toLowerCase().replace(/^\./u, '')),
    ),
  ),
];

/** The logs of a server and its nested blocks. Adds `OFF` if it serves content, and neither it nor `/` has a log. */
const logsOfServer = (server: readonly Directive[], inheritedLogs: Logs, context: Context): Logs => {
  const serverLogs = logsOf(server, inheritedLogs, context);
  const locationLogs = flattenDirectives(server).flatMap(({ children }) => logsOf(children, [], context));
  const isOff =
    serverLogs.length === 0 &&
    logsOf(rootLocation(server), [], context).length === 0 &&
    servesSomething(server);
  const [site] = namesOf(server);
  const settings = [...serverLogs, ...locationLogs, ...(isOff ? [{ destination: OFF }] : [])];
  return site === undefined ? settings : settings.map((setting) => ({ ...setting, site }));
};

/**
 * Copies `flushMs` to all logs with the same path. nginx opens a file once, so a buffer that one directive sets holds
 * the lines of all that name the file.
 */
const withSharedBuffers = (logs: Logs): Logs => {
  const pathOf = ({ destination }: AccessLogSetting) => pathsOf([destination])[0];
  const bufferedLogs = logs.filter((log) => log.flushMs !== undefined && pathOf(log) !== undefined);
  const flushByPath = new Map(bufferedLogs.map((log) => [pathOf(log), log.flushMs]));
  return logs.map((log) => {
    const flushMs = flushByPath.get(pathOf(log));
    return flushMs === undefined ? log : { ...log, flushMs };
  });
};

const listensOf = (server: readonly Directive[]) => {
  const listenArgs = directivesNamed(server, 'listen').map(({ args }) => args);
  return (listenArgs.length > 0 ? listenArgs : [['80']]).flatMap(([address = '', ...options]) => {
    const { host, port = 80, path } = parseAddress(address);
    if (address === '' || path !== undefined || options.includes('quic')) return [];
    const socket = `${host.replace(/^(?:\*|0\.0\.0\.0)$/u, '')} ${port}`;
    return { socket, host, port, options: lastValue(server, 'ssl') === 'on' ? [...options, 'ssl'] : options };
  });
};

/**
 * Returns a site for each `listen`, except those that expect the PROXY protocol. An option of `listen` applies to all
 * servers on the same address and port.
 */
const sitesOf = (servers: readonly (readonly Directive[])[]): readonly Site[] => {
  const listens = servers.flatMap((server) => {
    const names = namesOf(server);
    return listensOf(server).map((listen) => ({ ...listen, names }));
  });
  const socketsWith = (option: string) =>
    new Set(listens.filter(({ options }) => options.includes(option)).map(({ socket }) => socket));
  const tlsSockets = socketsWith('ssl');
  const proxyProtocolSockets = socketsWith('proxy_protocol');
  return listens
    .filter(({ socket }) => !proxyProtocolSockets.has(socket))
    .map(({ names, port, host, socket }) => ({
      names,
      port,
      isTls: tlsSockets.has(socket),
      ...boundTo(host),
    }));
};

/** The servers of `upstream` blocks, and the destinations that do not name such a block. */
const upstreamsOf = (allDirectives: readonly Directive[]): readonly Upstream[] => {
  const groups = new Set(
    directivesNamed(allDirectives, 'upstream').map(({ args }) => args[0]?.toLowerCase()),
  );
  return directivesNamed(allDirectives, 'pass', 'server').flatMap(({ name, args: [address = ''] }) =>
    name === 'pass' && groups.has(parseAddress(address).host) ? [] : upstreamsAt(address),
  );
};

const DEFAULT_FAIL_TIMEOUT = 'fail_timeout=10s';

/** Returns how long a server with these options is left out after a failure, ms; 0 if failures are not counted. */
const failTimeoutMsOf = (options: readonly string[]): number =>
  options.includes('max_fails=0')
    ? 0
    : timeMs(options.find((option) => option.startsWith('fail_timeout=')) ?? DEFAULT_FAIL_TIMEOUT);

const upstreamGroupOf = ({ args: [name = ''], children }: Directive): Backend => ({
  name: cleanName(name),
  // The script prints this for a `hash` of anything but the client's address.
  ...(hasDirective(children, 'hash_by_key') && { isKeyed: true }),
  servers: directivesNamed(children, 'server').map(({ args: [address = '', ...options] }, _, servers) => {
    const { host, port = 80, path } = parseAddress(address);
    const isDisabled = options.includes('down');
    // nginx never leaves out the only server of a group.
    const failTimeoutMs = servers.length > 1 ? failTimeoutMsOf(options) : 0;
    return {
      name: host,
      host: path ?? host,
      port,
      isBackup: options.includes('backup'),
      ...(isDisabled && { isDisabled }),
      ...(failTimeoutMs > 0 && { failTimeoutMs }),
    };
  }),
});

export const interpretNginx = (directives: readonly Directive[]): InterpretedConfiguration => {
  const allDirectives = flattenDirectives(directives);
  const http = directivesNamed(directives, 'http').flatMap(({ children }) => children);
  const servers = directivesNamed(http, 'server').map(({ children }) => children);
  const context = { prefix: lastValue(directives, 'prefix') ?? '', formats: formatsIn(http) };
  const defaultLogs = directivesNamed(directives, 'default_access_log').map(({ args }) =>
    settingOf(args, context),
  );
  const inheritedLogs = logsOf(http, defaultLogs, context);
  const defaultErrorLog = hasDirective(directives, 'error_log')
    ? []
    : valuesOf(directives, 'default_error_log');
  const errorLogs = [...defaultErrorLog, ...valuesOf(allDirectives, 'error_log')].map((target) =>
    /^(?:stderr$|memory:)/u.test(target) ? JOURNAL : destinationOf(target, context.prefix),
  );
  const upstreamGroups = directivesNamed(allDirectives, 'upstream').map(upstreamGroupOf);
  return {
    ...(upstreamGroups.length > 0 && { upstreamGroups }),
    accessLogs: distinct(
      withSharedBuffers(servers.flatMap((server) => logsOfServer(server, inheritedLogs, context))),
    ),
    errorLogs: pathsOf(errorLogs),
    sites: distinct(sitesOf(servers)),
    upstreams: distinct(upstreamsOf(allDirectives)),
    ...(hasDirective(allDirectives, 'resolver') && { hasOwnResolver: true }),
  };
};
