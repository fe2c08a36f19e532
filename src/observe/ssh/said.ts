/** Reads what a host says to people at login: its banner, and what its login scripts or a forced command print. Pure. */
import type { SshFailure } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';

const READ_CHARS = 8192;
const QUOTED_CHARS = 300;
const LINK = /\bhttps?:\/\/\S/u;
/** Every marker in an answer begins like this. */
const MARK = 'plasmatop:';

/** The text in one line, without the frame of a banner. Of a long one only the end, or what leads to its last link. */
export const quoted = (text: string): string => {
  const lines = text
    .slice(-READ_CHARS)
    .split('\n')
    .map((line) => sanitiseLine(line, QUOTED_CHARS).replace(/^[#*|\s]+/u, ''))
    .filter((line) => /[\p{L}\p{N}]/u.test(line));
  const words = lines.slice(0, lines.findLastIndex((line) => LINK.test(line)) + 1 || undefined).join(' ');
  return words.length > QUOTED_CHARS ? `…${words.slice(1 - QUOTED_CHARS)}` : words;
};

/** The last line of an ssh that came as far as the banner. Through a proxy, the peer is UNKNOWN, however far it came. */
const LATE_END =
  /: Permission denied \(|^(?:Connection (?:closed|reset) by|Disconnected from) (?!UNKNOWN)\S+ port |^Connection to \S+ port \d+ timed out/u;
/** The messages of ssh itself during a login. */
const OWN =
  /^(?:Received disconnect|Connection timed out during|kex_exchange_ident|Warning: Permanently|Load key|sign_and_send|no such identity|Permissions 0|It is required|This private key|@ +WARNING)/u;
/** The three lines with which OpenSSH 10.1 and later warn of an old key exchange. */
const QUANTUM_WARNING =
  /^\*\* (?:WARNING: connection is not using a post-quantum|This session may be vulnerable to "store now|The server may need to be upgraded\. See )/u;
const PROXY_END = /^(?:Connection (?:closed|reset) by|Disconnected from) UNKNOWN port /u;
/** The messages of ssh, or of the ssh of a proxy, when the host was not reached. */
const EARLY =
  /^(?:(?:kex|ssh)_exchange_ident|banner exchange|channel \d|[Ss]tdio forwarding|ssh: |mux_client|Control socket|Host key verification failed\.|plasmatop: )|: Permission denied \(/u;

/** Splits the stderr of an ssh that logs in: ssh passes on a banner among its own lines. `hasFailed`: it has given up. */
export const splitBanner = (
  stderr: string,
  hasFailed: boolean,
): { readonly own: string; readonly banner: string } => {
  const lines = stderr.trimEnd().split('\n');
  const last = lines.at(-1) ?? '';
  // If these are the words of another proxy after all, the login test that follows a closed connection tells.
  const isLate = LATE_END.test(last) || (PROXY_END.test(last) && !lines.some((line) => EARLY.test(line)));
  if (hasFailed && !isLate) return { own: stderr, banner: '' };
  const { own = [], banner = [] } = Object.groupBy(lines, (line) =>
    [OWN, QUANTUM_WARNING, LATE_END, PROXY_END].some((says) => says.test(line)) ? 'own' : 'banner',
  );
  return { own: own.join('\n'), banner: quoted(banner.join('\n')) };
};

/** Adds the banner to a login that was refused or took too long: it may say why. */
export const withBanner = (failure: SshFailure, banner: string): SshFailure => {
  if (banner === '' || !['auth', 'asks', 'timeout'].includes(failure.kind)) return failure;
  const awaited = failure.kind === 'timeout' ? awaitedApproval(banner) : undefined;
  return awaited ?? { ...failure, detail: `${failure.detail.replace(/\.$/u, '')}; login banner: ${banner}` };
};

/** For a login that goes on waiting after this banner; undefined if that has no link to follow. */
export const awaitedApproval = (banner: string): SshFailure | undefined =>
  LINK.test(banner)
    ? {
        kind: 'approval',
        detail: `the login is waiting; login banner: ${banner}`,
        remedy: 'if you expect this step, open the link: the login then continues automatically',
      }
    : undefined;

/**
 * Makes the failure of a tunnel final if it has waited for a sign-on, because each start may open another browser tab.
 * `awaited`: what it printed before it waited. A link alone may be that of a manual.
 */
export const missedSignOn = (failure: SshFailure, awaited: string): SshFailure => {
  if (failure.kind === 'cancelled' || !/browser|(?:sign|log)[ -]?[io]n\b/iu.test(awaited)) return failure;
  const detail = `the ProxyCommand waited for a sign-on, and said: ${awaited}`;
  return { kind: 'asks', detail, remedy: 'type :log in to start it again, and follow its link' };
};

/** For an answer that has none of the markers that were asked for; undefined if it has no words either. */
export const saidInstead = (printed: string): SshFailure | undefined => {
  // A flood is not meant for people.
  const words = printed.includes(MARK) || printed.length > READ_CHARS ? '' : quoted(printed);
  if (words === '') return undefined;
  return {
    kind: 'no-commands',
    detail: `the node runs no command, and prints: ${words}`,
    remedy:
      'if the message names another user, set ssh.user; else see the forced command of the key and the login scripts',
  };
};

/**
 * Returns a function that removes what the login scripts of one node print without a line end, such as a window title:
 * it would become part of the first line of each answer. Answers that begin with a marker show what it is.
 */
export const createNoiseFilter = (): ((line: string, stdout: string) => string) => {
  let noise = '';
  return (line, stdout) => {
    const mark = line.includes(`echo ${MARK}`) ? stdout.indexOf(MARK) : -1;
    // A session that is used again prints it only once.
    if (mark > 0) noise = stdout.slice(stdout.lastIndexOf('\n', mark) + 1, mark) || noise;
    const at = noise === '' ? -1 : `\n${stdout}`.indexOf(`\n${noise}`);
    return at < 0 ? stdout : stdout.slice(0, at) + stdout.slice(at + noise.length);
  };
};
