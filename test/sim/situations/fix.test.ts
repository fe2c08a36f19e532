/**
 * Tests the fix, which runs all proposed repair steps after one confirmation. An `Incident` is a simulated demo
 * cluster with fault injection; its `wait` takes seconds.
 */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../src/act/plan/compare-plans.ts';
import { isStepFor, outageCauses } from '../../../src/act/plan/fix-scope.ts';
import { causesRemainingAfter, fixActions, recommendedActions } from '../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../src/act/plan/plan.ts';
import { rolloutText } from '../../../src/act/plan/rollout-text.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { undoneStops } from '../../../src/act/plan/undone-stops.ts';
import { planRequest } from '../../../src/act/rollout/fix.ts';
import { createRollouts } from '../../../src/act/rollout/run.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Action, Plan } from '../../../src/model/action.ts';
import { actionName, targetName } from '../../../src/model/actions/action-name.ts';
import { unitOn } from '../../../src/model/lookup.ts';
import { isUp } from '../../../src/model/unit-state.ts';
import { needsFix } from '../../../src/state/keys/conditions.ts';
import { runCommand } from '../../../src/state/keys/run-command.ts';
import { outcomeOf } from '../../../src/state/outcome.ts';
import { caseCount, deepTest, minMatchingCases } from '../../helpers/cases.ts';
import { type Incident, startIncident } from '../../unit/diagnose/situations/incident.ts';
import { SITUATIONS, type Situation } from '../../unit/diagnose/situations/table.ts';

const CHAINFIRE = 'chainfire.service';

/** Takes the unit and its dependants down as if the boot had not started them. The fix would not undo a stop. */
const leaveUnstarted = (incident: Incident, node: string, unit: string): void => {
  incident.systemctl(node, 'stop', unit);
  incident.changeSnapshot(node, (snapshot) => ({
    ...snapshot,
    units: snapshot.units.map((one) => (isUp(one) ? one : { ...one, activeExitMs: undefined })),
  }));
};

/** Plans and runs the fix, without ssh and the audit log. `meanwhile` runs between the planning and the execution. */
const runFix = async ({ state, wait, run }: Incident, meanwhile = (): void => {}) => {
  const plan = planRequest({ verb: 'fix', cluster: state(), sudo: false });
  meanwhile();
  const sent: string[] = [];
  /** For each action that was sent, those that ran at that moment. */
  const concurrentActions: Record<string, readonly string[]> = {};
  const running = new Set<string>();
  const sentAtMs: Record<string, number> = {};
  const progressTexts: string[] = [];
  const listeners = new Set<() => void>();
  const advanceSeconds = async (seconds: number): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    wait(seconds);
    for (const listener of [...listeners]) listener();
  };
  const execute = async (confirmedPlan: Plan): Promise<Action> => {
    const { verb, target, units, starts, commands } = confirmedPlan;
    const fresh = planAction({ verb, target, cluster: state(), sudo: false });
    expect([...fresh.refusals, ...objectionsSinceConfirmation(confirmedPlan, fresh, 0)]).toEqual([]);
    sent.push(actionName(confirmedPlan));
    concurrentActions[actionName(confirmedPlan)] = [...running];
    running.add(actionName(confirmedPlan));
    sentAtMs[actionName(confirmedPlan)] = state().atMs;
    for (const command of commands) run(target.node, command);
    await advanceSeconds(60);
    running.delete(actionName(confirmedPlan));
    const hasRecovered = (verb === 'bring-up' ? starts : units.slice(0, 1)).every((unit) =>
      isUp(unitOn(state(), target.node, unit)),
    );
    const outcome = hasRecovered ? 'succeeded' : 'failed';
    return {
      id: actionName(confirmedPlan),
      plan: confirmedPlan,
      phase: 'done',
      startedAtMs: 0,
      outcome,
      message: outcome,
    };
  };
  const now = (): number => state().atMs;
  const rollouts = createRollouts({
    clusterName: 'test',
    cluster: state,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    pollNow: (node) => void (node === plan.targets[0]?.node && advanceSeconds(2)),
    clock: { ...systemClock, now, monotonic: now, activeMs: now },
    audit: { write: async () => ({ ok: true }) },
    onRollout: (rollout) => progressTexts.push(rolloutText(rollout)),
    runner: { objections: () => [], cancel: () => {}, retract: async (action) => action, execute },
  });
  return {
    confirmationText: plan.confirmationText,
    sent,
    sentAtMs,
    concurrentActions,
    progressTexts,
    ...(await rollouts.execute(plan)),
  };
};

const skippedSteps = ({ steps }: Awaited<ReturnType<typeof runFix>>): readonly string[] =>
  steps.flatMap(({ state, plan, skipReason = '' }) =>
    state === 'skipped' ? `${actionName(plan)}: ${skipReason}` : [],
  );

/** Expects the steps to have run in the order that the confirmation displayed. */
const expectPlannedOrder = ({
  plan,
  sent,
  sentAtMs,
  concurrentActions,
}: Awaited<ReturnType<typeof runFix>>): void => {
  const stages = new Map(plan.steps.map((step) => [actionName(step.plan), step.stage]));
  // The steps of one stage are shown under one number, and run side by side.
  const plannedStages = [...stages].flatMap(([name, stage]) => (sent.includes(name) ? [stage] : []));
  expect(sent.map((name) => stages.get(name))).toEqual(plannedStages);
  // A step of an earlier stage is overtaken only once it has waited for 10 s.
  for (const name of sent) {
    const isRecent = (other: string): boolean => Number(sentAtMs[name]) - Number(sentAtMs[other]) < 10_000;
    for (const other of concurrentActions[name]?.filter(isRecent) ?? [])
      expect(stages.get(other)).toBe(stages.get(name));
  }
};

describe('the plan of the fix', () => {
  const expectFixRunsInOrder = async ({ nodes, scenario, injectFaults }: Situation): Promise<void> => {
    const incident = startIncident(nodes, scenario, 1);
    injectFaults(incident);
    expectPlannedOrder(await runFix(incident));
  };
  for (const situation of SITUATIONS)
    deepTest(`runs in the displayed order: ${situation.name}`, () => expectFixRunsInOrder(situation));

  it('the plan of the fix starts the missing members of a quorum in parallel, and leaves an unrelated stop alone', async () => {
    const incident = startIncident(5);
    for (const node of ['node02', 'node04']) leaveUnstarted(incident, node, CHAINFIRE);
    for (const node of ['node01', 'node03']) incident.systemctl(node, 'stop', 'fiberlb.service');
    incident.wait(30);
    const result = await runFix(incident);
    expectPlannedOrder(result);
    expect(result.concurrentActions).toEqual({
      'bring-up node02': [],
      'bring-up node04': ['bring-up node02'],
    });
    expect(result.message).toMatch(/left alone: .*fiberlb/u);
  });

  it('the plan of the fix lists the causes that none of its steps repairs', () => {
    const incident = startIncident();
    leaveUnstarted(incident, 'node02', CHAINFIRE);
    incident.wait(30);
    const remainingCauses = () =>
      causesRemainingAfter(
        incident.state(),
        planRequest({ verb: 'fix', cluster: incident.state(), sudo: false }),
      );
    expect(remainingCauses()).toEqual([]);
    incident.makeUnreachable('node03');
    incident.wait(60);
    expect(remainingCauses().map(({ where }) => where)).toEqual(['node03']);
  });
});

describe('the order of the steps', () => {
  it('the next steps put the start of a stopped quorum member before the repair of a crashing member', () => {
    const incident = startIncident();
    incident.crash(CHAINFIRE, ['node02']);
    incident.systemctl('node03', 'stop', CHAINFIRE);
    incident.wait();
    expect(plannedSteps(incident.state())[0]).toMatchObject({
      message: 'start chainfire, flaredb, iam on node03',
      regains: ['chainfire', 'flaredb'],
    });
  });

  it.each([15, 90])(
    'when a restart fails to repair one of two crashed members, the fix puts the other member first (%i s later)',
    (seconds) => {
      const incident = startIncident();
      incident.crash(CHAINFIRE, ['node02', 'node03']);
      incident.wait();
      const first = (): string | undefined => recommendedActions(incident.state()).map(actionName)[0];
      expect(first()).toBe('restart chainfire@node02');
      incident.run('node02', ['systemctl', 'reset-failed', CHAINFIRE]);
      incident.systemctl('node02', 'restart', CHAINFIRE);
      incident.wait(seconds);
      expect(first()).toBe('restart chainfire@node03');
    },
  );
});

describe('the fix', () => {
  it.each([
    ['quorum-loss', 12],
    // systemd is in the middle of a try.
    ['quorum-loss', 34],
    ['quorum-loss', 90],
    ['join-failure', 200],
  ] as const)(
    'the fix makes a broken demo cluster healthy (scenario: %s, requested after %i s)',
    async (scenario, seconds) => {
      const incident = startIncident(3, scenario);
      incident.wait(seconds);
      const result = await runFix(incident);
      expect(result).toMatchObject({ state: 'done', message: 'nothing is down' });
      for (const { skipReason } of result.steps.filter(({ state }) => state === 'skipped'))
        expect(skipReason).toBe('no longer needed');
      expect(result.confirmationText).toBeUndefined();
      expect(incident.state().verdict).toBe('ok');
      expectPlannedOrder(result);
    },
  );

  it('when a quorum has two leaders, the fix restarts neither leader', async () => {
    const incident = startIncident(3, 'split-brain');
    incident.wait(30);
    expect(await runFix(incident)).toMatchObject({ state: 'stopped', sent: [] });
  });

  it('when one step fails, the fix runs the independent steps and ends with "not fixed"', async () => {
    const incident = startIncident();
    incident.crash(CHAINFIRE, ['node02']);
    leaveUnstarted(incident, 'node03', CHAINFIRE);
    incident.wait();
    const result = await runFix(incident);
    expect(result.sent).toEqual(['bring-up node03', 'restart chainfire@node02']);
    expect(result.state).toBe('stopped');
    expect(result.message).toBe('not fixed: restart chainfire@node02: failed');
    expect(skippedSteps(result)).toEqual([expect.stringMatching(/^bring-up node02: ./u)]);
  });

  it('when a step is no longer needed, the fix reports the skipped step in its progress and among its steps', async () => {
    const incident = startIncident();
    for (const node of ['node02', 'node03']) leaveUnstarted(incident, node, 'fiberlb.service');
    incident.wait(30);
    const result = await runFix(incident, () => {
      incident.systemctl('node02', 'start', 'fiberlb.service');
      incident.wait(30);
    });
    expect(result.progressTexts).toContain(
      'working on restart fiberlb@node03; skipped restart fiberlb@node02 (not needed at present)',
    );
    expect(result.message).toBe('nothing is down');
    expect(skippedSteps(result)).toEqual(['restart fiberlb@node02: no longer needed']);
  });

  it('the fix restarts neither a service that recovered after the confirmation nor a service that stopped after the confirmation', async () => {
    const incident = startIncident();
    leaveUnstarted(incident, 'node02', 'fiberlb.service');
    leaveUnstarted(incident, 'node03', 'fiberlb.service');
    incident.wait(30);
    const result = await runFix(incident, () => {
      incident.systemctl('node03', 'start', 'fiberlb.service');
      incident.systemctl('node01', 'stop', 'fiberlb.service');
      incident.wait(30);
    });
    expect(result.sent).toEqual(['restart fiberlb@node02']);
    expect(result).toMatchObject({ state: 'stopped', message: expect.stringMatching(/^not fixed: /u) });
  });
});

type Fault = { readonly kind: string; readonly service: string; readonly node: string };

const injectFault = (incident: Incident, { kind, service, node }: Fault): void => {
  const unit = `${service}.service`;
  if (kind === 'crash') incident.crash(unit, [node]);
  else if (kind === 'stop') incident.systemctl(node, 'stop', unit);
  else if (kind === 'unstarted') leaveUnstarted(incident, node, unit);
  else if (kind === 'kill') incident.kill(unit, node);
  else if (kind === 'no-ssh') incident.refuseSsh(node);
  else if (kind === 'unreachable') incident.makeUnreachable(node);
  else if (kind === 'slow') incident.slowDown(service, [node], 2000);
  else {
    incident.changeSnapshot(node, (snapshot) => ({
      ...snapshot,
      units: snapshot.units.map((one) => (one.unit === unit ? { ...one, load: 'masked' } : one)),
    }));
  }
};

it('for random faults, the first action in the next steps is never refused, and can be planned from that list', async () => {
  const fault = fc.record({
    kind: fc.constantFrom('crash', 'stop', 'unstarted', 'kill', 'mask', 'no-ssh', 'unreachable', 'slow'),
    service: fc.constantFrom('chainfire', 'flaredb', 'iam', 'fiberlb'),
    node: fc.constantFrom('node01', 'node02', 'node03'),
  });
  let casesWithFix = 0;
  const property = fc.property(
    fc.array(fault, { minLength: 1, maxLength: 4 }),
    fc.constantFrom(4, 20, 70),
    (faults, seconds) => {
      const incident = startIncident();
      for (const injected of faults) injectFault(incident, injected);
      incident.wait(seconds);
      const cluster = incident.state();
      const steps = plannedSteps(cluster);
      const { action, lastResort } = steps.find((step) => step.action !== undefined) ?? {};
      if (action === undefined) return;
      expect(planAction({ ...action, cluster, sudo: true }).refusals).toEqual([]);
      const press = (state = incident.appState(), command: Parameters<typeof runCommand>[1] = 'next-steps') =>
        outcomeOf(runCommand(state, command));
      const earlierSteps = steps.slice(
        0,
        steps.findIndex((step) => step.action === action),
      );
      const onStep = earlierSteps.reduce((state) => press(state, 'move-down').state, press().state);
      expect(press(onStep, 'open').effects).toEqual([{ kind: 'plan', request: action }]);
      expect(steps[0]?.lastResort).toBe(false);
      if (lastResort) return void expect(recommendedActions(cluster)).not.toContain(action);
      if (`${needsFix(incident.appState())}`.startsWith('No step repairs the outage in the headline'))
        return void expect(
          steps.filter((step) => step.action && isStepFor(outageCauses(cluster), step)),
        ).toEqual([]);
      const fixPlan = planRequest({ verb: 'fix', cluster, sudo: true });
      const [first = action] = earlierSteps.length > 0 ? fixActions(cluster) : [];
      // An action that would interrupt a running job needs the typed name, so the fix leaves it to the operator.
      const leftOut = fixPlan.leftOut.find(({ target }) => targetName(target) === targetName(first.target));
      if (leftOut?.why.endsWith('it is a job that has not finished')) return;
      // The same holds for a start that undoes a stop. A bring-up is limited to the other units.
      if (undoneStops(cluster, planAction({ ...first, cluster, sudo: true }).changes).length > 0)
        return void expect(fixPlan.steps.flatMap(({ plan }) => undoneStops(cluster, plan.changes))).toEqual(
          [],
        );
      casesWithFix += 1;
      expect(fixPlan.refusals).toEqual([]);
      expect(fixPlan.steps[0]?.plan).toMatchObject(first);
    },
  );
  await fc.assert(property, { numRuns: caseCount(150, 10) });
  expect(casesWithFix).toBeGreaterThan(minMatchingCases(50));
});

it('the fix does not start a unit that is down for maintenance', () => {
  const incident = startIncident();
  leaveUnstarted(incident, 'node03', CHAINFIRE);
  incident.wait();
  const cluster = incident.state();
  const [originalStep] = planRequest({ verb: 'fix', cluster, sudo: false }).steps;
  const maintenanceWindow = {
    target: { kind: 'instance', service: 'flaredb', node: 'node03' },
    by: 'mara',
    untilMs: Infinity,
  } as const;
  const facts = { ...cluster.facts, maintenance: new Map([['node03', [maintenanceWindow]]]) };
  const { steps, leftOut } = planRequest({ verb: 'fix', cluster: { ...cluster, facts }, sudo: false });
  expect(originalStep?.plan.starts).toContain('flaredb.service');
  expect(steps.flatMap(({ plan }) => plan.starts)).not.toContain('flaredb.service');
  expect(leftOut).toEqual([
    { target: originalStep?.plan.target, why: 'it would start a unit that is down for maintenance' },
  ]);
});
