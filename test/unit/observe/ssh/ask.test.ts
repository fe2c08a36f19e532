/** Tests in which order the operator is asked about refused logins. */
import { expect, it } from 'vitest';
import { needsPerson } from '../../../../src/model/lookup.ts';
import type { LinkState } from '../../../../src/model/observation.ts';
import { askAll } from '../../../../src/observe/ssh/ask.ts';
import type { Login } from '../../../../src/observe/ssh/login.ts';

it('nodes that always refuse do not keep the others from their turn', async () => {
  const failure = { kind: 'auth', detail: 'Permission denied (publickey).', remedy: '' } as const;
  const refused: LinkState = { state: 'failed', sinceMs: 0, failure };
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
  for (let round = 0; round < 3; round += 1) await askAll(nodes, () => [], { onLine: () => {} }, needsPerson);
  expect(asked).toBe('abcdeabcd');
});
