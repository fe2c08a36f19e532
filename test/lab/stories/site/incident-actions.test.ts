/** Tests on real software that the guard does not delay the repairs of an incident. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { addDropIn, EXIT_NOT_CONFIRMED, lab, operatorWithoutConfig, sh, unitProperty } from '../../hosts.ts';

it("the start of a service takes a plain yes after the own account's stop, but not after a colleague's", async () => {
  const operator = operatorWithoutConfig();
  const start = async () => (await operator.run('start', 'supervisor@node03', '--yes')).exitCode;
  await lab('ssh', 'node03', 'sudo', 'systemctl', 'stop', '--', 'supervisor.service');
  expect(await start()).toBe(0);
  await sh(
    'node03',
    'useradd -G plasmatop mara; runuser -u mara -- sudo systemctl stop -- supervisor.service',
  );
  expect(await start()).toBe(EXIT_NOT_CONFIRMED);
});

it('a restart that waits for a stop offers a kill, which lets it finish', async () => {
  await sh('node03', 'systemctl stop pgbouncer');
  // PgBouncer ignores this signal.
  await addDropIn('node03', 'pgbouncer', '[Service]\nKillSignal=SIGWINCH\nTimeoutStopSec=infinity');
  await sh('node03', 'systemctl start pgbouncer');
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 40);
  const confirmByName = async (verb: string) => {
    await session.press(':', `${verb} pgbouncer node03`);
    await session.until(new RegExp(`❯${verb} pgbouncer on node03`, 'u'));
    await session.press('enter');
    await session.until(/Type "pgbouncer" to continue.*after the name/su);
    await session.press('pgbouncer');
    await confirmDialog(session);
  };
  await session.until(healthyPattern({ nodes: 3 }));
  await confirmByName('restart');
  await session.until(/pgbouncer does not stop; to end it, type :kill pgbouncer node03/u);
  await confirmByName('kill');
  await expect
    .poll(() =>
      operator
        .audit()
        .flatMap(({ verb, outcome }) => (outcome ? `${verb} ${outcome}` : []))
        .toSorted(),
    )
    .toEqual(['kill succeeded', 'restart succeeded']);
  expect(await unitProperty('node03', 'pgbouncer', 'ActiveState')).toBe('active');
});
