import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const nginx: KnownSoftware = {
  units: ['nginx'],
  programs: ['nginx'],
  title: 'nginx',
  purpose: 'serves websites',
  start: '2s',
  checks: [WEB_CHECK],
  loss: 'Nobody reaches the websites',
  cutOff: 'Pages fail with 502 Bad Gateway',
};
