/**
 * Tests that escape sequences in text from a node reach neither the terminal nor the clipboard, and that clock skew is
 * reported. `HOSTILE_ESCAPES` mixes escape sequences with the visible marker "LIVE". The whole program runs against the
 * simulated demo cluster in virtual time.
 */

import { expect, it, vi } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { HOSTILE_ESCAPES, readTerminal, unprintable } from '../helpers/terminal-bytes.ts';
import { simulate } from './harness/simulated.ts';

const TWO_HOURS_US = 7.2e9;

const JSON_ESCAPED_ATTACK = JSON.stringify(HOSTILE_ESCAPES).slice(1, -1);

it('shows the texts of systemd, of the journal and of health checks without their control characters', async () => {
  const { open, run, fakeSsh, world } = simulate();
  fakeSsh.rewrite = (out) =>
    out
      // A line with a line separator in it is not read as a property, so its text would not be tested.
      .replace(/^(Description|StatusText)=.*/gmu, `$1=${HOSTILE_ESCAPES.replace('\u2028', '')}`)
      .replaceAll('"MESSAGE":"', `"MESSAGE":"${JSON_ESCAPED_ATTACK}`)
      .replace(/^\{/u, `${HOSTILE_ESCAPES} no JSON\n${'['.repeat(5000)}\nnull\n{`);
  const originalResponse = world.response.bind(world);
  const bodies: Record<string, string> = {
    k8shost: HOSTILE_ESCAPES,
    fiberlb: JSON.stringify({
      status: HOSTILE_ESCAPES,
      error: HOSTILE_ESCAPES,
      [HOSTILE_ESCAPES]: HOSTILE_ESCAPES,
    }),
  };
  vi.spyOn(world, 'response').mockImplementation((node, service, spec) => {
    const response = originalResponse(node, service, spec);
    return { ...response, body: bodies[service] ?? response.body };
  });
  const screen = await open();
  await screen.until(/fiberlb [^\n]*\S degraded.*k8shost [^\n]*\S degraded/su);
  await screen.press('/', 'k8shost', 'enter', 'g', 'right', 'down', 'enter');
  await screen.until(/k8shost on node01.*status {2,}·LIVE/su);
  await screen.press('G', ...paletteKeys('copy'), 'L');
  await screen.until(/LOG .*·LIVE/su);
  await screen.press(...paletteKeys('copy'), '2', '4');
  const { foreign, copied } = readTerminal(screen.output());
  expect(foreign).toEqual([]);
  expect(copied.join()).toContain('LIVE');
  expect(unprintable(copied.join().replaceAll('\n', ''))).toEqual([]);
  await screen.stop();

  for (const args of [['status'], ['status', '--json'], ['logs', 'k8shost'], ['logs', 'k8shost', '--json']]) {
    const { stdout, stderr } = await run(...args);
    expect(stdout).toContain('k8shost');
    expect(unprintable(stdout + stderr)).toEqual([]);
  }
});

it('the log view reports the clock skew of a node', async () => {
  const { open, fakeSsh } = simulate();
  fakeSsh.rewrite = (out, { node }) =>
    out.replace(
      /(?<="__REALTIME_TIMESTAMP":")\d+/gu,
      (us) => `${Number(us) + (node === 'node02' ? TWO_HOURS_US : 0)}`,
    );
  const screen = await open();
  await screen.until(HEALTHY);
  await screen.press('/', 'iam', 'enter', 'g', 'L');
  await screen.until(/node02 +its clock is 2 h ahead of this host's/u);
});
