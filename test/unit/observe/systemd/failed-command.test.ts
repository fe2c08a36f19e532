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

/** As systemd 257 answers. */
const TOLD: Readonly<Record<string, string>> = {
  'pre.service': `ExecStartPre={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no ; ${TIMES} ; code=exited ; status=0 }
ExecStartPre={ path=/usr/bin/touch ; argv[]=/usr/bin/touch /srv/full/a b ; ignore_errors=no ; ${TIMES} ; code=exited ; status=1 }
ExecStartPre={ path=/bin/true ; argv[]=/bin/true ; ignore_errors=no ; start_time=[n/a] ; stop_time=[n/a] ; pid=0 ; code=(null) ; status=0/0 }`,
  'post.service': `ExecStartPost={ path=/bin/sh ; argv[]=/bin/sh -c exit 3 ; ignore_errors=no ; ${TIMES} ; code=exited ; status=3 }`,
  'late.service': `ExecStartPre={ path=/bin/sleep ; argv[]=/bin/sleep 100 ; ignore_errors=no ; ${TIMES} ; code=killed ; status=15/TERM }`,
  'secret.service': `ExecStartPre={ path=/usr/bin/mysql ; argv[]=hunter1 -phunter2 ; ignore_errors=no ; x ; ignore_errors=no ; ${TIMES} ; code=exited ; status=1 }`,
  'ignored.service': `ExecStartPre={ path=/bin/false ; argv[]=/bin/false ; ignore_errors=yes ; ${TIMES} ; code=exited ; status=1 }`,
};

const failed = (name: string, facts: Partial<UnitFacts> = {}): UnitFacts => ({
  ...{ unit: `${name}.service`, load: 'loaded', active: 'failed', sub: 'failed', result: 'exit-code' },
  ...{ invocation: 'a', ...facts },
});

const asking = () => {
  const asked: string[] = [];
  const runLine = async (line: string) => {
    const names = line.split(' -- ')[1]?.split(' ') ?? [];
    asked.push(names.join(' '));
    return { ok: true, exitCode: 0, stdout: names.map((name) => `${TOLD[name]}\nId=${name}\n`).join('\n') };
  };
  const details = createUnitDetails({ monotonic: () => 0 });
  return {
    asked,
    /** How each unit ended, in words. */
    ask: async (...units: readonly UnitFacts[]) => {
      await details.read(shellOn({ runLine } as unknown as SshConnection), { atMs: 0, units }, []);
      return details.addTo({ atMs: 0, units }, []).units.map((unit) => resultText(unitEndOf(unit)));
    },
  };
};

describe('a unit that fails although its main process does not', () => {
  it('keeps none of the arguments of the command', async () => {
    expect(await asking().ask(failed('secret'))).toEqual(['ExecStartPre=mysql: exit 1']);
  });

  it('names the command that failed', async () => {
    const { ask, asked } = asking();
    const stopped = { exitHow: 2, exitCode: 15 };
    expect(
      await ask(
        failed('pre'),
        failed('post', stopped),
        failed('late', { result: 'timeout' }),
        failed('ignored'),
      ),
    ).toEqual([
      'ExecStartPre=touch: exit 1',
      'ExecStartPost=sh: exit 3',
      'ExecStartPre=sleep: timed out',
      '',
    ]);
    expect(asked).toEqual(['pre.service post.service late.service ignored.service system.slice']);
  });

  it.each([
    ['has not begun', {}],
    ['ended well', { exitHow: 1, exitCode: 0 }],
    ['was stopped', { exitHow: 2, exitCode: 15 }],
  ])('says no more than that until the command is known: its main process %s', (_, main) => {
    const { snapshot, service } = { snapshot: { atMs: 0, units: [] }, service: { startMs: 0 } as Service };
    const text = (unit: UnitFacts) => reasonText(evaluateUnit(service, unit, snapshot, 0)?.reason);
    expect(text(failed('pre', main))).toBe('failed');
    const trying = { active: 'activating', sub: 'auto-restart', restarts: 1 };
    expect(text(failed('pre', { ...trying, ...main }))).toBe('keeps restarting, 1 restart');
  });

  it('is asked about once for each run, and not where the main process has failed', async () => {
    const { ask, asked } = asking();
    await ask(failed('pre'));
    await ask(failed('pre'));
    expect(await ask(failed('post', { exitHow: 1, exitCode: 4 }))).toEqual(['exit 4']);
    expect(asked).toHaveLength(1);
    await ask(failed('pre', { invocation: 'b' }));
    expect(asked).toHaveLength(2);
  });
});
