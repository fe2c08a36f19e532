/** Lets ssh ask the operator for what logins lack: a password, a code, a passphrase or the confirmation of a host key. */
import { needsPerson } from '../../model/lookup.ts';
import type { Jump } from './jumps.ts';
import type { Login, Person } from './login.ts';
import { waitAtMost } from './wait.ts';

/**
 * After this many refusals in a row the other nodes are not asked about: a wrong key is usually wrong on every node.
 */
const REFUSALS_IN_ROW = 3;
/** How long the nodes behind a jump host get to tell whether they have prompts of their own. */
const BEHIND_MS = 10_000;

/** When each login was last asked about, as a serial number. */
const turns = new WeakMap<Login, number>();
let lastTurn = 0;
const byTurn = (a: Asked, b: Asked): number => (turns.get(a.login) ?? 0) - (turns.get(b.login) ?? 0);

export type Asked = { readonly name: string; readonly login: Login };

/**
 * Asks one host at a time and each once at most, a jump host before the nodes behind it. The least recently asked go
 * first, so that a few which always refuse do not keep the others from their turn. `before` gives the jump hosts of a
 * login.
 */
export const askAll = async (
  nodes: readonly Asked[],
  before: (login: Login) => readonly Jump[],
  person: Person,
): Promise<void> => {
  const { onLine, signal } = person;
  const asked = new Set<Login>();
  const open = (): readonly Asked[] =>
    nodes
      .flatMap((node) => {
        const first = [...before(node.login), node].find(({ login }) => login.connection() === undefined);
        return first && !asked.has(first.login) && needsPerson(first.login.state()) ? [first] : [];
      })
      .toSorted(byTurn);
  let refusals = 0;
  for (let [next] = open(); next !== undefined && !signal?.aborted; [next] = open()) {
    if (refusals === REFUSALS_IN_ROW) {
      onLine(`${refusals} logins in a row were refused: skipping ${open().length} more nodes`);
      return;
    }
    const { name, login } = next;
    asked.add(login);
    lastTurn += 1;
    turns.set(login, lastTurn);
    onLine(`${name}: ${login.problem()?.detail}`);
    onLine(`${name}: ssh may prompt you now; you may need to touch your security key`);
    const now = await login.connect(person);
    // Ctrl-C cancels all remaining prompts, not only this one.
    if (now.state === 'failed' && now.failure.kind === 'cancelled') return;
    refusals = now.state === 'up' ? 0 : refusals + 1;
    const behind = nodes.map((node) => [...before(node.login), node].map((one) => one.login));
    const follow = async (route: readonly Login[]): Promise<void> => {
      if (route.includes(login)) for (const one of route) await one.ready();
    };
    await waitAtMost(Promise.all(behind.map(follow)), BEHIND_MS, signal);
  }
};
