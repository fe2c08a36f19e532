/** Says where a node keeps its sudo rules, and what a rule must contain there. Pure. */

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
