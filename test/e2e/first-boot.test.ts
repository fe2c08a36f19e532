/** Follows docs/first-boot.md on the demo, key by key. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { sayYes } from './answer.ts';
import { launch, type Session } from './driver.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;

const demo = (scenario: string): Session => {
  const session = launch({ args: ['demo', '--scenario', scenario, '--speed', '4'], columns: 80, rows: 24 });
  onTestFinished(session.dispose);
  return session;
};

describe('the walk through a first boot', () => {
  it('opens the view without a key, shows no failure on the way, and ends in a table', async () => {
    const session = demo('first-boot');
    await session.until(/█.* \d+ of 45 steps done, ready in about \d:\d\d/);
    await session.until(/waiting for flaredb on node0\d: starting 0:\d\d of 0:15/);
    await session.until(/chainfire ●●● 3 of 3/);
    await session.until(/▾ node0\d .* holds things up/);
    await session.until(/Ready after \d:\d\d[\s\S]*EXPECTED +FASTEST +SLOWEST/, 60_000);
    session.type('g', 'j', 'enter');
    await session.until(/▾ node02[\s\S]*● chainfire +█+/);
    session.type('1');
    await session.until((text) => HEALTHY.test(text) && !text.includes('Ready after'));
    // Everything that was written counts, not only the last screen.
    for (const alarm of ['✖', '⊘', 'lost its quorum', 'down on', 'is down', 'are down', ' fail.', ' fails'])
      expect(session.output()).not.toContain(alarm);
  });

  it('leads from a step that fails over a shell to its rerun', async () => {
    const session = demo('join-failure');
    await session.until(
      /flaredb-cluster-join fail\w+, exit 1[\s\S]*\d\d:\d\d:\d\d ERROR join refused by leader/,
      60_000,
    );
    // Between two of systemd's own tries, a rerun could meet a step that runs.
    await session.until(/waiting for flaredb-cluster-join on node03: failed, exit 1/, 60_000);
    session.type('n');
    await session.until(/❯✖ flaredb-cluster-join/);
    session.type('S');
    await sayYes(session);
    await session.until(/shell on node03[\s\S]*\$ *$/m);
    session.type('exit', 'enter');
    await session.until(/❯✖ flaredb-cluster-join/);
    session.type('R');
    await session.until(/Rerun flaredb-cluster-join on node03[\s\S]*restart/);
    await sayYes(session);
    await session.until(/rerun flaredb-cluster-join@node03 [\s\S]*done in <?\d+ s, exit 0/);
    await session.until(HEALTHY);
  });
});
