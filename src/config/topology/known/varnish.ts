import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const varnish: KnownSoftware = {
  units: ['varnish', 'vinyl-cache'], // the name of version 9
  title: 'Varnish',
  purpose: 'caches the pages of websites',
  start: '2s',
  checks: [{ ...WEB_CHECK, port: 6081 }],
  loss: 'Nobody reaches the websites behind Varnish',
  cutOff: 'Pages that are not in the cache fail with 503',
};
