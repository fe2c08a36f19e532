/**
 * Tests the headline and the next steps when failing checks point to a local fault: the console's host, network or
 * configuration, not the services. The cluster is the built-in PlasmaCloud topology, in which iam requires flaredb,
 * which requires chainfire. Polls are 2 s apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { requestPath } from '../../../src/diagnose/impact/request-path.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import type { ProbeFailureKind, SshFailure, UnitFacts } from '../../../src/model/observation.ts';
import { healthySentence, lostQuorumSentence, NO_USER_IMPACT, pattern } from '../../helpers/screen-text.ts';
import { parseSubject } from '../../helpers/subjects.ts';
import {
  activeFor,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  passingProbe,
  unhealthyResponse,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from './world.ts';

const ALL_NODES = ['node01', 'node02', 'node03'];
const LOCAL_FAULT_HINT = 'If it works for others, the fault is between this host and the nodes.';

/** systemd reports every unit as active on all nodes; `facts` change the unit of the service `name`. */
const withActiveUnits = (world: World, name = '', facts: Partial<UnitFacts> = {}): World =>
  ALL_NODES.reduce(
    (now, node) =>
      withSnapshot(
        now,
        node,
        world.topology.services.map((one) =>
          makeUnit(one.name, activeFor(600_000, 0, one.name === name ? facts : {})),
        ),
      ),
    world,
  );

/** A console that has just started and has received only these answers. */
const newConsoleWith = (responder: CheckResponder, nodes = 3): World =>
  withActiveUnits(afterPolls(worldWithNodes(nodes), 3, responder));

const failing =
  (
    kind: ProbeFailureKind,
    isAffected: (target: Parameters<CheckResponder>[0]) => boolean = () => true,
  ): CheckResponder =>
  (target, atMs) =>
    isAffected(target) ? failingProbe(atMs, kind) : undefined;

const isHttps = ({ spec }: Parameters<CheckResponder>[0]): boolean => spec.kind.startsWith('https');
const isService =
  (service: string) =>
  (target: Parameters<CheckResponder>[0]): boolean =>
    target.service === service;

const steps = (world: World) => nextSteps(evaluateWorld(world));
const impairedCapabilities = (world: World) =>
  evaluateWorld(world).capabilities.filter(({ state }) => state === 'lost' || state === 'degraded');

describe("a fault of the console's own host or configuration", () => {
  test.each<ProbeFailureKind>(['dns', 'unreachable'])(
    'the first step advises "via: ssh" if ssh works but the checks cannot reach the nodes (%s)',
    (kind) => {
      const world = newConsoleWith(failing(kind));
      const up = world.inventory.nodes.map(
        ({ name: node }) =>
          ({
            kind: 'connection',
            node,
            connection: { state: 'up', sinceMs: world.nowMs },
          }) as const,
      );
      expect(steps(withObservations(world, up))[0]?.message).toBe('set "via: ssh" for all 3 nodes');
    },
  );

  // Each fault is one cause with one remedy, and no service is reported as failed.
  test.each<[string, CheckResponder, string, string]>([
    [
      'names that do not resolve',
      failing('dns'),
      'The names of all 3 nodes do not resolve here: 27 instances are not checked.',
      'correct the address of all 3 nodes, or its name in DNS',
    ],
    [
      'no answer in time, though ssh is up',
      failing('timeout'),
      'All 3 nodes answer ssh, but no health check answers in time.',
      'measure the link to all 3 nodes: ping, mtr',
    ],
    [
      'no route, though ssh is up',
      failing('unreachable'),
      'This host has no route to all 3 nodes: 27 instances are not checked.',
      'check the route to all 3 nodes',
    ],
    [
      'an authority that signed none of the certificates',
      failing('tls-untrusted', isHttps),
      'No certificate is trusted between this host and all 3 nodes.',
      'correct tls.ca, or tls.cert and tls.key',
    ],
    [
      'certificates with other names than the configuration says',
      failing('tls-name', isHttps),
      'The certificates of all 3 nodes carry other names than expected.',
      'set tls.serverName to what the certificates name',
    ],
    [
      'no TLS anywhere',
      failing('no-tls', isHttps),
      'No endpoint on all 3 nodes answers with TLS: nothing can be checked.',
      'correct the port of all 3 nodes: "ports"',
    ],
    [
      'checks over ssh that sshd does not forward',
      failing('ssh'),
      'ssh does not forward the checks to all 3 nodes: 27 instances are not checked.',
      'allow ssh to forward the checks to all 3 nodes',
    ],
    [
      'every port refused, and systemd calls all units active',
      failing('refused'),
      'Every port on all 3 nodes refuses, but systemd reports active units.',
      'correct the port of all 3 nodes: "ports"',
    ],
  ])(
    "a fault of the console's host or configuration gives the verdict unknown and one cause with a manual remedy: %s",
    (_, responder, sentence, firstStep) => {
      const world = newConsoleWith(responder);
      const { headline, causes, verdict } = evaluateWorld(world);
      expect(headline).toMatchObject({ verdict: 'unknown', sentence, users: LOCAL_FAULT_HINT });
      expect(verdict).toBe('unknown');
      expect(causes).toHaveLength(1);
      expect(impairedCapabilities(world)).toEqual([]);
      expect(requestPath(evaluateWorld(world)).state).toBe('uncertain');
      const proposedSteps = steps(world);
      expect(proposedSteps[0]?.message).toBe(firstStep);
      expect(proposedSteps.filter(({ action }) => action !== undefined)).toEqual([]);
    },
  );

  test('when one node name does not resolve, the local fault is limited to that node and the quorum holds', () => {
    const world = newConsoleWith(failing('dns', ({ node }) => node === 'node02'));
    expect(evaluateWorld(world)).toMatchObject({
      verdict: 'unknown',
      headline: { users: LOCAL_FAULT_HINT },
      causes: [{ kind: 'local-fault', variant: 'name', subjects: [parseSubject('node02')] }],
    });
    expect(evaluateWorld(world).services.get('chainfire')?.quorum?.status).toBe('held');
  });
});

describe('a service whose checks fail on every node', () => {
  const refused = failing('refused', isService('chainfire'));
  const dependantFailsToo: CheckResponder = (target, atMs) =>
    target.service === 'flaredb'
      ? unhealthyResponse(atMs, { status: 'degraded', raft: 'follower', chainfire: 'disconnected' })
      : refused(target, atMs);

  test('a service that refuses connections on all nodes is assumed to have a misconfigured port if its dependants are healthy', () => {
    const world = newConsoleWith(refused);
    const { headline, services, instances } = evaluateWorld(world);
    expect(headline).toMatchObject({
      verdict: 'unknown',
      sentence: 'Chainfire cannot be checked: refused on port 2379, all 3 nodes.',
      users: 'FlareDB, which needs it, is healthy: no known outage.',
    });
    expect(services.get('chainfire')?.quorum?.status).toBe('unknown');
    expect(instances.get('flaredb@node01')?.verdict).toBe('ok');
    expect(impairedCapabilities(world)).toEqual([]);
    expect(steps(world).map(({ message, action }) => [message, action])).toEqual([
      ['correct the port of chainfire: "ports"', undefined],
    ]);
  });

  test('a service that refuses connections on all nodes has lost its quorum if its dependents fail too, even if its units are active', () => {
    expect(evaluateWorld(newConsoleWith(dependantFailsToo)).headline).toMatchObject({
      verdict: 'down',
      sentence: lostQuorumSentence('Chainfire', 0, 3, 2),
    });
  });

  test('a working service that starts refusing on all nodes is down at first, and becomes unknown if its dependants stay healthy', () => {
    const before = withActiveUnits(afterPolls(worldWithNodes(3), 3));
    expect(evaluateWorld(withActiveUnits(afterPolls(before, 3, refused))).headline.verdict).toBe('down');
    expect(evaluateWorld(withActiveUnits(afterPolls(before, 9, refused))).headline.verdict).toBe('unknown');
  });

  test('a working service that starts timing out on all nodes is down, even if its dependants stay healthy', () => {
    const before = withActiveUnits(afterPolls(worldWithNodes(3), 3));
    const silent = failing('timeout', isService('chainfire'));
    expect(evaluateWorld(withActiveUnits(afterPolls(before, 9, silent))).headline.verdict).toBe('down');
  });

  test('a service that refuses connections on all nodes is down if systemd reports its units as failed, even if its dependents are healthy', () => {
    const failed = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 };
    const world = withActiveUnits(afterPolls(worldWithNodes(3), 3, refused), 'chainfire', failed);
    expect(evaluateWorld(world).headline.sentence).toBe(lostQuorumSentence('Chainfire', 0, 3, 2));
  });

  test('a service that refuses connections on all nodes and has no dependants is down', () => {
    expect(evaluateWorld(newConsoleWith(failing('refused', isService('k8shost')))).headline.verdict).toBe(
      'down',
    );
  });

  test.each([
    ['tls-untrusted', 'No certificate is trusted between this host and Chainfire.'],
    ['tls-name', 'The certificates of Chainfire carry other names than expected.'],
    ['no-tls', 'Chainfire cannot be checked: its port answers without TLS on all 3 nodes.'],
  ] as const)(
    'the headline names the TLS fault when a service fails TLS on all nodes: %s',
    (kind, sentence) => {
      expect(evaluateWorld(newConsoleWith(failing(kind, isService('chainfire')))).headline.sentence).toBe(
        sentence,
      );
    },
  );
});

describe('slow checks', () => {
  const slow =
    (isAffected: (target: Parameters<CheckResponder>[0]) => boolean): CheckResponder =>
    (target, atMs) =>
      isAffected(target) ? passingProbe(target, atMs, {}, 1200) : undefined;

  test('when all services are slow on all nodes, the network of the local host is blamed and the cluster stays healthy', () => {
    const { headline, verdict } = evaluateWorld(newConsoleWith(slow(() => true)));
    expect(verdict).toBe('ok');
    expect(headline).toMatchObject({
      sentence: healthySentence(9, 3),
      localProblem: "Everything is slow from here, up to 1.2 s: check this host's network.",
    });
    expect(steps(newConsoleWith(slow(() => true)))).toEqual([]);
  });

  test('when a single service is slow on every node, the headline blames that service', () => {
    expect(evaluateWorld(newConsoleWith(slow(isService('iam')))).headline.sentence).toMatch(
      /^IAM is slow on all 3 nodes/u,
    );
  });

  test('the cluster is degraded when all checks of a single node are slow', () => {
    expect(evaluateWorld(newConsoleWith(slow(({ node }) => node === 'node02'))).verdict).toBe('degraded');
  });
});

describe('unavailable ssh', () => {
  const REFUSED: SshFailure = {
    kind: 'refused',
    detail: 'ssh: connect to host 10.0.0.9 port 22: Connection refused',
    remedy: 'look at the jump host',
    atJump: true,
  };
  const jumpIsDown = (world: World): World =>
    withObservations(
      world,
      ALL_NODES.map((node) => ({
        kind: 'connection',
        node,
        connection: { state: 'failed', sinceMs: 0, failure: REFUSED },
      })),
    );
  const withoutSsh = (world: World): World => ({
    ...world,
    inventory: {
      ...world.inventory,
      nodes: world.inventory.nodes.map(({ ssh: _ssh, ...node }) => node),
    },
  });
  /** All services refuse, for longer than the console waits for a boot of all nodes. */
  const allRefused = (): World => afterPolls(worldWithNodes(3), 6, failing('refused'));

  test('an ssh failure at the jump host is reported with its cause while the cluster is healthy', () => {
    expect(evaluateWorld(jumpIsDown(afterPolls(worldWithNodes(3), 3))).headline).toEqual({
      verdict: 'ok',
      sentence: healthySentence(9, 3),
      cause: 'ssh to all 3 nodes fails · connection refused at the jump host',
    });
  });

  test('when ssh fails, the headline names the most common reason and the nodes that fail for that reason', () => {
    const sshFailure = (node: string, kind: SshFailure['kind']) =>
      ({
        ...({ kind: 'connection', node } as const),
        connection: { state: 'failed', sinceMs: 0, failure: { kind, detail: '', remedy: '' } },
      }) as const;
    const causeLineWith = (...connections: readonly ReturnType<typeof sshFailure>[]) =>
      evaluateWorld(withObservations(afterPolls(worldWithNodes(3), 3), connections)).headline.cause;
    expect(causeLineWith()).toBeUndefined();
    expect(causeLineWith(sshFailure('node02', 'auth'))).toBe('ssh to node02 fails · login refused');
    const up = { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: 0 } } as const;
    const headlineWithOneSshFailure = (kind: SshFailure['kind']) =>
      evaluateWorld(withObservations(afterPolls(worldWithNodes(3), 3), [up, sshFailure('node02', kind)]))
        .headline;
    // A login that is refused is a matter of this account. An sshd that does not answer is a fault of the node.
    expect(headlineWithOneSshFailure('auth').verdict).toBe('ok');
    expect(headlineWithOneSshFailure('refused')).toMatchObject({
      verdict: 'degraded',
      cause: 'ssh to node02 fails · connection refused',
    });
    const mixed = [sshFailure('node01', 'auth'), sshFailure('node02', 'dns'), sshFailure('node03', 'dns')];
    expect(causeLineWith(...mixed)).toBe('ssh to node02 and node03 fails · its name does not resolve');
  });

  test.each([
    ['a dead jump host', jumpIsDown, 'fix the jump host: look at the jump host'],
    ['ssh is turned off', withoutSsh, 'turn on ssh to all 3 nodes'],
  ])(
    'when ssh is unavailable and all services refuse connections, the single next step is to restore ssh: %s',
    (_, disableSsh, firstStep) => {
      const proposedSteps = steps(disableSsh(allRefused()));
      expect(proposedSteps.map(({ message, action }) => [message, action])).toEqual([[firstStep, undefined]]);
    },
  );
});

test('the headline does not claim that services still work when all instances are unknown', () => {
  const before = withActiveUnits(afterPolls(worldWithNodes(3), 3));
  // node02 is unreachable, and the data of the other nodes is stale.
  const unreachable = afterPolls(
    { ...before, targets: before.targets.filter(({ node }) => node === 'node02') },
    40,
    failing('timeout'),
  );
  const { headline, counts } = evaluateWorld(unreachable);
  expect(counts.unknown).toBe(27);
  expect(headline.users ?? '').not.toMatch(pattern`${NO_USER_IMPACT}|still work\.$`);
});
