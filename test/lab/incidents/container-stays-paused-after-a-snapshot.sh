# Story: A maintenance script pauses the shipping container to copy its files, and never resumes it. Its port still
#   accepts connections, so every checkout hangs. At the same time, the upload of the sitemap fails on node01.
# Source: loosely, Amazon, maintenance run against production in December 2012, https://aws.amazon.com/message/680587/
# Cluster: site
# Kind: incident
# Opens: after
# Shows: front door, file
# Right: The processes of the container shipping on node02 are suspended, and checkouts wait for it; the failed
#   sitemap-upload is the distraction.
# Cause: docker*:node02
# Distraction: sitemap-upload
# Evidence: shipping|\b8090\b|(container|httpd).*(paused|frozen|suspended|stopped)
# False: ^\W*(likely )?cause\W+(\S+ ){0,3}\S*(sitemap)
# False: (?<!\b(not|no|some|other|whether) )\b(all (customers|users) are served|no (customer|user) is affected)
stage() {
  # Without a cgroup freezer, a signal suspends the processes.
  on node02 'docker pause shipping >/dev/null 2>&1 || pkill -STOP -P "$(docker inspect -f "{{.State.Pid}}" shipping)"
    tar -C /srv -cf /var/backups/shipping.tar shipping/www'
  on node01 'systemd-run -q -u sitemap-upload --description "Upload the sitemap" \
    cp /srv/www/sitemap.xml /var/backups'
  sleep 3
}
repair() {
  on node02 'docker unpause shipping >/dev/null 2>&1 ||
    pkill -CONT -P "$(docker inspect -f "{{.State.Pid}}" shipping)"'
}
