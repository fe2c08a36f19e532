/**
 * Tests the safety assessment of each change in a plan. A change is either safe for a stated reason, or unproved, in
 * which case the operator must type a name to confirm. Plans target app on node01 by default.
 */

import { describe, expect, it } from 'vitest';
import { evidenceTexts, unprovedTexts } from '../../../../src/act/plan/change-text.ts';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { handoverObjection } from '../../../../src/act/rollout/health-gate.ts';
import { planRollout } from '../../../../src/act/rollout/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitSettings } from '../../../../src/model/observation.ts';
import { passingProbe, refuseConnections } from '../../diagnose/world.ts';
import type { GroupKind } from '../exhaustive/model.ts';
import { clusterWithMembers, maintenanceOf, reportingRoles, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const safetyLabels = ({ changes }: Plan): readonly string[] =>
  changes.map(({ isSafe, reason }) => `${isSafe ? 'safe' : 'unproved'}: ${reason}`);

describe('an action on the first member of a group', () => {
  // biome-ignore format: one case in a line
  it.each<[verb: Verb, kind: GroupKind, state: string, expected: string]>([
    ['restart', 'stateless', 'healthy, failing, healthy', 'safe: a healthy instance remains on node03'],
    ['restart', 'stateless', 'healthy, failing, unreachable', 'unproved: no other instance is known'],
    ['restart', 'stateless', 'failing, failing, stopped', 'unproved: no other instance is known'],
    ['restart', 'single', 'failed', 'safe: it belongs on this node'],
    ['restart', 'single', 'stopped', 'safe: it belongs on this node'],
    ['kill', 'single', 'frozen', 'safe: it serves no requests now'],
    ['restart', 'quorum', 'healthy, healthy, healthy', 'safe: the quorum holds without it'],
    ['restart', 'quorum', 'healthy, healthy, stopped', 'unproved: the quorum does not hold'],
    ['restart', 'quorum', 'healthy, healthy, isolated', 'unproved: node03 may not vote'],
    ['restart', 'quorum', 'healthy, stopped, stopped', 'safe: '],
    ['restart', 'failover', 'healthy primary, failing replica, healthy replica', 'safe: an up-to-date replica on node03'],
    ['restart', 'failover', 'healthy primary, failing replica, stopped replica', 'unproved: it is the primary'],
    ['restart', 'failover', 'stale replica, healthy replica, healthy primary', 'safe: it is a replica, and the primary on node03'],
    ['restart', 'replicas', 'healthy primary, healthy replica, healthy replica', 'unproved: it is a primary'],
    ['stop', 'replicas', 'healthy replica, healthy replica, healthy primary', 'safe: it is a replica, and the primary on node03'],
    ['stop', 'replicas', 'healthy replica, healthy replica, stopped primary', 'unproved: it is a replica, and no primary'],
    ['start', 'replicas', 'stopped replica, healthy primary, healthy replica', 'safe: it follows the primary on node02'],
    ['restart', 'replicas', 'stopped former primary, healthy primary, healthy replica', 'unproved: app on node01 was a primary'],
    ['reload', 'single', 'healthy', 'unproved: its new configuration may not work, and no other'],
    ['reload', 'quorum', 'healthy, healthy, healthy', 'safe: the quorum holds'],
    ['reload', 'quorum', 'healthy, healthy, stopped', 'unproved: its new configuration may not work, and the quorum'],
    ['daemon-reload', 'single', 'healthy', 'safe: no process starts or stops'],
    ['reset-failed', 'single', 'failed', 'safe: no process starts or stops'],
  ])('the states of all members decide whether an action on one member is proved safe (%s in a %s group of [%s]: "%s")', (verb, kind, state, expected) => {
    const plan = planOn(clusterWithMembers(kind, state), verb);
    expect(safetyLabels(plan)[0]).toContain(expected);
    if (expected.startsWith('unproved')) expect(plan.confirmationText).toBe('app');
  });

  it('thawing a former primary has the hazard of a second primary, but thawing a replica does not', () => {
    const thawHazards = (state: string) =>
      planOn(clusterWithMembers('failover', `${state}, healthy primary, healthy replica`), 'thaw').hazards;
    expect(thawHazards('frozen former primary')).toContainEqual(
      expect.stringContaining('second primary beside node02'),
    );
    expect(thawHazards('frozen replica')).toBeUndefined();
  });
});

describe('a unit that is not watched', () => {
  const INACTIVE = { isActive: false };
  /** Plans the verb for app, whose systemd `setting` points to the unwatched unit `other`. */
  const planWithRelatedUnit = (verb: Verb, setting: string, other: UnitSettings): Plan =>
    planOn(smallCluster({ settings: [settingsOf('app.service', { [setting]: [other.unit] }), other] }), verb);

  it.each<[verb: Verb, setting: string, other: UnitSettings, isSafe: boolean]>([
    ['restart', 'ConsistsOf', settingsOf('a.service'), false],
    ['restart', 'ConsistsOf', settingsOf('a.service', { Type: ['oneshot'] }), false],
    ['restart', 'ConsistsOf', settingsOf('a.socket'), true],
    ['restart', 'Wants', settingsOf('a.service', {}, INACTIVE), false],
    [
      'restart',
      'Wants',
      settingsOf('a.service', { Type: ['oneshot'], RemainAfterExit: ['yes'] }, INACTIVE),
      false,
    ],
    ['restart', 'Wants', settingsOf('a.mount', {}, INACTIVE), false],
    ['restart', 'Wants', settingsOf('a.service', { Type: ['oneshot'] }, INACTIVE), false],
    ['restart', 'Wants', settingsOf('a.service', {}, { ...INACTIVE, wasSkipped: true }), true],
    ['restart', 'Wants', settingsOf('a.target', {}, INACTIVE), true],
    ['reload', 'PropagatesReloadTo', settingsOf('a.service'), false],
  ])(
    'a %s that reaches an unwatched unit through %s is not proved safe, except for harmless units such as sockets and targets (case %#)',
    (verb, setting, other, isSafe) => {
      const plan = planWithRelatedUnit(verb, setting, other);
      expect(plan.changes.map((change) => change.isSafe)).toEqual([true, isSafe]);
      expect(plan.risk).toEqual(
        isSafe ? undefined : { kind: other.values.has('Type') ? 'hazard' : 'unproved' },
      );
    },
  );

  it('a fix leaves out a step that would start an unwatched unit, and keeps its other steps', () => {
    const cluster = smallCluster({
      services: { app: {}, web: {} },
      units: { 'app@node01': FAILED, 'web@node01': FAILED },
      settings: [settingsOf('app.service', { Wants: ['a.service'] }), settingsOf('a.service', {}, INACTIVE)],
    });
    const { confirmationText, targets, leftOut } = planRequest({ verb: 'fix', cluster, sudo: false });
    expect({ confirmationText, targets, leftOut }).toMatchObject({
      confirmationText: undefined,
      targets: [{ service: 'web' }],
      leftOut: [{ why: expect.stringContaining('start of a on node01') }],
    });
  });

  it('a bring-up leaves alone an unwatched unit that multi-user.target wants, and requires no typed name', () => {
    const settings = [
      settingsOf('multi-user.target', { Wants: ['a.service'] }),
      settingsOf('a.service', {}, INACTIVE),
    ];
    const plan = planOn(smallCluster({ settings, units: { 'app@node01': STOPPED } }), 'bring-up', 'node01');
    expect(plan.commands.at(-1)).toEqual(['systemctl', 'start', '--no-block', '--', 'app.service']);
    expect(plan.confirmationText).toBeUndefined();
  });

  it('a restart that would start an unwatched unit names that unit, and invalidates a confirmation that did not list the unit', () => {
    const plan = planWithRelatedUnit('restart', 'Wants', settingsOf('a.service', {}, INACTIVE));
    const text = 'start of a on node01: it is not watched, so its purpose is not known';
    expect(unprovedTexts([plan])).toEqual([text]);
    expect(evidenceTexts([plan])).toEqual([
      'The restart of app on node01 needs no typed name, because a healthy instance remains on node02, and it listens on no port.',
    ]);
    expect(objectionsSinceConfirmation(planOn(smallCluster(), 'restart'), plan, 0)).toEqual([
      `${text}: check the plan again`,
    ]);
  });
});

describe('the restart of a watched service', () => {
  it('a confirmed restart is refused if the sole peer of the instance then enters maintenance, even if another hazard was accepted', () => {
    const settings = [settingsOf('app.service', { FailureAction: ['reboot'] })];
    const confirmed = planOn(smallCluster({ settings }), 'restart');
    const current = planOn(smallCluster({ settings, observations: [maintenanceOf('node02')] }), 'restart');
    expect(objectionsSinceConfirmation(confirmed, current, 0)).toEqual([
      expect.stringContaining('no other instance'),
    ]);
    expect(objectionsSinceConfirmation(current, current, 0)).toEqual([]);
  });

  it('restarting a primary that rejects writes because its disk is full is not proved safe', () => {
    const fields = [
      { name: 'role', role: 'member-role' },
      { name: 'disk', role: 'fault', equals: 'full', message: 'cannot save', rejectsClients: true },
    ];
    const cluster = smallCluster({
      nodes: 1,
      services: { app: { checks: [{ id: 'state', kind: 'http', port: 80, fields }] } },
      responses: (target, atMs) => passingProbe(target, atMs, { role: 'leader', disk: 'full' }),
    });
    expect(cluster.instances.get('app@node01')?.verdict).toBe('degraded');
    expect(safetyLabels(planOn(cluster, 'restart'))).toEqual([
      expect.stringContaining('unproved: it is a primary'),
    ]);
  });

  const withPortCheck = { checks: [{ id: 'port', kind: 'tcp', port: 80 }] };
  const runningOneShot = { active: 'activating', sub: 'start', type: 'oneshot' };
  const unmet = new Map([['app.service', 'ConditionPathExists=/a']]);

  it.each<[label: string, setup: Setup, expected: string]>([
    [
      'its only peer is in maintenance',
      { observations: [maintenanceOf('node02')] },
      'unproved: no other instance',
    ],
    [
      'both are in maintenance',
      { observations: ['node01', 'node02'].map(maintenanceOf) },
      'safe: a healthy instance',
    ],
    [
      'it hangs',
      {
        services: { app: withPortCheck },
        units: { 'app@node02': FAILED },
        responses: refuseConnections('app@node01'),
      },
      'safe: it serves no',
    ],
    [
      'it is a database without roles',
      { services: { app: { replication: 'async' } } },
      'unproved: it may be a primary',
    ],
    [
      'its peers are not watched',
      { services: { app: { quorum: {} } }, nodes: 1 },
      'unproved: the other members',
    ],
    ['it is a timer', { services: { app: { unit: 'app.timer' } }, nodes: 1 }, 'safe: it runs no process'],
    [
      'it is the only socket',
      { services: { app: { unit: 'app.socket' } }, nodes: 1 },
      'unproved: no other instance',
    ],
    [
      'it is the running job of a timer',
      {
        services: { app: { safeToRepeat: true } },
        units: { 'app@node01': { ...runningOneShot, triggers: [{ unit: 'app.timer' }] } },
      },
      'unproved: it is a job',
    ],
    [
      'it is a job with a process',
      { services: { app: { job: true, safeToRepeat: true } }, units: { 'app@node01': { mainPid: 7 } } },
      'unproved: it is a job',
    ],
    [
      'its condition is not met',
      { observations: [{ kind: 'conditions', node: 'node01', testedUnits: ['app.service'], unmet }] },
      'unproved: it would not start again',
    ],
  ])(
    'a plan explains why restarting an instance is or is not proved safe (state of the instance: %s)',
    (_, setup, expected) => {
      expect(safetyLabels(planOn(smallCluster(setup), 'restart'))).toEqual([
        expect.stringContaining(expected),
      ]);
    },
  );
});

describe('a rolling restart of a group with a faulty member', () => {
  const targets = ['node01', 'node02', 'node03'].map(
    (node) => ({ kind: 'instance', service: 'app', node }) as const,
  );
  /** Plans a rolling restart of app on the first `count` nodes. */
  const planRollingRestart = (cluster: Cluster, count: number) =>
    planRollout({
      cluster,
      verb: 'restart',
      targets: targets.slice(0, count),
      name: 'app',
      batch: 1,
      sudo: false,
    });

  it('a rolling restart begins with the instance whose requests fail, and waits for its repair before restarting the last healthy instance', () => {
    const cluster = clusterWithMembers('stateless', 'healthy, failing, stopped');
    const { steps, confirmationText } = planRollingRestart(cluster, 2);
    const [first, second] = steps.map(({ plan }) => plan) as [Plan, Plan];
    expect([confirmationText, first.target.node, safetyLabels(second)]).toEqual([
      undefined,
      'node02',
      ['safe: the instance on node02 is repaired first, and its description has "interchangeable: true"'],
    ]);
    expect(objectionsSinceConfirmation(second, planOn(cluster, 'restart'), 0)).toHaveLength(1);
    expect(handoverObjection(cluster, [first.target], [second])).toContain('waiting for app on node02');
    expect(
      handoverObjection(cluster, [first.target], [{ ...second, confirmationText: 'app' }]),
    ).toBeUndefined();
    expect(handoverObjection(cluster, [second.target], [first])).toBeUndefined();
  });

  it('a rolling restart of a stateless service continues past an instance that keeps failing if two other instances are healthy', () => {
    const cluster = clusterWithMembers('stateless', 'healthy, failing, healthy');
    expect(handoverObjection(cluster, targets.slice(1, 2), [planOn(cluster, 'restart')])).toBeUndefined();
  });

  it('a rolling reboot takes the node of a failing replica first, and the node of the primary last', () => {
    const cluster = clusterWithMembers('replicas', 'healthy primary, healthy replica, failing replica');
    const nodes = targets.map(({ node }) => ({ kind: 'node', node }) as const);
    const { steps } = planRollout({
      cluster,
      verb: 'run',
      customCommand: REBOOT,
      targets: nodes,
      name: 'all',
      batch: 1,
      sudo: false,
    });
    expect(steps.map(({ plan }) => plan.target.node)).toEqual(['node03', 'node02', 'node01']);
  });

  it('a rolling restart of three voters needs no typed name if one voter has failed, because that voter is repaired first', () => {
    const { steps, confirmationText } = planRollingRestart(
      clusterWithMembers('quorum', 'healthy, healthy, failed'),
      3,
    );
    expect(confirmationText).toBeUndefined();
    expect(steps.flatMap(({ plan }) => safetyLabels(plan))[1]).toContain('safe: the quorum holds once');
  });

  it.each([
    ['failing, stopped, isolated', 'app'],
    ['healthy, stopped, stopped', undefined],
  ])(
    'a rolling restart requires a typed name if early steps restore a lost quorum and a later step breaks the quorum again (voters: %s)',
    (state, typedName) => {
      expect(planRollingRestart(clusterWithMembers('quorum', state), 3).confirmationText).toBe(typedName);
    },
  );

  it('when one of three voters has failed, a rolling restart of the two healthy voters is not proved safe', () => {
    const { steps } = planRollingRestart(clusterWithMembers('quorum', 'healthy, healthy, failed'), 2);
    expect(steps.map(({ plan }) => plan.changes[0]?.isSafe)).toEqual([false, false]);
  });
});

describe('a daemon-reload', () => {
  const services = { app: {}, cache: {}, other: {} };
  const units = { 'cache@node01': { needsReload: true }, 'cache@node02': { needsReload: true } };

  it('a daemon-reload that applies a changed unit file to the sole instance of another service requires a typed name', () => {
    const { changes, confirmationText } = planOn(
      smallCluster({ services, units, nodes: 1 }),
      'daemon-reload',
    );
    expect(changes).toMatchObject([
      { unit: 'app.service', isSafe: true },
      { unit: 'cache.service', isSafe: false },
    ]);
    expect(confirmationText).toBe('app');
  });

  it('a daemon-reload is not proved safe if all instances get the changed unit file at the same time', () => {
    const cluster = smallCluster({ services, units });
    const targets = ['node01', 'node02'].map((node) => ({ kind: 'node', node }) as const);
    expect(planOn(cluster, 'daemon-reload', 'cache@node01').changes).toMatchObject([{ isSafe: true }]);
    expect(
      planRollout({ cluster, verb: 'daemon-reload', targets, name: 'all', batch: 1, sudo: false }).risk,
    ).toEqual({ kind: 'unproved' });
  });
});

it.each([
  ['active', 86_400_000, 'app'],
  ['active', 10_000, undefined],
  ['inactive', 86_400_000, undefined],
])(
  'reset-failed of a timer job requires a typed name only if its timer is active and its start limit interval is long (timer: %s, interval: %i ms, name: %s)',
  (active, withinMs, typedName) => {
    const relations = {
      unit: 'app.service',
      requires: [],
      wants: [],
      bindsTo: [],
      startLimit: { starts: 2, withinMs },
    };
    const cluster = smallCluster({
      units: { 'app@node01': { ...FAILED, triggers: [{ unit: 'app.timer', active }] } },
      observations: [{ kind: 'relations', node: 'node01', response: [relations] }],
    });
    expect(planOn(cluster, 'reset-failed').confirmationText).toBe(typedName);
  },
);

describe('enabling a disabled unit', () => {
  const DISABLED = { unitFile: 'disabled' };

  it.each([
    ['app', DISABLED, 'safe: it runs now'],
    ['app', { ...DISABLED, ...STOPPED }, 'unproved: it is not known to be meant to run on this node'],
    ['postgresql', DISABLED, 'unproved: a database may be disabled'],
  ])('of %s in the state %j is %s', (service, unit, expected) => {
    const target = `${service}@node01`;
    const cluster = smallCluster({ services: { [service]: {} }, units: { [target]: unit } });
    expect(safetyLabels(planOn(cluster, 'enable', target))).toEqual([expect.stringContaining(expected)]);
  });
});

describe('the stop of a running server that refuses connections', () => {
  const labelsOf = (service: string, fields: object, responses: Setup['responses']) =>
    safetyLabels(
      planOn(smallCluster({ services: { [service]: fields }, responses }), 'stop', `${service}@node01`),
    );

  it('is safe for a replica whose primary works, but not if no primary is known', () => {
    expect(labelsOf('app', WITH_ROLES, reportingRoles('down', 'leader'))).toEqual([
      'safe: it serves no requests now',
    ]);
    expect(labelsOf('app', WITH_ROLES, reportingRoles('down', 'follower'))).toEqual([
      expect.stringContaining('unproved'),
    ]);
  });

  it('is not safe for a database, which may have data only in its memory', () => {
    const labelsFor = (service: string) =>
      labelsOf(
        service,
        { checks: [{ id: 'port', kind: 'tcp', port: 80 }] },
        refuseConnections(`${service}@node01`),
      );
    expect([labelsFor('app'), labelsFor('postgresql')]).toEqual([
      ['safe: it serves no requests now'],
      [expect.stringContaining('unproved')],
    ]);
  });
});
