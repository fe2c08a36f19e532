/** Tests that every kind of action yields the complete list of its changes. */
import { describe, expect, it } from 'vitest';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

/** Formats each change as "kind unit origin". The origin says how the planner found the unit. */
const changeLabels = ({ changes }: Plan): readonly string[] =>
  changes.map((change) =>
    'unit' in change ? `${change.kind} ${change.unit} ${change.origin}` : change.kind,
  );

describe('a systemctl command', () => {
  const services = { db: {}, app: { wants: ['db.service'] }, web: { requires: ['app.service'] } };
  const units = { 'db@node01': STOPPED };

  it.each<[Verb, string[]]>([
    ['restart', ['restart app.service named', 'restart web.service topology', 'start db.service topology']],
    ['stop', ['stop app.service named', 'stop web.service topology']],
    ['kill', ['kill app.service named', 'stop web.service topology']],
    ['reload', ['reload app.service named']],
    ['daemon-reload', ['daemon-reload app.service named']],
  ])(
    'the plan lists each unit of a %s once, even if both the topology and systemd report the dependency',
    (verb, expected) => {
      const settings = [settingsOf('app.service', { Wants: ['db.service'], RequiredBy: ['web.service'] })];
      expect(changeLabels(planOn(smallCluster({ services, units, settings }), verb))).toEqual(expected);
    },
  );

  it.each([
    ['storage.target', ['start db.service systemd']],
    ['network-online.target', []],
  ])(
    'restarting a unit starts the stopped services behind a wanted target, except network-online.target (target: %s, starts: %j)',
    (target, expected) => {
      const settings = [
        settingsOf('app.service', { Wants: [target] }),
        settingsOf(target, { Wants: ['db.service'] }),
      ];
      const plan = planOn(smallCluster({ services: { app: {}, db: {} }, units, settings }), 'restart');
      expect(changeLabels(plan).slice(1)).toEqual(expected);
      expect(plan.starts).toEqual([]);
    },
  );

  it('when a start pulls in a watched and an unwatched service, plan.starts lists just the watched service', () => {
    const settings = [
      settingsOf('app.service', { Wants: ['db.service', 'other.service'] }),
      settingsOf('other.service', {}, { isActive: false }),
    ];
    const cluster = smallCluster({
      services: { app: {}, db: {} },
      units: { ...units, 'app@node01': STOPPED },
      settings,
    });
    expect(planOn(cluster, 'start')).toMatchObject({ starts: ['db.service'], propagatesTo: [] });
  });

  it('the plan to bring up a node leaves out multi-user.target, which would start a failed unit too', () => {
    const settings = [settingsOf('multi-user.target', { Wants: ['app.service', 'db.service'] })];
    const cluster = smallCluster({
      services: { app: {}, db: {} },
      units: { 'app@node01': STOPPED, 'db@node01': FAILED },
      settings,
    });
    expect(changeLabels(planOn(cluster, 'bring-up', 'node01'))).toEqual(['start app.service topology']);
  });

  it('restarting a unit is a hazard if its OnFailure= names a watched service', () => {
    const settings = [settingsOf('app.service', { OnFailure: ['mail.service', 'db.service'] })];
    expect(planOn(smallCluster({ services: { app: {}, db: {} }, settings }), 'restart').hazards).toEqual([
      expect.stringContaining('OnFailure='),
    ]);
  });
});

it.each([
  [false, ['unknown', 'restart app.service custom-command']],
  [true, ['unknown', 'node-down', 'restart app.service reboot']],
])('a custom command (reboots: %s) is an unknown change and requires a typed name', (reboots, expected) => {
  const customCommand = { ...REBOOT, name: 'deploy', run: ['deploy'], reboots };
  const plan = planOn(smallCluster(), 'run', 'node01', { customCommand });
  expect(changeLabels(plan)).toEqual(expected);
  expect(plan.changes[0]?.isSafe).toBe(false);
  expect(plan).toMatchObject({
    confirmationText: 'node01',
    hazards: [expect.stringContaining('deploy is a custom command')],
  });
});

/** The configuration file of app on node01 is newer than its process. */
const CHANGED_FILE: Observation = {
  kind: 'manifest',
  node: 'node01',
  response: {
    atMs: 0,
    units: [
      {
        unit: 'app.service',
        invocation: 'first',
        parts: [{ path: '/etc/app', role: 'configuration', isNewer: true }],
      },
    ],
  },
};

it.each<[label: string, setup: Setup, isHazard: boolean]>([
  ['the only instance', { nodes: 1 }, true],
  ['one of two instances', {}, false],
  ['one of two voters', { services: { app: { quorum: {} } } }, true],
  ['one of three voters', { services: { app: { quorum: {} } }, nodes: 3 }, false],
])(
  'restarting %s after its files changed is a hazard only if a failed start would lose the service or its quorum',
  (_, setup, isHazard) => {
    expect(planOn(smallCluster({ ...setup, observations: [CHANGED_FILE] }), 'restart').hazards).toEqual(
      isHazard ? [expect.stringContaining('would start with changed files')] : undefined,
    );
  },
);

describe('a reboot', () => {
  const planReboot = (setup: Setup): Plan =>
    planOn(smallCluster(setup), 'run', 'node01', { customCommand: REBOOT });
  const planRebootWithUnit = (facts: Partial<UnitFacts>, WantedBy: readonly string[] = []): Plan =>
    planReboot({ units: { 'app@node01': facts }, settings: [settingsOf('app.service', { WantedBy })] });

  it.each<[facts: Partial<UnitFacts>, wantedBy: string[], why: string]>([
    [{ unitFile: 'disabled' }, [], 'it is disabled'],
    [{ unitFile: 'masked' }, [], 'it is masked'],
    [{ load: 'bad-setting' }, [], 'it has a broken unit file'],
    [{ unitFile: 'transient' }, [], 'it is a transient unit'],
    [{ unitFile: 'enabled-runtime' }, ['multi-user.target'], 'it is enabled only until then'],
    [{ unitFile: 'static' }, [], 'no other unit starts it'],
  ])(
    'a reboot plan warns that a service may not come back if its unit would not start at boot (unit: %j)',
    (facts, wantedBy, why) => {
      const { hazards, confirmationText } = planRebootWithUnit(facts, wantedBy);
      expect(hazards).toContain(`app on node01 may not come back after the reboot: ${why}`);
      expect(confirmationText).toBe('node01');
    },
  );

  it.each<[Partial<UnitFacts>, string[]]>([
    [{}, []],
    [{ unitFile: 'enabled-runtime' }, ['postgresql.service', 'multi-user.target']],
    [{ unitFile: 'static' }, ['site.target']],
    [{ unitFile: 'static', triggers: [{ unit: 'app.socket' }] }, []],
  ])(
    'a reboot requires no typed name if the service on the node is redundant and starts at boot (unit: %j, wanted by: %j)',
    (facts, wantedBy) => {
      const plan = planRebootWithUnit(facts, wantedBy);
      expect(changeLabels(plan)).toEqual(['node-down', 'restart app.service reboot']);
      expect(plan.confirmationText).toBeUndefined();
    },
  );

  it('a reboot plan warns that a disabled service may not come back, even if an inactive job requires the service', () => {
    const { hazards } = planReboot({
      units: { 'app@node01': { unitFile: 'disabled' } },
      settings: [
        settingsOf('app.service', { RequiredBy: ['backup.service'] }),
        settingsOf('backup.service', {}, { isActive: false }),
      ],
    });
    expect(hazards).toContainEqual(expect.stringContaining('after the reboot: it is disabled'));
  });

  it('a reboot plan warns that a static service may not come back if its sole dependant is disabled', () => {
    const { hazards } = planReboot({
      services: { app: {}, web: {} },
      units: { 'app@node01': { unitFile: 'static' }, 'web@node01': { unitFile: 'disabled' } },
      settings: [settingsOf('app.service', { RequiredBy: ['web.service'] })],
    });
    expect(hazards).toContainEqual(expect.stringContaining('no other unit starts it'));
  });

  it.each<[Partial<UnitFacts>, string[]]>([
    [STOPPED, ['start app.service reboot']],
    [{ ...STOPPED, triggers: [{ unit: 'app.socket' }] }, ['start app.service reboot']],
    [{ ...FAILED, unitFile: 'enabled-runtime' }, ['start app.service reboot']],
    [{ ...STOPPED, unitFile: 'disabled' }, []],
    [{ ...STOPPED, type: 'oneshot', triggers: [{ unit: 'app.timer' }] }, []],
  ])(
    'a reboot plan includes the start of a stopped or failed unit if that unit starts at boot (unit: %j, changes: %j)',
    (facts, expected) => {
      expect(changeLabels(planRebootWithUnit(facts)).slice(1)).toEqual(expected);
    },
  );

  it.each<[other: object, facts: Partial<UnitFacts>, isListed: boolean]>([
    [{ job: true }, {}, false],
    [{ system: true }, {}, false],
    [{ system: true }, STOPPED, false],
    [{ system: true }, { unitFile: 'static' }, false],
    [{ system: true }, { unitFile: 'disabled', triggers: [{ unit: 'other.socket' }] }, false],
    [{ system: true }, { unitFile: 'disabled' }, true],
  ])(
    'a reboot plan omits jobs and system services, except running units that would not come back (service: %j, unit: %j)',
    (other, facts, isListed) => {
      const plan = planReboot({ services: { app: {}, other }, units: { 'other@node01': facts } });
      expect(changeLabels(plan).slice(2)).toEqual(isListed ? ['restart other.service reboot'] : []);
    },
  );

  it('rebooting a node that has nothing but system services is not proved safe', () => {
    expect(planReboot({ services: { ssh: { system: true } } }).risk).toEqual({ kind: 'unproved' });
  });

  it('a reboot plan warns if the sole instance of a service would start with changed files', () => {
    expect(planReboot({ nodes: 1, observations: [CHANGED_FILE] }).hazards).toEqual([
      expect.stringContaining('would start with changed files'),
    ]);
  });

  it('a unit with RefuseManualStop=yes does not prevent the reboot of its node', () => {
    const settings = [settingsOf('app.service', { RefuseManualStop: ['yes'], FailureAction: ['reboot'] })];
    const { refusals, confirmationText } = planReboot({ settings });
    expect({ refusals, confirmationText }).toEqual({ refusals: [] });
  });
});
