/** Reboots a host whose systemd, since version 257, makes even root obey an inhibitor. */
import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { operatorWithServices, sh } from '../../hosts.ts';

it('names the inhibitor, and does not blame sudo when systemd refuses the reboot', async () => {
  await sh(
    'node01',
    `echo 'ops ALL=(root) NOPASSWD: /usr/bin/systemctl reboot' >/etc/sudoers.d/reboot
    systemctl enable --now nginx
    systemd-run systemd-inhibit --what=shutdown --who=backup --why='copies the database' sleep 900`,
  );
  await expect.poll(() => sh('node01', 'systemd-inhibit --list')).toContain('backup');
  const operator = operatorWithServices('node01', [{ name: 'nginx', unit: 'nginx.service' }]);
  const screen = await operator.open(160, 50);
  await screen.until(/healthy/u);
  await screen.press('2', ...paletteKeys('reboot'));
  await screen.until(/"backup" inhibits the shutdown of node01 \(copies the database\)/u);
  await screen.press(...'node01');
  await confirmDialog(screen);
  const outcome = () => operator.audit().find(({ phase }) => phase === 'outcome');
  await expect.poll(outcome).toMatchObject({ outcome: 'failed' });
  expect(outcome()?.message).toContain('systemd-inhibit --list');
  expect(outcome()?.message).not.toContain('ssh.sudo');
});
