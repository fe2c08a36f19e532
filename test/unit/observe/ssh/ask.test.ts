/** Tests in which order the operator is asked about refused logins. */
import { expect, it } from 'vitest';
import { needsOperator } from '../../../../src/model/lookup.ts';
import type { SshState } from '../../../../src/model/observation.ts';
import type { Login } from '../../../../src/observe/ssh/login.ts';
import { promptEachLogin } from '../../../../src/observe/ssh/prompt.ts';

it('nodes that always refuse do not keep the others from their turn', async () => {
  const failure = { kind: 'auth', detail: 'Permission denied (publickey).', remedy: '' } as const;
  const refused: SshState = { state: 'failed', sinceMs: 0, failure };
  let asked = '';
  const nodes = [...'abcde'].map((name) => {
    const login: Login = {
      state: () => refused,
      connection: () => undefined,
      problem: () => failure,
      hasGivenUp: () => true,
      connect: async () => {
        asked += name;
        return refused;
      },
      ready: async () => failure,
      readyWithin: async () => ({ kind: 'value', value: failure }),
      isSlow: () => false,
      renew: () => {},
      closeReplaced: async () => {},
      interrupt: () => {},
      noteResponse: () => {},
      noteUse: () => {},
      close: async () => {},
    };
    return { name, login };
  });
  for (let round = 0; round < 3; round += 1)
    await promptEachLogin(nodes, () => [], { onLine: () => {} }, needsOperator);
  expect(asked).toBe('abcdeabcd');
});
