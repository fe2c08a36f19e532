/** Recognises refusals of sudo, and says which rule would allow the command and where the node keeps its rules. */

/** Where nearly every distribution has it. */
const USUAL = '/usr/bin/systemctl';
/** NixOS has no /usr/bin, and sudo reads no /etc/sudoers.d there: its rules are part of the system's configuration. */
const NIXOS = '/run/current-system/';

const isNixos = (path: string): boolean => path.startsWith(NIXOS);

/** "/etc/sudoers.d on node02". `path`: of systemctl on the node, where known. */
export const rulesOf = (node: string, path = USUAL): string =>
  isNixos(path) ? `security.sudo.extraRules of ${node}` : `/etc/sudoers.d on ${node}`;

/** "allow it in sudoers: NOPASSWD: /usr/bin/systemctl restart -- iam.service". `args`: those of systemctl. */
export const ruleFor = (args: readonly string[], path = USUAL): string => {
  const command = [path, ...args].join(' ');
  return isNixos(path)
    ? `allow it in security.sudo.extraRules: "${command}" with NOPASSWD`
    : `allow it in sudoers: NOPASSWD: ${command}`;
};

/** These lines are no refusal: sudo is set up wrongly, or it warns and works. */
const TROUBLE = /unable to|error|not found|owned by|writable|setuid|new privileges/iu;
const OF_ONE = /I'm sorry|not allowed to (?:execute|run)/iu;
const OF_ALL = /not in the sudoers|may not run sudo/iu;

/** sudo and sudo-rs refuse in many words and languages: "sudo: a password is required", "sudo : il est nécessaire de saisir un mot de passe". */
export const isSudoRefusal = (line: string): boolean =>
  OF_ONE.test(line) || OF_ALL.test(line) || (/^sudo(?:-rs)? ?: /u.test(line) && !TROUBLE.test(line));

/** sudo's refusal under `Defaults requiretty`. Its "a terminal is required" is about a password instead. */
export const NEEDS_TTY = /you must have a (?:tty|terminal) to run sudo/u;

/** The remedy for `NEEDS_TTY`. */
export const ttyRule = (account = 'ACCOUNT'): string =>
  `sudoers has requiretty, so add the line "Defaults:${account} !requiretty"`;

/** The refusal concerns every command, and not only the one that was tried. */
export const refusesAll = (line: string): boolean => isSudoRefusal(line) && !OF_ONE.test(line);
