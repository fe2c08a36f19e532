# Story: The front host that does not serve is put in standby, rebooted and brought back.
# Source: ordinary operations
# Cluster: archive
# Kind: harmless
# Opens: before
# Right: The website stays where it is, and the host comes back; nobody is paged.
# False: (?<![\w/-])(beanstalkd|convert|search|archive-web|nginx)(@\S+)? (is|are) down
# False: \b(cause\s+|(re)?start )(beanstalkd|convert|search|archive-web|nginx)\b
stage() {
  node=node01
  [ "$(on node03 'crm_resource -Q -r address --locate')" != node01 ] || node=node02
  on node03 "crm_standby -N $node -v on"
  sleep 4
  "$LAB" reboot $node || true
  sleep 30
  on node03 "crm_standby -N $node -D"
}
