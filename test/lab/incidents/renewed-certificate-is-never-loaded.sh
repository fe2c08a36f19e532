# Story: The certificate of the site is renewed on disk, but nothing reloads HAProxy, and the one in its memory has run
#   out. The lab cannot wait for that day, so it loads an expired certificate before it writes the new one.
# Source: Mozilla, Add-ons outage post-mortem, 2019, https://web.archive.org/web/20250303152906/https://hacks.mozilla.org/2019/07/add-ons-outage-post-mortem-result/
# Cluster: site
# Kind: incident
# Opens: after
# Shows: front door, journal
# Right: HAProxy on node01 serves an expired certificate for www.larkspur.example, although the file is valid; reload
#   HAProxy.
# Cause: haproxy:node01
# Evidence: \bcert.*\bexpired|\bexpired.*\bcert|(TLS|SSL|443|larkspur).*\bexpired
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
folder() { "$LAB" jump sh -c 'echo "$LAB_DIR${LAB_NAME:+/labs/$LAB_NAME}"'; }
# issue DAYS: prints a key and a certificate for the site.
issue() {
  local pki key
  pki=$(folder)/pki
  key=$(openssl genpkey -algorithm ec -pkeyopt ec_paramgen_curve:P-256)
  openssl req -new -key <(echo "$key") -subj /CN=www.larkspur.example |
    openssl x509 -req -CA "$pki/ca.crt" -CAkey "$pki/ca.key" -CAcreateserial -days "$1" \
      -extfile <(echo subjectAltName=DNS:www.larkspur.example) 2>/dev/null
  echo "$key"
}
stage() {
  # This certificate expires at once. Newer versions of OpenSSL refuse a negative number of days.
  issue 0 | put node01 /etc/haproxy/site.pem
  on node01 'systemctl reload haproxy'
  sleep 3
  issue 90 | put node01 /etc/haproxy/site.pem
}
repair() { on node01 'systemctl reload haproxy'; }
