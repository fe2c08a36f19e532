/**
 * Tests how a failed ExecStartPre or ExecStartPost command is identified, with a fake `systemctl show`. `exitHow` is
 * systemd's ExecMainCode: 1 for an exit, 2 for a signal.
 */
import { describe, expect, it } from 'vitest';
import { evaluateUnit } from '../../../../src/diagnose/health/unit-verdict.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { resultText } from '../../../../src/diagnose/reasons/unit-end.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import type { Service } from '../../../../src/model/topology.ts';
import { unitEndOf } from '../../../../src/model/unit-state.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { createUnitDetails } from '../../../../src/observe/systemd/unit-details.ts';

const TIMES = 'start_time=[Thu 2026-12-24 14:41:50 UTC] ; stop_time=[Thu 2026-12-24 14:41:52 UTC] ; pid=103';

/** The output of systemd 257 for each unit. */
const SHOW_OUTPUT: Readonly<Record<string, string>> = {
  'pre.service': `ExecStartPre={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no ; ${TIMES} ; code=exited ; status=0 }
ExecStartPre={ path=/usr/bin/touch ; argv[]=/usr/bin/touch /srv/full/a b ; ignore_errors=no ; ${TIMES} ; code=exited ; status=1 }
ExecStartPre={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }`,
  'post.service': `ExecStartPost={ path=/bin/sh ; argv[]=/bin/sh -c exit 3 ; ignore_errors=no ; ${TIMES} ; code=exited ; status=3 }`,
  'late.service': `ExecStartPre={ path=/bin/sleep ; argv[]=/bin/sleep 100 ; ignore_errors=no ; ${TIMES} ; code=killed ; status=15/TERM }`,
  'secret.service': `ExecStartPre={ path=/usr/bin/mysql ; argv[]=hunter1 -phunter2 ; ignore_errors=no ; x ; ignore_errors=no ; ${TIMES} ; code=exited ; status=1 }`,
  'ignored.service': `ExecStartPre={ path=/bin/false ; argv[]=/bin/false ; ignore_errors=yes ; ${TIMES} ; code=exited ; status=1 }`,
};

const failedUnit = (name: string, facts: Partial<UnitFacts> = {}): UnitFacts => ({
  ...{ unit: `${name}.service`, load: 'loaded', active: 'failed', sub: 'failed', result: 'exit-code' },
  ...{ invocation: 'a', ...facts },
});

const fakeSystemd = () => {
  const queries: string[] = [];
  const runLine = async (line: string) => {
    const names = line.split(' -- ')[1]?.split(' ') ?? [];
    queries.push(names.join(' '));
    return {
      ok: true,
      exitCode: 0,
      stdout: names.map((name) => `${SHOW_OUTPUT[name]}\nId=${name}\n`).join('\n'),
    };
  };
  const details = createUnitDetails({ monotonic: () => 0 });
  return {
    queries,
    /** How each unit ended, in words. */
    readResults: async (...units: readonly UnitFacts[]) => {
      await details.read(shellOn({ runLine } as unknown as SshConnection), { atMs: 0, units }, []);
      return details.addTo({ atMs: 0, units }, []).units.map((unit) => resultText(unitEndOf(unit)));
    },
  };
};

describe('a unit that fails although its main process does not', () => {
  it('a failed ExecStartPre command is reported without its arguments, which may contain secrets', async () => {
    expect(await fakeSystemd().readResults(failedUnit('secret'))).toEqual(['ExecStartPre=mysql: exit 1']);
  });

  it('when ExecStartPre or ExecStartPost fails, the result text of the unit names the failed command', async () => {
    const { readResults, queries } = fakeSystemd();
    const stopped = { execMainCode: 2, exitCode: 15 };
    expect(
      await readResults(
        failedUnit('pre'),
        failedUnit('post', stopped),
        failedUnit('late', { result: 'timeout' }),
        failedUnit('ignored'),
      ),
    ).toEqual([
      'ExecStartPre=touch: exit 1',
      'ExecStartPost=sh: exit 3',
      'ExecStartPre=sleep: timed out',
      '',
    ]);
    expect(queries).toEqual(['pre.service post.service late.service ignored.service system.slice']);
  });

  it.each([
    ['has not begun', {}],
    ['exited successfully', { execMainCode: 1, exitCode: 0 }],
    ['was stopped', { execMainCode: 2, exitCode: 15 }],
  ])(
    'a failed unit has a generic failure text until the failed command is known (the main process %s)',
    (_, main) => {
      const { snapshot, service } = { snapshot: { atMs: 0, units: [] }, service: { startMs: 0 } as Service };
      const text = (unit: UnitFacts) => reasonText(evaluateUnit(service, unit, snapshot, 0)?.reason);
      expect(text(failedUnit('pre', main))).toBe('failed');
      const restarting = { active: 'activating', sub: 'auto-restart', restarts: 1 };
      expect(text(failedUnit('pre', { ...restarting, ...main }))).toBe('keeps restarting, 1 restart');
    },
  );

  it('the failed command of a unit is queried once per invocation', async () => {
    const { readResults, queries } = fakeSystemd();
    await readResults(failedUnit('pre'));
    await readResults(failedUnit('pre'));
    expect(await readResults(failedUnit('post', { execMainCode: 1, exitCode: 4 }))).toEqual(['exit 4']);
    expect(queries).toHaveLength(1);
    await readResults(failedUnit('pre', { invocation: 'b' }));
    expect(queries).toHaveLength(2);
  });
});
