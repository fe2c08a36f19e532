/**
 * Tests the order of interactive login prompts. Five fake nodes always refuse the login, and each round ends after
 * three refusals, so the next round must continue with the remaining nodes.
 */
import { expect, it } from 'vitest';
import { needsOperator } from '../../../../src/model/lookup.ts';
import type { SshState } from '../../../../src/model/observation.ts';
import type { Login } from '../../../../src/observe/ssh/login.ts';
import { promptEachLogin } from '../../../../src/observe/ssh/prompt.ts';

it('each round of login prompts continues with the next node, so that all five nodes get a prompt even if every login is refused', async () => {
  const failure = { kind: 'auth', detail: 'Permission denied (publickey).', remedy: '' } as const;
  const refused: SshState = { state: 'failed', sinceMs: 0, failure };
  let promptOrder = '';
  const nodes = [...'abcde'].map((name) => {
    const login: Login = {
      state: () => refused,
      connection: () => undefined,
      problem: () => failure,
      hasGivenUp: () => true,
      connect: async () => {
        promptOrder += name;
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
  expect(promptOrder).toBe('abcdeabcd');
});
