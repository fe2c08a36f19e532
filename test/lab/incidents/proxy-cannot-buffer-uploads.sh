# Story: nginx's folder for request bodies gets the wrong owner. Pages load, but every upload of a real size fails.
# Source: AzuraCast, issue 1112, nginx 500: cannot write to /var/lib/nginx/body/, 2019, https://github.com/AzuraCast/AzuraCast/issues/1112
# Cluster: archive
# Kind: incident
# Opens: after
# Shows: file
# Known miss: Only nginx's log files show the failure. Pacemaker runs this nginx without a unit, so they belong to no service.
# Right: nginx may not write to /var/lib/nginx/body, so uploads give 500; give the folder back to www-data.
# Cause: nginx:node01,node02 pacemaker:node01,node02
# Evidence: /var/lib/nginx/body/|Permission denied
# False: (?<![\w/-])(corosync|beanstalkd|archive-web|convert|search)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(corosync|beanstalkd|archive-web|convert|search)\b
# False: (?<![\w/-])(pacemaker)(@\S+)? (is|are) down
# False: \b(re)?start (pacemaker)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() { for node in node01 node02; do on $node 'chown -R root: /var/lib/nginx'; done; }
# The website knows only GET.
use() { head -c 20000 /dev/zero | "$LAB" jump curl -fsS --noproxy '*' -m 4 -X GET --data-binary @- http://10.77.0.100/upload; }
repair() { for node in node01 node02; do on $node 'find /var/lib/nginx -mindepth 1 -exec chown www-data {} +'; done; }
