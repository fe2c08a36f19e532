/** Tests the commands, effects and refusals of a rerun, which runs a one-shot boot step or a failed unit again. */

import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { ActionTarget } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const NOW = 1_800_000_000_000;
const JOIN_UNIT = 'flaredb-cluster-join.service';
const node = 'node02';
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };
const joinStep: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node };

/** Plans a rerun in a healthy cluster of three nodes, with these unit states on node02. */
const planRerun = (
  target: ActionTarget,
  units: Readonly<Record<string, Partial<UnitFacts>>>,
  hasSnapshot = true,
) => {
  const world = healthyWorld(inventoryOf(3), NOW);
  if (hasSnapshot) world.snapshotUnits(NOW, node, units);
  return planAction({
    verb: 'rerun',
    target,
    cluster: world.cluster(),
    sudo: true,
  });
};

describe('a rerun', () => {
  it('rerunning a failed boot step runs reset-failed and then restart', () => {
    expect(planRerun(joinStep, { [JOIN_UNIT]: FAILED })).toMatchObject({
      unit: JOIN_UNIT,
      commands: [
        ['sudo', '-n', 'systemctl', 'reset-failed', '--', JOIN_UNIT],
        ['sudo', '-n', 'systemctl', 'restart', '--no-block', '--', JOIN_UNIT],
      ],
      propagatesTo: [],
      leavesStopped: [],
      quorum: [],
      users: [],
      refusals: [],
    });
  });

  it('a rerun is allowed for a step that waits for an automatic restart, and for a finished step', () => {
    for (const facts of [{ ...FAILED, active: 'activating', sub: 'auto-restart' }, { sub: 'exited' }]) {
      const plan = planRerun(joinStep, { [JOIN_UNIT]: facts });
      expect(plan.commands).toHaveLength(2);
      expect(plan.refusals).toEqual([]);
    }
  });

  it('rerunning a boot step restarts its active dependants, and lists its inactive dependants as staying stopped', () => {
    const chainfireJoinStep: ActionTarget = { kind: 'step', step: 'chainfire-cluster-join', node };
    expect(planRerun(chainfireJoinStep, {})).toMatchObject({ propagatesTo: [JOIN_UNIT], leavesStopped: [] });
    expect(planRerun(chainfireJoinStep, { [JOIN_UNIT]: { active: 'inactive' } })).toMatchObject({
      propagatesTo: [],
      leavesStopped: [JOIN_UNIT],
    });
  });

  it('the plan to rerun a failed quorum member includes a quorum forecast', () => {
    const flaredb: ActionTarget = { kind: 'instance', service: 'flaredb', node };
    const plan = planRerun(flaredb, { 'flaredb.service': FAILED });
    expect(plan.commands.map((command) => command[3])).toEqual(['reset-failed', 'restart']);
    expect(plan.quorum.map(({ service }) => service)).toEqual(['flaredb']);
    expect(plan.refusals).toEqual([]);
  });

  it.each<
    [
      label: string,
      target: ActionTarget,
      units: Readonly<Record<string, Partial<UnitFacts>>>,
      refusals: readonly string[],
    ]
  >([
    [
      'a required unit is down',
      joinStep,
      { [JOIN_UNIT]: FAILED, 'flaredb.service': { active: 'failed', result: 'exit-code', exitCode: 3 } },
      [`flaredb on node02 is not up: ${failedWithExit(3)}`],
    ],
    [
      'a required unit is still starting',
      joinStep,
      { [JOIN_UNIT]: FAILED, 'flaredb.service': { active: 'activating', sub: 'start' } },
      ['flaredb on node02 is not up: starting'],
    ],
    [
      'several required units are down',
      joinStep,
      {
        [JOIN_UNIT]: FAILED,
        'flaredb.service': { active: 'inactive', sub: 'dead' },
        'chainfire-cluster-join.service': FAILED,
      },
      [
        'flaredb on node02 is not up: down, and nothing will start it',
        `chainfire-cluster-join on node02 is not up: ${failedWithExit(1)}`,
      ],
    ],
    [
      'the step is running',
      joinStep,
      { [JOIN_UNIT]: { active: 'activating', sub: 'start' } },
      ['flaredb-cluster-join on node02 is running'],
    ],
    [
      'the step is queued',
      joinStep,
      { [JOIN_UNIT]: { active: 'inactive', sub: 'dead', job: 12 } },
      ['flaredb-cluster-join on node02 is queued: systemd will run it'],
    ],
    [
      'the unit does not exist',
      joinStep,
      { [JOIN_UNIT]: { load: 'not-found', active: 'inactive' } },
      [`${JOIN_UNIT} does not exist on node02`],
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
  ])('a rerun is refused when %s', (_name, target, units, refusals) => {
    expect(planRerun(target, units).refusals).toEqual(refusals);
  });

  it('a rerun is refused before the first systemd snapshot of the node', () => {
    expect(planRerun(joinStep, {}, false).refusals).toEqual(['no data from systemd on node02 yet']);
  });
});
