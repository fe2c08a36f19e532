# Story: A new job deletes keys that are older than 90 days. The token keys of Keystone were never rotated, so all of
#   them go, and no token can be issued. At the same time, etcd on node03 is restarted with a new setting.
# Source: Travis CI, cleanup by age, https://blog.travis-ci.com/2016-09-30-the-day-we-deleted-our-vm-images/
# Cluster: cloud
# Kind: incident
# Opens: before
# Shows: front door, file
# Right: key-retention emptied /etc/keystone/fernet-keys on node02 and node03; the restart of etcd is the distraction.
# Cause: keystone:node02,node03 key-retention:node02,node03
# Evidence: fernet|key.repository|KeysNotFound|encryption keys
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(etcd)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  for node in node02 node03; do on $node 'cp -a /etc/keystone/fernet-keys /root'; done
  for node in node02 node03; do on $node 'touch -d "200 days ago" /etc/keystone/fernet-keys/*'; done
}
stage() {
  for node in node02 node03; do
    on $node 'systemd-run -q --wait -u key-retention --description "Delete old keys" \
      find /etc/keystone/fernet-keys -type f -mtime +90 -delete'
  done
  on node03 'echo ETCD_AUTO_COMPACTION_RETENTION=24 >>/etc/default/etcd; systemctl restart etcd'
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() { for node in node02 node03; do on $node 'cp -a /root/fernet-keys /etc/keystone'; done; }
