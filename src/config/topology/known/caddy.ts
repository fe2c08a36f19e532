import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const caddy: KnownSoftware = {
  units: ['caddy', 'caddy-api'],
  title: 'Caddy',
  purpose: 'serves websites',
  start: '2s',
  checks: [WEB_CHECK],
  loss: 'Nobody reaches the websites',
};
