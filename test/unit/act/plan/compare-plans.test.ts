/**
 * Tests `objectionsSinceConfirmation`, which compares the confirmed plan with the current plan just before the
 * command runs. Any objection refuses the action. Plans target app on node01 unless they name another target.
 */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { concurrentActionsSentence, concurrentActionTexts } from '../../../../src/act/plan/risk.ts';
import { LEASE_MS } from '../../../../src/act/run/lease-notes.ts';
import type { Action, Verb } from '../../../../src/model/action.ts';
import { runningAction, unmetCondition } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const RECHECK_HINT = ': check the plan again';
const THREE_VOTERS: Setup = {
  services: { app: { quorum: {}, checks: [{ id: 'page', kind: 'http', port: 80 }] } },
  nodes: 3,
};

describe('a confirmed action', () => {
  const services = { db: {}, app: { wants: ['db.service'] }, web: { requires: ['app.service'] } };
  const withStopped = (...names: string[]): Setup => ({
    services,
    units: Object.fromEntries(names.map((name) => [`${name}@node01`, STOPPED])),
  });
  const withUnmetCondition = (...units: string[]): Setup => ({
    services,
    observations: [unmetCondition(...units)],
  });
  const rebootsOnFailure = { settings: [settingsOf('app.service', { FailureAction: ['reboot'] })] };
  const peerFailed = { units: { 'app@node02': FAILED } };

  // biome-ignore format: one case in a line
  it.each<[label: string, verb: Verb, before: Setup, after: Setup, objection: string]>([
    ['a dependant has started', 'restart', withStopped('web'), withStopped(), 'it would stop web as well now'],
    ['a dependency has stopped', 'start', withStopped('app'), withStopped('app', 'db'), 'it would start db as well now'],
    ['its last peer has failed', 'restart', {}, peerFailed, 'it would stop the last working instance of app now'],
    ['its last peer has failed and another hazard was already accepted', 'restart', rebootsOnFailure, { ...rebootsOnFailure, ...peerFailed }, 'it would stop the last working instance of app now'],
    ['a condition has failed', 'restart', withUnmetCondition(), withUnmetCondition('app.service'), 'ConditionPathExists=/a'],
    ['a second condition has failed', 'restart', withUnmetCondition('app.service'), withUnmetCondition('app.service', 'web.service'), 'web'],
  ])('a confirmed action is refused if its plan became riskier because %s, but not if its plan became safer', (_, verb, before, after, objection) => {
    const saferPlan = planOn(smallCluster(before), verb);
const riskierPlan = planOn(smallCluster(after), verb);
    expect(objectionsSinceConfirmation(saferPlan, riskierPlan, 0)).toEqual([expect.stringContaining(objection)]);
    expect(objectionsSinceConfirmation(riskierPlan, riskierPlan, 0)).toEqual([]);
    expect(objectionsSinceConfirmation(riskierPlan, saferPlan, 0)).toEqual([]);
  });

  it('a confirmed action is not refused if its plan has since gained a .target unit, which runs no process', () => {
    const settings = [settingsOf('app.service', { ConsistsOf: ['a.target'] }), settingsOf('a.target')];
    const current = planOn(smallCluster({ settings }), 'restart');
    expect(current.changes).toHaveLength(2);
    expect(objectionsSinceConfirmation(planOn(smallCluster(), 'restart'), current, 0)).toEqual([]);
  });

  it.each([
    [['node02'], 'node02 is'],
    [['node02', 'node03'], 'node02 and node03 are'],
  ])(
    'a confirmed restart is refused if restarts on other nodes (%j) have used up the spare vote, and the refusal names those nodes',
    (nodes, subject) => {
      const cluster = smallCluster(THREE_VOTERS);
      const running = nodes.map((node) => runningAction(planOn(cluster, 'restart', `app@${node}`)));
      const current = planOn(cluster, 'restart', 'app@node01', { running });
      expect(objectionsSinceConfirmation(planOn(cluster, 'restart'), current, 0)).toEqual([
        `${subject} restarting, and it would break a quorum now${RECHECK_HINT}`,
      ]);
    },
  );
});

describe('an action of another console', () => {
  const WAIT_HINT = ': wait until it ends, or check the plan again';
  const THREE_STATELESS_NODES: Setup = { services: { app: {}, web: {}, db: {} }, nodes: 3 };
  /** Plans `localVerb` twice: before and while Alice runs `verb` on `target` from another console. */
  const plansBeforeAndDuring = (
    setup: Setup,
    localVerb: Verb,
    verb: Verb,
    target: string,
    fields: Partial<Action> = {},
  ) => {
    const cluster = smallCluster(setup);
    const running = [
      runningAction(planOn(cluster, verb, target), { from: 'alice', startedAtMs: 1000, ...fields }),
    ];
    return [planOn(cluster, localVerb), planOn(cluster, localVerb, 'app@node01', { running })] as const;
  };

  it.each<[localVerb: Verb, verb: Verb, target: string, fields: Partial<Action>, expected: string]>([
    ['restart', 'restart', 'app@node01', {}, 'blocking'],
    ['restart', 'restart', 'node01', {}, 'blocking'],
    ['reload', 'reload', 'app@node01', {}, 'blocking'],
    ['restart', 'restart', 'app@node02', {}, 'displayed'],
    ['restart', 'reload', 'app@node02', {}, 'ignored'],
    ['reload', 'restart', 'app@node02', {}, 'ignored'],
    ['restart', 'restart', 'web@node01', {}, 'ignored'],
    ['restart', 'restart', 'app@node01', { phase: 'done' }, 'ignored'],
    ['restart', 'restart', 'app@node02', { from: undefined }, 'ignored'],
  ])(
    'a planned %s is blocked by another console acting on the same instance, but not on a peer (other action: %s of %s with %j, result: %s)',
    (localVerb, verb, target, fields, expected) => {
      const [confirmed, current] = plansBeforeAndDuring(
        THREE_STATELESS_NODES,
        localVerb,
        verb,
        target,
        fields,
      );
      expect(current.refusals).toEqual([]);
      expect(current.concurrentActions?.map(({ from }) => from)).toEqual(
        expected === 'ignored' ? undefined : ['alice'],
      );
      expect(current.confirmationText).toBe(expected === 'blocking' ? 'app' : undefined);
      expect(objectionsSinceConfirmation(confirmed, current, 0)).toHaveLength(
        expected === 'blocking' ? 1 : 0,
      );
      expect(objectionsSinceConfirmation(current, current, 0)).toEqual([]);
    },
  );

  it('a restart that has timed out can be retried on the same node', () => {
    const plans = plansBeforeAndDuring(THREE_VOTERS, 'restart', 'restart', 'app@node01', {
      hasTimedOut: true,
    });
    expect(objectionsSinceConfirmation(...plans, 0)).toEqual([]);
  });

  it('after the restart of one of three voters has timed out, a confirmed restart of a second voter is refused', () => {
    const plans = plansBeforeAndDuring(THREE_VOTERS, 'restart', 'restart', 'app@node02', {
      hasTimedOut: true,
    });
    expect(objectionsSinceConfirmation(...plans, 0)).toEqual([
      'alice tried restarting app@node02, which timed out but may still take effect, ' +
        `and this would break a quorum now: wait up to ${LEASE_MS / 1000} s, or check the plan again`,
    ]);
  });

  it("while another operator restarts one of three voters, a confirmed restart of a second voter is refused with that operator's name", () => {
    expect(
      objectionsSinceConfirmation(
        ...plansBeforeAndDuring(THREE_VOTERS, 'restart', 'restart', 'app@node02'),
        13_000,
      ),
    ).toEqual([
      `alice has been restarting app@node02 for 12 s, and this would break a quorum now${WAIT_HINT}`,
    ]);
  });

  it('a confirmed restart is refused if another console begins to restart the same instance, even if a higher risk was accepted', () => {
    expect(
      objectionsSinceConfirmation(
        ...plansBeforeAndDuring({ nodes: 1 }, 'restart', 'restart', 'app@node01'),
        13_000,
      ),
    ).toEqual([`alice has been restarting app@node01 for 12 s${WAIT_HINT}`]);
  });

  it('an action of another console is listed once, even if the action conflicts with two planned steps', () => {
    const [planAlone, planDuringAction] = plansBeforeAndDuring(
      THREE_STATELESS_NODES,
      'restart',
      'stop',
      'app@node02',
    );
    expect(concurrentActionTexts([planAlone, planDuringAction, planDuringAction], 6000)).toEqual([
      'alice has been stopping app@node02 for 5 s',
    ]);
    expect(concurrentActionsSentence([], { kind: 'quorum' }, 0)).toBe('');
  });
});
