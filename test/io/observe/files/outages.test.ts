/**
 * Tests outage detection from access logs, from the files to the headline, under different logging set-ups.
 * `node.pass(seconds, write)` calls `write` once per simulated second; `node.watch` also returns the evaluations
 * made meanwhile.
 */

import { mkdirSync, symlinkSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { combinedLogLine, commonLogTime, loggingNode, nginxWith } from '../../../helpers/logging-node.ts';

type Node = ReturnType<typeof loggingNode>;
type LineFormatter = (atMs: number, path: string, status: number) => string;

const ACCESS_LOG = '/var/log/nginx/access.log';
const plainNginx = nginxWith(`access_log ${ACCESS_LOG};`);
const OUTAGE = {
  verdict: 'down',
  sentence: expect.stringMatching(/^(4[5-9]|5\d) % of requests fail /u),
  users: expect.stringMatching(/^\/cart returns 500/u),
};

/** Three requests a second for each of two pages, of which /cart has the given status. */
const trafficLines = (atMs: number, status: number, line: LineFormatter = combinedLogLine): string =>
  (line(atMs, '/news', 200) + line(atMs, '/cart', status)).repeat(3);

/** What `status` finds after 20 s of good traffic and 25 s in which /cart fails. */
const afterOutage = (node: Node, log: (text: string) => void, line?: LineFormatter) => {
  node.pass(20, (atMs) => log(trafficLines(atMs, 200, line)));
  node.pass(25, (atMs) => log(trafficLines(atMs, 500, line)));
  return node.read();
};

const apacheWith = (...directives: readonly string[]) => ({
  command: '/usr/sbin/apache2 -f ROOT/httpd.conf',
  files: {
    '/httpd.conf': [
      'Listen 80',
      String.raw`LogFormat "%h %l %u %t \"%r\" %>s %b \"%{Referer}i\" \"%{User-Agent}i\"" combined`,
      ...directives,
      '',
    ].join('\n'),
  },
});

const haproxy = {
  command: '/usr/sbin/haproxy -f ROOT/haproxy.cfg',
  files: {
    '/haproxy.cfg':
      'global\n log /dev/log local0\ndefaults\n log global\n mode http\n option httplog\nlisten web\n bind :7000\n server a 127.0.0.1:9000\n',
  },
};
const haproxyLine = (
  atMs: number,
  path: string,
  status: number,
  timers = '0/0/0/1/1',
  flags = '----',
): string =>
  `203.0.113.9:4711 [${commonLogTime(atMs).replace(' +0000', '.120')}] web web/a ${timers} ${status} 77 - - ${flags} 1/1/0/0/0 0/0 "GET ${path} HTTP/1.1"\n`;

describe('outage detection', () => {
  it.each([
    ['the usual file', plainNginx, ACCESS_LOG],
    ['a file outside /var/log', nginxWith('access_log /srv/shop/visits.txt;'), '/srv/shop/visits.txt'],
    [
      'a folder for each site',
      nginxWith('access_log /srv/$host/log/visits;'),
      '/srv/shop.example/log/visits',
    ],
    [
      'a file with a date in its name',
      apacheWith('CustomLog "|/usr/bin/rotatelogs /var/log/www/access_log.%Y%m%d 86400" combined'),
      '/var/log/www/access_log.20261231',
    ],
    [
      'a file that only the topology names',
      { command: '/opt/shop', service: 'logs: [/srv/shop/visits.txt]' },
      '/srv/shop/visits.txt',
    ],
  ])('an outage is detected wherever the access log is configured to be (%s)', async (_, setup, path) => {
    const node = loggingNode(setup);
    expect(await afterOutage(node, (text) => node.write(path, text))).toMatchObject({
      ...OUTAGE,
      blindSpots: [],
    });
  });

  it('an outage is detected in a log folder that is a link to another disk', async () => {
    const node = loggingNode(plainNginx);
    mkdirSync(`${node.root}/srv/logs`, { recursive: true });
    symlinkSync(`${node.root}/srv/logs`, `${node.root}/var/log/nginx`);
    expect(await afterOutage(node, (text) => node.write(ACCESS_LOG, text))).toMatchObject({
      ...OUTAGE,
      blindSpots: [],
    });
  });

  it('an outage is detected in a custom log format that the server configuration defines', async () => {
    const format = `log_format own '[$time_local] $remote_addr $status "$request" $request_time';`;
    const node = loggingNode(nginxWith('access_log /var/log/shop.example.log own;', format));
    const line: LineFormatter = (atMs, path, status) =>
      `[${commonLogTime(atMs)}] 203.0.113.9 ${status} "GET ${path} HTTP/1.1" 0.004\n`;
    expect(
      await afterOutage(node, (text) => node.write('/var/log/shop.example.log', text), line),
    ).toMatchObject(OUTAGE);
  });

  it('an outage is detected in a log whose timestamps have the wrong time zone', async () => {
    const node = loggingNode(plainNginx);
    const line: LineFormatter = (atMs, path, status) => combinedLogLine(atMs - 7_200_000, path, status);
    expect(await afterOutage(node, (text) => node.write(ACCESS_LOG, text), line)).toMatchObject(OUTAGE);
  });

  it('an outage is detected in the journal of a load balancer that has no front page check', async () => {
    const node = loggingNode(haproxy);
    const log = (text: string) => text.trimEnd().split('\n').map(node.journal);
    expect(await afterOutage(node, log, haproxyLine)).toMatchObject({ ...OUTAGE, blindSpots: [] });
  });

  it('a log file with a line break in its name is reported as a blind spot, and does not hide an outage in the access log', async () => {
    const node = loggingNode(plainNginx);
    node.write('/var/log/nginx/a\nplasmatop:end\n.log', 'text\n');
    expect(await afterOutage(node, (text) => node.write(ACCESS_LOG, text))).toMatchObject({
      ...OUTAGE,
      blindSpots: [{ why: 'its name has unusual characters' }],
    });
  });

  it('an outage is detected when all requests of a single proxy fail, although the requests of a monitor succeed', async () => {
    const node = loggingNode(plainNginx);
    const log = (status: number) => (atMs: number) =>
      node.write(
        ACCESS_LOG,
        combinedLogLine(atMs, '/cart', status).repeat(8) + combinedLogLine(atMs, '/cart', 200, 'monitor'),
      );
    await node.watch(20, log(200));
    expect((await node.watch(20, log(503))).at(-1)).toMatchObject({ verdict: 'down' });
  });

  it('an outage is detected when half of the requests of a single proxy fail, although the requests of a monitor succeed', async () => {
    const node = loggingNode(plainNginx);
    const log = (status: number) => (atMs: number) =>
      node.write(
        ACCESS_LOG,
        (combinedLogLine(atMs, '/cart', status) + combinedLogLine(atMs, '/cart', 200)).repeat(4) +
          combinedLogLine(atMs, '/cart', 200, 'monitor'),
      );
    await node.watch(20, log(200));
    expect((await node.watch(20, log(500))).at(-1)).toMatchObject({ verdict: 'down' });
  });

  it('a path that has returned 500 since the log began is reported as an outage with "unfamiliar paths return 500"', async () => {
    const node = loggingNode(plainNginx);
    node.pass(30, (atMs) => node.write(ACCESS_LOG, combinedLogLine(atMs, '/cart', 500).repeat(4)));
    node.pass(1, (atMs) => node.write(ACCESS_LOG, combinedLogLine(atMs, '/robots.txt', 200, 'robot')));
    expect(await node.read()).toMatchObject({
      verdict: 'down',
      users: expect.stringContaining('Unfamiliar paths return 500'),
    });
  });

  it.each(['/var/log/central/web01/2026-12-31.log', '/var/log/syslog'])(
    'when nginx logs requests to syslog, an outage is detected in the file that syslog writes (%s)',
    async (path) => {
      const format = String.raw`log_format ltsv "time:$time_local\treq:$request\tstatus:$status";`;
      const node = loggingNode(nginxWith('access_log syslog:server=127.0.0.1:5140,tag=web01 ltsv;', format));
      node.write('/var/log/other/worker.log', 'started\n');
      const line: LineFormatter = (atMs, page, status) =>
        `${new Date(atMs).toISOString()} node01 web01: time:${commonLogTime(atMs)}#011req:GET ${page} HTTP/1.1#011status:${status}\n`;
      const log = (text: string) =>
        node.write(path, `${text}${'cron: a line of another program\n'.repeat(3)}`);
      expect(await afterOutage(node, log, line)).toMatchObject({ ...OUTAGE, blindSpots: [] });
    },
  );

  it('after nginx switches to syslog, an outage is detected in the journal despite the leftover access log file', async () => {
    const node = loggingNode(nginxWith('access_log syslog:server=unix:/dev/log;'));
    node.pass(5, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 200)));
    node.pass(3600, () => {});
    const log = (text: string) => text.trimEnd().split('\n').map(node.journal);
    expect(await afterOutage(node, log)).toMatchObject(OUTAGE);
  });

  it('an outage is detected in an application log file that no configuration refers to', async () => {
    const node = loggingNode({ command: '/usr/bin/uwsgi-core --ini /etc/store.ini' });
    expect(await afterOutage(node, (text) => node.write('/var/log/webapps/store.log', text))).toMatchObject({
      ...OUTAGE,
      blindSpots: [],
    });
  });

  it('an outage is detected when nginx logs successful and failed requests to separate files', async () => {
    const node = loggingNode(
      nginxWith('access_log /srv/ok.log combined if=$ok; access_log /srv/failed.log combined if=$failed;'),
    );
    const log = (text: string) => {
      for (const line of text.split(/(?<=\n)/u))
        node.write(line.includes(' 500 ') ? '/srv/failed.log' : '/srv/ok.log', line);
    };
    expect(await afterOutage(node, log)).toMatchObject({ ...OUTAGE, blindSpots: [] });
  });

  it('an outage is detected without double counting when a second log repeats the errors', async () => {
    const node = loggingNode(
      nginxWith(`access_log ${ACCESS_LOG}; access_log /srv/failed.log combined if=$failed;`),
    );
    const log = (text: string) => {
      node.write(ACCESS_LOG, text);
      node.write('/srv/failed.log', text.replaceAll(/^.* 200 .*\n/gmu, ''));
    };
    expect(await afterOutage(node, log)).toMatchObject({ ...OUTAGE, blindSpots: [] });
  });

  it('an outage is detected after the server has moved on to the file of the next day', async () => {
    const node = loggingNode(
      apacheWith('CustomLog "|/usr/bin/rotatelogs /var/log/www/access_log.%Y%m%d 86400" combined'),
    );
    await node.watch(15, (atMs) => node.write('/var/log/www/access_log.20261230', trafficLines(atMs, 200)));
    const results = await node.watch(25, (atMs) =>
      node.write('/var/log/www/access_log.20261231', trafficLines(atMs, 500)),
    );
    expect(results.at(-1)).toMatchObject(OUTAGE);
  });
});

describe('delayed access log lines', () => {
  it.each([
    ['that the configuration states', nginxWith(`access_log ${ACCESS_LOG} combined buffer=64k flush=30s;`)],
    ['that is only observed', { command: '/opt/shop' }],
  ])(
    'the verdict stays down throughout an outage and recovers afterwards, despite a 30 s log buffer %s',
    async (_, setup) => {
      const node = loggingNode(setup);
      const buffer: string[] = [];
      const log = (status: number) => (atMs: number) => {
        if (buffer.push(trafficLines(atMs, status)) === 30) node.write(ACCESS_LOG, buffer.splice(0).join(''));
      };
      const before = await node.watch(60, log(200));
      expect(new Set(before.slice(6).map(({ verdict }) => verdict))).toEqual(new Set(['ok']));
      const during = await node.watch(60, log(500));
      expect(during.slice(5).map(({ verdict }) => verdict)).toEqual(Array(7).fill('down'));
      expect((await node.watch(30, log(200))).at(-1)).toMatchObject({ verdict: 'ok' });
    },
  );

  it.each([
    ['among successful requests', true],
    ['without other requests', false],
  ])(
    'an outage is detected when timed-out requests are logged 30 s late with their start time (%s)',
    async (_, hasOthers) => {
      const node = loggingNode(apacheWith(`CustomLog ${ACCESS_LOG} combined`));
      const others = (atMs: number): string => (hasOthers ? combinedLogLine(atMs, '/news', 200) : '');
      node.pass(20, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 200)));
      node.pass(30, (atMs) => node.write(ACCESS_LOG, others(atMs)));
      node.pass(30, (atMs) =>
        node.write(ACCESS_LOG, others(atMs) + combinedLogLine(atMs - 30_000, '/cart', 502)),
      );
      expect(await node.read()).toMatchObject({
        verdict: 'down',
        users: expect.stringContaining('/cart returns 502'),
      });
    },
  );

  it('when traffic stops just after a 5-minute download was logged, the headline warns "has logged no request since" within 30 s', async () => {
    const node = loggingNode(plainNginx);
    await node.watch(35, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 200)));
    node.write(ACCESS_LOG, combinedLogLine(Date.now() - 290_000, '/film', 200));
    await node.watch(5, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 200)));
    expect((await node.watch(30, () => {})).at(-1)?.sentence).toContain('has logged no request since');
  });

  it('failed requests that are an hour old raise no alarm, even if the log file was just modified', async () => {
    const node = loggingNode({ command: '/opt/shop' });
    node.pass(20, (atMs) => node.write('/var/log/nginx/app.log', trafficLines(atMs - 3_600_000, 200)));
    node.pass(25, (atMs) => node.write('/var/log/nginx/app.log', trafficLines(atMs - 3_600_000, 500)));
    node.write('/var/log/nginx/app.log', 'cleaned the cache\n');
    expect(await node.read()).toMatchObject({ verdict: 'ok' });
  });
});

describe('server-specific log interpretation', () => {
  const caddy = { command: '/usr/bin/caddy run' };
  const caddyLine = (logger: string, path: string, status: number, seconds: number): string =>
    JSON.stringify({
      level: 'info',
      logger,
      request: { remote_ip: '203.0.113.9', method: 'GET', uri: path },
      duration: seconds,
      status,
    });

  it('slow requests that Caddy logs with status 0 are reported as timeouts', async () => {
    const node = loggingNode(caddy);
    const log = (status: number, seconds: number) => () =>
      node.journal(caddyLine('http.log.access', '/orders', status, seconds));
    node.pass(30, log(200, 0.01));
    node.pass(25, log(0, 6));
    expect(await node.read()).toMatchObject({
      verdict: 'down',
      users: expect.stringContaining('/orders times out (clients give up)'),
    });
  });

  it('requests in the journal are counted again at once after a restart', async () => {
    const node = loggingNode({ command: '/usr/bin/python3 /srv/app.py' });
    await node.watch(30, (atMs) => node.journal(combinedLogLine(atMs, '/orders', 200)));
    node.setState('inactive');
    await node.watch(5, () => {});
    node.setState('active');
    const readings = await node.watch(25, (atMs) => node.journal(combinedLogLine(atMs, '/orders', 500)));
    expect(readings.at(-1)).toMatchObject({ verdict: 'down' });
  });

  it('when Caddy has an error log but no access log, its requests are reported as a blind spot, not as an outage', async () => {
    const node = loggingNode(caddy);
    node.pass(60, () => node.journal(caddyLine('http.log.error', '/orders', 502, 0.01)));
    expect(await node.read()).toMatchObject({
      verdict: 'ok',
      claim: undefined,
      blindSpots: [{ subject: 'the requests of nginx', remedy: expect.stringContaining('Caddyfile') }],
    });
  });

  it.each([
    [200, '0/0/0/0/201', 'SD--', '/orders breaks off during the response'],
    [400, '0/0/0/-1/6000', 'CD--', '/orders times out (clients give up)'],
  ])(
    'requests that HAProxy logs as aborted count as failures (status %d, timers %s, flags %s)',
    async (status, timers, flags, text) => {
      const node = loggingNode(haproxy);
      node.pass(30, (atMs) => node.journal(haproxyLine(atMs, '/orders', 200)));
      node.pass(25, (atMs) => node.journal(haproxyLine(atMs, '/orders', status, timers, flags)));
      expect(await node.read()).toMatchObject({ verdict: 'down', users: expect.stringContaining(text) });
    },
  );

  it.each([
    ['its errors', { level: 'error', path: '/export', status: 500 }],
    ['the calls that it makes', { url: 'https://customer.example/hook', status: 503 }],
  ])(
    'JSON lines in an application log do not count as incoming requests when the application logs %s',
    async (_, fields) => {
      const node = loggingNode({ command: '/opt/shop' });
      node.pass(60, (atMs) =>
        node.write('/var/log/nginx/app.log', `${JSON.stringify({ time: new Date(atMs), ...fields })}\n`),
      );
      expect(await node.read()).toMatchObject({ verdict: 'ok', traffic: undefined });
    },
  );

  it('requests that nginx logs with status 103 Early Hints are reported as a blind spot, not as successes', async () => {
    const node = loggingNode(plainNginx);
    expect(
      (await node.watch(10, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 200)))).at(-1)?.claim,
    ).toContain('without server errors');
    expect(
      (await node.watch(10, (atMs) => node.write(ACCESS_LOG, trafficLines(atMs, 103)))).at(-1),
    ).toMatchObject({
      claim: undefined,
      blindSpots: [{ why: expect.stringContaining('Early Hints') }],
    });
  });

  it.each([
    ['milliseconds', 25, 'ok'],
    ['milliseconds', 9000, 'degraded'],
  ])(
    'request durations are read in the unit that the log format specifies (%s: a duration of %d gives the verdict %s)',
    async (_, ms, verdict) => {
      const format = String.raw`"{\"time\":\"%{%FT%T%z}t\",\"uri\":\"%U\",\"status\":%>s,\"duration\":%{ms}T}"`;
      const node = loggingNode(apacheWith(`CustomLog ${ACCESS_LOG} ${format}`));
      const log = (duration: number) => (atMs: number) =>
        node.write(
          ACCESS_LOG,
          `${JSON.stringify({ time: new Date(atMs), uri: '/orders', status: 200, duration })}\n`.repeat(2),
        );
      node.pass(30, log(0));
      node.pass(25, log(ms));
      expect(await node.read()).toMatchObject({ verdict, blindSpots: [] });
    },
  );
});

describe('a single misbehaving client', () => {
  /** People use the site for 20 s. Then the visitor's lines of each phase are added for 20 s. */
  const watchVisitor = async (
    hasNormalTraffic: boolean,
    ...phases: readonly ((atMs: number) => string)[]
  ) => {
    const node = loggingNode(plainNginx);
    const results = [];
    for (const visitor of [() => '', ...phases])
      results.push(
        ...(await node.watch(20, (atMs) =>
          node.write(ACCESS_LOG, (hasNormalTraffic ? trafficLines(atMs, 200) : '') + visitor(atMs)),
        )),
      );
    return results;
  };
  const singleClientRequests = (path: string, status: number) => (atMs: number) =>
    combinedLogLine(atMs, path, status, 'stranger').repeat(6);

  it.each([
    ['a redirect and then 404, as the only client', false, 301, 404],
    ['a redirect and then 503', true, 301, 503],
    ['a page that a catch-all serves, and then 404', true, 200, 404],
    ['a page that a catch-all serves, and then an odd method, as the only client', false, 200, 405],
  ])(
    'errors on a path that a single client requests raise no alarm (%s)',
    async (_, hasNormalTraffic, firstStatus, secondStatus) => {
      const results = await watchVisitor(
        hasNormalTraffic,
        singleClientRequests('/call-me', firstStatus),
        singleClientRequests('/call-me', secondStatus),
      );
      expect(new Set(results.map(({ verdict }) => verdict))).toEqual(new Set(['ok']));
      expect(
        JSON.stringify(results.map(({ sentence, users, cause }) => [sentence, users, cause])),
      ).not.toContain('call-me');
    },
  );

  it('404 responses to a single client that changes its user agent with each request raise no alarm', async () => {
    const rotatingAgentRequests = (status: number) => (atMs: number) =>
      [1, 2, 3]
        .map((number) =>
          combinedLogLine(atMs, '/call-me', status, `${atMs + number}`).replace('113.9', '113.66'),
        )
        .join('');
    const results = await watchVisitor(true, rotatingAgentRequests(200), rotatingAgentRequests(404));
    expect(new Set(results.map(({ verdict }) => verdict))).toEqual(new Set(['ok']));
  });

  it('503 responses to a rate-limited crawler raise no alarm, and are attributed to a single client', async () => {
    const results = await watchVisitor(
      true,
      (atMs) => singleClientRequests('/news', 200)(atMs) + singleClientRequests('/news', 503)(atMs),
    );
    expect(new Set(results.map(({ verdict }) => verdict))).toEqual(new Set(['ok']));
    expect(results.at(-1)).toMatchObject({
      claim: undefined,
      cause: expect.stringContaining('only those of one client'),
    });
  });
});
