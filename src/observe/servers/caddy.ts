/** Derives the sites and upstreams of Caddy from the directives that `configuration-caddy.awk` prints. Pure. */

import { parseAddress, upstreamsAt } from './addresses.ts';
import { type Directive, distinct, valuesOf } from './directives.ts';
import type { InterpretedConfiguration, Site } from './types.ts';

/**
 * Returns one site for each port of a block. Caddy serves a name over TLS, unless its address says `http://` or the
 * port 80.
 */
const sitesOf = (siteAddresses: readonly string[]): readonly Site[] => {
  const addresses = siteAddresses
    .map(parseAddress)
    .map(({ scheme, host, port = scheme === 'http' ? 80 : 443 }) => {
      const isTls = scheme === 'https' || port === 443 || (scheme !== 'http' && port !== 80 && host !== '');
      return { host, port, isTls };
    });
  return [...Map.groupBy(addresses, ({ port }) => port)].map(([port, group]) => ({
    names: [...new Set(group.map(({ host }) => host).filter(Boolean))],
    port,
    isTls: group.some(({ isTls }) => isTls),
  }));
};

/**
 * Returns the sites and upstreams. The logs of Caddy are not read from its configuration, because their format
 * describes itself.
 */
export const interpretCaddy = (directives: readonly Directive[]): InterpretedConfiguration => {
  const blocks: string[][] = [];
  for (const { name, args } of directives) {
    if (name === 'site') blocks.push([]);
    if (name === 'address') blocks.at(-1)?.push(args[0] ?? '');
  }
  return {
    accessLogs: [],
    errorLogs: [],
    sites: distinct(blocks.flatMap(sitesOf)),
    upstreams: distinct(valuesOf(directives, 'pass').flatMap(upstreamsAt)),
  };
};
