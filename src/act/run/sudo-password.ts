/**
 * Keeps the operator's sudo password in memory while the console runs. It is asked for once, tried on each node before
 * the first action there, and reaches a node only through the input of `sudo -S`.
 */
import type { NodeName } from '../../model/inventory.ts';
import type { Link } from '../../observe/ssh/types.ts';

/** Undefined when the operator gave none, or there is no terminal to ask on. Never rejects. */
export type AskPassword = (prompt: string) => Promise<string | undefined>;

export type SudoPassword = ReturnType<typeof createSudoPassword>;

type Secret = { readonly ok: true; readonly input: string } | { readonly ok: false; readonly words: string };

const TRY_MS = 20_000;
/** A wrong password is tried only once, because some nodes lock the account after a few. */
const TRY = ['sudo', '-S', '--prompt=', '-v'];
const IS_WRONG = /incorrect password|no password was provided|try again|authentication/iu;

export const createSudoPassword = (ask: AskPassword) => {
  let asked: Promise<string | undefined> | undefined;
  const tried = new Set<NodeName>();
  return {
    /** To call after a failure: the password is tried again before the next action on the node. */
    doubt: (node: NodeName): void => void tried.delete(node),
    /** The input for the commands of an action on the link's node, or why nothing can be sent. Never rejects. */
    inputFor: async (link: Link, signal: AbortSignal): Promise<Secret> => {
      const { node } = link;
      // Actions on several nodes at once share one prompt.
      asked ??= ask(`sudo on ${node} asks for your password: `);
      const mine = asked;
      const forget = (): void => {
        if (asked === mine) asked = undefined;
      };
      const password = await mine;
      if (password === undefined || password === '') {
        forget();
        return { ok: false, words: 'no password for sudo was given; nothing was sent' };
      }
      const input = `${password}\n`;
      if (tried.has(node)) return { ok: true, input };
      const ran = await link.run(TRY, { timeoutMs: TRY_MS, signal, input });
      if (ran.ok && ran.exitCode === 0) {
        tried.add(node);
        return { ok: true, input };
      }
      if (!ran.ok) return { ok: false, words: `nothing was sent: ${ran.failure.detail}` };
      if (IS_WRONG.test(ran.stderr)) {
        forget();
        return { ok: false, words: `sudo on ${node} refused the password; nothing was sent` };
      }
      const said = ran.stderr.trim().split('\n').at(-1) ?? '';
      return { ok: false, words: `sudo on ${node} refused: ${said}; nothing was sent` };
    },
  };
};
