/** Tests the plans of start, stop, reset-failed and the verbs for a whole node: their effects and refusals. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { Action, ActionTarget, Plan, Verb } from '../../../../src/model/action.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { QueuedJob, UnitFacts } from '../../../../src/model/observation.ts';
import { healthyWorld, inventoryOf, topology } from '../world.ts';

const NOW = 1_800_000_000_000;
const node = 'node02';
const JOIN = 'flaredb-cluster-join.service';
type Units = Readonly<Record<string, Partial<UnitFacts>>>;
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const BETWEEN: Partial<UnitFacts> = { ...FAILED, active: 'activating', sub: 'auto-restart' };

const on = (service: string): ActionTarget => ({ kind: 'instance', service, node });
const step: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node };
const whole: ActionTarget = { kind: 'node', node };

type Given = {
  readonly units?: Units;
  readonly down?: readonly InstanceId[];
  readonly nodes?: number;
  readonly services?: readonly string[];
  readonly jobs?: readonly QueuedJob[];
  readonly isSeen?: boolean;
  readonly running?: readonly Action[];
};

const plan = (verb: Verb, target: ActionTarget, given: Given = {}): Plan => {
  const { units = {}, down = [], nodes = 3, jobs, isSeen = true, services } = given;
  const world = healthyWorld(inventoryOf(nodes, services), NOW, down);
  if (isSeen) world.look(NOW, node, units);
  const look = world.facts().units.get(node);
  const facts =
    jobs === undefined || look === undefined
      ? world.facts()
      : { ...world.facts(), units: new Map([[node, { ...look, jobs }]]) };
  return planAction({
    verb,
    target,
    cluster: { ...world.cluster(), facts },
    sudo: true,
    running: given.running,
  });
};

const sent = ({ commands }: Plan): readonly string[] => commands.map((words) => words.slice(3).join(' '));
/** The first-boot steps that require a service. cluster-health-check requires none. */
const DONE_STEPS = ['chainfire-cluster-join.service', JOIN, 'iam-initial-setup.service'];
const services = topology.services.map(({ unit }) => unit);

describe('a stop', () => {
  it('includes the units that require it, and forecasts the votes afterwards', () => {
    const planned = plan('stop', on('chainfire'));
    expect(sent(planned)).toEqual(['stop -- chainfire.service']);
    expect(planned).toMatchObject({
      unit: 'chainfire.service',
      units: ['chainfire.service'],
      propagatesTo: [
        'flaredb.service',
        'chainfire-cluster-join.service',
        'iam.service',
        JOIN,
        'iam-initial-setup.service',
      ],
      leavesStopped: [],
      starts: [],
      refusals: [],
    });
    expect(planned.quorum).toEqual([
      { service: 'chainfire', expected: 3, needed: 2, now: 3, during: 2, after: 2, breaks: false },
      { service: 'flaredb', expected: 3, needed: 2, now: 3, during: 2, after: 2, breaks: false },
    ]);
  });

  it('includes dependents that are queued to start, but not those that are down', () => {
    const units: Units = { 'iam.service': { ...DEAD, job: 9 }, [JOIN]: DEAD };
    const { propagatesTo } = plan('stop', on('flaredb'), { units });
    expect(propagatesTo).toContain('iam.service');
    expect(propagatesTo).not.toContain(JOIN);
  });

  it.each<[string, Given, ActionTarget, Plan['risk'], string | undefined]>([
    ['leaves no spare vote', {}, on('chainfire'), { kind: 'stays-down' }, 'chainfire'],
    ['leaves one to spare', { nodes: 5 }, on('fiberlb'), undefined, undefined],
    ['takes a vote of many', { nodes: 5 }, on('flaredb'), { kind: 'stays-down' }, 'flaredb'],
    ['breaks the quorum', { down: ['chainfire@node03'] }, on('chainfire'), { kind: 'quorum' }, 'chainfire'],
    [
      'takes what only it gives',
      { services: ['chainfire', 'plasmavmc'], down: ['plasmavmc@node01', 'plasmavmc@node03'] },
      on('plasmavmc'),
      { kind: 'capability', titles: ['New VMs'] },
      'plasmavmc',
    ],
    [
      'is of what is down, and took its vote with it',
      { down: ['fiberlb@node02'], units: { 'fiberlb.service': BETWEEN } },
      on('fiberlb'),
      undefined,
      undefined,
    ],
    ['is of a node', {}, whole, { kind: 'stays-down' }, node],
  ])('that %s has the matching risk and typed name', (_name, given, target, risk, typed) => {
    const planned = plan('stop', target, given);
    expect(planned.risk).toEqual(risk);
    expect(planned.confirmationText).toBe(typed);
  });

  it('warns when one more failure would lose the quorum', () => {
    expect(plan('stop', on('chainfire')).users.join()).toMatch(/One more failure/);
    expect(plan('restart', on('chainfire')).users).toEqual([]);
  });

  it('stops all services of a node that are not down with one command', () => {
    const units: Units = { 'iam.service': DEAD, 'novanet.service': FAILED, 'k8shost.service': BETWEEN };
    const planned = plan('stop', whole, { units });
    const up = services.filter((unit) => unit !== 'iam.service' && unit !== 'novanet.service');
    expect(sent(planned)).toEqual([`stop -- ${up.join(' ')}`]);
    expect(planned.units).toEqual(up);
    expect(planned.propagatesTo).toEqual(DONE_STEPS);
  });
});

describe('a start', () => {
  it('starts only its unit when all dependencies are up, and lists what stays stopped', () => {
    const units: Units = { 'flaredb.service': DEAD, 'iam.service': DEAD };
    const planned = plan('start', on('flaredb'), { units, down: ['flaredb@node02'] });
    expect(sent(planned)).toEqual(['reset-failed -- flaredb.service', 'start -- flaredb.service']);
    expect(planned).toMatchObject({
      propagatesTo: [],
      starts: [],
      leavesStopped: ['iam.service'],
      users: [],
    });
    expect(planned.quorum).toEqual([
      { service: 'flaredb', expected: 3, needed: 2, now: 2, during: 2, after: 3, breaks: false },
    ]);
    expect(planned).not.toHaveProperty('confirmationText');
    expect(planned.refusals).toEqual([]);
  });

  it('lists what systemd also starts: required and wanted units, and their dependencies', () => {
    const units: Units = {
      'chainfire.service': DEAD,
      'flaredb.service': FAILED,
      'iam.service': DEAD,
      'plasmavmc.service': DEAD,
    };
    expect(plan('start', on('iam'), { units }).starts).toEqual(['chainfire.service', 'flaredb.service']);
    const planned = plan('start', on('plasmavmc'), { units });
    expect(planned.starts).toEqual(['chainfire.service', 'flaredb.service', 'iam.service']);
    expect(sent(planned)).toEqual([
      'reset-failed -- plasmavmc.service chainfire.service flaredb.service iam.service',
      'start -- plasmavmc.service',
    ]);
    expect(planned.expectedMs).toBeGreaterThan(plan('start', on('plasmavmc')).expectedMs);
  });

  it('clears the start limit first, because systemd does not show if it is reached', () => {
    const limited = { ...FAILED, result: 'start-limit-hit' };
    for (const facts of [DEAD, FAILED, limited]) {
      expect(sent(plan('start', on('fiberlb'), { units: { 'fiberlb.service': facts } }))).toEqual([
        'reset-failed -- fiberlb.service',
        'start -- fiberlb.service',
      ]);
    }
    expect(sent(plan('start', step, { units: { [JOIN]: FAILED } }))).toEqual([
      `reset-failed -- ${JOIN}`,
      `start -- ${JOIN}`,
    ]);
  });

  it('starts the units of a node that are down, and lists those that it leaves out', () => {
    const units: Units = {
      'chainfire.service': DEAD,
      'novanet.service': FAILED,
      'iam.service': { ...DEAD, load: 'masked' },
      'fiberlb.service': { ...DEAD, unitFile: 'disabled' },
      'k8shost.service': { ...DEAD, load: 'not-found' },
    };
    const planned = plan('start', whole, { units });
    expect(sent(planned)).toEqual([
      'reset-failed -- chainfire.service novanet.service',
      'start -- chainfire.service novanet.service',
    ]);
    expect(planned.unit).toBe('chainfire.service');
    expect(planned.leftDown).toEqual([
      { unit: 'iam.service', why: 'is masked' },
      { unit: 'fiberlb.service', why: 'is disabled' },
      { unit: 'k8shost.service', why: 'does not exist' },
    ]);
    expect(planned.refusals).toEqual([]);
  });

  it('has no quorum risk when it restores a lost quorum', () => {
    const given: Given = {
      down: ['chainfire@node02', 'chainfire@node03'],
      units: { 'chainfire.service': DEAD },
    };
    const planned = plan('start', on('chainfire'), given);
    expect(planned.quorum).toMatchObject([{ now: 1, after: 2, breaks: false }]);
    expect(planned).not.toHaveProperty('risk');
  });
});

describe('a reset-failed', () => {
  it('names only the failed units, and has no other effect', () => {
    const units: Units = { 'fiberlb.service': FAILED, [JOIN]: FAILED, 'iam.service': DEAD };
    expect(plan('reset-failed', on('fiberlb'), { units })).toMatchObject({
      units: ['fiberlb.service'],
      propagatesTo: [],
      starts: [],
      quorum: [],
      users: [],
      refusals: [],
      expectedMs: 0,
    });
    expect(sent(plan('reset-failed', whole, { units }))).toEqual([`reset-failed -- fiberlb.service ${JOIN}`]);
  });
});

describe('a restart of a node', () => {
  it('names all its services in one command, and includes the finished first-boot steps', () => {
    const planned = plan('restart', whole);
    expect(sent(planned)).toEqual([
      `reset-failed -- ${[...services, ...DONE_STEPS].join(' ')}`,
      `restart -- ${services.join(' ')}`,
    ]);
    expect(planned.propagatesTo).toEqual(DONE_STEPS);
    expect(planned.quorum).toMatchObject([
      { service: 'chainfire', now: 3, during: 2, after: 3 },
      { service: 'flaredb', now: 3, during: 2, after: 3 },
    ]);
    expect(planned.refusals).toEqual([]);
  });

  it('requires the typed name of the node when it breaks a quorum', () => {
    expect(plan('restart', whole, { down: ['flaredb@node03'] })).toMatchObject({
      risk: { kind: 'quorum' },
      confirmationText: node,
    });
  });
});

describe('a plan with nothing to do', () => {
  it.each<[string, Verb, ActionTarget, Units, string]>([
    ['start', 'start', on('iam'), {}, 'iam on node02 is already running'],
    [
      'start of a step',
      'start',
      step,
      { [JOIN]: { sub: 'exited' } },
      'flaredb-cluster-join on node02 has finished: a restart runs it again',
    ],
    [
      'start',
      'start',
      on('iam'),
      { 'iam.service': { active: 'activating', sub: 'start' } },
      'iam on node02 is already starting',
    ],
    [
      'start',
      'start',
      on('iam'),
      { 'iam.service': { active: 'deactivating', sub: 'stop-sigterm' } },
      'iam on node02 is stopping: wait until it ends',
    ],
    [
      'start',
      'start',
      on('iam'),
      { 'iam.service': BETWEEN },
      'systemd will start iam on node02 again: a restart starts it now',
    ],
    [
      'start',
      'start',
      on('iam'),
      { 'iam.service': { ...DEAD, job: 4 } },
      'iam on node02 is queued: systemd will start it',
    ],
    ['start of a node', 'start', whole, {}, 'nothing is down on node02'],
    ['stop', 'stop', on('iam'), { 'iam.service': DEAD }, 'iam on node02 is already down'],
    ['stop', 'stop', on('iam'), { 'iam.service': FAILED }, 'iam on node02 has failed: it is already down'],
    [
      'stop',
      'stop',
      on('iam'),
      { 'iam.service': { active: 'deactivating', sub: 'stop' } },
      'iam on node02 is already stopping',
    ],
    [
      'stop of a step',
      'stop',
      step,
      {},
      'flaredb-cluster-join on node02 is a first-boot step and runs once: stop does not apply',
    ],
    [
      'stop of a node',
      'stop',
      whole,
      Object.fromEntries(services.map((unit) => [unit, DEAD])),
      'nothing runs on node02',
    ],
    ['reset-failed', 'reset-failed', on('iam'), {}, 'iam on node02 has not failed'],
    [
      'reset-failed',
      'reset-failed',
      on('iam'),
      { 'iam.service': BETWEEN },
      'iam on node02 keeps failing, and systemd is still retrying: restart it',
    ],
    ['reset-failed of a node', 'reset-failed', whole, {}, 'nothing has failed on node02'],
    [
      'restart of a step',
      'restart',
      step,
      {},
      'flaredb-cluster-join on node02 is a first-boot step: rerun it instead',
    ],
    ['rerun of a node', 'rerun', whole, {}, 'node02 is a whole node: rerun works on one service or step'],
    [
      'bring-up of a service',
      'bring-up',
      on('iam'),
      {},
      'iam on node02 is one service: bring-up works on a whole node',
    ],
  ])('refuses a %s', (_name, verb, target, units, refusal) => {
    expect(plan(verb, target, { units }).refusals).toEqual([refusal]);
  });

  it('has no command', () => {
    expect(plan('start', whole).commands).toEqual([]);
  });

  it.each<Verb>(['start', 'stop', 'reset-failed'])('refuses a %s without data from systemd', (verb) => {
    expect(plan(verb, on('iam'), { isSeen: false }).refusals).toEqual(['no data from systemd on node02 yet']);
  });
});

describe('a systemd job that has not ended', () => {
  const queued = (unit: string, type: string, state: QueuedJob['state'], facts: Partial<UnitFacts> = {}) => ({
    units: { [unit]: { ...facts, job: 812 } },
    jobs: [{ id: 812, unit, type, state }],
  });

  it('is shown when it concerns a unit of the action', () => {
    const along = plan('restart', on('chainfire'), queued('flaredb.service', 'start', 'waiting', DEAD));
    expect(along.pending).toEqual([{ unit: 'flaredb.service', id: 812, type: 'start', state: 'waiting' }]);
    expect(along.refusals).toEqual([]);
    expect(plan('restart', on('fiberlb'), queued('flaredb.service', 'start', 'waiting')).pending).toEqual([]);
  });

  it('is shown only by its number when systemd gives no details', () => {
    const { pending } = plan('stop', on('chainfire'), { units: { 'iam.service': { job: 7 } } });
    expect(pending).toEqual([{ unit: 'iam.service', id: 7 }]);
  });

  it.each<[Verb, string, QueuedJob['state'], Partial<UnitFacts>, boolean]>([
    // The restart would wait for its turn with the connection open.
    ['restart', 'start', 'waiting', DEAD, true],
    ['restart', 'stop', 'running', {}, true],
    // A restart ends a start that hangs.
    ['restart', 'start', 'running', { active: 'activating', sub: 'start' }, false],
    ['restart', 'restart', 'waiting', BETWEEN, false],
    ['stop', 'start', 'waiting', DEAD, false],
    ['stop', 'start', 'running', { active: 'activating', sub: 'start' }, false],
    ['stop', 'restart', 'running', {}, true],
  ])('blocks or allows a %s by its type and state: %s, %s', (verb, type, state, facts, collides) => {
    const { refusals } = plan(verb, on('fiberlb'), queued('fiberlb.service', type, state, facts));
    expect(refusals).toEqual(
      collides ? [`${type} of fiberlb, job 812, ${state} on node02: wait until it ends`] : [],
    );
  });
});

describe('a running action on another node', () => {
  const away = (verb: Verb): Action => ({
    id: '1',
    plan: {
      ...plan(verb, on('chainfire'), verb === 'start' ? { units: { 'chainfire.service': DEAD } } : {}),
    },
    phase: 'running',
    startedAtMs: NOW,
    message: '',
  });
  const beside = (verb: Verb): Plan => {
    const job = away(verb);
    const other = { ...job, plan: { ...job.plan, target: { ...on('chainfire'), node: 'node01' } } };
    return plan('restart', on('chainfire'), { running: [other] });
  };

  it('takes a vote away when it is a stop, but not when it is a start', () => {
    expect(beside('stop')).toMatchObject({ risk: { kind: 'quorum' } });
    expect(beside('stop').quorum[0]).toMatchObject({ during: 1, away: ['node01'] });
    expect(beside('start')).not.toHaveProperty('risk');
  });
});

it('includes no indirect dependents when the node lacks the service between them', () => {
  const services = topology.services.flatMap(({ name }) => (name === 'flaredb' ? [] : [name]));
  for (const verb of ['restart', 'stop'] as const) {
    expect(plan(verb, on('chainfire')).propagatesTo).toContain('iam.service');
    expect(plan(verb, on('chainfire'), { services }).propagatesTo).not.toContain('iam.service');
  }
});

it('can only bring up a node whose systemd does not answer: the last snapshot no longer counts', () => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.look(NOW, node, { 'novanet.service': { load: 'masked' } });
  const failure = { kind: 'no-systemd', detail: 'rescue mode', remedy: 'bring it up' } as const;
  world.connection(NOW, node, { state: 'failed', sinceMs: NOW, failure });
  const planned = (verb: Verb, target: ActionTarget): Plan =>
    planAction({
      verb,
      target,
      sudo: true,
      cluster: world.cluster(),
    });
  const bringUp = planned('bring-up', whole);
  expect(bringUp.refusals).toEqual([]);
  expect(bringUp.starts).toEqual(
    expect.arrayContaining(services.filter((unit) => unit !== 'novanet.service')),
  );
  expect(bringUp.starts).not.toContain('novanet.service');
  expect(planned('restart', on('iam')).refusals).toEqual([
    'no data from systemd on node02: rescue mode – bring it up',
  ]);
});
