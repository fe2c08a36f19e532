/** Tests a manual failover of plain PostgreSQL, after which the former primary is started again. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern } from '../../../helpers/screen-text.ts';
import {
  EXIT_NOT_CONFIRMED,
  nodes,
  onHost,
  operatorWithConfig,
  temporaryDirectory,
  unitProperty,
  unwrapText,
} from '../../hosts.ts';

const UNIT = 'postgresql@15-main';
const TWO_PRIMARIES = 'PostgreSQL has two primaries: node02 and node03.';

it('refuses to start the former primary with --yes, and reports two primaries as an outage', async () => {
  const alertsFile = join(temporaryDirectory(), 'alerts');
  const command = ['/bin/sh', '-c', `echo "$PLASMATOP_VERDICT $PLASMATOP_SUMMARY" >>${alertsFile}`];
  const operator = operatorWithConfig(
    `nodes: [${nodes}]\ntopology: found\nnotify: ${JSON.stringify({ command })}`,
  );
  const session = await operator.open(200, 40);
  await session.until(healthyPattern({ nodes: 3 }));

  await onHost('node03', 'systemctl', 'stop', UNIT);
  await session.until(/has lost its primary on node03/u);
  await onHost('node02', 'pg_ctlcluster', '15', 'main', 'promote');
  await session.until(/PostgreSQL is down on node03/u);
  await session.until(/start postgresql on node03 \(held back: .*was a primary/u);
  await session.press('F');
  await session.until(/needs your decision: postgresql on node03 was a primary/u);
  await session.press('esc', ...paletteKeys('start postgresql node03'));
  expect(unwrapText(await session.until(/Type "postgresql"/u))).toContain('second primary beside node02');
  await session.press('esc');
  expect(await operator.run('start', 'postgresql@node03', '--yes')).toMatchObject({
    exitCode: EXIT_NOT_CONFIRMED,
  });
  expect(await unitProperty('node03', UNIT, 'ActiveState')).toBe('inactive');

  await onHost('node03', 'systemctl', 'start', UNIT);
  await session.until((text) => text.includes(TWO_PRIMARIES));
  await session.until((text) => text.includes('keep only one primary') && !text.includes('F fix'));
  await expect.poll(() => readFileSync(alertsFile, 'utf8')).toContain(`down ${TWO_PRIMARIES}`);
  expect(await operator.run('status')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringContaining(TWO_PRIMARIES),
  });
  await (await operator.open(200, 40)).until((text) => text.includes(TWO_PRIMARIES));
  expect(await operator.run('stop', 'postgresql@node02', '--yes')).toMatchObject({
    exitCode: EXIT_NOT_CONFIRMED,
  });
  expect(operator.audit()).toEqual([]);
});
