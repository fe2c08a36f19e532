/**
 * Walks through the incident in docs/guide.md. `press(key, pattern)` checks that it mentions the key, presses it,
 * and waits for a matching screen. The whole program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import {
  FIRST_STEP,
  healthyPattern,
  LOST_QUORUM,
  pattern,
  READY_FOR_YES,
  RECOVERED_IN,
} from '../../helpers/screen-text.ts';
import { openSimulated } from '../harness/simulated.ts';
import { documentedKeyPresser } from '../harness/walk.ts';
import { confirmDialog } from './helpers.ts';

const TREE = /SERVICE +USES +STATE/u;

it('the keys in the guide diagnose and fix a lost quorum, and the report describes the incident', async () => {
  const { screen, audit, run } = await openSimulated({ scenario: 'quorum-loss', speed: 4 });
  const press = documentedKeyPresser(['An incident'], screen);

  await screen.until(
    pattern`${LOST_QUORUM}[\s\S]*node02 +✖ down +failed.*\n.*node03 +✖ down +failed[\s\S]* iam +flaredb +⊘ blocked`,
  );
  await screen.until(
    pattern`${FIRST_STEP}[\s\S]*❯├─▸ chainfire +✖[\s\S]*─ \[what is new\].*\n[\s\S]*cannot lock data`,
  );

  await press('l', /▾ chainfire/u);
  await press('n', /❯\W+node02/u);
  await press('enter', /^ chainfire on node02 {2}✖ down[\s\S]*Unit[\s\S]*exit/mu);
  await press('esc', TREE);
  await press('h', /❯├─▾ chainfire/u);
  await press('L', /node02 [\s\S]*node03 /u);
  await press(':impact', /New VMs +lost[\s\S]*Running VMs +works/u);
  await press(':next steps', /❯1 /u);
  await press('1', TREE);

  await press(
    'F',
    pattern`Fix: run 4 steps[\s\S]*start flaredb, iam on node02[\s\S]*would be regained[\s\S]*systemctl[\s\S]*${READY_FOR_YES}`,
  );
  expect(await screen.press('y')).toMatch(/Press Ctrl-Y to confirm/u);
  expect(audit()).toEqual([]);
  await confirmDialog(screen);
  await screen.until(/\d of 4 .*4 details/u);
  await press('4', pattern`restart chainfire@node02 .*${RECOVERED_IN}`);
  await screen.until(
    pattern`${healthyPattern({ services: 9, nodes: 3 })}[\s\S]*fix the cluster\s+outcome +nothing is down`,
  );

  expect(await screen.press('g')).toMatch(/flaredb@node02 +◌→● ok/u);
  await press(':how it began', /PAST/u);
  await press(':now', / live$/mu);
  const report = (await run('report', '--since', '3h')).stdout;
  expect(report).toMatch(
    pattern`${LOST_QUORUM}[\s\S]*Action: fix the cluster[\s\S]*restart chainfire@node02`,
  );
  expect(report).not.toContain('ran sudo systemctl');
  expect(report).not.toContain('Detected: chainfire on node01');
  expect(report).not.toMatch(/Screenshots|rerun/u);
  expect((await run('audit', '--since', '2h', '--verb', 'restart')).stdout).toContain(
    'restart chainfire@node03',
  );
});
