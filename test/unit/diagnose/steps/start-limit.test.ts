import { expect, it } from 'vitest';
import { startLimitWarning } from '../../../../src/diagnose/steps/start-warnings.ts';
import { ANY_UNIT, rightsCommand, rightsKey } from '../../../../src/model/actions/permissions.ts';
import type { NodeRights, StartLimit } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { healthyWorld, inventoryOf } from '../../act/world.ts';

const NOW = 1_800_000_000_000;
const node = 'node02';
const unit = 'fiberlb.service';
const NONE = { requires: [], bindsTo: [], wants: [] };
const FIVE: StartLimit = { starts: 5, withinMs: 300_000 };

type Case = {
  /** How long ago the unit was started, s; undefined when the journal could not be read. */
  readonly agoS: readonly number[] | undefined;
  readonly startLimit?: StartLimit;
  readonly mayReset?: boolean;
};

/** The warning for a restart. */
const doubt = ({ agoS, startLimit = FIVE, mayReset = false }: Case): string | undefined => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.look(NOW, node);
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
      { kind: 'relations', node, response: [{ ...NONE, unit, startLimit }] },
      { kind: 'log', node, lines: Array.from({ length: 100 }, () => line), dropped: 0 },
      {
        ...{ kind: 'starts', node },
        response: new Map(agoS === undefined ? [] : [[unit, agoS.map((ago) => NOW - ago * 1000)]]),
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

it('warns of a reached start limit where the account may not clear it, however much the service logs', () => {
  expect(doubt({ agoS: [10, 20, 30, 40, 50] })).toBe(
    'fiberlb@node02 was started 5 times in 5 min: systemd may refuse to start it again, and this account may not run systemctl reset-failed',
  );
  expect(doubt({ agoS: [10], startLimit: { starts: 1, withinMs: 60_000 } })).toMatch(
    /^fiberlb@node02 was started 1 time in 1 min: /u,
  );
});

it('warns of the last start that the limit allows, where the account may not clear it', () => {
  expect(doubt({ agoS: [10, 20, 30, 40] })).toBe(
    'fiberlb@node02 was started 4 times in 5 min: if this start fails, systemd may refuse the next one for up to 5 min, and this account may not run systemctl reset-failed',
  );
});

it.each<[string, Case]>([
  ['two more starts are allowed', { agoS: [10, 20, 30] }],
  ['one start is allowed and none was lately', { agoS: [], startLimit: { starts: 1, withinMs: 60_000 } }],
  ['two starts are allowed and none was lately', { agoS: [], startLimit: { starts: 2, withinMs: 60_000 } }],
  ['some starts are too old to count', { agoS: [10, 20, 30, 301, 302] }],
  ['the limit is cleared first', { agoS: [10, 20, 30, 40, 50], mayReset: true }],
  ['the starts are not known', { agoS: undefined, startLimit: { starts: 1, withinMs: 60_000 } }],
])('does not warn when %s', (_name, known) => {
  expect(doubt(known)).toBeUndefined();
});
