/**
 * Tests that a rolling reboot checks each node for shutdown inhibitors just before rebooting it. The whole program
 * runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { HEALTHY, READY_FOR_YES } from '../../helpers/screen-text.ts';
import { simulate } from '../harness/simulated.ts';

/** Changes logind's empty ListInhibitors response, so that a backup blocks the shutdown. */
const withInhibitor = (out: string): string =>
  out.replace('a(ssssuu) 0', 'a(ssssuu) 1 "shutdown" "backup" "" "block" 0 7');

/** Confirms the reboot of all idle nodes. `rewrite` then changes the answers of node03, which comes second. */
const rebootAll = async (rewrite: (out: string) => string) => {
  const cluster = simulate({ speed: 4 });
  const screen = await cluster.open([], { columns: 200, rows: 60 });
  await screen.until(HEALTHY);
  await screen.press(...paletteKeys('reboot 3 nodes'));
  await screen.until(READY_FOR_YES);
  const rebootedNodes = () =>
    cluster.fakeSsh.sent.flatMap(({ node, line }) => (line.endsWith('sudo -n systemctl reboot') ? node : []));
  cluster.fakeSsh.rewrite = (out, { node, line }) =>
    rebootedNodes().length > 0 && node === 'node03' && line.includes('ListInhibitors') ? rewrite(out) : out;
  await screen.press('ctrl-y');
  return { screen, rebooted: rebootedNodes };
};

it.each([
  ['a new shutdown inhibitor', withInhibitor, '"backup" inhibits the shutdown of node03'],
  ['a truncated list of inhibitors', (out: string) => out.slice(0, 40), 'of node03 could not be read'],
])('a rolling reboot stops before a node that reports %s', async (_, rewrite, reason) => {
  const { screen, rebooted: rebootedNodes } = await rebootAll(rewrite);
  await screen.until(reason);
  expect(rebootedNodes()).toEqual(['node02']);
});

it('a rolling reboot waits for a new shutdown inhibitor that ends within seconds', async () => {
  let readings = 0;
  const { screen } = await rebootAll((out) => (++readings < 4 ? withInhibitor(out) : out));
  await screen.until('3 of 3 done');
  expect(readings).toBe(4);
});
