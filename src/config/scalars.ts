/** Schemas for single values of plasmatop.yaml. They accept only what is safe for ssh's arguments, URLs and TLS. */

import * as z from 'zod';
import { BINDINGS } from '../state/keys/bindings.ts';
import { remappable } from '../state/keys/remap.ts';
import { lineSchema, portSchema } from './topology/fields.ts';
import { isAddress } from './topology/names.ts';
import { checkedText, withRemedy } from './topology/parse-yaml.ts';

const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9_.:-]{0,252}$/u;
const USER_NAME = /^[A-Za-z_][A-Za-z0-9_.-]{0,63}$/u;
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
  'ConnectTimeout',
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

/** Letters, digits and `_.:-`, starting with a letter or digit: safe in ids, on command lines and in file names. */
export const isNodeName = (name: string): boolean => NODE_NAME.test(name);

/** A user name that no program mistakes for an option. */
export const isUserName = (name: string): boolean => USER_NAME.test(name);

/** The only form of a destination that has a port. ssh takes no IPv6 address in it. */
const SSH_URL = /^ssh:\/\/([^:]+):([1-9]\d{0,4})$/u;

/** A valid destination for ssh: an alias, host or address, optionally with `user@` in front, or as `ssh://…:port`. */
export const isSshName = (destination: string): boolean => {
  const [, name = destination, port = '22'] = SSH_URL.exec(destination) ?? [];
  if (Number(port) > 65_535) return false;
  const at = name.lastIndexOf('@');
  const host = name.slice(at + 1);
  return (at < 0 || isUserName(name.slice(0, at))) && (isNodeName(host) || isAddress(host));
};

/** A name that a certificate may carry; every `{node}` is replaced by a node's name. */
const isServerName = (name: string): boolean => isAddress(name.replaceAll('{node}', 'node'));

/** Returns the error in a `Key=value` option for `ssh -o`, with its remedy; undefined when the option is allowed. */
const sshOptionFault = (option: string): string | undefined => {
  const [, key = '', value = ''] = SSH_OPTION.exec(option) ?? [];
  if (key === '' || CONTROL.test(option))
    return withRemedy('is not an ssh option', 'write it as Key=value, for example ServerAliveInterval=5');
  const name = key.toLowerCase();
  if (/^StrictHostKeyChecking=(?:yes|ask)$/iu.test(option)) return undefined;
  if (!SSH_OPTIONS.some((allowed) => allowed.toLowerCase() === name))
    return withRemedy(
      'is not allowed here, where no option may run a program or weaken the connection',
      `put it in ssh_config; allowed are ${SSH_OPTIONS.join(', ')} and StrictHostKeyChecking=yes`,
    );
  if (name === 'connecttimeout' && !/^[1-9]\d{0,3}$/u.test(value))
    return withRemedy('is not a number of seconds', 'write it as ConnectTimeout=30');
  if (name === 'proxyjump')
    return JUMP_HOSTS.test(value)
      ? undefined
      : withRemedy('is not a list of jump hosts', 'write it as ProxyJump=user@host:port,host');
  return PLAIN_VALUE.test(value)
    ? undefined
    : withRemedy('has a value that a shell could read as code', 'put it in ssh_config');
};

export const nodeNameSchema = checkedText(
  isNodeName,
  'is not a node name',
  'use letters, digits, "-", "_", "." and ":", starting with a letter or digit',
).meta({ title: 'node name', pattern: NODE_NAME.source });

/** A JSON Schema pattern cannot check IPv6 addresses exactly, so editors accept slightly more than the loader. */
const ADDRESS_LIKE = '^[A-Za-z0-9_:][A-Za-z0-9_.:%-]*$';

export const addressSchema = checkedText(
  isAddress,
  'is not an address',
  'write a host name or an IP address, without port, user or spaces',
).meta({ title: 'address', pattern: ADDRESS_LIKE });

const notAnSshName = withRemedy(
  'is not a name for ssh',
  'write an alias of ssh_config, a host name or an address, with user@ in front if need be; options go to ssh_config',
);
const sshNameSchema = z
  .string()
  .refine(isSshName, { error: notAnSshName })
  .meta({ pattern: '^(?!-)(?:ssh://)?[A-Za-z0-9_.:@%-]+$' });

export const sshSchema = z
  .union([sshNameSchema, z.literal(false)], { error: notAnSshName })
  .meta({ title: 'name for ssh, or false' });

export const serverNameSchema = checkedText(
  isServerName,
  'is not a server name',
  'write the name in the certificate; {node} stands for the node',
).meta({ title: 'server name', pattern: '^[A-Za-z0-9_:{][A-Za-z0-9_.:%{}-]*$' });

export const userSchema = checkedText(
  isUserName,
  'is not a user name',
  'use letters, digits, "-", "_" and ".", starting with a letter or "_"',
).meta({ title: 'user name', pattern: USER_NAME.source });

/** In a terminal of 40 columns, no more fits beside the age of the data. */
const BANNER_MAX = 20;

export const bannerTextSchema = lineSchema
  .refine((text) => text.trim() !== '' && text.length <= BANNER_MAX, {
    error: withRemedy(
      `is not a text of 1 to ${BANNER_MAX} characters`,
      'write the name of the environment: PRODUCTION',
    ),
  })
  .meta({ title: 'short text', maxLength: BANNER_MAX });

export const fileSchema = lineSchema.meta({ title: 'file' });

const notAPort = withRemedy(
  'is not a port',
  'write the documented port and the one to use instead: 2379: 21379',
);

/** Keys are text in JSON and YAML, so ports written as keys are converted to numbers here. */
export const portsSchema = z
  .record(z.string().meta({ pattern: '^[0-9]+$' }), portSchema)
  .transform((ports, context) => {
    const map = new Map<number, number>();
    for (const [key, port] of Object.entries(ports)) {
      if (portSchema.safeParse(Number(key)).success) map.set(Number(key), port);
      else context.addIssue({ code: 'custom', path: [key], message: notAPort });
    }
    return map;
  })
  .meta({ title: 'documented port: port' });

const notHours = withRemedy(
  'is not a number of hours',
  'write how many hours are kept, such as 24, or 0 to record nothing',
);

export const hoursSchema = z
  .int(notHours)
  .min(0, notHours)
  .max(24 * 366, notHours);

export const sshOptionSchema = z
  .string()
  .superRefine((option, context) => {
    const message = sshOptionFault(option);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .meta({ title: 'Key=value', pattern: '^[A-Za-z][A-Za-z0-9]*=.+$' });

/** YAML reads a single digit as a number. */
export const chordSchema = z.union([z.string(), z.int().min(0).max(9)]);

const notKeys = withRemedy(
  'is not a key',
  'write a key, a list of keys, or none; in quotes what YAML reads as something else',
);

/** Checks only the form. keys.ts compares the commands and keys with the key table in src/state/keys. */
export const keysSchema = z
  .record(
    z.string().meta({ enum: remappable(BINDINGS) }),
    z.union([chordSchema, z.array(chordSchema).nonempty()], { error: notKeys }),
  )
  .meta({ title: 'command: key' });

const isHttpUrl = (text: string): boolean => {
  const url = URL.parse(text);
  return url !== null && /^https?:$/u.test(url.protocol) && url.username === '' && url.search === '';
};

export const urlSchema = lineSchema
  .refine(isHttpUrl, {
    error: withRemedy(
      'is not the address of a Prometheus',
      'write it like https://metrics.example/prometheus, without a name or password; these go into the headers file',
    ),
  })
  .meta({ title: 'URL', pattern: '^https?://' });

export const labelSchema = z
  .string()
  .regex(/^[A-Za-z_][A-Za-z0-9_]*$/u, withRemedy('is not a label', 'use letters, digits and "_"'))
  .meta({ title: 'label' });

/** One matcher, or several separated by commas, with quoted values. */
const MATCHERS = /^(?:(?:^|,)\s*[A-Za-z_][A-Za-z0-9_]*\s*(?:=~|!~|!=|=)\s*"(?:[^"\\]|\\.)*"\s*)+$/u;
export const selectSchema = lineSchema
  .regex(MATCHERS, withRemedy('selects no series', 'write matchers as in PromQL: cluster="prod",env!="test"'))
  .meta({ title: 'matchers' });
