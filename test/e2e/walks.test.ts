/** Walks through README.md, key by key, in the demo as a newcomer starts it. */
import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import {
  CAUSE_LABEL,
  lostQuorumSentence,
  noQuorum,
  pattern,
  patternWith,
  readLogStep,
} from '../helpers/screen-text.ts';
import { launch } from './driver.ts';

const LOST = patternWith(
  'mu',
)`^ ✖ ${lostQuorumSentence('Chainfire', 1, 3, 2)}\n {3}100 % of requests fail .*\n {3}${CAUSE_LABEL} +chainfire on node02, node03 · .*cannot lock`;
const TREE = /SERVICE +STATE/u;

it('README: the first screen and the keys of an outage', async () => {
  const session = launch({
    args: ['demo', '--scenario', 'quorum-loss', '--speed', '4'],
    columns: 80,
    rows: 24,
  });
  onTestFinished(session.dispose);
  const page = readFileSync('README.md', 'utf8');
  /** Presses a key, which the page must name, and waits for what the page says of it. */
  const press = async (key: string, shows: RegExp): Promise<void> => {
    expect(page).toContain(`\`${key}\``);
    await session.press(key);
    await session.until(shows);
  };
  await session.until(LOST);
  await session.until(
    pattern`^ demo {2}3 nodes .* live\n[\s\S]*❯├─▸ chainfire +✖ ${noQuorum(1, 3)} [\s\S]* iam +⊘ blocked`,
  );
  // systemd has given up on both nodes. From here on, the state stands still.
  await session.until(pattern`${readLogStep('chainfire on node02, node03')}`);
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
