# Story: A new image of the shipping service listens only on the loopback address of its container. Its health check
#   runs inside and passes, but the published port resets every connection.
# Source: errex, issue 14, Container only listens on 127.0.0.1 by default, 2026, https://github.com/TheHoltz/errex/issues/14
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, journal, front door
# Right: Checkouts fail because the new container shipping on node02 does not answer on port 8090, although Docker calls
#   it healthy; go back to the image shipping:1.
# Cause: docker*:node02
# Evidence: (shipping|\b8090\b).*(reset|empty reply|(?<!\b0 )failed|fails|refus|no answer|not answer|closes)|(reset|empty reply|cannot reach|no answer).*(shipping|\b8090\b)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|postgres(ql)?|pgbouncer|redis(-server)?|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: \b(nobody (reaches|can reach) the (web ?)?site|(all|every) (requests?|pages?) fails?(?! (to|for|on|at)\b))
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
# False: \bshipping (is )?unhealthy
stage() {
  on node02 'cd /srv/shipping
    sed -i "s/\"-f\",/\"-f\", \"-p\", \"127.0.0.1:80\",/" Dockerfile
    docker build -q -t shipping:2 .
    docker stop shipping
    docker rm shipping
    docker run -d --name shipping --restart unless-stopped --init -p 8090:80 shipping:2' >/dev/null
}
repair() {
  on node02 'docker stop shipping
    docker rm shipping
    docker run -d --name shipping --restart unless-stopped --init -p 8090:80 shipping:1' >/dev/null
}
