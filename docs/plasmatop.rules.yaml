# Alerts for the metrics of `plasmatop metrics`. Copy and adapt them. See prometheus.md.
groups:
  - name: plasmatop
    rules:
      - alert: PlasmatopAway
        expr: up{job="plasmatop"} == 0 or plasmatop_data_age_seconds > 60
        for: 2m
        annotations: { summary: plasmatop does not watch the cluster }
      - alert: QuorumLost
        expr: plasmatop_quorum_state{state="lost"} == 1
        for: 30s
        annotations: { summary: '{{ $labels.service }} has no quorum' }
      - alert: QuorumWithoutSpareVote
        expr: plasmatop_quorum_votes - plasmatop_quorum_votes_needed == 0 and plasmatop_quorum_members > 1
        for: 10m
        annotations: { summary: 'One more failure of {{ $labels.service }} loses its quorum' }
      - alert: TwoLeaders
        expr: plasmatop_quorum_fault{fault="two-leaders"} == 1
        for: 30s
        annotations: { summary: '{{ $labels.service }} has two leaders' }
      - alert: CapabilityLost
        expr: plasmatop_capability_state{state="lost"} == 1
        for: 1m
        annotations: { summary: 'Users cannot use {{ $labels.capability }}' }
      - alert: ServiceNotWell
        expr: sum by (service) (plasmatop_service_verdict{verdict=~"down|late|degraded"}) >= 1 unless on (service) (plasmatop_cause{maintenance="true"} unless on () plasmatop_cause{maintenance=""})
        for: 5m
        annotations: { summary: '{{ $labels.service }} is not healthy' }
      - alert: CertificateEnds
        expr: plasmatop_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        annotations: { summary: 'The certificate of {{ $labels.service }} on {{ $labels.node }} expires within two weeks' }
      - alert: ProbesTimeOut
        expr: rate(plasmatop_probe_failures_total{kind="timeout"}[5m]) > 0.05
        for: 5m
        annotations: { summary: '{{ $labels.service }} on {{ $labels.node }} answers too slowly' }
      - alert: SlowAnswers
        expr: histogram_quantile(0.95, sum by (service, le) (rate(plasmatop_probe_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        annotations: { summary: '5% of the answers of {{ $labels.service }} take more than 0.5 s' }
      - alert: HostFault
        expr: plasmatop_node_host_fault == 1
        for: 5m
        annotations: { summary: 'Disk or clock of {{ $labels.node }}: {{ $labels.kind }}' }
      - alert: NoSsh
        expr: plasmatop_ssh_state{state="failed"} == 1
        for: 10m
        annotations: { summary: 'No ssh to {{ $labels.node }}: no action can run there' }
