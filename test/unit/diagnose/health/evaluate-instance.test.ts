/**
 * Tests the verdict, label and reason of one instance, given its check results and the state of its systemd unit.
 * Most tests use plasmavmc on node02 of the built-in topology, whose expected start time is 10 s. Polls are 2 s
 * apart, and each check passes unless the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import type { InstanceState } from '../../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type {
  ProbeFailureKind,
  ProbeResult,
  UnitFacts,
  UnitMemory,
} from '../../../../src/model/observation.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { degradedSentence, firstSeen } from '../../../helpers/screen-text.ts';
import { problemsOf } from '../problems.ts';
import { topologyFromYaml } from '../shop.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../world.ts';

type ResultFactory = (target: CheckTarget, atMs: number) => ProbeResult;

/** Overrides the results of this instance only, or of one of its checks. */
const onlyFor =
  (id: string, makeResult: ResultFactory, check?: string) => (target: CheckTarget, atMs: number) =>
    target.instance === id && (check === undefined || target.spec.id === check)
      ? makeResult(target, atMs)
      : undefined;

const instanceState = (world: World, id: string): InstanceState => {
  const found = evaluateWorld(world).instances.get(id as InstanceState['id']);
  if (found === undefined) throw new Error(`no ${id}`);
  return found;
};

const PLASMAVMC = 'plasmavmc@node02';
const refused: ResultFactory = (_target, atMs) => failingProbe(atMs, 'refused');
const healthyWorld = (): World => afterPolls(worldWithNodes(3), 3);

describe('a healthy instance', () => {
  test('a healthy instance shows its latency and no reason', () => {
    const state = instanceState(healthyWorld(), PLASMAVMC);
    expect(state).toMatchObject({
      verdict: 'ok',
      label: '4 ms',
      reason: reasonWithText(''),
      stale: false,
      latencyMs: 4,
    });
  });

  test('a healthy instance stays ok after one failed poll, and is down after two', () => {
    const world = afterPoll(healthyWorld(), onlyFor(PLASMAVMC, refused));
    expect(instanceState(world, PLASMAVMC).verdict).toBe('ok');
    expect(instanceState(afterPoll(world, onlyFor(PLASMAVMC, refused)), PLASMAVMC).verdict).toBe('down');
  });

  test('a healthy instance stays ok, with the reason "no status field", if its response lacks the status field', () => {
    const world = afterPoll(
      healthyWorld(),
      onlyFor(PLASMAVMC, (target, atMs) => passingProbe(target, atMs, { status: undefined })),
    );
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('no status field'),
    });
  });

  test('a healthy instance stays ok if its response omits the field about its database connection', () => {
    const world = afterPoll(
      healthyWorld(),
      onlyFor('iam@node02', (target, atMs) => passingProbe(target, atMs, { database: undefined })),
    );
    expect(instanceState(world, 'iam@node02')).toMatchObject({ verdict: 'ok', reason: reasonWithText('') });
  });

  test('a healthy instance reports a certificate that expires in 5 days, but not a certificate that expires in 90 days', () => {
    const certificate = (atMs: number, days: number) => ({
      subject: 'node02',
      issuer: 'ca',
      names: ['node02'],
      notBeforeMs: 0,
      notAfterMs: atMs + days * 24 * 3600 * 1000,
    });
    const expiringInDays = (days: number) =>
      afterPoll(
        healthyWorld(),
        onlyFor(PLASMAVMC, (target, atMs) => ({
          ...passingProbe(target, atMs),
          certificate: certificate(atMs, days),
        })),
      );
    expect(reasonText(instanceState(expiringInDays(90), PLASMAVMC).reason)).toBe('');
    expect(instanceState(expiringInDays(5), PLASMAVMC)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('certificate expires in 5 d'),
    });
    expect(evaluateWorld(expiringInDays(5)).headline).toMatchObject({
      verdict: 'ok',
      cause: 'plasmavmc on node02 · certificate expires in 5 d',
    });
  });

  test('an instance with passing checks stays ok, with a note, when systemd reports its unit as failed', () => {
    const world = withSnapshot(healthyWorld(), 'node02', [
      makeUnit('plasmavmc', { active: 'failed', sub: 'failed' }),
    ]);
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('answers, but systemd says failed'),
    });
  });
});

describe('a service without checks', () => {
  const topology = builtinTopology();
  const services = topology.services.map((one) => (one.name === 'plasmavmc' ? { ...one, checks: [] } : one));
  const stateOf = (active: string) =>
    instanceState(
      withSnapshot(afterPolls(worldWithTopology({ ...topology, services }, { nodes: 3 }), 3), 'node02', [
        makeUnit('plasmavmc', { active }),
      ]),
      PLASMAVMC,
    );

  test.each(['active', 'reloading', 'refreshing'])(
    'a service without checks is ok while its unit is in a running state (%s)',
    (active) => {
      expect(stateOf(active)).toMatchObject({ verdict: 'ok', reason: reasonWithText('') });
    },
  );

  test('a service without checks is down while its unit stops', () => {
    expect(stateOf('deactivating')).toMatchObject({ verdict: 'down', reason: reasonWithText('stopping') });
  });
});

describe('an instance with unhealthy responses', () => {
  const stateAfterTwoPolls = (makeResult: ResultFactory) =>
    instanceState(afterPolls(healthyWorld(), 2, onlyFor(PLASMAVMC, makeResult)), PLASMAVMC);

  test('an instance is degraded if its status field is not healthy', () => {
    const state = stateAfterTwoPolls((target, atMs) => passingProbe(target, atMs, { status: 'unhealthy' }));
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('status unhealthy'),
      label: 'unhealthy',
    });
  });

  test('an instance is degraded by a 503, with the reason from the body', () => {
    expect(
      stateAfterTwoPolls((_target, atMs) => unhealthyResponse(atMs, { status: 'degraded' })),
    ).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('503 status degraded'),
      label: '503',
    });
  });

  test('an instance that reports a disconnected database is degraded if no other fault explains the disconnection', () => {
    const state = instanceState(
      afterPolls(
        healthyWorld(),
        2,
        onlyFor('iam@node02', (target, atMs) => passingProbe(target, atMs, { database: 'disconnected' })),
      ),
      'iam@node02',
    );
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('database disconnected'),
      label: 'database',
    });
  });

  test('a Raft member without a leader is degraded', () => {
    const state = instanceState(
      afterPolls(
        healthyWorld(),
        2,
        onlyFor('chainfire@node03', (_target, atMs) =>
          unhealthyResponse(atMs, { status: 'degraded', raft: 'candidate', term: 5, cluster_size: 1 }),
        ),
      ),
      'chainfire@node03',
    );
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('503 no leader, term 5'),
      label: 'no leader',
      memberRole: 'candidate',
    });
  });

  test('an instance is degraded if its response body is not the expected JSON', () => {
    expect(stateAfterTwoPolls((_target, atMs) => failingProbe(atMs, 'body', 'not JSON'))).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('not JSON'),
    });
  });

  test('an instance stays ok with "checking again" after one unhealthy response, and is degraded after two in a row', () => {
    const unhealthyCases: readonly (readonly [ResultFactory, string])[] = [
      [
        (_target, atMs) => unhealthyResponse(atMs, { status: 'degraded' }),
        '503 status degraded, checking again',
      ],
      [
        (target, atMs) => passingProbe(target, atMs, { status: 'unhealthy' }),
        'status unhealthy, checking again',
      ],
      [(_target, atMs) => failingProbe(atMs, 'body', 'not JSON'), 'not JSON, checking again'],
    ];
    for (const [makeResult, reason] of unhealthyCases) {
      const once = afterPoll(healthyWorld(), onlyFor(PLASMAVMC, makeResult));
      expect(instanceState(once, PLASMAVMC)).toMatchObject({ verdict: 'ok' });
      expect(reasonText(instanceState(once, PLASMAVMC).reason)).toBe(reason);
      expect(problemsOf(evaluateWorld(once))).toMatchObject([{ priority: 'anomaly' }]);
      // The next good answer clears it, and a second wrong answer counts.
      expect(instanceState(afterPoll(once), PLASMAVMC).reason).toBeUndefined();
      expect(instanceState(afterPoll(once, onlyFor(PLASMAVMC, makeResult)), PLASMAVMC).verdict).toBe(
        'degraded',
      );
    }
  });

  test('a Raft follower that reports the role "candidate" counts as a follower after one poll, and as a candidate after two', () => {
    const electing = onlyFor('chainfire@node03', (_target, atMs) =>
      unhealthyResponse(atMs, { raft: 'candidate', term: 5 }),
    );
    const once = afterPoll(healthyWorld(), electing);
    expect(evaluateWorld(once).services.get('chainfire')?.quorum).toMatchObject({ status: 'held', votes: 3 });
    expect(instanceState(once, 'chainfire@node03').memberRole).toBe('follower');
    expect(instanceState(afterPoll(once, electing), 'chainfire@node03').memberRole).toBe('candidate');
  });

  test('an instance goes from down to degraded with its first 503', () => {
    const down = afterPolls(healthyWorld(), 2, onlyFor(PLASMAVMC, refused));
    const back = afterPoll(
      down,
      onlyFor(PLASMAVMC, (_target, atMs) => unhealthyResponse(atMs, { status: 'degraded' })),
    );
    expect(instanceState(back, PLASMAVMC).verdict).toBe('degraded');
  });

  test('an instance is degraded if one check fails and another passes', () => {
    const world = afterPolls(
      healthyWorld(),
      2,
      onlyFor('flashdns@node02', (_target, atMs) => failingProbe(atMs, 'timeout'), 'dns'),
    );
    expect(instanceState(world, 'flashdns@node02')).toMatchObject({
      verdict: 'degraded',
      label: 'dns',
      reason: reasonWithText('dns check: timeout'),
    });
    expect(evaluateWorld(world).services.get('flashdns')).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('1 check fails'),
    });
  });

  test('an instance is degraded after two slow polls in a row', () => {
    const slow = onlyFor(PLASMAVMC, (target, atMs) => passingProbe(target, atMs, {}, 812));
    expect(instanceState(afterPoll(healthyWorld(), slow), PLASMAVMC)).toMatchObject({
      verdict: 'ok',
      label: '812 ms',
    });
    const world = afterPolls(healthyWorld(), 2, slow);
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('slow 812 ms'),
      label: '812 ms',
    });
    expect(instanceState(afterPoll(world), PLASMAVMC).verdict).toBe('ok');
  });

  test("an instance is not degraded by latency that the console's own lag explains", () => {
    const slowWithConsoleLag = (lateMs: number) =>
      onlyFor(PLASMAVMC, (target, atMs) => {
        const result = passingProbe(target, atMs, {}, 812);
        return { ...result, phases: { ...result.phases, lateMs } };
      });
    expect(instanceState(afterPolls(healthyWorld(), 3, slowWithConsoleLag(900)), PLASMAVMC).verdict).toBe(
      'ok',
    );
    expect(instanceState(afterPolls(healthyWorld(), 3, slowWithConsoleLag(50)), PLASMAVMC).verdict).toBe(
      'degraded',
    );
    // Nor does such an answer show that it is fast again.
    expect(
      instanceState(
        afterPoll(afterPolls(healthyWorld(), 3, slowWithConsoleLag(50)), slowWithConsoleLag(900)),
        PLASMAVMC,
      ).verdict,
    ).toBe('degraded');
  });

  test('an instance whose check sets a latency threshold of 1000 ms is ok at 812 ms and degraded at 1001 ms', () => {
    const topology = builtinTopology();
    const topologyWithHigherLimit = {
      ...topology,
      services: topology.services.map((service) =>
        service.name === 'plasmavmc'
          ? { ...service, checks: service.checks.map((check) => ({ ...check, slowMs: 1000 })) }
          : service,
      ),
    };
    const world = afterPolls(worldWithTopology(topologyWithHigherLimit, { nodes: 3 }), 3);
    const slow = (ms: number) => onlyFor(PLASMAVMC, (target, atMs) => passingProbe(target, atMs, {}, ms));
    expect(instanceState(afterPolls(world, 2, slow(812)), PLASMAVMC).verdict).toBe('ok');
    expect(instanceState(afterPolls(world, 2, slow(1001)), PLASMAVMC).verdict).toBe('degraded');
  });
});

describe('the verdict "down"', () => {
  test('an instance is down after two transport errors in a row, of any kind', () => {
    const kinds: readonly (readonly [ProbeFailureKind, string])[] = [
      ['timeout', 'timeout'],
      ['refused', 'refused'],
      ['unreachable', 'no route'],
      ['tls-expired', 'certificate expired'],
      ['tls-untrusted', 'certificate not trusted'],
      ['tls-name', 'certificate has the wrong name'],
      ['protocol', 'protocol'],
      ['no-tls', 'no-tls'],
      ['too-large', 'answer too large'],
    ];
    for (const [kind, reason] of kinds) {
      const world = afterPolls(
        healthyWorld(),
        2,
        onlyFor(PLASMAVMC, (_target, atMs) => failingProbe(atMs, kind)),
      );
      expect(instanceState(world, PLASMAVMC), kind).toMatchObject({
        verdict: 'down',
        reason: reasonWithText(reason),
      });
    }
  });

  test('an instance is down when all its checks are refused', () => {
    const world = afterPolls(healthyWorld(), 2, onlyFor('flashdns@node02', refused));
    expect(instanceState(world, 'flashdns@node02').verdict).toBe('down');
  });

  test('an instance is degraded after a 503 and one refused poll, and down after a second refused poll', () => {
    const world = afterPoll(
      afterPoll(
        healthyWorld(),
        onlyFor(PLASMAVMC, (_target, atMs) => unhealthyResponse(atMs, { status: 'degraded' })),
      ),
      onlyFor(PLASMAVMC, refused),
    );
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('refused, checking again'),
    });
    expect(instanceState(afterPoll(world, onlyFor(PLASMAVMC, refused)), PLASMAVMC).verdict).toBe('down');
  });
});

describe('the verdict "unknown"', () => {
  test('an instance without data is unknown', () => {
    expect(instanceState(worldWithNodes(3), PLASMAVMC)).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('no data yet'),
      label: 'no data',
      stale: false,
    });
  });

  test('an instance that fails its very first poll is unknown', () => {
    expect(instanceState(afterPoll(worldWithNodes(3), onlyFor(PLASMAVMC, refused)), PLASMAVMC)).toMatchObject(
      {
        verdict: 'unknown',
        reason: reasonWithText('refused, checking again'),
      },
    );
  });

  test('a healthy instance becomes unknown when its data is older than three poll intervals', () => {
    expect(instanceState(advanceClock(healthyWorld(), 6000), PLASMAVMC).verdict).toBe('ok');
    expect(instanceState(advanceClock(healthyWorld(), 42_000), PLASMAVMC)).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('no data for 42 s'),
      label: 'stale',
      stale: true,
    });
  });

  test('a failing instance stays down for 45 s without new data, and then becomes unknown', () => {
    const down = afterPolls(healthyWorld(), 2, onlyFor(PLASMAVMC, refused));
    expect(instanceState(advanceClock(down, 45_000), PLASMAVMC).verdict).toBe('down');
    expect(instanceState(advanceClock(down, 45_001), PLASMAVMC)).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('no data for 45 s'),
    });
  });

  test('an unreachable node is down, and its instances are unknown', () => {
    const unreachable = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.node === 'node02'
        ? failingProbe(atMs, target.spec.kind === 'dns' ? 'dns' : 'timeout')
        : undefined,
    );
    expect(instanceState(unreachable, PLASMAVMC)).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('node unreachable'),
    });
    expect(evaluateWorld(unreachable).nodes.get('node02')).toMatchObject({
      verdict: 'down',
      reachable: false,
      reason: reasonWithText('unreachable, 9 instances affected'),
    });
  });

  test('an instance that times out is down, not unknown, if a refused connection to another port proves its node reachable', () => {
    const world = afterPolls(healthyWorld(), 2, (target, atMs) => {
      if (target.node !== 'node02') return undefined;
      return failingProbe(atMs, target.service === 'iam' ? 'refused' : 'timeout');
    });
    expect(evaluateWorld(world).nodes.get('node02')?.reachable).toBe(true);
    expect(instanceState(world, PLASMAVMC).verdict).toBe('down');
  });

  test('a node whose checks all time out counts as reachable if a systemd snapshot arrives after the timeouts', () => {
    const unreachable = afterPolls(healthyWorld(), 2, (target, atMs) =>
      target.node === 'node02' ? failingProbe(atMs, 'timeout') : undefined,
    );
    expect(evaluateWorld(withSnapshot(unreachable, 'node02', [])).nodes.get('node02')?.reachable).toBe(true);
    const before = withSnapshot(healthyWorld(), 'node02', []);
    const gone = afterPolls(before, 2, (target, atMs) =>
      target.node === 'node02' ? failingProbe(atMs, 'timeout') : undefined,
    );
    expect(evaluateWorld(gone).nodes.get('node02')?.reachable).toBe(false);
  });
});

describe('an instance that refuses connections', () => {
  const refusingWorld = (): World => afterPolls(healthyWorld(), 2, onlyFor(PLASMAVMC, refused));
  const stateWithUnit = (facts: Partial<UnitFacts>, monotonicMs = NODE_CLOCK_MS): InstanceState =>
    instanceState(
      withSnapshot(refusingWorld(), 'node02', [makeUnit('plasmavmc', facts)], monotonicMs),
      PLASMAVMC,
    );

  test('an instance that refuses connections is starting, with the elapsed time, while its unit is activating', () => {
    const state = stateWithUnit({ active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 7000 });
    expect(state).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0:07 of about 0:10'),
      label: '0:07',
    });
  });

  test('an instance changes from starting to late after twice its expected start time, even without a new snapshot', () => {
    const world = withSnapshot(refusingWorld(), 'node02', [
      makeUnit('plasmavmc', { active: 'activating', sub: 'start-pre', inactiveExitMs: NODE_CLOCK_MS - 7000 }),
    ]);
    expect(instanceState(advanceClock(world, 13_000), PLASMAVMC)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0:20 (expected 0:10)'),
    });
    expect(instanceState(advanceClock(world, 14_000), PLASMAVMC)).toMatchObject({
      verdict: 'late',
      reason: reasonWithText('0:21 (expected 0:10)'),
    });
  });

  test('a starting instance is late once TimeoutStartSec has passed, even before twice its expected start time', () => {
    const state = stateWithUnit({
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 12_000,
      timeoutStartMs: 11_000,
    });
    expect(state.verdict).toBe('late');
  });

  test('an instance is starting after its first failed poll if a snapshot shows its unit activating', () => {
    const world = withSnapshot(afterPoll(worldWithNodes(3), onlyFor(PLASMAVMC, refused)), 'node02', [
      makeUnit('plasmavmc', { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 1000 }),
    ]);
    expect(instanceState(world, PLASMAVMC).verdict).toBe('starting');
  });

  test('an instance that refuses connections is down, not starting, while its unit waits for the next restart', () => {
    const state = stateWithUnit({
      active: 'activating',
      sub: 'auto-restart',
      result: 'exit-code',
      exitCode: 3,
      restarts: 5,
    });
    expect(state).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('exit 3, 5 restarts'),
      label: 'exit 3',
    });
  });

  test("an instance that awaits an automatic restart shows the time until systemd's next restart attempt", () => {
    const waiting = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 3 };
    const retryReason = (facts: Partial<UnitFacts>) =>
      reasonText(
        stateWithUnit({ ...waiting, restarts: 2, stateChangeMs: NODE_CLOCK_MS - 3000, ...facts }).reason,
      );
    expect(retryReason({})).toBe('exit 3, 2 restarts');
    expect(retryReason({ restartMs: 90_000 })).toBe('exit 3, 2 restarts, next try in 87 s');
    expect(retryReason({ restartMs: 1000, nextRestartMs: 15_000 })).toBe(
      'exit 3, 2 restarts, next try in 12 s',
    );
  });

  test('an instance with an activating unit is starting after one restart, but down after four restarts', () => {
    const trying = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 2000 };
    expect(stateWithUnit({ ...trying, restarts: 1 }).verdict).toBe('starting');
    expect(stateWithUnit({ ...trying, restarts: 4 })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('keeps restarting, 4 restarts, 0:02 of about 0:10'),
    });
  });

  test('the reason of a failed instance describes systemd\'s result in words, such as "killed by SIGKILL"', () => {
    const failureReason = (facts: Partial<UnitFacts>) =>
      reasonText(stateWithUnit({ active: 'failed', sub: 'failed', ...facts }).reason);
    expect(failureReason({ result: 'exit-code', exitCode: 3, restarts: 5 })).toBe(
      'failed, exit 3, 5 restarts',
    );
    expect(failureReason({ result: 'signal', exitCode: 9, execMainCode: 2 })).toBe(
      'failed, killed by SIGKILL',
    );
    expect(failureReason({ result: 'core-dump', exitCode: 11, restarts: 1 })).toBe(
      'failed, crashed, SIGSEGV, 1 restart',
    );
    expect(failureReason({ result: 'timeout' })).toBe('failed, timed out');
    expect(failureReason({ result: 'oom-kill' })).toBe('failed, killed for lack of memory');
    const killedWith = (memory: UnitMemory) => failureReason({ result: 'oom-kill', memory });
    const limit = 64 * 1024 ** 2;
    expect(killedWith({ limit, peak: limit })).toBe('failed, killed at its memory limit of 64 MiB');
    expect(killedWith({ limit })).toMatch(/ for lack of memory, limit 64 MiB$/u);
    expect(killedWith({ peak: 3.5 * 1024 ** 3 })).toMatch(/, it used 3\.5 GiB$/u);
    expect(failureReason({ result: 'start-limit-hit' })).toBe('failed, start limit hit');
    // systemd 262 replaces the result of the last run by this one.
    const refused = { result: 'start-limit-hit', restarts: 5 };
    expect(failureReason({ ...refused, execMainCode: 1, exitCode: 3 })).toBe(
      'failed, exit 3, start limit hit, 5 restarts',
    );
    expect(failureReason({ ...refused, execMainCode: 2, exitCode: 9 })).toMatch(
      /^failed, killed by SIGKILL, start limit hit/u,
    );
    // Restarts by hand count towards the limit, too.
    expect(failureReason({ ...refused, execMainCode: 2, exitCode: 15 })).toBe(
      'failed, start limit hit, 5 restarts',
    );
    expect(failureReason({ result: 'protocol', type: 'notify' })).toBe('failed, never reported ready');
    expect(failureReason({ result: 'protocol', type: 'notify-reload' })).toContain(
      'ignores the reload signal',
    );
    expect(failureReason({ result: 'watchdog' })).toBe('failed, watchdog timed out');
    expect(failureReason({ result: 'something-new' })).toBe('failed, something-new');
  });

  test('an instance that refuses connections is down when its unit is stopped, stopping, missing or masked', () => {
    expect(stateWithUnit({ active: 'inactive', sub: 'dead' })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('not started since boot'),
    });
    expect(
      stateWithUnit({ active: 'inactive', sub: 'dead', inactiveEnterMs: NODE_CLOCK_MS - 10_000 }),
    ).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('stopped'),
    });
    expect(stateWithUnit({ active: 'deactivating', sub: 'stop-sigterm' })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('stopping'),
    });
    expect(stateWithUnit({ active: 'inactive', load: 'not-found' })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('no such unit: deploy it'),
    });
    expect(stateWithUnit({ active: 'inactive', load: 'masked' })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('unit is masked: unmask it'),
    });
  });

  test('an enabled unit that never started in this boot is reported as left out of the boot', () => {
    const never = { active: 'inactive', sub: 'dead', unitFile: 'enabled' };
    expect(stateWithUnit(never)).toMatchObject({
      verdict: 'down',
      label: 'not run',
      reason: reasonWithText('enabled, but left out of this boot'),
    });
    expect(stateWithUnit({ ...never, unitFile: 'static' }).reason).toEqual(
      reasonWithText('not started since boot'),
    );
    expect(stateWithUnit({ ...never, inactiveEnterMs: NODE_CLOCK_MS - 10_000 }).reason).toEqual(
      reasonWithText('stopped'),
    );
  });

  test('an instance with passing checks is degraded when its unit has been stopping for 45 s, but ok at 9 s', () => {
    const stopping = {
      active: 'deactivating',
      sub: 'stop-sigterm',
      inactiveExitMs: 1,
      activeExitMs: NODE_CLOCK_MS - 45_000,
    };
    const world = withSnapshot(healthyWorld(), 'node02', [makeUnit('plasmavmc', stopping)]);
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('stopping 0:45'),
    });
    const short = withSnapshot(healthyWorld(), 'node02', [
      makeUnit('plasmavmc', { ...stopping, activeExitMs: NODE_CLOCK_MS - 9000 }),
    ]);
    expect(instanceState(short, PLASMAVMC).verdict).toBe('ok');
    expect(evaluateWorld(world).headline).toMatchObject({
      sentence: degradedSentence('PlasmaVMC', 'node02', 'stopping'),
      cause: `plasmavmc on node02 · stopping · ${firstSeen('0 s')}`,
    });
  });

  test('a queued instance names the unit that its start job waits for', () => {
    const world = withSnapshot(refusingWorld(), 'node02', [
      makeUnit('chainfire'),
      makeUnit('iam', { active: 'activating', sub: 'start' }),
      makeUnit('plasmavmc', { active: 'inactive', sub: 'dead', job: 71 }),
    ]);
    expect(instanceState(world, PLASMAVMC)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('waits for iam'),
      label: 'waiting',
    });
  });

  test('an instance that refuses connections is down even when its unit is active', () => {
    expect(stateWithUnit({ activeEnterMs: 500_000 })).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('refused'),
    });
  });

  test('an instance that refuses connections is starting when its unit came up after the last failed check', () => {
    const world = advanceClock(refusingWorld(), 5000);
    const up = withSnapshot(world, 'node02', [
      makeUnit('plasmavmc', { activeEnterMs: NODE_CLOCK_MS - 1000 }),
    ]);
    expect(instanceState(up, PLASMAVMC)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('just came up'),
    });
  });

  test.each(['simple', 'exec', 'idle'] as const)(
    'an instance that refuses connections counts as starting for twice its expected start time, although its Type=%s unit is already active',
    (type) => {
      const builtin = builtinTopology();
      const services = builtin.services.map((one) => (one.name === 'iam' ? { ...one, type } : one));
      const world = afterPolls(worldWithTopology({ ...builtin, services }, { nodes: 3 }), 3);
      const iam = afterPolls(world, 2, onlyFor('iam@node02', refused));
      const up = (activeEnterMs: number) =>
        instanceState(withSnapshot(iam, 'node02', [makeUnit('iam', { activeEnterMs })]), 'iam@node02');
      expect(up(NODE_CLOCK_MS - 2000)).toMatchObject({
        verdict: 'starting',
        reason: reasonWithText('0:02 of about 0:05'),
        label: '0:02',
      });
      expect(up(NODE_CLOCK_MS - 10_000)).toMatchObject({
        verdict: 'starting',
        reason: reasonWithText('0:10 (expected 0:05)'),
      });
      expect(up(NODE_CLOCK_MS - 11_000)).toMatchObject({
        verdict: 'down',
        reason: reasonWithText('refused'),
      });
    },
  );

  test('the reason of a down instance changes from "failed" to "refused" once the systemd snapshot is outdated', () => {
    const world = withSnapshot(refusingWorld(), 'node02', [
      makeUnit('plasmavmc', { active: 'failed', sub: 'failed' }),
    ]);
    const afterSnapshotExpired = afterPolls(advanceClock(world, 40_000), 4, onlyFor(PLASMAVMC, refused));
    expect(instanceState(afterSnapshotExpired, PLASMAVMC)).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('refused'),
    });
    expect(instanceState(afterSnapshotExpired, PLASMAVMC).unit).toBeUndefined();
  });
});

test.each([
  ['cannot be read', { load: 'unreadable' }],
  ['is in an unfamiliar state', { active: 'hibernating' }],
])('an instance without checks is unknown if its unit %s', (_, facts) => {
  const topology = topologyFromYaml('{ name: x, services: [{ name: web, unit: web.service }] }');
  const world = withSnapshot(worldWithTopology(topology, { nodes: 1 }), 'node01', [makeUnit('web', facts)]);
  expect(instanceState(world, 'web@node01').verdict).toBe('unknown');
});
