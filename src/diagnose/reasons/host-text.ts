/**
 * Formats the faults of a node's operating system, as opposed to those of its services: disks, memory, clock, network
 * latency and a scheduled shutdown. "This host" is the machine that runs the console.
 */
import { unitLabel } from '../../model/actions/action-name.ts';
import { isContainer } from '../../model/containers.ts';
import type { PortHolder } from '../../model/follow-up-schema.ts';
import type { ArrayFault, HostFault } from '../../model/host.ts';
import { formatAge, formatLatency } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { joinWithCommas } from './row.ts';

/** The remedy for a `df` that hangs. */
export const HANG_REMEDY =
  'a mount hangs: see its server or program (findmnt, dmesg), or detach it with umount -l';

/** "12 s ahead", "3 m behind" */
const clockText = (ms: number): string => `${formatAge(Math.abs(ms))} ${ms > 0 ? 'ahead' : 'behind'}`;

/** Describes a node's clock offset in ms: "12 s ahead of this host"; empty below one second. */
export const clockOffsetFromConsoleText = (ms: number): string =>
  Math.abs(ms) < 1000 ? '' : `${clockText(ms)}${ms > 0 ? ' of' : ''} this host`;

const DISK_TEXTS = { full: 'is full', 'no-inodes': 'has no inodes left', 'read-only': 'is read-only' };

const ARRAY_TITLES = { md: 'RAID array', zfs: 'ZFS pool', btrfs: 'btrfs file system' };

/** "RAID array md0 is degraded", without the details that change during a repair. */
export const arrayStateText = ({ name, system, state, members }: ArrayFault): string => {
  const title = `${ARRAY_TITLES[system ?? 'md']} ${name}`;
  if (state !== 'active') return `${title} is ${state}`;
  const isDegraded = members !== undefined && members.working < members.expected;
  return `${title} ${isDegraded ? 'is degraded' : 'has a failed disk'}`;
};

/** "1 of 2 disks in sync, sdb1 failed, 12% rebuilt"; empty for an inactive array. */
export const arrayDetailText = ({ members, failedMembers, rebuiltPercent }: ArrayFault): string =>
  joinWithCommas(
    members && `${members.working} of ${members.expected} disks in sync`,
    failedMembers && `${listNames(failedMembers)} failed`,
    rebuiltPercent === undefined ? undefined : `${rebuiltPercent}% rebuilt`,
  );

/** "/var/lib/flaredb is full", "its clock is 12 s ahead" */
export const hostFaultText = (fault: HostFault): string => {
  if (fault.kind === 'clock') return `its clock is ${clockText(fault.ms)}`;
  if (fault.kind === 'slow-link') return `slow link, a round trip takes ${formatLatency(fault.ms)} or more`;
  if (fault.kind === 'memory') return 'its memory is used up';
  if (fault.kind === 'hanging') return `df does not answer${fault.path ? ` for ${fault.path}` : ''}`;
  if (fault.kind === 'broken-mount') return `${fault.path} fails: ${fault.error}`;
  if (fault.kind === 'unmounted') return `${fault.path} is in /etc/fstab, but not mounted`;
  if (fault.kind === 'array')
    return [arrayStateText(fault), arrayDetailText(fault)].filter(Boolean).join(': ');
  if (fault.kind === 'shutdown') {
    const [day, time = ''] = new Date(fault.atMs).toISOString().split('T');
    return `${fault.isReboot ? 'reboots' : 'powers off'} at ${time.slice(0, 5)} UTC on ${day}`;
  }
  const { kind, mount, ms = 0 } = fault;
  return `${mount} ${kind === 'filling' ? `will be full in ${formatAge(ms)}` : DISK_TEXTS[kind]}`;
};

/** The reason that is displayed when no check of any node gets an answer, although ssh works. */
export const SLOW_LINK = 'link from this host: slow or filtered';

/** Replaces the impact on users when this host cannot observe it. */
export const UNOBSERVABLE_IMPACT_TEXT =
  'If it works for others, the fault is between this host and the nodes.';

export const filteredText = (port: number): string => `port ${port} is filtered by a firewall`;

const holderName = ({ unit, uid, process }: PortHolder, ownUnit: string | undefined): string => {
  if (unit === ownUnit) return 'a process that is left from its earlier run';
  if (isContainer(unit)) return `the container ${unitLabel(unit)}`;
  if (process !== undefined) return `${process.name} (PID ${process.pid}, in ${unit})`;
  return `${unit}${uid ? ` (uid ${uid})` : ''}`;
};

/** Says who holds the port that `ownUnit` needs, and what to do about that. */
export const portInUseText = (holder: PortHolder, ownUnit: string | undefined) => ({
  why: `port ${holder.port} is held by ${holderName(holder, ownUnit)}`,
  remedy: `free port ${holder.port}, held by ${holderName({ ...holder, uid: 0 }, ownUnit)}`,
});
