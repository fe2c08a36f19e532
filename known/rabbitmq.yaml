title: RabbitMQ
purpose: passes messages between programs
tested: [3.10.8, 4.2.5]
units: [rabbitmq-server]
onlyScratchFiles: true
start: 15s
checks:
  - id: alarms
    kind: http
    port: 15692
    path: /metrics
    # During an alarm, RabbitMQ accepts no new messages.
    fields:
      - name: rabbitmq_alarms_memory_used_watermark
        role: status
        equals: '0'
        message: takes no messages, as its memory is used up
      - name: rabbitmq_alarms_free_disk_space_watermark
        role: status
        equals: '0'
        message: takes no messages, as its disk is nearly full
blindSpots:
  alarms: >-
    its alarms are unknown, because its metrics do not answer. Remedy: run
    "rabbitmq-plugins enable rabbitmq_prometheus"
# Quorum queues and streams need a majority. With Khepri, the default of version 4.2, so does declaring any queue. No
# health check says so.
quorum: {}
# The log shows the alarms also where the metrics do not answer.
logLines:
  faults:
    - kind: memory-alarm
      has: memory resource limit alarm set on node
      until: memory resource limit alarm cleared (?:on node|across)
      warning: true
      message: it has raised its memory alarm
      impact: &blocked Publishers are blocked.
      remedy: drain the queues, or raise vm_memory_high_watermark
    - kind: disk-alarm
      has: disk resource limit alarm set on node
      until: disk resource limit alarm cleared (?:on node|across)
      warning: true
      message: it has raised its disk alarm
      impact: *blocked
      remedy: free disk space, or lower disk_free_limit
impact:
  - severity: lost
    text: Messages between programs get stuck
