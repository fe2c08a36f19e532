/** Names the units of the operating system. Only the name distinguishes them from other packages. */

import { serviceByUnit } from './topology/graph.ts';
import type { Topology, UnitName } from './topology.ts';

/**
 * The daemons and timer jobs of the operating system, without instance. A name must match in full: `apt-cacher-ng` and
 * `cloud-sql-proxy` are services.
 */
export const OS_UNIT_NAMES: ReadonlySet<string> = new Set(
  `init user user-runtime-dir getty serial-getty console-getty container-getty emergency rescue rc-local nix-daemon
  dbus dbus-broker dbus-daemon polkit ssh sshd cron crond anacron atd rsyslog syslog auditd nscd accounts-daemon
  sssd-autofs sssd-ifp sssd-kcm sssd-nss sssd-pac sssd-pam sssd-ssh sssd-sudo
  NetworkManager NetworkManager-dispatcher networking networkd-dispatcher ifup dhclient dhcpcd wpa_supplicant resolvconf
  nftables iptables firewalld ufw avahi-daemon cups cups-browsed bluetooth ModemManager
  rpcbind rpc-gssd rpc-statd rpc-statd-notify rpc-svcgssd nfs-blkmap nfs-idmapd nfs-mountd nfs-ganesha-lock
  cloud-init-hotplugd cloud-init-main amazon-ssm-agent waagent qemu-guest-agent vmtoolsd open-vm-tools
  google-guest-agent google-guest-agent-manager google-guest-compat-manager google-osconfig-agent google-oslogin-cache
  smartd smartmontools mdadm mdadm-last-resort lvm2-lvmetad lvm2-lvmpolld multipathd iscsi iscsid iscsiuio udisks2
  irqbalance tuned thermald acpid upower fwupd fwupd-refresh plymouth-start snapd snapd.snap-repair packagekit
  unattended-upgrades apt-daily apt-daily-upgrade apt-listchanges apt-show-versions dpkg-db-backup man-db logrotate
  fstrim e2scrub_all e2scrub_reap xfs_scrub_all mdmonitor-oneshot mdcheck_start mdcheck_continue raid-check
  dnf-makecache dnf5-makecache motd-news update-notifier-download update-notifier-motd ua-timer ua-license-check
  apport-autoreport insights-client mlocate-updatedb plocate-updatedb mlocate unbound-anchor
  sysstat-collect sysstat-summary sysstat-rotate`.split(/\s+/u),
);

/**
 * The daemons whose errors say nothing about their own work, or have rules of their own. Scanners fill the log of sshd
 * (logs/sshd-faults.ts), the errors of cron are those of its jobs, and the others log for each login.
 */
const WITH_OWN_RULES = /^(?:sshd?|crond?|anacron|user|user-runtime-dir|systemd-logind)[.@]/u;

/**
 * The daemons that react to devices, interfaces, sessions and remote servers which come and go. They log bursts of
 * errors on healthy hosts, as when containers start or an update server does not answer.
 */
const REACTIVE =
  /^(?:systemd-|dbus|polkit|accounts-daemon|NetworkManager|networkd-|dhc|wpa_|avahi-|cups-browsed|bluetooth|ModemManager|firewalld|ufw|udisks2|multipathd|irqbalance|tuned|thermald|acpid|upower|fwupd|snapd|packagekit|unattended-|cloud-init|amazon-ssm-|waagent|google-|qemu-guest-|vmtoolsd|open-vm-)/u;

/** The daemons of the operating system among the units, whose errors are judged by their past like any service's. */
export const osDaemonsAmong = (topology: Topology, units: readonly UnitName[]): readonly UnitName[] =>
  units.filter((unit) => {
    const service = serviceByUnit(topology, unit);
    return service?.system === true && !service.job && !WITH_OWN_RULES.test(unit);
  });

/** Whether a daemon of the operating system often logs errors although nothing is wrong. */
export const isReactiveDaemon = (unit: UnitName): boolean => REACTIVE.test(unit);
