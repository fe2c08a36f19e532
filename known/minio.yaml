title: MinIO
purpose: provides S3-compatible object storage
tested: [RELEASE.2025-01-20T14-49-07Z]
units: [minio]
programs: [minio]
start: 5s
checks:
  # "live" answers 200 even when too many disks are lost to write anything.
  - { id: cluster, kind: http, port: 9000, path: /minio/health/cluster }
# Writes need more than half of the disks, and more with a low parity.
quorum: {}
beforeStop:
  path: /minio/health/cluster?maintenance=true
  message: too few drives may remain for writes
impact:
  - severity: lost
    text: Programs cannot write their files, and reads may fail
