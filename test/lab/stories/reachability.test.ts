/** Tests what can fail between the console and a host: the network, sshd, the host key, sudo rights. */
import { describe, expect, it } from 'vitest';
import { selectInstance } from '../../e2e/select.ts';
import { LOST_QUORUM, pattern, READY_FOR_YES, unreachableNode } from '../../helpers/screen-text.ts';
import {
  HEALTHY_HEADLINE,
  lab,
  operatorHost,
  unitProperty,
  untilAllActiveOn,
  waitForStatusHeadline,
} from '../hosts.ts';
import { expectReport } from '../report.ts';

describe('a host', () => {
  it('a host is unreachable, not down, while its packets are lost, and healthy again afterwards', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost();
    const openedMs = Date.now();
    const session = await operator.openHealthy();
    await lab('cut', 'node03', 'drop');
    const text = await session.until(pattern`${unreachableNode('node03')}`);
    const displayedMs = Date.now();
    expect(text).not.toContain(LOST_QUORUM);
    await untilAllActiveOn('node03');
    expect(await waitForStatusHeadline(operator, pattern`${unreachableNode('node03')}`)).toMatchObject({
      verdict: 'degraded',
      counts: { down: 0, blocked: 0 },
    });
    await lab('heal', 'node03');
    await session.until(HEALTHY_HEADLINE);
    await expectReport(operator, {
      openedMs,
      displayedMs,
      cause: /^node03: no answer to any check\./m,
      fixed: /Resolved: node03:/,
    });
    expect(operator.audit()).toEqual([]);
  });

  it('a host that refuses every connection is reported as possibly booting, not as unreachable', async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await lab('refuse', 'node03');
    // A refused connection does not distinguish a stopped host from a booting one.
    const status = await waitForStatusHeadline(operator, /node03 may be booting/);
    expect(status.nodes).toContainEqual(
      expect.objectContaining({
        name: 'node03',
        connection: expect.objectContaining({ failure: expect.objectContaining({ kind: 'refused' }) }),
      }),
    );
    await session.press('2', 'j', 'j');
    await session.until(/❯node03 .* ssh fails/);
    await session.until(/Connection refused[\s│]+the host is up but its sshd does not answer/);
  });

  it('a host has no ssh connection after a reinstallation until its new host key is trusted', async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await session.press('2', 'j', 'j');
    await lab('rekey', 'node03');
    await session.until(/❯node03 .* ssh fails[\s\S]*key has changed|❯node03 .* ssh fails[\s\S]*host key/i);
    await untilAllActiveOn('node03');
    expect(JSON.stringify(await operator.status())).toContain('host-key-changed');
    await lab('trust');
    await session.until(/All 9[\s\S]*❯node03 .* ssh up/);
    expect(JSON.stringify(await operator.status())).not.toContain('host-key-changed');
    expect(operator.audit()).toEqual([]);
  });

  it('an account without sudo rights can monitor a host, but cannot restart a service there', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost({ as: 'viewer' });
    const session = await operator.open();
    await session.until(HEALTHY_HEADLINE);
    const invocationBefore = await unitProperty('node02', 'fiberlb', 'InvocationID');
    await session.press('2');
    await session.until(/node02 .*no sudo/);
    await session.press('1');
    await selectInstance(session, 'fiberlb', 'node02');
    await session.press('r');
    await session.until(/sudo/);
    await session.press('ctrl-y');
    await session.until((text) => !text.includes(READY_FOR_YES));
    expect(operator.audit()).toEqual([]);
    expect(await unitProperty('node02', 'fiberlb', 'InvocationID')).toBe(invocationBefore);
  });
});
