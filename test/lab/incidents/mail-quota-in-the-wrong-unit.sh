# Story: Quotas are switched on, with 2k where 2G was meant. Every mailbox is full at once, and new mail bounces.
# Source: chatmail relay, pull request 21, which shows the bounces of a full mailbox, 2023, https://github.com/chatmail/relay/pull/21
# Cluster: mail
# Kind: incident
# Opens: after
# Shows: journal, file
# Right: Dovecot on node03 rejects all mail as over quota since its reload; correct the quota.
# Cause: dovecot:node03
# Evidence: quota|mailbox for user is full
# False: (?<![\w/-])(exim4|nsd|postgrey|freeradius)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(exim4|nsd|postgrey|freeradius)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
# An error counts as new if the log is long enough to have held five of them. This user causes one every 13 s, and a
# lab that has just booted has too short a log for that.
prepare() {
  until [ "$(on node03 'ps -o etimes= -p "$(systemctl show -P MainPID dovecot)"')" -ge 80 ]; do "$LAB" use || true; done
}
stage() {
  on node03 'cat >>/etc/dovecot/dovecot.conf; doveadm reload' <<'X'
mail_plugins = quota
plugin {
  quota = maildir
  quota_rule = *:storage=2k
}
X
}
repair() { on node03 'sed -i s/storage=2k/storage=2G/ /etc/dovecot/dovecot.conf; doveadm reload'; }
