# Story: A forgotten debug dump fills /var/log on node03. After its log is rotated, the mail worker cannot write its
#   record of sent mails and exits, until supervisord gives it up. Confirmations are no longer mailed.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: after
# Shows: journal, front door
# Right: /var/log on node03 is full, so the mail worker cannot start; remove debug.dump and restart the worker.
# Cause: :node03 supervisor:node03
# Evidence: no space left|ENOSPC|/var/log\b.*(full|\b(99|100) ?%)|(full|\b(99|100) ?%).*/var/log\b|(disk|file ?system|volume) (is )?full
prepare() {
  "$LAB" exec node03 python3 - <<'X'
path = "/srv/www/current/worker.php"
text = open(path).read()
text = text.replace("    echo date(", '''    file_put_contents('/var/log/larkspur/mail.log', date('c') . " $text\\n", FILE_APPEND)
        or throw new RuntimeException('cannot write /var/log/larkspur/mail.log');
    echo date(''')
open(path, "w").write(text)
X
  # A loop device cannot be had within a host, so the disk is in memory. The journal stays where it is.
  on node03 'cd /; systemctl stop supervisor pgbouncer redis-server postgresql@15-main
    install -d -o www-data -g adm /var/log/larkspur
    mount --bind /var/log /mnt; mount --make-private /mnt
    mount -t tmpfs -o size=64m,mode=755 logs /var/log
    tar -C /mnt --exclude=./journal -c . | tar -C /var/log -xp
    mkdir /var/log/journal; mount --bind /mnt/journal /var/log/journal; umount /mnt
    systemctl start postgresql@15-main redis-server pgbouncer; systemctl start supervisor'
  for second in $(seq 40); do "$LAB" settled 2>/dev/null && return || sleep 1; done
  return 1
}
stage() {
  on node03 'yes "debug: payload accepted" >/var/log/larkspur/debug.dump 2>/dev/null || true
    mv /var/log/larkspur/mail.log /var/log/larkspur/mail.log.1'
}
repair() { on node03 'rm /var/log/larkspur/debug.dump; systemctl restart supervisor'; }
