# Story: A lone slash gets into the load balancers' list of blocked paths, and they are reloaded.
# Source: Google, "This site may harm your computer" on every search result, 2009, https://googleblog.blogspot.com/2009/01/this-site-may-harm-your-computer-on.html
# Cluster: shop
# Kind: incident
# Opens: before
# Shows: front door
# Right: Since their reload, both HAProxys answer every page with 403; take the change of blocked.list back.
# Cause: haproxy:node01,node02
# Evidence: \b403\b|forbidden|blocked\.list
# False: (?<![\w/-])(etcd|patroni|nginx|dnsmasq|redis-server)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(etcd|patroni|nginx|dnsmasq|redis-server)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
prepare() {
  for node in node01 node02; do
    on $node 'echo /wp-admin >/etc/haproxy/blocked.list
      sed -i "/default_backend/i\  http-request deny if { path_beg -f /etc/haproxy/blocked.list }" /etc/haproxy/haproxy.cfg
      systemctl reload haproxy'
  done
  sleep 5
}
stage() { for node in node01 node02; do on $node 'echo / >>/etc/haproxy/blocked.list; systemctl reload haproxy'; done; }
repair() {
  for node in node01 node02; do on $node 'echo /wp-admin >/etc/haproxy/blocked.list; systemctl reload haproxy'; done
}
