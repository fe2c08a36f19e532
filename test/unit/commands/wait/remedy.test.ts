import { expect, it } from 'vitest';
import { remedyFor } from '../../../../src/commands/wait/remedy.ts';
import type { Config } from '../../../../src/config/types.ts';
import { makeUnit, worldWithNodes } from '../../diagnose/world.ts';

const { topology, inventory } = worldWithNodes(1);
const config = { topology, inventory, ssh: { sudo: true } } as Config;
const USER_UNIT = 'user/sync.service';

it.each([
  ['not-started', 'iam.service', 'sudo -n systemctl start iam.service'],
  ['not-started', USER_UNIT, 'systemctl --user start sync.service'],
  [
    'failed',
    USER_UNIT,
    "'systemctl --user reset-failed sync.service; systemctl --user restart sync.service'",
  ],
] as const)(
  'the suggested repair command uses "systemctl --user" for a user unit and sudo for a system unit: the %s unit %s',
  (kind, name, command) => {
    expect(remedyFor({ node: 'web', unit: name, kind }, config, undefined)).toBe(`ssh web -- ${command}`);
  },
);

it('sets XDG_RUNTIME_DIR for a user unit if the login does not', () => {
  const units = [makeUnit(USER_UNIT, { account: { lingers: true, runtimeDir: '/run/user/1000' } })];
  expect(remedyFor({ node: 'web', unit: USER_UNIT, kind: 'broken' }, config, { units })).toMatch(
    /env .*XDG_RUNTIME_DIR=\/run\/user\/1000.* systemctl --user status sync\.service/u,
  );
});

it('the suggested repair command lets sudo prompt on a terminal if sudo needs a password', () => {
  const withPassword = { ...config, ssh: { ...config.ssh, sudoNeedsPassword: true } };
  expect(remedyFor({ node: 'web', unit: 'iam.service', kind: 'failed' }, withPassword, undefined)).toBe(
    "ssh -t web -- 'sudo systemctl reset-failed iam.service; sudo systemctl restart iam.service'",
  );
});
