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
const ended = (more: Partial<Extract<RunResult, { ok: true }>>): RunResult => ({
  ...{ ok: true, exitCode: 0, stdout: `${entry}\n`, stderr: '', truncated: false, durationMs: 1 },
  ...more,
});

const node = (answer: (words: string) => RunResult, state = 'up') => {
  const asked: string[] = [];
  const connection = {
    node: 'node01',
    state: () => ({ state }),
    run: async (words: readonly string[]) => {
      asked.push(words.join(' '));
      return answer(words.join(' '));
    },
  } as unknown as SshConnection;
  const operatorActions = async (sudo: boolean) => {
    const result = await collectorOn(sudoLogCollector, connection)({ sudo });
    return result?.kind === 'view' ? result.data.sudoActions : undefined;
  };
  return { asked, operatorActions };
};
const closed = ended({
  stdout: '',
  stderr: 'Hint: You are currently not seeing messages from other users and the system.',
});

describe('the search for sudo actions in a journal', () => {
  it('is one query beside that for its rights, and returns the logged actions', async () => {
    const open = node(() => ended({}));
    expect(await open.operatorActions(true)).toMatchObject([
      { node: 'node01', user: 'alice', verb: 'restart' },
    ]);
    expect(open.asked.slice(1)).toEqual(['journalctl --no-pager --lines=0']);
  });

  it('uses sudo only if the journal is not readable without it and sudo is allowed', async () => {
    const shut = node((words) => (words.startsWith('sudo -n ') ? ended({}) : closed));
    expect(await shut.operatorActions(true)).toHaveLength(1);
    expect(shut.asked).toHaveLength(2);
    expect(await shut.operatorActions(false)).toEqual([]);
    expect(shut.asked).toHaveLength(3);
  });

  it('returns nothing if the journal is not readable, the command fails or the connection is down', async () => {
    const never = node((words) =>
      words.startsWith('sudo') ? ended({ exitCode: 1, stderr: 'sudo: a password is required' }) : closed,
    );
    expect(await never.operatorActions(true)).toEqual([]);
    const failure = { kind: 'timeout', detail: '', remedy: '' } as const;
    const lost = node(() => ({ ok: false, failure, sent: true, durationMs: 1 }) as unknown as RunResult);
    expect(await lost.operatorActions(true)).toEqual([]);
    const down = node(() => ended({}), 'failed');
    expect(await down.operatorActions(true)).toEqual([]);
    expect(down.asked).toEqual([]);
  });
});
