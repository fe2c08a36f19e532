/** Tests the parser of `systemctl show`, with output recorded from systemd 252 and with malformed variants of it. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { pairsIn, parseFields, raw, repeated, spanMs } from '../../../../src/observe/systemd/properties.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';

const directory = new URL('../../../fixtures/systemd/', import.meta.url);
/** The recorded output of systemd 252. */
const readFixture = (name: string): string => readFileSync(new URL(name, directory), 'utf8');
const parseSingleUnit = (name: string): UnitFacts => {
  const units = parseShow(readFixture(name));
  expect(units).toHaveLength(1);
  return units[0] as UnitFacts;
};

describe('parseShow on real output', () => {
  it('parseShow reads a running notify unit in full', () => {
    expect(parseSingleUnit('show-notify-running.out')).toEqual({
      unit: 'chainfire.service',
      load: 'loaded',
      active: 'active',
      sub: 'running',
      result: 'success',
      type: 'notify',
      unitFile: 'enabled',
      restarts: 0,
      mainPid: 29,
      statusText: 'serving on :2379',
      invocation: '6d682471f3974c92acc6bee8a51c2af0',
      needsReload: false,
      inactiveExitMs: 772464.446,
      activeEnterMs: 782728.562,
      stateChangeMs: 782728.562,
      timeoutStartMs: 60_000,
      condition: true,
    });
  });

  it('parseShow reads a finished oneshot', () => {
    expect(parseSingleUnit('show-oneshot-exited.out')).toMatchObject({
      unit: 'chainfire-cluster-join.service',
      type: 'oneshot',
      active: 'active',
      sub: 'exited',
      execMainCode: 1,
      exitCode: 0,
      timeoutStartMs: 120_000,
    });
  });

  it('parseShow reads a unit that does not exist', () => {
    expect(parseSingleUnit('show-notfound.out')).toEqual({
      unit: 'nosuch.service',
      load: 'not-found',
      active: 'inactive',
      sub: 'dead',
      result: 'success',
      restarts: 0,
      needsReload: false,
      timeoutStartMs: 90_000,
      condition: false,
    });
  });

  it('parseShow reads a unit that awaits an automatic restart after its start timed out', () => {
    expect(parseSingleUnit('show-start-timeout.out')).toMatchObject({
      active: 'activating',
      sub: 'auto-restart',
      result: 'timeout',
      execMainCode: 2,
      exitCode: 15,
      timeoutStartMs: 6000,
    });
  });

  it('parseShow reads a unit that ran into its start limit', () => {
    expect(
      parseShow(readFixture('start-limit-show.out')).map((unit) => [unit.unit, unit.active, unit.restarts]),
    ).toEqual([
      ['chainfire.service', 'failed', 4],
      ['flaredb.service', 'inactive', 0],
      ['iam.service', 'inactive', 0],
      ['chainfire-cluster-join.service', 'inactive', 0],
    ]);
  });

  it('parseShow returns thirteen units in the requested order', () => {
    expect(parseShow(readFixture('show-13-units.out')).map((unit) => unit.unit)).toEqual([
      'chainfire.service',
      'chainfire-cluster-join.service',
      'flaredb.service',
      'flaredb-cluster-join.service',
      'iam.service',
      'iam-initial-setup.service',
      'plasmavmc.service',
      'novanet.service',
      'flashdns.service',
      'fiberlb.service',
      'lightningstor.service',
      'k8shost.service',
      'cluster-health-check.service',
    ]);
  });

  it('parseShow reads the job ids of starting and waiting units during a first boot', () => {
    const units = new Map(parseShow(readFixture('firstboot-show-01.out')).map((unit) => [unit.unit, unit]));
    expect(units.get('chainfire.service')).toMatchObject({ active: 'activating', sub: 'start', job: 64 });
    const waiting = units.get('chainfire-cluster-join.service');
    expect(waiting).toMatchObject({ active: 'inactive', job: 66 });
    expect(waiting?.invocation).toBeUndefined();
    expect(waiting?.activeEnterMs).toBeUndefined();
  });

  it('parseShow reads the full output of systemctl show without -p, and ignores trailing output of other commands', () => {
    expect(parseSingleUnit('show-full-chainfire.out')).toMatchObject({
      unit: 'chainfire.service',
      active: 'active',
      mainPid: 29,
    });
    expect(parseShow(readFixture('join-fail-state.out')).map((unit) => unit.result)).toEqual([
      'exit-code',
      'success',
    ]);
  });
});

describe('parseShow on malformed output', () => {
  const text = readFixture('show-13-units.out');

  it('parseShow accepts CRLF', () => {
    expect(parseShow(text.replaceAll('\n', '\r\n'))).toEqual(parseShow(text));
  });

  it('parseShow ignores the output of login scripts', () => {
    expect(parseShow(`Welcome to node01!\n  * load: 0.1\nmotd=1\n\n${text}`)).toEqual(parseShow(text));
  });

  it('parseShow accepts output without the keys that systemd 239 lacks', () => {
    const old = 'Id=a.service\nActiveState=active\nSubState=running\nSomethingNew=1\n';
    expect(parseShow(old)).toEqual([
      { unit: 'a.service', load: '', active: 'active', sub: 'running', result: '' },
    ]);
  });

  it('parseShow keeps the equals signs of a value, and reads [not set] and infinity as no value', () => {
    const odd =
      'Id=a.service\nActiveState=active\nSubState=running\nStatusText=a=b=c\nMainPID=[not set]\nTimeoutStartUSec=infinity\n';
    expect(parseShow(odd)).toEqual([
      { unit: 'a.service', load: '', active: 'active', sub: 'running', result: '', statusText: 'a=b=c' },
    ]);
  });

  it('parseShow replaces control characters', () => {
    const [unit] = parseShow(
      'Id=a.service\nActiveState=active\nSubState=running\nStatusText=\u001b]52;c;AAAA\u0007boo\u202e\n',
    );
    expect(unit?.statusText).toBe('·boo·');
  });

  it('parseShow keeps a value that has a line separator of Unicode', () => {
    const [unit] = parseShow('Id=a.service\nActiveState=active\nSubState=running\nStatusText=a\u2028b\n');
    expect(unit?.statusText).toMatch(/^a[^\u2028]b$/u);
  });

  it('parseShow returns no false facts if the text is cut anywhere', async () => {
    const allUnits = parseShow(text);
    await fc.assert(
      fc.property(fc.nat(text.length), (length) => {
        const facts = parseShow(text.slice(0, length));
        expect(facts.length).toBeLessThanOrEqual(allUnits.length);
        const completeUnits = facts.slice(0, -1);
        expect(completeUnits).toEqual(allUnits.slice(0, completeUnits.length));
        const last = facts.at(-1);
        const known = Object.entries(last ?? {}).filter(([, value]) => value !== undefined);
        expect(allUnits[facts.length - 1] ?? {}).toMatchObject(Object.fromEntries(known));
      }),
    );
  });

  it('parseShow drops units without a separating blank line, and properties with conflicting values', () => {
    const block = (unit: string, more = ''): string =>
      `Id=${unit}\nActiveState=active\nSubState=running\n${more}`;
    expect(parseShow(block('a.service') + block('b.service'))).toEqual([]);
    expect(parseShow(block('a.service', 'MainPID=1\nMainPID=2\nResult=success\nResult=success\n'))).toEqual([
      { unit: 'a.service', load: '', active: 'active', sub: 'running', result: 'success' },
    ]);
  });

  it('parseShow never throws when random text surrounds the output', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (noise) => void parseShow(`${noise}\n${text}${noise}`)),
    );
  });
});

describe('spanMs', () => {
  it.each([
    ['1min 30s', 90_000],
    ['6s', 6000],
    ['1.5s', 1500],
    ['500ms', 500],
    ['250us', 0.25],
    ['2h 5min', 7_500_000],
    ['1d', 86_400_000],
    ['infinity', undefined],
    [`${'9'.repeat(400)}y`, undefined],
    ['[not set]', undefined],
    ['', undefined],
    ['30', undefined],
  ])('reads %j as %j ms', (text, ms) => {
    expect(spanMs(text)).toBe(ms);
  });
});

it('parseFields collects all values of a repeatable property, and drops conflicting values of any other', () => {
  const pairs = pairsIn(['constructor=x', 'A=1', 'A=2']);
  expect(parseFields({ one: ['A', raw], all: ['A', repeated] }, pairs)).toEqual({ one: '', all: ['1', '2'] });
});
