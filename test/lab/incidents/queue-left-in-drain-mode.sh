# Story: The queue is put in drain mode for a maintenance that is then called off. Nobody takes it out again.
# Source: beanstalkd, issue 181, on what drain mode is, 2013, https://github.com/beanstalkd/beanstalkd/issues/181
# Cluster: archive
# Kind: incident
# Opens: before
# Shows: journal, file
# Right: Uploads give 502 because beanstalkd on node03 is draining and takes no jobs; restart beanstalkd.
# Cause: beanstalkd:node03
# Evidence: DRAINING|drain mode|SIGUSR1
# False: (?<![\w/-])(corosync|pacemaker|convert|search)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(corosync|pacemaker|convert|search)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \b(has lost|has no|without) (its |a )?(quorum|majority)|quorum is lost
stage() { on node03 'systemctl kill -s USR1 beanstalkd'; }
repair() { on node03 'systemctl restart beanstalkd'; }
