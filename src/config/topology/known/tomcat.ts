import type { KnownSoftware } from './known-software.ts';
import { WEB_CHECK } from './web-check.ts';

export const tomcat: KnownSoftware = {
  units: ['tomcat', 'tomcat9', 'tomcat10', 'tomcat11'],
  title: 'Tomcat',
  purpose: 'runs web applications in Java',
  start: '15s',
  checks: [{ ...WEB_CHECK, port: 8080 }],
  loss: 'Nobody reaches the web applications',
};
