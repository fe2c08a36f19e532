/** Tests that a verb does not succeed without evidence from systemd. */

import { expect, it } from 'vitest';
import { GOALS } from '../../../../src/act/outcome/goals.ts';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { makeUnit } from '../../diagnose/world.ts';
import { FAILED, RETRYING, threeServices } from '../rollout/three-services.ts';

const cluster = threeServices().cluster();
const plan = planRestart({ cluster, instance: 'db@node01', sudo: false });

const dbUnit = (facts: Partial<UnitFacts> = {}) => makeUnit('db', { invocation: 'before', ...facts });
const evidence = (facts?: Partial<UnitFacts>) => ({
  cluster,
  sinceMs: 0,
  snapshot: facts && { atMs: cluster.atMs, units: [dbUnit(facts)] },
});
const goalOf = (verb: Verb) =>
  GOALS[verb]({
    options: {} as RunnerOptions,
    plan: { ...plan, verb },
    snapshotBefore: evidence({}).snapshot,
    lostResult: undefined,
  });

it.each<[Verb, Partial<UnitFacts>]>([
  ['kill', {}],
  ['thaw', { isFrozen: true }],
  ['thaw', { isSuspended: true }],
  ['daemon-reload', { needsReload: true }],
])('%s fails at its timeout if the unit keeps running with %j', (verb, facts) => {
  expect(goalOf(verb).statusOf('db.service', evidence(facts))).toMatchObject({
    outcome: 'failed',
    isFinal: false,
  });
});

it.each<Verb>(['stop', 'kill'])('%s has an unknown outcome without new data from systemd', (verb) => {
  expect(goalOf(verb).statusOf('db.service', evidence()).outcome).toBe('unknown');
});

it('a stop does not wait for a dependant that the node does not have', () => {
  expect(goalOf('stop').statusOf('app.service', evidence({})).outcome).toBe('succeeded');
});

it('a kill reports whether systemd will start the unit again', () => {
  const { conclude } = goalOf('kill');
  expect(conclude(0, evidence(FAILED))).toMatchObject({ message: 'killed; it stays down' });
  expect(conclude(0, evidence(RETRYING))).toMatchObject({ message: 'killed; systemd starts it again' });
});

it('a thaw counts as having taken effect only if the unit was frozen before the command', () => {
  const { showsEffect } = goalOf('thaw');
  expect(showsEffect(dbUnit(), dbUnit())).toBe(false);
  expect(showsEffect(dbUnit(), dbUnit({ isFrozen: true }))).toBe(true);
});
