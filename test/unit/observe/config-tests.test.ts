/** Tests the commands and the errors of configuration tests. The outputs are from the programs of Debian 12. */

import { expect, it } from 'vitest';
import { configurationError, testCommand } from '../../../src/observe/software/config-tests.ts';
import { knownSoftwareNamed } from '../../helpers/known-software.ts';

// biome-ignore format: one case in a line
it.each([
  ['nginx', '/usr/sbin/nginx -g daemon on; master_process on;', '/usr/sbin/nginx -t'],
  ['nginx', '/usr/sbin/nginx -c /srv/nginx.conf', '/usr/sbin/nginx -t -c /srv/nginx.conf'],
  ['nginx', '/usr/sbin/nginx -g user www-data;', undefined],
  ['nginx', '/usr/local/bin/start-nginx', undefined],
  ['nginx', '/usr/sbin/nginx -c /srv/a;b', undefined],
  ['haproxy', '/usr/sbin/haproxy -Ws -f /etc/a.cfg -f /etc/b -p /run/pid', '/usr/sbin/haproxy -c -f /etc/a.cfg -f /etc/b'],
  ['haproxy', '/usr/sbin/haproxy -f conf/a.cfg', undefined],
  ['haproxy', '/usr/sbin/haproxy -Ws -- /etc/a.cfg', undefined],
  ['php8.2-fpm', '/usr/sbin/php-fpm8.2 --nodaemonize --fpm-config /etc/a.conf', '/usr/sbin/php-fpm8.2 -t --fpm-config /etc/a.conf'],
  ['apache2', '/usr/sbin/apachectl start', '/usr/sbin/apachectl -t'],
  ['apache2@shop', '/usr/sbin/apachectl start', undefined],
])('the unit %s with the command "%s" is tested with %s', (name, line, expected) => {
  const { configTest } = knownSoftwareNamed(name);
  const unitCommand = { unit: `${name}.service`, path: line.split(' ')[0] ?? '', line };
  expect(configTest && testCommand(configTest, unitCommand)?.join(' ')).toBe(expected);
});

it.each([
  [
    'nginx',
    '2027/01/02 14:08:01 [warn] 7#7: conflicting server name "a" in /etc/nginx/b.conf:2\n2027/01/02 14:08:01 [emerg] 7#7: unknown directive "bogus" in /etc/nginx/a.conf:1\nnginx: configuration file /etc/nginx/nginx.conf test failed',
    'unknown directive "bogus" in /etc/nginx/a.conf:1',
  ],
  [
    'HAProxy',
    "[NOTICE]   (7) : haproxy version is 2.6.12\n[ALERT]    (7) : config : parsing [/etc/a.cfg:45] : unknown keyword 'bogus' in 'frontend' section",
    "parsing [/etc/a.cfg:45] : unknown keyword 'bogus' in 'frontend' section",
  ],
  [
    'Apache',
    "AH00526: Syntax error on line 3 of /etc/apache2/a.conf:\nInvalid command 'Bogus'\nAction '-t' failed.",
    "AH00526: Syntax error on line 3 of /etc/apache2/a.conf: Invalid command 'Bogus'",
  ],
])('the error of %s names the file and the line', (_, output, expected) => {
  expect(configurationError(output)).toBe(expected);
});

it('an error of nginx is found after the line that calls the syntax ok', () => {
  const error = 'open() "/no/x.log" failed (2: No such file or directory)';
  const output = `nginx: the configuration file /etc/nginx/nginx.conf syntax is ok\n2027/01/04 18:13:19 [emerg] 7#7: ${error}`;
  expect(configurationError(output)).toBe(error);
});

it('an error has no control characters', () => {
  expect(configurationError('a\u001b[2Jb in /etc/a.conf:1')).not.toContain('\u001b');
});
