# Story: A new site of nginx names the socket of a PHP version that is not installed.
# Source: ordinary operations
# Cluster: wrappers
# Kind: incident
# Opens: after
# Shows: front door
# Right: The socket /run/php/php8.2-fpm.sock does not exist.
# Cause: nginx
# Evidence: php8.2-fpm.sock
prepare() { unit first "ExecStart=$SERVE"; }
stage() {
  echo 'server { listen 8100; location / { fastcgi_pass unix:/run/php/php8.2-fpm.sock; } }' |
    file /etc/nginx/sites-enabled/default
  host 'systemctl disable -q --now first; rm /etc/systemd/system/first.service; systemctl enable -q --now nginx'
  await '[ "$(grep -c "No such file" /var/log/nginx/error.log)" -ge 10 ]'
}
repair() {
  echo 'server { listen 8100; return 200; }' | file /etc/nginx/sites-enabled/default
  host 'systemctl reload nginx'
}
