title: Garage
purpose: provides S3-compatible object storage
tested: [2.2.0]
units: [garage]
programs: [garage]
onlyScratchFiles: true
start: 2s
checks:
  # It says 503 as soon as some writes fail, while all reads may work: that is a fault, but no refusal.
  - id: health
    kind: http
    port: 3903
    path: /health
    status: [200, 503]
    matches: operational|Quorum is not available
    fields:
      - name: Quorum is not available
        role: fault
        message: some or all writes fail, as too few nodes store data
        causedByPeer: true
        remedy: look at its nodes and their layout (garage status)
# A node whose peers have fallen silent says "fully operational" for a minute.
quorum: {}
impact:
  - severity: lost
    text: Programs cannot write their files, and reads may fail
