/**
 * Tests the warning before a restart that may hit systemd's start rate limit, if the account may not run
 * reset-failed.
 */

import { expect, it } from 'vitest';
import { startLimitWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import { ANY_UNIT, rightsCommand, rightsKey } from '../../../../src/model/actions/permissions.ts';
import type { NodeRights, StartLimit } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../../act/world.ts';

const NOW = 1_800_000_000_000;
const node = 'node02';
const unit = 'fiberlb.service';
const NO_RELATIONS = { requires: [], bindsTo: [], wants: [] };
const FIVE_STARTS_IN_5_MIN: StartLimit = { starts: 5, withinMs: 300_000 };

type Case = {
  /** How long ago the unit was started, s; undefined when the journal could not be read. */
  readonly startsSecondsAgo: readonly number[] | undefined;
  readonly startLimit?: StartLimit;
  readonly mayReset?: boolean;
};

/** The start limit warning for a restart of fiberlb on node02, if there is one. */
const restartWarning = ({
  startsSecondsAgo,
  startLimit = FIVE_STARTS_IN_5_MIN,
  mayReset = false,
}: Case): string | undefined => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.snapshotUnits(NOW, node);
  const rights: NodeRights = {
    ...{ by: 'sudo', atMs: NOW },
    may: new Map([
      [rightsKey(rightsCommand('restart', ANY_UNIT)), true],
      [rightsKey(rightsCommand('reset-failed', ANY_UNIT)), mayReset],
    ]),
  };
  // The console keeps only the last lines of a unit: here all are from its last run.
  const line = { unit, atMs: NOW, priority: 6, text: 'busy', from: 'unit', invocation: 'last' } as const;
  world.observe(
    [
      { kind: 'rights', node, response: rights },
      { kind: 'relations', node, response: [{ ...NO_RELATIONS, unit, startLimit }] },
      { kind: 'log', node, lines: Array.from({ length: 100 }, () => line), dropped: 0 },
      {
        ...{ kind: 'starts', node },
        response: new Map(
          startsSecondsAgo === undefined ? [] : [[unit, startsSecondsAgo.map((ago) => NOW - ago * 1000)]],
        ),
      },
    ],
    NOW,
  );
  const facts = world.facts();
  const plan = planRestart({
    cluster: { ...world.cluster(), facts },
    sudo: true,
    instance: `fiberlb@${node}`,
  });
  expect(plan.refusals).toEqual([]);
  return startLimitWarning([plan], facts, NOW);
};

it('warns before a restart that systemd may refuse it, if the unit has reached its start limit and the account may not run reset-failed', () => {
  expect(restartWarning({ startsSecondsAgo: [10, 20, 30, 40, 50] })).toBe(
    'fiberlb@node02 was started 5 times in 5 min: systemd may refuse to start it again, and this account may not run systemctl reset-failed',
  );
  expect(restartWarning({ startsSecondsAgo: [10], startLimit: { starts: 1, withinMs: 60_000 } })).toMatch(
    /^fiberlb@node02 was started 1 time in 1 min: /u,
  );
});

it('warns before a restart if the unit has used 4 of its 5 allowed starts and the account may not run reset-failed', () => {
  expect(restartWarning({ startsSecondsAgo: [10, 20, 30, 40] })).toBe(
    'fiberlb@node02 was started 4 times in 5 min: if this start fails, systemd may refuse the next one for up to 5 min, and this account may not run systemctl reset-failed',
  );
});

it.each<[string, Case]>([
  ['two more starts are allowed', { startsSecondsAgo: [10, 20, 30] }],
  [
    'one start is allowed and there was no recent start',
    { startsSecondsAgo: [], startLimit: { starts: 1, withinMs: 60_000 } },
  ],
  [
    'two starts are allowed and there was no recent start',
    { startsSecondsAgo: [], startLimit: { starts: 2, withinMs: 60_000 } },
  ],
  ['some starts are too old to count', { startsSecondsAgo: [10, 20, 30, 301, 302] }],
  ['the limit is cleared first', { startsSecondsAgo: [10, 20, 30, 40, 50], mayReset: true }],
  ['the starts are not known', { startsSecondsAgo: undefined, startLimit: { starts: 1, withinMs: 60_000 } }],
])('a restart gets no warning about the start limit when %s', (_name, setUp) => {
  expect(restartWarning(setUp)).toBeUndefined();
});
