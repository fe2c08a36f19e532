# Story: An automatic update resets the routes of the web servers, and their default route is lost. A separate route
#   still leads to the visitors, but the payment provider is out of reach. At the same time, the mail worker is
#   restarted and a new style sheet is published.
# Source: Datadog, https://www.datadoghq.com/blog/2023-03-08-multiregion-infrastructure-connectivity-issue/
# Cluster: site
# Kind: incident
# Opens: after
# Shows: front door, file
# Right: node01 and node02 have no default route, so checkouts cannot reach api.payments.example; the restart of the
#   mail worker and the style sheet are the distraction.
# Cause: :node01,node02 network-update:node01,node02
# Evidence: default route|network is unreachable|api\.payments\.example
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(supervisor|mail-worker|site\.css)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
prepare() { on node01 'ip route replace 198.51.100.0/24 via 10.77.0.1'; }
stage() {
  for node in node01 node02; do
    on $node 'systemd-run -q --wait -u network-update --description "Apply network settings" ip route del default
      echo "h1 { color: darkgreen; }" >>/srv/www/current/public/static/site.css'
  done
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
repair() { for node in node01 node02; do on $node 'ip route replace default via 10.77.0.1'; done; }
