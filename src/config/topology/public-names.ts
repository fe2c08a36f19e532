/**
 * Lists names and words that tell nothing about a cluster, because many have them: those of the built-in topology, of
 * known software, of systemd, and of Linux itself.
 */
import { ROLE_WORDS } from '../../model/votes.ts';
import { builtinTopology } from './builtin.ts';
import { shippedSoftware } from './known.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/u);

/** What `systemctl --state=help` lists, and the results of units and jobs. */
const STATES = words(`
  stub loaded not-found bad-setting error merged masked unreadable
  active reloading inactive failed activating deactivating maintenance refreshing
  enabled enabled-runtime linked linked-runtime alias masked-runtime static disabled indirect generated transient bad
  dead waiting running tentative plugged mounting mounting-done mounted remounting unmounting cleaning abandoned
  condition start-pre start start-post exited reload reload-signal reload-notify reload-post stop stop-watchdog
  stop-sigterm stop-sigkill stop-post final-watchdog final-sigterm final-sigkill auto-restart auto-restart-queued
  dead-before-auto-restart failed-before-auto-restart dead-resources-pinned listening start-chown elapsed
  success protocol timeout exit-code signal core-dump watchdog start-limit-hit resources oom-kill exec-condition
  done canceled dependency skipped invalid assert unsupported collected once frozen concurrency
  restart try-restart try-reload reload-or-start verify-active nop
  notify notify-reload simple exec idle forking dbus oneshot
  initializing starting degraded stopping offline unknown
`);

const UNITS = words(`
  basic.target boot-complete.target default.target emergency.target first-boot-complete.target getty.target
  graphical.target local-fs.target local-fs-pre.target multi-user.target network.target network-online.target
  network-pre.target nss-lookup.target nss-user-lookup.target paths.target remote-fs.target remote-fs-pre.target
  rescue.target shutdown.target slices.target sockets.target swap.target sysinit.target time-set.target
  time-sync.target timers.target umount.target system.slice user.slice machine.slice -.slice init.scope
`);

/** Units of systemd and of most distributions, without their type. */
const SERVICES = words(`
  systemd-binfmt systemd-hostnamed systemd-journald systemd-journal-flush systemd-localed systemd-logind
  systemd-machined systemd-modules-load systemd-networkd systemd-networkd-wait-online systemd-oomd systemd-random-seed
  systemd-remount-fs systemd-resolved systemd-sysctl systemd-sysusers systemd-timedated systemd-timesyncd
  systemd-tmpfiles-clean systemd-tmpfiles-setup systemd-tmpfiles-setup-dev systemd-udevd systemd-udev-trigger
  systemd-update-utmp systemd-user-sessions systemd-fsck systemd-fsck-root systemd-pstore systemd-coredump
  apt-daily apt-daily-upgrade auditd avahi-daemon chrony chronyd cloud-init console-getty cron crond dbus dbus-broker
  dnf-makecache dracut-shutdown e2scrub_all emergency firewalld fstrim getty ifupdown logrotate man-db multipathd
  networking nftables NetworkManager NetworkManager-wait-online ntp ntpd ntpsec packagekit polkit postfix rc-local
  rescue rsyslog serial-getty smartd ssh sshd sssd udisks2 unattended-upgrades user user-runtime-dir
`);

/** Parts of paths, commands and answers. */
const REST = words(`
  bin boot data dev efi etc home lib lib64 local log media mnt opt proc root run sbin share spool srv sys system tmp usr
  var volumes www nix store cache
  sudo systemctl journalctl ssh -n -- --no-block --no-pager reset-failed daemon-reload cancel reload enable disable kill -s KILL CONT thaw
  health healthz ready readyz live livez status metrics ping web ports clients term exit version state role
  ok healthy up pass passing true false yes no connected disconnected SERVING
  NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED
  client
`);

const textsIn = (value: unknown): readonly string[] => {
  if (typeof value === 'string') return [value];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => [
    ...(Array.isArray(value) ? [] : [name]),
    ...textsIn(inner),
  ]);
};

const withoutType = (unit: string): string => unit.replace(/\.(?:service|target)$/u, '');

export const publicNames = (): ReadonlySet<string> => {
  const texts = [...textsIn(builtinTopology()), ...textsIn(shippedSoftware())];
  return new Set([
    ...[...STATES, ...UNITS, ...SERVICES, ...REST, ...ROLE_WORDS],
    ...texts,
    ...texts.map(withoutType),
    // The parts of paths such as /var/lib/chainfire.
    ...texts.filter((text) => /^\/\S+$/u.test(text)).flatMap((text) => text.split('/')),
  ]);
};
