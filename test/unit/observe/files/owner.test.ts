/** Tests to which unit a log file or a socket is attributed, with the names that Debian uses. */
import { expect, it } from 'vitest';
import { ownerByName } from '../../../../src/observe/files/owner.ts';

const UNITS = ['nginx', 'php8.2-fpm', 'postgresql@15-main', 'pgbouncer', 'redis-server'].map(
  (name) => `${name}.service`,
);

it.each([
  ['/var/log/nginx/access.log.1', 'nginx'],
  ['/var/log/php8.2-fpm.log', 'php8.2-fpm'],
  ['/run/php/www.sock', 'php8.2-fpm'],
  ['/var/log/postgresql/postgresql-15-main.log', 'postgresql@15-main'],
  ['/var/log/postgresql/pgbouncer.log', 'pgbouncer'],
  ['/run/redis/cache.sock', 'redis-server'],
  ['/var/log/dpkg.log', undefined],
])('derives the owning unit, if any, from the path %s', (path, name) => {
  expect(ownerByName(path, UNITS)).toBe(name && `${name}.service`);
});
