/** Tests that the name and the arguments of a typed command keep only what is known to be harmless. */

import { expect, it } from 'vitest';
import { adHocCommand } from '../../../../src/model/actions/custom-command.ts';

it.each([
  'redis-cli AUTH hunter2',
  'redis-cli config set masterauth "a;hunter2"',
  'vault operator unseal hunter2',
  'rabbitmqctl change_password bob hunter2',
  'mysqladmin password hunter2',
  'htpasswd -b users bob hunter2',
  'sudo -S ls <<< hunter2',
  'smbclient -U backup%hunter2 -L localhost',
  'snmpget -c hunter2 switch',
  'test "$(snmpget -c hunter2 switch)"',
  'touch `snmpget -c hunter2 switch`',
  '7z x -phunter2 a.7z',
  'DB=hunter2 ./migrate',
  'echo hunter2 | sudo cryptsetup open /dev/sdb data',
  'grep -r hunter2 /etc',
  'journalctl -g hunter2',
  'sudo systemctl set-environment DB=hunter2',
  "sudo sh -c 'unzip -P hunter2 a.zip'",
  'tool $(hostname) hunter2',
  'curl https://hooks.example/in/hunter2',
])('the password is masked in `%s`, and the next command is kept', (line) => {
  const { name, run } = adHocCommand(`${line}; uptime`);
  expect([name, ...run].join(' ')).not.toContain('hunter2');
  expect(run.at(-1)).toMatch(/uptime$/u);
});

it.each([
  ['sudo -n systemctl restart nginx && systemctl is-active nginx'],
  ['sudo -u postgres du -xh /var/lib 2>/dev/null | sort -h | tail -n 20'],
  ['sudo rm -rf /srv/cache/* old; exit 3'],
  ['curl -fsS http://localhost:8080/api/v1/health >out.txt 2>&1'],
  ["sudo sh -c 'apt-get -y install curl'"],
  ['smbclient -U backup%hunter2 -L localhost', 'smbclient -U *** -L localhost'],
  ['A=b /opt/tool --mode=fast --force "two words"', 'A=*** /opt/tool --mode=*** --force ***'],
])('`%s` is stored with its harmless words', (line, stored = line) => {
  expect(adHocCommand(line).run).toEqual(['sh', '-c', stored]);
  expect(adHocCommand(stored).run).toEqual(['sh', '-c', stored]);
});
