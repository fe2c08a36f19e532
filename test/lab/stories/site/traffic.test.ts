/** Tests faults of the web site in which every unit runs, with only the names of the nodes as configuration. */

import { expect, it } from 'vitest';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { bareDesk, lab, nodes, sh, statusSays } from '../../hosts.ts';

const healthy = healthyPattern({ nodes: 3 });

it('measures a page that fails on one node, also afterwards, and sees it recover', async () => {
  const desk = bareDesk();
  const session = await desk.open(120, 40);
  await session.until(healthy);
  const page = '/srv/www/current/public/index.php';
  const served = () => sh('node02', 'grep -c "GET /product.* 200 " /var/log/nginx/access.log || true');
  await expect.poll(async () => Number(await served())).toBeGreaterThan(10);
  await sh('node02', `sed -i.good "s#case '/product':#& page('Broken', '', 500);#" ${page}`);
  const failing =
    /\d+ % of requests fail since \d\d:\d\d(?: or earlier)?: \/product returns 500 \(nginx on node02\)/u;
  await session.until(failing);
  // `status` divides the log into other intervals than the console, so it may need a few more failures as evidence.
  await statusSays(desk, failing);
  await sh('node02', `cp ${page}.good ${page}`);
  await session.until(healthy);
});

it('blames the provider for which all workers wait', async () => {
  await lab('jump', 'curl', '-sk', '-X', 'PUT', '-d', '{"delay": 100}', 'https://api.payments.example');
  const call = `\\$call = curl_init('https://api.payments.example/'); curl_setopt(\\$call, CURLOPT_POSTFIELDS, '{}'); curl_exec(\\$call);`;
  for (const node of nodes.slice(0, 2))
    await sh(node, `sed -i "s#case '/product':#& ${call}#" /srv/www/current/public/index.php`);
  const session = await bareDesk().open(160, 40);
  await session.until(/php8\.2-fpm on node01.* connections wait for api\.payments\.example .*accept queue/su);
  await session.until(/which is outside this cluster/u);
});
