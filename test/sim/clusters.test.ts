/** Tests the switch between named clusters. The whole program runs in virtual time. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY, READY_FOR_YES } from '../helpers/screen-text.ts';
import { simulate } from './harness/simulated.ts';

/** Opens `production`. The cluster `staging` has the same simulated nodes, and `broken` an invalid configuration. */
const openProduction = async () => {
  const simulation = simulate();
  const folder = join(simulation.directory, '.config', 'plasmatop');
  const demo = readFileSync(join(simulation.directory, 'plasmatop.yaml'), 'utf8');
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = {
    production: demo.replace('cluster: demo', 'cluster: production'),
    staging: demo.replace('cluster: demo', 'cluster: staging'),
    broken: 'nodes: 7\n',
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(folder, `${name}.yaml`), text, { mode: 0o600 });
  const screen = await simulation.open(['--config', 'production']);
  await screen.until(HEALTHY);
  return { ...simulation, screen };
};

it('the palette switches to another cluster and back, and no mark crosses over', async () => {
  const { screen, directory } = await openProduction();
  // A file of the current folder is not trusted, whatever its name.
  writeFileSync(join(directory, 'staging'), 'cluster: stranger\nnodes: [a]\n');
  expect(await screen.press(' ')).toMatch(/^ production .*marked/su);
  await screen.press(...paletteKeys('cluster staging'));
  await screen.until(/^ staging /u);
  expect(await screen.until(HEALTHY)).not.toContain('marked');
  await screen.press(...paletteKeys('cluster production'));
  await screen.until(/^ production /u);
});

it('a cluster with an invalid configuration is not opened, and the present one stays', async () => {
  const { screen } = await openProduction();
  await screen.press(...paletteKeys('cluster broken'));
  expect(await screen.until('broken cannot be opened')).toMatch(/^ production /u);
});

it('the console does not leave a cluster while an action runs there', async () => {
  const { screen, audit } = await openProduction();
  await screen.press(...paletteKeys('fiberlb'), 'r');
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y', ...paletteKeys('cluster staging'));
  expect(screen.text()).toMatch(/^ production /u);
  await screen.until('3 of 3 done', 300_000);
  expect(new Set(audit().map(({ cluster }) => cluster))).toEqual(new Set(['production']));
});
