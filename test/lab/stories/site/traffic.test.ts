/** Tests faults of the web site in which every unit runs, with only the names of the nodes as configuration. */

import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { lab, nodes, operatorWithoutConfig, sh, waitForStatusHeadline } from '../../hosts.ts';

const healthyHeadline = healthyPattern({ nodes: 3 });

it('reports the error rate of a page that fails on one node, in the console and in status, until it recovers', async () => {
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 40);
  await session.until(healthyHeadline);
  const page = '/srv/www/current/public/index.php';
  const countSuccessfulRequests = () =>
    sh('node02', 'grep -c "GET /product.* 200 " /var/log/nginx/access.log || true');
  await expect.poll(async () => Number(await countSuccessfulRequests())).toBeGreaterThan(10);
  await sh('node02', `sed -i.good "s#case '/product':#& page('Broken', '', 500);#" ${page}`);
  const failureHeadline =
    /\d+ % of requests fail since \d\d:\d\d(?: or earlier)?\.[\s\S]*\/product returns 500 \(nginx on node02\)/u;
  await session.until(failureHeadline);
  // `status` divides the log into other intervals than the console, so it may need a few more failures as evidence.
  const status = await waitForStatusHeadline(operator, /% of requests fail/u);
  expect(JSON.stringify(status.headline)).toMatch(failureHeadline);
  await sh('node02', `cp ${page}.good ${page}`);
  await session.until(healthyHeadline);
});

it('names a slow external API as the cause when all PHP workers wait for it', async () => {
  await lab('jump', 'curl', '-sk', '-X', 'PUT', '-d', '{"delay": 100}', 'https://api.payments.example');
  const paymentCall = `\\$call = curl_init('https://api.payments.example/'); curl_setopt(\\$call, CURLOPT_POSTFIELDS, '{}'); curl_exec(\\$call);`;
  for (const node of nodes.slice(0, 2))
    await sh(node, `sed -i "s#case '/product':#& ${paymentCall}#" /srv/www/current/public/index.php`);
  const session = await operatorWithoutConfig().open(160, 40);
  await session.until(
    /php8\.2-fpm on node01.* connections wait (?:up to [\d.]+ m?s )?for api\.payments\.example .*accept queue/su,
  );
  await session.until(/which is outside the watched services/u);
});
