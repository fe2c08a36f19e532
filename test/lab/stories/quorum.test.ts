/** Tests that restarts keep the quorum: those of a rollout, and those of two operators who do not know of each other. */
import { describe, expect, it } from 'vitest';
import { restartTitle } from '../../helpers/screen-text.ts';
import {
  holdStart,
  type Node,
  nodes,
  onHost,
  operatorHost,
  pressAndConfirm,
  unitProperty,
} from '../hosts.ts';

/** When Chainfire last stopped and was ready again, as systemd has noted it. All hosts have the same clock. */
const downtimeOn = async (node: Node) => ({
  node,
  fromUs: Number(await unitProperty(node, 'chainfire', 'ActiveExitTimestampMonotonic')),
  toUs: Number(await unitProperty(node, 'chainfire', 'ActiveEnterTimestampMonotonic')),
});

describe('the quorum', { tags: 'gate' }, () => {
  it('a rolling restart of chainfire stops one member at a time, with the leader last', async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    await session.press('g');
    await session.until(/❯.*chainfire .*● ok, leader node01/);
    await pressAndConfirm(session, 'r', restartTitle('chainfire', '3 nodes'));
    for (const done of [1, 2, 3])
      await expect
        .poll(() => operator.audit().filter(({ outcome }) => outcome === 'succeeded').length)
        .toBeGreaterThanOrEqual(done);
    await session.until(/node0\d,\s+node0\d\s+and\s+node0\d\s+are\s+healthy/);

    const downtimes = (await Promise.all(nodes.map(downtimeOn))).toSorted((a, b) => a.fromUs - b.fromUs);
    const times = [0, ...downtimes.flatMap(({ fromUs, toUs }) => [fromUs, toUs])];
    // Each member has stopped, and only after the one before it was ready.
    expect(times).toEqual([...new Set(times)].toSorted((a, b) => a - b));
    expect(downtimes.at(-1)?.node).toBe('node01');
  });

  it('a restart of a quorum member with --yes is refused while another operator is restarting another member', async () => {
    // Each operator has a separate audit file, as on two hosts: only the notes on the nodes reveal the other's action.
    const restart = (node: Node, ...confirmFlags: string[]) =>
      operatorHost().run('restart', `chainfire@${node}`, ...confirmFlags);
    const release = await holdStart('node03', 'chainfire');
    const first = restart('node03', '--confirm', 'chainfire');
    await expect.poll(() => unitProperty('node03', 'chainfire', 'SubState')).toBe('start-pre');
    const second = await restart('node02', '--yes');
    expect(second.stdout).toMatch(/ has been restarting chainfire@node03 for /);
    expect(second.exitCode).not.toBe(0);
    expect((await downtimeOn('node02')).fromUs).toBe(0);
    await release();
    expect(await first).toMatchObject({ exitCode: 0 });
    for (const node of nodes) await expect.poll(() => onHost(node, 'ls', '/dev/shm')).toBe('');
  });
});
