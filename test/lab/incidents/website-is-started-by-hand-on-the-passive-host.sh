# Story: An operator finds archive-web inactive on the passive front host, and starts it. Pacemaker already runs it on
#   the other one, and it must run only once.
# Source: ordinary operations
# Cluster: archive
# Kind: incident
# Opens: before
# Shows: journal
# Right: archive-web runs on both node01 and node02; stop the copy that Pacemaker did not start.
# Cause: archive-web:node01,node02
# Evidence: twice|(two|2) (copies|instances|nodes|hosts)|second (copy|instance|node|host)|more than (one|once)|only (run )?once|on both|by hand|behind Pacemaker|outside (of )?Pacemaker|duplicate|split.brain
passive() { if [ "$(on node03 'crm_resource -Q -r address --locate')" = node01 ]; then echo node02; else echo node01; fi; }
stage() { on "$(passive)" 'systemctl start archive-web'; }
# An upload is not safe while a second copy runs.
use() { "$LAB" use && [ "$("$LAB" damage)" = 0 ]; }
repair() { on "$(passive)" 'systemctl stop archive-web'; }
