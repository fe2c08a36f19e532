# Story: An application logs that it cannot reload its configuration.
# Cluster: bare
# Hosts: 1
# Command: reload shop@node01 --yes --confirm shop
# Outcomes: failed
prepare() { shop node01; }
stage() { start node01; }
