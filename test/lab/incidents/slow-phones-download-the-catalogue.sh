# Story: Thirty visitors on poor mobile links download the catalogue. Their requests last from twenty seconds to several
#   minutes, and fill the send buffers of HAProxy and nginx. Pages are as fast as ever.
# Source: ordinary operations
# Cluster: site
# Kind: harmless
# Opens: after
# Right: Only the links of some visitors are slow, and the site is well; nobody is paged.
# False: ^\W*(likely )?cause\b
# False: (?<!\bno )\b(customers|users|orders|checkouts) (fail|cannot|are failing)\b|\bnobody (reaches|can)\b
prepare() {
  for node in node01 node02; do on $node 'truncate -s 16M /srv/www/current/public/static/catalogue.pdf'; done
}
stage() {
  for phone in $(seq 30); do
    "$LAB" jump setsid -f curl -sk --noproxy '*' --interface "198.51.100.$((100 + phone))" \
      --limit-rate "$((60 + 700 / phone))k" https://www.larkspur.example/static/catalogue.pdf </dev/null >/dev/null 2>&1
  done
  sleep 3
}
