/** Walks through README.md, key by key, in the demo as a newcomer starts it. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import {
  ARE_HEALTHY,
  CAUSE_LABEL,
  lostQuorumSentence,
  noQuorum,
  pattern,
  patternWith,
  READY_FOR_YES,
  readLogStep,
} from '../helpers/screen-text.ts';
import { launch } from './driver.ts';

const LOST_QUORUM_HEADER = patternWith(
  'mu',
)`^ ✖ ${lostQuorumSentence('Chainfire', 1, 3, 2)}\n {3}.*\n {3}${CAUSE_LABEL} +chainfire on node02, node03 · .*cannot lock`;
/**
 * The share of failed requests reaches 100 % only after half a minute, when the last successes have left its window.
 * test/sim/reference.test.ts checks that figure in virtual time.
 */
const FAILING_REQUESTS = /^ {3}\d+ % of requests fail /mu;
const TREE = /SERVICE +USES +STATE/u;

it('the demo opens with a failing join that the hinted key repairs, and its palette starts other scenarios', async () => {
  const session = launch({ args: ['demo', '--speed', '8'], columns: 100, rows: 30 });
  onTestFinished(session.dispose);
  await session.until(/join refused.*F fix.*Try: when a join has failed, press F/su);
  await session.press('F');
  await session.until(pattern`${READY_FOR_YES}`);
  await session.press('ctrl-y');
  await session.until(patternWith('su')`${ARE_HEALTHY}.*Try: press 1`);
  await session.press('1');
  await session.until(/Try: type :scenario/u);
  await session.press(...paletteKeys('scenario quorum-loss'));
  await session.until(pattern`${lostQuorumSentence('Chainfire', 1, 3, 2)}`);
  await session.press(...paletteKeys('scenario web-site'));
  await session.until(/A real recording/u);
  session.type('q');
  expect(await session.exited).toMatchObject({ code: 0 });
});

it('the quorum-loss demo shows the screen and responds to the keys that README.md describes', async () => {
  const session = launch({
    args: ['demo', '--scenario', 'quorum-loss', '--speed', '4'],
    columns: 80,
    rows: 24,
  });
  onTestFinished(session.dispose);
  const readme = readFileSync('README.md', 'utf8');
  /** Presses a key, which the README must mention, and waits for the expected screen. */
  const press = async (key: string, expected: RegExp): Promise<void> => {
    expect(readme).toContain(`\`${key}\``);
    await session.press(key);
    await session.until(expected);
  };
  await session.until(LOST_QUORUM_HEADER);
  await session.until(
    pattern`^ demo {2}3 nodes .* live\n[\s\S]*❯├─▸ chainfire +✖ ${noQuorum(1, 3)} [\s\S]* iam +flaredb +⊘ blocked`,
  );
  // systemd has given up on both nodes.
  await session.until(pattern`${readLogStep('chainfire on node02, node03')}`);
  // The access logs are read last. They add the second problem, after which the list of problems stays the same.
  await session.until(FAILING_REQUESTS);
  await press('n', /❯├─▸ fiberlb/u);
  await press('n', /❯├─▸ chainfire/u);
  await press('enter', /^ Chainfire {2}✖ down/mu);
  await press('esc', TREE);
  await press('L', /LOG chainfire +3 nodes.*:\d\d node0[23] /su);
  await press('q', TREE);
  await press('r', /systemctl[\s\S]*Ctrl-Y/u);
  await press('esc', /\? help$/u);
  await press('?', /r restart[\s\S]*esc back/u);
  await press('q', TREE);
  session.type('q');
  expect(await session.exited).toMatchObject({ code: 0 });
});
