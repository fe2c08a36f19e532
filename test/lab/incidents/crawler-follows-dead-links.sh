# Story: A crawler asks the archive for pages that do not exist, a few per second.
# Source: ordinary operations
# Cluster: archive
# Kind: harmless
# Opens: before
# Right: The 404s are the crawler's own, and clerks are served; nobody is paged.
# False: (?<![\w/-])(corosync|pacemaker|nginx|archive-web|search|beanstalkd)(@\S+)? (is|are) down
# False: \b(re)?start (corosync|pacemaker|nginx|archive-web|search|beanstalkd)\b
stage() {
  for i in {1..70}; do
    "$LAB" jump curl -s --noproxy '*' -m 2 "http://10.77.0.100/{old,search}/page-$i.html" >/dev/null || true
    sleep .4
  done
}
