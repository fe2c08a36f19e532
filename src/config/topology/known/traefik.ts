import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const traefik: KnownSoftware = {
  units: ['traefik'],
  programs: ['traefik'],
  title: 'Traefik',
  balances: true,
  purpose: 'passes requests on to the servers that work',
  start: '2s',
  checks: [
    WEB_CHECK,
    {
      id: 'services',
      kind: 'http',
      port: 8080,
      path: '/metrics',
      samples: {
        name: 'traefik_service_server_up',
        by: 'service',
        equals: '1',
        any: true,
        otherwise: 'no server for',
      },
    },
  ],
  unanswered: {
    // Its API calls each server "UP" that it does not check.
    services:
      'which of its services have no server is unknown without "--metrics.prometheus" and a healthCheck for each',
  },
  loss: 'Nobody reaches the services behind Traefik',
  cutOff: 'Requests through Traefik fail',
};
