/** Tests the collector that reads the commands logged by sudo from the journal of a fake node. */
import { describe, expect, it } from 'vitest';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { sudoLogCollector } from '../../../../src/observe/sudo/sudo-log.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const entry = JSON.stringify({
  __REALTIME_TIMESTAMP: '1700000000000000',
  SYSLOG_IDENTIFIER: 'sudo',
  _UID: '0',
  MESSAGE: 'alice : PWD=/ ; USER=root ; COMMAND=/usr/bin/systemctl restart chainfire',
});
const runResult = (more: Partial<Extract<RunResult, { ok: true }>>): RunResult => ({
  ...{ ok: true, exitCode: 0, stdout: `${entry}\n`, stderr: '', truncated: false, durationMs: 1 },
  ...more,
});

/** A node that records its commands. `operatorActions` runs the collector, with or without permission to use sudo. */
const fakeNode = (respond: (command: string) => RunResult, state = 'up') => {
  const commands: string[] = [];
  const connection = {
    node: 'node01',
    state: () => ({ state }),
    run: async (argv: readonly string[]) => {
      commands.push(argv.join(' '));
      return respond(argv.join(' '));
    },
  } as unknown as SshConnection;
  const operatorActions = async (sudo: boolean) => {
    const result = await collectorOn(sudoLogCollector, connection)({ sudo });
    return result?.kind === 'view' ? result.data.sudoActions : undefined;
  };
  return { commands, operatorActions };
};
const permissionDenied = runResult({
  stdout: '',
  stderr: 'Hint: You are currently not seeing messages from other users and the system.',
});

describe('the search for sudo actions in a journal', () => {
  it('sudo actions are read from a readable journal with one query and one permission check', async () => {
    const readableNode = fakeNode(() => runResult({}));
    expect(await readableNode.operatorActions(true)).toMatchObject([
      { node: 'node01', user: 'alice', verb: 'restart' },
    ]);
    expect(readableNode.commands.slice(1)).toEqual(['journalctl --no-pager --lines=0']);
  });

  it('an unreadable journal is queried again through sudo, unless the use of sudo is turned off', async () => {
    const sudoOnlyNode = fakeNode((command) =>
      command.startsWith('sudo -n ') ? runResult({}) : permissionDenied,
    );
    expect(await sudoOnlyNode.operatorActions(true)).toHaveLength(1);
    expect(sudoOnlyNode.commands).toHaveLength(2);
    expect(await sudoOnlyNode.operatorActions(false)).toEqual([]);
    expect(sudoOnlyNode.commands).toHaveLength(3);
  });

  it('no sudo actions are returned for a node whose journal cannot be read or reached', async () => {
    const unreadableNode = fakeNode((command) =>
      command.startsWith('sudo')
        ? runResult({ exitCode: 1, stderr: 'sudo: a password is required' })
        : permissionDenied,
    );
    expect(await unreadableNode.operatorActions(true)).toEqual([]);
    const failure = { kind: 'timeout', detail: '', remedy: '' } as const;
    const timedOutNode = fakeNode(
      () => ({ ok: false, failure, sent: true, durationMs: 1 }) as unknown as RunResult,
    );
    expect(await timedOutNode.operatorActions(true)).toEqual([]);
    const disconnectedNode = fakeNode(() => runResult({}), 'failed');
    expect(await disconnectedNode.operatorActions(true)).toEqual([]);
    expect(disconnectedNode.commands).toEqual([]);
  });
});
