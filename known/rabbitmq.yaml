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
impact:
  - severity: lost
    text: Messages between programs get stuck
