/** Tests the questions of a quiet day. Each takes at most four keys; words typed in the palette count as one. */

import { expect, it } from 'vitest';
import { sayYes } from '../../../e2e/answer.ts';
import { palette } from '../../../helpers/keys.ts';
import { healthyPattern, pattern } from '../../../helpers/screen-text.ts';
import { bareDesk, dropIn, onHost, sh } from '../../hosts.ts';

const BROKEN = '/etc/nginx/conf.d/broken.conf';
/** Holds more memory than any service of the shop. */
const HOG = 'import signal; held = b"x" * (400 << 20); signal.pause()';

const workers = () =>
  Promise.all((['node01', 'node02'] as const).map((node) => onHost(node, 'pgrep', '-nf', 'nginx: worker')));

it('answers the questions of a quiet day in one console', async () => {
  await onHost('node02', 'systemd-run', '--unit=hog', 'python3', '-c', HOG);
  const at = bareDesk();
  const screen = await at.open(120, 40);
  const first = pattern`${healthyPattern({ nodes: 3 })}[\s\S]*▸ nginx +● ok`;
  await screen.until(first);
  const fromTree = async (...keys: readonly string[]): Promise<void> => {
    await screen.press('1');
    await screen.until(/▸ etcd/);
    await screen.press(...keys);
  };
  // An Enter that comes with the text would count as pasted.
  const choose = async (words: string): Promise<void> => {
    await fromTree(':', words);
    await screen.until(new RegExp(`: ${words}▏.*\\n❯${words} `));
    await screen.press('enter');
    await screen.until((text) => !text.includes(`: ${words}▏`));
  };
  const compare = async (answer: RegExp): Promise<void> => {
    await choose('nginx');
    await screen.press(...palette('unit file'));
    await screen.until(answer);
  };

  await onHost('node03', 'systemd-run', '--unit=nightly', '--service-type=oneshot', 'false');
  await fromTree('3');
  await screen.until(/SINCE.*\n.*nightly +failed +node03 +\d+ s/);
  await onHost('node03', 'systemctl', 'reset-failed');
  await fromTree('3', 'O');
  await screen.until(/SINCE.*\n.*hog +running +node02 .* 4\d\d MiB/);

  await compare(/The unit file is identical on both nodes/);
  await dropIn('node02', 'nginx', '[Service]\nNice=5');
  await compare(/has 2 versions across both nodes: node01 \| node02[\s\S]*\+ ?Nice=5/);

  const reload = async (end: RegExp): Promise<void> => {
    await choose('reload nginx');
    await screen.until(/Reload nginx on 2 nodes/);
    await sayYes(screen);
    await screen.until(end);
  };
  const before = await workers();
  await reload(/2 of 2 done in/);
  const after = await workers();
  expect(after.filter((pid, index) => pid === before[index])).toEqual([]);
  await sh('node01', `echo nonsense >${BROKEN}`);
  await reload(/stopped after a failure[\s\S]*node01:\s+exit\s+1[\s\S]*not\s+started\s+node02/);
  const outcomes = () => at.audit().filter(({ phase }) => phase === 'outcome');
  await expect.poll(outcomes).toMatchObject([
    { verb: 'reload', outcome: 'succeeded' },
    { verb: 'reload', outcome: 'succeeded' },
    { verb: 'reload', target: 'nginx@node01', outcome: 'failed' },
  ]);
  expect(await workers()).toEqual(after);

  await fromTree('2', 'j', ':', 'maintenance', '\r');
  await screen.until(/Maintenance on node02/);
  await screen.press('enter');
  await screen.until(/node02 · maintenance until/);
  const { maintenance } = JSON.parse((await at.run('status', '--json')).stdout) as {
    maintenance: readonly { target: string; untilMs: number }[];
  };
  expect(
    maintenance.map(({ target, untilMs }) => [target, Math.ceil((untilMs - Date.now()) / 600_000) * 10]),
  ).toEqual([['node02', 60]]);
});
