# Story: A forgotten trace file fills the spool's own volume on both mail exchangers.
# Source: Tarsnap, post-mortem of an outage in which a job's log filled the disk, https://mail.tarsnap.com/tarsnap-announce/msg00035.html
# Cluster: mail
# Kind: incident
# Opens: before
# Shows: file, front door
# Right: /var/spool/exim4 is full on node01 and node02, so Exim turns all mail away; remove the trace file.
# Cause: :node01,node02 exim4:node01,node02
# Evidence: /var/spool/exim4|space shortage|space check|No space left
# False: (?<![\w/-])(dovecot|postgrey|freeradius|nsd)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(dovecot|postgrey|freeradius|nsd)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
prepare() {
  for node in node01 node02; do
    on $node 'systemctl stop exim4
      mount -t tmpfs -o size=64m,mode=750 spool /var/spool/exim4
      chown Debian-exim: /var/spool/exim4
      systemctl start exim4'
  done
}
stage() { for node in node01 node02; do on $node 'yes trace | head -c 64M >/var/spool/exim4/trace.log || true'; done; }
repair() { for node in node01 node02; do on $node 'rm /var/spool/exim4/trace.log'; done; }
