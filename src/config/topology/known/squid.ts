import type { KnownSoftware } from './known-software.ts';

export const squid: KnownSoftware = {
  units: ['squid'],
  title: 'Squid',
  purpose: 'passes on requests to the web',
  start: '5s',
  // It refuses a request for a page of its own, but answers it.
  checks: [{ id: 'proxy', kind: 'http', port: 3128, status: [400, 200, 403, 404] }],
  loss: 'Nobody reaches the web through the proxy',
};
