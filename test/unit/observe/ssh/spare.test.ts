/**
 * Tests the queue for background commands, on a fake ssh connection with one free channel. Each command is its
 * index.
 */
import { expect, it } from 'vitest';
import { lowPriority } from '../../../../src/observe/ssh/low-priority.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';

it('runs background commands one at a time on a single free ssh channel, higher priority first', async () => {
  const executionLog: string[] = [];
  const runLine = async (line: string) => {
    executionLog.push(line);
    await Promise.resolve();
    executionLog.push('end');
  };
  const connection = { runLine, spareChannels: () => 1 } as unknown as SshConnection;
  await Promise.all(
    [0, 0, 1].map((priority, index) =>
      lowPriority(connection, priority).runLine(`${index}`, { timeoutMs: 1 }),
    ),
  );
  expect(executionLog).toEqual(['0', 'end', '2', 'end', '1', 'end']);
});
