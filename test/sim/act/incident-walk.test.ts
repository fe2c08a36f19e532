/** Walks through docs/incident.md, key by key. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { palette } from '../../helpers/keys.ts';
import { openSimulated } from '../harness/simulated.ts';
import { sayYes } from './helpers.ts';

const TREE = /SERVICE +STATE/u;

it('leads from the outage to the report', async () => {
  const { screen, audit, run } = await openSimulated({ scenario: 'quorum-loss', speed: 4 });
  const page = readFileSync('docs/incident.md', 'utf8');
  /** Presses a key, which the page must name, and waits for what the page says of it. */
  const press = async (keys: string | readonly string[], shows: RegExp): Promise<void> => {
    expect(page).toContain(`\`${[keys].flat().join('').trim()}\``);
    await screen.press(...[keys].flat());
    await screen.until(shows, 30_000);
  };

  await screen.until(/lost its quorum[\s\S]*✖ failed +✖ failed[\s\S]* iam +⊘ blocked/u);
  await screen.until(/NEXT +1 [\s\S]*│ Chainfire {2}✖ down[\s\S]*❯├─▸ chainfire[\s\S]*log of chainfire/u);
  await press(palette('only broken'), /6 more ok/u);
  await press(palette('only broken'), /k8shost +● ok/u);

  await press('l', /▾ chainfire/u);
  await press('n', /❯\W+node02/u);
  await press('enter', /^ chainfire on node02 {2}✖ down[\s\S]*Check[\s\S]*exit/mu);
  await press('2', /❯node01/u);
  await press('enter', /disks[\s\S]*memory[\s\S]*load[\s\S]*Usage, last/u);
  await press('1', TREE);
  await press('h', /❯├─▾ chainfire/u);
  await press('L', /node02 [\s\S]*node03 /u);
  await press('v', /info\+/u);
  await screen.press(...palette('impact'));
  await screen.until(/New VMs +lost[\s\S]*Running VMs +works/u);
  await press(palette('next steps'), /❯1 /u);
  await press('1', TREE);
  await press(palette('what if'), /What if chainfire/u);
  await press('1', TREE);

  await press(
    'F',
    /Fix the cluster[\s\S]*users[\s\S]*start flaredb, iam on node02[\s\S]*systemctl[\s\S]*Ctrl-Y yes/u,
  );
  await press('y', /Ctrl-Y is yes: this key may be part of a text/u);
  expect(audit()).toEqual([]);
  await sayYes(screen);
  await screen.until(/\d of 4 .*4 details/u);
  await press('4', /rerun chainfire@node02 .*recovered in/u);
  await screen.until(/All 9 services on 3 nodes are healthy[\s\S]*fix the cluster\s+outcome +4 steps done/u);

  expect(await screen.press('g')).toMatch(/flaredb@node02 +● starting → ok/u);
  await press('b', /PAST/u);
  await press(palette('now'), / live$/mu);
  expect((await run('report', '--since', '3h')).stdout).toMatch(/lost its quorum[\s\S]*rerun/u);
  expect((await run('audit', '--since', '2h')).stdout).toContain('chainfire@node03');
});
