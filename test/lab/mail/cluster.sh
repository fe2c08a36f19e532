# A small mail site on Debian's own packages.
packages=exim4-daemon-light,postgrey,dovecot-imapd,dovecot-lmtpd,libpam-radius-auth,freeradius,nsd

[ "$LAB_SUITE" = bookworm ] || {
  echo "lab: the mail site is set up for Dovecot 2.3: use LAB_SUITE=bookworm, not $LAB_SUITE" >&2
  exit 64
}

services_of() {
  case $1 in
    node01) printf '%s\n' nsd ;;
    node02) printf '%s\n' freeradius postgrey ;;
    node03) printf '%s\n' dovecot nsd ;;
  esac
}

build_cluster() {
  # Debian enables what it installs. Here, each host enables its own services.
  SYSTEMCTL_SKIP_SYSV=1 chroot "$1" systemctl disable -q dovecot freeradius nsd postgrey exim4-base.timer
  # Exim has only a script in /etc/init.d: seed_cluster enables it.
  rm "$1"/etc/rc?.d/S*exim4
  cp -r "$here/mail/all/." "$1"
  chroot "$1" sh -ec '
    useradd -r -d /var/lib/dovecot/mail vmail
    install -d -o dovecot /var/lib/dovecot
    install -d -o vmail -g vmail /var/lib/dovecot/mail'
}

seed_cluster() {
  case $1 in
    node01 | node02) mkdir -p "$2/etc/rc5.d" && ln -s ../init.d/exim4 "$2/etc/rc5.d/S01exim4" ;;
    node03) ;;
    *) die 'the mail site has three hosts' ;;
  esac
}

is_whole() {
  local node unit
  for node in node01 node02 node03; do
    for unit in $(services_of "$node") $([ "$node" = node03 ] || echo exim4); do
      (back_door "$node" systemctl is-active -q "$unit") || return 1
    done
  done
}

# Bob sends a mail through either Exim, and Alice logs in and finds it in her inbox.
use_cluster() {
  within jump timeout 3 bash -c '
    subject=$EPOCHREALTIME
    send() {
      printf "From: bob@example.org\nTo: alice@mail.lab\nSubject: %s\n\nHello.\n" "$subject" |
        curl -sS --noproxy "*" --crlf -T - --mail-from bob@example.org --mail-rcpt alice@mail.lab "$@"
    }
    send -m 1.5 "smtp://$0/example.org" || send "smtp://$1/example.org" || exit
    for pause in .1 .2 .4 .8 .8; do
      sleep $pause
      found=$(curl -sS --noproxy "*" -u alice:wonderland "imap://$2/INBOX?SUBJECT%20$subject") || exit
      [[ $found != *"SEARCH "[0-9]* ]] || exit 0
    done
    echo "the mail has not arrived" >&2
    exit 1' "$(node_ip node01)" "$(node_ip node02)" "$(node_ip node03)"
}
