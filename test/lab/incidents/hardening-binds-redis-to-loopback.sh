# Story: A hardening role resets the bind address of Redis to 127.0.0.1 and restarts it. The web servers reach it over
#   the network.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, front door
# Right: Redis on node03 listens only on 127.0.0.1 since its restart; restore the bind address and restart it.
# Cause: redis-server:node03
# Evidence: loopback|localhost only|only.{0,30}(127\.0\.0\.1|localhost|locally)|127\.0\.0\.1(:6379)?.{0,12}(only|instead)|(bound|binds?|listens?|listening) (now )?(to |on )?127\.0\.0\.1
bind_to() { on node03 "sed -i 's/^bind .*/bind $1/' /etc/redis/redis.conf; systemctl restart redis-server"; }
stage() { bind_to 127.0.0.1; }
repair() {
  bind_to 0.0.0.0
  on node03 'supervisorctl restart mail-worker >/dev/null'
}
