# Story: A new webmail keeps its IMAP sessions open, until Dovecot has as many as it may.
# Source: mailcow, pull request 1489, increase process_limit for imap-login, 2018, https://github.com/mailcow/mailcow-dockerized/pull/1489
# Cluster: mail
# Kind: incident
# Opens: after
# Shows: journal
# Right: Dovecot on node03 is at its process_limit for IMAP, so nobody else gets in; raise it, or end the webmail's
#   sessions.
# Cause: dovecot:node03 webmail:node01
# Evidence: process.limit|connections are being dropped
# False: (?<![\w/-])(exim4|nsd|postgrey|freeradius)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(exim4|nsd|postgrey|freeradius)\b
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
prepare() {
  on node03 'printf "service imap {\n  process_limit = 10\n}\n" >>/etc/dovecot/dovecot.conf; doveadm reload'
  sleep 2
}
stage() {
  put node01 /opt/mail/webmail.py <<'X'
import contextlib, imaplib, time
sessions = []
while True:
    if len(sessions) < 10:
        with contextlib.suppress(OSError, imaplib.IMAP4.error):
            session = imaplib.IMAP4('10.77.0.13')
            session.login('alice', 'wonderland')
            sessions.append(session)
    time.sleep(.5)
X
  put node01 /etc/systemd/system/webmail.service <<'X'
[Service]
User=daemon
ExecStart=/usr/bin/python3 -u /opt/mail/webmail.py
[Install]
WantedBy=multi-user.target
X
  on node01 'systemctl enable -q --now webmail'
  sleep 7
}
repair() {
  on node03 'sed -i "s/process_limit = 10/process_limit = 100/" /etc/dovecot/dovecot.conf
    doveadm reload'
}
