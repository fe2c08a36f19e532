/**
 * Derives the logs, listeners and backends of HAProxy from the sections that `configuration-haproxy.awk` prints. Pure.
 *
 * The script drops most arguments: a server keeps only the options `backup`, `no-backup`, `disabled` and `weight=N`, and
 * a log only `sample` and its levels. The script also prints directives that HAProxy does not have in this form:
 * - `balance`: with the argument `key` if it hashes a part of the request other than the client's address;
 * - `hosts`: the host names that the section matches;
 * - `no-log`: `no log`, which cancels the log targets before it;
 * - `socket`: a `stats socket`, with the argument `admin` if it has that level;
 * - `silent`: a rule with `set-log-level silent`;
 * - `stats`: HAProxy responds by itself, because of `stats`, `use-service` or `monitor-uri`.
 */

import type { PoolRouting } from '../../model/backends.ts';
import type { AccessLogSetting, LogDestination } from '../../model/server-configuration.ts';
import {
  boundTo,
  cleanName,
  isUsualTlsPort,
  JOURNAL,
  OFF,
  parseAddress,
  syslogAt,
  unreadableDestination,
  upstreamsAt,
} from './addresses.ts';
import { type Directive, directivesNamed, distinct, hasDirective, lastValue } from './directives.ts';
import type { Backend, BackendServer, InterpretedConfiguration, Listener, Site } from './types.ts';

const HTTP =
  '%ci:%cp [%tr] %ft %b/%s %TR/%Tw/%Tc/%Tr/%Ta %ST %B %CC %CS %tsc %ac/%fc/%bc/%sc/%rc %sq/%bq %hr %hs %{+Q}r';

/** The predefined formats, by the middle of the name of their variable, such as HAPROXY_HTTP_LOG_FMT. */
const FORMATS: Readonly<Record<string, string>> = {
  HTTP,
  HTTPS: `${HTTP} %[fc_err]/%[ssl_fc_err,hex]/%[ssl_c_err]/%[ssl_c_ca_err]/%[ssl_fc_is_resumed] %[ssl_fc_sni]/%sslv/%sslc`,
  HTTP_CLF:
    '%{+Q}o %{-Q}ci - - [%trg] %r %ST %B "" "" %cp %ms %ft %b %s %TR %Tw %Tc %Tr %Ta %tsc %ac %fc %bc %sc %rc %sq %bq %CC %CS %hrl %hsl',
  TCP: '%ci:%cp [%t] %ft %b/%s %Tw/%Tc/%Tt %B %ts %ac/%fc/%bc/%sc/%rc %sq/%bq',
  TCP_CLF:
    '%{+Q}o %{-Q}ci - - [%T] "TCP " 000 %B "" "" %cp %ms %ft %b %s %Th %Tw %Tc %Tt %U %ts-- %ac %fc %bc %sc %rc %sq %bq "" "" ',
};

/** The limit for the ports of one range, and for the servers of one template. */
const RANGE_MAX = 256;
/** The limit for the directives that a section inherits. */
const INHERITED_MAX = 200;

/** A section with the directives of its `defaults` before its own. */
type Proxy = { readonly kind: string; readonly name: string; readonly settings: readonly Directive[] };

/**
 * Returns the enabled frontend, listen and backend sections. A section inherits from the `defaults` that it names, or
 * else from the last one before it.
 */
const proxiesOf = (sections: readonly Directive[]): readonly Proxy[] => {
  const defaults = new Map<string, readonly Directive[]>();
  let lastDefaults: readonly Directive[] = [];
  const proxies: Proxy[] = [];
  for (const { name: kind, args, children } of directivesNamed(
    sections,
    'defaults',
    'frontend',
    'listen',
    'backend',
  )) {
    const [name = '', from] = args;
    const implicit = kind === 'defaults' ? [] : lastDefaults;
    const settings = [...(from === undefined ? implicit : (defaults.get(from) ?? [])), ...children];
    if (kind === 'defaults') {
      lastDefaults = settings.slice(-INHERITED_MAX);
      defaults.set(name, lastDefaults);
    } else if (directivesNamed(settings, 'disabled', 'enabled').at(-1)?.name !== 'disabled') {
      proxies.push({ kind, name: cleanName(name), settings });
    }
  }
  return proxies;
};

const numbersFrom = (first: number, last: number): readonly number[] =>
  Array.from({ length: Math.min(last - first + 1, RANGE_MAX) }, (_, index) => first + index);

/** The TCP addresses of a listener, with one element for each port of a range. */
const bindsOf = ({ settings }: Proxy) =>
  directivesNamed(settings, 'bind').flatMap(({ args: [address = '', ...options] }) => {
    const [range = '', lastPort] = /-(\d{1,5})$/u.exec(address) ?? [];
    const { host, port } = parseAddress(address.slice(0, address.length - range.length));
    if (port === undefined || address.includes('@')) return [];
    return numbersFrom(port, Math.min(Number(lastPort ?? port), 65_535)).map((rangePort) => ({
      host,
      port: rangePort,
      options,
    }));
  });

/** Turns `server-template web 3 ADDRESS` into the arguments of the servers web1 to web3. */
const fromTemplate = ([prefix = '', range = '', ...serverArgs]: readonly string[]) => {
  const [first = 0, last] = range.split('-').map(Number);
  const numbers = last === undefined ? numbersFrom(1, first) : numbersFrom(first, last);
  return numbers.map((number) => [`${prefix}${number}`, ...serverArgs]);
};

const routingOf = (settings: readonly Directive[]): PoolRouting => {
  const hasRules = hasDirective(settings, 'use-server');
  const isSticky = hasRules || hasDirective(settings, 'cookie') || hasDirective(settings, 'stick');
  return {
    ...((hasRules || lastValue(settings, 'balance') === 'key') && { isKeyed: true }),
    ...(isSticky && { isSticky }),
  };
};

const backendOf = ({ name, settings }: Proxy): Backend => {
  const servers: BackendServer[] = [];
  let defaultOptions: readonly string[] = [];
  for (const { name: keyword, args } of directivesNamed(
    settings,
    'default-server',
    'server',
    'server-template',
  )) {
    if (keyword === 'default-server') {
      defaultOptions = [...defaultOptions, ...args];
      continue;
    }
    for (const [server = '', address = '', ...options] of keyword === 'server'
      ? [args]
      : fromTemplate(args)) {
      const { host, port, path } = parseAddress(address);
      const lastOption = (part: string): string | undefined =>
        [...defaultOptions, ...options].findLast((option) => option.includes(part));
      const isBackup = lastOption('backup') === 'backup';
      const isDisabled = options.includes('disabled') || lastOption('weight=') === 'weight=0';
      servers.push({
        name: cleanName(server),
        host: path ?? host,
        ...(port && { port }),
        isBackup,
        ...(isDisabled && { isDisabled }),
      });
    }
  }
  return { name, servers, ...routingOf(settings) };
};

const listenerOf = (proxy: Proxy, backends: ReadonlyMap<string, Backend>): Listener => {
  const { kind, name, settings } = proxy;
  const defaultBackend = lastValue(settings, 'default_backend') ?? (kind === 'listen' ? name : '');
  const names = [
    defaultBackend,
    ...directivesNamed(settings, 'use_backend').map(({ args: [backendName = ''] }) => backendName),
  ];
  const matchingBackends = [...new Set(names)].flatMap((backendName) => {
    // A name such as `app_%[req.hdr(host)]` is computed per request, and may be any backend with that prefix.
    const [start = '', dynamicPart] = backendName.split('%');
    if (dynamicPart === undefined) return backends.get(backendName) ?? [];
    return [...backends.values()].filter((backend) => backend.name.startsWith(start));
  });
  return {
    name,
    mode: lastValue(settings, 'mode') === 'http' ? 'http' : 'tcp',
    ports: [...new Set(bindsOf(proxy).map(({ port }) => port))],
    // A `listen` section without servers answers by itself, as the statistics page does.
    backends: [...new Set(matchingBackends)].filter(
      (backend) => backend.name !== name || backend.servers.length > 0 || kind !== 'listen',
    ),
  };
};

/**
 * Returns the log format of a listener, if it has one. The last of the directives that set a format wins. HAProxy
 * replaces an HTTP format by the TCP one in TCP mode.
 */
const formatOf = ({ settings }: Proxy, { mode }: Listener): string | undefined => {
  const directive = directivesNamed(settings, 'log-format', 'httplog', 'httpslog', 'tcplog').at(-1);
  if (directive === undefined) return undefined;
  const [argument = ''] = directive.args;
  if (directive.name === 'log-format')
    return argument.replace(
      /\$\{HAPROXY_([A-Z_]{1,10})_LOG_FMT\}/gu,
      (variable, name: string) => FORMATS[name] ?? variable,
    );
  if (directive.name === 'tcplog') return argument === 'clf' ? FORMATS.TCP_CLF : FORMATS.TCP;
  if (mode === 'tcp') return FORMATS.TCP;
  if (directive.name === 'httpslog') return FORMATS.HTTPS;
  return argument === 'clf' ? FORMATS.HTTP_CLF : HTTP;
};

const destinationOf = (target: string): LogDestination => {
  if (/^(?:stdout|stderr|fd@[12])$/u.test(target)) return JOURNAL;
  const [kind, name] = target.split('@');
  return name === undefined ? syslogAt(target) : unreadableDestination(`the ${kind} ${name}`);
};

/** Whether an option is on. Its last directive counts, and has an argument only if it was negated with `no`. */
const isSet = (settings: readonly Directive[], option: string): boolean =>
  directivesNamed(settings, option).at(-1)?.args.length === 0;

/**
 * Returns the log targets that receive a section's requests. Requests are logged at the level info, and with
 * `log-separate-errors` the failed ones at the level err.
 */
const logsOf = ({ settings }: Proxy, globalLogs: readonly Directive[]): readonly AccessLogSetting[] => {
  const logDirectives = directivesNamed(
    settings.slice(settings.findLastIndex(({ name }) => name === 'no-log') + 1),
    'log',
  );
  const targets = logDirectives.flatMap((log) => (log.args[0] === 'global' ? globalLogs : log));
  const logs = targets.flatMap(({ args: [target = '', ...options] }): AccessLogSetting | [] => {
    const level = options.find((option) => option !== 'sample') ?? 'debug';
    const logsAllRequests = level === 'info' || level === 'debug';
    const logsErrors = isSet(settings, 'log-separate-errors') && ['notice', 'warning', 'err'].includes(level);
    if (!logsAllRequests && !logsErrors) return [];
    return {
      destination: destinationOf(target),
      ...((options.includes('sample') || hasDirective(settings, 'silent')) && { isConditional: true }),
      ...((!logsAllRequests || isSet(settings, 'dontlog-normal')) && { hasOnlyErrors: true }),
    };
  });
  // A second target for the journal with a higher level adds no request to those of the first.
  const isFullJournalLog = ({ destination, hasOnlyErrors }: AccessLogSetting) =>
    destination.kind === 'journal' && !hasOnlyErrors;
  return logs.some(isFullJournalLog)
    ? logs.filter((log) => log.destination.kind !== 'journal' || isFullJournalLog(log))
    : logs;
};

const accessLogsOf = (
  proxy: Proxy,
  listener: Listener,
  globalLogs: readonly Directive[],
): readonly AccessLogSetting[] => {
  const format = formatOf(proxy, listener);
  const site = listener.name;
  const logs = format === undefined ? [] : logsOf(proxy, globalLogs).map((log) => ({ ...log, format, site }));
  const isOnlyStats = hasDirective(proxy.settings, 'stats') && listener.backends.length === 0;
  // A missing log is reported as `OFF` only where there are HTTP requests of users to log.
  const needsLog = listener.mode !== 'tcp' && !isOnlyStats;
  return logs.length === 0 && needsLog ? [{ destination: OFF, site }] : logs;
};

/** Returns a site for each address, except those that expect the PROXY protocol and so reject ordinary clients. */
const sitesOf = (proxy: Proxy): readonly Site[] => {
  const hosts = directivesNamed(proxy.settings, 'hosts').flatMap(({ args }) => args);
  const names = [...new Set(hosts.map((address) => parseAddress(address).host))];
  return bindsOf(proxy)
    .filter(({ options }) => !options.includes('accept-proxy'))
    .map(({ host, port, options }) => ({
      names,
      port,
      isTls: options.includes('ssl') || isUsualTlsPort(port),
      ...boundTo(host),
    }));
};

/** Returns the path of the first Unix socket on which the runtime API accepts changes. */
const adminSocketOf = (globalSettings: readonly Directive[]): string | undefined =>
  directivesNamed(globalSettings, 'socket')
    .flatMap(({ args: [address = '', level] }) => (level === 'admin' ? address.replace(/^unix@/u, '') : []))
    .find((address) => address.startsWith('/'));

export const interpretHaproxy = (sections: readonly Directive[]): InterpretedConfiguration => {
  const proxies = proxiesOf(sections);
  const globalSettings = directivesNamed(sections, 'global').flatMap(({ children }) => children);
  const globalLogs = directivesNamed(globalSettings, 'log');
  const backendSections = proxies.filter(({ kind }) => kind !== 'frontend');
  const backends = new Map(backendSections.map((proxy) => [proxy.name, backendOf(proxy)]));
  const frontends = proxies
    .filter(({ kind }) => kind !== 'backend')
    .map((proxy) => ({ proxy, listener: listenerOf(proxy, backends) }));
  const addresses = backendSections.flatMap(({ settings }) =>
    directivesNamed(settings, 'server', 'server-template').map(
      ({ name, args }) => args[name === 'server' ? 1 : 2] ?? '',
    ),
  );
  const adminSocket = adminSocketOf(globalSettings);
  return {
    ...(adminSocket !== undefined && { adminSocket }),
    accessLogs: distinct(
      frontends.flatMap(({ proxy, listener }) => accessLogsOf(proxy, listener, globalLogs)),
    ),
    errorLogs: [],
    sites: distinct(frontends.flatMap(({ proxy }) => sitesOf(proxy))),
    upstreams: distinct(addresses.filter((address) => !address.includes('@')).flatMap(upstreamsAt)),
    listeners: frontends.map(({ listener }) => listener),
  };
};
