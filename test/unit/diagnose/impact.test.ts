/**
 * Tests which capabilities (things that users can do, such as creating VMs) are lost, degraded or at risk when
 * services fail. The expectations are copied by hand from the failure impact matrix of the reference document. The
 * cluster is the built-in PlasmaCloud topology, in which iam requires flaredb, which requires chainfire.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { evaluateCapabilities } from '../../../src/diagnose/impact/capabilities.ts';
import type {
  CapabilityState,
  CapabilityStatus,
  Cluster,
  InstanceState,
  QuorumState,
  ServiceState,
  Verdict,
} from '../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import { type InstanceId, instanceId } from '../../../src/model/inventory.ts';
import { caseCount, minMatchingCases } from '../../helpers/cases.ts';
import { NO_USER_IMPACT, notAffected, pattern, TWO_LEADERS } from '../../helpers/screen-text.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const healthyWorld = (nodes = 3): World => afterPolls(worldWithNodes(nodes), 3);
const refusedBy =
  (...ids: readonly string[]): CheckResponder =>
  (target, atMs) =>
    ids.includes(target.instance) || ids.includes(target.service) ? failingProbe(atMs, 'refused') : undefined;
const unreachable =
  (...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    nodes.includes(target.node) ? failingProbe(atMs, 'timeout') : undefined;
/** Evaluates a healthy cluster after three polls with these check results. */
const evaluateAfter = (responder: CheckResponder, nodes = 3): Cluster =>
  evaluateWorld(afterPolls(healthyWorld(nodes), 3, responder));

/** The capabilities that do not fully work, as `id: [state, causes]`. */
const affectedCapabilities = (
  state: Cluster,
): Readonly<Record<string, readonly [CapabilityStatus, string]>> =>
  Object.fromEntries(
    state.capabilities
      .filter((capability) => capability.state !== 'works')
      .map((capability) => [
        capability.id,
        [
          capability.state,
          capability.causes.map(({ service, message }) => `${service}: ${message}`).join('; '),
        ] as const,
      ]),
  );

/** The mitigation of each capability that has one, by id. */
const mitigationsOf = (state: Cluster): Readonly<Record<string, string>> =>
  Object.fromEntries(
    state.capabilities.flatMap(({ id, mitigation }) => (mitigation === undefined ? [] : [[id, mitigation]])),
  );

describe('a service that is down everywhere', () => {
  /** One entry for each service of the matrix: ✗ is lost, ⚠ is degraded. ✓ is left out, because it works. New VMs need the whole flow. */
  const MATRIX: Readonly<Record<string, Readonly<Record<string, 'lost' | 'degraded'>>>> = {
    iam: { 'create-vms': 'lost', authentication: 'lost', networks: 'lost', volumes: 'lost' },
    plasmavmc: { 'create-vms': 'lost', metrics: 'degraded' },
    novanet: { 'create-vms': 'lost', networks: 'lost' },
    flashdns: { 'create-vms': 'lost', dns: 'degraded' },
    fiberlb: { 'create-vms': 'lost', 'load-balancing': 'degraded' },
    lightningstor: { 'create-vms': 'lost', 'storage-io': 'degraded', volumes: 'lost' },
    k8shost: { pods: 'degraded' },
  };
  test.each(Object.entries(MATRIX))(
    'a service that is down on all nodes affects exactly its documented capabilities: %s',
    (service, expected) => {
      const state = evaluateAfter(refusedBy(service));
      const expectedCause = `${service}: down on all 3 nodes`;
      expect(affectedCapabilities(state)).toEqual(
        Object.fromEntries(Object.entries(expected).map(([id, severity]) => [id, [severity, expectedCause]])),
      );
    },
  );

  test('a FlareDB outage blocks IAM, and the capabilities of both services are lost', () => {
    const state = evaluateAfter((target, atMs) => {
      if (target.service === 'iam')
        return unhealthyResponse(atMs, { status: 'degraded', database: 'disconnected' });
      return target.service === 'flaredb' ? failingProbe(atMs, 'refused') : undefined;
    });
    expect(affectedCapabilities(state)).toEqual({
      metrics: ['lost', 'flaredb: quorum lost, 0 of 3 votes'],
      authentication: ['lost', 'flaredb: quorum lost, 0 of 3 votes; iam: blocked by FlareDB'],
      networks: ['lost', 'flaredb: quorum lost, 0 of 3 votes; iam: blocked by FlareDB'],
      volumes: ['lost', 'flaredb: quorum lost, 0 of 3 votes; iam: blocked by FlareDB'],
      'create-vms': ['lost', 'flaredb: quorum lost, 0 of 3 votes; iam: blocked by FlareDB'],
    });
    expect(mitigationsOf(state)).toEqual({
      metrics: 'Stored data is replicated',
      authentication: 'Cached tokens remain valid',
    });
  });

  test('a Chainfire outage blocks FlareDB and IAM, and each lost capability names its mitigation', () => {
    const state = evaluateAfter(refusedBy('chainfire', 'flaredb', 'iam'));
    expect(affectedCapabilities(state)).toEqual({
      'control-plane': ['lost', 'chainfire: quorum lost, 0 of 3 votes'],
      configuration: ['lost', 'chainfire: quorum lost, 0 of 3 votes'],
      'create-vms': [
        'lost',
        'chainfire: quorum lost, 0 of 3 votes; flaredb: blocked by Chainfire; iam: blocked by FlareDB',
      ],
      metrics: ['lost', 'flaredb: blocked by Chainfire'],
      authentication: ['lost', 'flaredb: blocked by Chainfire; iam: blocked by FlareDB'],
      networks: [
        'lost',
        'chainfire: quorum lost, 0 of 3 votes; flaredb: blocked by Chainfire; iam: blocked by FlareDB',
      ],
      volumes: [
        'lost',
        'chainfire: quorum lost, 0 of 3 votes; flaredb: blocked by Chainfire; iam: blocked by FlareDB',
      ],
    });
    expect(mitigationsOf(state)).toEqual({
      'control-plane': 'Existing VMs keep running',
      configuration: 'Stored data is replicated',
      'create-vms': 'Existing VMs keep running',
      networks: 'Existing VMs keep running',
      volumes: 'Existing VMs keep running',
      metrics: 'Stored data is replicated',
      authentication: 'Cached tokens remain valid',
    });
  });

  test('a service loses its capability when its only node is unreachable, though other nodes answer', () => {
    const base = worldWithNodes(3, ['plasmavmc', 'iam']);
    const inventory = {
      ...base.inventory,
      nodes: base.inventory.nodes.map((node) =>
        node.name === 'node02' ? node : { ...node, services: ['plasmavmc'] },
      ),
    };
    const targets = base.targets.filter((one) => one.service === 'plasmavmc' || one.node === 'node02');
    const state = evaluateWorld(
      afterPolls(afterPolls({ ...base, inventory, targets }, 3), 3, unreachable('node02')),
    );
    expect(affectedCapabilities(state)).toMatchObject({
      authentication: ['lost', 'iam: unreachable on node02'],
      networks: ['lost', 'iam: unreachable on node02'],
      volumes: ['lost', 'iam: unreachable on node02'],
    });
  });
});

describe('a quorum', () => {
  test('the control plane is lost when two of three chainfire members are down', () => {
    expect(
      affectedCapabilities(evaluateAfter(refusedBy('chainfire@node02', 'chainfire@node03'))),
    ).toMatchObject({
      'control-plane': ['lost', 'chainfire: quorum lost, 1 of 3 votes'],
    });
  });

  test('a quorum that has lost its last spare vote puts its capabilities at risk', () => {
    const state = evaluateAfter(refusedBy('chainfire@node02'));
    expect(affectedCapabilities(state)).toEqual({
      'control-plane': ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      configuration: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      'create-vms': ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      networks: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      volumes: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
    });
    expect(new Set(Object.values(mitigationsOf(state)))).toEqual(
      new Set(['The Raft quorum holds (2 of 3 votes)']),
    );
  });

  test('a quorum with 4 of 5 votes keeps its capabilities working, and is named as the mitigation', () => {
    const state = evaluateAfter(refusedBy('chainfire@node02'), 5);
    expect(affectedCapabilities(state)).toEqual({});
    expect(mitigationsOf(state)).toMatchObject({ 'create-vms': 'The Raft quorum holds (4 of 5 votes)' });
    expect(
      affectedCapabilities(evaluateAfter(refusedBy('chainfire@node02', 'chainfire@node03'), 5)),
    ).toMatchObject({
      'create-vms': ['at-risk', 'chainfire: 3 of 5 votes, 3 needed'],
    });
  });

  test('a healthy group of one or two members puts no capability at risk, despite having no spare vote', () => {
    expect(affectedCapabilities(evaluateWorld(healthyWorld(1)))).toEqual({});
    expect(affectedCapabilities(evaluateWorld(healthyWorld(2)))).toEqual({});
  });

  test('a quorum member that is starting puts no capability at risk', () => {
    const world = afterPolls(healthyWorld(), 3, refusedBy('chainfire@node02'));
    const starting = withSnapshot(world, 'node02', [
      makeUnit('chainfire', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
    ]);
    expect(evaluateWorld(starting).instances.get('chainfire@node02')?.verdict).toBe('starting');
    expect(affectedCapabilities(evaluateWorld(starting))).toEqual({});
  });

  test('a group with two leaders puts its capabilities at risk, because the two sides may accept different changes', () => {
    const state = evaluateAfter((target, atMs) =>
      target.service === 'chainfire' && target.node !== 'node03'
        ? passingProbe(target, atMs, { raft: 'leader' })
        : undefined,
    );
    expect(affectedCapabilities(state)).toMatchObject({
      configuration: ['at-risk', `chainfire: ${TWO_LEADERS}, node01 and node02`],
    });
    expect(state.headline.users).toBe(
      'It counts as down, because the two sides may accept different changes.',
    );
  });

  test('the capabilities of a group are at risk, not lost, when every member claims to lead', () => {
    const state = evaluateAfter((target, atMs) =>
      target.service === 'chainfire' ? passingProbe(target, atMs, { raft: 'leader' }) : undefined,
    );
    expect(state.counts).toMatchObject({ degraded: 3 });
    expect(affectedCapabilities(state)).toMatchObject({
      configuration: ['at-risk', 'chainfire: 3 leaders, node01, node02 and node03'],
    });
  });
});

describe('a service without a quorum', () => {
  test('a service without a quorum is at risk with one of three instances left, but not with two', () => {
    expect(affectedCapabilities(evaluateAfter(refusedBy('novanet@node01')))).toEqual({});
    expect(mitigationsOf(evaluateAfter(refusedBy('novanet@node01')))).toEqual({
      'create-vms': 'The other instances take over (2 of 3 up)',
      networks: 'The other instances take over (2 of 3 up)',
    });
    const state = evaluateAfter(refusedBy('novanet@node01', 'novanet@node03'));
    expect(affectedCapabilities(state)).toEqual({
      'create-vms': ['at-risk', 'novanet: 1 of 3 works, on node02'],
      networks: ['at-risk', 'novanet: 1 of 3 works, on node02'],
    });
    expect(mitigationsOf(state)).toEqual({
      'create-vms': 'The other instances take over (1 of 3 up)',
      networks: 'The other instances take over (1 of 3 up)',
    });
    expect(state.headline.users).toBe(
      `${NO_USER_IMPACT} yet. One more failure stops NovaNET: only node02 runs it.`,
    );
  });

  test('DNS lookups are degraded when the DNS check fails on every node, but not when the check fails on one node', () => {
    const servfail: CheckResponder = (target, atMs) =>
      target.spec.kind === 'dns'
        ? {
            atMs,
            phases: { totalMs: 2 },
            ok: false,
            failure: { kind: 'status', detail: 'SERVFAIL' },
            response: { kind: 'dns', rcode: 'SERVFAIL', addresses: [] },
          }
        : undefined;
    const state = evaluateAfter(servfail);
    expect(affectedCapabilities(state)).toEqual({
      'create-vms': ['degraded', 'flashdns: dns SERVFAIL on all 3 nodes'],
      dns: ['degraded', 'flashdns: dns SERVFAIL on all 3 nodes'],
    });
    expect(mitigationsOf(state)).toEqual({
      'create-vms': 'Cached DNS answers remain valid',
      dns: 'Cached DNS answers remain valid',
    });
    expect(
      affectedCapabilities(
        evaluateAfter((target, atMs) => (target.node === 'node01' ? servfail(target, atMs) : undefined)),
      ),
    ).toEqual({});
  });

  test('a service is degraded when all instances return a wrong status field or a 404, and down when all return 503', () => {
    const verdictAndVmCapability = (responder: CheckResponder) => {
      const { services, capabilities } = evaluateAfter(responder);
      return [services.get('plasmavmc')?.verdict, capabilities.find(({ id }) => id === 'create-vms')?.state];
    };
    const isPlasmavmc = ({ service }: CheckTarget): boolean => service === 'plasmavmc';
    expect(
      verdictAndVmCapability((target, atMs) =>
        isPlasmavmc(target) ? passingProbe(target, atMs, { status: 'slow' }) : undefined,
      ),
    ).toEqual(['degraded', 'degraded']);
    expect(
      verdictAndVmCapability((target, atMs) =>
        isPlasmavmc(target) ? unhealthyResponse(atMs, { status: 'slow' }) : undefined,
      ),
    ).toEqual(['down', 'lost']);
    // A 404 does not mean that the service turns requests away.
    expect(
      verdictAndVmCapability((target, atMs) =>
        isPlasmavmc(target) ? unhealthyResponse(atMs, {}, 404) : undefined,
      ),
    ).toEqual(['degraded', 'degraded']);
  });
});

test('a single timeout after unhealthy responses does not change the verdict of the service', () => {
  const verdictAfterTimeout = (service: string, responder: CheckResponder) => {
    const onlyForService =
      (one: CheckResponder): CheckResponder =>
      (target, atMs) =>
        target.service === service ? one(target, atMs) : undefined;
    const before = afterPolls(afterPolls(worldWithNodes(3), 3), 2, onlyForService(responder));
    const world = afterPolls(
      before,
      1,
      onlyForService((_target, atMs) => failingProbe(atMs, 'timeout')),
    );
    return evaluateWorld(world).services.get(service)?.verdict;
  };
  expect(
    verdictAfterTimeout('plasmavmc', (target, atMs) => passingProbe(target, atMs, { status: 'slow' })),
  ).toBe('degraded');
  expect(verdictAfterTimeout('plasmavmc', (_target, atMs) => unhealthyResponse(atMs, {}, 404))).toBe(
    'degraded',
  );
  expect(
    verdictAfterTimeout('plasmavmc', (_target, atMs) => unhealthyResponse(atMs, { status: 'slow' })),
  ).toBe('down');
});

test('the headline says that running VMs are not affected by a Chainfire outage, even while DNS is also slow', () => {
  const state = evaluateAfter((target, atMs) => {
    if (target.service === 'flashdns') return passingProbe(target, atMs, {}, 900);
    return refusedBy('chainfire', 'flaredb', 'iam')(target, atMs);
  });
  expect(state.capabilities.find(({ id }) => id === 'dns')?.state).toBe('degraded');
  expect(state.headline.users).toMatch(pattern`${notAffected('Running VMs')}\.$`);
});

describe('K8sHost on one node', () => {
  test('pods are degraded when K8sHost is down on one node', () => {
    const state = evaluateAfter(refusedBy('k8shost@node02'));
    expect(affectedCapabilities(state)).toEqual({ pods: ['degraded', 'k8shost: down on node02'] });
    expect(mitigationsOf(state)).toEqual({ pods: 'Pods have replicas on other nodes (2 of 3 up)' });
    expect(state.headline.users).toBe(`Pods are degraded. ${notAffected('Cluster operations')}.`);
  });

  test('pods are degraded when one K8sHost node is unreachable', () => {
    expect(affectedCapabilities(evaluateAfter(unreachable('node02')))).toEqual({
      'control-plane': ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      configuration: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed'],
      'create-vms': ['at-risk', 'chainfire: 2 of 3 votes, 2 needed; flaredb: 2 of 3 votes, 2 needed'],
      authentication: ['at-risk', 'flaredb: 2 of 3 votes, 2 needed'],
      networks: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed; flaredb: 2 of 3 votes, 2 needed'],
      volumes: ['at-risk', 'chainfire: 2 of 3 votes, 2 needed; flaredb: 2 of 3 votes, 2 needed'],
      metrics: ['at-risk', 'flaredb: 2 of 3 votes, 2 needed'],
      pods: ['degraded', 'k8shost: unreachable on node02'],
    });
  });
});

describe('a capability', () => {
  test('a capability is unknown while no node answers', () => {
    const state = evaluateAfter(unreachable('node01', 'node02', 'node03'));
    expect(new Set(state.capabilities.map((one) => one.state))).toEqual(new Set(['unknown']));
    expect(state.capabilities[0]?.causes[0]?.message).toBe('no node answers');
  });

  test('a capability is unknown before the first poll', () => {
    expect(new Set(evaluateWorld(worldWithNodes(3)).capabilities.map((one) => one.state))).toEqual(
      new Set(['unknown']),
    );
  });

  test('a capability that no service in the inventory affects is not listed', () => {
    const ids = evaluateWorld(afterPolls(worldWithNodes(2, ['iam']), 3)).capabilities.map(
      (one) => `${one.id} ${one.state}`,
    );
    expect(ids).toEqual(['create-vms unknown', 'authentication works', 'networks works', 'volumes works']);
  });

  test('a capability is starting, not lost, while its service starts', () => {
    const world = withSnapshot(afterPolls(healthyWorld(1), 3, refusedBy('iam')), 'node01', [
      makeUnit('iam', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 }),
    ]);
    expect(affectedCapabilities(evaluateWorld(world))).toEqual({
      'create-vms': ['starting', 'iam: starting'],
      authentication: ['starting', 'iam: starting'],
      networks: ['starting', 'iam: starting'],
      volumes: ['starting', 'iam: starting'],
    });
    expect(evaluateWorld(world).headline.users).toBeUndefined();
  });
});

describe('the capabilities, for random instance verdicts', () => {
  const topology = builtinTopology();
  const VERDICTS: readonly Verdict[] = ['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown'];
  const NODES = ['node01', 'node02', 'node03', 'node04', 'node05'];

  const quorumOf = (service: string, members: readonly InstanceState[]): QuorumState => {
    const votes = members.filter((member) => member.memberRole !== undefined).length;
    const unknownCount = members.filter((member) => member.verdict === 'unknown').length;
    const needed = Math.floor(members.length / 2) + 1;
    return {
      service,
      members: members.map((member) => member.node),
      expected: members.length,
      needed,
      votes,
      status: votes >= needed ? 'held' : votes + unknownCount >= needed ? 'unknown' : 'lost',
      faults: [],
    };
  };

  /** `verdicts` has one row for each service, in the topology's order, with one verdict for each node. */
  const stateOf = (
    verdicts: readonly (readonly Verdict[])[],
  ): Pick<Cluster, 'topology' | 'services' | 'instances' | 'nodes'> => {
    const instances = new Map<InstanceId, InstanceState>();
    const services = new Map<string, ServiceState>();
    topology.services.forEach((service, index) => {
      const members = (verdicts[index] ?? []).map((verdict, position): InstanceState => {
        const node = NODES[position] ?? '';
        return {
          id: instanceId(service.name, node),
          service: service.name,
          node,
          conditions: { checks: { verdict, reason: undefined } },
          verdict,
          label: '',
          reason: verdict === 'ok' ? undefined : { kind: 'note', text: verdict },
          sinceMs: 0,
          stale: false,
          checks: [],
          insecure: false,
          ...(service.quorum !== undefined && (verdict === 'ok' || verdict === 'degraded')
            ? { memberRole: 'follower' as const }
            : {}),
        };
      });
      for (const member of members) instances.set(member.id, member);
      services.set(service.name, {
        name: service.name,
        verdict: 'ok',
        reason: undefined,
        instances: members.map((member) => member.id),
        sinceMs: 0,
        ...(service.quorum === undefined ? {} : { quorum: quorumOf(service.name, members) }),
      });
    });
    return { topology, services, instances, nodes: new Map() };
  };

  const verdictsFor = fc.integer({ min: 1, max: NODES.length }).chain((nodes) =>
    fc.array(fc.array(fc.constantFrom(...VERDICTS), { minLength: nodes, maxLength: nodes }), {
      minLength: topology.services.length,
      maxLength: topology.services.length,
    }),
  );
  const WORST_FIRST: readonly CapabilityStatus[] = [
    'lost',
    'degraded',
    'starting',
    'unknown',
    'at-risk',
    'works',
  ];
  const rank = (one: CapabilityState | undefined): number => WORST_FIRST.indexOf(one?.state ?? 'works');

  test('no capability gets worse when an instance recovers', async () => {
    let improvementCount = 0;
    await fc.assert(
      fc.property(verdictsFor, fc.nat(), fc.nat(), (verdicts, service, node) => {
        const before = evaluateCapabilities(stateOf(verdicts));
        const position = service % verdicts.length;
        const nodeIndex = node % (verdicts[position]?.length ?? 1);
        const healed = verdicts.map((row, index) =>
          index === position ? row.map((one, place) => (place === nodeIndex ? 'ok' : one)) : row,
        );
        const afterRecovery = evaluateCapabilities(stateOf(healed));
        // Without any data, the state before cannot be compared.
        if (before.every((one) => one.state === 'unknown')) return;
        afterRecovery.forEach((one, index) => {
          expect(rank(one), one.id).toBeGreaterThanOrEqual(rank(before[index]));
          if (rank(one) > rank(before[index])) improvementCount += 1;
        });
      }),
      { numRuns: caseCount(500) },
    );
    expect(improvementCount).toBeGreaterThan(minMatchingCases(30));
  });

  test('a capability at risk always has working instances, and a lost capability always has a "lost" impact in the topology', async () => {
    const coveredStatuses = new Set<CapabilityStatus>();
    await fc.assert(
      fc.property(verdictsFor, (verdicts) => {
        const state = stateOf(verdicts);
        for (const { id, state: status, because, causes } of evaluateCapabilities(state)) {
          coveredStatuses.add(status);
          expect(causes.map((cause) => cause.service)).toEqual(because);
          expect(because.length > 0).toBe(status !== 'works');
          for (const cause of causes) expect(cause.message).not.toBe('');
          const rows = topology.services
            .filter((service) => because.includes(service.name))
            .flatMap((service) => service.impact.filter((row) => row.capabilities.includes(id)));
          if (status === 'lost') expect(rows.some((row) => row.severity === 'lost')).toBe(true);
          if (status !== 'at-risk') continue;
          for (const name of because) {
            const members = [...state.instances.values()].filter((one) => one.service === name);
            expect(members.some((one) => one.verdict === 'ok')).toBe(true);
            expect(members.some((one) => one.verdict !== 'ok')).toBe(true);
            expect(['held', undefined]).toContain(state.services.get(name)?.quorum?.status);
          }
        }
      }),
      { numRuns: caseCount(500) },
    );
    expect(coveredStatuses).toEqual(new Set(WORST_FIRST));
  });
});
