import type { KnownSoftware } from './known-software.ts';

export const couchdb: KnownSoftware = {
  units: ['couchdb'],
  title: 'CouchDB',
  purpose: 'keeps the data of programs',
  start: '5s',
  checks: [{ id: 'up', kind: 'http', port: 5984, path: '/_up' }],
  loss: 'Programs cannot read or write their database',
};
