/**
 * Tests how D-Bus signals of systemd become observations about units. `take` buffers a signal and returns whether it
 * is relevant, and `drain(atMs, knownFacts)` returns the observations. Signals are recorded or hand-built.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import {
  decodeMessage,
  encodeMessage,
  MESSAGE_TYPE,
  type Message,
} from '../../../../src/observe/systemd/dbus/message.ts';
import { isReloaded, reportsFailedUnit, UnitSignals } from '../../../../src/observe/systemd/unit-signals.ts';
import { caseCount, deepTest } from '../../../helpers/cases.ts';
import { type RecordingName, recordedMessages } from './bus-recording.ts';

const UNITS = [
  'chainfire.service',
  'flaredb.service',
  'iam.service',
  'chainfire-cluster-join.service',
  'iam-initial-setup.service',
];

const runningUnit = (unit: string): UnitFacts => ({
  unit,
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
});

/**
 * Replays a recording, draining after every `drainEvery` messages. Returns the final facts, job results and state
 * sequences.
 */
const replay = (name: RecordingName, drainEvery: number) => {
  const facts = new Map(UNITS.map((unit) => [unit, runningUnit(unit)]));
  const signals = new UnitSignals('node02', UNITS);
  const ends: string[] = [];
  const states = new Map<string, string[]>(UNITS.map((unit) => [unit, []]));
  let observationCount = 0;
  const take = (observations: readonly Observation[]): void => {
    for (const observation of observations) {
      observationCount += 1;
      if (observation.kind === 'job-end') ends.push(`${observation.end.unit} ${observation.end.result}`);
      if (observation.kind !== 'unit') continue;
      const { unit, active, sub } = observation.unit;
      facts.set(unit, observation.unit);
      const stateSequence = states.get(unit);
      if (stateSequence?.at(-1) !== `${active}/${sub}`) stateSequence?.push(`${active}/${sub}`);
    }
  };
  const drain = (): void => take(signals.drain(5, (unit) => facts.get(unit)).observations);
  for (const [index, message] of recordedMessages(name).entries()) {
    if (message.type === MESSAGE_TYPE.signal) signals.take(message);
    if (index % drainEvery === 0) drain();
  }
  drain();
  return { facts, ends, states, observationCount };
};

const signal = (
  header: { readonly path: string; readonly interface: string; readonly member: string },
  signature: string,
  body: readonly unknown[],
): Message =>
  decodeMessage(
    encodeMessage({ type: MESSAGE_TYPE.signal, serial: 1, sender: ':1.0', ...header, signature, body }),
  );

const jobSignal = (member: 'JobNew' | 'JobRemoved', id: number, unit: string, result?: string): Message =>
  signal(
    { path: '/org/freedesktop/systemd1', interface: 'org.freedesktop.systemd1.Manager', member },
    result === undefined ? 'uos' : 'uoss',
    [id, `/org/freedesktop/systemd1/job/${id}`, unit, ...(result === undefined ? [] : [result])],
  );

const propertiesChanged = (path: string, dict: readonly unknown[]): Message =>
  signal({ path, interface: 'org.freedesktop.DBus.Properties', member: 'PropertiesChanged' }, 'sa{sv}as', [
    'org.freedesktop.systemd1.Unit',
    dict,
    [],
  ]);

const CHAINFIRE_PATH = '/org/freedesktop/systemd1/unit/chainfire_2eservice';

describe('signals of a real systemd', () => {
  it('recorded systemd signals yield each state change of the dependent units during a stop and a start', () => {
    const { states, ends, facts } = replay('stop-start', 1);
    expect(states.get('flaredb.service')).toEqual([
      'active/running',
      'deactivating/stop-sigterm',
      'inactive/dead',
      'activating/start',
      'active/running',
    ]);
    expect(states.get('chainfire-cluster-join.service')?.slice(1)).toEqual([
      'active/exited',
      'inactive/dead',
      'activating/start',
      'active/exited',
    ]);
    expect(new Set(ends.map((end) => end.split(' ')[1]))).toEqual(new Set(['done']));
    expect(facts.get('chainfire.service')).toEqual({
      ...runningUnit('chainfire.service'),
      invocation: 'd636588a74594c3ca881a4b2120221f1',
      restarts: 0,
      mainPid: 541,
      statusText: 'serving on :2379',
      inactiveExitMs: 13204573.144,
      activeEnterMs: 13207637.385,
      activeExitMs: 13203258.166,
      inactiveEnterMs: 13203320.083,
      stateChangeMs: 13207637.385,
      condition: true,
      conditionMs: 13204556.52,
      assertion: true,
    });
  });

  it('when a start fails, recorded systemd signals give the job result "failed" for that unit and "dependency" for its dependants', () => {
    const { ends, states } = replay('dependency', 1);
    expect(ends).toContain('chainfire.service failed');
    expect(ends.filter((end) => end.endsWith(' dependency')).sort()).toEqual([
      'chainfire-cluster-join.service dependency',
      'flaredb.service dependency',
      'iam-initial-setup.service dependency',
      'iam.service dependency',
    ]);
    expect(states.get('chainfire.service')).toContain('activating/auto-restart');
  });

  it('processing signals in batches yields the same final unit facts as processing each signal alone, with far fewer observations', async () => {
    for (const name of ['stop-start', 'dependency'] as const) {
      const often = replay(name, 1);
      await fc.assert(
        fc.property(fc.integer({ min: 2, max: 500 }), (drainEvery) => {
          const seldom = replay(name, drainEvery);
          expect(seldom.facts).toEqual(often.facts);
          expect(seldom.ends.sort()).toEqual(often.ends.sort());
        }),
        { numRuns: caseCount(20, 4) },
      );
      expect(replay(name, 10_000).observationCount).toBeLessThan(often.observationCount / 3);
    }
  });
});

describe('unit signals', () => {
  it('when a template unit is watched, signals for its instances are accepted and signals for other names are ignored', () => {
    const signals = new UnitSignals('node02', ['worker@*.service']);
    const signalFor = (label: string) => propertiesChanged(`/org/freedesktop/systemd1/unit/${label}`, []);
    expect(signals.take(signalFor('worker_403_2eservice'))).toBe(true);
    expect(signals.take(jobSignal('JobNew', 7, 'worker@3.service'))).toBe(true);
    const [observation] = signals.drain(5, runningUnit).observations;
    expect(observation).toMatchObject({ kind: 'unit', unit: { unit: 'worker@3.service', job: 7 } });
    for (const label of ['chainfire_2eservice', 'worker_403_0a_2eservice', 'worker_4_2eservice', '../x'])
      expect(signals.take(signalFor(label))).toBe(false);
  });

  it('a JobRemoved signal clears the job of a unit if the job ids match, and leaves a different job in place', () => {
    const signals = new UnitSignals('node02', ['chainfire.service']);
    const known = (unit: string): UnitFacts => ({ ...runningUnit(unit), job: 7 });
    signals.take(jobSignal('JobRemoved', 5, 'chainfire.service', 'canceled'));
    expect(signals.drain(5, known).observations.map(({ kind }) => kind)).toEqual(['job-end']);
    signals.take(jobSignal('JobRemoved', 7, 'chainfire.service', 'done'));
    const [observation] = signals.drain(6, known).observations;
    expect(observation?.kind === 'unit' && observation.unit.job).toBeUndefined();
  });

  it('unit signals with properties of a wrong type are ignored', () => {
    const bodies: readonly (readonly [string, readonly unknown[]])[] = [
      ['sai', ['x', [1, 2]]],
      ['sab', ['x', [true]]],
      ['sas', ['x', ['ActiveState', 'failed']]],
      ['sa(i)', ['x', [[1]]]],
      ['sa{si}', ['x', [['ActiveState', 1]]]],
      ['u', [1]],
    ];
    const header = { interface: 'org.freedesktop.DBus.Properties', member: 'PropertiesChanged' };
    for (const [signature, body] of bodies) {
      const signals = new UnitSignals('node02', ['chainfire.service']);
      expect(() => signals.take(signal({ path: CHAINFIRE_PATH, ...header }, signature, body))).not.toThrow();
      const [observation] = signals.drain(5, runningUnit).observations;
      expect(
        observation === undefined || (observation.kind === 'unit' && observation.unit.active === 'active'),
      ).toBe(true);
    }
  });

  it('signals about units that are not watched or not known yet yield no observations', () => {
    const signals = new UnitSignals('node02', ['chainfire.service']);
    expect(signals.take(propertiesChanged('/org/freedesktop/systemd1/unit/ssh_2eservice', []))).toBe(false);
    expect(signals.take(jobSignal('JobRemoved', 3, 'ssh.service', 'done'))).toBe(false);
    expect(signals.take(propertiesChanged(CHAINFIRE_PATH, [['ActiveState', ['s', 'failed']]]))).toBe(true);
    expect(signals.drain(5, () => undefined)).toEqual({
      observations: [],
      changedUnits: new Set(),
      isRoutine: false,
    });
  });

  it('reportsFailedUnit recognises a signal that sets the ActiveState of any unit to failed', () => {
    const withState = (state: string) =>
      propertiesChanged('/org/freedesktop/systemd1/unit/backup_2eservice', [['ActiveState', ['s', state]]]);
    expect(
      [withState('failed'), withState('inactive'), jobSignal('JobNew', 3, 'a.service')].map(
        reportsFailedUnit,
      ),
    ).toEqual([true, false, false]);
  });

  it('a signal with a new state marks its unit as changed, but a JobNew signal does not', () => {
    const units = ['chainfire.service', 'iam.service'];
    const signals = new UnitSignals('node02', units);
    signals.take(propertiesChanged(CHAINFIRE_PATH, [['ActiveState', ['s', 'deactivating']]]));
    signals.take(jobSignal('JobNew', 9, 'iam.service'));
    const { changedUnits, observations } = signals.drain(5, runningUnit);
    expect([...changedUnits]).toEqual(['chainfire.service']);
    expect(observations).toContainEqual({
      ...{ kind: 'unit', node: 'node02', atMs: 5 },
      unit: { ...runningUnit('iam.service'), job: 9 },
    });
    signals.take(jobSignal('JobRemoved', 9, 'iam.service', 'canceled'));
    const after = signals.drain(6, (unit) => ({ ...runningUnit(unit), job: 9 }));
    expect(after.observations).toEqual([
      { kind: 'unit', node: 'node02', atMs: 6, unit: runningUnit('iam.service') },
      {
        kind: 'job-end',
        node: 'node02',
        end: { atMs: 6, id: 9, unit: 'iam.service', result: 'canceled' },
      },
    ]);
  });

  it('a unit keeps job 10 if JobRemoved for the replaced job 9 arrives after JobNew for job 10', () => {
    const signals = new UnitSignals('node02', ['iam.service']);
    signals.take(jobSignal('JobNew', 10, 'iam.service'));
    signals.take(jobSignal('JobRemoved', 9, 'iam.service', 'canceled'));
    const { observations } = signals.drain(5, runningUnit);
    expect(observations[0]).toMatchObject({ unit: { job: 10 } });
  });

  deepTest('a flood of unit signals yields few observations, without escape codes', () => {
    const signals = new UnitSignals('node02', ['chainfire.service']);
    for (let count = 0; count < 20_000; count++) {
      signals.take(
        jobSignal('JobRemoved', count, 'chainfire.service', `\u001b]0;owned\u0007${count}${'x'.repeat(500)}`),
      );
      signals.take(
        propertiesChanged(CHAINFIRE_PATH, [
          ['StatusText', ['s', `\u001b[31m${count}`]],
          [`Other${count}`, ['u', 1]],
        ]),
      );
    }
    const { observations } = signals.drain(5, runningUnit);
    expect(observations).toHaveLength(9);
    expect(JSON.stringify(observations)).not.toMatch(/u001b|u0007/);
    expect(JSON.stringify(observations).length).toBeLessThan(3000);
    expect(JSON.stringify(observations)).toContain('19999');
  });

  it('a signal with a malformed body changes no unit facts', async () => {
    const signals = new UnitSignals('node02', ['chainfire.service']);
    const value = fc.oneof(
      fc.tuple(fc.constant('u'), fc.nat()),
      fc.tuple(fc.constant('as'), fc.array(fc.constantFrom('a', 'b'))),
      fc.tuple(fc.constant('(so)'), fc.constant(['a', '/'])),
      fc.tuple(fc.constant('v'), fc.constant(['b', true])),
    );
    const header = {
      path: CHAINFIRE_PATH,
      interface: 'org.freedesktop.DBus.Properties',
      member: 'PropertiesChanged',
    };
    await fc.assert(
      fc.property(fc.array(value, { minLength: 1, maxLength: 4 }), (values) => {
        signals.take(
          signal(
            header,
            values.map(([type]) => type).join(''),
            values.map(([, each]) => each),
          ),
        );
        const { observations } = signals.drain(5, runningUnit);
        for (const observation of observations) {
          expect(observation).toMatchObject({ unit: runningUnit('chainfire.service') });
        }
      }),
    );
  });
});

describe('a reload of the unit files', () => {
  const reloading = (isStarting: boolean): Message =>
    signal(
      {
        path: '/org/freedesktop/systemd1',
        interface: 'org.freedesktop.systemd1.Manager',
        member: 'Reloading',
      },
      'b',
      [isStarting],
    );

  it('a reload of the unit files is detected from the signal for its end, not from the signal for its start', () => {
    expect(isReloaded(reloading(true))).toBe(false);
    expect(isReloaded(reloading(false))).toBe(true);
    expect(isReloaded(jobSignal('JobNew', 9, 'iam.service'))).toBe(false);
  });
});

it.each([
  [{ StatusText: 'Requests: 7' }, true],
  [{ StatusText: 'Stopping', SubState: 'stop' }, false],
  [{ SubState: 'running' }, false],
])('takes only a new status text for routine, which needs no snapshot: %j', (properties, isRoutine) => {
  const signals = new UnitSignals('node02', UNITS);
  const header = {
    path: '/org/freedesktop/systemd1/unit/iam_2eservice',
    interface: 'org.freedesktop.DBus.Properties',
    member: 'PropertiesChanged',
  };
  const entries = Object.entries(properties).map(([name, value]) => [name, ['s', value]]);
  signals.take(signal(header, 'sa{sv}as', ['org.freedesktop.systemd1.Service', entries, []]));
  expect(signals.drain(5, runningUnit)).toMatchObject({ isRoutine, observations: [{ kind: 'unit' }] });
});
