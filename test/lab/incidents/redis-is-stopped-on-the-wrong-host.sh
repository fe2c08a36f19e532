# Story: An operator means to stop Redis on a staging host, but is logged in to the production one.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: after
# Shows: journal, file, front door
# Right: Redis was stopped on node03; start it.
# Cause: redis-server:node03
# Evidence: redis.*(stopped|inactive|not running|shut ?down)|stopped.{0,20}redis
stage() { on node03 'systemctl stop redis-server'; }
# supervisord has given the worker up in the meantime.
repair() { on node03 'systemctl start redis-server; supervisorctl restart mail-worker >/dev/null'; }
