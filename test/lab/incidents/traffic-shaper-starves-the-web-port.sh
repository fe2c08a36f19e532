# Story: A traffic shaper is rolled out to both balancers, with 80 kbit/s for web traffic where 80 Mbit/s was meant. A
#   few downloads of the catalogue fill that class, and pages take many seconds. At the same time, the metrics exporter
#   on node03 fails to restart because of a mistyped flag.
# Source: Slack, saturated network of January 4, 2021, https://slack.engineering/slacks-outage-on-january-4th-2021/
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: front door
# Right: The new traffic shaper on node01 and node02 throttles what port 80 sends; the failed
#   prometheus-node-exporter on node03 is the distraction.
# Cause: :node01,node02
# Distraction: prometheus-node-exporter
# Evidence: traffic-shaping|shaper|qdisc|\bhtb\b|bandwidth|retransmi|send queue|(network|link) .*(slow|congest)
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(exporter)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  for node in node01 node02; do
    on $node 'truncate -s 50M /var/www/html/catalogue.pdf
      sed -i "/healthz/a\  location /catalogue.pdf { root /var/www/html; limit_rate 50k; }" /etc/nginx/conf.d/shop.conf
      systemctl reload nginx'
  done
}
stage() {
  for node in node01 node02; do
    put $node /etc/traffic-shaping.conf <<'X'
qdisc add dev host0 root handle 1: htb
class add dev host0 parent 1: classid 1:10 htb rate 80kbit quantum 1500
filter add dev host0 parent 1: protocol ip u32 match ip sport 80 0xffff flowid 1:10
X
    on $node 'tc -batch /etc/traffic-shaping.conf'
    for reader in $(seq 12); do
      "$LAB" jump setsid -f curl -s --noproxy '*' -m 900 "http://$node/catalogue.pdf" </dev/null >/dev/null 2>&1
    done
  done
  on node03 'echo ARGS=--collector.sytemd >/etc/default/prometheus-node-exporter
    systemctl restart prometheus-node-exporter || true'
  sleep 6
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() { for node in node01 node02; do on $node 'tc qdisc del dev host0 root; rm /etc/traffic-shaping.conf'; done; }
