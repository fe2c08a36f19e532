/**
 * Tests properties of the diagnosis that must hold in every situation, and for any pair of failures. Each situation
 * injects a named failure. An `Incident` is a simulated demo cluster with fault injection; its `wait` takes seconds.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { evaluateCluster } from '../../../src/diagnose/evaluate.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import { caseCount } from '../../helpers/cases.ts';
import { startIncident } from '../../unit/diagnose/situations/incident.ts';
import { SITUATIONS } from '../../unit/diagnose/situations/table.ts';

const stepsOf = (cluster: Cluster): readonly string[] => plannedSteps(cluster).map(({ id }) => id);

describe.each(SITUATIONS)('$name', ({ nodes = 3, scenario, injectFaults, causes }) => {
  test('a newly started console proposes the same next steps as a long-running console', () => {
    const incident = startIncident(nodes, scenario);
    injectFaults(incident);
    const previous = evaluateCluster({ ...incident.state(), nowMs: incident.state().atMs });
    // Two leaders count only if a second poll confirms them.
    incident.wait(4);
    const longRunningState = incident.state();
    expect(stepsOf(evaluateCluster({ ...longRunningState, nowMs: longRunningState.atMs, previous }))).toEqual(
      stepsOf(longRunningState),
    );
  });

  const isRepairable = causes.length > 0 && causes.every((cause) => /^(?:failed|step)/u.test(cause));
  test.runIf(isRepairable)(
    'while the faults are repaired, the headline always has an explanation, and once healthy the cluster stays healthy',
    () => {
      const incident = startIncident(nodes, scenario);
      injectFaults(incident);
      incident.repairAll();
      const headlines = Array.from({ length: 60 }, () => {
        incident.wait(1);
        return incident.state().headline;
      });
      expect(headlines.filter(({ isUnexplained }) => isUnexplained)).toEqual([]);
      const verdicts = headlines.map(({ verdict }) => verdict);
      expect(new Set(verdicts.slice(verdicts.indexOf('ok')))).toEqual(new Set(['ok']));
    },
  );
});

test('two services that fail on one node with different exit codes, or at different times, are two causes', async () => {
  const codes = fc.integer({ min: 1, max: 9 });
  await fc.assert(
    fc.property(codes, codes, fc.constantFrom(0, 4, 30), (first, second, apartSeconds) => {
      fc.pre(first !== second || apartSeconds === 30);
      const { crash, wait, state } = startIncident();
      crash('fiberlb.service', ['node02'], first);
      wait(apartSeconds);
      crash('lightningstor.service', ['node02'], second);
      wait();
      const exitCodesByService = state().causes.map(({ services, reason }) => [
        services.join(),
        reason?.kind === 'failed' && reason.end.exitCode,
      ]);
      expect(Object.fromEntries(exitCodesByService)).toEqual({ fiberlb: first, lightningstor: second });
    }),
    {
      numRuns: caseCount(10),
      examples: [
        [4, 4, 30],
        [4, 7, 0],
      ],
    },
  );
});
