/** Runs the planned commands on a simulated systemd, which counts starts by hand towards the start limit. */
import { expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { ActionTarget, Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { run } from '../../demo/shells.ts';
import { worldOf } from '../../demo/worlds.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const NOW = 1_800_000_000_000;
const node = 'node02';
const on = (service: string): ActionTarget => ({ kind: 'instance', service, node });
const whole: ActionTarget = { kind: 'node', node };
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };

const commandsOf = (
  verb: Verb,
  target: ActionTarget,
  units: Readonly<Record<string, Partial<UnitFacts>>> = {},
): readonly string[] => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.look(NOW, node, units);
  return planAction({
    verb,
    target,
    sudo: true,
    cluster: world.cluster(),
  }).commands.map(remoteCommand);
};

const CHAINFIRE_AND_ITS = ['chainfire.service', 'flaredb.service', 'iam.service'];

it.each<[string, readonly string[], readonly string[]]>([
  ['restart', commandsOf('restart', on('fiberlb')), ['fiberlb.service']],
  ['restart, with what requires the service', commandsOf('restart', on('chainfire')), CHAINFIRE_AND_ITS],
  ['restart of a node', commandsOf('restart', whole), CHAINFIRE_AND_ITS],
  ['rerun', commandsOf('rerun', on('chainfire')), CHAINFIRE_AND_ITS],
  [
    'stop and start',
    [
      ...commandsOf('stop', on('iam')),
      ...commandsOf('stop', on('flaredb')),
      ...commandsOf('start', on('iam'), { 'iam.service': DEAD, 'flaredb.service': DEAD }),
    ],
    ['flaredb.service', 'iam.service'],
  ],
  [
    'stop and bring-up',
    [
      ...commandsOf('stop', on('flaredb')),
      ...commandsOf('bring-up', whole, { 'iam.service': DEAD, 'flaredb.service': DEAD }),
    ],
    ['flaredb.service', 'iam.service'],
  ],
])('can be repeated without reaching the start limit of systemd: %s', (_name, commands, units) => {
  const world = worldOf('steady');
  for (let times = 0; times < 7; times += 1) {
    for (const command of commands) run(world, node, command);
    world.advance(world.nowMs + 10_000);
  }
  world.advance(world.nowMs + 30_000);
  expect(units.map((unit) => world.node(node)?.manager?.unit(unit)?.active)).toEqual(
    units.map(() => 'active'),
  );
});
