/**
 * Opens a TCP connection from a node by an ssh client of its own. That is for `needsSocket`, and for a port that has failed
 * last time: the master frees the channel of such a client after a refusal, but never one of `mux.ts`.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { tryRead } from '../../lib/try-read.ts';
import { hostPort } from '../../model/checks/kinds.ts';
import type { SshFailure } from '../../model/observation.ts';
import { type SshEndpoint, sshArgv } from './argv.ts';
import { DETACHED, endWithUs, SSH_ENVIRONMENT, STDERR_KEPT_CHARS } from './run.ts';

export type Destination = {
  /** A host name or address, as the node sees it. */
  readonly host: string;
  readonly port: number;
  /** A socket of the kernel. Over any other stream, undici loses the body of an HTTP/2 answer that has trailers. */
  readonly needsSocket?: boolean;
};

export type Forwarded =
  | { readonly ok: true; readonly socket: Socket }
  | { readonly ok: false; readonly failure: SshFailure };

/** Makes one socket the input and output of ssh, which has only pipes otherwise. */
const SCRIPT = 'exec ssh "$@" <&3 >&3 3>&-';
/** Logged by the client when the port on the node has accepted. */
const ACCEPTED = 'master session id: ';

type Started =
  | { readonly socket: Socket }
  /** The client has ended, or did not start. */
  | { readonly stderr: string }
  | { readonly unstarted: string };

/** Resolves when the port has accepted, or never will. The signal ends an attempt, not an open connection. */
export const startForward = async (
  endpoint: SshEndpoint,
  { host, port }: Destination,
  signal: AbortSignal,
): Promise<Started> => {
  const argv = sshArgv(endpoint, { kind: 'forward', to: hostPort(host, port) });
  const spawned = tryRead(() =>
    spawn('sh', ['-c', SCRIPT, 'sh', ...argv], {
      stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...SSH_ENVIRONMENT },
      ...DETACHED,
    }),
  );
  // Most errors are events, but not the lack of memory.
  if (!spawned.ok) return { unstarted: spawned.why };
  const child = spawned.value;
  const { promise, resolve } = Promise.withResolvers<Started>();
  child.on('error', ({ message }) => resolve({ unstarted: message }));
  // Without file descriptors there are no pipes, whatever the type says.
  const socket = (child.stdio as typeof child.stdio | undefined)?.[3] as Socket | undefined;
  if (socket === undefined) return promise;
  const close = (): void => void socket.destroy();
  endWithUs(child, new Promise((ended) => child.once('close', ended)));
  // The client does not end by itself while the service keeps its side of the connection open.
  socket.on('error', () => {}).on('close', () => child.kill());
  let stderr = '';
  child.stderr?.setEncoding('utf8').on('data', (chunk: string) => {
    stderr = (stderr + chunk).slice(-STDERR_KEPT_CHARS);
    if (stderr.includes(ACCEPTED)) resolve({ socket });
  });
  child.on('close', () => resolve({ stderr }));
  signal.addEventListener('abort', close, { once: true });
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', close);
  }
};

/** sshd's own words, in the C locale of its host; other words mean that the node found no way to the port. */
const REASONS: readonly (readonly [says: RegExp, kind: SshFailure['kind']])[] = [
  [/Connection refused/u, 'refused'],
  [/timed out/u, 'timeout'],
  [/not known|name resolution|No address associated/u, 'dns'],
];

/** Why a connection was not opened. `reason` is what sshd answered; an old client does not log it. */
export const forwardFailure = ({ host, port }: Destination, reason: string): SshFailure => {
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
  const [, kind = 'unreachable'] = REASONS.find(([says]) => says.test(reason)) ?? [];
  if (kind === 'dns') {
    return { kind, detail: `the node does not know the name ${host}`, remedy: 'correct "host" of the check' };
  }
  return { kind, detail: `${detail}: ${reason.replace(/^connect failed: /u, '')}`, remedy: '' };
};
