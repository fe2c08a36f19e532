/** Builds the command line of the OpenSSH client. */
import { remoteCommand } from '../../model/text/shell-quote.ts';

export type SshDestination = {
  /** An alias of ssh_config, a host name or an address. */
  readonly target: string;
  readonly configFile?: string;
  readonly user?: string;
  /** `Key=value`, each passed with -o. */
  readonly options?: readonly string[];
};

/** How to reach one node. */
export type SshEndpoint = SshDestination & {
  /** `Key=value`, each passed with -o. They cannot override the settings that the console depends on. */
  readonly options: readonly string[];
  readonly connectTimeoutMs: number;
  /** The connection uses a ProxyCommand from the operator's ssh_config, which may wait for a browser sign-on. */
  readonly hasTunnel?: boolean;
  /** The ProxyCommand is a program such as `nc`, which only carries bytes and never asks for a sign-on. */
  readonly isPlainRelay?: boolean;
  /** The login gets extra time, because this host or a jump host has a tunnel or a long ConnectTimeout. */
  readonly isSlow?: boolean | undefined;
  readonly controlPath: string;
  /** The variables from SendEnv and SetEnv in ssh_config, which are sent with each command. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The client is older than OpenSSH 8.7. */
  readonly isOldClient?: boolean;
  /** The ProxyCommand that replaces a ProxyJump. `openFailure` returns the jump host's last forwarding error. */
  readonly proxy?: { readonly command: string; readonly openFailure?: () => string };
  /** Stops a ProxyCommand from prompting: a stub for SSH_ASKPASS and, if possible, the command with BatchMode. */
  readonly unattended?: { readonly askpass: string; readonly proxyCommand?: string | undefined };
};

/**
 * `master` opens and keeps the connection; with `waitsForApproval` it waits two minutes for the login to be approved.
 * `shell` (an interactive login) and `forward` (`ssh -W`) use an existing master. `login-test` opens a separate
 * connection, runs only `true`, and writes debug messages to stderr. A master with `batch` never prompts.
 */
export type SshRole =
  | { readonly kind: 'master'; readonly batch: boolean; readonly waitsForApproval?: boolean }
  | { readonly kind: 'login-test' }
  | { readonly kind: 'shell' }
  | { readonly kind: 'forward'; readonly to: string };

/**
 * These settings override ssh_config, because the console cannot control a client that forks, has no stdin or prints
 * extra debug messages. Clients before OpenSSH 8.7 reject them.
 */
export const SETTINGS_OF_8_7 = ['ForkAfterAuthentication=no', 'StdinNull=no', 'LogVerbose=none'] as const;

/** The time allowed for approving a login in the browser. It equals sshd's default LoginGraceTime. */
export const APPROVAL_MS = 120_000;

/** Printed on stderr in place of a prompt that nobody could have answered. */
export const PROMPT_MARKER = 'plasmatop: the ProxyCommand asks a question';

export const destinationArgv = ({ configFile, user, options = [] }: SshDestination): string[] => [
  ...(configFile === undefined ? [] : ['-F', configFile]),
  ...(user === undefined ? [] : ['-l', user]),
  ...options.flatMap((option) => ['-o', option]),
];

/**
 * Builds a ProxyCommand that reuses an open connection to a jump host and never prompts. Without `controlPath`, it uses
 * the operator's own ControlMaster from ssh_config.
 */
export const proxyThrough = (hop: SshDestination, controlPath?: string): string => {
  // ProxyJump is hashed into the name of the operator's control socket (%C), so it must not be overridden there.
  const noFallback = controlPath === undefined ? [] : ['ProxyCommand=false'];
  const settings = ['BatchMode=yes', 'ControlMaster=no', 'LogLevel=ERROR', ...noFallback];
  const argv = [
    'ssh',
    ...(controlPath === undefined ? [] : ['-S', controlPath.replaceAll('%', '%%')]),
    ...settings.flatMap((setting) => ['-o', setting]),
    ...destinationArgv(hop),
  ];
  const quoteForProxyCommand = (parts: readonly string[]): string =>
    remoteCommand(parts).replaceAll('%', '%%');
  return `${quoteForProxyCommand(argv)} -W '[%h]:%p' -- ${quoteForProxyCommand([hop.target])}`;
};

/** The environment for a login without prompts. Clients before 8.4 use SSH_ASKPASS only if DISPLAY is set. */
export const unattendedEnvironment = ({ unattended }: SshEndpoint): Readonly<Record<string, string>> =>
  unattended === undefined
    ? {}
    : { SSH_ASKPASS: unattended.askpass, SSH_ASKPASS_REQUIRE: 'force', DISPLAY: 'none' };

/**
 * `ssh -W` reports an accepted connection only at DEBUG1. Below INFO, a master prints neither the banner nor the reason
 * why a forwarded connection failed.
 */
const LOG_LEVELS: Readonly<Record<SshRole['kind'], string>> = {
  master: 'INFO',
  'login-test': 'DEBUG1',
  forward: 'DEBUG1',
  shell: 'ERROR',
};

const mayPrompt = (role: SshRole): boolean => role.kind === 'master' && !role.batch;

const connectTimeoutSeconds = ({ connectTimeoutMs, hasTunnel }: SshEndpoint): number => {
  // ssh must not give up a tunnel that waits for a sign-on, so the console's own deadline applies to tunnels.
  const connectMs = connectTimeoutMs + (hasTunnel ? APPROVAL_MS : 0);
  return Math.max(1, Math.ceil(connectMs / 1000));
};

/** The settings that need OpenSSH 8.7. The extra debug messages of a master name the server's version. */
const newClientSettings = (role: SshRole): readonly string[] =>
  role.kind === 'master'
    ? ['LogVerbose=*:compat_banner():*', ...SETTINGS_OF_8_7]
    : [...SETTINGS_OF_8_7, 'SessionType=default'];

const proxySettings = ({ proxy, unattended }: SshEndpoint, role: SshRole): readonly string[] => {
  // Without a master, ssh would open a connection of its own. This makes it fail at once with a message, because ssh
  // itself may print none.
  if (role.kind === 'shell' || role.kind === 'forward')
    return ["ProxyCommand=sh -c 'echo plasmatop: no connection to share >&2'"];
  const command = proxy?.command ?? (mayPrompt(role) ? undefined : unattended?.proxyCommand);
  return command === undefined ? [] : [`ProxyCommand=${command}`];
};

/** The values for `-o`. When an option is given twice, ssh uses the first value. */
const sshSettings = (endpoint: SshEndpoint, role: SshRole): readonly string[] => [
  `BatchMode=${mayPrompt(role) ? 'no' : 'yes'}`,
  `ControlMaster=${role.kind === 'master' ? 'yes' : 'no'}`,
  'ControlPersist=no',
  `ConnectTimeout=${connectTimeoutSeconds(endpoint)}`,
  // The console retries by itself (see retry.ts).
  'ConnectionAttempts=1',
  'ClearAllForwardings=yes',
  'PermitLocalCommand=no',
  'RemoteCommand=none',
  `LogLevel=${LOG_LEVELS[role.kind]}`,
  ...(role.kind === 'login-test' ? ['FingerprintHash=sha256'] : []),
  ...(endpoint.isOldClient ? [] : newClientSettings(role)),
  ...proxySettings(endpoint, role),
  ...endpoint.options,
  'ServerAliveInterval=5',
  // During the login, ssh waits for the server only for the interval times this count.
  `ServerAliveCountMax=${role.kind === 'master' && role.waitsForApproval ? 24 : 2}`,
];

/** The arguments of `ssh`, without `ssh` itself. */
export const sshArgv = (endpoint: SshEndpoint, role: SshRole): string[] => [
  ...destinationArgv({ ...endpoint, options: [] }),
  '-S',
  role.kind === 'login-test' ? 'none' : endpoint.controlPath.replaceAll('%', '%%'),
  role.kind === 'shell' ? '-tt' : '-T',
  '-a',
  '-x',
  ...sshSettings(endpoint, role).flatMap((setting) => ['-o', setting]),
  ...(role.kind === 'master' ? ['-N'] : []),
  ...(role.kind === 'forward' ? ['-W', role.to] : []),
  '--',
  endpoint.target,
  ...(role.kind === 'login-test' ? ['true'] : []),
];
