/**
 * Tests `chooseVerb`, which replaces the requested verb by the verb that suits the target: a restart of a one-shot
 * job becomes a rerun, and a start of a node becomes a bring-up, which starts the boot target.
 */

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
const STOPPED: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'start-limit-hit' };
const RETRYING: Partial<UnitFacts> = { active: 'activating', sub: 'auto-restart', result: 'exit-code' };
const IDLE_TIMER_JOB: Partial<UnitFacts> = {
  ...STOPPED,
  type: 'oneshot',
  triggers: [{ unit: 'fiberlb.timer' }],
};

const serviceTarget = (name: string): ActionTarget => ({ kind: 'instance', service: name, node: 'node02' });
const stepTarget: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node: 'node02' };
const nodeTarget = (name = 'node02'): ActionTarget => ({ kind: 'node', node: name });

/** Returns a healthy cluster of three nodes, with these unit states on node02 and node03. */
const clusterWith = (node02: Units, node03: Units = {}): Cluster => {
  const world = healthyWorld(inventoryOf(3), NOW, []);
  world.snapshotUnits(NOW, 'node02', node02);
  world.snapshotUnits(NOW, 'node03', node03);
  return { ...world.cluster(), facts: world.facts() };
};

/** Returns the systemctl subcommands that the request would run, or "refused". */
const plannedSubcommands = (cluster: Cluster, requestedVerb: Verb, target: ActionTarget): string => {
  const { verb, why } = chooseVerb(cluster, requestedVerb, [target]);
  expect(why !== undefined).toBe(verb !== requestedVerb);
  const { commands, refusals } = planAction({ verb, target, cluster, sudo: false });
  if (refusals.length > 0) return 'refused';
  return commands.map((argv) => argv.slice(1, argv.indexOf('--')).join(' ')).join(', ');
};

const RERUN_COMMANDS = 'reset-failed, restart --no-block';
const START_COMMANDS = 'reset-failed, start';

describe('chooseVerb', () => {
  it.each<[label: string, requestedVerb: Verb, target: ActionTarget, units: Units, commands: string]>([
    ['a finished step', 'restart', stepTarget, {}, RERUN_COMMANDS],
    ['a failed step', 'restart', stepTarget, { 'flaredb-cluster-join.service': FAILED }, RERUN_COMMANDS],
    [
      'the job of a timer',
      'restart',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': IDLE_TIMER_JOB },
      RERUN_COMMANDS,
    ],
    [
      'a failed service',
      'restart',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': FAILED },
      'reset-failed, restart',
    ],
    ['a node', 'restart', nodeTarget(), { 'fiberlb.service': STOPPED }, 'reset-failed, restart'],
    ['a node', 'start', nodeTarget(), { 'fiberlb.service': STOPPED }, 'reset-failed, start --no-block'],
    [
      'a node with a failed service',
      'start',
      nodeTarget(),
      { 'fiberlb.service': FAILED, 'iam.service': STOPPED },
      START_COMMANDS,
    ],
    ['a healthy node', 'start', nodeTarget(), {}, 'refused'],
    [
      'a service at its start limit',
      'start',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': FAILED },
      START_COMMANDS,
    ],
    [
      'a service whose dependency is down',
      'start',
      serviceTarget('iam'),
      { 'iam.service': STOPPED, 'flaredb.service': STOPPED },
      START_COMMANDS,
    ],
    [
      'the job of a timer',
      'start',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': IDLE_TIMER_JOB },
      RERUN_COMMANDS,
    ],
    [
      'a unit that waits for an automatic restart',
      'start',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': RETRYING },
      RERUN_COMMANDS,
    ],
    [
      'a retrying unit that running units require',
      'start',
      serviceTarget('chainfire'),
      { 'chainfire.service': RETRYING },
      'refused',
    ],
    [
      'a job that is running',
      'restart',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': { ...IDLE_TIMER_JOB, active: 'activating', sub: 'start' } },
      'refused',
    ],
    [
      'a job that stays active',
      'start',
      serviceTarget('fiberlb'),
      { 'fiberlb.service': { ...IDLE_TIMER_JOB, active: 'active', sub: 'exited' } },
      'refused',
    ],
    ['a running service', 'start', serviceTarget('fiberlb'), {}, 'refused'],
    ['a finished step', 'start', stepTarget, {}, 'refused'],
    ['a node', 'stop', nodeTarget(), {}, 'stop'],
  ])(
    'chooses the systemctl commands for %s when a %s is requested',
    (_, requestedVerb, target, units, commands) => {
      expect(plannedSubcommands(clusterWith(units), requestedVerb, target)).toBe(commands);
    },
  );

  it('starts the units of a node with a plain start if sudo does not allow --no-block', () => {
    const cluster = clusterWith({ 'fiberlb.service': STOPPED });
    const allowedCommands = new Map([
      ['systemctl start -- fiberlb.service', true],
      ['systemctl start --no-block -- fiberlb.service', false],
    ]);
    const rights = new Map([['node02', { by: 'sudo', atMs: NOW, may: allowedCommands } as const]]);
    expect(
      plannedSubcommands({ ...cluster, facts: { ...cluster.facts, rights } }, 'start', nodeTarget()),
    ).toBe(START_COMMANDS);
  });

  it('starts each unit of a node by itself where sudo allows only single units', () => {
    const cluster = clusterWith({ 'fiberlb.service': STOPPED, 'k8shost.service': STOPPED });
    const allowedCommands = new Map([
      ['systemctl start --no-block -- plasmatop-any.service', false],
      ['systemctl start --no-block -- k8shost.service', true],
    ]);
    const rights = new Map([['node02', { by: 'sudo', atMs: NOW, may: allowedCommands } as const]]);
    const restrictedCluster = { ...cluster, facts: { ...cluster.facts, rights } };
    const { commands } = planAction({
      cluster: restrictedCluster,
      sudo: true,
      verb: 'bring-up',
      target: nodeTarget(),
    });
    expect(commands.slice(-2).map((argv) => argv.slice(3).join(' '))).toEqual([
      'start --no-block -- fiberlb.service',
      'start --no-block -- k8shost.service',
    ]);
  });

  it('notes "the start limit is cleared first" for the start of a unit that hit the limit, but not for a unit that was only stopped', () => {
    const cluster = clusterWith({ 'fiberlb.service': FAILED, 'iam.service': STOPPED });
    const startLimitNotes = (name: string) =>
      clearedLimitEntries(
        [planAction({ verb: 'start', target: serviceTarget(name), cluster, sudo: true })],
        cluster.facts,
      );
    expect(startLimitNotes('fiberlb')).toMatchObject([
      { text: 'The start limit of fiberlb will be cleared first.' },
    ]);
    expect(startLimitNotes('iam')).toEqual([]);
  });

  it('refuses to restart a running job that is one of several targets', () => {
    const cluster = clusterWith({
      'fiberlb.service': { ...IDLE_TIMER_JOB, active: 'activating', sub: 'start' },
    });
    const target = serviceTarget('fiberlb');
    const { verb } = chooseVerb(cluster, 'restart', [serviceTarget('novanet'), target]);
    expect(planAction({ verb, target, cluster, sudo: false }).refusals).toEqual([
      'fiberlb on node02 is running',
    ]);
  });

  it('chooses one verb for all targets, and keeps the requested verb if they need different verbs', () => {
    const stopped = { 'fiberlb.service': STOPPED };
    const bothNodes = [nodeTarget(), nodeTarget('node03')];
    expect(chooseVerb(clusterWith(stopped, stopped), 'start', bothNodes).verb).toBe('bring-up');
    expect(chooseVerb(clusterWith(stopped), 'start', bothNodes).verb).toBe('bring-up');
    expect(chooseVerb(clusterWith(stopped, { 'iam.service': FAILED }), 'start', bothNodes).verb).toBe(
      'start',
    );
    expect(chooseVerb(clusterWith(stopped), 'start', [nodeTarget(), serviceTarget('fiberlb')]).verb).toBe(
      'start',
    );
  });
});
