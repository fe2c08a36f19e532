/** Tests the plan of a rerun: its commands, effects and refusals. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { ActionTarget } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const NOW = 1_800_000_000_000;
const JOIN = 'flaredb-cluster-join.service';
const node = 'node02';
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };
const join: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node };

const plan = (target: ActionTarget, units: Readonly<Record<string, Partial<UnitFacts>>>, isSeen = true) => {
  const world = healthyWorld(inventoryOf(3), NOW);
  if (isSeen) world.look(NOW, node, units);
  return planAction({
    verb: 'rerun',
    target,
    cluster: world.cluster(),
    sudo: true,
  });
};

describe('a rerun', () => {
  it('resets the failed state of a step first', () => {
    expect(plan(join, { [JOIN]: FAILED })).toMatchObject({
      unit: JOIN,
      commands: [
        ['sudo', '-n', 'systemctl', 'reset-failed', '--', JOIN],
        ['sudo', '-n', 'systemctl', 'restart', '--no-block', '--', JOIN],
      ],
      propagatesTo: [],
      leavesStopped: [],
      quorum: [],
      users: [],
      refusals: [],
    });
  });

  it('is also possible between two attempts, and for a finished step', () => {
    for (const facts of [{ ...FAILED, active: 'activating', sub: 'auto-restart' }, { sub: 'exited' }]) {
      const planned = plan(join, { [JOIN]: facts });
      expect(planned.commands).toHaveLength(2);
      expect(planned.refusals).toEqual([]);
    }
  });

  it('includes running dependents, and lists those that stay stopped', () => {
    const chain: ActionTarget = { kind: 'step', step: 'chainfire-cluster-join', node };
    expect(plan(chain, {})).toMatchObject({ propagatesTo: [JOIN], leavesStopped: [] });
    expect(plan(chain, { [JOIN]: { active: 'inactive' } })).toMatchObject({
      propagatesTo: [],
      leavesStopped: [JOIN],
    });
  });

  it('has a quorum forecast for a failed instance, as a restart has', () => {
    const flaredb: ActionTarget = { kind: 'instance', service: 'flaredb', node };
    const planned = plan(flaredb, { 'flaredb.service': FAILED });
    expect(planned.commands.map((command) => command[3])).toEqual(['reset-failed', 'restart']);
    expect(planned.quorum.map(({ service }) => service)).toEqual(['flaredb']);
    expect(planned.refusals).toEqual([]);
  });

  it.each<[string, ActionTarget, Readonly<Record<string, Partial<UnitFacts>>>, readonly string[]]>([
    [
      'what it requires is down',
      join,
      { [JOIN]: FAILED, 'flaredb.service': { active: 'failed', result: 'exit-code', exitCode: 3 } },
      [`flaredb on node02 is not up: ${failedWithExit(3)}`],
    ],
    [
      'what it requires is on its way',
      join,
      { [JOIN]: FAILED, 'flaredb.service': { active: 'activating', sub: 'start' } },
      ['flaredb on node02 is not up: starting'],
    ],
    [
      'more than one is missing',
      join,
      {
        [JOIN]: FAILED,
        'flaredb.service': { active: 'inactive', sub: 'dead' },
        'chainfire-cluster-join.service': FAILED,
      },
      [
        'flaredb on node02 is not up: down, and nothing will start it',
        `chainfire-cluster-join on node02 is not up: ${failedWithExit(1)}`,
      ],
    ],
    [
      'it runs',
      join,
      { [JOIN]: { active: 'activating', sub: 'start' } },
      ['flaredb-cluster-join on node02 is running'],
    ],
    [
      'it is queued',
      join,
      { [JOIN]: { active: 'inactive', sub: 'dead', job: 12 } },
      ['flaredb-cluster-join on node02 is queued: systemd will run it'],
    ],
    [
      'it does not exist',
      join,
      { [JOIN]: { load: 'not-found', active: 'inactive' } },
      [`${JOIN} does not exist on node02`],
    ],
    [
      'there is no such step',
      { kind: 'step', step: 'nosuch', node },
      {},
      ['nosuch is not a first-boot step of node02'],
    ],
    [
      'the instance has not failed',
      { kind: 'instance', service: 'iam', node },
      {},
      ['iam on node02 has not failed: use restart instead'],
    ],
  ])('is refused when %s', (_name, target, units, refusals) => {
    expect(plan(target, units).refusals).toEqual(refusals);
  });

  it('is refused before the first systemd snapshot of the node', () => {
    expect(plan(join, {}, false).refusals).toEqual(['no data from systemd on node02 yet']);
  });
});
