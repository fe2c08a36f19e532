/**
 * Logs in to each jump host once, for all hosts behind it. By default, ssh starts a second ssh for each ProxyJump, and
 * BatchMode does not apply to that process. Without a terminal it sends empty passwords until the account is locked.
 */
import { access, constants, writeFile } from 'node:fs/promises';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { type Destination, PROMPT_MARKER, proxyThrough, type SshEndpoint } from './argv.ts';
import { atJump } from './classify.ts';
import { CLOSING, NO_MASTER } from './connection.ts';
import { type EffectiveSsh, effectiveSsh, hasOwnMaster } from './effective.ts';
import { createLogin, LOGIN_GRACE_MS, type Login } from './login.ts';
import { waitAtMost } from './wait.ts';

/** `[user@]host[:port]`, where an address may stand in brackets. */
const JUMP = /^(?:ssh:\/\/)?(?:(.{1,255})@)?(?:\[([^\]]{1,255})\]|([^:@]+))(?::(\d+))?$/u;

/** Parses the last host of a ProxyJump list. The hosts before it become its own ProxyJump. */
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

/** A ProxyCommand that consists of one program that only carries bytes. */
const PLAIN_RELAY =
  /^(?:exec )?(?:\/[\w/.-]{0,200}\/)?(?:nc|ncat|netcat|socat|connect|corkscrew|ssh) [^;&|`$]*$/u;

/** An argument that neither ssh nor a shell would expand. */
const PLAIN = /^[\w@/.~][\w@/.:,=+-]*$/u;
const TO_THE_HOST = /^(["']?)(?:%h|\[%h\]):%p\1$/u;
const OPTION_OF: Readonly<Record<string, string>> = { '-p': 'Port=', '-i': 'IdentityFile=', '-o': '' };

/** Parses a ProxyCommand such as `ssh -W %h:%p bastion`, which equals a ProxyJump; undefined for other commands. */
export const hopOfCommand = (command: string): Destination | undefined => {
  const [program, ...args] = command.split(/\s+/u);
  if (program !== 'ssh' && program !== '/usr/bin/ssh') return undefined;
  const options: string[] = [];
  const given = new Map<string, string>();
  for (let arg = args.shift(); arg !== undefined; arg = args.shift()) {
    if (/^-[qAaxT]+$/u.test(arg)) continue;
    const [flag, value = ''] = arg.startsWith('-') ? [arg, args.shift()] : ['target', arg];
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
 * Returns the jump host that ssh would use; undefined for a direct connection or an unrecognised ProxyCommand.
 * `configFile` is the argument of -F, which is the only setting that ssh passes on to a ProxyJump.
 */
export const hopOf = (
  { jump, proxyCommand }: EffectiveSsh,
  configFile: string | undefined,
): Destination | undefined => {
  if (jump !== undefined) return lastJump(jump, configFile);
  return proxyCommand === undefined ? undefined : hopOfCommand(proxyCommand);
};

/** Adds BatchMode to a ProxyCommand that starts ssh; undefined if it starts another program. */
const inBatchMode = (command: string): string | undefined => {
  const [program] = /^(?:\S*\/)?ssh(?=\s)/u.exec(command) ?? [];
  return program && `${program} -o BatchMode=yes${command.slice(program.length)}`;
};

export type Jump = { readonly name: string; readonly login: Login };

export type JumpsOptions = {
  /** Returns the function that gives the settings of a new login, with a socket of its own. */
  readonly endpointFor: (to: Destination) => () => Promise<SshEndpoint | SshFailure>;
  readonly clock: Clock;
};

/** The tunnels of cloud providers often need more time than a plain connection gets. */
const TUNNEL_MS = 10_000;

const LOOP: SshFailure = {
  kind: 'config',
  detail: 'the jump hosts form a loop',
  remedy: 'correct ProxyJump in ssh_config',
};

/** The SSH_ASKPASS program for an ssh within a ProxyCommand. It kills that ssh before it sends an empty password. */
const ASKPASS_STUB = `#!/bin/sh
[ "$SSH_ASKPASS_PROMPT" != none ] || exit 0
echo "${PROMPT_MARKER}" >&2
kill "$PPID"
`;

const NO_ASKPASS: SshFailure = {
  kind: 'config',
  detail: 'the script that keeps a ProxyCommand from sending empty passwords cannot run',
  remedy: 'set TMPDIR to a directory that you may write to, and that is not mounted noexec',
};

/** Installs the askpass stub. Undefined if the stub cannot be run, because ssh would then send an empty password. */
const withoutPrompts = async (to: SshEndpoint, command: string): Promise<SshEndpoint | undefined> => {
  const askpass = `${to.controlPath}.ask`;
  try {
    await writeFile(askpass, ASKPASS_STUB, { mode: 0o700 });
    await access(askpass, constants.X_OK);
  } catch {
    return undefined;
  }
  return { ...to, unattended: { askpass, proxyCommand: inBatchMode(command) } };
};

export const createJumps = ({ endpointFor, clock }: JumpsOptions) => {
  const jumps = new Map<string, Jump>();
  const through = new WeakMap<Login, Jump>();
  /** For each jump host, the callbacks for its next change of state. */
  const waiting = new Map<Login, Set<() => void>>();
  /** For each jump host, the logins that failed because of it. They are retried when it is up. */
  const held = new Map<Login, Set<Login>>();

  /** Returns the jump hosts that the last attempt of `login` used, the nearest first. */
  const before = (login: Login): readonly Jump[] => {
    const jump = through.get(login);
    return jump === undefined ? [] : [...before(jump.login), jump];
  };

  const open = (hop: Destination): Jump => {
    const endpoint = endpointFor(hop);
    const login: Login = createLogin({
      endpoint: async (signal, onWaiting) => {
        const to = await endpoint();
        return 'remedy' in to ? to : route(login, to, signal, onWaiting);
      },
      limit: (start) => void start(),
      clock,
      onState: ({ state }) => {
        if (state === 'connecting') return;
        for (const wake of waiting.get(login) ?? []) wake();
        if (state !== 'up') return;
        login.noteUse();
        for (const behind of held.get(login) ?? []) void behind.connect();
        held.delete(login);
      },
    });
    waiting.set(login, new Set());
    return { name: hop.target, login };
  };

  /** Waits until a login has left `connecting`. Unlike `ready`, it returns while an approval is still pending. */
  const settled = (login: Login, signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const wake = (): void => {
        waiting.get(login)?.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      waiting.get(login)?.add(wake);
      signal.addEventListener('abort', wake);
      const { state } = login.state();
      if (state === 'none') void login.connect();
      else if (state !== 'connecting') wake();
    });

  /**
   * Adds the route from ssh_config to an endpoint of `login`, and waits for its jump host. `onWaiting` is called if the
   * login to the jump host seems to wait for an approval. Never rejects.
   */
  const route = async (
    login: Login,
    given: SshEndpoint,
    signal: AbortSignal,
    onWaiting?: (why: SshFailure) => void,
  ): Promise<SshEndpoint | SshFailure> => {
    const effective = await effectiveSsh(given, clock, signal);
    through.delete(login);
    // Do not try without the configuration: ssh might use a jump host that is not handled here.
    if (!effective.ok) return signal.aborted ? CLOSING : effective.failure;
    const hop = hopOf(effective.ssh, given.configFile);
    const { proxyCommand, proxied, environment } = effective.ssh;
    const hasTunnel = proxied && hop === undefined;
    const { connectTimeoutMs = Math.max(given.connectTimeoutMs, hasTunnel ? TUNNEL_MS : 0) } = effective.ssh;
    const isSlow = hasTunnel || connectTimeoutMs > given.connectTimeoutMs;
    const isPlainRelay = PLAIN_RELAY.test(proxyCommand ?? '');
    const to = { ...given, environment, connectTimeoutMs, hasTunnel, isPlainRelay, isSlow };
    if (hop === undefined) {
      if (proxyCommand === undefined) return to;
      // The ProxyCommand of SSSD never prompts, so it works without the stub.
      return (await withoutPrompts(to, proxyCommand)) ?? (proxied ? NO_ASKPASS : to);
    }

    const key = JSON.stringify(hop);
    const known = jumps.get(key)?.login;
    if (known?.connection()?.isWorn()) known.renew(true);
    if (known?.connection() === undefined && (await hasOwnMaster(hop, clock, signal)))
      return { ...to, proxy: { command: proxyThrough(hop) } };
    if (signal.aborted) return CLOSING;
    const jump = jumps.get(key) ?? open(hop);
    jumps.set(key, jump);
    if ([...before(jump.login), jump].some((one) => one.login === login)) return LOOP;
    through.set(login, jump);
    await settled(jump.login, signal);
    const problem = jump.login.problem();
    if (problem?.kind === 'approval' && !signal.aborted) {
      // This may be only a slow login after an ordinary banner with a link.
      onWaiting?.(atJump(problem, jump.name));
      await waitAtMost(jump.login.ready(), to.connectTimeoutMs + LOGIN_GRACE_MS, signal);
    }
    if (signal.aborted) return CLOSING;
    const connection = jump.login.connection();
    if (connection !== undefined) {
      const command = proxyThrough(hop, connection.endpoint.controlPath);
      const proxy = { command, openFailure: connection.openFailure };
      return { ...to, proxy, isSlow: isSlow || connection.endpoint.isSlow };
    }
    held.set(jump.login, (held.get(jump.login) ?? new Set<Login>()).add(login));
    return atJump(jump.login.problem() ?? NO_MASTER, jump.name);
  };

  return { route, before, logins: () => [...jumps.values()].map(({ login }) => login) };
};
