/** Tests on real software that the guard does not delay the repairs of an incident. */

import { expect, it } from 'vitest';
import { confirmByName } from '../../../e2e/confirm.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { addDropIn, EXIT_NOT_CONFIRMED, lab, operatorWithoutConfig, sh, unitProperty } from '../../hosts.ts';

it('a stop with sudo needs the name to be undone, even if the ssh account made it', async () => {
  await lab('ssh', 'node03', 'sudo', 'systemctl', 'stop', '--', 'supervisor.service');
  expect(await operatorWithoutConfig().run('start', 'supervisor@node03', '--yes')).toMatchObject({
    exitCode: EXIT_NOT_CONFIRMED,
    stdout: expect.stringContaining('ops stopped supervisor on node03 with sudo'),
  });
});

it('a restart that waits for a stop offers a kill, which lets it finish', async () => {
  await sh('node03', 'systemctl stop pgbouncer');
  // PgBouncer ignores this signal.
  await addDropIn('node03', 'pgbouncer', '[Service]\nKillSignal=SIGWINCH\nTimeoutStopSec=infinity');
  await sh('node03', 'systemctl start pgbouncer');
  const operator = operatorWithoutConfig();
  const session = await operator.open(120, 40);
  const act = async (verb: string) => {
    await session.press(':', `${verb} pgbouncer node03`);
    await session.until(new RegExp(`❯${verb} pgbouncer on node03`, 'u'));
    await session.press('enter');
    await confirmByName(session, 'pgbouncer');
  };
  await session.until(healthyPattern({ nodes: 3 }));
  await act('restart');
  await session.until(/pgbouncer does not stop; to end it, type :kill pgbouncer node03/u);
  await act('kill');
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
