/** Tests the first boot of hosts: one that succeeds, and one with a step that fails. */
import { describe, expect, it } from 'vitest';
import { underCursor } from '../../e2e/select.ts';
import { CAUSE_LABEL, pattern } from '../../helpers/screen-text.ts';
import {
  addDropIn,
  HEALTHY_HEADLINE,
  lab,
  nodes,
  operatorHost,
  pressAndConfirm,
  unitProperty,
  waitForStatusHeadline,
} from '../hosts.ts';

describe('a first boot', { tags: 'gate' }, () => {
  it('the console displays the progress of a first boot until all services on three hosts are healthy', async () => {
    // Chainfire does not become ready before the console has seen the boot.
    await Promise.all(nodes.map((node) => lab('firstboot', node, 'hang', 'chainfire')));
    const operator = operatorHost();
    const session = await operator.open();
    await session.until(/Booting 3 nodes: \d+ of 45 steps done/);
    await Promise.all(nodes.map((node) => lab('clear', node)));
    // The view opens by itself.
    await session.until(/● Ready after \d:\d\d/);
    await session.until(HEALTHY_HEADLINE);
    expect(await waitForStatusHeadline(operator, HEALTHY_HEADLINE)).toMatchObject({
      verdict: 'ok',
      counts: { ok: 27, down: 0 },
    });
    expect(operator.audit()).toEqual([]);
  });

  it.each([
    ['r', /● rerun flaredb-cluster-join@node03 [\s\S]*done in <?\d+ s, exit 0/],
    ['F', /● fix the cluster +nothing is down/],
  ])('a failed first-boot step is named as the cause, and %s reruns it', async (key, result) => {
    const step = 'flaredb-cluster-join';
    await lab('firstboot', 'node03', 'fail', step, 'no leader');
    await expect.poll(() => unitProperty('node03', step, 'Result')).toBe('exit-code');
    // systemd would try again every ten seconds, and could be faster than the operator.
    await addDropIn('node03', step, '[Service]\nRestartSec=1h');
    await expect.poll(() => unitProperty('node03', step, 'SubState')).toBe('auto-restart');
    await lab('clear', 'node03');
    const operator = operatorHost();
    const session = await operator.open();
    await session.until(pattern`fails?, exit 1[\s\S]*${CAUSE_LABEL} +flaredb-cluster-join on node03 · `);
    await session.press('5');
    await session.until(/\d\d:\d\d:\d\d +error flaredb-cluster-join: ERROR refused: no leader/);

    await session.press('n');
    await session.until((text) => underCursor(text) === step);
    await pressAndConfirm(session, key, `erun ${step} on node03`);
    await session.until(result);
    await session.until(HEALTHY_HEADLINE);
    expect(await unitProperty('node03', step, 'SubState')).toBe('exited');
    const rerun = [
      { phase: 'intent', verb: 'rerun', target: `${step}@node03` },
      { phase: 'outcome', verb: 'rerun', outcome: 'succeeded', exitCode: 0 },
    ];
    const fix = [{ verb: 'fix' }, ...rerun, { phase: 'rollout-end', verb: 'fix', outcome: 'done' }];
    await expect.poll(operator.audit).toMatchObject(key === 'F' ? fix : rerun);
  });
});
