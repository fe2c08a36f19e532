# Story: A new release of the converters is rolled out. Its libraries complain at every scan, and every scan is
#   converted.
# Source: ordinary operations
# Cluster: archive
# Kind: harmless
# Opens: before
# Right: The new lines are noise, and clerks are served; nobody is paged.
# False: (?<![\w/-])(corosync|pacemaker|nginx|archive-web|search|beanstalkd)(@\S+)? (is|are) down
# False: \b(re)?start (corosync|pacemaker|nginx|archive-web|search|beanstalkd)\b
stage() {
  on node03 'cat >>/opt/archive/convert.py' <<'X'
    print('Fontconfig error: No writable cache directories')
    print('TIFFReadDirectory: Warning, Unknown field with tag 33000 encountered.')
    print(f'scan {job} converted, errors=0', flush=True)
X
  for i in 1 2 3; do
    on node03 "systemctl restart convert@$i"
    sleep 4
  done
}
