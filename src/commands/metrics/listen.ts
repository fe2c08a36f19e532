/** Parses the address of `--listen` and explains why an address cannot be used. Pure. */

import { isIP } from 'node:net';
import { hostPort } from '../../model/checks/kinds.ts';
import { InvalidValue, type ValueType } from '../command-line/flags.ts';

export type ListenAddress = { readonly host: string; readonly port: number };

export const DEFAULT_LISTEN: ListenAddress = { host: '127.0.0.1', port: 9808 };

const HOST_PORT = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9.-]+)):(\d{1,5})$/u;
const MAX_PORT = 65_535;

/** Parses `127.0.0.1:9808`, `[::1]:9808` or `localhost:9808`; otherwise undefined. Port 0 selects a free port. */
export const parseListen = (text: string): ListenAddress | undefined => {
  const [, ipv6, nameOrIpv4, digits] = HOST_PORT.exec(text) ?? [];
  const host = ipv6 ?? nameOrIpv4;
  const port = Number(digits);
  if (host === undefined || port > MAX_PORT) return undefined;
  if (ipv6 !== undefined && isIP(ipv6) !== 6) return undefined;
  // Only digits and dots, but not an address: a typing error, not a name to look up.
  if (isIP(host) === 0 && /^[\d.]+$/u.test(host)) return undefined;
  return { host, port };
};

export const listenAddress: ValueType<ListenAddress> = {
  placeholder: 'HOST:PORT',
  read: (input) =>
    parseListen(input) ??
    new InvalidValue(
      'an address and port',
      'Write it like 127.0.0.1:9808 or [::1]:9808; 0.0.0.0:9808 is open to every host that reaches this one.',
    ),
};

/** The address as it is written in a URL. */
export const authority = ({ host, port }: ListenAddress): string => hostPort(host, port);

export const isLoopback = (host: string): boolean =>
  host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));

/** Explains why the address cannot be used. `code` is the error code of `server.listen`. */
export const explainListenError = (
  address: ListenAddress,
  code = 'unknown error',
): readonly [message: string, remedy: string] => {
  const { host, port } = address;
  const addressText = authority(address);
  switch (code) {
    case 'EADDRINUSE':
      return [
        `${addressText} is already in use`,
        `Another "plasmatop metrics" may be running: ss -ltnp 'sport = :${port}' shows it. Or name another port with --listen.`,
      ];
    case 'EADDRNOTAVAIL':
      return [`${host} is not an address of this host`, 'Name one with --listen; ip address shows them.'];
    default:
      return [`cannot listen on ${addressText}: ${code}`, 'Name another one with --listen.'];
  }
};
