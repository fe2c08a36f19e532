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
import { saying } from '../../../helpers/saying.ts';
import { degradedSentence, firstSeen } from '../../../helpers/screen-text.ts';
import { problemsOf } from '../problems.ts';
import {
  fail,
  judged,
  later,
  looked,
  pass,
  round,
  rounds,
  sick,
  unit,
  type World,
  worldOf,
} from '../world.ts';

type Say = (target: CheckTarget, atMs: number) => ProbeResult;

/** Applies `say` to this instance only, or to one of its checks. */
const only = (id: string, say: Say, check?: string) => (target: CheckTarget, atMs: number) =>
  target.instance === id && (check === undefined || target.spec.id === check) ? say(target, atMs) : undefined;

const instance = (world: World, id: string): InstanceState => {
  const found = judged(world).instances.get(id as InstanceState['id']);
  if (found === undefined) throw new Error(`no ${id}`);
  return found;
};

const VMC = 'plasmavmc@node02';
const refused: Say = (_target, atMs) => fail(atMs, 'refused');
const healthy = (): World => rounds(worldOf(3), 3);

describe('a healthy instance', () => {
  test('shows its latency and no reason', () => {
    const state = instance(healthy(), VMC);
    expect(state).toMatchObject({
      verdict: 'ok',
      label: '4 ms',
      reason: saying(''),
      stale: false,
      latencyMs: 4,
    });
  });

  test('stays ok after one failed poll, and is down after two', () => {
    const world = round(healthy(), only(VMC, refused));
    expect(instance(world, VMC).verdict).toBe('ok');
    expect(instance(round(world, only(VMC, refused)), VMC).verdict).toBe('down');
  });

  test('stays ok without a status field, and its reason says so', () => {
    const world = round(
      healthy(),
      only(VMC, (target, atMs) => pass(target, atMs, { status: undefined })),
    );
    expect(instance(world, VMC)).toMatchObject({ verdict: 'ok', reason: saying('no status field') });
  });

  test('stays ok without a link field', () => {
    const world = round(
      healthy(),
      only('iam@node02', (target, atMs) => pass(target, atMs, { database: undefined })),
    );
    expect(instance(world, 'iam@node02')).toMatchObject({ verdict: 'ok', reason: saying('') });
  });

  test('mentions a certificate that expires soon', () => {
    const certificate = (atMs: number, days: number) => ({
      subject: 'node02',
      issuer: 'ca',
      names: ['node02'],
      notBeforeMs: 0,
      notAfterMs: atMs + days * 24 * 3600 * 1000,
    });
    const withDays = (days: number) =>
      round(
        healthy(),
        only(VMC, (target, atMs) => ({ ...pass(target, atMs), certificate: certificate(atMs, days) })),
      );
    expect(reasonText(instance(withDays(90), VMC).reason)).toBe('');
    expect(instance(withDays(5), VMC)).toMatchObject({
      verdict: 'ok',
      reason: saying('certificate expires in 5 d'),
    });
    expect(judged(withDays(5)).headline).toMatchObject({
      verdict: 'ok',
      cause: 'plasmavmc on node02 · certificate expires in 5 d',
    });
  });

  test('stays ok when systemd calls its unit failed, and its reason says so', () => {
    const world = looked(healthy(), 'node02', [unit('plasmavmc', { active: 'failed', sub: 'failed' })]);
    expect(instance(world, VMC)).toMatchObject({
      verdict: 'ok',
      reason: saying('answers, but systemd says failed'),
    });
  });
});

describe('a service without checks', () => {
  const topology = builtinTopology();
  const services = topology.services.map((one) => (one.name === 'plasmavmc' ? { ...one, checks: [] } : one));
  const stateOf = (active: string) =>
    instance(
      looked(rounds(worldOf(3, undefined, { ...topology, services }), 3), 'node02', [
        unit('plasmavmc', { active }),
      ]),
      VMC,
    );

  test.each(['active', 'reloading', 'refreshing'])('is ok while systemd calls its unit %s', (active) => {
    expect(stateOf(active)).toMatchObject({ verdict: 'ok', reason: saying('') });
  });

  test('is down while its unit stops', () => {
    expect(stateOf('deactivating')).toMatchObject({ verdict: 'down', reason: saying('stopping') });
  });
});

describe('a degraded instance', () => {
  const say = (answer: Say) => instance(rounds(healthy(), 2, only(VMC, answer)), VMC);

  test('reports a status that is not healthy', () => {
    const state = say((target, atMs) => pass(target, atMs, { status: 'unhealthy' }));
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: saying('status unhealthy'),
      label: 'unhealthy',
    });
  });

  test('answers 503 with a reason in the body', () => {
    expect(say((_target, atMs) => sick(atMs, { status: 'degraded' }))).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 status degraded'),
      label: '503',
    });
  });

  test('has a broken link that no other fault explains', () => {
    const state = instance(
      rounds(
        healthy(),
        2,
        only('iam@node02', (target, atMs) => pass(target, atMs, { database: 'disconnected' })),
      ),
      'iam@node02',
    );
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: saying('database disconnected'),
      label: 'database',
    });
  });

  test('is a Raft member without a leader', () => {
    const state = instance(
      rounds(
        healthy(),
        2,
        only('chainfire@node03', (_target, atMs) =>
          sick(atMs, { status: 'degraded', raft: 'candidate', term: 5, cluster_size: 1 }),
        ),
      ),
      'chainfire@node03',
    );
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: saying('503 no leader, term 5'),
      label: 'no leader',
      raft: 'candidate',
    });
  });

  test('answers with an unexpected body', () => {
    expect(say((_target, atMs) => fail(atMs, 'body', 'not JSON'))).toMatchObject({
      verdict: 'degraded',
      reason: saying('not JSON'),
    });
  });

  test('has given two wrong answers in a row; a single one only changes the reason', () => {
    const odd: readonly (readonly [Say, string])[] = [
      [(_target, atMs) => sick(atMs, { status: 'degraded' }), '503 status degraded, checking again'],
      [(target, atMs) => pass(target, atMs, { status: 'unhealthy' }), 'status unhealthy, checking again'],
      [(_target, atMs) => fail(atMs, 'body', 'not JSON'), 'not JSON, checking again'],
    ];
    for (const [answer, reason] of odd) {
      const once = round(healthy(), only(VMC, answer));
      expect(instance(once, VMC)).toMatchObject({ verdict: 'ok' });
      expect(reasonText(instance(once, VMC).reason)).toBe(reason);
      expect(problemsOf(judged(once))).toEqual([]);
      // The next good answer clears it, and a second wrong answer counts.
      expect(instance(round(once), VMC).reason).toBeUndefined();
      expect(instance(round(once, only(VMC, answer)), VMC).verdict).toBe('degraded');
    }
  });

  test('keeps its vote when a single poll finds it in an election', () => {
    const electing = only('chainfire@node03', (_target, atMs) => sick(atMs, { raft: 'candidate', term: 5 }));
    const once = round(healthy(), electing);
    expect(judged(once).services.get('chainfire')?.quorum).toMatchObject({ status: 'held', votes: 3 });
    expect(instance(once, 'chainfire@node03').raft).toBe('follower');
    expect(instance(round(once, electing), 'chainfire@node03').raft).toBe('candidate');
  });

  test('is known after one wrong answer when it was silent before', () => {
    const down = rounds(healthy(), 2, only(VMC, refused));
    const back = round(
      down,
      only(VMC, (_target, atMs) => sick(atMs, { status: 'degraded' })),
    );
    expect(instance(back, VMC).verdict).toBe('degraded');
  });

  test('has one check that fails and one that passes', () => {
    const world = rounds(
      healthy(),
      2,
      only('flashdns@node02', (_target, atMs) => fail(atMs, 'timeout'), 'dns'),
    );
    expect(instance(world, 'flashdns@node02')).toMatchObject({
      verdict: 'degraded',
      label: 'dns',
      reason: saying('dns check: timeout'),
    });
    expect(judged(world).services.get('flashdns')).toMatchObject({
      verdict: 'degraded',
      reason: saying('1 check fails'),
    });
  });

  test('is slow in two polls in a row', () => {
    const slow = only(VMC, (target, atMs) => pass(target, atMs, {}, 812));
    expect(instance(round(healthy(), slow), VMC)).toMatchObject({ verdict: 'ok', label: '812 ms' });
    const world = rounds(healthy(), 2, slow);
    expect(instance(world, VMC)).toMatchObject({
      verdict: 'degraded',
      reason: saying('slow 812 ms'),
      label: '812 ms',
    });
    expect(instance(round(world), VMC).verdict).toBe('ok');
  });

  test('is not one whose latency is mostly a delay of this process', () => {
    const read = (lateMs: number) =>
      only(VMC, (target, atMs) => {
        const result = pass(target, atMs, {}, 812);
        return { ...result, phases: { ...result.phases, lateMs } };
      });
    expect(instance(rounds(healthy(), 3, read(900)), VMC).verdict).toBe('ok');
    expect(instance(rounds(healthy(), 3, read(50)), VMC).verdict).toBe('degraded');
    // Nor does such an answer show that it is fast again.
    expect(instance(round(rounds(healthy(), 3, read(50)), read(900)), VMC).verdict).toBe('degraded');
  });

  test('is slow by the limit of its own check', () => {
    const topology = builtinTopology();
    const patient = {
      ...topology,
      services: topology.services.map((service) =>
        service.name === 'plasmavmc'
          ? { ...service, checks: service.checks.map((check) => ({ ...check, slowMs: 1000 })) }
          : service,
      ),
    };
    const world = rounds(worldOf(3, undefined, patient), 3);
    const slow = (ms: number) => only(VMC, (target, atMs) => pass(target, atMs, {}, ms));
    expect(instance(rounds(world, 2, slow(812)), VMC).verdict).toBe('ok');
    expect(instance(rounds(world, 2, slow(1001)), VMC).verdict).toBe('degraded');
  });
});

describe('an instance that is down', () => {
  test('has failed twice in a row, with any transport error', () => {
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
      const world = rounds(
        healthy(),
        2,
        only(VMC, (_target, atMs) => fail(atMs, kind)),
      );
      expect(instance(world, VMC), kind).toMatchObject({ verdict: 'down', reason: saying(reason) });
    }
  });

  test('answers none of its checks', () => {
    const world = rounds(healthy(), 2, only('flashdns@node02', refused));
    expect(instance(world, 'flashdns@node02').verdict).toBe('down');
  });

  test('has been silent twice; a wrong answer before does not count', () => {
    const world = round(
      round(
        healthy(),
        only(VMC, (_target, atMs) => sick(atMs, { status: 'degraded' })),
      ),
      only(VMC, refused),
    );
    expect(instance(world, VMC)).toMatchObject({
      verdict: 'degraded',
      reason: saying('refused, checking again'),
    });
    expect(instance(round(world, only(VMC, refused)), VMC).verdict).toBe('down');
  });
});

describe('an unknown instance', () => {
  test('has no data yet', () => {
    expect(instance(worldOf(3), VMC)).toMatchObject({
      verdict: 'unknown',
      reason: saying('no data yet'),
      label: 'no data',
      stale: false,
    });
  });

  test('has failed in its very first poll', () => {
    expect(instance(round(worldOf(3), only(VMC, refused)), VMC)).toMatchObject({
      verdict: 'unknown',
      reason: saying('refused, checking again'),
    });
  });

  test('has data that is older than three intervals', () => {
    expect(instance(later(healthy(), 6000), VMC).verdict).toBe('ok');
    expect(instance(later(healthy(), 42_000), VMC)).toMatchObject({
      verdict: 'unknown',
      reason: saying('no data for 42 s'),
      label: 'stale',
      stale: true,
    });
  });

  test('has a failing check without a poll for over 45 s, as failing checks are polled less often', () => {
    const down = rounds(healthy(), 2, only(VMC, refused));
    expect(instance(later(down, 45_000), VMC).verdict).toBe('down');
    expect(instance(later(down, 45_001), VMC)).toMatchObject({
      verdict: 'unknown',
      reason: saying('no data for 45 s'),
    });
  });

  test('is on an unreachable node, which is reported once', () => {
    const unreachable = rounds(healthy(), 2, (target, atMs) =>
      target.node === 'node02' ? fail(atMs, target.spec.kind === 'dns' ? 'dns' : 'timeout') : undefined,
    );
    expect(instance(unreachable, VMC)).toMatchObject({
      verdict: 'unknown',
      reason: saying('node unreachable'),
    });
    expect(judged(unreachable).nodes.get('node02')).toMatchObject({
      verdict: 'down',
      reachable: false,
      reason: saying('unreachable, 9 instances affected'),
    });
  });

  test('a node that refuses a connection is reachable, so its silent instances are down', () => {
    const world = rounds(healthy(), 2, (target, atMs) => {
      if (target.node !== 'node02') return undefined;
      return fail(atMs, target.service === 'iam' ? 'refused' : 'timeout');
    });
    expect(judged(world).nodes.get('node02')?.reachable).toBe(true);
    expect(instance(world, VMC).verdict).toBe('down');
  });

  test('a node whose systemd answers over ssh is reachable', () => {
    const unreachable = rounds(healthy(), 2, (target, atMs) =>
      target.node === 'node02' ? fail(atMs, 'timeout') : undefined,
    );
    expect(judged(looked(unreachable, 'node02', [])).nodes.get('node02')?.reachable).toBe(true);
    const before = looked(healthy(), 'node02', []);
    const gone = rounds(before, 2, (target, atMs) =>
      target.node === 'node02' ? fail(atMs, 'timeout') : undefined,
    );
    expect(judged(gone).nodes.get('node02')?.reachable).toBe(false);
  });
});

describe('a silent instance', () => {
  const silent = (): World => rounds(healthy(), 2, only(VMC, refused));
  const withUnit = (facts: Partial<UnitFacts>, monotonicMs = 1_000_000): InstanceState =>
    instance(looked(silent(), 'node02', [unit('plasmavmc', facts)], monotonicMs), VMC);

  test('is starting, with the elapsed time, while its unit is activating', () => {
    const state = withUnit({ active: 'activating', sub: 'start', inactiveExitMs: 993_000 });
    expect(state).toMatchObject({ verdict: 'starting', reason: saying('0:07 of about 0:10'), label: '0:07' });
  });

  test('counts on between snapshots, and is late after twice the documented time', () => {
    const world = looked(silent(), 'node02', [
      unit('plasmavmc', { active: 'activating', sub: 'start-pre', inactiveExitMs: 993_000 }),
    ]);
    expect(instance(later(world, 13_000), VMC)).toMatchObject({
      verdict: 'starting',
      reason: saying('0:20 (expected 0:10)'),
    });
    expect(instance(later(world, 14_000), VMC)).toMatchObject({
      verdict: 'late',
      reason: saying('0:21 (expected 0:10)'),
    });
  });

  test('is late after TimeoutStartSec, even before twice the documented time', () => {
    const state = withUnit({
      active: 'activating',
      sub: 'start',
      inactiveExitMs: 988_000,
      timeoutStartMs: 11_000,
    });
    expect(state.verdict).toBe('late');
  });

  test('is starting after its first failed poll if a snapshot shows its unit activating', () => {
    const world = looked(round(worldOf(3), only(VMC, refused)), 'node02', [
      unit('plasmavmc', { active: 'activating', sub: 'start', inactiveExitMs: 999_000 }),
    ]);
    expect(instance(world, VMC).verdict).toBe('starting');
  });

  test('is down, not starting, while its unit waits for the next restart', () => {
    const state = withUnit({
      active: 'activating',
      sub: 'auto-restart',
      result: 'exit-code',
      exitCode: 3,
      restarts: 5,
    });
    expect(state).toMatchObject({ verdict: 'down', reason: saying('exit 3, 5 restarts'), label: 'exit 3' });
  });

  test('announces the next restart as the node plans it, whatever the topology says', () => {
    const waiting = { active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 3 };
    const next = (facts: Partial<UnitFacts>) =>
      reasonText(withUnit({ ...waiting, restarts: 2, stateChangeMs: 997_000, ...facts }).reason);
    expect(next({})).toBe('exit 3, 2 restarts');
    expect(next({ restartMs: 90_000 })).toBe('exit 3, 2 restarts, next try in 87 s');
    expect(next({ restartMs: 1000, nextRestartMs: 15_000 })).toBe('exit 3, 2 restarts, next try in 12 s');
  });

  test('is down, not starting, after several restarts', () => {
    const trying = { active: 'activating', sub: 'start', inactiveExitMs: 998_000 };
    expect(withUnit({ ...trying, restarts: 1 }).verdict).toBe('starting');
    expect(withUnit({ ...trying, restarts: 4 })).toMatchObject({
      verdict: 'down',
      reason: saying('keeps restarting, 4 restarts, 0:02 of about 0:10'),
    });
  });

  test('explains the result of a failed unit in words', () => {
    const words = (facts: Partial<UnitFacts>) =>
      reasonText(withUnit({ active: 'failed', sub: 'failed', ...facts }).reason);
    expect(words({ result: 'exit-code', exitCode: 3, restarts: 5 })).toBe('failed, exit 3, 5 restarts');
    expect(words({ result: 'signal', exitCode: 9, exitHow: 2 })).toBe('failed, killed by SIGKILL');
    expect(words({ result: 'core-dump', exitCode: 11, restarts: 1 })).toBe(
      'failed, crashed, SIGSEGV, 1 restart',
    );
    expect(words({ result: 'timeout' })).toBe('failed, timed out');
    expect(words({ result: 'oom-kill' })).toBe('failed, killed for lack of memory');
    const killedWith = (memory: UnitMemory) => words({ result: 'oom-kill', memory });
    const limit = 64 * 1024 ** 2;
    expect(killedWith({ limit, peak: limit })).toBe('failed, killed at its memory limit of 64 MiB');
    expect(killedWith({ limit })).toMatch(/ for lack of memory, limit 64 MiB$/u);
    expect(killedWith({ peak: 3.5 * 1024 ** 3 })).toMatch(/, it used 3\.5 GiB$/u);
    expect(words({ result: 'start-limit-hit' })).toBe('failed, start limit hit');
    // systemd 262 replaces the result of the last run by this one.
    const refused = { result: 'start-limit-hit', restarts: 5 };
    expect(words({ ...refused, exitHow: 1, exitCode: 3 })).toBe(
      'failed, exit 3, start limit hit, 5 restarts',
    );
    expect(words({ ...refused, exitHow: 2, exitCode: 9 })).toMatch(
      /^failed, killed by SIGKILL, start limit hit/u,
    );
    // Restarts by hand count towards the limit, too.
    expect(words({ ...refused, exitHow: 2, exitCode: 15 })).toBe('failed, start limit hit, 5 restarts');
    expect(words({ result: 'protocol', type: 'notify' })).toBe('failed, never reported ready');
    expect(words({ result: 'protocol', type: 'notify-reload' })).toContain('ignores the reload signal');
    expect(words({ result: 'watchdog' })).toBe('failed, watchdog timed out');
    expect(words({ result: 'something-new' })).toBe('failed, something-new');
  });

  test('is down when its unit is stopped, stopping, missing or masked', () => {
    expect(withUnit({ active: 'inactive', sub: 'dead' })).toMatchObject({
      verdict: 'down',
      reason: saying('not started since boot'),
    });
    expect(withUnit({ active: 'inactive', sub: 'dead', inactiveEnterMs: 990_000 })).toMatchObject({
      verdict: 'down',
      reason: saying('stopped'),
    });
    expect(withUnit({ active: 'deactivating', sub: 'stop-sigterm' })).toMatchObject({
      verdict: 'down',
      reason: saying('stopping'),
    });
    expect(withUnit({ active: 'inactive', load: 'not-found' })).toMatchObject({
      verdict: 'down',
      reason: saying('no such unit: deploy it'),
    });
    expect(withUnit({ active: 'inactive', load: 'masked' })).toMatchObject({
      verdict: 'down',
      reason: saying('unit is masked: unmask it'),
    });
  });

  test('was perhaps dropped by systemd when it is enabled and was never started', () => {
    const never = { active: 'inactive', sub: 'dead', unitFile: 'enabled' };
    expect(withUnit(never)).toMatchObject({
      verdict: 'down',
      label: 'not run',
      reason: saying('never started in this boot: dropped by systemd?'),
    });
    expect(withUnit({ ...never, unitFile: 'static' }).reason).toEqual(saying('not started since boot'));
    expect(withUnit({ ...never, inactiveEnterMs: 990_000 }).reason).toEqual(saying('stopped'));
  });

  test('is degraded while its stop takes long and it still answers', () => {
    const stopping = {
      active: 'deactivating',
      sub: 'stop-sigterm',
      inactiveExitMs: 1,
      activeExitMs: 955_000,
    };
    const world = looked(healthy(), 'node02', [unit('plasmavmc', stopping)]);
    expect(instance(world, VMC)).toMatchObject({ verdict: 'degraded', reason: saying('stopping 0:45') });
    const short = looked(healthy(), 'node02', [unit('plasmavmc', { ...stopping, activeExitMs: 991_000 })]);
    expect(instance(short, VMC).verdict).toBe('ok');
    expect(judged(world).headline).toMatchObject({
      sentence: degradedSentence('PlasmaVMC', 'node02', 'stopping'),
      cause: `plasmavmc on node02 · stopping · ${firstSeen('0 s')}`,
    });
  });

  test('names the unit that its start job waits for', () => {
    const world = looked(silent(), 'node02', [
      unit('chainfire'),
      unit('iam', { active: 'activating', sub: 'start' }),
      unit('plasmavmc', { active: 'inactive', sub: 'dead', job: 71 }),
    ]);
    expect(instance(world, VMC)).toMatchObject({
      verdict: 'starting',
      reason: saying('waits for iam'),
      label: 'waiting',
    });
  });

  test('is down even when its unit is active', () => {
    expect(withUnit({ activeEnterMs: 500_000 })).toMatchObject({
      verdict: 'down',
      reason: saying('refused'),
    });
  });

  test('is starting when its unit came up after the last failed check', () => {
    const world = later(silent(), 5000);
    const up = looked(world, 'node02', [unit('plasmavmc', { activeEnterMs: 999_000 })]);
    expect(instance(up, VMC)).toMatchObject({ verdict: 'starting', reason: saying('just came up') });
  });

  test.each(['simple', 'exec', 'idle'] as const)(
    'is starting while its port may still open, though a Type=%s unit is active at once',
    (type) => {
      const known = builtinTopology();
      const services = known.services.map((one) => (one.name === 'iam' ? { ...one, type } : one));
      const world = rounds(worldOf(3, undefined, { ...known, services }), 3);
      const iam = rounds(world, 2, only('iam@node02', refused));
      const up = (activeEnterMs: number) =>
        instance(looked(iam, 'node02', [unit('iam', { activeEnterMs })]), 'iam@node02');
      expect(up(998_000)).toMatchObject({
        verdict: 'starting',
        reason: saying('0:02 of about 0:05'),
        label: '0:02',
      });
      expect(up(990_000)).toMatchObject({ verdict: 'starting', reason: saying('0:10 (expected 0:05)') });
      expect(up(989_000)).toMatchObject({ verdict: 'down', reason: saying('refused') });
    },
  );

  test('is not judged by an outdated snapshot', () => {
    const world = looked(silent(), 'node02', [unit('plasmavmc', { active: 'failed', sub: 'failed' })]);
    const much = rounds(later(world, 40_000), 4, only(VMC, refused));
    expect(instance(much, VMC)).toMatchObject({ verdict: 'down', reason: saying('refused') });
    expect(instance(much, VMC).unit).toBeUndefined();
  });
});
