/** Tests which changes between a confirmation and its command refuse the action. */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { foreignActionsSentence, foreignActionTexts } from '../../../../src/act/plan/risk.ts';
import type { Action, Verb } from '../../../../src/model/action.ts';
import { underWay, unmetCondition } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const AGAIN = ': check the plan again';
const voters: Setup = {
  services: { app: { quorum: {}, checks: [{ id: 'page', kind: 'http', port: 80 }] } },
  nodes: 3,
};

describe('a confirmed action', () => {
  const services = { db: {}, app: { wants: ['db.service'] }, web: { requires: ['app.service'] } };
  const stopped = (...names: string[]): Setup => ({
    services,
    units: Object.fromEntries(names.map((name) => [`${name}@node01`, STOPPED])),
  });
  const skipped = (...units: string[]): Setup => ({ services, observations: [unmetCondition(...units)] });
  const rebooting = { settings: [settingsOf('app.service', { FailureAction: ['reboot'] })] };
  const alone = { units: { 'app@node02': FAILED } };

  // biome-ignore format: one case in a line
  it.each<[string, Verb, Setup, Setup, string]>([
    ['a dependant has started', 'restart', stopped('web'), stopped(), 'it would stop web as well now'],
    ['a dependency has stopped', 'start', stopped('app'), stopped('app', 'db'), 'it would start db as well now'],
    ['its last peer has failed', 'restart', {}, alone, 'it would stop the last working instance of app now'],
    ['its last peer has failed beside a hazard', 'restart', rebooting, { ...rebooting, ...alone }, 'it would stop the last working instance of app now'],
    ['a condition has failed', 'restart', skipped(), skipped('app.service'), 'ConditionPathExists=/a'],
    ['a second condition has failed', 'restart', skipped('app.service'), skipped('app.service', 'web.service'), 'web'],
  ])('is refused if %s, but not after the reverse change', (_, verb, before, after, objection) => {
    const better = planOn(smallCluster(before), verb);
const worse = planOn(smallCluster(after), verb);
    expect(objectionsSinceConfirmation(better, worse, 0)).toEqual([expect.stringContaining(objection)]);
    expect(objectionsSinceConfirmation(worse, worse, 0)).toEqual([]);
    expect(objectionsSinceConfirmation(worse, better, 0)).toEqual([]);
  });

  it('is not refused for a further unit that runs no process', () => {
    const settings = [settingsOf('app.service', { ConsistsOf: ['a.target'] }), settingsOf('a.target')];
    const current = planOn(smallCluster({ settings }), 'restart');
    expect(current.changes).toHaveLength(2);
    expect(objectionsSinceConfirmation(planOn(smallCluster(), 'restart'), current, 0)).toEqual([]);
  });

  it.each([
    [['node02'], 'node02 is'],
    [['node02', 'node03'], 'node02 and node03 are'],
  ])('names the members %j, whose restart has taken the spare vote', (nodes, who) => {
    const cluster = smallCluster(voters);
    const running = nodes.map((node) => underWay(planOn(cluster, 'restart', `app@${node}`)));
    const current = planOn(cluster, 'restart', 'app@node01', { running });
    expect(objectionsSinceConfirmation(planOn(cluster, 'restart'), current, 0)).toEqual([
      `${who} restarting, and it would break a quorum now${AGAIN}`,
    ]);
  });
});

describe('an action of another console', () => {
  const WAIT = ': wait until it ends, or check the plan again';
  const spare: Setup = { services: { app: {}, web: {}, db: {} }, nodes: 3 };
  const plansBeside = (setup: Setup, own: Verb, verb: Verb, target: string, fields: Partial<Action> = {}) => {
    const cluster = smallCluster(setup);
    const running = [
      underWay(planOn(cluster, verb, target), { from: 'alice', startedAtMs: 1000, ...fields }),
    ];
    return [planOn(cluster, own), planOn(cluster, own, 'app@node01', { running })] as const;
  };

  it.each<[Verb, Verb, string, Partial<Action>, string]>([
    ['restart', 'restart', 'app@node01', {}, 'an obstacle'],
    ['restart', 'restart', 'node01', {}, 'an obstacle'],
    ['reload', 'reload', 'app@node01', {}, 'an obstacle'],
    ['restart', 'restart', 'app@node02', {}, 'shown'],
    ['restart', 'reload', 'app@node02', {}, 'ignored'],
    ['reload', 'restart', 'app@node02', {}, 'ignored'],
    ['restart', 'restart', 'web@node01', {}, 'ignored'],
    ['restart', 'restart', 'app@node01', { phase: 'done' }, 'ignored'],
    ['restart', 'restart', 'app@node02', { from: undefined }, 'ignored'],
  ])('for a %s, a %s of %s with %j is %s', (own, verb, target, fields, expected) => {
    const [confirmed, current] = plansBeside(spare, own, verb, target, fields);
    expect(current.refusals).toEqual([]);
    expect(current.concurrentActions?.map(({ from }) => from)).toEqual(
      expected === 'ignored' ? undefined : ['alice'],
    );
    expect(current.confirmationText).toBe(expected === 'an obstacle' ? 'app' : undefined);
    expect(objectionsSinceConfirmation(confirmed, current, 0)).toHaveLength(
      expected === 'an obstacle' ? 1 : 0,
    );
    expect(objectionsSinceConfirmation(current, current, 0)).toEqual([]);
  });

  it('is named as the reason for a higher risk', () => {
    expect(
      objectionsSinceConfirmation(...plansBeside(voters, 'restart', 'restart', 'app@node02'), 13_000),
    ).toEqual([`alice has been restarting app@node02 for 12 s, and this would break a quorum now${WAIT}`]);
  });

  it('refuses an action on the same node, even if a higher risk was accepted', () => {
    expect(
      objectionsSinceConfirmation(...plansBeside({ nodes: 1 }, 'restart', 'restart', 'app@node01'), 13_000),
    ).toEqual([`alice has been restarting app@node01 for 12 s${WAIT}`]);
  });

  it('is described once, however many steps it concerns', () => {
    const [without, beside] = plansBeside(spare, 'restart', 'stop', 'app@node02');
    expect(foreignActionTexts([without, beside, beside], 6000)).toEqual([
      'alice has been stopping app@node02 for 5 s',
    ]);
    expect(foreignActionsSentence([], { kind: 'quorum' }, 0)).toBe('');
  });
});
