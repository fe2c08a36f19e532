# Story: A release with a missing semicolon is switched on at both web servers, and PHP-FPM is reloaded.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, front door
# Right: lib.php of release 2 has a syntax error on node01 and node02; switch back to release 1 and reload PHP-FPM.
# Cause: php8.2-fpm:node01,node02
# Evidence: parse error|syntax error|releases/2/lib\.php
switch_to() { on $1 "cd /srv/www; ln -s releases/$2 next; mv -T next current; systemctl reload php8.2-fpm"; }
stage() {
  for node in node01 node02; do
    on $node 'cd /srv/www; cp -a releases/1 releases/2; sed -i "s/static \$redis;/static \$redis/" releases/2/lib.php'
    switch_to $node 2
  done
}
repair() { for node in node01 node02; do switch_to $node 1; done; }
