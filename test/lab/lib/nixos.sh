# Lays a host out like NixOS. No NixOS can be fetched here, so the scripts in nixos/ follow the source of the real ones.

# become_nixos NODE: its units, with those of the cluster, become generation 1, and it boots into that.
become_nixos() {
  local root=$lab/nodes/$1/merged
  [ "$LAB_SUITE" != bookworm ] || die 'NixOS has a newer systemd than Debian 12: set LAB_SUITE=trixie'
  [ ! -e "$root/etc/NIXOS" ] || die "$1 is laid out like NixOS already"
  power_off "$1"
  install -D -m 755 -t "$root/opt/lab/nixos" "$here"/nixos/*
  chroot "$root" /opt/lab/nixos/install
  boot "$1"
}
