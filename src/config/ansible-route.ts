/** Turns the variables of a host into the route that Ansible's ssh connection takes (ansible-core 2.20). */
import { THIS_HOST } from '../model/inventory.ts';
import { hopOfCommand } from '../observe/ssh/jumps.ts';
import { NodesFault } from './ranges.ts';
import { isSshName, sshOptionSchema } from './scalars.ts';
import type { NodeEntry } from './schema.ts';
import { isAddress } from './topology/names.ts';

/** Ansible variables by name, without `ansible_`. A YAML null becomes undefined, and overrides a group's value. */
export type Vars = Record<string, string | undefined>;

const OVER_SSH = /^(?:ansible\.builtin\.)?(?:ssh|smart|paramiko(?:_ssh)?)$/u;
const FLAGS: Vars = { '-o': '', '-J': 'ProxyJump=', '-p': 'Port=', '-l': 'User=', '-i': 'IdentityFile=' };
const OPTION_OF = { port: 'Port', user: 'User', private_key_file: 'IdentityFile', password: 'password' };
/** Matches ssh options that can change the destination, and arguments that are not of the form `Key=value`. */
const LEADS_ELSEWHERE = /^(?!proxyjump=)(?:proxy|hostname|canonical|tag|(?!\w+=))/iu;
const SESSION_ONLY = /^(?:-[46AaCqTtvXx]+$|control(?:master|persist|path)=|forward)/iu;
const OWN_SSH = 'to see their units, give them "ssh:" under "nodes:" in the configuration';
const TO_SSH_CONFIG = 'set up the login in ssh_config instead, which Ansible reads, too';

/** Splits a line as Python's shlex does, up to a comment. */
export const wordsOf = (line: string): readonly string[] => {
  const words = [''];
  for (const [part, single, double, escaped] of line.matchAll(/'([^']*)'|"((?:[^"\\]|\\.)*)"|\\(.)|./gsu)) {
    if (part === '#') break;
    if (part.trim() === '') words.push('');
    else words[words.length - 1] += single ?? double?.replace(/\\(["\\])/gu, '$1') ?? escaped ?? part;
  }
  return words.filter((word) => word !== '');
};

/** Throws a `NodesFault` if the text is a Jinja template or a vault secret. `what` names it in the message. */
export const refuseTemplate = (text: string, what: string): void => {
  if (/\{[{%#]|^\$ANSIBLE_VAULT/u.test(text))
    throw new NodesFault(`${what} is a Jinja template or a secret of Ansible`, 'write its value');
};

/** Converts a ProxyCommand to a ProxyJump if it names only a host, a user and a port. */
const withJump = (option: string): string => {
  const hop = hopOfCommand(/^proxycommand=(.*)$/iu.exec(option)?.[1] ?? '');
  if (hop === undefined || hop.configFile !== undefined || /:|^none$/iu.test(hop.target)) return option;
  const port = hop.options?.join(' ').replace(/^port=/iu, ':') ?? '';
  const login = hop.user === undefined ? hop.target : `${hop.user}@${hop.target}`;
  return /^(?::\d+)?$/u.test(port) && isSshName(login) ? `ProxyJump=${login}${port}` : option;
};

/** Converts ssh arguments to `Key=value` options. An unknown flag is kept unchanged. */
const optionsIn = (args = ''): readonly string[] => {
  const words = wordsOf(args).values();
  return Array.from(words, (word) => {
    const key = FLAGS[word.slice(0, 2)];
    const option = key === undefined ? word : key + (word.slice(2) || (words.next().value ?? ''));
    return withJump(option.replace(/^(\w+)[\s=]+/u, '$1='));
  }).filter((option) => !SESSION_ONLY.test(option));
};

/** Throws a `NodesFault` if the route is unknown. `note` gets the ignored settings, which cannot change the host. */
export const routeOf = (name: string, vars: Vars, note: (fault: NodesFault) => void): NodeEntry => {
  for (const [key, value = ''] of Object.entries(vars))
    if (!/key_file|password/u.test(key)) refuseTemplate(value, `ansible_${key} of ${name}`);
  // The old spelling wins, wherever each of the two is set.
  const either = (key: string): string | undefined => vars[`ssh_${key}`] ?? vars[key];
  const [address = name, connection = 'ssh'] = ['host', 'connection'].map(either);
  if (!/^(?:\/usr\/bin\/)?ssh$/u.test(vars.ssh_executable ?? 'ssh'))
    throw new NodesFault(`${name} has an ansible_ssh_executable, which is not run`, TO_SSH_CONFIG);
  const isSsh = OVER_SSH.test(connection);
  // In the order of Ansible's command line, of which ssh takes the first value.
  const options = [
    ...optionsIn(vars.ssh_args),
    ...Object.entries(OPTION_OF).flatMap(([key, option]) => (either(key) ? `${option}=${either(key)}` : [])),
    ...[vars.ssh_common_args, vars.ssh_extra_args].flatMap(optionsIn),
  ].filter(() => isSsh);
  const [user, port] = [/^user=/iu, /^port=/iu].map((key) => options.find((one) => key.test(one))?.slice(5));
  // After ProxyJump=none, ssh still takes a ProxyCommand, but no jump host.
  const [jump = '', ...later] = options.filter((option) => /^proxyjump=/iu.test(option));
  if (/=none$/iu.test(jump) && later.some((option) => option !== jump))
    throw new NodesFault(`${name} has both ProxyJump=none and a jump host`, 'remove one of them');
  const sshOptions = options.filter((option) => {
    // Only the option's name is reported, because its value may be a secret.
    const [key] = option.split(/[=\s]/u, 1);
    const isAllowed = sshOptionSchema.safeParse(option).success;
    if (LEADS_ELSEWHERE.test(option) || (!isAllowed && /^(?:proxy|bind)/iu.test(option)))
      throw new NodesFault(`the route to ${name} is not known: its ${key} is not supported`, TO_SSH_CONFIG);
    if (!isAllowed)
      note(new NodesFault(`${key} is not passed on to ssh, so a login may fail`, TO_SSH_CONFIG));
    return isAllowed && !/^(?:user|port)=/iu.test(option);
  });
  const login = user === undefined ? address : `${user}@${address}`;
  const target = port === undefined ? login : `ssh://${login}:${port}`;
  if (!isAddress(address) || !isSshName(target)) {
    const remedy = 'correct its ansible_host, ansible_user and ansible_port, or move them to ssh_config';
    throw new NodesFault(`${name} cannot be reached as "${target}"`, remedy);
  }
  // Switches and other devices have a local connection, too: their actions must not run here.
  const isHere = connection === 'local' && ['localhost', '127.0.0.1'].includes(address);
  const ssh = isHere ? THIS_HOST : isSsh && target;
  if (!ssh) note(new NodesFault(`hosts with the connection ${connection} get no ssh`, OWN_SSH));
  return {
    name,
    ...(address !== name && { address }),
    ...(ssh !== address && { ssh }),
    ...(sshOptions.length > 0 && { sshOptions }),
    // From this host, an address behind a jump host may belong to another machine, so the checks go over ssh.
    ...(/=(?!none$)/iu.test(jump) && { via: 'ssh' }),
  };
};
