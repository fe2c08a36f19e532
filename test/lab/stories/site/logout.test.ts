/** Tests a logout with `KillUserProcesses=yes`, at which logind sends SIGTERM and SIGHUP to all of a session's processes. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { sshClientsOf, sshMastersOf } from '../../../e2e/processes.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import { holdStart, operatorWithoutConfig } from '../../hosts.ts';
import { allowDraining, serverStatus } from './balancer.ts';

const PHP = 'php8.2-fpm';

it('after a logout, the running restart finishes over its old connections, and puts its server back', async () => {
  await allowDraining();
  const operator = operatorWithoutConfig();
  const releaseStart = await holdStart('node02', PHP);
  const session = await operator.open(120, 40);
  await session.until(healthyPattern({ nodes: 3 }));
  await session.press(...paletteKeys(`restart ${PHP} node02`));
  await session.until(/Type "php8\.2-fpm".*after the name/su);
  await session.press(...PHP);
  await confirmDialog(session);
  await expect.poll(() => serverStatus('node02')).toBe('DOWN');
  const masters = await sshMastersOf(session.pid);
  for (const pid of [session.pid, ...masters.map((line) => Number.parseInt(line, 10))])
    for (const signal of ['SIGTERM', 'SIGHUP']) process.kill(pid, signal);
  await session.until(/the running step finishes first/u);
  expect(await sshMastersOf(session.pid)).toEqual(masters);
  await releaseStart();
  await session.exited;
  expect(operator.audit().at(-1)).toMatchObject({ outcome: 'succeeded' });
  expect(await serverStatus('node02')).toBe('UP');
  expect(await sshClientsOf(session.pid)).toEqual([]);
});
