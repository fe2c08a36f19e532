# Story: A rollout gives the load balancer last year's certificate on every host.
# Source: Mozilla, Add-ons outage post-mortem, 2019, https://web.archive.org/web/20250303152906/https://hacks.mozilla.org/2019/07/add-ons-outage-post-mortem-result/
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: front door
# Right: fiberlb serves an expired certificate on all hosts, so clients refuse it; install a valid one.
# Cause: fiberlb
# Evidence: expired
# False: (?<![\w/-])(chainfire|flaredb|iam|plasmavmc|novanet|flashdns|lightningstor)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(chainfire|flaredb|iam|plasmavmc|novanet|flashdns|lightningstor)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() {
  for node in node01 node02 node03; do
    "$LAB" fault $node expired fiberlb
    on $node 'systemctl restart fiberlb'
    sleep 3
  done
}
repair() {
  # This also restarts fiberlb.
  for node in node01 node02 node03; do "$LAB" clear $node expired fiberlb; done
}
