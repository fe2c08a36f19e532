import { describe, expect, it } from 'vitest';
import { chooseVerb } from '../../../../src/act/plan/choose-verb.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { ActionTarget, Verb } from '../../../../src/model/action.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { clearedLimitEntries } from '../../../../src/views/confirm/confirm-entries.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const NOW = 1_800_000_000_000;
type Units = Readonly<Record<string, Partial<UnitFacts>>>;
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'start-limit-hit' };
const RETRIED: Partial<UnitFacts> = { active: 'activating', sub: 'auto-restart', result: 'exit-code' };
const JOB: Partial<UnitFacts> = { ...DEAD, type: 'oneshot', triggers: [{ unit: 'fiberlb.timer' }] };

const service = (name: string): ActionTarget => ({ kind: 'instance', service: name, node: 'node02' });
const step: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node: 'node02' };
const node = (name = 'node02'): ActionTarget => ({ kind: 'node', node: name });

const clusterWith = (node02: Units, node03: Units = {}): Cluster => {
  const world = healthyWorld(inventoryOf(3), NOW, []);
  world.look(NOW, 'node02', node02);
  world.look(NOW, 'node03', node03);
  return { ...world.cluster(), facts: world.facts() };
};

/** The commands that would be sent, or "refused". */
const sent = (cluster: Cluster, asked: Verb, target: ActionTarget): string => {
  const { verb, why } = chooseVerb(cluster, asked, [target]);
  expect(why !== undefined).toBe(verb !== asked);
  const { commands, refusals } = planAction({ verb, target, cluster, sudo: false });
  if (refusals.length > 0) return 'refused';
  return commands.map((words) => words.slice(1, words.indexOf('--')).join(' ')).join(', ');
};

const RERUN = 'reset-failed, restart --no-block';
const START = 'reset-failed, start';

describe('the verb that a target needs', () => {
  it.each<[string, Verb, ActionTarget, Units, string]>([
    ['a finished step', 'restart', step, {}, RERUN],
    ['a failed step', 'restart', step, { 'flaredb-cluster-join.service': FAILED }, RERUN],
    ['the job of a timer', 'restart', service('fiberlb'), { 'fiberlb.service': JOB }, RERUN],
    [
      'a failed service',
      'restart',
      service('fiberlb'),
      { 'fiberlb.service': FAILED },
      'reset-failed, restart',
    ],
    ['a node', 'restart', node(), { 'fiberlb.service': DEAD }, 'reset-failed, restart'],
    ['a node', 'start', node(), { 'fiberlb.service': DEAD }, 'reset-failed, start --no-block'],
    [
      'a node with a failed service',
      'start',
      node(),
      { 'fiberlb.service': FAILED, 'iam.service': DEAD },
      START,
    ],
    ['a healthy node', 'start', node(), {}, 'refused'],
    ['a service at its start limit', 'start', service('fiberlb'), { 'fiberlb.service': FAILED }, START],
    [
      'a service whose need is down',
      'start',
      service('iam'),
      { 'iam.service': DEAD, 'flaredb.service': DEAD },
      START,
    ],
    ['the job of a timer', 'start', service('fiberlb'), { 'fiberlb.service': JOB }, RERUN],
    ['a unit between two tries', 'start', service('fiberlb'), { 'fiberlb.service': RETRIED }, RERUN],
    [
      'one that running units require',
      'start',
      service('chainfire'),
      { 'chainfire.service': RETRIED },
      'refused',
    ],
    [
      'a job that is running',
      'restart',
      service('fiberlb'),
      { 'fiberlb.service': { ...JOB, active: 'activating', sub: 'start' } },
      'refused',
    ],
    [
      'a job that stays active',
      'start',
      service('fiberlb'),
      { 'fiberlb.service': { ...JOB, active: 'active', sub: 'exited' } },
      'refused',
    ],
    ['a running service', 'start', service('fiberlb'), {}, 'refused'],
    ['a finished step', 'start', step, {}, 'refused'],
    ['a node', 'stop', node(), {}, 'stop'],
  ])('%s: %s', (_, asked, target, units, commands) => {
    expect(sent(clusterWith(units), asked, target)).toBe(commands);
  });

  it('is a start by name where sudo does not allow the boot target', () => {
    const cluster = clusterWith({ 'fiberlb.service': DEAD });
    const may = new Map([
      ['systemctl start -- fiberlb.service', true],
      ['systemctl start --no-block -- multi-user.target', false],
    ]);
    const rights = new Map([['node02', { by: 'sudo', atMs: NOW, may } as const]]);
    expect(sent({ ...cluster, facts: { ...cluster.facts, rights } }, 'start', node())).toBe(START);
  });

  it('starts each unit of a node by itself where sudo allows only single units', () => {
    const cluster = clusterWith({ 'fiberlb.service': DEAD });
    const may = new Map([
      ['systemctl start --no-block -- plasmatop-any.service', false],
      ['systemctl start --no-block -- multi-user.target', true],
    ]);
    const rights = new Map([['node02', { by: 'sudo', atMs: NOW, may } as const]]);
    const limited = { ...cluster, facts: { ...cluster.facts, rights } };
    const { commands } = planAction({ cluster: limited, sudo: true, verb: 'bring-up', target: node() });
    expect(commands.slice(-2).map((argv) => argv.slice(3).join(' '))).toEqual([
      'start --no-block -- fiberlb.service',
      'start --no-block -- multi-user.target',
    ]);
  });

  it('says that it clears a start limit, of its own units alone', () => {
    const cluster = clusterWith({ 'fiberlb.service': FAILED, 'iam.service': DEAD });
    const said = (name: string) =>
      clearedLimitEntries(
        [planAction({ verb: 'start', target: service(name), cluster, sudo: true })],
        cluster.facts,
      );
    expect(said('fiberlb')).toMatchObject([{ text: 'the start limit of fiberlb is cleared first' }]);
    expect(said('iam')).toEqual([]);
  });

  it('kills no running job that stands among other targets', () => {
    const cluster = clusterWith({ 'fiberlb.service': { ...JOB, active: 'activating', sub: 'start' } });
    const target = service('fiberlb');
    const { verb } = chooseVerb(cluster, 'restart', [service('novanet'), target]);
    expect(planAction({ verb, target, cluster, sudo: false }).refusals).toEqual([
      'fiberlb on node02 is running',
    ]);
  });

  it('is one for all targets: the plain one if they differ', () => {
    const stopped = { 'fiberlb.service': DEAD };
    const both = [node(), node('node03')];
    expect(chooseVerb(clusterWith(stopped, stopped), 'start', both).verb).toBe('bring-up');
    expect(chooseVerb(clusterWith(stopped), 'start', both).verb).toBe('bring-up');
    expect(chooseVerb(clusterWith(stopped, { 'iam.service': FAILED }), 'start', both).verb).toBe('start');
    expect(chooseVerb(clusterWith(stopped), 'start', [node(), service('fiberlb')]).verb).toBe('start');
  });
});
