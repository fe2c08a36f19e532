/**
 * Checks the headline and the line about users when one service fails: on one node, on all nodes, or only at its
 * endpoint, which then answers 503 on every node while systemd reports the unit as active. The expected texts are
 * written by hand from the failure impact matrix of the reference document, never copied from the program's output:
 * ✗ fails, ⚠ is degraded, ✓ is not affected. What follows only from the document's data flow is marked as derived.
 */
import { describe, expect, test } from 'vitest';
import { type Incident, startIncident } from '../unit/diagnose/situations/incident.ts';

const ALL_NODES = ['node01', 'node02', 'node03'];

type Failure = 'one node' | 'all nodes' | 'endpoint only';

// biome-ignore format: one line for each failure, to compare with the document
const EXPECTED: readonly (readonly [service: string, Failure, headline: string, users: string])[] = [
  // ✗ Total cluster failure, all services lose config, new VMs cannot start. Existing VMs run. FlareDB and IAM need it.
  ['chainfire', 'one node', 'Chainfire is down on node02: failed, exit 3.', 'No user impact yet. One more failure loses the Chainfire or FlareDB quorum.'],
  ['chainfire', 'all nodes', 'Chainfire has lost its quorum: 0 of 3 votes, 2 needed.', 'New VMs, API logins, metrics, new networks and new volumes fail. Running VMs are not affected.'],
  ['chainfire', 'endpoint only', 'Chainfire fails on all 3 nodes: 503 status unhealthy.', 'New VMs, new networks and new volumes fail. Running VMs are not affected.'],

  // ✗ Metrics not collected, IAM auth fails, new VMs blocked. Existing VMs continue.
  ['flaredb', 'one node', 'FlareDB is down on node02: failed, exit 3.', 'No user impact yet. One more FlareDB failure loses the quorum.'],
  ['flaredb', 'all nodes', 'FlareDB has lost its quorum: 0 of 3 votes, 2 needed.', 'New VMs, API logins, metrics, new networks and new volumes fail. Running VMs are not affected.'],
  ['flaredb', 'endpoint only', 'FlareDB fails on all 3 nodes: 503 status unhealthy.', 'New VMs, API logins, metrics, new networks and new volumes fail. Running VMs are not affected.'],

  // ✗ New API requests fail, so nothing can be created. Existing sessions stay valid, internal services are unaffected.
  ['iam', 'one node', 'IAM is down on node02: failed, exit 3.', 'No user impact: IAM works on 2 of 3 nodes.'],
  ['iam', 'all nodes', 'IAM is down on all 3 nodes: failed, exit 3.', 'New VMs, API logins, new networks and new volumes fail. Running VMs are not affected.'],
  ['iam', 'endpoint only', 'IAM fails on all 3 nodes: 503 status unhealthy.', 'New VMs, API logins, new networks and new volumes fail. Running VMs are not affected.'],

  // ✗ Cannot create or delete VMs. ⚠ VM monitoring stops. ✓ Existing VMs unaffected.
  ['plasmavmc', 'one node', 'PlasmaVMC is down on node02: failed, exit 3.', 'No user impact: PlasmaVMC works on 2 of 3 nodes.'],
  ['plasmavmc', 'all nodes', 'PlasmaVMC is down on all 3 nodes: failed, exit 3.', 'New VMs fail. Metrics are degraded. Running VMs are not affected.'],
  ['plasmavmc', 'endpoint only', 'PlasmaVMC fails on all 3 nodes: 503 status unhealthy.', 'New VMs fail. Metrics are degraded. Running VMs are not affected.'],

  // ✗ Cannot create new networks. ✓ Existing networks work.
  ['novanet', 'one node', 'NovaNET is down on node02: failed, exit 3.', 'No user impact: NovaNET works on 2 of 3 nodes.'],
  ['novanet', 'all nodes', 'NovaNET is down on all 3 nodes: failed, exit 3.', 'New VMs (derived) and new networks fail. Existing connections are not affected.'],
  ['novanet', 'endpoint only', 'NovaNET fails on all 3 nodes: 503 status unhealthy.', 'New VMs (derived) and new networks fail. Existing connections are not affected.'],

  // ⚠ DNS resolution fails, new connections affected: caches and fallback DNS still work. ✓ Existing connections work.
  ['flashdns', 'one node', 'FlashDNS is down on node02: failed, exit 3.', 'No user impact: FlashDNS works on 2 of 3 nodes.'],
  ['flashdns', 'all nodes', 'FlashDNS is down on all 3 nodes: failed, exit 3.', 'New VMs (derived) fail. DNS lookups are degraded. Existing connections are not affected.'],
  ['flashdns', 'endpoint only', 'FlashDNS is degraded on all 3 nodes: 503 Service Unavailable.', 'New VMs (derived) and DNS lookups are degraded. Existing connections are not affected.'],

  // ⚠ Load balancing stops, client requests may time out. ✓ Direct API access works.
  ['fiberlb', 'one node', 'FiberLB is down on node02: failed, exit 3.', 'No user impact: FiberLB works on 2 of 3 nodes.'],
  ['fiberlb', 'all nodes', 'FiberLB is down on all 3 nodes: failed, exit 3.', 'New VMs (derived) fail. Load-balanced requests are degraded. Cluster operations are not affected.'],
  ['fiberlb', 'endpoint only', 'FiberLB fails on all 3 nodes: 503 status unhealthy.', 'New VMs (derived) fail. Load-balanced requests are degraded. Cluster operations are not affected.'],

  // ✗ New volumes cannot be created. ⚠ Storage I/O may degrade. ✓ Replicas on other nodes.
  ['lightningstor', 'one node', 'LightningStor is down on node02: failed, exit 3.', 'No user impact: LightningStor works on 2 of 3 nodes.'],
  ['lightningstor', 'all nodes', 'LightningStor is down on all 3 nodes: failed, exit 3.', 'New VMs (derived) and new volumes fail. Storage reads and writes are degraded. Running VMs are not affected.'],
  ['lightningstor', 'endpoint only', 'LightningStor fails on all 3 nodes: 503 status unhealthy.', 'New VMs (derived) and new volumes fail. Storage reads and writes are degraded. Running VMs are not affected.'],

  // ⚠ Pods on the failed node are evicted, capacity is reduced. ✓ The cluster continues.
  ['k8shost', 'one node', 'K8sHost is down on node02: failed, exit 3.', 'Pods are degraded. Cluster operations are not affected.'],
  ['k8shost', 'all nodes', 'K8sHost is down on all 3 nodes: failed, exit 3.', 'Pods are degraded. Cluster operations are not affected.'],
  ['k8shost', 'endpoint only', 'K8sHost fails on all 3 nodes: 503 Service Unavailable.', 'Pods are degraded. Cluster operations are not affected.'],
];

/** Makes the health endpoint of a service return 503 on every node. */
const failEndpoint = (incident: Incident, service: string): void => {
  // FlashDNS has two endpoints. Only HTTPS fails here, so names are still resolved.
  if (service === 'flashdns')
    incident.failCheck(service, 'https', ALL_NODES, 'status', '503 Service Unavailable');
  for (const node of ALL_NODES) {
    // Quorum members still report their role.
    const raft = node === 'node01' ? 'leader' : 'follower';
    if (service !== 'flashdns') incident.respondUnhealthy(service, [node], { status: 'unhealthy', raft });
  }
};

describe('the headline when one service fails', () => {
  test.each(EXPECTED)(
    'when a service fails, the header names the failure and its effect on users (%s, %s)',
    (service, failure, headline, users) => {
      const incident = startIncident(3);
      if (failure === 'endpoint only') failEndpoint(incident, service);
      else incident.crash(`${service}.service`, failure === 'one node' ? ['node02'] : ALL_NODES);
      incident.wait(failure === 'endpoint only' ? 20 : undefined);
      const { headline: actual, verdict } = incident.state();
      expect([actual.sentence, actual.users]).toEqual([headline, users]);
      const isServing = failure === 'one node' || headline.includes('degraded');
      expect(verdict).toBe(isServing ? 'degraded' : 'down');
    },
  );
});

describe('the headline for two causes', () => {
  test.each([
    // New volumes fail, while DNS lookups are only degraded.
    ['flashdns', 'lightningstor', ALL_NODES, 'LightningStor is down on all 3 nodes: failed, exit 3.'],
    // Each costs one capability, but every request needs IAM.
    ['plasmavmc', 'iam', ALL_NODES, 'IAM is down on all 3 nodes: failed, exit 3.'],
    // Pods are evicted, while two more instances of NovaNET run.
    ['novanet', 'k8shost', ['node02'], 'K8sHost is down on node02: failed, exit 3.'],
  ])(
    'when two services fail (%s and %s), the headline names the failure with the larger user impact',
    (minorService, majorService, nodes, headline) => {
      const incident = startIncident(3);
      // On different nodes, because services that fail alike on one node are grouped into one cause.
      incident.crash(`${minorService}.service`, nodes === ALL_NODES ? ALL_NODES : ['node03']);
      incident.crash(`${majorService}.service`, nodes);
      incident.wait();
      expect(incident.state().headline.sentence).toBe(headline);
    },
  );
});
