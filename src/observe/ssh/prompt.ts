/** Lets ssh prompt the operator for a password, a one-time code, a passphrase or the confirmation of a host key. */
import type { SshState } from '../../model/observation.ts';
import type { Login, NamedLogin, OperatorTerminal } from './login.ts';
import { waitAtMost } from './wait.ts';

/** The remaining nodes are skipped after this many refused logins in a row: a wrong key is usually wrong everywhere. */
const REFUSALS_IN_ROW = 3;
/** How long to wait for the nodes behind a jump host to connect, or to turn out to need a prompt themselves. */
const BEHIND_JUMP_WAIT_MS = 10_000;

/** When each login last prompted, as a serial number. */
const lastPromptNumbers = new WeakMap<Login, number>();
let promptCount = 0;
const byLastPrompt = (a: NamedLogin, b: NamedLogin): number =>
  (lastPromptNumbers.get(a.login) ?? 0) - (lastPromptNumbers.get(b.login) ?? 0);

/**
 * Prompts for one host at a time, at most once each, and for a jump host before the nodes behind it. The hosts that
 * prompted least recently go first, so that hosts which always refuse do not starve the others. `isWanted` selects the
 * logins to try.
 */
export const promptEachLogin = async (
  nodes: readonly NamedLogin[],
  jumpsOf: (login: Login) => readonly NamedLogin[],
  operator: OperatorTerminal,
  isWanted: (state: SshState) => boolean,
): Promise<void> => {
  const { onLine, signal } = operator;
  const promptedLogins = new Set<Login>();
  const pendingLogins = (): readonly NamedLogin[] =>
    nodes
      .flatMap((node) => {
        const firstUnconnected = [...jumpsOf(node.login), node].find(
          ({ login }) => login.connection() === undefined,
        );
        return firstUnconnected &&
          !promptedLogins.has(firstUnconnected.login) &&
          isWanted(firstUnconnected.login.state())
          ? [firstUnconnected]
          : [];
      })
      .toSorted(byLastPrompt);
  const waitForHostsBehind = (jumpLogin: Login): Promise<unknown> => {
    const routes = nodes.map((node) => [...jumpsOf(node.login), node].map((hop) => hop.login));
    const waitForRoute = async (route: readonly Login[]): Promise<void> => {
      if (!route.includes(jumpLogin)) return;
      for (const hop of route) await hop.ready();
    };
    return waitAtMost(Promise.all(routes.map(waitForRoute)), BEHIND_JUMP_WAIT_MS, signal);
  };

  let refusals = 0;
  for (let [next] = pendingLogins(); next !== undefined && !signal?.aborted; [next] = pendingLogins()) {
    if (refusals === REFUSALS_IN_ROW) {
      onLine(`${refusals} logins in a row were refused: skipping ${pendingLogins().length} more nodes`);
      return;
    }
    const { name, login } = next;
    promptedLogins.add(login);
    promptCount += 1;
    lastPromptNumbers.set(login, promptCount);
    onLine(`${name}: ${login.problem()?.detail}`);
    onLine(`${name}: ssh may prompt you now; you may need to touch your security key`);
    const result = await login.connect(operator);
    // Ctrl-C cancels all remaining prompts, not only this one.
    if (result.state === 'failed' && result.failure.kind === 'cancelled') return;
    refusals = result.state === 'up' ? 0 : refusals + 1;
    await waitForHostsBehind(login);
  }
};
