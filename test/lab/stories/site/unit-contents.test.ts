/**
 * Tests on real PHP-FPM pools that a plan compares the listening ports of the instances before it calls them
 * redundant.
 */

import { expect, it } from 'vitest';
import { EXIT_NOT_CONFIRMED, operatorWithConfig, sh, unwrapText } from '../../hosts.ts';

it('refuses --yes for a restart of the only PHP-FPM that other hosts can reach', async () => {
  const operator = operatorWithConfig('nodes: [node01, node02]\ntopology: ./php.yaml', {
    'php.yaml': 'name: web\nservices: [{ name: php, unit: php8.2-fpm.service }]',
  });
  const healthyDryRun = await operator.run('restart', 'php@node01', '--dry-run');
  expect(unwrapText(healthyDryRun.stdout)).toContain('needs no typed name, because');
  expect(unwrapText(healthyDryRun.stdout)).not.toContain('its peers');

  const pool = '[remote]\\nuser = www-data\\nlisten = 9000\\npm = static\\npm.max_children = 1\\n';
  await sh('node01', `printf '${pool}' >/etc/php/8.2/fpm/pool.d/remote.conf; systemctl restart php8.2-fpm`);
  const { exitCode, stdout } = await operator.run('restart', 'php@node01', '--yes');
  expect(unwrapText(stdout)).toContain('accepts connections from other hosts');
  expect({ exitCode, audit: operator.audit() }).toEqual({ exitCode: EXIT_NOT_CONFIRMED, audit: [] });
});
