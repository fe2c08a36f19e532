/**
 * Tests the safer action that the confirmation of a restart suggests. The sample clusters are "healthy" and
 * "quorum-lost", in which chainfire has failed on node02 and node03 and iam depends on it.
 */

import { describe, expect, it } from 'vitest';
import { saferActionText, saferRolloutText } from '../../../../src/diagnose/steps/alternatives.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { type Situation, sampleStore } from '../../../helpers/sample-cluster.ts';
import { pattern, restartStep } from '../../../helpers/screen-text.ts';
import { splitBrain } from '../../../helpers/split-brain.ts';

const alternativeTo = (situation: Situation, instance: InstanceId): string | undefined => {
  const { cluster } = sampleStore(situation).getState();
  return saferActionText(planRestart({ cluster, instance, sudo: true }), cluster);
};

describe('the safer alternative to a restart', () => {
  it('no safer action is suggested for a restart in a healthy cluster, or for a unit with few failed starts', () => {
    expect(alternativeTo('healthy', 'chainfire@node02')).toBeUndefined();
    expect(alternativeTo('quorum-lost', 'chainfire@node03')).toBeUndefined();
  });

  it('after many failed starts, the confirmation suggests reading the log before a restart', () => {
    expect(alternativeTo('quorum-lost', 'chainfire@node02')).toBe(
      'read its log first: 6 start attempts have failed',
    );
  });

  it('for a blocked service, the confirmation suggests restarting the failed root dependency first', () => {
    expect(alternativeTo('quorum-lost', 'iam@node03')).toBe(
      `${restartStep('chainfire', 'node03')} first: iam waits for it`,
    );
  });

  it('for a member of a split group, the confirmation suggests finding the network fault before a restart', () => {
    const { cluster } = sampleStore('healthy').getState();
    const split = splitBrain(cluster);
    const plan = (instance: InstanceId) => planRestart({ cluster, instance, sudo: true });
    for (const instance of ['chainfire@node01', 'chainfire@node02', 'chainfire@node03'] as const) {
      expect(saferActionText(plan(instance), split)).toBe(
        'find the network fault between node01 and node03 first: changes on one side may be lost',
      );
    }
    expect(saferActionText(plan('flaredb@node01'), split)).toBeUndefined();
  });

  it('for a voting member, the confirmation suggests first restarting a member that is already down', () => {
    const { cluster } = sampleStore('healthy').getState();
    const instances = new Map(cluster.instances);
    const member = instances.get('chainfire@node03');
    if (member === undefined) throw new Error('no such instance');
    instances.set(member.id, { ...member, verdict: 'down' });
    const plan = planRestart({
      cluster,
      instance: 'chainfire@node01',
      sudo: true,
    });
    expect(saferActionText(plan, { ...cluster, instances })).toBe(
      `${restartStep('chainfire', 'node03')} first: it is already down`,
    );
  });
});

describe('the safer alternative to several restarts', () => {
  const alternativeToRollout = (
    situation: Situation,
    instances: readonly InstanceId[],
  ): string | undefined => {
    const { cluster } = sampleStore(situation).getState();
    const plans = instances.map((instance) => planRestart({ cluster, instance, sudo: true }));
    return saferRolloutText(plans, cluster);
  };

  it('for a rollout of blocked instances, the confirmation suggests restarting their failed dependency first', () => {
    expect(alternativeToRollout('quorum-lost', ['iam@node01', 'iam@node02', 'iam@node03'])).toMatch(
      pattern`^(?:${restartStep('chainfire', 'node02')}|${restartStep('chainfire', 'node03')}) first: iam waits for it$`,
    );
  });

  it('no safer action is suggested for a rollout that includes the failed dependency, or in a healthy cluster', () => {
    expect(alternativeToRollout('quorum-lost', ['chainfire@node03', 'iam@node03'])).toBeUndefined();
    expect(alternativeToRollout('healthy', ['chainfire@node01', 'chainfire@node02'])).toBeUndefined();
  });
});
