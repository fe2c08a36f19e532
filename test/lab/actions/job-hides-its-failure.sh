# Story: The script of a job exits with 0 after its command has failed.
# Cluster: bare
# Hosts: 1
# Command: restart backup@node01 --yes --confirm backup
# Outcomes: unverified
prepare() { nightly_job node01 'cp /srv/data /mnt/backup; true'; }
stage() { start node01; }
