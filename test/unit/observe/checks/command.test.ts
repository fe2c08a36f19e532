/**
 * Tests health checks that run a command on the node, with the built-in checks for Slurm 22.05, munge and sssd. The
 * failure `not-sent` means that ssh did not deliver the command, and `not-run` that the node could not start it.
 */
import { describe, expect, it } from 'vitest';
import { knownSoftware } from '../../../../src/config/topology/known-software.ts';
import { loadTopology } from '../../../../src/config/topology/load.ts';
import { checkSchema } from '../../../../src/config/topology/schema.ts';
import { evaluateCheck } from '../../../../src/diagnose/health/check-verdict.ts';
import { withCheckResult } from '../../../../src/facts/fold-facts.ts';
import type { CheckFacts } from '../../../../src/model/cluster.ts';
import type { ProbeResult, UnitFacts } from '../../../../src/model/observation.ts';
import { readCommand } from '../../../../src/observe/checks/command.ts';
import { failedProbeResult } from '../../../helpers/sample-cluster.ts';
import { STOPPED_WORKER } from '../../../helpers/worker-pool.ts';
import {
  afterPolls,
  type CheckResponder,
  instanceStateIn,
  makeUnit,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';
import { loopbackTarget } from './target.ts';

const specOf = (unit: string, id: string) => {
  const spec = checkSchema.parse(knownSoftware(`${unit}.service`)?.commands?.find((one) => one.id === id));
  if (spec.kind !== 'command') throw new Error(`${id} is no command`);
  return spec;
};

const NO_DATABASE = 'sacctmgr: error: Sending PersistInit msg: Unable to connect to database';
const DOWN = 'Slurmctld(primary) at node01 is DOWN';

describe('a command check', () => {
  it.each([
    ['slurmd', 'controller', 0, 'Slurmctld(primary) at node01 is UP\n', '', undefined],
    ['slurmd', 'controller', 1, `${DOWN}\n`, '', DOWN],
    ['slurmd', 'state', 0, 'drained: test\n', '', undefined],
    ['slurmd', 'state', 0, 'down: broken\n', '', 'says "down: broken"'],
    ['slurmd', 'state', 0, 'idle*: none\n', '', 'says "idle*: none"'],
    [
      'slurmctld',
      'nodes',
      0,
      'partition up, nodes down*:Not responding\npartition up, nodes idle:none\n',
      '',
      undefined,
    ],
    ['slurmdbd', 'query', 1, '', `sacctmgr: error: slurm_persist_conn_open: …\n${NO_DATABASE}`, NO_DATABASE],
    ['sssd', 'lookup', 2, '', '', undefined],
  ])(
    'a built-in command check passes or fails according to exit code and output: %s (%s), exit code %i, output %j',
    (unit, id, exit, stdout, stderr, detail) => {
      expect(readCommand(specOf(unit, id), exit, stdout, stderr).failure?.detail).toBe(detail);
    },
  );

  it.each([
    [['hung', 'hung'], 'failing'],
    [['not-sent'], 'ok'],
    [['not-sent', 'not-sent'], 'unknown'],
    [['not-run'], 'unknown'],
  ] as const)(
    'a command check fails after repeated hangs, and becomes unknown if the command cannot be run: the failures %j give %s',
    (kinds, verdict) => {
      const passed: ProbeResult = {
        ok: true,
        atMs: 0,
        phases: { totalMs: 2000 },
        response: { kind: 'text', body: '' },
      };
      const initialFacts: CheckFacts = {
        target: loopbackTarget(0, specOf('munge', 'sign')),
        failuresInRow: 0,
        passesInRow: 0,
        history: [],
      };
      const facts = [passed, passed, ...kinds.map((kind) => failedProbeResult(1, kind, ''))].reduce(
        withCheckResult,
        initialFacts,
      );
      const defaultSchedule = { intervalMs: 2000, timeoutMs: 1500, fall: 2 };
      expect(evaluateCheck(initialFacts.target.id, 'sign', facts, defaultSchedule, 2).state.verdict).toBe(
        verdict,
      );
      // The longest pause after a hang does not make it stale.
      if (kinds[0] === 'hung')
        expect(
          evaluateCheck(initialFacts.target.id, 'sign', facts, defaultSchedule, 80_000).state.verdict,
        ).toBe(verdict);
    },
  );
});

describe('a service with a command check', () => {
  const loaded = loadTopology({
    text: 'name: t\nservices: [{ name: munge, unit: munge.service, checks: [{ id: a, kind: command, run: [munge] }] }]',
  });
  const instanceWith = (facts: Partial<UnitFacts>, responses?: CheckResponder) => {
    if (!loaded.ok) throw new Error('the topology is wrong');
    const world = withSnapshot(worldWithNodes(1, undefined, loaded.topology), 'node01', [
      makeUnit('munge', facts),
    ]);
    return instanceStateIn(afterPolls(world, 2, responses), 'munge@node01');
  };

  it('a service with a command check is down while its unit is stopped, whatever the result of the command', () => {
    expect(instanceWith(STOPPED_WORKER).verdict).toBe('down');
    expect(
      instanceWith(STOPPED_WORKER, (_, atMs) => failedProbeResult(atMs, 'status', 'no socket')).verdict,
    ).toBe('down');
  });

  it('a service with a command check is down with a timeout if the command hangs', () => {
    expect(instanceWith({}, (_, atMs) => failedProbeResult(atMs, 'hung', ''))).toMatchObject({
      verdict: 'down',
      reason: { kind: 'no-answer', failure: 'timeout' },
    });
  });
});
