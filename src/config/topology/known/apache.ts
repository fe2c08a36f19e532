import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const apache: KnownSoftware = {
  units: ['apache2', 'httpd'],
  title: 'Apache',
  purpose: 'serves websites',
  start: '2s',
  checks: [WEB_CHECK],
  loss: 'Nobody reaches the websites',
};
