/** Tests what an incident is said to be about, where its consequences are seen first, or for longer. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type HeadlineSpan, saidOf, worstOf } from '../../../../src/history/incident/headlines.ts';
import { parseShow } from '../../../../src/observe/systemd/show.ts';
import { looked, round, rounds, silentOn, worldOf } from '../../diagnose/world.ts';

/** The units of a real host after `systemctl stop chainfire`, which has stopped those that need it, too. */
const STOPPED = parseShow(
  readFileSync(new URL('../../../fixtures/systemd/show-after-stop.out', import.meta.url), 'utf8'),
);
const NODES = ['node02', 'node03'];
const POLL_MS = 2000;

/** How many polls, and what has failed on node02 and on node03 meanwhile. */
type Polls = readonly [count: number, on02: readonly string[], on03: readonly string[]];

const blameFor = (...story: readonly Polls[]) => {
  const headlines: HeadlineSpan[] = [];
  const said: string[] = [];
  let world = rounds(worldOf(), 4);
  for (const [count, ...failed] of story) {
    for (let poll = 0; poll < count; poll += 1) {
      for (const [index, node] of NODES.entries()) {
        const units = STOPPED.map((one) =>
          failed[index]?.includes(one.unit.replace('.service', ''))
            ? one
            : { ...one, active: 'active', sub: 'running', inactiveExitMs: 970_700, activeEnterMs: 973_750 },
        );
        world = looked(world, node, units, 980_000);
      }
      const silent = NODES.flatMap((node, index) => (failed[index] ?? []).map((name) => `${name}@${node}`));
      world = round(world, silentOn(...silent));
      if (world.previous === undefined) continue;
      headlines.push(saidOf(world.previous, world.nowMs, world.nowMs + POLL_MS));
      said.push(world.previous.headline.sentence.replace(/ .*/u, ''));
    }
  }
  return { worst: worstOf(headlines), said };
};

const BOTH = ['chainfire', 'flaredb'];

describe('an incident whose cause is Chainfire', () => {
  it('has its name, although FlareDB lacks its quorum for longer', () => {
    const { worst, said } = blameFor(
      [5, BOTH, BOTH],
      [20, ['flaredb'], BOTH],
      [20, ['flaredb'], ['flaredb']],
    );
    expect(said.filter((name) => name === 'FlareDB').length).toBeGreaterThan(30);
    expect(worst?.sentence).toMatch(/^Chainfire has lost its quorum/u);
    expect(worst?.blamed?.id).toMatch(/chainfire@node0[23]$/u);
  });

  it('has its name, although the quorum of FlareDB is seen to be lost first', () => {
    const { worst, said } = blameFor([4, ['flaredb'], BOTH], [3, BOTH, BOTH]);
    expect(said[0]).toBe('FlareDB');
    expect(worst?.sentence).toMatch(/^Chainfire has lost its quorum/u);
    expect(worst?.blamed?.id).toMatch(/chainfire@node0[23]$/u);
  });
});

it('has the name of what fails where nothing else does', () => {
  const { worst } = blameFor([5, ['flaredb'], ['flaredb']]);
  expect(worst?.sentence).toMatch(/^FlareDB has lost its quorum/u);
  expect(worst?.blamed?.id).toMatch(/flaredb@node02$/u);
});
