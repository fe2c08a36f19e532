import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

const BACKENDS = {
  id: 'backends',
  kind: 'http',
  port: 8404,
  // A backend of a database has no server for some seconds when another one becomes the primary.
  fall: 6,
} as const;

export const haproxy: KnownSoftware = {
  units: ['haproxy'],
  programs: ['haproxy'],
  title: 'HAProxy',
  balances: true,
  purpose: 'passes requests on to the servers that work',
  start: '2s',
  checks: [
    WEB_CHECK,
    {
      ...BACKENDS,
      path: '/metrics?scope=backend',
      samples: {
        name: 'haproxy_backend_status{state="UP"}',
        by: 'proxy',
        equals: '1',
        otherwise: 'no server for',
      },
    },
    // The page answers under all paths that begin with its own: the first is also that of "stats uri /".
    ...['/haproxy?stats;csv', '/stats;csv'].map((path) => ({
      ...BACKENDS,
      path,
      samples: {
        name: 'status{svname="BACKEND"}',
        by: 'pxname',
        equals: 'UP',
        otherwise: 'no server for',
      },
    })),
  ],
  unanswered: {
    backends:
      'its backends are unknown without "stats enable" and "stats uri /stats" in a frontend: it tells them over its stats socket only to root',
  },
  loss: 'Nobody reaches the services behind HAProxy',
  cutOff: 'Requests through HAProxy fail',
};
