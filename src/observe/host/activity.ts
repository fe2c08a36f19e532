/**
 * Reads the processes of a node, its open ports, and its network and disk traffic. `ps` knows only the average CPU use
 * over a process's life, so all rates come from two readings of the kernel's counters; see proc(5). No command needs
 * rights.
 */

import type { NodeActivity, OpenPort, ProcessInfo, Throughput } from '../../model/activity.ts';
import { groupsOf } from '../../model/collections.ts';
import { sanitiseForViewing, sanitiseLine } from '../../model/text/sanitise.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { LISTENING_COMMAND, parseSocketTable, type SocketRow, socketsIn } from '../sockets/sockets.ts';

export const LIST_PROCESSES = ['ps', '-e', '--width', '800', '-o', 'pid,stat,rss,unit:200,uunit:200,args'];
const KERNEL_RELEASE_FILE = '/proc/sys/kernel/osrelease';

const NODE_FILES = ['/proc/uptime', KERNEL_RELEASE_FILE, '/proc/net/dev', '/proc/diskstats'];
/** The CPU time is read for at most this many processes, the running and the large ones first. */
const PROCESSES_MAX = 2000;
const LIMITS = { maxBytes: 8 * 1024 ** 2, isShared: false };
/** Linux reports CPU time in hundredths of a second, and disk traffic in sectors of 512 bytes. */
const TICKS_PER_SECOND = 100;
const SECTOR_BYTES = 512;
/** Partitions and stacked devices would count the same traffic again. */
const WHOLE_DISK = /^(?:[hsv]d[a-z]+|xvd[a-z]+|ubd[a-z]|nvme\d+n\d+|mmcblk\d+)$/u;

/**
 * The kernel's counters by a key such as `cpu PID`, `net eth0 in` or `disk sda out`, and the node's `uptime` in
 * seconds.
 */
export type Counters = ReadonlyMap<string, number>;

const parseProcess = (line: string): ProcessInfo | [] => {
  const [, pid, state = '', kib, unit = '', userUnit = '', command = ''] =
    /^ *(\d+) +([A-Za-z])\S* +(\d+) +(\S+) +(\S+) +(.*)/u.exec(line.slice(0, 2000)) ?? [];
  if (pid === undefined) return [];
  const owner = sanitiseLine(userUnit === '-' ? unit : userUnit);
  return {
    pid: Number(pid),
    state,
    bytes: Number(kib) * 1024,
    unit: owner,
    command: sanitiseForViewing(command, 400),
  };
};

/** The positions of the counters in a line of each file. Those of /proc/PID/stat count from the process's state. */
const NET_DEV = { receivedBytes: 1, sentBytes: 9 };
const PID_STAT = { userTicks: 11, systemTicks: 12 };
const DISKSTATS = { sectorsRead: 5, sectorsWritten: 9 };

/** Parses one `FILE:TEXT` line of grep into entries for `Counters`. */
const countersIn = (line: string): readonly (readonly [string, string | number | undefined])[] => {
  const [, file = '', text = ''] = /^\/proc\/([\w/]+): *(.*)/u.exec(line) ?? [];
  // The name of a process is in parentheses, and may contain any character.
  const fields = text
    .slice(text.lastIndexOf(')') + 1)
    .trim()
    .split(/[ :]+/u);
  const [name, , disk = ''] = fields;
  if (file === 'uptime') return [['uptime', fields[0]]];
  if (file === 'net/dev')
    return name === 'lo'
      ? []
      : [
          [`net ${name} in`, fields[NET_DEV.receivedBytes]],
          [`net ${name} out`, fields[NET_DEV.sentBytes]],
        ];
  if (file.endsWith('/stat'))
    return [
      [
        `cpu ${Number.parseInt(file, 10)}`,
        Number(fields[PID_STAT.userTicks]) + Number(fields[PID_STAT.systemTicks]),
      ],
    ];
  if (file !== 'diskstats' || !WHOLE_DISK.test(disk)) return [];
  return [
    [`disk ${disk} in`, Number(fields[DISKSTATS.sectorsRead]) * SECTOR_BYTES],
    [`disk ${disk} out`, Number(fields[DISKSTATS.sectorsWritten]) * SECTOR_BYTES],
  ];
};

const LIST_CONNECTIONS = 'ss -H -n -t state established'.split(' ');

const clientsAmong = (connections: readonly SocketRow[]): OpenPort['clients'] =>
  groupsOf(connections, ({ peer }) => peer?.host)
    .map((group) => ({ address: group[0].peer?.host ?? '', count: group.length }))
    .toSorted((a, b) => b.count - a.count);

/** Reads the listening ports and their clients. Empty `addresses` mean that a port listens on all addresses. */
const readPorts = async (shell: NodeShell): Promise<readonly OpenPort[]> => {
  const sockets = socketsIn((await shell.lines(LISTENING_COMMAND, LIMITS)) ?? []);
  const connectionLines = await shell.lines(LIST_CONNECTIONS, LIMITS);
  const byPort = Map.groupBy(parseSocketTable(connectionLines ?? []), ({ local }) => local.port);
  return groupsOf(sockets, ({ unit, port, protocol }) => `${unit} ${port} ${protocol}`).map((group) => {
    const [{ unit = '', port, protocol }] = group;
    const addresses = group.every(({ address }) => address)
      ? [...new Set(group.flatMap(({ address }) => address ?? []))]
      : [];
    const connections = (byPort.get(port) ?? []).filter(
      ({ local }) => addresses.length === 0 || addresses.includes(local.host),
    );
    const clients = connectionLines && protocol === 'tcp' ? clientsAmong(connections) : undefined;
    return { unit: unit.replace(/\.socket$/u, '.service'), port, protocol, addresses, clients };
  });
};

/**
 * Returns how fast a counter has grown. Undefined without two readings, or if the counter has fallen, as after a reboot
 * or when a pid is used again.
 */
const ratePerSecond = (
  key: string,
  current: Counters,
  previous: Counters | undefined,
): number | undefined => {
  const growthOf = (name: string): number =>
    (current.get(name) ?? Number.NaN) - (previous?.get(name) ?? Number.NaN);
  const seconds = growthOf('uptime');
  return growthOf(key) >= 0 && seconds > 0 ? growthOf(key) / seconds : undefined;
};

/** The traffic of each device in bytes per second, the busiest first. */
const throughputsOf = (
  kind: 'net' | 'disk',
  current: Counters,
  previous: Counters | undefined,
): readonly Throughput[] =>
  [...current.keys()]
    .flatMap((key) => {
      const [keyKind, device = '', direction] = key.split(' ');
      if (keyKind !== kind || direction !== 'in') return [];
      const input = ratePerSecond(key, current, previous);
      const output = ratePerSecond(`${kind} ${device} out`, current, previous) ?? 0;
      return input === undefined ? [] : { device: sanitiseLine(device, 20), input, output };
    })
    .toSorted((a, b) => b.input + b.output - a.input - a.output);

/** Resolves with the activity and the counters for the next call, or with the reason for a failure. Never rejects. */
export const readActivity = async (shell: NodeShell, previous: Counters | undefined) => {
  const listing = await shell.run(LIST_PROCESSES, LIMITS);
  if (!listing.ok) return listing.failure.detail;
  const processes = linesOf(listing.stdout).flatMap(parseProcess);
  if (processes.length === 0) return sanitiseLine(listing.stderr, 200) || 'ps has listed no process';
  const statPaths = processes
    .toSorted((a, b) => Number(b.state === 'R') - Number(a.state === 'R') || b.bytes - a.bytes)
    .slice(0, PROCESSES_MAX)
    .map(({ pid }) => `/proc/${pid}/stat`);
  const grepResult = await shell.run(['grep', '-s', '-e', '.', '--', ...NODE_FILES, ...statPaths], LIMITS);
  const lines = linesOf(grepResult.ok ? grepResult.stdout : '');
  const counters: Counters = new Map(
    lines.flatMap(countersIn).flatMap(([key, value]) => (Number(value) >= 0 ? [[key, Number(value)]] : [])),
  );

  const cpuOf = ({ pid }: ProcessInfo) => {
    const ticks = ratePerSecond(`cpu ${pid}`, counters, previous);
    return ticks && (100 * ticks) / TICKS_PER_SECOND;
  };
  const uptime = counters.get('uptime');
  const kernel = lines.find((line) => line.startsWith(`${KERNEL_RELEASE_FILE}:`));
  const activity: NodeActivity = {
    ports: await readPorts(shell),
    processes: processes.map((process) => ({ ...process, cpu: cpuOf(process) })),
    uptimeMs: uptime && uptime * 1000,
    kernel: kernel && sanitiseLine(kernel.slice(kernel.indexOf(':') + 1), 80),
    network: throughputsOf('net', counters, previous),
    disks: throughputsOf('disk', counters, previous),
  };
  return { activity, counters };
};
