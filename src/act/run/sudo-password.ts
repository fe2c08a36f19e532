/**
 * Keeps the operator's sudo password in memory while the console runs. The password is asked for once, is verified on
 * each node before the first action there, and reaches a node only through the standard input of `sudo -S`.
 */
import type { NodeName } from '../../model/inventory.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';

/** Prompts for the password. Resolves with undefined without a response or a terminal. Never rejects. */
export type PromptForPassword = (prompt: string) => Promise<string | undefined>;

export type SudoPassword = ReturnType<typeof createSudoPassword>;

type SudoInput =
  { readonly ok: true; readonly input: string } | { readonly ok: false; readonly message: string };

const VERIFY_TIMEOUT_MS = 20_000;
/**
 * Checks the password from stdin without running a command. A wrong password is tried only once, because some nodes
 * lock the account after a few.
 */
const VERIFY_COMMAND = ['sudo', '-S', '--prompt=', '-v'];
const WRONG_PASSWORD = /incorrect password|no password was provided|try again|authentication/iu;

export const createSudoPassword = (promptForPassword: PromptForPassword) => {
  let sharedPrompt: Promise<string | undefined> | undefined;
  /** The password that each node has accepted. */
  const verifiedPasswords = new Map<NodeName, string>();
  return {
    /** Makes the next action on the node verify the password again. The runner calls this after a failure. */
    requireVerification: (node: NodeName): void => void verifiedPasswords.delete(node),
    /**
     * Resolves with the standard input for sudo on the connection's node, or with why nothing can be sent. Never
     * rejects.
     */
    inputFor: async (connection: SshConnection, signal: AbortSignal): Promise<SudoInput> => {
      const { node } = connection;
      // Actions on several nodes at once share one prompt.
      sharedPrompt ??= promptForPassword(`sudo on ${node} asks for your password: `);
      const awaitedPrompt = sharedPrompt;
      /** Makes the next action prompt again, unless another action has already opened a new prompt. */
      const forget = (): void => {
        if (sharedPrompt === awaitedPrompt) sharedPrompt = undefined;
      };
      const password = await awaitedPrompt;
      if (password === undefined || password === '') {
        forget();
        return { ok: false, message: 'no password for sudo was given; nothing was sent' };
      }
      const input = `${password}\n`;
      if (verifiedPasswords.get(node) === password) return { ok: true, input };
      const result = await connection.run(VERIFY_COMMAND, { timeoutMs: VERIFY_TIMEOUT_MS, signal, input });
      if (result.ok && result.exitCode === 0) {
        verifiedPasswords.set(node, password);
        return { ok: true, input };
      }
      if (!result.ok) return { ok: false, message: `nothing was sent: ${result.failure.detail}` };
      if (WRONG_PASSWORD.test(result.stderr)) {
        forget();
        return { ok: false, message: `sudo on ${node} refused the password; nothing was sent` };
      }
      const lastLine = result.stderr.trim().split('\n').at(-1) ?? '';
      return { ok: false, message: `sudo on ${node} refused: ${lastLine}; nothing was sent` };
    },
  };
};
