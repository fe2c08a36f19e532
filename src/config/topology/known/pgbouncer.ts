import type { KnownSoftware } from './known-software.ts';

export const pgbouncer: KnownSoftware = {
  units: ['pgbouncer'],
  programs: ['pgbouncer'],
  title: 'PgBouncer',
  purpose: 'shares a few connections to PostgreSQL among many programs',
  start: '1s',
  // A question before the login would write three lines to its log.
  checks: [{ id: 'clients', kind: 'tcp', port: 6432 }],
  loss: 'Programs cannot read or write their database',
  cutOff: 'Programs cannot read or write their database',
};
