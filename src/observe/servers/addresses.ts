/** Parses the addresses and log destinations in the configurations of web servers and load balancers. Pure. */

import { isIP } from 'node:net';
import { posix } from 'node:path';
import type { LogDestination } from '../../model/server-configuration.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Site, Upstream } from './types.ts';

export const cleanName = (text: string): string => sanitiseLine(text, 255);

/** Parses `https://host:8443`, `*:80`, `[::]:443`, `8080` or `unix:/run/a.sock`. The host is empty if there is none. */
export const parseAddress = (address: string) => {
  const text = cleanName(address);
  if (text.startsWith('unix:')) return { host: '', path: text.slice('unix:'.length) };
  const [, scheme, hostAndPort = ''] = /^(?:([a-z0-9]+):\/\/)?(.*)$/u.exec(text) ?? [];
  const [portSuffix = '', digits] = /(?:^|:)(\d{1,5}|\*)$/u.exec(hostAndPort) ?? [];
  const host = hostAndPort.slice(0, hostAndPort.length - portSuffix.length).replace(/^\[|\]$/gu, '');
  const port = Number(digits) >= 1 && Number(digits) <= 65_535 ? Number(digits) : undefined;
  return { scheme, host: host.toLowerCase(), port };
};

const withoutLocalhost = (host: string): string => (host === 'localhost' ? '127.0.0.1' : host);

/** The `address` of a site that listens on this host. */
export const boundTo = (host: string): Pick<Site, 'address'> => {
  const address = withoutLocalhost(host);
  return isIP(address) === 0 || address === '0.0.0.0' || address === '::' ? {} : { address };
};

/** The ports 443 and 8443 carry TLS even where the configuration does not say so, as when a balancer passes it on. */
export const isUsualTlsPort = (port: number): boolean => port % 1000 === 443;

/** Parses a proxy target into a list of one upstream; empty if the address comes from a variable. */
export const upstreamsAt = (address: string): readonly Upstream[] => {
  const {
    scheme = '',
    host,
    path,
    port = /^(?:https|wss|grpcs)$/u.test(scheme) ? 443 : undefined,
  } = parseAddress(address);
  if (path !== undefined) return [{ path }];
  if (port === undefined) return host === '' ? [] : [{ host: withoutLocalhost(host) }];
  return [{ host: withoutLocalhost(host) || '127.0.0.1', port }];
};

export const JOURNAL: LogDestination = { kind: 'journal' };
export const OFF: LogDestination = { kind: 'off' };

export const unreadableDestination = (description: string): LogDestination => ({
  kind: 'elsewhere',
  description: cleanName(description),
});

/** The destination for the address of a syslog server. */
export const syslogAt = (address: string): LogDestination => {
  const { host, path } = parseAddress(address);
  if (path !== undefined) return JOURNAL;
  if (/^(?:localhost|127\.[\d.]+|::1)$/u.test(host)) return { kind: 'journal', isUdp: true };
  return unreadableDestination(host === '' ? 'a syslog server' : `the syslog server ${host}`);
};

/** The destination for an absolute path, which may name a device. */
export const fileAt = (rawPath: string): LogDestination => {
  const path = posix.normalize(rawPath).replace(/\*+/gu, '*');
  if (path === '/dev/null') return OFF;
  if (/^\/(?:dev\/std(?:out|err)|(?:dev|proc\/(?:self|1))\/fd\/[12])$/u.test(path)) return JOURNAL;
  return sanitiseLine(path, 1024) === path
    ? { kind: 'file', path }
    : unreadableDestination(`the oddly named file ${path}`);
};

export const pathsOf = (destinations: readonly LogDestination[]): readonly string[] => [
  ...new Set(destinations.flatMap((destination) => (destination.kind === 'file' ? destination.path : []))),
];
