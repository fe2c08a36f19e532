/** Recognises refusals of sudo, and says which rule would allow the command and where the node keeps its rules. */

/** The path of systemctl on nearly every distribution. */
const DEFAULT_SYSTEMCTL = '/usr/bin/systemctl';
/** NixOS has no /usr/bin, and sudo reads no /etc/sudoers.d there: its rules are part of the system's configuration. */
const NIXOS_PATH_PREFIX = '/run/current-system/';

const isNixos = (path: string): boolean => path.startsWith(NIXOS_PATH_PREFIX);

/** Names the place of the sudo rules: "/etc/sudoers.d on node02". `path` is that of systemctl on the node. */
export const sudoRulesLocation = (node: string, path = DEFAULT_SYSTEMCTL): string =>
  isNixos(path) ? `security.sudo.extraRules of ${node}` : `/etc/sudoers.d on ${node}`;

/** "allow it in sudoers: NOPASSWD: /usr/bin/systemctl restart -- iam.service". `args` are systemctl's arguments. */
export const sudoRuleAdvice = (args: readonly string[], path = DEFAULT_SYSTEMCTL): string => {
  const command = [path, ...args].join(' ');
  return isNixos(path)
    ? `allow it in security.sudo.extraRules: "${command}" with NOPASSWD`
    : `allow it in sudoers: NOPASSWD: ${command}`;
};

/** Messages of sudo that are not refusals: sudo is misconfigured, or it warns and then runs the command. */
const NOT_A_REFUSAL = /unable to|error|not found|owned by|writable|setuid|new privileges/iu;
const COMMAND_DENIED = /I'm sorry|not allowed to (?:execute|run)/iu;
const ACCOUNT_DENIED = /not in the sudoers|may not run sudo/iu;

/** Whether a line of stderr is a refusal. sudo and sudo-rs translate theirs, so any unknown `sudo:` line counts. */
export const isSudoRefusal = (line: string): boolean =>
  COMMAND_DENIED.test(line) ||
  ACCOUNT_DENIED.test(line) ||
  (/^sudo(?:-rs)? ?: /u.test(line) && !NOT_A_REFUSAL.test(line));

/** sudo's refusal under `Defaults requiretty`. Its "a terminal is required" is about a password instead. */
export const NEEDS_TTY = /you must have a (?:tty|terminal) to run sudo/u;

/** The remedy for `NEEDS_TTY`. */
export const requirettyAdvice = (account = 'ACCOUNT'): string =>
  `sudoers has requiretty, so add the line "Defaults:${account} !requiretty"`;

/** Whether the refusal applies to every command, and not only to the one that was tried. */
export const refusesAllCommands = (line: string): boolean =>
  isSudoRefusal(line) && !COMMAND_DENIED.test(line);
