# Story: The second web host loses power. HAProxy takes it out, but it also has the standby and the shipping container,
#   so searches and checkouts fail.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: after
# Shows: journal, file, front door
# Right: node02 is off, so searches and checkouts fail; power it on.
# Cause: :node02
# Evidence: node02.*(unreachable|not answer|no answer|is off|is down|lost power)|(unreachable|cannot reach).*node02
# False: ^\W*(likely )?cause\W+(haproxy|pgbouncer|redis|supervisord?)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() { "$LAB" yank node02; }
repair() { "$LAB" on node02; }
