import type { KnownSoftware } from './known-software.ts';

/** Debian has one unit for each version of PHP. */
const VERSIONS = ['7.4', '8.0', '8.1', '8.2', '8.3', '8.4', '8.5'];

export const phpFpm: KnownSoftware = {
  units: ['php-fpm', ...VERSIONS.map((version) => `php${version}-fpm`)],
  title: 'PHP',
  purpose: 'makes the pages of websites',
  start: '1s',
  // It listens on a socket in the file system, and speaks no HTTP.
  checks: [],
  loss: 'Pages that PHP makes fail with 502 Bad Gateway',
};
