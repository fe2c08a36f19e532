# Story: The zone is generated anew without the record of the mail store. Mail is accepted, and stays in the queue.
# Source: Rust, crates.io DNS outage, 2023, https://blog.rust-lang.org/inside-rust/2023/02/08/dns-outage-portmortem.html
# Cluster: mail
# Kind: incident
# Opens: before
# Shows: file
# Known miss: Only Exim's own log file shows the failure, and the operator of this cluster may not read it.
# Right: Exim cannot look up store.mail.lab since the zone was reloaded, so no mail is delivered; put the record back.
# Cause: nsd:node01,node03
# Evidence: store\.mail\.lab|lookup of host|host lookup|mail\.lab\.zone|zone mail\.lab
# False: (?<![\w/-])(dovecot|postgrey|freeradius)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(dovecot|postgrey|freeradius)\b
# False: (?<![\w/-])(nsd|exim4) is down
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() {
  for node in node01 node03; do
    on $node 'sed -i "/^store/d; s/hostmaster 1 /hostmaster 2 /" /etc/nsd/mail.lab.zone; systemctl reload nsd'
  done
}
repair() {
  for node in node01 node03; do
    on $node 'echo "store A   10.77.0.13" >>/etc/nsd/mail.lab.zone
      sed -i "s/hostmaster 2 /hostmaster 3 /" /etc/nsd/mail.lab.zone
      systemctl reload nsd'
  done
  sleep 1
  for node in node01 node02; do on $node 'timeout 20 exim4 -qf || true'; done
}
