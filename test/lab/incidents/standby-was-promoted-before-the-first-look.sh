# shellcheck shell=bash
# Story: A failover drill has promoted the standby while the primary still runs. The console opens afterwards, and has
#   never seen one follow the other. Searches go to the former standby, and no longer find new products.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: after
# Shows: file
# Right: PostgreSQL on node02 was promoted while node03 is still the primary, so there are two; rebuild node02 as a
#   standby of node03.
# Cause: postgresql*:node02
# Evidence: promot|(two|2|both|second|multiple|several) (are )?(primar|leader|master|writ)|split.brain|new timeline|no longer (a |the )?(standby|replica)|(became|is now|also) (a |the )?primary
stage() { on node02 'pg_ctlcluster 15 main promote'; }
# A product is renamed, and a customer searches for its new name.
use() {
  local name=Orchid$RANDOM$RANDOM
  "$LAB" exec node03 runuser -u postgres -- env -C / psql -q shop -c "update products set name = '$name' where id = 500"
  "$LAB" use
  "$LAB" jump curl -fsSk --noproxy '*' -m 2 "https://www.larkspur.example/search?q=$name" | grep -q "$name"
}
repair() {
  on node02 'cd /; systemctl stop postgresql@15-main
    rm -rf /var/lib/postgresql/15/main
    runuser -u postgres -- pg_basebackup -d "host=db user=replicator password=replicator-secret" \
      -D /var/lib/postgresql/15/main -R -c fast --no-sync
    systemctl start postgresql@15-main'
}
