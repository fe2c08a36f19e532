# PlasmaCloud: every service, what it depends on, how its health is asked, what its loss means, and its first boot.
# Source: "Service Dependencies Diagram", version 1.0, 2025-12-10. Where that document's prose, its pictures and its
# unit excerpts differ, the unit facts (After, Requires, Wants, including those in the first-boot picture) win and a
# comment here says so.
#
# Each mitigation is written as a sentence, followed by the document's own words.
#
# The build checks this file and puts it into the program. docs/topology.md describes the format.

name: plasmacloud
title: PlasmaCloud

# The levels are as the headings say. Level 1 is headed "No dependencies", yet FlareDB requires Chainfire.
# The boot picture writes level 3 as "Level 3+"; no service is above 3.
levels:
  - { number: 1, title: Foundation, description: No dependencies }
  - { number: 2, title: Core, description: Depend on Chainfire + FlareDB }
  - { number: 3, title: Application, description: Parallel startup }

# What users can do with the cloud. Each row of the failure impact matrix speaks of one of these. The titles are
# plural, so that "… fail" and "… are not affected" can follow. A ⚠ row that tells what goes on ("Existing VMs
# continue") belongs to the capability that is only partly left (new VMs are blocked), not to the one that goes on.
capabilities:
  - { id: control-plane, title: Cluster operations, forOperators: true }
  - { id: configuration, title: Configuration updates, forOperators: true }
  # The matrix names only three services for it; by the flow, it needs eight.
  - { id: create-vms, title: New VMs, flow: true }
  - { id: running-vms, title: Running VMs }
  - { id: authentication, title: API logins }
  - { id: metrics, title: Metrics }
  - { id: networks, title: New networks }
  - { id: network-traffic, title: Existing connections }
  - { id: dns, title: DNS lookups }
  - { id: load-balancing, title: Load-balanced requests }
  - { id: storage-io, title: Storage reads and writes }
  - { id: volumes, title: New volumes }
  - { id: pods, title: Pods }

# Each service keeps what must last in its data folder or in its backend, and so has `onlyScratchFiles`.
services:
  - name: chainfire
    title: Chainfire
    longName: Distributed Configuration Service
    level: 1
    purpose: Distributed configuration store, service discovery
    critical: { value: true, reason: all other services depend on this }
    unit: chainfire.service
    onlyScratchFiles: true
    type: notify
    after: [network-online.target]
    # The box lists no Wants; the unit excerpt has this one.
    wants: [network-online.target]
    ports:
      - { port: 2379, name: API }
      - { port: 2380, name: Raft }
      - { port: 2381, name: Gossip }
    data: /var/lib/chainfire
    start: 10s
    timeoutStart: 60s
    restartAfter: 10s
    quorum: { check: health, documented: 3/5 }
    checks:
      - id: health
        kind: https
        port: 2379
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          # The document shows a leader and a follower. A learner is as well as they are, and has no vote.
          - { name: raft, role: member-role, oneOf: [leader, follower, learner], example: leader }
          - { name: cluster_size, role: cluster-size, example: 3 }
    impact:
      - { severity: lost, text: Total cluster failure, capabilities: [control-plane, networks, volumes] }
      - { severity: lost, text: All services lose config, capabilities: [configuration], dependantsLose: configuration }
      - { severity: lost, text: New VMs cannot start, capabilities: [create-vms] }
    # `when` is ours: the document does not say which of them holds in which situation, the words themselves do.
    mitigations:
      - { text: The Raft quorum holds, when: quorum } # Raft quorum (3/5)
      - { text: Stored data is replicated, when: loss, capabilities: [configuration] } # Data replicated
      - { text: Existing VMs keep running, when: loss } # Existing VMs run
      - { text: A new leader is elected automatically, when: quorum } # Auto-leader election
    excerpt: |
      [Unit]
      Description=Chainfire Distributed Configuration Service
      After=network-online.target
      Wants=network-online.target

      [Service]
      Type=notify
      ExecStart=/nix/store/.../bin/chainfire-server --config /etc/nixos/chainfire.toml
      Restart=on-failure
      RestartSec=10s
      TimeoutStartSec=60s

      # Environment
      Environment="CHAINFIRE_LOG_LEVEL=info"
      EnvironmentFile=-/etc/nixos/secrets/chainfire.env

      # Permissions
      User=chainfire
      Group=chainfire
      StateDirectory=chainfire
      ConfigurationDirectory=chainfire

      # Security hardening
      PrivateTmp=true
      ProtectSystem=strict
      ProtectHome=true
      NoNewPrivileges=true

      [Install]
      WantedBy=multi-user.target

  - name: flaredb
    title: FlareDB
    longName: Time-Series Database
    level: 1
    purpose: Time-series database for metrics and events
    critical: { value: true, reason: IAM and monitoring depend on this }
    unit: flaredb.service
    onlyScratchFiles: true
    type: notify
    # Only the first-boot picture has the After= on the join; FlareDB's box and its unit excerpt lack it. After= only
    # orders: FlareDB waits while the join runs, and starts all the same once an attempt of the join has failed.
    after: [network-online.target, chainfire.service, chainfire-cluster-join.service]
    requires: [chainfire.service]
    # The box lists no Wants; the unit excerpt has this one.
    wants: [network-online.target]
    ports:
      - { port: 2479, name: API }
      - { port: 2480, name: Raft }
    data: /var/lib/flaredb
    start: 15s
    startAfter: chainfire
    timeoutStart: 90s
    restartAfter: 10s
    quorum: { check: health, documented: 3/5 }
    checks:
      - id: health
        kind: https
        port: 2479
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: raft, role: member-role, oneOf: [leader, follower, learner], example: follower }
          - { name: chainfire, role: connection, service: chainfire, equals: connected }
    impact:
      - { severity: lost, text: Metrics not collected, capabilities: [metrics] }
      - { severity: lost, text: IAM auth fails, capabilities: [authentication, networks, volumes] }
      - { severity: degraded, text: Existing VMs continue, capabilities: [create-vms] }
      # The document has this one under Mitigation. It softens nothing: it is what users lose.
      - { severity: lost, text: New VMs blocked, capabilities: [create-vms] }
    mitigations:
      - { text: The Raft quorum holds, when: quorum } # Raft quorum (3/5)
      - { text: Cached tokens remain valid, when: loss, capabilities: [authentication] } # Cache last tokens
      - { text: Stored data is replicated, when: loss, capabilities: [metrics] } # Data replicated
    excerpt: |
      [Unit]
      Description=FlareDB Time-Series Database
      After=network-online.target chainfire.service
      Requires=chainfire.service
      Wants=network-online.target

      [Service]
      Type=notify
      ExecStart=/nix/store/.../bin/flaredb-server --config /etc/nixos/flaredb.toml
      Restart=on-failure
      RestartSec=10s
      TimeoutStartSec=90s

      # Dependencies: Wait for Chainfire
      ExecStartPre=/bin/sh -c 'until curl -k https://localhost:2379/health; do sleep 5; done'

      [Install]
      WantedBy=multi-user.target

  - name: iam
    title: IAM
    longName: Identity and Access Management
    # The level's heading names Chainfire and FlareDB; the unit requires FlareDB, and through it Chainfire.
    level: 2
    purpose: Authentication and authorization for all APIs
    critical: { value: true, reason: API access requires IAM tokens }
    unit: iam.service
    onlyScratchFiles: true
    type: simple
    # Only the first-boot picture has the After= on the join; IAM's box lacks it. IAM does not require the join.
    after: [flaredb.service, flaredb-cluster-join.service]
    requires: [flaredb.service]
    ports:
      - { port: 8080, name: API }
    start: 5s
    startAfter: flaredb
    backend: { service: flaredb, stores: "users, roles, tokens" }
    checks:
      - id: health
        kind: https
        port: 8080
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: database, role: connection, service: flaredb, equals: connected }
          - { name: version, role: info, example: 1.0.0 }
    impact:
      # "API access requires IAM tokens", so nothing can be created either.
      - { severity: lost, text: New API requests fail, capabilities: [authentication, create-vms, networks, volumes] }
      # The document marks these two as warnings, although they say what goes on working.
      - { severity: works, text: Existing sessions valid, capabilities: [authentication] }
      - { severity: works, text: Internal services unaffected, capabilities: [authentication] }
    interchangeable: true
    mitigations:
      - { text: Cached tokens remain valid until they expire, when: loss, capabilities: [authentication] } # Token cache (TTL)
      - { text: The other instances take over, when: instances } # Multiple instances
      - { text: The load balancer avoids a failed instance, when: instances } # Load balanced

  # The dependency picture hangs PlasmaVMC under FlareDB; its unit wants Chainfire and IAM instead.
  - name: plasmavmc
    title: PlasmaVMC
    longName: Virtual Machine Controller
    level: 3
    purpose: VM lifecycle management and orchestration
    unit: plasmavmc.service
    onlyScratchFiles: true
    type: notify
    after: [chainfire.service, iam.service]
    wants: [chainfire.service, iam.service]
    ports:
      - { port: 9090, name: API }
    start: 10s
    checks:
      - id: health
        kind: https
        port: 9090
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: vms_running, role: info, unit: VMs, example: 42 }
    impact:
      - { severity: lost, text: Cannot create/delete VMs, capabilities: [create-vms] }
      - { severity: works, text: Existing VMs unaffected, capabilities: [running-vms] }
      - { severity: degraded, text: VM monitoring stops, capabilities: [metrics] }
    interchangeable: true
    mitigations:
      - { text: The other instances take over, when: instances } # Multiple instances
      - { text: The state is kept in the database, when: instances } # Stateless (uses DB)
      - { text: VMs are restarted automatically, when: instances } # Auto-restart VMs

  - name: novanet
    title: NovaNET
    longName: Software-Defined Networking
    level: 3
    purpose: Virtual networking, VXLAN overlay management
    unit: novanet.service
    onlyScratchFiles: true
    type: notify
    after: [chainfire.service, iam.service]
    wants: [chainfire.service]
    ports:
      - { port: 9091, name: API }
      - { port: 4789, name: VXLAN, protocol: udp }
    start: 8s
    checks:
      - id: health
        kind: https
        port: 9091
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: networks, role: info, unit: networks, example: 5 }
    impact:
      - { severity: lost, text: Cannot create new networks, capabilities: [networks] }
      - { severity: works, text: Existing networks work, capabilities: [network-traffic] }
      - { severity: degraded, text: VXLAN tunnels persist, capabilities: [networks] }
    interchangeable: true
    mitigations:
      - { text: The other instances take over, when: instances } # Multiple instances
      - { text: The agent on each node keeps working, when: loss } # Distributed agents
      - { text: The control plane is highly available, when: instances } # Control plane HA

  - name: flashdns
    title: FlashDNS
    longName: High-Performance DNS
    level: 3
    purpose: DNS resolution for VMs and services
    unit: flashdns.service
    onlyScratchFiles: true
    type: forking
    after: [chainfire.service]
    wants: [chainfire.service]
    ports:
      - { port: 53, name: DNS, protocol: udp }
      - { port: 853, name: DoT }
    start: 3s
    checks:
      - id: dns
        kind: dns
        port: 53
        query: health.local
        address: 127.0.0.1
      # Port 853 is DNS over TLS in the list of ports; the health table has the HTTPS answer on the same one.
      - id: https
        kind: https
        port: 853
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
    impact:
      - { severity: degraded, text: DNS resolution fails, capabilities: [dns] }
      - { severity: works, text: Existing connections work, capabilities: [network-traffic] }
      - { severity: degraded, text: New connections affected, capabilities: [dns] }
    interchangeable: true
    mitigations:
      - { text: The other instances take over, when: instances } # Multiple instances
      - { text: Cached DNS answers remain valid, when: loss } # DNS caching
      - { text: Clients can use a fallback DNS server, when: loss } # Fallback DNS

  # The dependency picture hangs FiberLB under FlareDB; its unit wants Chainfire instead.
  - name: fiberlb
    title: FiberLB
    longName: Layer 4/7 Load Balancer
    level: 3
    purpose: Load balancing and traffic distribution
    unit: fiberlb.service
    onlyScratchFiles: true
    type: notify
    after: [chainfire.service, iam.service]
    wants: [chainfire.service]
    ports:
      - { port: 9092, name: API }
      - { port: 80, name: HTTP }
      - { port: 443, name: HTTPS }
    start: 5s
    checks:
      - id: health
        kind: https
        port: 9092
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: backends, role: info, unit: backends, example: 3 }
    impact:
      - { severity: degraded, text: Load balancing stops, capabilities: [load-balancing] }
      - { severity: works, text: Direct API access works, capabilities: [control-plane] }
      - { severity: degraded, text: Client requests may timeout, capabilities: [load-balancing] }
    interchangeable: true
    mitigations:
      - { text: The other instances take over, when: instances } # Multiple instances
      - { text: The virtual IP moves to another node, when: instances } # VIP failover
      - { text: Health checks remove a failed instance, when: instances } # Health checks

  # The dependency picture hangs LightningStor under FlareDB with Wants; its unit wants Chainfire and only starts
  # after FlareDB.
  - name: lightningstor
    title: LightningStor
    longName: Distributed Block Storage
    level: 3
    purpose: Block storage for VMs and containers
    unit: lightningstor.service
    onlyScratchFiles: true
    type: notify
    after: [chainfire.service, flaredb.service]
    wants: [chainfire.service]
    ports:
      - { port: 9093, name: API }
      - { port: 9094, name: Replication }
      - { port: 3260, name: iSCSI }
    start: 12s
    checks:
      - id: health
        kind: https
        port: 9093
        path: /health
        json: true
        fields:
          - { name: status, role: status, equals: healthy }
          - { name: volumes, role: info, unit: volumes, example: 15 }
          - { name: total_gb, role: info, example: 5000 }
    impact:
      - { severity: degraded, text: Storage I/O may degrade, capabilities: [storage-io] }
      - { severity: works, text: Replicas on other nodes, capabilities: [storage-io] }
      - { severity: lost, text: New volumes cannot be created, capabilities: [volumes] }
    interchangeable: true
    mitigations:
      - { text: Each volume has three replicas, when: instances, capabilities: [storage-io] } # Replication (3x)
      - { text: Replicas are rebalanced automatically, when: instances, capabilities: [storage-io] } # Auto-rebalance
      - { text: The other storage nodes take over, when: instances } # Multi-node cluster

  # The dependency picture hangs K8sHost under PlasmaVMC with Wants; its unit wants Chainfire and NovaNET and only
  # starts after PlasmaVMC.
  - name: k8shost
    title: K8sHost
    longName: Kubernetes Node Agent
    level: 3
    purpose: Kubernetes node agent for container orchestration
    unit: k8shost.service
    onlyScratchFiles: true
    type: notify
    after: [chainfire.service, plasmavmc.service, novanet.service]
    wants: [chainfire.service, novanet.service]
    ports:
      - { port: 10250, name: Kubelet }
      - { port: 10256, name: Health }
    start: 15s
    checks:
      # Port 10256 is called "Health" in the list of ports; the health table asks the Kubelet's port.
      - id: health
        kind: https
        port: 10250
        path: /healthz
        text: ok
    # The only rows of the matrix that speak of "the failed node": they hold for each node whose K8sHost fails, and not
    # only when all of them do.
    impact:
      - { severity: degraded, text: Pods on failed node evicted, capabilities: [pods], perNode: true }
      - { severity: works, text: Cluster continues, capabilities: [control-plane] }
      - { severity: degraded, text: Capacity reduced, capabilities: [pods], perNode: true }
    interchangeable: true
    mitigations:
      - { text: Pods have replicas on other nodes, when: instances } # Pod replicas
      - { text: Kubernetes is highly available, when: instances } # Kubernetes HA
      - { text: Pods are rescheduled automatically, when: instances } # Auto-rescheduling

# What systemd (PID 1) passes on its way up, before the first service.
bootTargets:
  - unit: basic.target
    tasks: [mounts filesystems, activates swap]
  - unit: network.target
    after: basic.target
    tasks: [brings up network interfaces, configures IP addresses]
  - unit: network-online.target
    after: network.target
    tasks: [waits for network ready, ensures DNS resolution]
  - unit: multi-user.target
    after: network-online.target

# Oneshot units of a node's first boot (T032.S4). Only chainfire-cluster-join has a unit excerpt. The others are drawn
# with After= alone; like it, they require the service they set up, and stay active when they are done.
firstBoot:
  chain:
    - network-online.target
    - chainfire.service
    - chainfire-cluster-join.service
    - flaredb.service
    - flaredb-cluster-join.service
    - iam.service
    - iam-initial-setup.service
    - cluster-health-check.service
    - multi-user.target
  # The documentation does not call the steps repeatable, but their units do not work otherwise: they have no condition,
  # so systemd runs them at every boot, and again with each restart of the service that they require.
  steps:
    - name: chainfire-cluster-join
      title: Chainfire Cluster Join
      unit: chainfire-cluster-join.service
      type: oneshot
      service: chainfire
      after: [chainfire.service]
      requires: [chainfire.service]
      before: [flaredb-cluster-join.service]
      remainAfterExit: true
      safeToRepeat: true
      restartAfter: 10s
      tasks:
        - Reads cluster-config.json
        - Detects bootstrap mode
        - Joins cluster or waits
      excerpt: |
        [Unit]
        Description=Chainfire Cluster Join (First Boot)
        After=chainfire.service
        Requires=chainfire.service
        Before=flaredb-cluster-join.service

        [Service]
        Type=oneshot
        RemainAfterExit=true
        ExecStart=/nix/store/.../bin/cluster-join.sh --service chainfire
        Restart=on-failure
        RestartSec=10s

        [Install]
        WantedBy=multi-user.target
    - name: flaredb-cluster-join
      title: FlareDB Cluster Join
      unit: flaredb-cluster-join.service
      type: oneshot
      service: flaredb
      # After chainfire-cluster-join because that one says Before=; it needs the member it joins, so it requires both.
      after: [flaredb.service, chainfire-cluster-join.service]
      requires: [flaredb.service, chainfire-cluster-join.service]
      remainAfterExit: true
      safeToRepeat: true
      tasks:
        - Waits for FlareDB healthy
        - Joins FlareDB cluster
    - name: iam-initial-setup
      title: IAM Initial Setup
      unit: iam-initial-setup.service
      type: oneshot
      service: iam
      # The picture has flaredb-cluster-join two arrows before it.
      after: [iam.service, flaredb-cluster-join.service]
      requires: [iam.service]
      remainAfterExit: true
      safeToRepeat: true
      tasks:
        - Creates admin user
        - Initializes IAM
    - name: cluster-health-check
      title: Cluster Health Check
      unit: cluster-health-check.service
      type: oneshot
      after: [iam-initial-setup.service]
      before: [multi-user.target]
      remainAfterExit: true
      safeToRepeat: true
      tasks:
        - Validates all services
        - Checks Raft quorum
        - Reports cluster ready
  ready: { unit: multi-user.target, title: Cluster Ready }

# How a request runs through the cloud. `forward` hands the request on; `call` asks and comes back, and `returns` is
# the word at the arrow back. `role` is what the receiver does with the request.
# What the picture shows is how a VM comes to be.
request: create-VM request
external:
  - { name: worker-node, title: Worker Node }
flow:
  # 8080 is IAM's port in the lists; FiberLB's are 9092, 80 and 443. The picture has the client on 8080.
  - { from: client, to: fiberlb, kind: forward, label: HTTPS, port: 8080, role: Load balances requests }
  - { from: fiberlb, to: iam, kind: forward, label: Forward to, role: Auth check }
  - { from: iam, to: flaredb, kind: call, label: Validate token, returns: Token store }
  - { from: iam, to: plasmavmc, kind: forward, label: Token valid, role: API handler }
  # These two calls carry no label of their own in the picture.
  - { from: plasmavmc, to: chainfire, kind: call, label: Coordination, returns: Coordination }
  - { from: chainfire, to: worker-node, kind: call, label: VM host, returns: VM host }
  - { from: plasmavmc, to: lightningstor, kind: forward, label: Allocate storage, role: Block device }
  - { from: lightningstor, to: flaredb, kind: call, label: Store metadata, returns: Metadata }
  - { from: lightningstor, to: novanet, kind: forward, label: Configure network, role: VXLAN setup }
  - { from: novanet, to: flashdns, kind: call, label: Register DNS, returns: Resolution }
