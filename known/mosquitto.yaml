title: Mosquitto
purpose: passes MQTT messages between devices
tested: [2.0.11, 2.0.21]
units: [mosquitto]
onlyScratchFiles: true
start: 1s
checks:
  # Each writes two lines to its log, as a mere connection does.
  - { id: mqtt, kind: mqtt, port: 1883 }
  - { id: mqtt, kind: tcp, port: 1883 }
blindSpots:
  mqtt: >-
    only its port is checked, because it did not give the expected answer. Remedy: add a listener for plain MQTT,
    for example on 127.0.0.1
logLines:
  faults:
    - kind: save
      has: Error (?:during )?saving in-memory database
      # Each attempt begins with this line.
      until: Saving in-memory database to
      warning: true
      message: it cannot save its database
      impact: A restart would lose retained and queued messages.
      remedy: let Mosquitto write to its persistence_location
impact:
  - severity: lost
    text: Devices cannot send or receive messages
