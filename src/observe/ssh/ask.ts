/** Lets ssh prompt the operator for a password, a one-time code, a passphrase or the confirmation of a host key. */
import type { LinkState } from '../../model/observation.ts';
import type { Jump } from './jumps.ts';
import type { Login, Person } from './login.ts';
import { waitAtMost } from './wait.ts';

/** The remaining nodes are skipped after this many refused logins in a row: a wrong key is usually wrong everywhere. */
const REFUSALS_IN_ROW = 3;
/** How long to wait for the nodes behind a jump host to connect, or to turn out to need a prompt themselves. */
const BEHIND_MS = 10_000;

/** When each login last prompted, as a serial number. */
const turns = new WeakMap<Login, number>();
let lastTurn = 0;
const byTurn = (a: Asked, b: Asked): number => (turns.get(a.login) ?? 0) - (turns.get(b.login) ?? 0);

export type Asked = { readonly name: string; readonly login: Login };

/**
 * Prompts for one host at a time, at most once each, and for a jump host before the nodes behind it. The hosts that
 * prompted least recently go first, so that hosts which always refuse do not starve the others. `isWanted` selects the
 * logins to try.
 */
export const askAll = async (
  nodes: readonly Asked[],
  jumpsOf: (login: Login) => readonly Jump[],
  person: Person,
  isWanted: (state: LinkState) => boolean,
): Promise<void> => {
  const { onLine, signal } = person;
  const asked = new Set<Login>();
  const pending = (): readonly Asked[] =>
    nodes
      .flatMap((node) => {
        const first = [...jumpsOf(node.login), node].find(({ login }) => login.connection() === undefined);
        return first && !asked.has(first.login) && isWanted(first.login.state()) ? [first] : [];
      })
      .toSorted(byTurn);
  let refusals = 0;
  for (let [next] = pending(); next !== undefined && !signal?.aborted; [next] = pending()) {
    if (refusals === REFUSALS_IN_ROW) {
      onLine(`${refusals} logins in a row were refused: skipping ${pending().length} more nodes`);
      return;
    }
    const { name, login } = next;
    asked.add(login);
    lastTurn += 1;
    turns.set(login, lastTurn);
    onLine(`${name}: ${login.problem()?.detail}`);
    onLine(`${name}: ssh may prompt you now; you may need to touch your security key`);
    const result = await login.connect(person);
    // Ctrl-C cancels all remaining prompts, not only this one.
    if (result.state === 'failed' && result.failure.kind === 'cancelled') return;
    refusals = result.state === 'up' ? 0 : refusals + 1;
    const routes = nodes.map((node) => [...jumpsOf(node.login), node].map((hop) => hop.login));
    const follow = async (route: readonly Login[]): Promise<void> => {
      if (route.includes(login)) for (const hop of route) await hop.ready();
    };
    await waitAtMost(Promise.all(routes.map(follow)), BEHIND_MS, signal);
  }
};
