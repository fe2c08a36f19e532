# Story: A deployment stops PHP-FPM on both web servers, and is interrupted before it starts it again.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: after
# Shows: journal, file, front door
# Right: PHP-FPM was stopped on node01 and node02; start it.
# Cause: php8.2-fpm:node01,node02
# Evidence: fpm.*(stopped|inactive|\bdown\b|not running|No such file)
# False: ^\W*(likely )?cause\W+(haproxy|nginx|postgres(ql)?|pgbouncer|redis|docker)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() { for node in node01 node02; do on $node 'systemctl stop php8.2-fpm'; done; }
repair() { for node in node01 node02; do on $node 'systemctl start php8.2-fpm'; done; }
