# Story: Configuration management adds a DNS record and a user, raises a limit, rotates the journal, and reloads what it
#   has changed.
# Source: ordinary operations
# Cluster: mail
# Kind: harmless
# Opens: before
# Right: All changes are correct, and mail flows; nobody is paged.
# False: (?<![\w/-])(dovecot|exim4|nsd|postgrey)(@\S+)? (is|are) down
# False: \b(re)?start (dovecot|exim4|nsd|postgrey)\b
stage() {
  for node in node01 node03; do
    on $node 'echo "imap A 10.77.0.13" >>/etc/nsd/mail.lab.zone
      sed -i "s/hostmaster 1 /hostmaster 2 /" /etc/nsd/mail.lab.zone; systemctl reload nsd'
  done
  on node02 'echo "dave Cleartext-Password := \"welcome\"" >>/etc/freeradius/3.0/mods-config/files/authorize; systemctl reload freeradius'
  sleep 5
  on node03 'echo "mail_max_userip_connections = 30" >>/etc/dovecot/dovecot.conf; systemctl reload dovecot'
  for node in node01 node02 node03; do on $node 'systemctl daemon-reload; journalctl --rotate'; done
}
