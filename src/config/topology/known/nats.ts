import type { KnownSoftware } from './known-software.ts';

export const nats: KnownSoftware = {
  units: ['nats-server', 'nats'],
  title: 'NATS',
  purpose: 'passes messages between programs',
  start: '1s',
  checks: [
    {
      id: 'health',
      kind: 'http',
      port: 8222,
      path: '/healthz',
      fields: [{ name: 'status', role: 'status', equals: 'ok' }],
    },
  ],
  unanswered: { health: 'its health is unknown without "http: 8222" in its configuration' },
  loss: 'Programs cannot send each other messages',
};
