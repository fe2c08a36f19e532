# Story: A preview server for the wiki is installed on both web servers with its default port, 8080. It retries until
#   nginx is stopped for an update, takes the port, and nginx cannot start again.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: nginx cannot start on node01 and node02 because wiki-preview holds port 8080; stop wiki-preview and start nginx.
# Cause: nginx:node01,node02 wiki-preview:node01,node02
# Evidence: \bin use\b|wiki-preview|busybox|EADDRINUSE|8080.{0,30}\b(taken|held|occupied)|(holds|has taken|took|occupies).{0,20}8080
stage() {
  for node in node01 node02; do
    put $node /etc/systemd/system/wiki-preview.service <<'X'
[Unit]
Description=Preview of the wiki
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/busybox httpd -f -p 8080 -h /srv/wiki
User=nobody
Restart=always
RestartSec=1
X
    on $node 'mkdir -p /srv/wiki; echo Wiki >/srv/wiki/index.html
      systemctl daemon-reload; systemctl start wiki-preview
      systemctl stop nginx; sleep 3
      systemctl start nginx 2>/dev/null || true'
  done
}
repair() { for node in node01 node02; do on $node 'systemctl stop wiki-preview; systemctl start nginx'; done; }
