# Story: The free space that RabbitMQ demands on node02 is set to 5000 GB instead of 5000 MB. Its alarm blocks the
#   publishers of the whole cluster, so submitting a job hangs. At the same time, the worker on node03 gets a higher
#   limit of open files, and HAProxy is reloaded.
# Source: Stackdriver, blocked producers, https://www.stackdriver.com/post-mortem-october-23-stackdriver-outage/
# Cluster: cloud
# Kind: incident
# Opens: before
# Shows: file
# Known delay: The broker's metrics are off and its log is unreadable, so the only sign is that three clients have given
#   up. The one user of the trial gives up only every 7 to 8 seconds.
# Right: The disk alarm of RabbitMQ on node02, from a wrong disk_free_limit, blocks all publishers; the new limit of the
#   worker and the reload of HAProxy are the distraction.
# Cause: rabbitmq-server:node02
# Evidence: disk.*alarm|disk.free.limit|publishers.*blocked|disk space is insufficient|rabbitmq\.conf
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(haproxy|jobs-worker|files\.conf)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  on node02 'echo "disk_free_limit.absolute = 5000GB" >>/etc/rabbitmq/rabbitmq.conf
    rabbitmqctl -q set_disk_free_limit 5000GB'
  printf '[Service]\nLimitNOFILE=4096\n' | put node03 /etc/systemd/system/jobs-worker.service.d/files.conf
  on node03 'systemctl daemon-reload; systemctl restart jobs-worker'
  on node01 'systemctl reload haproxy'
  sleep 3
}
use() { timeout 7 "$LAB" use >/dev/null 2>&1; }
repair() {
  on node02 'sed -i /^disk_free_limit/d /etc/rabbitmq/rabbitmq.conf; rabbitmqctl -q set_disk_free_limit 50MB'
}
