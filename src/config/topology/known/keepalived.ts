import type { KnownSoftware } from './known-software.ts';

export const keepalived: KnownSoftware = {
  units: ['keepalived'],
  title: 'Keepalived',
  purpose: 'moves an address to a node that works',
  start: '2s',
  // It has no port. Who has the address, only its log tells.
  checks: [],
  loss: 'If a node fails, no other takes over its address',
};
