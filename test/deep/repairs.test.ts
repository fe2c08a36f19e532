/**
 * Runs the proposed next steps in order and checks that the cluster is healthy afterwards. An `Incident` is a
 * simulated demo cluster with fault injection; its `wait` takes seconds.
 */
import { describe, expect, test } from 'vitest';
import { planAction } from '../../src/act/plan/plan.ts';
import { actionsFor, plannedSteps } from '../../src/act/plan/steps.ts';
import { concurrentLeadersOf } from '../../src/diagnose/health/split.ts';
import { loneLeader, saferActionText } from '../../src/diagnose/steps/alternatives.ts';
import type { NextStep } from '../../src/diagnose/steps/proposal.ts';
import type { Plan } from '../../src/model/action.ts';
import type { FindingKind } from '../../src/model/finding-kind.ts';
import { restartStep } from '../helpers/screen-text.ts';
import { type Incident, startIncident } from '../unit/diagnose/situations/incident.ts';
import { SITUATIONS, type Situation } from '../unit/diagnose/situations/table.ts';

const stepsOf = (incident: Incident): readonly NextStep[] => plannedSteps(incident.state());

const planOf = (incident: Incident, { action }: NextStep): Plan | undefined =>
  action && planAction({ ...incident.appState(), ...action, sudo: false });

/** Only causes of these kinds can be fixed with commands. */
const FIXABLE_CAUSE_KINDS: ReadonlySet<string> = new Set<FindingKind>([
  'failed',
  'stopped',
  'stopped-with-dependency',
  'boot-step-failed',
]);

const isFixable = ({ causes }: Situation): boolean =>
  causes.length > 0 && causes.every((cause) => FIXABLE_CAUSE_KINDS.has(cause.split(' ')[0] ?? ''));

/** If this many rounds are not enough, the proposals go in circles. */
const MAX_ROUNDS = 4;
const SETTLE_SECONDS = 60;

describe.each(SITUATIONS.filter(isFixable))('$name', ({ nodes, scenario, injectFaults }) => {
  test('running the commands of the proposed next steps makes the faulty cluster healthy', () => {
    const incident = startIncident(nodes, scenario, 1);
    injectFaults(incident);
    for (let round = 0; round < MAX_ROUNDS && stepsOf(incident).length > 0; round += 1) {
      // The first step that needs no manual work.
      const first = stepsOf(incident).find(({ action }) => action !== undefined);
      for (const step of stepsOf(incident)) {
        // As the fix does, this also reruns a unit that systemd keeps restarting.
        const [action] = actionsFor(incident.state(), step);
        const plan = planOf(incident, { ...step, action });
        if (step.id === first?.id) expect(plan?.refusals, step.message).toEqual([]);
        if (plan === undefined || plan.refusals.length > 0) continue;
        for (const command of plan.commands) incident.run(step.nodes[0] ?? '', command);
        incident.wait(SETTLE_SECONDS);
      }
    }
    expect(incident.state().causes.map(({ id }) => id)).toEqual([]);
    expect(incident.state().verdict).toBe('ok');
  });
});

test('with two leaders, the first step is to find the network fault, and a restart is the last resort', () => {
  const situation = SITUATIONS.find(({ name }) => name === 'two leaders');
  if (situation === undefined) throw new Error('no such situation');
  const incident = startIncident(situation.nodes, situation.scenario);
  situation.injectFaults(incident);
  const [findFaultStep, restart, ...others] = stepsOf(incident);
  expect(findFaultStep).toMatchObject({
    message: expect.stringMatching(/^find the network fault between node01 and node0[23]$/u),
    why: 'changes on one side may be lost',
  });
  expect(findFaultStep).not.toHaveProperty('action');
  expect(restart).toMatchObject({
    message: restartStep('chainfire', 'node01'),
    why: 'this leader has the smallest group',
    lastResort: true,
  });
  expect(others).toEqual([]);
  // The restart key proposes the same leader. Both ask for the service's name, not for a plain yes.
  const plan = restart && planOf(incident, restart);
  expect(plan).toMatchObject({ risk: { kind: 'split' }, confirmationText: 'chainfire' });
  const { cluster } = incident.appState();
  expect(loneLeader('chainfire', cluster)?.node).toBe('node01');
  const [firstLeader, secondLeader] = concurrentLeadersOf(cluster.services.get('chainfire') ?? {});
  for (const node of ['node01', 'node02', 'node03']) {
    const restartPlan = planOf(incident, {
      ...(restart as NextStep),
      action: { verb: 'restart', target: { kind: 'instance', service: 'chainfire', node } },
    });
    expect(restartPlan).toMatchObject({ risk: { kind: 'split' }, confirmationText: 'chainfire' });
    expect(restartPlan && saferActionText(restartPlan, cluster)).toBe(
      `find the network fault between ${firstLeader} and ${secondLeader} first: changes on one side may be lost`,
    );
  }
});
