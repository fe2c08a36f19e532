/** Names the units of the operating system. Only the name distinguishes them from other packages. */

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
