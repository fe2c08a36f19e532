/** Tests the first boot of hosts: one that succeeds, and one with a step that fails. */
import { beforeEach, describe, expect, inject, it } from 'vitest';
import { sayYes } from '../../e2e/answer.ts';
import { underCursor } from '../../e2e/select.ts';
import { allActiveOn, asked, calm, desk, healthy, lab, nodes, onHost, shown, statusSays } from '../hosts.ts';

describe.skipIf(inject('whyNoLab') !== '')('a first boot', () => {
  it('is shown until all services on three hosts are healthy', { tags: 'gate' }, async () => {
    await Promise.all(nodes.map((node) => lab('firstboot', node)));
    const at = desk();
    const session = await at.open();
    await session.until(/Cluster is starting: \d+ of 27 instances ready/);
    // The view opens by itself.
    await session.until(/● Ready after \d:\d\d/, 90_000);
    await session.until(healthy, 30_000);
    expect(await statusSays(at, healthy)).toMatchObject({ verdict: 'ok', counts: { ok: 27, down: 0 } });
    for (const node of nodes) {
      await allActiveOn(node);
      expect(await onHost(node, 'systemctl', 'is-system-running')).toBe('running');
    }
    expect(at.audit()).toEqual([]);
  });

  describe('with a step that fails', () => {
    beforeEach(calm);

    it('names the failed step as the cause, and the console can rerun it', { tags: 'gate' }, async () => {
      const step = 'flaredb-cluster-join';
      await lab('firstboot', 'node03');
      // The step waits for Chainfire, which takes seconds to start, so the fault is set in time.
      await lab('fault', 'node03', 'fail', step, 'no leader');
      const at = desk();
      const session = await at.open();
      await session.until(/3 nodes/);
      session.press('5');
      await session.until(/cause +flaredb-cluster-join on node03 · fails?, exit 1/, 60_000);
      await session.until(/\d\d:\d\d:\d\d flaredb-cluster-join: ERROR refused: no leader/);
      await expect.poll(() => shown('node03', step, 'Result')).toBe('exit-code');
      expect((await statusSays(at, /flaredb-cluster-join on node03 fails/)).verdict).not.toBe('ok');

      session.press('n');
      await session.until((text) => underCursor(text) === step);
      // systemd tries again every ten seconds. Right after a try, the operator has the most time to be first.
      await session.until(/next in [1-7] s/);
      await session.until(/next in (?:8|9|10) s/);
      const [before] = await Promise.all([
        shown('node03', step, 'InvocationID'),
        lab('clear', 'node03', 'fail', step),
      ]);
      await asked(session, 'R', `Rerun ${step} on node03`);
      await sayYes(session);
      await session.until(/● rerun flaredb-cluster-join@node03 [\s\S]*done in <?\d+ s, exit 0/, 40_000);
      expect(await shown('node03', step, 'SubState')).toBe('exited');
      expect(await shown('node03', step, 'InvocationID')).not.toBe(before);
      expect(at.audit()).toMatchObject([
        { phase: 'intent', verb: 'rerun', target: `${step}@node03` },
        { phase: 'outcome', verb: 'rerun', outcome: 'succeeded', exitCode: 0 },
      ]);
    });
  });
});
