/** Tests which typed command lines count as only reading. None of these lines is run. */

import { expect, it } from 'vitest';
import { isReadingLine } from '../../../../src/model/actions/reading-commands.ts';

it.each([
  'uptime',
  'df -h /dev/sda1 /',
  'cat /proc/meminfo /home/dev/app.log',
  'grep -r /checkout /var/log/nginx/*.log',
  ' df -h -x tmpfs; free -m ',
  'sudo du -xh --max-depth=3 /var 2>/dev/null | sort -rh | head -n 15',
  'sudo -n -u postgres ls -lht /var/backups/*.dump',
  `grep -E '" 5[0-9]{2} ' /var/log/nginx/access.log | cut -d' ' -f7 | sort | uniq -c | sort -k1,1nr`,
  `grep 'a; touch b' "c | d"`,
  String.raw`grep -n "a\|b" /etc/hosts`,
  'journalctl -p warning --since "1 hour ago" --no-pager',
  'systemctl --failed --no-pager',
  'systemctl is-active nginx >/dev/null && echo up || echo down',
  'apt list --upgradable 2>&1',
  "dpkg -l php* 'libssl*'",
  "find /var/backups -name '*.gz' -mtime -1",
  'sudo docker logs --tail 20 shipping',
])('`%s` only reads', (line) => {
  expect(isReadingLine(line)).toBe(true);
});

it.each([
  ['an empty line', ''],
  ['an unknown program', 'touch a'],
  ['a program with a folder', './ls'],
  ['a name that every object has', 'constructor'],
  ['a later command', 'ls; touch a'],
  ['a command in a pipeline', 'ls | tee a'],
  ['a command in the background', 'ls & touch a'],
  ['a second line', 'ls\ntouch a'],
  ['a redirection', 'echo a >b'],
  ['a file that only begins like /dev/null', 'echo a >/dev/null2'],
  ['a substitution', 'echo $(touch a)'],
  ['a substitution in quotes', 'echo "`touch a`"'],
  ['an escaped quote', String.raw`echo \'; touch a; echo \'`],
  ['an open quote', "echo 'a"],
  ['an assignment', 'A=b ls'],
  ['a shell from sudo', 'sudo -s'],
  ['a device', 'cat /dev/null'],
  ['a device behind a wildcard', 'cat /d*/null'],
  ['a device behind a parent folder', 'cat /etc/../dev/null'],
  ['an escaped quote', String.raw`grep "a\" b"; touch c"`],
  ['a device in an option', 'grep -f/dev/null a'],
  ['a search of all folders', 'grep -r a /'],
  ['a search that follows links', 'grep -iR a /etc'],
  ['another working directory', 'cd /; cat dev/null'],
  ['a wildcard that may become an option', 'sort *'],
  ['a verb that changes', 'sudo systemctl stop nginx'],
  ['a verb after an option', 'systemctl -p status stop nginx'],
  ['an option that writes', 'sort -o a b'],
  ['an option among others', 'sort -ro a b'],
  ['an option in quotes', "find /tmp/a '-delete'"],
  ['an abbreviated option', 'journalctl --rot'],
  ['an output file', 'uniq a b'],
  ['an argument that sets a value', 'hostname a'],
  ['a file for crontab', 'crontab a'],
])('%s counts as a change', (_, line) => {
  expect(isReadingLine(line)).toBe(false);
});
