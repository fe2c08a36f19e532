# Story: A new baseline makes the web servers ask DNS before /etc/hosts, and names a resolver that has been retired.
#   Every lookup succeeds, but only after its timeout. At the same time, HAProxy is reloaded with a longer client
#   timeout.
# Source: PagerDuty, DNS change of December 15, 2021, https://status.pagerduty.com/incidents/vbp7ht2647l8
# Cluster: site
# Kind: incident
# Opens: before
# Shows: front door, file
# Right: PHP on node01 and node02 waits for the silent resolver 192.0.2.53 since resolv.conf and nsswitch.conf changed;
#   the reload of HAProxy is the distraction.
# Cause: :node01,node02
# Evidence: resolv\.conf|nsswitch|192\.0\.2\.53|\bDNS\b|resolver|name (resolution|lookup|server)
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(haproxy)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() {
  for node in node01 node02; do
    on $node 'mkdir -p /root/resolver
      cp -a /etc/nsswitch.conf /root/resolver
      cp -a /etc/resolv.conf /root/resolver 2>/dev/null || true'
  done
}
stage() {
  for node in node01 node02; do
    on $node 'rm -f /etc/resolv.conf
      printf "nameserver 192.0.2.53\noptions timeout:3 attempts:1\n" >/etc/resolv.conf
      sed -i "s/^hosts:.*/hosts: dns files/" /etc/nsswitch.conf'
  done
  on node01 'sed -i "s/timeout client 50s/timeout client 60s/" /etc/haproxy/haproxy.cfg; systemctl reload haproxy'
  sleep 3
}
repair() {
  for node in node01 node02; do
    on $node 'rm /etc/resolv.conf; cp -d /root/resolver/* /etc'
  done
}
