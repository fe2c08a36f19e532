/**
 * Opens a TCP connection from a node with a separate `ssh -W` process. This is used for `needsSocket`, and for a port
 * that failed last time: the master frees the refused channel of such a client, but never one opened by `mux.ts`.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { tryRead } from '../../lib/try-read.ts';
import { hostPort } from '../../model/checks/kinds.ts';
import type { SshFailure } from '../../model/observation.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { DETACHED, killOnExit, SSH_ENVIRONMENT, STDERR_KEPT_CHARS } from './process.ts';

export type ForwardDestination = {
  /** A host name or address, as the node sees it. */
  readonly host: string;
  readonly port: number;
  /** Requires a real socket. Over any other stream, undici loses the body of an HTTP/2 response that has trailers. */
  readonly needsSocket?: boolean;
};

export type ForwardResult =
  { readonly ok: true; readonly socket: Socket } | { readonly ok: false; readonly failure: SshFailure };

/** Connects both stdin and stdout of ssh to descriptor 3, so that the caller gets a single duplex socket. */
const SCRIPT = 'exec ssh "$@" <&3 >&3 3>&-';
/** Logged by the client when the port on the node has accepted. */
const ACCEPTED_MESSAGE = 'master session id: ';

type ForwardStart =
  | { readonly socket: Socket }
  /** The client exited. `unstarted` holds the error if it could not be spawned. */
  | { readonly stderr: string }
  | { readonly unstarted: string };

/** Resolves when the port has accepted or the attempt has failed. The signal does not close an open connection. */
export const startForward = async (
  endpoint: SshEndpoint,
  { host, port }: ForwardDestination,
  signal: AbortSignal,
): Promise<ForwardStart> => {
  const argv = sshArgv(endpoint, { kind: 'forward', to: hostPort(host, port) });
  const spawned = tryRead(() =>
    spawn('sh', ['-c', SCRIPT, 'sh', ...argv], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...SSH_ENVIRONMENT },
      ...DETACHED,
    }),
  );
  // `spawn` reports most errors as events, but throws when memory is short.
  if (!spawned.ok) return { unstarted: spawned.why };
  const child = spawned.value;
  const { promise, resolve } = Promise.withResolvers<ForwardStart>();
  child.on('error', ({ message }) => resolve({ unstarted: message }));
  // When file descriptors run out, `stdio` is undefined despite its type.
  const socket = (child.stdio as typeof child.stdio | undefined)?.[3] as Socket | undefined;
  if (socket === undefined) return promise;
  const close = (): void => void socket.destroy();
  killOnExit(child, new Promise((ended) => child.once('close', ended)));
  // The client does not end by itself while the service keeps its side of the connection open.
  socket.on('error', () => {}).on('close', () => child.kill());
  let stderr = '';
  child.stderr?.setEncoding('utf8').on('data', (chunk: string) => {
    stderr = (stderr + chunk).slice(-STDERR_KEPT_CHARS);
    if (stderr.includes(ACCEPTED_MESSAGE)) resolve({ socket });
  });
  child.on('close', () => resolve({ stderr }));
  signal.addEventListener('abort', close, { once: true });
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', close);
  }
};

/** The error texts of sshd in the C locale. Any other text is treated as `unreachable`. */
const REASONS: readonly (readonly [pattern: RegExp, kind: SshFailure['kind']])[] = [
  [/Connection refused/u, 'refused'],
  [/timed out/u, 'timeout'],
  [/not known|name resolution|No address associated/u, 'dns'],
];

/** Builds the failure of a forward. `reason` is sshd's error text, and is empty if an old client did not log it. */
export const forwardFailure = ({ host, port }: ForwardDestination, reason: string): SshFailure => {
  const detail = `connect from the node to ${hostPort(host, port)}`;
  if (reason === '') {
    return { kind: 'refused', detail: `${detail}: refused, or forbidden by its sshd`, remedy: '' };
  }
  if (reason.startsWith('administratively prohibited')) {
    return {
      kind: 'config',
      detail: 'its sshd forbids port forwarding',
      remedy:
        'set AllowTcpForwarding local there; PermitOpen or the options of your key in authorized_keys may forbid it, too',
    };
  }
  const [, kind = 'unreachable'] = REASONS.find(([pattern]) => pattern.test(reason)) ?? [];
  if (kind === 'dns') {
    return { kind, detail: `the node does not know the name ${host}`, remedy: 'correct "host" of the check' };
  }
  return { kind, detail: `${detail}: ${reason.replace(/^connect failed: /u, '')}`, remedy: '' };
};
