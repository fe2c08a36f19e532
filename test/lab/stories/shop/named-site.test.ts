/** Tests on a real nginx that a TLS site which requires its server name (SNI) is checked under that name. */

import { expect, it } from 'vitest';
import { operatorWithoutConfig, sh, waitForStatusHeadline } from '../../hosts.ts';

const SITE = `
server { listen 443 ssl default_server; ssl_reject_handshake on; }
server {
  listen 443 ssl;
  server_name shop.example;
  ssl_certificate /etc/lab/pki/expired.crt;
  ssl_certificate_key /etc/lab/pki/node.key;
  location / { return 200; }
}`;

it('finds the expired certificate of a site that only one node serves', async () => {
  await sh('node01', `echo '${SITE}' >/etc/nginx/conf.d/site.conf; systemctl reload nginx`);
  const { headline } = await waitForStatusHeadline(operatorWithoutConfig(), /certificate expired/u);
  expect(headline.summary).toContain('node01');
  expect(headline.summary).not.toContain('node02');
});
