#!/usr/bin/env bash
# One would guess: NFS-Ganesha refuses to start if it cannot make its only export, for example because the folder is
# missing after a disk was not mounted.
# True: it logs the error, starts, and tells rpcinfo that it is "ready and waiting", as it does with the export.
# Seen with: NFS-Ganesha 4.3 of Debian 12, and 6.5. Source: its log, in which "No export entries found in configuration
# file" is only a warning.
set -euo pipefail

folder=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || kill -KILL "$server" 2>/dev/null || true
  wait 2>/dev/null
  rm -rf "$folder"
}
trap end EXIT
cd "$folder"
apt-get download -qq nfs-ganesha=4.3-2 nfs-ganesha-vfs=4.3-2 libntirpc4.3=4.3-2 rpcbind=1.2.6-6+b1 liburcu8=0.13.2-1 \
  libnfsidmap1 libwbclient0 libdbus-1-3 libtirpc3 2>apt.log || { cat apt.log >&2; exit 1; }
for package in ./*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so*' -printf '%h\n' | sort -u | paste -sd:)
export LD_LIBRARY_PATH

cat >ganesha.conf <<END
NFS_CORE_PARAM {
  Protocols = 4; Enable_NLM = false; Enable_RQUOTA = false; Bind_addr = 127.0.0.1; NFS_Port = 20499;
  Plugins_Dir = "$(find "$folder/root" -name libfsalvfs.so -printf '%h')";
}
NFSV4 { Graceless = true; RecoveryRoot = "$folder"; }
EXPORT { Export_Id = 1; Path = "$folder/missing"; Pseudo = /home; Access_Type = RW; FSAL { Name = VFS; } }
END
root/usr/bin/ganesha.nfsd -F -f ganesha.conf -L "$folder/log" -p "$folder/pid" &
server=$!
for _ in $(seq 60); do
  grep -qs 'NFS SERVER INITIALIZED' log && break
  sleep 0.5
done
# 80.19 is the port 20499.
answer=$("$(find root -name rpcinfo -type f)" -a 127.0.0.1.80.19 -T tcp 100003 4 2>&1 || true)
logged=$(grep -oE 'No such file or directory \(2\) while resolving export path|No export entries found|NFS SERVER INITIALIZED' log || true)
root/usr/bin/ganesha.nfsd -v | sed -n 1p
echo "$logged" | sed 's/^/log      /'
echo "rpcinfo  $answer"

[[ $logged == *'export path'*'No export entries'* ]] && [[ $answer == *'ready and waiting' ]] ||
  { echo 'changed: this is no longer so' >&2; exit 1; }
