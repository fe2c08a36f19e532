/** Turns the variables of a host into the route that Ansible's ssh connection takes (ansible-core 2.20). */
import { THIS_HOST } from '../model/inventory.ts';
import { hopOfCommand } from '../observe/ssh/jump-hosts.ts';
import { NodeListError } from './ranges.ts';
import { isSshName, sshOptionSchema } from './scalars.ts';
import type { NodeEntry } from './schema.ts';
import { isAddress } from './topology/names.ts';

/** Ansible variables by name, without `ansible_`. A YAML null becomes undefined, and overrides a group's value. */
export type AnsibleVars = Record<string, string | undefined>;

const SSH_CONNECTION_PLUGIN = /^(?:ansible\.builtin\.)?(?:ssh|smart|paramiko(?:_ssh)?)$/u;
const OPTION_PREFIX_BY_FLAG: AnsibleVars = {
  '-o': '',
  '-J': 'ProxyJump=',
  '-p': 'Port=',
  '-l': 'User=',
  '-i': 'IdentityFile=',
};
const OPTION_BY_VARIABLE = {
  port: 'Port',
  user: 'User',
  private_key_file: 'IdentityFile',
  password: 'password',
};
const KEY_VALUE_OPTION = /^\w+=/iu;
const PROXY_JUMP_OPTION = /^proxyjump=/iu;
const DESTINATION_OPTION = /^(?:proxy|hostname|canonical|tag)/iu;

/** Whether the option may lead to an unknown host. Any unknown flag may, whereas a ProxyJump is understood. */
const mayChangeDestination = (option: string): boolean =>
  !KEY_VALUE_OPTION.test(option) || (DESTINATION_OPTION.test(option) && !PROXY_JUMP_OPTION.test(option));

/** Matches the flags and options that affect only the session, and not the route. They are dropped. */
const SESSION_ONLY = /^(?:-[46AaCqTtvXx]+$|control(?:master|persist|path)=|forward)/iu;
const CONFIGURE_SSH_REMEDY = 'to see their units, give them "ssh:" under "nodes:" in the configuration';
const SSH_CONFIG_REMEDY = 'set up the login in ssh_config instead, which Ansible reads, too';

/** Splits a line as Python's shlex does, up to a comment. */
export const shlexSplit = (line: string): readonly string[] => {
  const tokens = [''];
  for (const [part, singleQuoted, doubleQuoted, escaped] of line.matchAll(
    /'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|./gsu,
  )) {
    if (part === '#') break;
    if (part.trim() === '') tokens.push('');
    else
      tokens[tokens.length - 1] +=
        singleQuoted ?? doubleQuoted?.replace(/\\(["\\])/gu, '$1') ?? escaped ?? part;
  }
  return tokens.filter((token) => token !== '');
};

/** Throws a `NodeListError` if the text is a Jinja template or a vault secret. `subject` names it in the message. */
export const refuseTemplate = (text: string, subject: string): void => {
  if (/\{[{%#]|^\$ANSIBLE_VAULT/u.test(text))
    throw new NodeListError(`${subject} is a Jinja template or a secret of Ansible`, 'write its value');
};

/** Converts a ProxyCommand to a ProxyJump if it names only a host, a user and a port. */
const proxyCommandToJump = (option: string): string => {
  const hop = hopOfCommand(/^proxycommand=(.*)$/iu.exec(option)?.[1] ?? '');
  if (hop === undefined || hop.configFile !== undefined || /:|^none$/iu.test(hop.target)) return option;
  const port = hop.options?.join(' ').replace(/^port=/iu, ':') ?? '';
  const login = hop.user === undefined ? hop.target : `${hop.user}@${hop.target}`;
  const hasNoOtherOption = /^(?::\d+)?$/u.test(port);
  return hasNoOtherOption && isSshName(login) ? `ProxyJump=${login}${port}` : option;
};

/** Converts ssh arguments to `Key=value` options. An unknown flag is kept unchanged. */
const parseSshArgs = (args = ''): readonly string[] => {
  const tokens = shlexSplit(args).values();
  return Array.from(tokens, (token) => {
    const key = OPTION_PREFIX_BY_FLAG[token.slice(0, 2)];
    // The value is either attached to its flag, or is the next token, which is consumed here.
    const option = key === undefined ? token : key + (token.slice(2) || (tokens.next().value ?? ''));
    return proxyCommandToJump(option.replace(/^(\w+)[\s=]+/u, '$1='));
  }).filter((option) => !SESSION_ONLY.test(option));
};

/**
 * Returns the value of a connection variable. The old spelling `ansible_ssh_KEY` wins over `ansible_KEY`, wherever each
 * of the two is set.
 */
const connectionVar = (vars: AnsibleVars, key: string): string | undefined => vars[`ssh_${key}`] ?? vars[key];

/** Returns the options in the order of Ansible's command line, of which ssh takes the first value. */
const sshOptionsOf = (vars: AnsibleVars): readonly string[] => [
  ...parseSshArgs(vars.ssh_args),
  ...Object.entries(OPTION_BY_VARIABLE).flatMap(([key, option]) => {
    const value = connectionVar(vars, key);
    return value ? `${option}=${value}` : [];
  }),
  ...parseSshArgs(vars.ssh_common_args),
  ...parseSshArgs(vars.ssh_extra_args),
];

/** Whether the options lead through a jump host. Throws if they contradict each other. */
const hasJumpHost = (name: string, options: readonly string[]): boolean => {
  // After ProxyJump=none, ssh still takes a ProxyCommand, but no jump host.
  const [jump = '', ...laterJumps] = options.filter((option) => PROXY_JUMP_OPTION.test(option));
  if (/=none$/iu.test(jump) && laterJumps.some((option) => option !== jump))
    throw new NodeListError(`${name} has both ProxyJump=none and a jump host`, 'remove one of them');
  return /=(?!none$)/iu.test(jump);
};

/** Returns the options to pass to ssh, without user and port. Throws if a dropped one could change the destination. */
const allowedOptions = (
  name: string,
  options: readonly string[],
  addNote: (fault: NodeListError) => void,
): readonly string[] =>
  options.filter((option) => {
    // Only the option's name is reported, because its value may be a secret.
    const [key] = option.split(/[=\s]/u, 1);
    const isAllowed = sshOptionSchema.safeParse(option).success;
    const dropsPartOfRoute = !isAllowed && /^(?:proxy|bind)/iu.test(option);
    if (mayChangeDestination(option) || dropsPartOfRoute)
      throw new NodeListError(
        `the route to ${name} is not known: its ${key} is not supported`,
        SSH_CONFIG_REMEDY,
      );
    if (!isAllowed)
      addNote(new NodeListError(`${key} is not passed on to ssh, so a login may fail`, SSH_CONFIG_REMEDY));
    return isAllowed && !/^(?:user|port)=/iu.test(option);
  });

/** Returns `[user@]address`, or an `ssh://` URL if there is a port. Throws if the result is not valid. */
const sshDestination = (name: string, address: string, options: readonly string[]): string => {
  const user = options.find((option) => /^user=/iu.test(option))?.slice('user='.length);
  const port = options.find((option) => /^port=/iu.test(option))?.slice('port='.length);
  const login = user === undefined ? address : `${user}@${address}`;
  const target = port === undefined ? login : `ssh://${login}:${port}`;
  if (!isAddress(address) || !isSshName(target)) {
    const remedy = 'correct its ansible_host, ansible_user and ansible_port, or move them to ssh_config';
    throw new NodeListError(`${name} cannot be reached as "${target}"`, remedy);
  }
  return target;
};

/**
 * Throws a `NodeListError` if the route is unknown. `addNote` gets the ignored settings, which cannot change the host.
 */
export const ansibleNodeEntry = (
  name: string,
  vars: AnsibleVars,
  addNote: (fault: NodeListError) => void,
): NodeEntry => {
  for (const [key, value = ''] of Object.entries(vars))
    if (!/key_file|password/u.test(key)) refuseTemplate(value, `ansible_${key} of ${name}`);
  const address = connectionVar(vars, 'host') ?? name;
  const connection = connectionVar(vars, 'connection') ?? 'ssh';
  if (!/^(?:\/usr\/bin\/)?ssh$/u.test(vars.ssh_executable ?? 'ssh'))
    throw new NodeListError(`${name} has an ansible_ssh_executable, which is not run`, SSH_CONFIG_REMEDY);
  const isSsh = SSH_CONNECTION_PLUGIN.test(connection);
  const options = isSsh ? sshOptionsOf(vars) : [];
  const isBehindJumpHost = hasJumpHost(name, options);
  const sshOptions = allowedOptions(name, options, addNote);
  const target = sshDestination(name, address, options);
  // Switches and other devices have a local connection, too: their actions must not run here.
  const isThisHost = connection === 'local' && ['localhost', '127.0.0.1'].includes(address);
  // As in the configuration, `false` means that the node gets no ssh.
  const ssh = isThisHost ? THIS_HOST : isSsh && target;
  if (!ssh)
    addNote(new NodeListError(`hosts with the connection ${connection} get no ssh`, CONFIGURE_SSH_REMEDY));
  return {
    name,
    ...(address !== name && { address }),
    ...(ssh !== address && { ssh }),
    ...(sshOptions.length > 0 && { sshOptions: [...sshOptions] }),
    // From this host, an address behind a jump host may belong to another machine, so the checks go over ssh.
    ...(isBehindJumpHost && { via: 'ssh' }),
  };
};
