import type { KnownSoftware } from './known-software.ts';

export const postgresql: KnownSoftware = {
  units: ['postgresql'],
  programs: ['postgres'],
  title: 'PostgreSQL',
  purpose: 'keeps the data of programs',
  start: '5s',
  checks: [
    { id: 'clients', kind: 'postgresql', port: 5432 },
    // Where the console may not log in, each question would write a line to its log.
    { id: 'clients', kind: 'tcp', port: 5432 },
  ],
  loss: 'Programs cannot read or write their database',
};
