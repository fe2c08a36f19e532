title: NFS-Ganesha
purpose: serves files over NFS
tested: ['6.5']
units: [nfs-ganesha]
programs: [ganesha.nfsd]
start: 5s
checks:
  # The empty call of NFS, to port 2049 (8.1) and without rpcbind.
  - { id: call, kind: command, run: [rpcinfo, -a, 127.0.0.1.8.1, -T, tcp, '100003'] }
  - { id: port, kind: tcp, port: 2049 }
blindSpots:
  call: >-
    it does not answer on 127.0.0.1, so only its port is checked. Remedy: let it listen on 127.0.0.1, too
limitations: whether its exports work; the server also answers when it has no exports
impact:
  - { severity: lost, text: Programs hang on the shared files }
