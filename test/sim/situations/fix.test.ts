/** Runs the plan, its keys and the fix against the simulated cluster. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../src/act/plan/compare-plans.ts';
import { causesRemainingAfter } from '../../../src/act/plan/fix-steps.ts';
import { planAction } from '../../../src/act/plan/plan.ts';
import { rolloutText } from '../../../src/act/plan/rollout-text.ts';
import { plannedSteps } from '../../../src/act/plan/steps.ts';
import { fixActions, planRequest } from '../../../src/act/rollout/fix.ts';
import { createRollouts } from '../../../src/act/rollout/run.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import type { Action, Plan } from '../../../src/model/action.ts';
import { actionName, targetName } from '../../../src/model/actions/action-name.ts';
import { unitOn } from '../../../src/model/lookup.ts';
import { isUp } from '../../../src/model/unit-state.ts';
import { runCommand } from '../../../src/state/keys/run-command.ts';
import { outcomeOf } from '../../../src/state/outcome.ts';
import { cases, deepTest, enough } from '../../helpers/cases.ts';
import { type Incident, startIncident } from '../../unit/diagnose/situations/incident.ts';
import { SITUATIONS, type Situation } from '../../unit/diagnose/situations/table.ts';

const CHAINFIRE = 'chainfire.service';

/** Says yes to the fix. Only ssh and the audit are left out; `meanwhile` happens after the question. */
const fix = async ({ state, wait, run }: Incident, meanwhile = (): void => {}) => {
  const plan = planRequest({ verb: 'fix', cluster: state(), sudo: false });
  meanwhile();
  const sent: string[] = [];
  /** For each action that was sent, those that ran at that moment. */
  const concurrentActions: Record<string, readonly string[]> = {};
  const running = new Set<string>();
  const said: string[] = [];
  const listeners = new Set<() => void>();
  const pass = async (seconds: number): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    wait(seconds);
    for (const listener of [...listeners]) listener();
  };
  const execute = async (shown: Plan): Promise<Action> => {
    const { verb, target, units, starts, commands } = shown;
    const fresh = planAction({ verb, target, cluster: state(), sudo: false });
    expect([...fresh.refusals, ...objectionsSinceConfirmation(shown, fresh, 0)]).toEqual([]);
    sent.push(actionName(shown));
    concurrentActions[actionName(shown)] = [...running];
    running.add(actionName(shown));
    for (const command of commands) run(target.node, command);
    await pass(60);
    running.delete(actionName(shown));
    const isBack = (verb === 'bring-up' ? starts : units.slice(0, 1)).every((unit) =>
      isUp(unitOn(state(), target.node, unit)),
    );
    const outcome = isBack ? 'succeeded' : 'failed';
    return { id: actionName(shown), plan: shown, phase: 'done', startedAtMs: 0, outcome, message: outcome };
  };
  const now = (): number => state().atMs;
  const rollouts = createRollouts({
    clusterName: 'test',
    cluster: state,
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    pollNow: (node) => void (node === plan.targets[0]?.node && pass(2)),
    clock: { ...systemClock, now, monotonic: now, activeMs: now },
    audit: { write: async () => ({ ok: true }) },
    onRollout: (rollout) => said.push(rolloutText(rollout)),
    runner: { objections: () => [], cancel: () => {}, execute },
  });
  return { typed: plan.confirmationText, sent, concurrentActions, said, ...(await rollouts.execute(plan)) };
};

const expectShownOrder = ({
  plan,
  sent,
  concurrentActions,
  steps,
  message,
}: Awaited<ReturnType<typeof fix>>): void => {
  const stages = new Map(plan.steps.map((step) => [actionName(step.plan), step.stage]));
  // The steps of one stage are shown under one number, and run side by side.
  const shown = [...stages].flatMap(([name, stage]) => (sent.includes(name) ? [stage] : []));
  expect(sent.map((name) => stages.get(name))).toEqual(shown);
  for (const name of sent)
    for (const other of concurrentActions[name] ?? []) expect(stages.get(other)).toBe(stages.get(name));
  expect(message.includes('; not started ')).toBe(steps.some(({ state }) => state === 'skipped'));
};

describe('what the confirmation of the fix shows', () => {
  const runsAsShown = async ({ nodes, scenario, happens }: Situation): Promise<void> => {
    const incident = startIncident(nodes, scenario, 1);
    happens(incident);
    expectShownOrder(await fix(incident));
  };
  for (const situation of SITUATIONS)
    deepTest(`runs in that order: ${situation.name}`, () => runsAsShown(situation));

  it('has the members of a group that are down in one stage, and they start together', async () => {
    const incident = startIncident(5);
    for (const node of ['node02', 'node04']) incident.systemctl(node, 'stop', CHAINFIRE);
    for (const node of ['node01', 'node03']) incident.systemctl(node, 'stop', 'fiberlb.service');
    incident.wait(30);
    const ended = await fix(incident);
    expectShownOrder(ended);
    expect(ended.concurrentActions).toEqual({
      'bring-up node02': [],
      'bring-up node04': ['bring-up node02'],
      'restart fiberlb@node01': [],
      'restart fiberlb@node03': [],
    });
  });

  it('has the causes that no step is for', () => {
    const incident = startIncident();
    incident.systemctl('node02', 'stop', CHAINFIRE);
    incident.wait(30);
    const left = () =>
      causesRemainingAfter(
        incident.state(),
        planRequest({ verb: 'fix', cluster: incident.state(), sudo: false }),
      );
    expect(left()).toEqual([]);
    incident.unreachable('node03');
    incident.wait(60);
    expect(left().map(({ where }) => where)).toEqual(['node03']);
  });
});

describe('the order of the steps', () => {
  it('has a member that was stopped before one that fails at its start', () => {
    const incident = startIncident();
    incident.crash(CHAINFIRE, ['node02']);
    incident.systemctl('node03', 'stop', CHAINFIRE);
    incident.wait();
    expect(plannedSteps(incident.state())[0]).toMatchObject({
      message: 'start chainfire, flaredb, iam on node03',
      regains: ['chainfire', 'flaredb'],
    });
  });

  it.each([15, 90])('goes another way %i s after a try in vain', (seconds) => {
    const incident = startIncident();
    incident.crash(CHAINFIRE, ['node02', 'node03']);
    incident.wait();
    const first = (): string | undefined => fixActions(incident.state()).map(actionName)[0];
    expect(first()).toBe('restart chainfire@node02');
    incident.run('node02', ['systemctl', 'reset-failed', CHAINFIRE]);
    incident.systemctl('node02', 'restart', CHAINFIRE);
    incident.wait(seconds);
    expect(first()).toBe('restart chainfire@node03');
  });
});

describe('the fix', () => {
  it.each([
    ['quorum-loss', 12],
    // systemd is in the middle of a try.
    ['quorum-loss', 34],
    ['quorum-loss', 90],
    ['join-failure', 200],
  ] as const)('ends the incident %s of the demo, asked after %i s', async (scenario, seconds) => {
    const incident = startIncident(3, scenario);
    incident.wait(seconds);
    const ended = await fix(incident);
    expect(ended).toMatchObject({
      state: 'done',
      message: expect.stringMatching(/; nothing is down(?:$|; not started .* \(no longer needed\)$)/u),
    });
    expect(ended.typed).toBeUndefined();
    expect(incident.state().verdict).toBe('ok');
    expectShownOrder(ended);
  });

  it('does not guess which of two leaders to restart', async () => {
    const incident = startIncident(3, 'split-brain');
    incident.wait(30);
    expect(await fix(incident)).toMatchObject({ state: 'stopped', sent: [] });
  });

  it('goes on with the other steps after a failure, and is not done while something is down', async () => {
    const incident = startIncident();
    incident.crash(CHAINFIRE, ['node02']);
    incident.systemctl('node03', 'stop', 'fiberlb.service');
    incident.wait();
    const ended = await fix(incident);
    expect(ended.sent).toEqual(['restart chainfire@node02', 'restart fiberlb@node03']);
    expect(ended.state).toBe('stopped');
    expect(ended.message).toMatch(
      /^not fixed: .*; done restart fiberlb@node03; restart chainfire@node02: failed; not started bring up node02 \(.+\)$/u,
    );
  });

  it('names a step that it passes over, while it runs and in its result', async () => {
    const incident = startIncident();
    for (const node of ['node02', 'node03']) incident.systemctl(node, 'stop', 'fiberlb.service');
    incident.wait(30);
    const { said, message } = await fix(incident, () => {
      incident.systemctl('node02', 'start', 'fiberlb.service');
      incident.wait(30);
    });
    expect(said).toContain(
      'working on restart fiberlb@node03; skipped restart fiberlb@node02 (not needed at present)',
    );
    expect(message).toMatch(/; nothing is down; not started restart fiberlb@node02 \(no longer needed\)$/u);
  });

  it('sends nothing that was not shown, or that is no longer needed', async () => {
    const incident = startIncident();
    incident.systemctl('node02', 'stop', 'fiberlb.service');
    incident.systemctl('node03', 'stop', 'fiberlb.service');
    incident.wait(30);
    const ended = await fix(incident, () => {
      incident.systemctl('node03', 'start', 'fiberlb.service');
      incident.systemctl('node01', 'stop', 'fiberlb.service');
      incident.wait(30);
    });
    expect(ended.sent).toEqual(['restart fiberlb@node02']);
    expect(ended).toMatchObject({ state: 'stopped', message: expect.stringMatching(/^not fixed: /u) });
  });
});

it('the guard accepts the first action of any broken cluster, and the keys ask for that action', () => {
  const fault = fc.record({
    kind: fc.constantFrom('crash', 'stop', 'kill', 'mask', 'no-ssh', 'unreachable', 'slow'),
    service: fc.constantFrom('chainfire', 'flaredb', 'iam', 'fiberlb'),
    node: fc.constantFrom('node01', 'node02', 'node03'),
  });
  let withAction = 0;
  const property = fc.property(
    fc.array(fault, { minLength: 1, maxLength: 4 }),
    fc.constantFrom(4, 20, 70),
    (faults, seconds) => {
      const incident = startIncident();
      for (const { kind, service, node } of faults) {
        const unit = `${service}.service`;
        if (kind === 'crash') incident.crash(unit, [node]);
        else if (kind === 'stop') incident.systemctl(node, 'stop', unit);
        else if (kind === 'kill') incident.kill(unit, node);
        else if (kind === 'no-ssh') incident.noSsh(node);
        else if (kind === 'unreachable') incident.unreachable(node);
        else if (kind === 'slow') incident.slow(service, [node], 2000);
        else {
          incident.changeSnapshot(node, (snapshot) => ({
            ...snapshot,
            units: snapshot.units.map((one) => (one.unit === unit ? { ...one, load: 'masked' } : one)),
          }));
        }
      }
      incident.wait(seconds);
      const cluster = incident.state();
      const steps = plannedSteps(cluster);
      const { action, lastResort } = steps.find((step) => step.action !== undefined) ?? {};
      if (action === undefined) return;
      withAction += 1;
      expect(planAction({ ...action, cluster, sudo: true }).refusals).toEqual([]);
      const press = (state = incident.known(), command: Parameters<typeof runCommand>[1] = 'next-steps') =>
        outcomeOf(runCommand(state, command));
      const above = steps.slice(
        0,
        steps.findIndex((step) => step.action === action),
      );
      const onStep = above.reduce((state) => press(state, 'move-down').state, press().state);
      expect(press(onStep, 'open').effects).toEqual([{ kind: 'plan', request: action }]);
      expect(steps[0]?.lastResort).toBe(false);
      if (lastResort) return void expect(fixActions(cluster)).not.toContain(action);
      const whole = planRequest({ verb: 'fix', cluster, sudo: true });
      const [first = action] = above.length > 0 ? fixActions(cluster) : [];
      // An action that would interrupt a running job needs the typed name, so the fix leaves it to the operator.
      const leftOut = whole.leftOut.find(({ target }) => targetName(target) === targetName(first.target));
      if (leftOut?.why.endsWith('it is a job that has not finished')) return;
      expect(whole.refusals).toEqual([]);
      expect(whole.steps[0]?.plan).toMatchObject(first);
    },
  );
  fc.assert(property, { numRuns: cases(150, 10) });
  expect(withAction).toBeGreaterThan(enough(50));
});

it('starts no unit that was stopped as maintenance', () => {
  const incident = startIncident();
  incident.systemctl('node03', 'stop', CHAINFIRE);
  incident.wait();
  const cluster = incident.state();
  const [shown] = planRequest({ verb: 'fix', cluster, sudo: false }).steps;
  const work = {
    target: { kind: 'instance', service: 'flaredb', node: 'node03' },
    by: 'mara',
    untilMs: Infinity,
  } as const;
  const facts = { ...cluster.facts, maintenance: new Map([['node03', [work]]]) };
  const { steps, leftOut } = planRequest({ verb: 'fix', cluster: { ...cluster, facts }, sudo: false });
  expect(shown?.plan.starts).toContain('flaredb.service');
  expect(steps.flatMap(({ plan }) => plan.starts)).not.toContain('flaredb.service');
  expect(leftOut).toEqual([
    { target: shown?.plan.target, why: 'it would start a unit that is down for maintenance' },
  ]);
});
