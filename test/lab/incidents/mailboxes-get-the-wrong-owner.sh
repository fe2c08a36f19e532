# Story: A script that tightens permissions reaches too far, and gives the mailboxes to root.
# Source: Salesforce, report on the disruption of 20 September, 2023, https://help.salesforce.com/s/articleView?id=000396429&type=1
# Cluster: mail
# Kind: incident
# Opens: before
# Shows: journal, file
# Right: Dovecot on node03 may not open the mailboxes, so mail is neither delivered nor read; give them back to vmail.
# Cause: dovecot:node03
# Evidence: Permission denied|missing \+[rwx] perm
# False: (?<![\w/-])(exim4|nsd|postgrey|freeradius)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(exim4|nsd|postgrey|freeradius)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() { on node03 'chown -R root: /var/lib/dovecot/mail; chmod -R go= /var/lib/dovecot/mail'; }
repair() {
  on node03 'chown -R vmail: /var/lib/dovecot/mail'
  for node in node01 node02; do on $node 'timeout 20 exim4 -qf || true'; done
}
