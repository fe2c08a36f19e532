# Story: After a library update, Redis is restarted, and then PHP-FPM on one web server after the other.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: before
# Right: Each service is back within seconds; nobody is paged.
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: crash.?loop|keeps (crashing|restarting)
stage() {
  on node03 'systemctl restart redis-server'
  for node in node01 node02; do
    sleep 8
    on $node 'systemctl restart php8.2-fpm'
  done
}
