/** Tests routine tasks on the healthy shop cluster. Each takes at most four keys; a palette command counts as one. */

import { expect, it } from 'vitest';
import { confirmDialog } from '../../../e2e/confirm.ts';
import { paletteKeys } from '../../../helpers/keys.ts';
import { healthyPattern, pattern } from '../../../helpers/screen-text.ts';
import { addDropIn, onHost, operatorWithoutConfig, sh } from '../../hosts.ts';

const TEN_MINUTES_MS = 600_000;

const BROKEN_CONFIG = '/etc/nginx/conf.d/broken.conf';
/** Holds more memory than any service of the shop. */
const MEMORY_HOG = 'import signal; held = b"x" * (400 << 20); signal.pause()';

/** Returns the pid of the newest nginx worker on each web node. */
const workerPids = () =>
  Promise.all((['node01', 'node02'] as const).map((node) => onHost(node, 'pgrep', '-nf', 'nginx: worker')));

it('an operator can do routine tasks in one console: inspect units, reload nginx and start a maintenance window', async () => {
  await onHost('node02', 'systemd-run', '--unit=hog', 'python3', '-c', MEMORY_HOG);
  const operator = operatorWithoutConfig();
  const screen = await operator.open(120, 40);
  const healthyTree = pattern`${healthyPattern({ nodes: 3 })}[\s\S]*▸ nginx .*● ok`;
  await screen.until(healthyTree);
  const pressFromTree = async (...keys: readonly string[]): Promise<void> => {
    await screen.press('1');
    await screen.until(/▸ etcd/);
    await screen.press(...keys);
  };
  /** Runs a palette entry from the tree view. Enter is sent separately, or it would count as pasted. */
  const runFromPalette = async (query: string): Promise<void> => {
    await pressFromTree(':', query);
    await screen.until(new RegExp(`: ${query}▏.*\\n❯${query} `));
    await screen.press('enter');
    await screen.until((text) => !text.includes(`: ${query}▏`));
  };
  const expectUnitFileComparison = async (expected: RegExp): Promise<void> => {
    await runFromPalette('nginx');
    await screen.press(...paletteKeys('unit file'));
    await screen.until(expected);
  };

  await onHost('node03', 'systemd-run', '--unit=nightly', '--service-type=oneshot', 'false');
  await pressFromTree('3');
  await screen.until(/SINCE.*\n.*nightly +failed +node03 +\d+ s/);
  await onHost('node03', 'systemctl', 'reset-failed');
  await pressFromTree('3', 'O');
  await screen.until(/SINCE.*\n.*hog +running +node02 .* 4\d\d MiB/);

  await expectUnitFileComparison(/The unit file is identical on both nodes/);
  await addDropIn('node02', 'nginx', '[Service]\nNice=5');
  await expectUnitFileComparison(/has 2 versions across both nodes: node01 \| node02[\s\S]*\+ ?Nice=5/);

  const pidsBefore = await workerPids();
  await runFromPalette('reload nginx');
  await screen.until(/Reload nginx on 2 nodes/);
  await confirmDialog(screen);
  await screen.until(/node0\d\s+and\s+node0\d\s+are\s+healthy/);
  const pidsAfter = await workerPids();
  expect(pidsAfter.filter((pid, index) => pid === pidsBefore[index])).toEqual([]);
  await sh('node01', `echo nonsense >${BROKEN_CONFIG}`);
  await runFromPalette('reload nginx');
  await screen.until(/Reload nginx on 2 nodes.*nginx -t runs first/su);
  await confirmDialog(screen);
  await screen.until(/the configuration of nginx on node01 has an error/u);
  await onHost('node01', 'rm', BROKEN_CONFIG);
  await addDropIn('node01', 'nginx', '[Service]\nExecReload=\nExecReload=/bin/false');
  await runFromPalette('reload nginx');
  await screen.until(/Reload nginx on 2 nodes/);
  await confirmDialog(screen);
  await screen.until(/node01: .*node02\s+was\s+not\s+touched/su);
  const outcomes = () => operator.audit().filter(({ phase }) => phase === 'outcome');
  await expect.poll(outcomes).toMatchObject([
    { verb: 'reload', outcome: 'succeeded' },
    { verb: 'reload', outcome: 'succeeded' },
    { target: 'nginx@node01', outcome: 'refused', message: expect.stringContaining('broken.conf:2') },
    { verb: 'reload', target: 'nginx@node01', outcome: 'failed' },
  ]);
  expect(await workerPids()).toEqual(pidsAfter);

  await pressFromTree('2', 'j', ':', 'maintenance', '\r');
  await screen.until(/Maintenance on node02/);
  await screen.press('enter');
  await screen.until(/node02 · maintenance until/);
  const { maintenance } = JSON.parse((await operator.run('status', '--json')).stdout) as {
    maintenance: readonly { target: string; untilMs: number }[];
  };
  expect(
    maintenance.map(({ target, untilMs }) => [
      target,
      Math.ceil((untilMs - Date.now()) / TEN_MINUTES_MS) * 10,
    ]),
  ).toEqual([['node02', 60]]);
});
