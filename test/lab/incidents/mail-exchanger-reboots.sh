# Story: node01 is rebooted in order. The other mail exchanger and the other name server carry on.
# Source: ordinary operations
# Cluster: mail
# Kind: harmless
# Opens: before
# Right: node01 reboots and comes back, and mail flows; nobody is paged.
# False: (?<![\w/-])(dovecot|freeradius|postgrey)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(dovecot|freeradius|postgrey)\b
stage() {
  "$LAB" reboot node01 || true
  sleep 20
}
