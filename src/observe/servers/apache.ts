/**
 * Derives the logs, sites and upstreams of Apache from its directives, as `configuration-apache.awk` prints them: with
 * lower-case names, and with `pass` for each proxy target. Pure.
 */

import type { AccessLogSetting, LogDestination } from '../../model/server-configuration.ts';
import {
  boundTo,
  fileAt,
  isUsualTlsPort,
  JOURNAL,
  OFF,
  parseAddress,
  pathsOf,
  unreadableDestination,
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
import type { InterpretedConfiguration, Site } from './types.ts';

const COMMON_FORMAT = '%h %l %u %t "%r" %>s %b';

/** The key of a `LogFormat` without a nickname, which `TransferLog` uses. */
const NO_NICKNAME = '';

type Block = readonly Directive[];

/** Unescapes quotes and backslashes. Other escapes, such as `\t`, belong to the notation of the format. */
const unescaped = (text: string): string => text.replace(/\\(["\\])/gu, '$1');

const isOn = (block: Block, name: string): boolean => lastValue(block, name)?.toLowerCase() === 'on';

const pathDestination = (path: string): LogDestination => {
  const variable = /\$\{\w{1,100}\}/u.exec(path)?.[0];
  return variable === undefined
    ? fileAt(path)
    : unreadableDestination(`a path with the unknown variable ${variable}`);
};

/** Returns where a log is written. `target` is a path, or `|PROGRAM FILE`. */
const destinationOf = (target: string): LogDestination => {
  if (!target.startsWith('|')) return pathDestination(target);
  const [program = '', ...args] = target.slice(1).split(' ');
  const file = args.join(' ');
  if (['logger', 'systemd-cat', 'cat'].includes(program)) return JOURNAL;
  if (program === 'remote-logger') return unreadableDestination('a syslog server');
  if (file === '') return unreadableDestination(program === '' ? 'a program' : `the program ${program}`);
  if (program === 'tee') return pathDestination(file);
  // rotatelogs appends a time or a number to a name that has no date in it.
  const suffix = program !== 'cronolog' && !file.includes('%') ? '*' : '';
  return pathDestination(`${file.replace(/%[-_]?[A-Za-z]/gu, '*')}${suffix}`);
};

/** The formats by their nickname in lower case. */
const formatsIn = (block: Block): ReadonlyMap<string, string> =>
  new Map(
    directivesNamed(block, 'logformat').map(({ args: [format = '', name = NO_NICKNAME] }) => [
      name.toLowerCase(),
      unescaped(format),
    ]),
  );

type FormatLookup = (name: string) => string | undefined;

const settingOf = ({ args }: Directive, formatNamed: FormatLookup, isBuffered: boolean): AccessLogSetting => {
  const [target = '', formatArgument, condition] = args;
  // `LogFormat NICKNAME` makes that format the one of TransferLog.
  const text = formatArgument ?? formatNamed(NO_NICKNAME) ?? COMMON_FORMAT;
  const format = formatNamed(text.toLowerCase()) ?? (text.includes('%') ? unescaped(text) : undefined);
  return {
    destination: destinationOf(target),
    ...(format !== undefined && { format }),
    ...(isBuffered && { flushMs: Number.POSITIVE_INFINITY }),
    ...(condition !== undefined && { isConditional: true }),
  };
};

const namesOf = (block: Block): readonly string[] => {
  const addresses = [
    lastValue(block, 'servername') ?? '',
    ...directivesNamed(block, 'serveralias').flatMap(({ args }) => args),
  ];
  return [...new Set(addresses.map((address) => parseAddress(address).host).filter(Boolean))];
};

/** A virtual host, or the main server with the ports that no virtual host takes. */
type Host = { readonly block: Block; readonly addresses: readonly { host: string; port: number }[] };

const hostsOf = (main: Block): readonly Host[] => {
  const listens = valuesOf(main, 'listen').flatMap((address) => {
    const { host, port } = parseAddress(address);
    return port === undefined ? [] : { host, port };
  });
  const ports = [...new Set(listens.map(({ port }) => port))];
  const virtualHosts = directivesNamed(main, 'virtualhost').map(({ args, children }) => ({
    block: children,
    addresses: args
      .map(parseAddress)
      .flatMap(({ host, port }) =>
        (port === undefined ? ports : [port]).map((listenPort) => ({ host, port: listenPort })),
      ),
  }));
  const virtualPorts = new Set(virtualHosts.flatMap(({ addresses }) => addresses.map(({ port }) => port)));
  const mainAddresses = listens.filter(({ port }) => !virtualPorts.has(port));
  return mainAddresses.length > 0
    ? [...virtualHosts, { block: main, addresses: mainAddresses }]
    : virtualHosts;
};

/**
 * Returns the access logs of all hosts. A virtual host uses the logs of the main server only if it has none of its own.
 * `GlobalLog` always applies.
 */
const accessLogsOf = (main: Block, hosts: readonly Host[]): readonly AccessLogSetting[] => {
  const mainFormats = formatsIn(main);
  const isBuffered = isOn(flattenDirectives(main), 'bufferedlogs');
  const settingsIn = (block: Block, ...names: readonly string[]) => {
    const formats = formatsIn(block);
    const formatNamed = (name: string) => formats.get(name) ?? mainFormats.get(name);
    return directivesNamed(block, ...names).map((log) => settingOf(log, formatNamed, isBuffered));
  };
  const mainLogs = settingsIn(main, 'customlog', 'transferlog');
  const globalLogs = settingsIn(main, 'globallog');
  return hosts.flatMap(({ block }) => {
    const hostLogs = settingsIn(block, 'customlog', 'transferlog');
    const logs = [...(hostLogs.length > 0 ? hostLogs : mainLogs), ...globalLogs].filter(
      ({ destination }) => destination.kind !== 'off',
    );
    const isOff = logs.length === 0 && !hasDirective(block, 'redirect');
    const [site] = namesOf(block);
    return (isOff ? [{ destination: OFF }] : logs).map((log) => (site ? { ...log, site } : log));
  });
};

const sitesOf = (main: Block, hosts: readonly Host[]): readonly Site[] => {
  const portsWith = (...names: readonly string[]) =>
    new Set(
      hosts
        .filter(({ block }) => names.some((name) => isOn(block, name)))
        .flatMap(({ addresses }) => addresses.map(({ port }) => port)),
    );
  const tlsPorts = portsWith('sslengine', 'gnutlsenable');
  const proxyProtocolPorts = portsWith('remoteipproxyprotocol');
  if (isOn(main, 'remoteipproxyprotocol')) return [];
  return hosts.flatMap(({ block, addresses }) => {
    const names = namesOf(block);
    return addresses
      .filter(({ port }) => !proxyProtocolPorts.has(port))
      .map(({ host, port }) => ({
        names,
        port,
        isTls: tlsPorts.has(port) || isUsualTlsPort(port),
        ...boundTo(host),
      }));
  });
};

export const interpretApache = (main: Block): InterpretedConfiguration => {
  const allDirectives = flattenDirectives(main);
  const hosts = hostsOf(main);
  const destinations = valuesOf(allDirectives, 'pass');
  return {
    accessLogs: distinct(accessLogsOf(main, hosts)),
    errorLogs: pathsOf(valuesOf(allDirectives, 'errorlog').map(destinationOf)),
    sites: distinct(sitesOf(main, hosts)),
    upstreams: distinct(
      destinations.filter((address) => !address.startsWith('balancer:')).flatMap(upstreamsAt),
    ),
  };
};
