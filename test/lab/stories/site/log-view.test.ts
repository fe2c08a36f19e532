/** Tests that the log view and `plasmatop logs` reach every line of a real web server's logs. */

import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { operatorWithoutConfig, sh } from '../../hosts.ts';

const ACCESS_LOG = '/var/log/nginx/access.log';

/** Appends successful requests of this time, in the notation of `date -d`. */
const logRequests = (count: number, path: string, time: string) =>
  sh(
    'node01',
    `seq ${count} | sed "s|.*|10.9.8.7 - - [$(date -d '${time}' +%d/%b/%Y:%T\\ %z)] \\"GET ${path}/& HTTP/1.1\\" 200 5 \\"-\\" \\"Mozilla/5.0\\"|" >>${ACCESS_LOG}`,
  );

it('a search finds successful requests far back in the access log, and logs prints those of a past time', async () => {
  await logRequests(97, '/voucher', '2 hours ago');
  await logRequests(5000, '/filler', '1 hour ago');
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 40);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.until(/❯ +\d \W*haproxy/u);
  await session.press('/', 'nginx', 'enter', 'L');
  await session.until(/following.* 200 {2}GET \//su);
  await session.press('/', 'voucher', 'enter');
  await session.until(/\/voucher: 97 lines ·.*❯[^\n]*200 {2}GET \/voucher\/97 /su);

  const { stdout } = await operator.run('logs', 'nginx', '--since', '-3h', '--until', '90 minutes ago');
  expect(stdout.match(/GET \/\w+/gu)).toEqual(Array.from({ length: 97 }, () => 'GET /voucher'));
});
