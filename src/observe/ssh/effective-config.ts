/** Queries the local ssh client without connecting: its effective configuration (`ssh -G`) and its capabilities. */

import { homedir } from 'node:os';
import { matchesGlob } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { destinationArgv, SETTINGS_OF_8_7, type SshDestination } from './argv.ts';
import { classifyConnection, noClientFailure } from './classify-failure.ts';
import { CANCELLED } from './master-connection.ts';
import { runProcess } from './process.ts';
import { waitAtMost } from './wait.ts';

const LIMITS = { timeoutMs: 5000, maxBytes: 64 * 1024 };

export type EffectiveSsh = {
  readonly hostName: string;
  readonly user: string;
  readonly port: number;
  /** Absent if ConnectTimeout is not set, or 0. */
  readonly connectTimeoutMs?: number;
  /** As in ssh_config: `user@host:port,host`. */
  readonly jump?: string;
  /** A ProxyCommand routes the connection through another host. */
  readonly proxied: boolean;
  /** As in ssh_config. It is not sanitised, and must not be displayed. */
  readonly proxyCommand?: string;
  /** The name under which the host key is stored, when it differs from the host name. */
  readonly hostKeyAlias?: string;
  /** The socket of the agent; absent if ssh uses that of the environment. */
  readonly identityAgent?: string;
  /** Where ssh looks for certificates; not all of them exist. */
  readonly certificateFiles: readonly string[];
  /** The known_hosts files: the user's, then the system's. */
  readonly knownHosts: readonly string[];
  /** The variables of `SendEnv` and `SetEnv`. */
  readonly environment: Readonly<Record<string, string>>;
};

export type EffectiveSshResult =
  | { readonly ok: true; readonly ssh: EffectiveSsh }
  | { readonly ok: false; readonly reason: string; readonly failure: SshFailure };

/** The ProxyCommand of SSSD only looks up host keys in a directory server, and then connects directly. */
const DIRECT_PROXY = /(?:^|\/)sss_ssh_knownhostsproxy\b/u;

export const effectiveArgv = (destination: SshDestination): string[] => [
  ...destinationArgv(destination),
  '-G',
  '--',
  destination.target,
];

/** ssh looks for the certificate of `id_ed25519` in `id_ed25519-cert.pub`. */
const certificateFilesOf = (stdout: string): readonly string[] =>
  [...stdout.matchAll(/^(identity|certificate)file (.+)$/gmu)]
    .map(([, kind, file = '']) => (kind === 'identity' ? `${file}-cert.pub` : file))
    .map((file) => file.replace(/^~(?=\/)/u, homedir()));

const environmentOf = (stdout: string): EffectiveSsh['environment'] => {
  const patterns = [...stdout.matchAll(/^sendenv (.+)$/gmu)].map(([, pattern = '']) => pattern);
  const sendEnv = Object.entries(process.env).filter(([name]) =>
    patterns.some((pattern) => matchesGlob(name, pattern)),
  );
  const setEnv = [...stdout.matchAll(/^setenv ([^=\n]+)=(.*)$/gmu)].map(([, name, value]) => [name, value]);
  return Object.fromEntries([...sendEnv, ...setEnv]);
};

/** Parses the output of `ssh -G`; undefined when it is not valid. */
export const parseEffective = (stdout: string): EffectiveSsh | undefined => {
  const settings = new Map(
    stdout.split('\n').flatMap((line) => {
      const [, key = '', value = ''] = /^([a-z]+) (.+)$/u.exec(line) ?? [];
      return key === '' ? [] : [[key, value] as const];
    }),
  );
  const value = (key: string): string | undefined => {
    const text = settings.get(key);
    return text === undefined || text === 'none' ? undefined : sanitiseLine(text, 400);
  };
  const hostName = value('hostname');
  const proxy = /^proxycommand (?!none$)(.+)$/mu.exec(stdout)?.[1];
  const port = Number(value('port'));
  if (hostName === undefined || !Number.isInteger(port)) return undefined;
  const [jump, hostKeyAlias, agent] = ['proxyjump', 'hostkeyalias', 'identityagent'].map(value);
  return {
    hostName,
    user: value('user') ?? '',
    port,
    connectTimeoutMs: 1000 * Math.min(Number(value('connecttimeout')), 3600) || undefined,
    proxied: proxy !== undefined && !DIRECT_PROXY.test(proxy),
    proxyCommand: proxy,
    jump,
    hostKeyAlias,
    identityAgent: agent === 'SSH_AUTH_SOCK' ? undefined : agent?.replace(/^~(?=\/)/u, homedir()),
    certificateFiles: certificateFilesOf(stdout),
    environment: environmentOf(stdout),
    knownHosts: ['userknownhostsfile', 'globalknownhostsfile'].flatMap(
      (key) => value(key)?.split(' ').filter(Boolean) ?? [],
    ),
  };
};

/** Whether ssh reaches the destination through a jump host or a ProxyCommand; false if `ssh -G` fails. */
export const isIndirect = async (
  destination: SshDestination,
  clock: Clock,
  signal: AbortSignal,
): Promise<boolean> => {
  const effective = await effectiveSsh(destination, clock, signal);
  return effective.ok && (effective.ssh.jump !== undefined || effective.ssh.proxied);
};

/** The most queries that one shell runs. Fewer than `min` are not worth the shell. */
const BATCH = { min: 10, max: 25 };
const END_OF_OUTPUT = 'plasmatop:end';

/** The batch that further queries can still join. */
let openBatch:
  | { readonly destinations: SshDestination[]; readonly outputs: Promise<readonly string[]> }
  | undefined;

/**
 * Resolves with the output of each query that has ended in time. A query that fails prints nothing. A batch below
 * `BATCH.min` is not run, and gives no outputs.
 */
const runBatch = async (
  destinations: readonly SshDestination[],
  clock: Clock,
): Promise<readonly string[]> => {
  // All queries of this turn of the event loop join the batch.
  await setImmediate();
  if (openBatch?.destinations === destinations) openBatch = undefined;
  if (destinations.length < BATCH.min) return [];
  const input = destinations
    .map(
      (destination) =>
        `${remoteCommand(['ssh', ...effectiveArgv(destination)])} </dev/null; echo ${END_OF_OUTPUT}\n`,
    )
    .join('');
  const { stdout } = await runProcess('sh', [], {
    ...LIMITS,
    maxBytes: BATCH.max * LIMITS.maxBytes,
    clock,
    input,
  });
  return stdout.split(new RegExp(`^${END_OF_OUTPUT}\n`, 'mu')).slice(0, -1);
};

/**
 * Runs `ssh -G` in a shell together with other queries; undefined if the caller must run it by itself. A shell starts a
 * process much faster than this large process does, and without blocking it.
 */
const queryInBatch = async (destination: SshDestination, clock: Clock): Promise<EffectiveSsh | undefined> => {
  if (openBatch === undefined || openBatch.destinations.length === BATCH.max) {
    const destinations: SshDestination[] = [];
    openBatch = { destinations, outputs: runBatch(destinations, clock).catch(() => []) };
  }
  const index = openBatch.destinations.length;
  openBatch.destinations.push(destination);
  return parseEffective((await openBatch.outputs)[index] ?? '');
};

/** Runs `ssh -G`; never rejects. */
export const effectiveSsh = async (
  destination: SshDestination,
  clock: Clock,
  signal?: AbortSignal,
): Promise<EffectiveSshResult> => {
  const batched = await waitAtMost(queryInBatch(destination, clock), LIMITS.timeoutMs, signal);
  if (batched.kind === 'aborted') return { ok: false, reason: CANCELLED.detail, failure: CANCELLED };
  if (batched.kind === 'value' && batched.value) return { ok: true, ssh: batched.value };
  const result = await runProcess('ssh', effectiveArgv(destination), { ...LIMITS, clock, signal });
  const ssh = result.exitCode === 0 ? parseEffective(result.stdout) : undefined;
  if (ssh !== undefined) return { ok: true, ssh };
  const lastError = result.stderr.trim().split('\n').at(-1) ?? '';
  const reason = sanitiseLine(lastError || result.reason || 'ssh -G printed nothing', 200);
  const failure =
    result.end === 'not-started' ? noClientFailure(reason) : classifyConnection(result.stderr || reason);
  return { ok: false, reason, failure };
};

/** Whether the operator already has a ControlMaster for the destination (`ssh -O check`). Never rejects. */
export const hasOperatorMaster = async (
  destination: SshDestination,
  clock: Clock,
  signal: AbortSignal,
): Promise<boolean> => {
  const argv = [...destinationArgv(destination), '-O', 'check', '--', destination.target];
  const result = await runProcess('ssh', argv, { ...LIMITS, clock, signal });
  return result.exitCode === 0;
};

/** True when the client refuses the settings that OpenSSH 8.7 has added. Never rejects. */
export const isOldClient = async (clock: Clock, signal?: AbortSignal): Promise<boolean> => {
  const argv = [...SETTINGS_OF_8_7.flatMap((setting) => ['-o', setting]), '-V'];
  const { exitCode = 0 } = await runProcess('ssh', argv, { timeoutMs: 5000, maxBytes: 1024, clock, signal });
  return exitCode !== 0;
};
