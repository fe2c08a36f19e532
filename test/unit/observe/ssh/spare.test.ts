import { expect, it } from 'vitest';
import { lowPriority } from '../../../../src/observe/ssh/low-priority.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';

it('lets all questions to a node share its spare channels, the urgent one first', async () => {
  const seen: string[] = [];
  const runLine = async (line: string) => {
    seen.push(line);
    await Promise.resolve();
    seen.push('end');
  };
  const connection = { runLine, spareChannels: () => 1 } as unknown as SshConnection;
  await Promise.all(
    [0, 0, 1].map((priority, at) => lowPriority(connection, priority).runLine(`${at}`, { timeoutMs: 1 })),
  );
  expect(seen).toEqual(['0', 'end', '2', 'end', '1', 'end']);
});
