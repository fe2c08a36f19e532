/** The commands of a simulated node: those that the console sends, and those that an operator would type. */

import { hash } from 'node:crypto';
import { marker } from '../../observe/collect/parts.ts';
import { READ_SCRIPT } from '../../observe/files/read-ranges.ts';
import { LIST_PROCESSES } from '../../observe/host/activity.ts';
import { JOBS_SCRIPT } from '../../observe/jobs/script.ts';
import { SUMMARY_SCRIPT } from '../../observe/journal/journal-summary.ts';
import { NAMES_SCRIPT } from '../../observe/names/script.ts';
import { diskAt, loadAt, memoryAt, nodeCpuMs, unitCpuMs, unitMemoryAt } from '../sim/usage.ts';
import { isLogListing, listLogs, readLogs } from './access-log.ts';
import { journalctl, summariseJournal } from './journalctl.ts';
import {
  done,
  failed,
  isRoot,
  monotonicMs,
  polkitOf,
  type Reply,
  type Shell,
  systemdDate,
  UsageError,
} from './reply.ts';
import { find, ln, rm } from './shared-memory.ts';
import { cgroupFile, waitingConnections } from './slowness.ts';
import { reboot, systemctl, unitFile } from './systemctl.ts';

type Command = (shell: Shell, args: readonly string[]) => Reply;

const uptimeMs = (shell: Shell): number => monotonicMs(shell.manager, shell.world.nowMs);

const MEMORY_KIB = 8_048_560;
const DISK_KIB = 41_151_808;

/** The load averages over the last 1, 5 and 15 minutes. */
const loads = ({ node, world }: Shell): readonly string[] =>
  [1, 5, 15].map((minutes) => {
    const samples = Array.from({ length: minutes }, (_, ago) => loadAt(node, world.nowMs - ago * 60_000));
    return (samples.reduce((sum, load) => sum + load) / minutes).toFixed(2);
  });

const meminfo = ({ node, world }: Shell): string => {
  const available = Math.round(MEMORY_KIB * (1 - memoryAt(node, world.nowMs)));
  const sizes = {
    MemTotal: MEMORY_KIB,
    MemFree: Math.round(available / 2),
    MemAvailable: available,
    SwapTotal: 0,
    SwapFree: 0,
  };
  return Object.entries(sizes)
    .map(([name, kib]) => `${`${name}:`.padEnd(16)}${String(kib).padStart(8)} kB\n`)
    .join('');
};

const freeDiskKib = ({ node, world }: Shell): number =>
  Math.round(DISK_KIB * (1 - diskAt(node, world.nowMs)));

const PROC: Readonly<Record<string, string>> = {
  '/proc/pressure/memory': 'some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n',
  '/proc/pressure/io': 'some avg10=0.05 avg60=0.02 avg300=0.01 total=7312044\n',
  '/proc/sys/kernel/osrelease': '6.1.0-28-amd64\n',
  '/proc/locks': '',
  '/proc/vmstat': 'oom_kill 0\n',
  '/proc/self/mountinfo': '22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw\n',
};

/** Each running service has one process. */
const processesOf = ({ world, manager }: Shell) =>
  world.topology.services.flatMap(({ name, unit }) => {
    const { active, pid } = manager.unit(unit) ?? {};
    return active === 'active' && pid ? { pid, name, unit } : [];
  });

const ps: Command = (shell, args) => {
  if (args.includes('pid,stat,cgroup'))
    return done(
      processesOf(shell)
        .map(({ pid, unit }) => `${pid} Ssl 0::/system.slice/${unit}\n`)
        .join(''),
    );
  const lines = processesOf(shell).map(({ pid, name, unit }) => {
    const kib = Math.round(unitMemoryAt(shell.node, unit, shell.world.nowMs) / 1024);
    return `${pid} Ssl ${kib} ${unit} - /usr/bin/${name} --config /etc/${name}/config.toml\n`;
  });
  return done(args.join() === LIST_PROCESSES.slice(1).join() ? lines.join('') : '');
};

const processStat = (shell: Shell, path: string): string | undefined => {
  const process = processesOf(shell).find(({ pid }) => path === `/proc/${pid}/stat`);
  const ticks = process && Math.round(unitCpuMs(shell.node, process.unit, uptimeMs(shell)) / 10);
  return process && `${process.pid} (${process.name}) S ${'0 '.repeat(10)}${ticks} 0\n`;
};

/** Returns the contents of a file on the node; undefined if it does not exist. */
const readFile = (shell: Shell, path: string): string | undefined => {
  switch (path) {
    case '/proc/uptime': {
      const seconds = uptimeMs(shell) / 1000;
      return `${seconds.toFixed(2)} ${(seconds * 3.6).toFixed(2)}\n`;
    }
    case '/proc/loadavg':
      return `${loads(shell).join(' ')} 1/213 4242\n`;
    case '/proc/meminfo':
      return meminfo(shell);
    case '/proc/stat': {
      const busyMs = nodeCpuMs(shell.node, uptimeMs(shell));
      // Four cores, and a hundred ticks in a second.
      const [busy, idle] = [busyMs, uptimeMs(shell) - busyMs].map((ms) => Math.round(ms * 0.4));
      return `cpu  ${busy} 0 0 ${idle} 0 0 0 0 0 0\n`;
    }
    case '/proc/pressure/cpu': {
      // Tasks wait for the CPU more often as the load grows.
      const [load1, load5, load15] = loads(shell);
      return `some avg10=${load1} avg60=${load5} avg300=${load15} total=91237712\n`;
    }
    case '/proc/sys/kernel/random/boot_id':
      return `${shell.manager.bootId}\n`;
    case '/proc/net/dev':
      return `eth0: ${uptimeMs(shell) * 310} 0 0 0 0 0 0 0 ${uptimeMs(shell) * 520}\n`;
    case '/proc/diskstats':
      return `254 0 vda 0 0 ${Math.round(uptimeMs(shell) / 9)} 0 0 0 ${Math.round(uptimeMs(shell) / 2)}\n`;
    default:
      return PROC[path] ?? processStat(shell, path) ?? cgroupFile(shell, path) ?? unitFile(shell, path);
  }
};

/** `grep -s -e PATTERN… FILE…`; a pattern is a plain text, or a dot for every line. */
const grep: Command = (shell, args) => {
  const patterns = args.flatMap((arg, index) => (args[index - 1] === '-e' ? [arg] : []));
  const files = args.filter((arg, index) => !arg.startsWith('-') && args[index - 1] !== '-e');
  const lines = files.flatMap((path) =>
    (readFile(shell, path) ?? '')
      .split('\n')
      .filter((line) => line !== '' && patterns.some((pattern) => pattern === '.' || line.includes(pattern)))
      .map((line) => `${files.length > 1 ? `${path}:` : ''}${line}\n`),
  );
  return done(lines.join(''), lines.length > 0 ? 0 : 1);
};

/** The node has one disk, whatever folder is asked about. */
const df: Command = (shell, args) =>
  done(
    args.includes('--output=file,target')
      ? ['File Mounted on', ...args.filter((arg) => arg.startsWith('/')).map((path) => `${path} /`), ''].join(
          '\n',
        )
      : `Filesystem     1K-blocks    Avail  Inodes   IFree Mounted on\n/dev/vda1       ${DISK_KIB} ${freeDiskKib(shell)} 2621440 2498112 /\n`,
  );

const cat: Command = (shell, args) => {
  let out = '';
  let err = '';
  for (const path of args.filter((arg) => arg !== '--')) {
    const text = readFile(shell, path);
    if (text === undefined) err += `cat: ${path}: No such file or directory\n`;
    else out += text;
  }
  return failed(err, err === '' ? 0 : 1, out);
};

const sha256sum: Command = (shell, args) =>
  done(args.map((path) => `${hash('sha256', readFile(shell, path) ?? '')}  ${path}\n`).join(''));

const date: Command = (shell, args) => {
  const wallMs = shell.wallMs(shell.world.nowMs);
  if (args[0] === '+%s.%N') return done(`${(wallMs / 1000).toFixed(9)}\n`);
  if (args[0] === '+%s') return done(`${Math.floor(wallMs / 1000)}\n`);
  return done(`${systemdDate(wallMs)}\n`);
};

const BIN_PREFIX = /^(?:\/usr)?\/s?bin\//u;

/**
 * `sudo -n`, `sudo --`, `sudo -n -l -- COMMAND`. Every account may run everything, unless the scenario has sudoers for
 * the node.
 */
const sudo: Command = (shell, args) => {
  const { user } = shell;
  const commandIndex = args.findIndex((arg) => !arg.startsWith('-'));
  const commandArgv = commandIndex < 0 ? [] : args.slice(commandIndex);
  // No account of the demo has a password, so any will do.
  if (commandArgv.length === 0) return args.includes('-v') ? done('') : failed('usage: sudo -n command\n', 1);
  const allowedVerbs = shell.world.scenario.sudoers?.get(shell.node);
  const isAllowed =
    allowedVerbs === undefined ||
    (commandArgv[0] === 'systemctl' && allowedVerbs.includes(commandArgv[1] ?? ''));
  const isListing = args.slice(0, commandIndex).includes('-l');
  const path = `/usr/bin/${(commandArgv[0] ?? '').replace(BIN_PREFIX, '')}`;
  const command = `${isListing ? 'list ' : ''}${[path, ...commandArgv.slice(1)].join(' ')}`;
  const log = (refusal: string): void => {
    const details = `PWD=/home/${user} ; USER=root ; COMMAND=${command}`;
    shell.manager.logSession('sudo', `${user.padStart(8)} : ${refusal}${details}`);
  };
  // `sudo -l` needs no password for an account that may run some command without one.
  if (!isAllowed && !(isListing && allowedVerbs.length > 0)) {
    log('a password is required ; ');
    return failed('sudo: a password is required\n', 1);
  }
  log('');
  if (isListing) return isAllowed ? done(`/usr/bin/${commandArgv.join(' ')}\n`) : done('', 1);
  return runCommand({ ...shell, user: 'root' }, commandArgv);
};

const id: Command = (shell, args) =>
  args[0] === '-u' ? done(isRoot(shell) ? '0\n' : '1000\n') : done(`${shell.user}\n`);

/** This pkcheck never asks for a password: an account without the right is refused. */
const pkcheck: Command = (shell) => {
  const polkit = polkitOf(shell);
  if (polkit === 'absent') return failed('sh: 1: pkcheck: not found\n', 127);
  if (isRoot(shell) || polkit === 'open') return done('');
  return failed("Authorization requires authentication and -u wasn't passed.\n", 2);
};

/** `busctl list`, with only the name that the console looks for, and logind's empty list of inhibitors. */
const busctl: Command = (shell, args) => {
  if (args.includes('ListInhibitors')) return done('a(ssssuu) 0\n');
  return done(polkitOf(shell) === 'absent' ? '' : 'org.freedesktop.PolicyKit1\n');
};

/** `systemd-analyze condition --unit=UNIT`; its text goes to stderr. */
const analyze: Command = (shell, [, option = '']) => {
  const name = option.replace(/^--unit=/u, '');
  const unit = shell.manager.unit(name);
  if (unit === undefined) return failed(`Unit ${name} not found.\n`, 1);
  return unit.unmet === undefined
    ? done('')
    : failed(`${name}: ${unit.unmet} failed.\nConditions failed.\n`, 1);
};

/** The console lists /run/systemd/units only to detect rescue mode. Every other folder is empty. */
const ls: Command = ({ manager }, [folder]) =>
  done(folder === '/run/systemd/units' && manager.isRescue ? 'invocation:rescue.service\n' : '');

/**
 * Simulates two forms of `ss`, without their heading: `-n -l -t -u -e` lists the documented ports of the running
 * services, and the query for waiting connections lists those to a slow service. Other forms print nothing.
 */
const ss: Command = (shell, args) => {
  const { world, manager } = shell;
  if (args.includes('close-wait') && args.includes('syn-sent')) return done(waitingConnections(shell));
  if (args.join(' ') !== '-n -l -t -u -e') return done('');
  const running = world.topology.services.filter(({ unit }) => manager.unit(unit)?.active === 'active');
  const rows = running.flatMap(({ unit, ports }) =>
    ports.map(
      ({ protocol, port }) => `${protocol} LISTEN 0 4096 *:${port} *:* cgroup:/system.slice/${unit}\n`,
    ),
  );
  return done(rows.join(''));
};

/** A simulated node has neither timers nor cron. */
const noJobs = (shell: Shell): Reply => {
  const seconds = Math.floor(shell.wallMs(shell.world.nowMs) / 1000);
  return done([marker('now'), `${seconds} +0000`, marker('crontabs'), marker('end'), ''].join('\n'));
};

const script: Command = (shell, args) => {
  if (args[1] === SUMMARY_SCRIPT) return summariseJournal(shell, args.slice(3));
  // The simulation has no resolver.
  if (args[1] === NAMES_SCRIPT) return done(`${marker('end')}\n`);
  if (args[1] === JOBS_SCRIPT) return noJobs(shell);
  return args[1] === READ_SCRIPT ? readLogs(shell, args.slice(4)) : failed('', 2);
};

const HELP = `This node exists only inside plasmatop's demo. What works here:
  systemctl start|stop|restart|reload|reset-failed|kill|enable|disable|freeze|thaw
            show|status|cat|is-active|daemon-reload|list-jobs|list-units   (with or without sudo)
  journalctl -u UNIT -n N -f -o json --boot=-1 --priority=3 --since=-600s FIELD=VALUE
  reboot  hostname  uname -r  date  cat /proc/uptime  echo  true  false  help  exit
`;

const COMMANDS: ReadonlyMap<string, Command> = new Map<string, Command>([
  ['systemctl', systemctl],
  ['journalctl', journalctl],
  ['cat', cat],
  // `head -c BYTES -- FILE`; no file is large here.
  ['head', (shell, args) => cat(shell, args.slice(2))],
  ['sha256sum', sha256sum],
  ['grep', grep],
  ['df', df],
  // `timeout -s KILL 2 COMMAND`; nothing hangs here.
  ['timeout', (shell, args) => runCommand(shell, args.slice(3))],
  ['pgrep', () => done('', 1)],
  // The simulation has no addresses, mounts or resolver, so these commands print nothing.
  ...['ip', 'printenv', 'getent', 'bash', 'findmnt', 'systemd-tmpfiles'].map((name): [string, Command] => [
    name,
    () => done(''),
  ]),
  ['stat', (_, args) => done(args.includes('/proc/locks') ? '/proc/locks,22,4026532020\n' : '')],
  ['ps', ps],
  ['date', date],
  ['ln', ln],
  ['rm', rm],
  ['find', (shell, args) => (isLogListing(args) ? listLogs(shell) : find(shell, args))],
  // `sh -c SCRIPT sh ARGUMENT…` below `timeout`. session.ts runs the other scripts.
  ['sh', script],
  ['echo', (_, args) => done(`${args.join(' ')}\n`)],
  ['sudo', sudo],
  ['reboot', reboot],
  ['help', () => done(HELP)],
  ['hostname', (shell) => done(`${shell.node}\n`)],
  ['uname', (_, args) => done(args[0] === '-r' ? '6.1.0-28-amd64\n' : 'Linux\n')],
  ['true', () => done('')],
  ['false', () => done('', 1)],
  ['id', id],
  ['pkcheck', pkcheck],
  ['busctl', busctl],
  ['ls', ls],
  ['ss', ss],
  ['systemd-analyze', analyze],
  ['command', (shell, args) => (args[0] === '-v' ? done(`/usr/bin/${args[1]}\n`) : runCommand(shell, args))],
  ['exec', (shell, args) => runCommand(shell, args)],
  ['env', (shell, args) => runCommand(shell, args)],
]);

const ASSIGNMENT = /^[A-Za-z_]\w*=/u;

/** Runs one command. Assignments before it are accepted and ignored. */
export const runCommand = (shell: Shell, argv: readonly string[]): Reply => {
  const commandIndex = argv.findIndex((arg) => !ASSIGNMENT.test(arg));
  const [name = '', ...args] = commandIndex < 0 ? [] : argv.slice(commandIndex);
  if (name === '') return done('');
  try {
    return (
      COMMANDS.get(name.replace(BIN_PREFIX, ''))?.(shell, args) ?? failed(`sh: 1: ${name}: not found\n`, 127)
    );
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return failed(`${error.message}\n`, 1);
  }
};
