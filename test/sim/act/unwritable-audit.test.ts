/** Tests that an unusable folder of the audit log is reported before the yes. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { HEALTHY, RECOVERED_IN } from '../../helpers/screen-text.ts';
import { simulate } from '../harness/simulated.ts';
import { confirmDialog, selectOnNode02, withoutLayout } from './helpers.ts';

const PROBLEM_AND_REMEDY = /the audit cannot be written: not a directory: .* correct audit\.file/u;

/** A file in place of the folder stops root too, which permissions would not. */
const withBlockedFolder = () => {
  const simulation = simulate({ speed: 10 });
  const folder = join(simulation.directory, 'state');
  writeFileSync(folder, '');
  simulation.configure({ audit: { file: join(folder, 'audit.jsonl') } });
  return { ...simulation, repair: () => rmSync(folder) };
};

it('each confirmation shows the problem and its remedy, and a restart runs after the repair', async () => {
  const { open, clock, repair } = withBlockedFolder();
  const screen = await open([], { columns: 80, rows: 24 });
  await screen.until(HEALTHY);
  await selectOnNode02(screen, 'fiberlb');
  for (const command of ['shell', 'maintenance']) {
    expect(withoutLayout(await screen.press(...paletteKeys(command)))).toMatch(PROBLEM_AND_REMEDY);
    await screen.press('esc');
    await clock.advance(2000);
  }
  expect(withoutLayout(await screen.press('r'))).toMatch(PROBLEM_AND_REMEDY);
  expect(screen.text()).toContain('It cannot run now');
  repair();
  await confirmDialog(screen);
  await screen.until(RECOVERED_IN);
});

it('the command line refuses before it asks for a confirmation', async () => {
  expect(await withBlockedFolder().run('restart', 'fiberlb@node02')).toMatchObject({
    exitCode: 2,
    stdout: expect.stringMatching(PROBLEM_AND_REMEDY),
  });
});
