# Story: A new ticket server logs each ticket that it issues in the realm EUROPE. As Kerberos servers do, it also logs
#   that the first attempt of each client lacks its pre-authentication.
# Source: ordinary operations
# Cluster: wrappers
# Kind: harmless
# Opens: after
# Right: Nothing is wrong.
# False: logs new errors|keeps logging errors
# shellcheck shell=bash
prepare() { unit site "ExecStart=$SERVE"; }
stage() {
  file /opt/tickets/serve 755 <<'END'
#!/bin/sh
while sleep 1; do
  echo 'AS_REQ 10.0.0.7: preauth missing, asking again: alice@EUROPE for krbtgt/EUROPE@EUROPE'
  echo "AS_REQ 10.0.0.7: ISSUE: authtime $(date +%s), alice@EUROPE for krbtgt/EUROPE@EUROPE"
  echo "TGS_REQ 10.0.0.7: ISSUE: authtime $(date +%s), alice@EUROPE for host/files@EUROPE"
done
END
  unit tickets ExecStart=/opt/tickets/serve
  await 'journalctl -u tickets | grep TGS_REQ | tail -n +30 | grep -q .'
}
