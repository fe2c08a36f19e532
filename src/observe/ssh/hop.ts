/** Reads from ssh's effective configuration which jump host leads to a host. Pure. */
import type { Destination } from './argv.ts';
import type { EffectiveSsh } from './effective.ts';

/** `[user@]host[:port]`, where an address may stand in brackets. */
const JUMP = /^(?:ssh:\/\/)?(?:(.{1,255})@)?(?:\[([^\]]{1,255})\]|([^:@]+))(?::(\d+))?$/u;

/** The last host of a ProxyJump; the others are the way to that one. */
const lastJump = (jump: string, configFile: string | undefined): Destination | undefined => {
  const hosts = jump.split(',');
  const [, user, address, target = address, port] = JUMP.exec(hosts.pop() ?? '') ?? [];
  if (target === undefined) return undefined;
  const options = [
    ...(port === undefined ? [] : [`Port=${port}`]),
    ...(hosts.length === 0 ? [] : [`ProxyJump=${hosts.join(',')}`]),
  ];
  return { target, configFile, user, options };
};

/** A word that neither ssh nor a shell would change. */
const PLAIN = /^[\w@/.~][\w@/.:,=+-]*$/u;
const TO_THE_HOST = /^(["']?)(?:%h|\[%h\]):%p\1$/u;
const OPTION_OF: Readonly<Record<string, string>> = { '-p': 'Port=', '-i': 'IdentityFile=', '-o': '' };

/** `ssh -W %h:%p bastion`, which is older than ProxyJump and means the same; undefined for any other command. */
const hopOfCommand = (command: string): Destination | undefined => {
  const [program, ...words] = command.split(/\s+/u);
  if (program !== 'ssh' && program !== '/usr/bin/ssh') return undefined;
  const options: string[] = [];
  const given = new Map<string, string>();
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (/^-[qAaxT]+$/u.test(word)) continue;
    const [flag, value = ''] = word.startsWith('-') ? [word, words.shift()] : ['target', word];
    if (!(flag === '-W' ? TO_THE_HOST : PLAIN).test(value) || given.has(flag)) return undefined;
    if (flag in OPTION_OF) options.push(`${OPTION_OF[flag]}${value}`);
    else if (['target', '-W', '-l', '-F'].includes(flag) && !value.startsWith('~')) given.set(flag, value);
    else return undefined;
  }
  const target = given.get('target');
  if (target === undefined || !given.has('-W')) return undefined;
  return { target, configFile: given.get('-F'), user: given.get('-l'), options };
};

/**
 * The host through which ssh would connect. Undefined if it connects directly, or through a program of which that is not
 * known. `configFile`: the one given with -F, which ssh passes on to a ProxyJump, but none of the other settings.
 */
export const hopOf = (
  { jump, proxyCommand }: EffectiveSsh,
  configFile: string | undefined,
): Destination | undefined => {
  if (jump !== undefined) return lastJump(jump, configFile);
  return proxyCommand === undefined ? undefined : hopOfCommand(proxyCommand);
};

/** Any other ProxyCommand that starts ssh, changed so that it asks nothing; undefined if it starts another program. */
export const inBatchMode = (command: string): string | undefined => {
  const [program] = /^(?:\S*\/)?ssh(?=\s)/u.exec(command) ?? [];
  return program && `${program} -o BatchMode=yes${command.slice(program.length)}`;
};
