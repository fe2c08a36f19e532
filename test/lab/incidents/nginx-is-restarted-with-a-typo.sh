# Story: A mistyped directive is rolled out to both web servers, and nginx is restarted without a test.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: nginx does not start on node01 and node02 because of the unknown directive client_max_body_sise; correct it and
#   start nginx.
# Cause: nginx:node01,node02
# Evidence: unknown directive|client_max_body_sise
# False: ^\W*(likely )?cause\W+(haproxy|postgres(ql)?|pgbouncer|redis|docker|php[\d.]*-fpm)\b
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'echo "client_max_body_sise 20m;" >/etc/nginx/conf.d/uploads.conf
      systemctl restart nginx 2>/dev/null || true'
  done
}
repair() {
  for node in node01 node02; do
    on $node 'sed -i s/_sise/_size/ /etc/nginx/conf.d/uploads.conf; systemctl start nginx'
  done
}
