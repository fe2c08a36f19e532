/**
 * Logs in to each jump host once, for all hosts behind it. By default, ssh starts a second ssh for each ProxyJump, and
 * BatchMode does not apply to that process. Without a terminal it sends empty passwords until the account is locked.
 */
import { access, constants, writeFile } from 'node:fs/promises';
import type { Clock } from '../../lib/clock.ts';
import type { SshFailure } from '../../model/observation.ts';
import { PROMPT_MARKER, proxyThrough, type SshDestination, type SshEndpoint } from './argv.ts';
import { jumpHostFailure } from './classify-failure.ts';
import { type EffectiveSsh, effectiveSsh, hasOperatorMaster } from './effective-config.ts';
import { createLogin, LOGIN_GRACE_MS, type Login, type NamedLogin } from './login.ts';
import { CLOSING, NO_MASTER } from './master-connection.ts';
import { waitAtMost } from './wait.ts';

/** `[user@]host[:port]`, where an address may stand in brackets. */
const JUMP = /^(?:ssh:\/\/)?(?:(.{1,255})@)?(?:\[([^\]]{1,255})\]|([^:@]+))(?::(\d+))?$/u;

/** Parses the last host of a ProxyJump list. The hosts before it become its own ProxyJump. */
const lastJump = (jump: string, configFile: string | undefined): SshDestination | undefined => {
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
const LITERAL_ARGUMENT = /^[\w@/.~][\w@/.:,=+-]*$/u;
const HOST_AND_PORT_TOKENS = /^(["']?)(?:%h|\[%h\]):%p\1$/u;
const OPTION_BY_FLAG: Readonly<Record<string, string>> = { '-p': 'Port=', '-i': 'IdentityFile=', '-o': '' };

const FLAGS_WITHOUT_VALUE = /^-[qAaxT]+$/u;

type SshArgument = { readonly flag: string; readonly value: string };

/** Pairs each flag of ssh with its value, and drops those that take none. The host gets the pseudo flag `target`. */
const parseSshArguments = (args: readonly string[]): readonly SshArgument[] => {
  const remaining = [...args];
  const parsed: SshArgument[] = [];
  for (let arg = remaining.shift(); arg !== undefined; arg = remaining.shift()) {
    if (FLAGS_WITHOUT_VALUE.test(arg)) continue;
    if (arg.startsWith('-')) parsed.push({ flag: arg, value: remaining.shift() ?? '' });
    else parsed.push({ flag: 'target', value: arg });
  }
  return parsed;
};

/** Parses a ProxyCommand such as `ssh -W %h:%p bastion`, which equals a ProxyJump; undefined for other commands. */
export const hopOfCommand = (command: string): SshDestination | undefined => {
  const [program, ...args] = command.split(/\s+/u);
  if (program !== 'ssh' && program !== '/usr/bin/ssh') return undefined;
  const options: string[] = [];
  const valueByFlag = new Map<string, string>();
  for (const { flag, value } of parseSshArguments(args)) {
    const allowedValue = flag === '-W' ? HOST_AND_PORT_TOKENS : LITERAL_ARGUMENT;
    if (!allowedValue.test(value) || valueByFlag.has(flag)) return undefined;
    if (flag in OPTION_BY_FLAG) options.push(`${OPTION_BY_FLAG[flag]}${value}`);
    else if (['target', '-W', '-l', '-F'].includes(flag) && !value.startsWith('~'))
      valueByFlag.set(flag, value);
    else return undefined;
  }
  const target = valueByFlag.get('target');
  if (target === undefined || !valueByFlag.has('-W')) return undefined;
  return { target, configFile: valueByFlag.get('-F'), user: valueByFlag.get('-l'), options };
};

/**
 * Returns the jump host that ssh would use; undefined for a direct connection or an unrecognised ProxyCommand.
 * `configFile` is the argument of -F, which is the only setting that ssh passes on to a ProxyJump.
 */
export const hopOf = (
  { jump, proxyCommand }: EffectiveSsh,
  configFile: string | undefined,
): SshDestination | undefined => {
  if (jump !== undefined) return lastJump(jump, configFile);
  return proxyCommand === undefined ? undefined : hopOfCommand(proxyCommand);
};

/** Adds BatchMode to a ProxyCommand that starts ssh; undefined if it starts another program. */
const inBatchMode = (command: string): string | undefined => {
  const [program] = /^(?:\S*\/)?ssh(?=\s)/u.exec(command) ?? [];
  return program && `${program} -o BatchMode=yes${command.slice(program.length)}`;
};

export type JumpsOptions = {
  /** Returns the function that gives the settings of a new login, with a socket of its own. */
  readonly endpointFor: (destination: SshDestination) => () => Promise<SshEndpoint | SshFailure>;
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
  summary: 'this host has no usable temporary directory',
  detail: 'the script that keeps a ProxyCommand from sending empty passwords cannot run',
  remedy: 'set TMPDIR to a directory that you may write to, and that is not mounted noexec',
};

/** Installs the askpass stub. Undefined if the stub cannot be run, because ssh would then send an empty password. */
const withoutPrompts = async (endpoint: SshEndpoint, command: string): Promise<SshEndpoint | undefined> => {
  const askpass = `${endpoint.controlPath}.ask`;
  try {
    await writeFile(askpass, ASKPASS_STUB, { mode: 0o700 });
    await access(askpass, constants.X_OK);
  } catch {
    return undefined;
  }
  return { ...endpoint, unattended: { askpass, proxyCommand: inBatchMode(command) } };
};

/** Adds the settings of ssh_config to an endpoint. A tunnel is a ProxyCommand that is not recognised as a jump host. */
const withSshConfig = (
  endpoint: SshEndpoint,
  config: EffectiveSsh,
  hop: SshDestination | undefined,
): SshEndpoint => {
  const hasTunnel = config.proxied && hop === undefined;
  const connectTimeoutMs =
    config.connectTimeoutMs ?? Math.max(endpoint.connectTimeoutMs, hasTunnel ? TUNNEL_MS : 0);
  return {
    ...endpoint,
    environment: config.environment,
    connectTimeoutMs,
    hasTunnel,
    isPlainRelay: PLAIN_RELAY.test(config.proxyCommand ?? ''),
    isSlow: hasTunnel || connectTimeoutMs > endpoint.connectTimeoutMs,
  };
};

/** Returns the endpoint of a host without a jump host. Its ProxyCommand, if any, is kept from prompting. */
const routeWithoutJump = async (
  endpoint: SshEndpoint,
  { proxyCommand, proxied }: EffectiveSsh,
): Promise<SshEndpoint | SshFailure> => {
  if (proxyCommand === undefined) return endpoint;
  // The ProxyCommand of SSSD never prompts, so it works without the stub.
  return (await withoutPrompts(endpoint, proxyCommand)) ?? (proxied ? NO_ASKPASS : endpoint);
};

type RouteRequest = {
  readonly login: Login;
  readonly endpoint: SshEndpoint;
  readonly signal: AbortSignal;
  readonly onWaiting: ((failure: SshFailure) => void) | undefined;
};

/** Creates the registry of jump hosts, which all nodes share. */
export const createJumps = ({ endpointFor, clock }: JumpsOptions) => {
  const jumps = new Map<string, NamedLogin>();
  const jumpByLogin = new WeakMap<Login, NamedLogin>();
  /** For each jump host, the callbacks for its next change of state. */
  const stateListeners = new Map<Login, Set<() => void>>();
  /** For each jump host, the logins that failed because of it. They are retried when it is up. */
  const blockedLogins = new Map<Login, Set<Login>>();

  /** Returns the jump hosts that the last attempt of `login` used, the nearest first. */
  const jumpsOf = (login: Login): readonly NamedLogin[] => {
    const jump = jumpByLogin.get(login);
    return jump === undefined ? [] : [...jumpsOf(jump.login), jump];
  };

  const createJump = (hop: SshDestination): NamedLogin => {
    const endpoint = endpointFor(hop);
    const login: Login = createLogin({
      endpoint: async (signal, onWaiting) => {
        const resolved = await endpoint();
        return 'remedy' in resolved ? resolved : route(login, resolved, signal, onWaiting);
      },
      limit: (start) => void start(),
      clock,
      onState: ({ state }) => {
        if (state === 'connecting') return;
        for (const wake of stateListeners.get(login) ?? []) wake();
        if (state !== 'up') return;
        login.noteUse();
        for (const blockedLogin of blockedLogins.get(login) ?? []) void blockedLogin.connect();
        blockedLogins.delete(login);
      },
    });
    stateListeners.set(login, new Set());
    return { name: hop.target, login };
  };

  /** Waits until a login has left `connecting`. Unlike `ready`, it returns while an approval is still pending. */
  const waitUntilSettled = (login: Login, signal: AbortSignal): Promise<void> =>
    new Promise((resolve) => {
      const wake = (): void => {
        stateListeners.get(login)?.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      stateListeners.get(login)?.add(wake);
      signal.addEventListener('abort', wake);
      const { state } = login.state();
      if (state === 'none') void login.connect();
      else if (state !== 'connecting') wake();
    });

  /** Routes through the operator's ControlMaster for `hop` if there is one, and otherwise through our shared login. */
  const routeThroughJump = async (
    hop: SshDestination,
    { login, endpoint, signal, onWaiting }: RouteRequest,
  ): Promise<SshEndpoint | SshFailure> => {
    const key = JSON.stringify(hop);
    const existingLogin = jumps.get(key)?.login;
    if (existingLogin?.connection()?.needsReplacement()) existingLogin.renew({ retireNow: true });
    if (existingLogin?.connection() === undefined && (await hasOperatorMaster(hop, clock, signal)))
      return { ...endpoint, proxy: { command: proxyThrough(hop) } };
    if (signal.aborted) return CLOSING;
    const jump = jumps.get(key) ?? createJump(hop);
    jumps.set(key, jump);
    if ([...jumpsOf(jump.login), jump].some((routeJump) => routeJump.login === login)) return LOOP;
    jumpByLogin.set(login, jump);
    await waitUntilSettled(jump.login, signal);
    const problem = jump.login.problem();
    if (problem?.kind === 'approval' && !signal.aborted) {
      // This may be only a slow login after an ordinary banner with a link.
      onWaiting?.(jumpHostFailure(problem, jump.name));
      await waitAtMost(jump.login.ready(), endpoint.connectTimeoutMs + LOGIN_GRACE_MS, signal);
    }
    if (signal.aborted) return CLOSING;
    const connection = jump.login.connection();
    if (connection !== undefined) {
      const command = proxyThrough(hop, connection.endpoint.controlPath);
      const proxy = { command, openFailure: connection.openFailure };
      return { ...endpoint, proxy, isSlow: endpoint.isSlow || connection.endpoint.isSlow };
    }
    blockedLogins.set(jump.login, (blockedLogins.get(jump.login) ?? new Set<Login>()).add(login));
    return jumpHostFailure(jump.login.problem() ?? NO_MASTER, jump.name);
  };

  /**
   * Adds the route from ssh_config to an endpoint of `login`, and waits for its jump host. `onWaiting` is called if the
   * login to the jump host seems to wait for an approval. Never rejects.
   */
  const route = async (
    login: Login,
    baseEndpoint: SshEndpoint,
    signal: AbortSignal,
    onWaiting?: (failure: SshFailure) => void,
  ): Promise<SshEndpoint | SshFailure> => {
    const effective = await effectiveSsh(baseEndpoint, clock, signal);
    jumpByLogin.delete(login);
    // Do not try without the configuration: ssh might use a jump host that is not handled here.
    if (!effective.ok) return signal.aborted ? CLOSING : effective.failure;
    const hop = hopOf(effective.ssh, baseEndpoint.configFile);
    const endpoint = withSshConfig(baseEndpoint, effective.ssh, hop);
    if (hop === undefined) return routeWithoutJump(endpoint, effective.ssh);
    return routeThroughJump(hop, { login, endpoint, signal, onWaiting });
  };

  return { route, jumpsOf, logins: () => [...jumps.values()].map(({ login }) => login) };
};
