/** Runs a separate test login to diagnose a failure, and to report the host key and its entry in known_hosts. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { capturesIn } from '../collect/parts.ts';
import { type SshDestination, type SshEndpoint, sshArgv, unattendedEnvironment } from './argv.ts';
import { flattenBanner, withBanner } from './banner.ts';
import {
  CLOSED_REMEDY,
  classifyConnection,
  isTinyssh,
  loginTimeoutFailure,
  noClientFailure,
  TINYSSH,
  withJumpReason,
} from './classify-failure.ts';
import { effectiveSsh, isOldClient } from './effective-config.ts';
import { CANCELLED } from './master-connection.ts';
import { runProcess } from './process.ts';

const TIMEOUT_MS = 5000;
const MAX_BYTES = 256 * 1024;
/** Uses `exec`, because a timeout kills only the direct child, and `ssh-add` may hang on an unresponsive agent. */
const LIST_AGENT_KEYS = `SSH_AUTH_SOCK=\${1:-$SSH_AUTH_SOCK} exec ssh-add -L`;
/** Prints the details of the certificates in `$1` (from the agent) and in the files named by the other arguments. */
const DESCRIBE_CERTIFICATES =
  '{ printf "%s\\n" "$1"; shift; [ $# = 0 ] || cat -- "$@"; } 2>/dev/null | ssh-keygen -L -f -';

type Certificate = { readonly id: string; readonly endsMs: number; readonly ends: string };

/** Parses the output of `ssh-keygen -L`; its times are local. */
const parseCertificates = (text: string): readonly Certificate[] =>
  [...text.matchAll(/^ +Key ID: "(.*)"\n.*\n +Valid: (.*)$/gmu)].map(([, id = '', valid = '']) => {
    const ends = /\b(?:to|before) (\S+)$/u.exec(valid)?.[1];
    const endsMs = ends === undefined ? Infinity : Date.parse(ends);
    return { id: sanitiseLine(id, 80), endsMs, ends: sanitiseLine(ends ?? '', 40).replace('T', ' ') };
  });

/**
 * Adds a hint to a refused login if all of the operator's certificates have expired, because sshd gives no reason.
 * Never rejects.
 */
const withExpiredCertificate = async (
  failure: SshFailure,
  destination: SshDestination,
  clock: Clock,
  signal?: AbortSignal,
): Promise<SshFailure> => {
  const effective = await effectiveSsh(destination, clock, signal);
  if (failure.kind !== 'auth' || !effective.ok) return failure;
  const { identityAgent = '', certificateFiles } = effective.ssh;
  const options = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_BYTES, clock, signal };
  const agent = await runProcess('sh', ['-c', LIST_AGENT_KEYS, 'sh', identityAgent], options);
  const agentCertificates = agent.stdout.split('\n').filter((line) => /^\S+-cert-v\d\d@/u.test(line));
  const argv = ['-c', DESCRIBE_CERTIFICATES, 'sh', agentCertificates.join('\n'), ...certificateFiles];
  const result = await runProcess('sh', argv, options);
  const certificates = parseCertificates(result.stdout);
  const lastToExpire = certificates.toSorted((a, b) => a.endsMs - b.endsMs).at(-1);
  if (lastToExpire === undefined || !(lastToExpire.endsMs <= clock.now())) return failure;
  // Keep the original error and remedy, because the expired certificate may be an unused leftover.
  return {
    ...failure,
    detail: `${failure.detail.replace(/\.$/u, '')}; your ssh certificate "${lastToExpire.id}" expired on ${lastToExpire.ends}`,
    remedy: `get a new certificate from its authority; if the login needs none: ${failure.remedy}`,
  };
};

/** The client logs a line for each key, and there may be many. */
const MAX_CHARS = 64 * 1024;
/** Time for the login, after the connection is made. */
const LOGIN_MS = 10_000;

export type LoginTest = {
  readonly isAuthenticated: boolean;
  readonly hostKey?: string;
  /** The file and line that hold the key: `/home/ops/.ssh/known_hosts:3`. */
  readonly knownFrom?: string;
};

export type LoginResult = LoginTest & { readonly failure?: SshFailure; readonly durationMs: number };

const isSuccess = (line: string): boolean => /^Authenticated to .* using "[a-z-]+"\.$/u.test(line);
const HOST_KEY = /^debug1: Server host (?:key|certificate): (\S+ SHA256:[^\s,]+)/u;
const KNOWN_FROM = /^debug1: Found (?:key|CA key|certificate) in (.+)$/u;
const STILL_TRYING = /^debug1: (?:Authentications that can continue|No more authentication methods)/u;

/**
 * Parses the client's DEBUG1 output of a login. The node's banner appears among these lines, so only the first match
 * counts: ssh logs the host key before the banner, and a forged banner cannot replace it.
 */
export const parseLogin = (stderr: string): LoginTest => {
  const lines = stderr.split(/\r?\n/u).map((line) => sanitiseLine(line, 400));
  const successIndex = lines.findIndex(isSuccess);
  const linesBeforeSuccess = successIndex < 0 ? lines : lines.slice(0, successIndex);
  const [hostKey] = capturesIn(linesBeforeSuccess, HOST_KEY);
  const [knownFrom] = capturesIn(linesBeforeSuccess, KNOWN_FROM);
  // A banner can contain the line about a success. After a real one, ssh lists no further methods.
  const isAuthenticated =
    lines.findLastIndex(isSuccess) > lines.findLastIndex((line) => STILL_TRYING.test(line));
  return { isAuthenticated, hostKey, knownFrom };
};

/**
 * Splits the stderr of a test login into ssh's own error lines and the node's banner, and drops debug lines.
 * The banner lies between SERVICE_ACCEPT and the last debug line; the reason for a refusal follows that line.
 */
const splitLog = (stderr: string): { readonly log: string; readonly banner: string } => {
  const lines = stderr.split('\n');
  const isDebug = (line: string): boolean => /^(?:debug\d: |Transferred: |Bytes per second: )/u.test(line);
  const bannerStart = lines.findIndex((line) => line.startsWith('debug1: SSH2_MSG_SERVICE_ACCEPT received'));
  const lastDebugIndex = lines.findLastIndex(isDebug);
  const isFromSsh = (line: string, index: number): boolean =>
    bannerStart < 0 ||
    index < bannerStart ||
    index > lastDebugIndex ||
    line.startsWith('sign_and_send_pubkey: ');
  const sshLines = lines.filter((line, index) => !isDebug(line) && isFromSsh(line, index));
  const bannerLines = lines.filter((line, index) => !isDebug(line) && !isFromSsh(line, index));
  return { log: sshLines.join('\n'), banner: flattenBanner(bannerLines.join('\n')) };
};

/** Reclassifies a close after a key was offered as a refusal: sshd closes like this when PAM rejects the account. */
const asRefusal = (failure: SshFailure, stderr: string): SshFailure =>
  failure.remedy === CLOSED_REMEDY && /^debug1: (?:Server accepts key|Offering public key): /mu.test(stderr)
    ? {
        ...failure,
        kind: 'auth',
        remedy: 'the node rejects this account: see the journal of sshd on the node',
      }
    : failure;

/** Logs in once and runs `true`. Never rejects and shows no prompts. */
export const testLogin = async (
  endpoint: SshEndpoint,
  clock: Clock,
  signal?: AbortSignal,
): Promise<LoginResult> => {
  const timeoutMs = endpoint.connectTimeoutMs + LOGIN_MS;
  const target = { ...endpoint, isOldClient: endpoint.isOldClient ?? (await isOldClient(clock, signal)) };
  const result = await runProcess('ssh', sshArgv(target, { kind: 'login-test' }), {
    timeoutMs,
    maxBytes: MAX_CHARS,
    maxStderrChars: MAX_CHARS,
    env: unattendedEnvironment(target),
    clock,
    signal,
  });
  const login = { ...parseLogin(result.stderr), durationMs: result.durationMs };
  if (isTinyssh(result.stderr)) return { ...login, failure: TINYSSH };
  if (result.end === 'cancelled') return { ...login, failure: CANCELLED };
  if (result.end === 'not-started') return { ...login, failure: noClientFailure(result.reason) };
  // The login has succeeded, even if the command hangs.
  if (login.isAuthenticated) return login;
  const { log, banner } = splitLog(result.stderr);
  if (result.end === 'timeout')
    return { ...login, failure: withBanner(loginTimeoutFailure(endpoint, timeoutMs), banner) };
  result.end satisfies 'exited';
  const failure = withBanner(classifyConnection(withJumpReason(log, endpoint)), banner);
  const explained = await withExpiredCertificate(failure, endpoint, clock, signal);
  return { ...login, failure: asRefusal(explained, result.stderr) };
};

/** The discard port, which is normally closed: a live host refuses the connection, unless its firewall drops it. */
const CLOSED_PORT = 9;
const REFUSAL_MS = 1000;

/** Distinguishes a hanging or filtered sshd from a dead host. This works only without a tunnel or a jump host. */
const withHostUpCheck = async (
  failure: SshFailure,
  endpoint: SshEndpoint,
  clock: Clock,
  signal: AbortSignal,
): Promise<SshFailure> => {
  const effective = await effectiveSsh(endpoint, clock, signal);
  if (!effective.ok || effective.ssh.proxied || effective.ssh.jump !== undefined) return failure;
  const socket = connect({ host: effective.ssh.hostName, port: CLOSED_PORT, autoSelectFamily: false });
  socket.on('error', () => {});
  const { code, address = '' }: { code?: string; address?: string } = await once(socket, 'connect', {
    signal: AbortSignal.any([signal, AbortSignal.timeout(REFUSAL_MS)]),
  }).then(
    () => ({}),
    (error) => error,
  );
  socket.destroy();
  if (code !== 'ECONNREFUSED' || /^(?:127\.|::1$)/u.test(address)) return failure;
  return {
    ...failure,
    isHostUp: true,
    remedy: 'the node itself answers: look at its sshd, and at the firewall for that port',
  };
};

/**
 * Diagnoses a failed login for which ssh's own message gives no reason. `wasUp` is true if the previous attempt
 * succeeded. Never rejects.
 */
export const explainLogin = async (
  failure: SshFailure,
  endpoint: SshEndpoint,
  clock: Clock,
  signal: AbortSignal,
  wasUp: boolean,
): Promise<SshFailure> => {
  if (failure.kind === 'auth') return withExpiredCertificate(failure, endpoint, clock, signal);
  if (failure.kind === 'timeout' && !failure.atJump) return withHostUpCheck(failure, endpoint, clock, signal);
  if (failure.kind !== 'closed') return failure;
  // Only the debug messages show how far the login got, and which lines are the banner.
  const test = async (): Promise<SshFailure> => {
    const { failure: testFailure = failure } = await testLogin(endpoint, clock, signal);
    return testFailure.kind === 'cancelled' ? failure : testFailure;
  };
  const testFailure = await test();
  // A refusal stops the retries. A node that shuts down during a login looks the same once, so test again.
  return testFailure.kind === 'auth' && wasUp ? test() : testFailure;
};
