/** Runs the proposed next steps in order and checks that the cluster is healthy afterwards. */
import { describe, expect, test } from 'vitest';
import { planAction } from '../../src/act/plan/plan.ts';
import { actionsFor, plannedSteps } from '../../src/act/plan/steps.ts';
import { concurrentLeadersOf } from '../../src/diagnose/health/split.ts';
import { loneLeader, saferActionText } from '../../src/diagnose/steps/alternatives.ts';
import type { NextStep } from '../../src/diagnose/steps/proposal.ts';
import type { Plan } from '../../src/model/action.ts';
import { restartStep } from '../helpers/screen-text.ts';
import { type Incident, startIncident } from '../unit/diagnose/situations/incident.ts';
import { SITUATIONS, type Situation } from '../unit/diagnose/situations/table.ts';

const stepsOf = (incident: Incident): readonly NextStep[] => plannedSteps(incident.state());

const planOf = (incident: Incident, { action }: NextStep): Plan | undefined =>
  action && planAction({ ...incident.known(), ...action, sudo: false });

/** Only causes of these kinds can be fixed with commands. */
const BY_KEYBOARD: ReadonlySet<string> = new Set(['failed', 'stopped', 'left-behind', 'step']);

const isMendable = ({ causes }: Situation): boolean =>
  causes.length > 0 && causes.every((cause) => BY_KEYBOARD.has(cause.split(' ')[0] ?? ''));

/** If this many rounds are not enough, the proposals go in circles. */
const ROUNDS = 4;
const SETTLED_S = 60;

describe.each(SITUATIONS.filter(isMendable))('$name', ({ nodes, scenario, happens }) => {
  test('is fixed by the proposed next steps', () => {
    const incident = startIncident(nodes, scenario, 1);
    happens(incident);
    for (let round = 0; round < ROUNDS && stepsOf(incident).length > 0; round += 1) {
      // The first step that needs no manual work.
      const first = stepsOf(incident).find(({ action }) => action !== undefined);
      for (const step of stepsOf(incident)) {
        // As the fix does, this also reruns a unit that systemd keeps restarting.
        const [action] = actionsFor(incident.state(), step);
        const plan = planOf(incident, { ...step, action });
        if (step.id === first?.id) expect(plan?.refusals, step.message).toEqual([]);
        if (plan === undefined || plan.refusals.length > 0) continue;
        for (const command of plan.commands) incident.run(step.nodes[0] ?? '', command);
        incident.wait(SETTLED_S);
      }
    }
    expect(incident.state().causes.map(({ id }) => id)).toEqual([]);
    expect(incident.state().verdict).toBe('ok');
  });
});

test('two leaders need a search for the network fault first, and a restart only as a last resort', () => {
  const split = SITUATIONS.find(({ name }) => name === 'two leaders');
  if (split === undefined) throw new Error('no such situation');
  const incident = startIncident(split.nodes, split.scenario);
  split.happens(incident);
  const [cut, restart, ...others] = stepsOf(incident);
  expect(cut).toMatchObject({
    message: expect.stringMatching(/^find the network fault between node01 and node0[23]$/u),
    why: 'changes on one side may be lost',
  });
  expect(cut).not.toHaveProperty('action');
  expect(restart).toMatchObject({
    message: restartStep('chainfire', 'node01'),
    why: 'this leader has the smallest group',
    lastResort: true,
  });
  expect(others).toEqual([]);
  // The restart key proposes the same leader. Both ask for the service's name, not for a plain yes.
  const plan = restart && planOf(incident, restart);
  expect(plan).toMatchObject({ risk: { kind: 'split' }, confirmationText: 'chainfire' });
  const { cluster } = incident.known();
  expect(loneLeader('chainfire', cluster)?.node).toBe('node01');
  const [one, other] = concurrentLeadersOf(cluster.services.get('chainfire') ?? {});
  for (const node of ['node01', 'node02', 'node03']) {
    const any = planOf(incident, {
      ...(restart as NextStep),
      action: { verb: 'restart', target: { kind: 'instance', service: 'chainfire', node } },
    });
    expect(any).toMatchObject({ risk: { kind: 'split' }, confirmationText: 'chainfire' });
    expect(any && saferActionText(any, cluster)).toBe(
      `find the network fault between ${one} and ${other} first: changes on one side may be lost`,
    );
  }
});
