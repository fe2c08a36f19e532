/** Tests actions that lose their connection or their console, and that a console that has quit leaves no process on the hosts. */
import { describe, expect, it } from 'vitest';
import { confirmDialog } from '../../e2e/confirm.ts';
import type { ProcessSession } from '../../e2e/driver.ts';
import { childOf, isAlive } from '../../e2e/processes.ts';
import { openRestartDialog, selectInstance } from '../../e2e/select.ts';
import { pattern, RECOVERED_IN } from '../../helpers/screen-text.ts';
import {
  HEALTHY_HEADLINE,
  holdStart,
  lab,
  nodes,
  onHost,
  operatorHost,
  unitProperty,
  untilConnected,
  waitForStatusHeadline,
} from '../hosts.ts';

/** Matches only on the page of actions, because other pages have the same text in a line at the bottom. */
const onActionsPage = (expected: RegExp): RegExp => new RegExp(`TIME .*WHY[\\s\\S]*(?:${expected.source})`);

/** Sends a restart that runs on the host until the returned function is called. */
const restartThatHangs = async (session: ProcessSession): Promise<() => Promise<unknown>> => {
  const release = await holdStart('node02', 'novanet');
  await openRestartDialog(session, 'novanet', 'node02');
  await confirmDialog(session);
  await expect.poll(() => unitProperty('node02', 'novanet', 'ActiveState')).toBe('activating');
  return release;
};

describe('an action', () => {
  it('a restart that loses its ssh connection reads its outcome from the host after ssh reconnects', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    const release = await restartThatHangs(session);
    await session.press('4');
    await session.until(onActionsPage(/restart novanet@node02/));
    await lab('cut', 'node02', 'drop');
    await session.until(onActionsPage(/connection lost/));
    await release();
    await lab('heal', 'node02');
    const text = await session.until(onActionsPage(pattern`${RECOVERED_IN}|no sign that`));
    expect(text).toContain('although the ssh connection was lost');
    await session.until(HEALTHY_HEADLINE);
    const invocationId = await unitProperty('node02', 'novanet', 'InvocationID');
    await expect.poll(() => operator.audit().length).toBe(2);
    expect(operator.audit()).toMatchObject([
      { phase: 'intent', verb: 'restart', target: 'novanet@node02' },
      { phase: 'outcome', outcome: 'succeeded', runs: { 'novanet.service': invocationId } },
    ]);
  });

  it('a restart continues on the host after the console is killed, and the next console lists the outcome as unknown', async () => {
    const operator = operatorHost();
    const killedConsole = await operator.openUnderShell();
    await killedConsole.until(HEALTHY_HEADLINE);
    await untilConnected(killedConsole);
    const invocationBefore = await unitProperty('node02', 'novanet', 'InvocationID');
    const release = await restartThatHangs(killedConsole);
    const pid = await childOf(killedConsole.pid);
    process.kill(pid, 'SIGKILL');
    await expect.poll(() => isAlive(pid)).toBe(false);
    expect(operator.audit()).toMatchObject([
      { phase: 'intent', target: 'novanet@node02', previousRuns: { 'novanet.service': invocationBefore } },
    ]);

    const session = await operator.open();
    await session.until(/4 details/);
    await session.press('4');
    await session.until(onActionsPage(/restart novanet@node02[\s\S]*outcome not known/));
    await release();
    await expect.poll(() => unitProperty('node02', 'novanet', 'InvocationID')).not.toBe(invocationBefore);
    await session.until(HEALTHY_HEADLINE);
    expect(operator.audit()).toHaveLength(1);
  });
});

describe('a console', () => {
  it('a console leaves no process on the hosts, neither log readers nor ssh sessions', {
    tags: 'gate',
  }, async () => {
    const operator = operatorHost();
    const session = await operator.openHealthy();
    const countLogReaders = async (): Promise<number> =>
      (await onHost('node02', 'pgrep', '-u', 'ops', '-x', 'journalctl')).split('\n').filter(Boolean).length;
    const operatorProcesses = () =>
      Promise.all(nodes.map((node) => onHost(node, 'pgrep', '-u', 'ops', '-a')));
    await expect.poll(countLogReaders).toBe(1);
    await selectInstance(session, 'fiberlb', 'node02');
    await session.press('L');
    await session.until(/fiberlb: listening/);
    await expect.poll(countLogReaders).toBe(2);
    await session.press('esc');
    await expect.poll(countLogReaders).toBe(1);
    await session.press('q');
    expect((await session.exited).code).toBe(0);
    await expect.poll(operatorProcesses).toEqual(nodes.map(() => ''));
    expect(await waitForStatusHeadline(operator, HEALTHY_HEADLINE)).toMatchObject({ verdict: 'ok' });
    await expect.poll(operatorProcesses).toEqual(nodes.map(() => ''));
    expect(operator.audit()).toEqual([]);
  });
});
