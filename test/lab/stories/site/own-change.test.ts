/** Tests that a reload through plasmatop is named as the cause of the fault that follows it. */

import { expect, it } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { operatorWithoutConfig, pressAndConfirm, sh, untilConnected, unwrapText } from '../../hosts.ts';

const SITE = '/etc/nginx/sites-available/larkspur';

it.each([
  ['every page', 's/php8.2-fpm.sock/php8.3-fpm.sock/'],
  ['a page that no check loads', 's#^    location / {#location /product { return 502; }\\n&#'],
])('a reload of nginx that breaks %s is the cause, and its rollout stops', async (_, edit) => {
  const operator = operatorWithoutConfig();
  const screen = await operator.open(160, 50);
  await screen.until(healthyPattern({ nodes: 3 }));
  await screen.until(/req\/s/u);
  await untilConnected(screen);
  for (const node of ['node01', 'node02'] as const) await sh(node, `sed -i '${edit}' ${SITE}`);

  await screen.press(...paletteKeys('nginx'));
  await pressAndConfirm(screen, paletteKeys('reload'), 'Reload nginx on 2 nodes');
  await screen.until(/nginx fails on node01 since its reload by /u);
  await screen.until((text) => unwrapText(text).includes(`with a changed ${SITE}`));
  await screen.until((text) => /node01: reloaded, but .*node02 was not touched/u.test(unwrapText(text)));
  expect(operator.audit().filter(({ phase }) => phase === 'intent')).toMatchObject([
    { node: 'node01', changedFiles: { 'nginx.service': [SITE] } },
  ]);
  expect((await operator.status()).headline.summary).toMatch(/since its reload by /u);

  await screen.press(...paletteKeys('diff'));
  await screen.until(new RegExp(`${SITE} is loaded on node01, but not yet loaded on node02`, 'u'));
});
