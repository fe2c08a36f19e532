/** Runs the planned commands on a simulated systemd, which counts starts by hand towards the start limit. */
import { expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { ActionTarget, Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { runScriptOn } from '../../demo/shells.ts';
import { simulatedWorld } from '../../demo/worlds.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

/** More than the five starts that systemd allows by default. */
const REPETITIONS = 7;

const NOW = 1_800_000_000_000;
const node = 'node02';
const serviceTarget = (service: string): ActionTarget => ({ kind: 'instance', service, node });
const wholeNode: ActionTarget = { kind: 'node', node };
const STOPPED: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };

const plannedCommands = (
  verb: Verb,
  target: ActionTarget,
  units: Readonly<Record<string, Partial<UnitFacts>>> = {},
): readonly string[] => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.snapshotUnits(NOW, node, units);
  return planAction({
    verb,
    target,
    sudo: true,
    cluster: world.cluster(),
  }).commands.map(remoteCommand);
};

const CHAINFIRE_AND_DEPENDANTS = ['chainfire.service', 'flaredb.service', 'iam.service'];

it.each<[label: string, commands: readonly string[], units: readonly string[]]>([
  ['restart', plannedCommands('restart', serviceTarget('fiberlb')), ['fiberlb.service']],
  [
    'restart of a service with dependants',
    plannedCommands('restart', serviceTarget('chainfire')),
    CHAINFIRE_AND_DEPENDANTS,
  ],
  ['restart of a node', plannedCommands('restart', wholeNode), CHAINFIRE_AND_DEPENDANTS],
  ['rerun', plannedCommands('rerun', serviceTarget('chainfire')), CHAINFIRE_AND_DEPENDANTS],
  [
    'stop and start',
    [
      ...plannedCommands('stop', serviceTarget('iam')),
      ...plannedCommands('stop', serviceTarget('flaredb')),
      ...plannedCommands('start', serviceTarget('iam'), {
        'iam.service': STOPPED,
        'flaredb.service': STOPPED,
      }),
    ],
    ['flaredb.service', 'iam.service'],
  ],
  [
    'stop and bring-up',
    [
      ...plannedCommands('stop', serviceTarget('flaredb')),
      ...plannedCommands('bring-up', wholeNode, { 'iam.service': STOPPED, 'flaredb.service': STOPPED }),
    ],
    ['flaredb.service', 'iam.service'],
  ],
])('a repeated %s does not hit the start limit of systemd', (_name, commands, units) => {
  const world = simulatedWorld('steady');
  for (let times = 0; times < REPETITIONS; times += 1) {
    for (const command of commands) runScriptOn(world, node, command);
    world.advance(world.nowMs + 10_000);
  }
  world.advance(world.nowMs + 30_000);
  expect(units.map((unit) => world.node(node)?.manager?.unit(unit)?.active)).toEqual(
    units.map(() => 'active'),
  );
});
