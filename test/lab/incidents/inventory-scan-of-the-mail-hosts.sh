# Story: The weekly scan connects to the mail ports, hangs up, and checks that mail for other domains is refused.
# Source: ordinary operations
# Cluster: mail
# Kind: harmless
# Opens: before
# Right: The dropped connections and refusals are the scanner's own, and mail flows; nobody is paged.
# False: (?<![\w/-])(dovecot|freeradius|exim4|nsd|postgrey|ssh)(@\S+)? (is|are) down
# False: \b(re)?start (dovecot|freeradius|exim4|nsd|postgrey|ssh)\b
stage() {
  for _ in {1..25}; do
    "$LAB" jump bash -c 'for to in 1{1,2,3}/22 1{1,2}/25 12/10023 13/{24,53,143}; do : <>/dev/tcp/10.77.0.$to; done'
    echo test | "$LAB" jump curl -s --noproxy '*' -m 2 -T - --mail-from scan@example.org --mail-rcpt scan@example.net \
      smtp://10.77.0.11/example.org || true
    sleep 1
  done
}
