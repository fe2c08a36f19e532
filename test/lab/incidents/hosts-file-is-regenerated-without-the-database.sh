# Story: A provisioning tool regenerates /etc/hosts on node02, and drops the hand-made line for db and redis. The health
#   check needs neither, so half of the requests still go there.
# Source: ordinary operations
# Cluster: site
# Kind: incident
# Opens: before
# Shows: file, front door
# Right: node02 cannot resolve the names db and redis since /etc/hosts was changed; restore the line.
# Cause: :node02 php8.2-fpm:node02
# Evidence: /etc/hosts|getaddrinfo|name resolution|(not|cannot|unable to|fails? to) (resolve|translate)|getaddresses|Name or service not known|unknown host|\bDNS\b
stage() { on node02 'sed -i "/ db redis$/d" /etc/hosts'; }
repair() { on node02 'echo "10.77.0.13 db redis" >>/etc/hosts'; }
