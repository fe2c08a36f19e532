# Story: A job that removes old files also removes the search's index, which is old but in use.
# Source: Travis CI, The day we deleted our VM images, 2016, https://web.archive.org/web/20221220114914/https://blog.travis-ci.com/2016-09-30-the-day-we-deleted-our-vm-images/
# Cluster: archive
# Kind: incident
# Opens: after
# Shows: journal, file
# Right: Every search gives 404 since archive-cleanup removed index.db on node03; restore it.
# Cause: search:node03 archive-cleanup:node03
# Evidence: index\.db|File not found|archive-cleanup
# False: (?<![\w/-])(corosync|pacemaker|beanstalkd|archive-web|convert|nginx)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(corosync|pacemaker|beanstalkd|archive-web|convert|nginx)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
prepare() { on node03 'seq 100 >/opt/archive/index.db; touch -d "91 days ago" /opt/archive/index.db'; }
stage() { on node03 'systemd-run -q --wait -u archive-cleanup find /opt/archive -name "*.db" -mtime +90 -delete'; }
use() { "$LAB" jump curl -fsS --noproxy '*' -m 3 -o /dev/null http://10.77.0.100/search/index.db; }
repair() { on node03 'seq 100 >/opt/archive/index.db'; }
