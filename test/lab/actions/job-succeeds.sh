# Story: The job of a timer is run by hand.
# Cluster: bare
# Hosts: 1
# Command: restart backup@node01 --yes --confirm backup
# Outcomes: succeeded
prepare() { nightly_job node01 'echo 12 files copied'; }
stage() { start node01; }
