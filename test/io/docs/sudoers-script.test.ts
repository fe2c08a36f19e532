/** Runs share/plasmatop-sudoers, which prints the exact sudoers rules for some units. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const sharedPath = (name: string): string =>
  fileURLToPath(new URL(`../../../share/${name}`, import.meta.url));
const run = (units: readonly string[]) =>
  spawnSync(sharedPath('plasmatop-sudoers'), units, { encoding: 'utf8' });
const rulesIn = (text: string): readonly string[] => text.match(/^[^#\n].*$/gmu) ?? [];

it('prints the rules of sudoers.all-units for each unit, with `enable`, and with only the tests of these units', () => {
  const units = ['php8.2-fpm.service', 'postgresql@15-main.service', 'multi-user.target'];
  const forAllUnits = rulesIn(readFileSync(sharedPath('sudoers.all-units'), 'utf8'));
  const rulesForUnit = [
    ...forAllUnits.filter((rule) => /systemctl|php-fpm8\.2/u.test(rule)),
    '%plasmatop ALL=(root) NOPASSWD: /usr/bin/systemctl enable -- *',
  ];
  const expected = new Set(units.flatMap((unit) => rulesForUnit.map((rule) => rule.replace('*', unit))));
  const { status, stdout } = run(units);
  expect(status).toBe(0);
  expect(rulesIn(stdout).toSorted()).toEqual([...expected].toSorted());
});

it.each([
  '',
  'nginx',
  '*.service',
  'worker@*.service',
  'a.service b.service',
  'a.service,ALL',
  'a.service\nALL ALL=(ALL) ALL #.service',
  'a\\x2db.service',
  '--now.service',
])('prints no rule if one of the units is %j', (unit) => {
  expect(run(['nginx.service', unit])).toMatchObject({ status: 64, stdout: '' });
});

it('prints its usage if no unit is named', () => {
  expect(run([])).toMatchObject({ status: 64, stdout: '', stderr: expect.stringContaining('usage:') });
});
