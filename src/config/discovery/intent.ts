/** Tells from a unit what it is meant to be: a service, a part of the operating system, or a job. Pure. */

import { isUserUnit } from '../../model/topology/service-units.ts';
import {
  hasBrokenFile,
  hasFailed,
  isEnabled,
  isGenerated,
  isInactive,
  isLoaded,
  isRunning,
  isStatic,
} from '../../model/unit.ts';
import { knownSoftware } from '../topology/known.ts';
import type { FoundUnit } from './node-answers.ts';

/** Nothing but its name tells a unit of the operating system from that of another package. */
const OF_SYSTEM = new RegExp(
  `^(?:${[
    'systemd-.*|init|user@.*|user-runtime-dir@.*|getty.*|serial-getty.*|console-.*|emergency|rescue|initrd-.*',
    'dbus.*|polkit|ssh|sshd(?:@.*)?|cron|crond|anacron|atd|rsyslog|syslog|auditd|nscd|sssd-.*|accounts-daemon',
    'NetworkManager.*|networking|network-.*|ifup@.*|dhclient.*|dhcpcd.*|wpa_supplicant.*|resolvconf|nftables|iptables|firewalld|ufw',
    'avahi-daemon|cups.*|bluetooth|ModemManager|rpcbind|rpc-.*|nfs-(?!ganesha\\.).*|snapd.*|networkd-dispatcher',
    'cloud-.*|google-.*|amazon-.*|waagent|qemu-guest-agent|vmtoolsd|open-vm-tools|smartd|smartmontools|mdadm.*|lvm2-.*',
    'multipathd|iscsi.*|irqbalance|tuned|thermald|acpid|udisks2|upower|fwupd.*|packagekit|unattended-upgrades|apt-.*',
    'dpkg-.*|man-db|logrotate|fstrim|e2scrub.*|kmod.*|modprobe@.*|keyboard-.*|plymouth.*|rc-local|nix-daemon|reload-.*',
  ].join('|')})\\.service$`,
  'u',
);

const OF_ADMINISTRATOR = /^\/(?:etc|usr\/local\/lib)\/systemd\/system\//u;
const OF_PODMAN = '/etc/containers/systemd/';

/** A unit file, or a description of a container, that is where administrators put theirs. */
export const isOwn = ({ file, source, unit }: FoundUnit): boolean =>
  OF_ADMINISTRATOR.test(file) || source.startsWith(OF_PODMAN) || isUserUnit(unit);

/** The administrator wrote it. Its place does not tell that on NixOS, nor for a copy of one of systemd's. */
export const isWritten = (unit: FoundUnit): boolean =>
  isOwn(unit) && unit.areAllInEtc !== true && !unit.unit.startsWith('systemd-');

const isKnown = ({ unit, program }: FoundUnit): boolean => knownSoftware(unit, program) !== undefined;

const isOfSystem = (unit: FoundUnit): boolean =>
  OF_SYSTEM.test(unit.unit) && !isWritten(unit) && !isKnown(unit);

/** The boot starts it, and it is meant to keep running. */
export const isDaemon = ({ type, unitFile, isOnDemand }: FoundUnit): boolean =>
  type !== 'oneshot' && !isOnDemand && (isEnabled({ unitFile }) || isGenerated({ unitFile }));

/** It is a server by its kind, so it has no work that is ever done. */
const isServer = (unit: FoundUnit): boolean =>
  isEnabled(unit)
    ? /^(?:notify|forking)/u.test(unit.type ?? '')
    : unit.source.startsWith('/etc/init.d/') && isKnown(unit);

/** The boot starts it. A server does not boot into the desktop that a package has brought along. */
const startsAtBoot = (unit: FoundUnit): boolean =>
  isEnabled(unit) && (unit.isUnwanted !== true || isWritten(unit) || isKnown(unit));

/** It runs, or it should: during an incident, what is down belongs to the cluster, too. */
const runsHere = (unit: FoundUnit): boolean =>
  !isInactive(unit) ||
  unit.triggers.length > 0 ||
  ((!unit.isDone || isServer(unit)) && (startsAtBoot(unit) || unit.hasRun));

/** systemd starts one for each connection to a socket with `Accept=yes`. */
const isOfConnection = ({ unit }: FoundUnit): boolean => /@\d+-\d/u.test(unit);

/** It has a unit file, and its conditions say that it has work here. */
const isInstalled = (unit: FoundUnit): boolean =>
  unit.unit.endsWith('.service') &&
  (isLoaded(unit) || hasBrokenFile(unit)) &&
  !unit.isTransient &&
  !unit.isSkipped &&
  !isOfConnection(unit);

/** What runs once has no health to watch, unless it does so again and again, or stands for what it has started. */
const isWatchable = (unit: FoundUnit): boolean =>
  unit.type !== 'oneshot' ||
  unit.triggers.length > 0 ||
  (unit.remains && (isWritten(unit) || knownSoftware(unit.unit)?.isNew === true));

/** It may be a service of the cluster. */
export const isCandidate = (unit: FoundUnit): boolean =>
  isInstalled(unit) && isWatchable(unit) && !isOfSystem(unit) && runsHere(unit);

/**
 * A daemon of the operating system. One that has never run may have given way to another one, as a login prompt does to
 * a desktop. Those that systemd itself needs are not enabled, but wait behind a socket.
 */
export const isSystemDaemon = (unit: FoundUnit): boolean =>
  isInstalled(unit) &&
  isOfSystem(unit) &&
  !unit.unit.includes('getty') &&
  (isDaemon(unit)
    ? !isInactive(unit) || (unit.hasRun && !unit.isDone)
    : isRunning(unit) && isStatic(unit) && unit.triggers.some((trigger) => trigger.endsWith('.socket')));

/** Neither the boot, nor a trigger or another unit starts it. Without a port or a manager, it is a job. */
export const isManual = (unit: FoundUnit): boolean =>
  isCandidate(unit) && isWritten(unit) && isStatic(unit) && !!unit.isUnwanted && unit.triggers.length === 0;

/** It is worth a row even if it is no service. */
export const isNotable = (unit: FoundUnit): boolean =>
  isSystemDaemon(unit) || (isInstalled(unit) && hasFailed(unit)) || isManual(unit);
