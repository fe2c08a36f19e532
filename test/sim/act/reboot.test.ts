/** Tests that a rolling reboot reads each node again before its turn. */
import { expect, it } from 'vitest';
import { palette } from '../../helpers/keys.ts';
import { HEALTHY, READY_FOR_YES } from '../../helpers/screen-text.ts';
import { simulate } from '../harness/simulated.ts';

const withInhibitor = (out: string): string =>
  out.replace('a(ssssuu) 0', 'a(ssssuu) 1 "shutdown" "backup" "" "block" 0 7');

/** Confirms the reboot of all idle nodes. `rewrite` then changes the answers of node03, which comes second. */
const rebootAll = async (rewrite: (out: string) => string) => {
  const cluster = simulate({ speed: 4 });
  const screen = await cluster.open([], { columns: 200, rows: 60 });
  await screen.until(HEALTHY);
  await screen.press(...palette('reboot all'));
  await screen.until(READY_FOR_YES);
  const rebooted = () =>
    cluster.wires.sent.flatMap(({ node, line }) => (line.endsWith('sudo -n systemctl reboot') ? node : []));
  cluster.wires.rewrite = (out, { node, line }) =>
    rebooted().length > 0 && node === 'node03' && line.includes('ListInhibitors') ? rewrite(out) : out;
  await screen.press('ctrl-y');
  return { screen, rebooted };
};

it.each([
  ['work has begun', withInhibitor, '"backup" inhibits the shutdown of node03'],
  ['the answer is cut off', (out: string) => out.slice(0, 40), 'of node03 could not be read'],
])('stops before a node on which %s since the confirmation', async (_, rewrite, reason) => {
  const { screen, rebooted } = await rebootAll(rewrite);
  await screen.until(reason);
  expect(rebooted()).toEqual(['node02']);
});

it('waits for new work that ends within seconds', async () => {
  let readings = 0;
  const { screen } = await rebootAll((out) => (++readings < 4 ? withInhibitor(out) : out));
  await screen.until('3 of 3 done');
  expect(readings).toBe(4);
});
