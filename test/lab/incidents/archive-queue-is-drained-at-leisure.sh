# Story: Two thousand usage records are put on a queue of their own. One consumer archives one a second, so the backlog
#   lasts and its socket stays full of unread data. Jobs use another queue.
# Source: ordinary operations
# Cluster: cloud
# Kind: harmless
# Opens: before
# Right: A background consumer is slow by design, and tokens and jobs are unaffected; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
stage() {
  put node03 /usr/local/sbin/usage-archive <<'X'
#!/bin/bash
. /usr/local/lib/cluster.sh
url=amqp://jobs:$RABBITMQ_PASSWORD@node01
amqp-declare-queue --url "$url" --queue usage
seq -f %02000g 2000 | amqp-publish --url "$url" --routing-key usage --line-buffered
exec amqp-consume --url "$url" --queue usage --prefetch-count 200 -- sh -c 'cat >>/var/tmp/usage; sleep 1'
X
  on node03 'systemd-run -q -u usage-archive --uid jobs --description "Archive usage" \
    bash /usr/local/sbin/usage-archive'
  sleep 3
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
