/**
 * Talks to HAProxy's runtime API on a node, as section 9.3 of its management guide describes it. The API answers an
 * unknown command or server with a text and no error code, so callers read the state again after a change.
 */

import type { LiveServer } from '../../model/backends.ts';
import { type Command, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asRoot, type RootAccess } from '../sudo/as-root.ts';

const SOCKET_PATH = /^\/[\w./-]{1,106}$/u;
/** Names are sent back in a command, in which a semicolon would begin another one. */
const NAME = /^\w[\w.:-]{0,99}$/u;
const MAX_OUTPUT_BYTES = 8 * 1024 ** 2;

const PERL_CLIENT = '$s = IO::Socket::UNIX->new(shift) or exit 1; print $s scalar <STDIN>; print <$s>';

/** The programs that can connect to a Unix socket. Few hosts lack both: Debian's base system has Perl. */
const CLIENTS: Readonly<Record<string, (socket: string) => Command>> = {
  // By default, socat waits only half a second for the response.
  socat: (socket) => ['-t', '5', 'stdio', `unix-connect:${socket}`],
  perl: (socket) => ['-MIO::Socket::UNIX', '-e', PERL_CLIENT, socket],
};

/** Whether a command in sudo's log is one of `CLIENTS`. The audit log has the changes that they make. */
export const isRuntimeClient = (command: string): boolean =>
  /^\S*\/(?:socat -t 5 stdio unix-connect:|perl -MIO::Socket::UNIX .{0,80}new\(shift\))/u.test(command) &&
  command.includes('haproxy');

const SURVEY = `command -v ${Object.keys(CLIENTS).join(' || command -v ')}; test -w "$0" && echo writable; true`;

/**
 * Resolves with the command that connects to the socket, or with why this account cannot. A sudo that needs a password
 * is not used, because the password and the API's commands would share the standard input. Never rejects.
 */
export const findClient = async (
  shell: NodeShell,
  socket: string | undefined,
  { mode }: RootAccess,
): Promise<{ readonly client: Command } | { readonly problem: string }> => {
  if (socket === undefined || !SOCKET_PATH.test(socket))
    return { problem: 'it has no Unix "stats socket" with "level admin"' };
  const lines = await shell.lines(['sh', '-c', SURVEY, socket]);
  if (lines === undefined) return { problem: 'its node did not answer' };
  const program = Object.keys(CLIENTS).find((name) => lines.some((line) => line.endsWith(`/${name}`)));
  const args = program && CLIENTS[program]?.(socket);
  if (!args) return { problem: 'its node has neither socat nor perl' };
  const client = [program, ...args];
  if (lines.includes('writable')) return { client };
  const permitted = mode === 'silent' ? await asRoot(shell, client, { mode }) : undefined;
  return permitted !== undefined && 'argv' in permitted
    ? { client: permitted.argv }
    : { problem: `this account may not use ${socket} (see docs/rights.md)` };
};

/** The bits of `srv_admin_state`. One more bit says that the configuration once disabled the server. */
const FORCED_MAINTENANCE = 0x01;
const FORCED_DRAIN = 0x08;
/** The server has the option `track`, and the server that it tracks is drained. */
const INHERITED_DRAIN = 0x10;
const DISABLED_AT_START = 0x04;
/** The values of `srv_op_state` in which a server gets requests: during its `slowstart`, and afterwards. */
const SERVING_STATES = ['1', '2'];

/** Parses the rows of a table whose header line begins with `# FIRST`. */
const rowsOf = (lines: readonly string[], firstColumn: string, separator: string) => {
  const start = lines.findIndex((line) => line.startsWith(`# ${firstColumn}${separator}`));
  const end = lines.indexOf('', start);
  const columns = lines[start]?.slice(2).split(separator) ?? [];
  return (start < 0 ? [] : lines.slice(start + 1, end < 0 ? undefined : end)).map((line) => {
    const values = line.split(separator);
    return (column: string): string => values[columns.indexOf(column)] ?? '';
  });
};

const adminStateOf = (flags: number, weight: number): LiveServer['admin'] => {
  const drainFlags = FORCED_DRAIN | INHERITED_DRAIN;
  if ((flags & ~(drainFlags | DISABLED_AT_START)) !== 0 || weight === 0) return 'disabled';
  return flags & drainFlags ? 'drained' : 'ready';
};

/**
 * Says how a disabled server was taken out, if the runtime API can undo that. It cannot end a maintenance that is
 * inherited or due to DNS, and has no weight to restore if the configuration gives none.
 */
const disabledByOf = (flags: number, weight: number, configuredWeight: number): LiveServer['disabledBy'] => {
  const isReversible = (flags & ~(FORCED_MAINTENANCE | FORCED_DRAIN | DISABLED_AT_START)) === 0;
  if (!isReversible || adminStateOf(flags, weight) !== 'disabled' || weight + configuredWeight === 0)
    return undefined;
  return [
    ...(flags & FORCED_MAINTENANCE ? ['maintenance' as const] : []),
    ...(weight === 0 ? ['weight' as const] : []),
  ];
};

/** Clients are taken to have left a server after this long without a request, s. */
const IDLE_SECONDS = 600;

export type RuntimeServer = LiveServer & {
  readonly backend: string;
  readonly name: string;
  /** The requests or connections that the server has, or that are queued for it. */
  readonly sessions: number;
  readonly isHttp: boolean;
  /** The server itself was told to drain, as opposed to only the server that it tracks. */
  readonly hasOwnDrain: boolean;
};

/** Parses the responses to `show servers state` and `show stat`. A server that is not in both is left out. */
const parseServers = (lines: readonly string[]): readonly RuntimeServer[] => {
  const stats = new Map(
    rowsOf(lines, 'pxname', ',').map((row) => [`${row('pxname')}/${row('svname')}`, row]),
  );
  return rowsOf(lines, 'be_id', ' ').flatMap((row): RuntimeServer | [] => {
    const backend = row('be_name');
    const name = row('srv_name');
    const stat = stats.get(`${backend}/${name}`);
    if (stat === undefined || !NAME.test(backend) || !NAME.test(name)) return [];
    const flags = Number(row('srv_admin_state'));
    const weight = Number(row('srv_uweight'));
    // `lastsess` is -1 if the server has never had a session.
    const idleSeconds = Number(stat('lastsess'));
    return {
      backend,
      name,
      admin: adminStateOf(flags, weight),
      disabledBy: disabledByOf(flags, weight, Number(row('srv_iweight'))),
      ...((idleSeconds < 0 || idleSeconds > IDLE_SECONDS) && { isIdle: true }),
      isUp: SERVING_STATES.includes(row('srv_op_state')),
      hasOwnDrain: (flags & FORCED_DRAIN) !== 0,
      sessions: Number(stat('scur')) + Number(stat('qcur')) || 0,
      isHttp: stat('mode') === 'http',
    };
  });
};

/** Sends `change`, if given, and resolves with all servers after it; undefined without a valid response. */
export const queryServers = async (
  shell: NodeShell,
  client: Command,
  change?: string,
): Promise<readonly RuntimeServer[] | undefined> => {
  const input = `${[...(change ? [change] : []), 'show servers state', 'show stat -1 4 -1'].join('; ')}\n`;
  const servers = parseServers((await shell.lines(client, { input, maxBytes: MAX_OUTPUT_BYTES })) ?? []);
  return servers.length === 0 ? undefined : servers;
};

/** Captures the backend, the server and the age in a line of `show sess`. An age has up to two units, as in 1m30s. */
const SESSION = / be=(\S{1,100}) srv=(\S{1,100}) .{0,80}?\bage=(\w{1,20})/u;

/**
 * Resolves with the servers, as "BACKEND/SERVER", that have a request or a connection which is at least `minAgeMs` old.
 * That limit must be less than a minute. Only the beginning of a long list is read.
 */
export const serversWithLastingWork = async (
  shell: NodeShell,
  client: Command,
  minAgeMs: number,
): Promise<ReadonlySet<string>> => {
  const result = await shell.run(client, { input: 'show sess\n', maxBytes: MAX_OUTPUT_BYTES });
  return new Set(
    linesOf(result.ok ? result.stdout : '').flatMap((line) => {
      const [, backend, server, age = ''] = SESSION.exec(line) ?? [];
      const isLasting = /\d[mhd]/u.test(age) || Number.parseInt(age, 10) * 1000 >= minAgeMs;
      return isLasting ? `${backend}/${server}` : [];
    }),
  );
};

const PROCESS_TABLE = ['ps', '-A', '-o', 'pid=', '-o', 'ppid=', '-o', 'comm='];

/**
 * Resolves with whether a worker from before a reload still runs beside the one that answers on the socket. Such a
 * worker finishes its requests, which the API does not count. Resolves with undefined if that could not be read.
 */
export const hasOldWorker = async (shell: NodeShell, client: Command): Promise<boolean | undefined> => {
  const [info, table] = await Promise.all([
    shell.run(client, { input: 'show info\n' }),
    shell.run(PROCESS_TABLE, { maxBytes: MAX_OUTPUT_BYTES }),
  ]);
  if (!info.ok || !table.ok || table.truncated) return undefined;
  const [, currentPid] = /^Pid: (\d+)$/mu.exec(info.stdout) ?? [];
  const processes = linesOf(table.stdout).map((line) => {
    const [pid, parent, name] = line.trim().split(/\s+/u);
    return { pid, parent, name };
  });
  const current = processes.find(({ pid }) => pid === currentPid);
  return (
    current &&
    processes.some((one) => one !== current && one.parent === current.parent && one.name === current.name)
  );
};
