import type { KnownSoftware } from './known-software.ts';

export const pacemaker: KnownSoftware = {
  units: ['pacemaker'],
  title: 'Pacemaker',
  purpose: 'keeps each of its services on a node that works',
  start: '5s',
  // It tells its state only to root and to the group haclient.
  checks: [],
  loss: 'The services that Pacemaker manages stop',
};
