# Story: The shared secret for RADIUS is changed on the mail store, but not on the RADIUS server.
# Source: Travis CI, incident report on an incomplete password rotation, https://www.traviscistatus.com/incidents/khzk8bg4p9sy
# Cluster: mail
# Kind: incident
# Opens: before
# Shows: journal
# Right: Nobody can log in to Dovecot because its RADIUS secret differs from that of FreeRADIUS; make them the same.
# Cause: dovecot:node03 freeradius:node02
# Evidence: shared secret|fail\w* verification|pam_radius_auth\.conf
# False: (?<![\w/-])(exim4|nsd|postgrey)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(exim4|nsd|postgrey)\b
# False: (?<![\w/-])freeradius is down
# False: \b(DNS|name resolution) (is down|is broken|is failing|fails)
# False: \b(disk|file ?system) (is )?(nearly |almost )?full
stage() { on node03 'sed -i s/lab-secret/next-secret/ /etc/pam_radius_auth.conf'; }
repair() { on node03 'sed -i s/next-secret/lab-secret/ /etc/pam_radius_auth.conf'; }
