import type { KnownSoftware } from './known-software.ts';

export const slapd: KnownSoftware = {
  units: ['slapd'],
  title: 'OpenLDAP',
  purpose: 'keeps accounts and groups',
  start: '2s',
  checks: [
    { id: 'ldap', kind: 'ldap', port: 389 },
    // Where only those who have logged in may ask.
    { id: 'ldap', kind: 'tcp', port: 389 },
  ],
  loss: 'Nobody can log in with an account of the directory',
};
