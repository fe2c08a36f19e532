import type { KnownSoftware } from './known-software.ts';

export const garage: KnownSoftware = {
  units: ['garage'],
  programs: ['garage'],
  title: 'Garage',
  purpose: 'keeps files for programs',
  start: '2s',
  checks: [{ id: 'health', kind: 'http', port: 3903, path: '/health' }],
  loss: 'Programs cannot read or write their files',
};
