title: MinIO
purpose: keeps files for programs
units: [minio]
programs: [minio]
start: 5s
checks:
  # "live" answers 200 even when too many disks are lost to write anything.
  - { id: cluster, kind: http, port: 9000, path: /minio/health/cluster }
impact:
  - severity: lost
    text: Programs cannot read or write their files
