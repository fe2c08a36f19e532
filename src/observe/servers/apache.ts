/** Interprets the directives that `configuration-apache.awk` prints. Pure. */

import type { AccessLogSetting, LogDestination } from '../../model/server-configuration.ts';
import {
  boundTo,
  elsewhere,
  fileAt,
  isUsualTlsPort,
  JOURNAL,
  OFF,
  parseAddress,
  pathsOf,
  upstreamsAt,
} from './addresses.ts';
import { type Directive, distinct, flattened, has, lastValue, named } from './directives.ts';
import type { Interpreted, Site } from './types.ts';

const COMMON = '%h %l %u %t "%r" %>s %b';

type Block = readonly Directive[];

/** Other escapes, such as `\t`, belong to the notation of the format. */
const unescaped = (word: string): string => word.replace(/\\(["\\])/gu, '$1');

const isOn = (block: Block, name: string): boolean => lastValue(block, name)?.toLowerCase() === 'on';

const pathDestination = (path: string): LogDestination => {
  const variable = /\$\{\w{1,100}\}/u.exec(path)?.[0];
  return variable === undefined ? fileAt(path) : elsewhere(`a path with the unknown variable ${variable}`);
};

/** `target` is a path, or `|PROGRAM FILE`. */
const destinationOf = (target: string): LogDestination => {
  if (!target.startsWith('|')) return pathDestination(target);
  const [program = '', ...words] = target.slice(1).split(' ');
  const file = words.join(' ');
  if (['logger', 'systemd-cat', 'cat'].includes(program)) return JOURNAL;
  if (program === 'remote-logger') return elsewhere('a syslog server');
  if (file === '') return elsewhere(program === '' ? 'a program' : `the program ${program}`);
  if (program === 'tee') return pathDestination(file);
  // rotatelogs appends a time or a number to a name that has no date in it.
  const suffix = program !== 'cronolog' && !file.includes('%') ? '*' : '';
  return pathDestination(`${file.replace(/%[-_]?[A-Za-z]/gu, '*')}${suffix}`);
};

/** The formats by their nickname in lower case. The format of `TransferLog` has the empty name. */
const formatsIn = (block: Block): ReadonlyMap<string, string> =>
  new Map(
    named(block, 'logformat').map(({ args: [format = '', name = ''] }) => [
      name.toLowerCase(),
      unescaped(format),
    ]),
  );

type FormatLookup = (name: string) => string | undefined;

const settingOf = ({ args }: Directive, formatNamed: FormatLookup, isBuffered: boolean): AccessLogSetting => {
  const [target = '', written, condition] = args;
  // `LogFormat NICKNAME` makes that format the one of TransferLog.
  const text = written ?? formatNamed('') ?? COMMON;
  const format = formatNamed(text.toLowerCase()) ?? (text.includes('%') ? unescaped(text) : undefined);
  return {
    destination: destinationOf(target),
    ...(format !== undefined && { format }),
    ...(isBuffered && { flushMs: Number.POSITIVE_INFINITY }),
    ...(condition !== undefined && { isConditional: true }),
  };
};

const namesOf = (block: Block): readonly string[] => {
  const words = [
    lastValue(block, 'servername') ?? '',
    ...named(block, 'serveralias').flatMap(({ args }) => args),
  ];
  return [...new Set(words.map((word) => parseAddress(word).host).filter(Boolean))];
};

/** A virtual host, or the main server with the ports that no virtual host takes. */
type Host = { readonly block: Block; readonly addresses: readonly { host: string; port: number }[] };

const hostsOf = (main: Block): readonly Host[] => {
  const listens = named(main, 'listen').flatMap(({ args: [word = ''] }) => {
    const { host, port } = parseAddress(word);
    return port === undefined ? [] : { host, port };
  });
  const ports = [...new Set(listens.map(({ port }) => port))];
  const virtual = named(main, 'virtualhost').map(({ args, children }) => ({
    block: children,
    addresses: args
      .map(parseAddress)
      .flatMap(({ host, port }) => (port === undefined ? ports : [port]).map((one) => ({ host, port: one }))),
  }));
  const taken = new Set(virtual.flatMap(({ addresses }) => addresses.map(({ port }) => port)));
  const free = listens.filter(({ port }) => !taken.has(port));
  return free.length > 0 ? [...virtual, { block: main, addresses: free }] : virtual;
};

/** A virtual host uses the logs of the main server only if it has none of its own. `GlobalLog` always applies. */
const accessLogsOf = (main: Block, hosts: readonly Host[]): readonly AccessLogSetting[] => {
  const mainFormats = formatsIn(main);
  const isBuffered = isOn(flattened(main), 'bufferedlogs');
  const settingsIn = (block: Block, ...names: readonly string[]) => {
    const formats = formatsIn(block);
    const formatNamed = (name: string) => formats.get(name) ?? mainFormats.get(name);
    return named(block, ...names).map((log) => settingOf(log, formatNamed, isBuffered));
  };
  const inherited = settingsIn(main, 'customlog', 'transferlog');
  const global = settingsIn(main, 'globallog');
  return hosts.flatMap(({ block }) => {
    const own = settingsIn(block, 'customlog', 'transferlog');
    const logs = [...(own.length > 0 ? own : inherited), ...global].filter(
      ({ destination }) => destination.kind !== 'off',
    );
    const isOff = logs.length === 0 && !has(block, 'redirect');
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
  const [tls, proxied] = [portsWith('sslengine', 'gnutlsenable'), portsWith('remoteipproxyprotocol')];
  if (isOn(main, 'remoteipproxyprotocol')) return [];
  return hosts.flatMap(({ block, addresses }) => {
    const names = namesOf(block);
    return addresses
      .filter(({ port }) => !proxied.has(port))
      .map(({ host, port }) => ({
        names,
        port,
        isTls: tls.has(port) || isUsualTlsPort(port),
        ...boundTo(host),
      }));
  });
};

export const interpretApache = (main: Block): Interpreted => {
  const [all, hosts] = [flattened(main), hostsOf(main)];
  const destinations = named(all, 'pass').map(({ args: [word = ''] }) => word);
  return {
    accessLogs: distinct(accessLogsOf(main, hosts)),
    errorLogs: pathsOf(named(all, 'errorlog').map(({ args: [target = ''] }) => destinationOf(target))),
    sites: distinct(sitesOf(main, hosts)),
    upstreams: distinct(destinations.filter((word) => !word.startsWith('balancer:')).flatMap(upstreamsAt)),
  };
};
