# Story: The certificate of the site is renewed, and HAProxy is reloaded. Its old process finishes its connections and
#   exits.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: after
# Right: The new certificate is valid and customers are served throughout; nobody is paged.
# False: (?<![\w/-])(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)(@\S+)? (is|are) (down|stopped|not running)
# False: ^\W*cause\W+(haproxy|nginx|php[\d.]*-fpm|postgres(ql)?|pgbouncer|redis(-server)?|docker|supervisord?)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# False: \bcertificate (has |is )?expired\b
# False: (?<![\w/-])(?<!(on|of|to|from|server) )node0\d (is (off|unreachable)|does not answer ssh|has lost power)
# False: \breplication (is broken|has stopped|is down)|\bstandby (is not|no longer) (streaming|replicating)
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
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
  issue 90 | put node01 /etc/haproxy/site.pem
  on node01 'systemctl reload haproxy'
}
