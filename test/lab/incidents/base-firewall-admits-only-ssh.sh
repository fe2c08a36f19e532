# Story: The database host gets the base firewall without the rules of its role. It drops everything but ssh.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, front door
# Right: The firewall of node03 drops everything but ssh, while its services run; take the rules back.
# Cause: :node03 nftables:node03
# Evidence: firewall|nftables|filter(ed|s)|packets.{0,20}dropped|only ssh|(but|except) ssh
stage() {
  put node03 /etc/nftables.conf <<'X'
flush ruleset
table inet filter {
  chain input {
    type filter hook input priority 0; policy drop;
    iifname "lo" accept
    tcp dport 22 accept
  }
}
X
  on node03 'nft -f /etc/nftables.conf'
}
repair() {
  on node03 'echo "flush ruleset" >/etc/nftables.conf; nft -f /etc/nftables.conf
    supervisorctl restart mail-worker >/dev/null'
}
