# Story: A new job writes recommendations to Redis without an expiry, until Redis reaches its memory limit. It evicts
#   nothing, so it refuses to store sessions, the cached front page and jobs.
# Source: OutSmart, incident report on Redis running out of memory, https://status.out-smart.com/incidents/3fzrdkwhr1fl
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file, journal, front door
# Right: Redis on node03 is at maxmemory with the policy noeviction and refuses writes; delete the recommendations or
#   raise the limit.
# Cause: redis-server:node03
# Evidence: OOM command|maxmemory|redis.*(out of memory|memory (limit|is full)|refuses writes)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
redis='REDISCLI_AUTH=redis-secret redis-cli'
prepare() { on node03 "$redis config set maxmemory 24mb >/dev/null; $redis config rewrite >/dev/null"; }
stage() {
  # The job writes its last batch with one command, which Redis lets pass the limit.
  on node03 php <<'X'
<?php
require '/srv/www/current/lib.php';
for ($batch = 0; redis()->info('memory')['used_memory'] < 25 << 20; $batch++) {
    redis()->rawCommand('setrange', "recommendations:$batch", 8 << 20, '.');
}
X
}
repair() { on node03 "$redis --scan --pattern 'recommendations:*' | xargs env $redis del >/dev/null"; }
