/** The state of the ssh connection to a node, and why it may fail. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const sshFailureKindSchema = z.enum([
  'host-key-changed',
  'host-key-unknown',
  'auth',
  /** The login needs a code or a password. */
  'interactive-auth',
  /** The ssh agent has refused to sign with a key that the node accepts. */
  'agent',
  /** The console cannot work with this ssh server. */
  'unsupported',
  /** The login waits for a step in the browser, which its banner names. */
  'approval',
  /** The node answers every command with a message for people, instead of running it. */
  'no-commands',
  /** sshd or the shell gets no new process, because of a limit or a lack of memory. */
  'no-fork',
  /** The account, its password or its certificate is no longer valid. */
  'expired',
  'refused',
  'timeout',
  'unreachable',
  'dns',
  'config',
  'busy',
  'closed',
  'no-client',
  /** ssh works, but systemd does not answer over it. */
  'no-systemd',
  'cancelled',
]);
/** Every way in which a command on a node can fail because of ssh. The set is closed. */
export type SshFailureKind = Shape<typeof sshFailureKindSchema>;

const sshFailureSchema = z.object({
  kind: sshFailureKindSchema,
  /** ssh's last line of error output, sanitised. */
  detail: z.string(),
  remedy: z.string(),
  /** A few words for the headline, where the kind alone does not say what is wrong. */
  summary: z.string().optional(),
  /** The jump host (ProxyJump, ProxyCommand) cannot be reached, and not the node itself. */
  atJump: z.literal(true).optional(),
  /** ssh gets no answer, but the node refuses a connection to another port. */
  isHostUp: z.literal(true).optional(),
  /** The ProxyCommand timed out before the node answered. It may have opened a browser, and waited for a sign-on. */
  mayAwaitSignOn: z.literal(true).optional(),
  /** The node refuses logins, because it shuts down within minutes. */
  isGoingDown: z.literal(true).optional(),
});
export type SshFailure = Shape<typeof sshFailureSchema>;

const timeKeys = {
  sinceMs: z.number(),
  /** When the last connection ended; absent if there was none yet. */
  disconnectedAtMs: z.number().optional(),
};

export const sshStateSchema = z.discriminatedUnion('state', [
  z.object({ state: z.literal('none') }),
  z.object({
    state: z.literal('connecting'),
    ...timeKeys,
    /** Why the attempt before this one failed; absent at the first attempt and after a connection. */
    after: sshFailureSchema.optional(),
  }),
  z.object({ state: z.literal('up'), ...timeKeys }),
  z.object({ state: z.literal('failed'), ...timeKeys, failure: sshFailureSchema }),
]);
export type SshState = Shape<typeof sshStateSchema>;
