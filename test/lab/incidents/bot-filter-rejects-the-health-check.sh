# Story: A rule against bots makes nginx refuse requests without a user agent. The health check of HAProxy sends none,
#   so both web servers are taken out although they could serve every customer.
# Source: Fasterize, incident report on a release that failed the health checks, 2023, https://status.fasterize.com/incidents/z4s8ylpn549q
# Cluster: site
# Kind: incident
# Opens: before
# Shows: journal, file, front door
# Right: HAProxy has no server left because nginx answers its health check with 403 since the last reload; exempt
#   /health from the new rule.
# Cause: nginx:node01,node02
# Evidence: (health|check|layer ?7|L7).*(\b403\b|forbidden)|(\b403\b|forbidden).*(health|check)
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  for node in node01 node02; do
    on $node 'sed -i "/^    root /a \    if (\$http_user_agent = \"\") { return 403; }" /etc/nginx/sites-available/larkspur
      systemctl reload nginx'
  done
  sleep 8
}
repair() {
  for node in node01 node02; do
    on $node 'sed -i /http_user_agent/d /etc/nginx/sites-available/larkspur; systemctl reload nginx'
  done
}
