/** Checks which values of a configuration are safe on ssh's command line, in a URL or in a TLS handshake. */
import { isAddress } from './topology/names.ts';

/** Exported for the JSON Schema, whose patterns editors check. */
export const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9_.:-]{0,252}$/u;
export const USER_NAME = /^[A-Za-z_][A-Za-z0-9_.-]{0,63}$/u;
const SSH_OPTION = /^([A-Za-z][A-Za-z0-9]*)=(.+)$/u;
const CONTROL = /[\x00-\x1f\x7f-\x9f]/u;
const JUMP_HOSTS = /^(?!-)[A-Za-z0-9_.:@,[\]%-]+$/u;
/** ssh puts some values into the ProxyCommand of ssh_config, where a shell reads them. */
const PLAIN_VALUE = /^(?!-)[\w.:@,%/~+-]+$/u;

/** The ssh options that say where to connect and with which key. Many others run a program or weaken the connection. */
const SSH_OPTIONS = [
  'AddressFamily',
  'BindAddress',
  'BindInterface',
  'CertificateFile',
  'Compression',
  'HostName',
  'IdentitiesOnly',
  'IdentityAgent',
  'IdentityFile',
  'IPQoS',
  'Port',
  'PreferredAuthentications',
  'ProxyJump',
  'ServerAliveCountMax',
  'ServerAliveInterval',
  'TCPKeepAlive',
  'User',
];

/** ssh options that plasmatop sets itself because its connections depend on them, lower case. */
const SET_BY_US = new Set([
  'batchmode',
  'controlmaster',
  'controlpath',
  'controlpersist',
  'forkafterauthentication',
  'remotecommand',
  'requesttty',
  'sessiontype',
  'stdinnull',
]);

/** Letters, digits and `_.:-`, starting with a letter or digit: safe in ids, on command lines and in file names. */
export const isNodeName = (name: string): boolean => NODE_NAME.test(name);

/** A user name that no program mistakes for an option. */
export const isUserName = (name: string): boolean => USER_NAME.test(name);

/** A valid destination for ssh: an alias, host or address, optionally with `user@` in front. */
export const isSshName = (name: string): boolean => {
  const at = name.lastIndexOf('@');
  const host = name.slice(at + 1);
  return (at < 0 || isUserName(name.slice(0, at))) && (isNodeName(host) || isAddress(host));
};

/** A name that a certificate may carry; every `{node}` is replaced by a node's name. */
export const isServerName = (name: string): boolean => isAddress(name.replaceAll('{node}', 'node'));

/** What is wrong with a `Key=value` option for `ssh -o`; undefined when it is allowed. */
export const sshOptionFault = (
  option: string,
): { readonly message: string; readonly remedy: string } | undefined => {
  const [, key = '', value = ''] = SSH_OPTION.exec(option) ?? [];
  if (key === '' || CONTROL.test(option)) {
    return {
      message: 'is not an ssh option',
      remedy: 'write it as Key=value, for example ServerAliveInterval=5',
    };
  }
  const name = key.toLowerCase();
  if (SET_BY_US.has(name)) return { message: 'is set by plasmatop itself', remedy: 'remove it' };
  if (/^StrictHostKeyChecking=(?:yes|ask)$/iu.test(option)) return undefined;
  if (!SSH_OPTIONS.some((allowed) => allowed.toLowerCase() === name)) {
    return {
      message: 'is not allowed here, where no option may run a program or weaken the connection',
      remedy: `put it in ssh_config; allowed are ${SSH_OPTIONS.join(', ')} and StrictHostKeyChecking=yes`,
    };
  }
  if (name === 'proxyjump') {
    return JUMP_HOSTS.test(value)
      ? undefined
      : { message: 'is not a list of jump hosts', remedy: 'write it as ProxyJump=user@host:port,host' };
  }
  return PLAIN_VALUE.test(value)
    ? undefined
    : { message: 'has a value that a shell could read as code', remedy: 'put it in ssh_config' };
};
