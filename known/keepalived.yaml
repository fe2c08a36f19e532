title: Keepalived
purpose: moves a virtual IP address to a working node
tested: [2.3.3]
units: [keepalived]
onlyScratchFiles: true
start: 2s
interchangeable: true
checks:
  # It has no port. An address that is not here is looked for with ARP, which also finds a holder that is not watched.
  # One datagram to the discard port makes the kernel ask. Behind a router, there is no neighbour to ask.
  - id: addresses
    kind: command
    run:
      - bash
      - -c
      # The script is too long for one word.
      - eval "$*"
      - keepalived
      - >-
        f=/etc/keepalived/keepalived.conf;
        all=$(sed 's/[#!].*//; s/[{}]/\n&\n/g' $f | awk '$1 == "}" { on = 0 }
        on && $1 ~ /^[0-9a-fA-F]*[.:][0-9a-fA-F.:\/]+$/ { sub(/\/.*/, "", $1); print $1 }
        $1 == "virtual_ipaddress" { on = 1 }');
      - >-
        [ "$all" ] && ip -V >/dev/null || { echo "this account can read no virtual address in $f" >&2; exit 126; };
        for a in $all; do echo >/dev/udp/$a/9; done 2>/dev/null; sleep 0.5;
      - >-
        for a in $all; do case $(ip -o addr show to $a | grep -v '^1:'; ip neigh show to $a) in
        *inet*) echo "holds $a";; *lladdr*) echo "another host has $a";;
        *FAILED*|*INCOMPLETE*) echo "nobody answers for $a";; *) echo "cannot tell who has $a";; esac; done
    fails: ^nobody
    interval: 5s
impact:
  - severity: lost
    text: Its address is no longer kept on a working node
