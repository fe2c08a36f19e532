import { expect, it } from 'vitest';
import { isPlainStop } from '../../../../src/observe/systemd/own-commands.ts';

it.each([
  ['/bin/kill -TERM $MAINPID', '/opt/shop/server'],
  ['/bin/rm -f /run/shop.pid', '/opt/shop/server'],
  ['/opt/shop/bin/shop stop', '/opt/shop/bin/shop start'],
  ['/bin/sh /opt/shop/run.sh stop', '/bin/sh /opt/shop/run.sh start'],
  ['/usr/bin/docker compose down', '/usr/bin/docker compose up'],
  ['/usr/bin/redis-cli -p 6380 shutdown', '/usr/bin/redis-server'],
  ['/opt/tomcat/bin/shutdown.sh', '/opt/tomcat/bin/startup.sh'],
])('"%s" only ends "%s"', (stop, start) => {
  expect(isPlainStop(stop, [start])).toBe(true);
});

it.each([
  ['/bin/rm -rf /var/spool/shop', '/opt/shop/server'],
  ['/usr/local/bin/deregister', '/opt/shop/server'],
  ['/bin/sh /opt/shop/wipe.sh', '/bin/sh /opt/shop/run.sh'],
  ['/bin/sh -c rm /srv/queue/*', '/bin/sh -c exec /opt/shop/server'],
  ['/usr/bin/docker compose down -v', '/usr/bin/docker compose up'],
  ['/usr/bin/docker rm -f shop', '/usr/bin/docker run --name shop shop'],
])('"%s" may do more than end "%s"', (stop, start) => {
  expect(isPlainStop(stop, [start])).toBe(false);
});
