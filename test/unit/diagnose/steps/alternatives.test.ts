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
  it('is absent in a healthy cluster and for a unit that systemd has seldom tried to start', () => {
    expect(alternativeTo('healthy', 'chainfire@node02')).toBeUndefined();
    expect(alternativeTo('quorum-lost', 'chainfire@node03')).toBeUndefined();
  });

  it('is to read the log when many starts by systemd have failed', () => {
    expect(alternativeTo('quorum-lost', 'chainfire@node02')).toBe(
      'read its log first: 6 start attempts have failed',
    );
  });

  it('is to restart the failed service at the start of the dependency chain', () => {
    expect(alternativeTo('quorum-lost', 'iam@node03')).toBe(
      `${restartStep('chainfire', 'node03')} first: iam waits for it`,
    );
  });

  it('is to renew an expired certificate, which a restart does not fix', () => {
    const { cluster } = sampleStore('healthy').getState();
    const instances = new Map(cluster.instances);
    const iam = instances.get('iam@node02');
    if (iam === undefined) throw new Error('no such instance');
    instances.set(iam.id, { ...iam, verdict: 'down', certificateNotAfterMs: cluster.atMs });
    const plan = planRestart({
      cluster,
      instance: 'iam@node02',
      sudo: true,
    });
    expect(saferActionText(plan, { ...cluster, instances })).toContain(
      'put a new certificate on node02 first',
    );
  });

  it('is to find the network fault for every member of a split group, and for no other service', () => {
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

  it('is to restart a member that is already down before one that still votes', () => {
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

  it('is to restart the service that all of them wait for', () => {
    expect(alternativeToRollout('quorum-lost', ['iam@node01', 'iam@node02', 'iam@node03'])).toMatch(
      pattern`^(?:${restartStep('chainfire', 'node02')}|${restartStep('chainfire', 'node03')}) first: iam waits for it$`,
    );
  });

  it('is absent if the failed dependency is restarted too, or the cluster is healthy', () => {
    expect(alternativeToRollout('quorum-lost', ['chainfire@node03', 'iam@node03'])).toBeUndefined();
    expect(alternativeToRollout('healthy', ['chainfire@node01', 'chainfire@node02'])).toBeUndefined();
  });
});
