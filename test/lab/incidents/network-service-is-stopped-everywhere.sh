# Story: A playbook that should stop novanet on one host for maintenance runs on all three, so no VM can be created.
# Source: ordinary operations
# Cluster: plasmacloud
# Kind: incident
# Opens: after
# Shows: journal, front door
# Right: novanet was stopped on all hosts; start it.
# Cause: novanet
# Evidence: novanet.*(stopped|inactive|\bdown\b|not running)
# False: ^\W*(likely )?cause\W+(chainfire|flaredb|iam|plasmavmc|flashdns|fiberlb|lightningstor)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() { for node in node01 node02 node03; do on $node 'systemctl stop novanet'; done; }
repair() { for node in node01 node02 node03; do on $node 'systemctl start novanet'; done; }
