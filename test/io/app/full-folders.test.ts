/** Tests what the operator sees when the state folder is on a full tmpfs. The tests are skipped without the right to mount. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { HEALTHY } from '../../helpers/screen-text.ts';
import { fillDisk, mountSmallDisk } from '../../helpers/small-disk.ts';
import { openSimulated, simulate } from '../../sim/harness/simulated.ts';

test('the console shows a full state folder until there is space again', async ({ skip }) => {
  const directory = mountSmallDisk() ?? skip('no right to mount');
  const { screen, clock } = await openSimulated({
    columns: 120,
    env: { XDG_STATE_HOME: directory },
    config: { audit: { file: join(directory, 'audit.jsonl') } },
  });
  const filler = fillDisk(directory);
  await screen.until('LOCAL DISK FULL', 3000);
  await clock.advance(60_000);
  expect(screen.text()).toMatch(/LOCAL DISK FULL.*cannot run actions, record or remember services/su);
  expect(screen.text()).toMatch(HEALTHY);
  rmSync(filler);
  await screen.until(/^(?!.*DISK FULL)/su, 3000);
});

test('a command says at its end where it could not save its files', async ({ skip }) => {
  const directory = mountSmallDisk() ?? skip('no right to mount');
  fillDisk(directory);
  const recorder = await simulate().open(['record'], { env: { XDG_STATE_HOME: directory } });
  await recorder.until('recording waits');
  await recorder.stop();
  expect(recorder.output()).toContain(`disk is full, so files in ${directory}/plasmatop/`);
});
