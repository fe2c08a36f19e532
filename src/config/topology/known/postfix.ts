import type { KnownSoftware } from './known-software.ts';

export const postfix: KnownSoftware = {
  units: ['postfix'],
  title: 'Postfix',
  purpose: 'sends and receives mail',
  start: '2s',
  // None: it writes three lines to the log of mail for each connection.
  checks: [],
  loss: 'No mail is sent or received',
};
