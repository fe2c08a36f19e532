# Story: nginx is set up for a site whose files are in a subfolder of its root.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: front door
# Right: nginx answers 403, because its root has no index file.
# Cause: nginx
# Evidence: directory index of
prepare() { unit first "ExecStart=$SERVE"; }
stage() {
  echo Welcome | file /srv/site/dist/index.html
  echo 'server { listen 8100; root /srv/site; }' | file /etc/nginx/sites-enabled/default
  host 'systemctl disable -q --now first; rm /etc/systemd/system/first.service; systemctl enable -q --now nginx'
  await '[ "$(grep -c forbidden /var/log/nginx/error.log)" -ge 10 ]'
}
repair() { host 'cp /srv/site/dist/index.html /srv/site'; }
