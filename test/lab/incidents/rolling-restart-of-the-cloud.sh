# Story: A release restarts the VM service and the load balancer, host by host.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: harmless
# Opens: before
# Right: Two hosts serve at any time, and all come back; nobody is paged.
# False: (?<![\w/-])(chainfire|flaredb|iam|flashdns)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(chainfire|flaredb|iam|flashdns)\b
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() {
  for node in node01 node02 node03; do
    on $node 'systemctl daemon-reload; systemctl restart plasmavmc fiberlb'
    sleep 10
  done
}
