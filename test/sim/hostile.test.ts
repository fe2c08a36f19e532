/** Tests that no text of a node reaches the terminal or the clipboard as an escape code, and that wrong clocks do no harm. */

import { expect, it, vi } from 'vitest';
import { palette } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { ATTACK, readTerminal, unprintable } from '../helpers/terminal-bytes.ts';
import { simulate } from './harness/simulated.ts';

const IN_JSON = JSON.stringify(ATTACK).slice(1, -1);

it('shows the texts of systemd, of the journal and of health checks without their control characters', async () => {
  const { open, run, wires, world } = simulate();
  wires.rewrite = (out) =>
    out
      // A line with a line separator in it is not read as a property, so its text would not be tested.
      .replace(/^(Description|StatusText)=.*/gmu, `$1=${ATTACK.replace('\u2028', '')}`)
      .replaceAll('"MESSAGE":"', `"MESSAGE":"${IN_JSON}`)
      .replace(/^\{/u, `${ATTACK} no JSON\n${'['.repeat(5000)}\nnull\n{`);
  const honest = world.response.bind(world);
  const bodies: Record<string, string> = {
    k8shost: ATTACK,
    fiberlb: JSON.stringify({ status: ATTACK, error: ATTACK, [ATTACK]: ATTACK }),
  };
  vi.spyOn(world, 'response').mockImplementation((node, service, spec) => {
    const answer = honest(node, service, spec);
    return { ...answer, body: bodies[service] ?? answer.body };
  });
  const screen = await open();
  await screen.until(/fiberlb +\S degraded.*k8shost +\S degraded/su);
  await screen.press('/', 'k8shost', 'enter', 'g', 'right', 'down', 'enter');
  await screen.until(/k8shost on node01.*status {2,}·LIVE/su);
  await screen.press('G', ...palette('copy'), 'L');
  await screen.until(/LOG .*·LIVE/su);
  await screen.press(...palette('copy'), '2', '4');
  const { foreign, copied } = readTerminal(screen.output());
  expect(foreign).toEqual([]);
  expect(copied.join()).toContain('LIVE');
  expect(unprintable(copied.join())).toEqual([]);
  await screen.stop();

  for (const words of [
    ['status'],
    ['status', '--json'],
    ['logs', 'k8shost'],
    ['logs', 'k8shost', '--json'],
  ]) {
    const { stdout, stderr } = await run(...words);
    expect(stdout).toContain('k8shost');
    expect(unprintable(stdout + stderr)).toEqual([]);
  }
});

it('says beside the log of a node that its clock is wrong', async () => {
  const { open, wires } = simulate();
  wires.rewrite = (out, { node }) =>
    out.replace(
      /(?<="__REALTIME_TIMESTAMP":")\d+/gu,
      (us) => `${Number(us) + (node === 'node02' ? 7.2e9 : 0)}`,
    );
  const screen = await open();
  await screen.until(HEALTHY);
  await screen.press('/', 'iam', 'enter', 'g', 'L');
  await screen.until(/node02 +its clock is 2 h ahead of this host's/u);
});
