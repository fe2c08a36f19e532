# Story: An administrator suspends the compression of old logs until the evening. It keeps its lock file, and three
#   other housekeeping jobs queue behind it. The shop needs none of them.
# Source: ordinary operations
# Cluster: shop
# Kind: harmless
# Opens: before
# Right: Only housekeeping is suspended or waits, and orders are taken; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
prepare() {
  put node02 /usr/local/sbin/compress-logs <<'X'
for day in $(seq 60); do
  journalctl -q --since "-${day}d" --until "-$((day - 1))d" | gzip >"/var/backups/journal-$day.gz"
  sleep 20
done
X
  on node02 'systemd-run -q -u compress-logs flock /run/lock/housekeeping sh /usr/local/sbin/compress-logs'
}
stage() {
  on node02 'systemctl kill -s STOP compress-logs
    for folder in log cache backups; do
      systemd-run -q -u measure-$folder flock /run/lock/housekeeping du -s /var/$folder
    done'
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
