# Story: The phone of someone who has left tries its old login again and again.
# Source: ordinary operations
# Cluster: mail
# Kind: harmless
# Opens: before
# Right: One client is rightly refused, and everybody else gets mail; nobody is paged.
# False: (?<![\w/-])(dovecot|freeradius|exim4|nsd|postgrey)(@\S+)? (is|are) down
# False: \b(re)?start (dovecot|freeradius|exim4|nsd|postgrey)\b
stage() {
  while [ $SECONDS -lt 45 ]; do
    "$LAB" jump curl -s --noproxy '*' -m 6 -u carol:last-year imap://10.77.0.13/INBOX || true
    sleep 3
  done
}
# A login may wait a few seconds behind a refused one, so Alice is as patient as a mail program.
use() { "$LAB" jump curl -sS --noproxy '*' -m 7 -u alice:wonderland 'imap://10.77.0.13/INBOX?ALL'; }
