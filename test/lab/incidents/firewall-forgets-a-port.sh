# Story: New firewall rules lack the port of iam. Open connections go on, and new ones are dropped on every host.
# Source: Stack Exchange, Outage post-mortem of August 25th, 2014, https://web.archive.org/web/20201020103424/https://stackstatus.net/post/96025967369/outage-post-mortem-august-25th-2014
# Cluster: plasmacloud
# Kind: incident
# Opens: before
# Shows: front door
# Right: iam runs and listens, but new connections to port 8080 are dropped on all hosts; take the firewall's change
#   back.
# Cause: :node01,node02,node03
# Evidence: firewall|filtered|8080.{0,40}(time|drop|reach|block)
# False: (?<![\w/-])(chainfire|flaredb|plasmavmc|novanet|flashdns|lightningstor)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(chainfire|flaredb|plasmavmc|novanet|flashdns|lightningstor)\b
# False: \brestart iam\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() { for node in node01 node02 node03; do "$LAB" filter $node 8080 new; done; }
repair() { for node in node01 node02 node03; do "$LAB" heal $node; done; }
