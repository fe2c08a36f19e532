/** Tests how unit properties from D-Bus signals are converted and applied to the known facts of a unit. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { UNIT_PROPERTIES, withProperties } from '../../../../src/observe/systemd/unit-facts.ts';
import { propertyText } from '../../../../src/observe/systemd/unit-signals.ts';

const runningUnit: UnitFacts = {
  unit: 'chainfire.service',
  load: 'loaded',
  active: 'active',
  sub: 'running',
  result: 'success',
  type: 'notify',
  unitFile: 'enabled',
  restarts: 1,
  execMainCode: 1,
  exitCode: 3,
  mainPid: 541,
  statusText: 'serving',
  invocation: 'ab'.repeat(16),
  needsReload: false,
  job: 7,
  stateChangeMs: 1000,
  timeoutStartMs: 90_000,
};

describe('properties from the bus', () => {
  it('D-Bus properties are converted to the format of systemctl show', () => {
    expect(propertyText('SubState', 'running')).toBe('running');
    expect(propertyText('NeedDaemonReload', true)).toBe('yes');
    expect(propertyText('NRestarts', 4)).toBe('4');
    expect(propertyText('TimeoutStartUSec', 90_000_000)).toBe('90000000us');
    expect(propertyText('InvocationID', Buffer.from('0123456789abcdef0123456789abcdef', 'hex'))).toBe(
      '0123456789abcdef0123456789abcdef',
    );
    expect(propertyText('InvocationID', Buffer.alloc(0))).toBe('');
    expect(propertyText('Job', [12, '/org/freedesktop/systemd1/job/12'])).toBe('12');
    expect(propertyText('Job', [0, '/'])).toBe('');
    expect(propertyText('StatusText', [['a', 'b']])).toBeUndefined();
  });

  it('changed D-Bus properties update the corresponding unit facts and leave all other facts unchanged', () => {
    const changed = new Map([
      ['ActiveState', 'failed'],
      ['SubState', 'failed'],
      ['Result', 'exit-code'],
      ['StateChangeTimestampMonotonic', '2500000'],
    ]);
    expect(withProperties(runningUnit, changed)).toEqual({
      ...runningUnit,
      active: 'failed',
      sub: 'failed',
      result: 'exit-code',
      stateChangeMs: 2500,
    });
  });

  it('a D-Bus property with an empty or zero value removes the corresponding unit fact', () => {
    const { job: _job, mainPid: _pid, exitCode: _code, execMainCode: _how, ...rest } = runningUnit;
    const changed = new Map([
      ['Job', ''],
      ['MainPID', '0'],
      ['ExecMainCode', '0'],
      ['ExecMainStatus', '0'],
    ]);
    expect(withProperties(runningUnit, changed)).toEqual(rest);
  });

  it('an infinite start timeout from D-Bus is not converted into a short timeout', () => {
    const infinite = new Map([['TimeoutStartUSec', String(propertyText('TimeoutStartUSec', 2 ** 64))]]);
    expect(withProperties(runningUnit, infinite).timeoutStartMs ?? Number.POSITIVE_INFINITY).toBeGreaterThan(
      1e15,
    );
  });

  it('D-Bus properties cannot change the name of a unit or add escape characters to its facts', async () => {
    const name = fc.constantFrom('Id', ...Object.values(UNIT_PROPERTIES).map(([property]) => property));
    await fc.assert(
      fc.property(fc.array(fc.tuple(name, fc.string({ unit: 'binary' }))), (entries) => {
        const facts = withProperties(runningUnit, new Map(entries));
        expect(facts.unit).toBe('chainfire.service');
        expect(JSON.stringify(facts)).not.toMatch(/\\u001b|\\u0000/);
      }),
    );
  });
});
