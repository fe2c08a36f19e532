/** Tests the plans of start, stop, reset-failed and the verbs for a whole node: their effects and refusals. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { Action, ActionTarget, Plan, Verb } from '../../../../src/model/action.ts';
import type { InstanceId } from '../../../../src/model/inventory.ts';
import type { QueuedJob, UnitFacts } from '../../../../src/model/observation.ts';
import { healthyWorld, inventoryOf, topology } from '../world.ts';

const NOW = 1_800_000_000_000;
const node = 'node02';
const JOIN_UNIT = 'flaredb-cluster-join.service';
type Units = Readonly<Record<string, Partial<UnitFacts>>>;
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 1 };
const STOPPED: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const RETRYING: Partial<UnitFacts> = { ...FAILED, active: 'activating', sub: 'auto-restart' };

const serviceTarget = (service: string): ActionTarget => ({ kind: 'instance', service, node });
const joinStep: ActionTarget = { kind: 'step', step: 'flaredb-cluster-join', node };
const wholeNode: ActionTarget = { kind: 'node', node };

type Setup = {
  readonly units?: Units;
  readonly down?: readonly InstanceId[];
  readonly nodes?: number;
  readonly services?: readonly string[];
  readonly jobs?: readonly QueuedJob[];
  readonly hasSnapshot?: boolean;
  readonly running?: readonly Action[];
};

/** Plans the verb on a simulated cluster. `units` sets unit states on node02, and the checks of `down` fail. */
const planVerb = (verb: Verb, target: ActionTarget, setup: Setup = {}): Plan => {
  const { units = {}, down = [], nodes = 3, jobs, hasSnapshot = true, services } = setup;
  const world = healthyWorld(inventoryOf(nodes, services), NOW, down);
  if (hasSnapshot) world.snapshotUnits(NOW, node, units);
  const snapshot = world.facts().units.get(node);
  const facts =
    jobs === undefined || snapshot === undefined
      ? world.facts()
      : { ...world.facts(), units: new Map([[node, { ...snapshot, jobs }]]) };
  return planAction({
    verb,
    target,
    cluster: { ...world.cluster(), facts },
    sudo: true,
    running: setup.running,
  });
};

/** Returns each command without its leading `sudo -n systemctl`. */
const systemctlArgs = ({ commands }: Plan): readonly string[] =>
  commands.map((argv) => argv.slice(3).join(' '));
/** The first-boot steps that require a service. cluster-health-check requires none. */
const DONE_STEPS = ['chainfire-cluster-join.service', JOIN_UNIT, 'iam-initial-setup.service'];
const services = topology.services.map(({ unit }) => unit);

describe('a stop', () => {
  it('the plan to stop a quorum member includes dependent units, and forecasts the remaining votes', () => {
    const planned = planVerb('stop', serviceTarget('chainfire'));
    expect(systemctlArgs(planned)).toEqual(['stop -- chainfire.service']);
    expect(planned).toMatchObject({
      unit: 'chainfire.service',
      units: ['chainfire.service'],
      propagatesTo: [
        'flaredb.service',
        'chainfire-cluster-join.service',
        'iam.service',
        JOIN_UNIT,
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

  it('the plan of a stop includes dependents that are queued to start, but not those that are down', () => {
    const units: Units = { 'iam.service': { ...STOPPED, job: 9 }, [JOIN_UNIT]: STOPPED };
    const { propagatesTo } = planVerb('stop', serviceTarget('flaredb'), { units });
    expect(propagatesTo).toContain('iam.service');
    expect(propagatesTo).not.toContain(JOIN_UNIT);
  });

  it.each<
    [label: string, setup: Setup, target: ActionTarget, risk: Plan['risk'], typedName: string | undefined]
  >([
    ['leaves no spare vote', {}, serviceTarget('chainfire'), { kind: 'stays-down' }, 'chainfire'],
    ['leaves other instances running', { nodes: 5 }, serviceTarget('fiberlb'), undefined, undefined],
    ['removes one of five votes', { nodes: 5 }, serviceTarget('flaredb'), { kind: 'stays-down' }, 'flaredb'],
    [
      'breaks the quorum',
      { down: ['chainfire@node03'] },
      serviceTarget('chainfire'),
      { kind: 'quorum' },
      'chainfire',
    ],
    [
      'removes the last provider of a capability',
      { services: ['chainfire', 'plasmavmc'], down: ['plasmavmc@node01', 'plasmavmc@node03'] },
      serviceTarget('plasmavmc'),
      { kind: 'capability', titles: ['New VMs'] },
      'plasmavmc',
    ],
    [
      'targets an instance that is already down',
      { down: ['fiberlb@node02'], units: { 'fiberlb.service': RETRYING } },
      serviceTarget('fiberlb'),
      undefined,
      undefined,
    ],
    ['targets a whole node', {}, wholeNode, { kind: 'stays-down' }, node],
  ])(
    'a stop requires a typed name if a vote, a capability or a whole node would be lost (case: the stop %s)',
    (_name, setup, target, risk, typedName) => {
      const planned = planVerb('stop', target, setup);
      expect(planned.risk).toEqual(risk);
      expect(planned.confirmationText).toBe(typedName);
    },
  );

  it('stopping one of three voters warns that one more failure would lose the quorum', () => {
    expect(planVerb('stop', serviceTarget('chainfire')).users.join()).toMatch(/One more failure/);
    expect(planVerb('restart', serviceTarget('chainfire')).users).toEqual([]);
  });

  it('stopping a node uses one command for all its services, and skips the services that are already down', () => {
    const units: Units = { 'iam.service': STOPPED, 'novanet.service': FAILED, 'k8shost.service': RETRYING };
    const planned = planVerb('stop', wholeNode, { units });
    const activeUnits = services.filter((unit) => unit !== 'iam.service' && unit !== 'novanet.service');
    expect(systemctlArgs(planned)).toEqual([`stop -- ${activeUnits.join(' ')}`]);
    expect(planned.units).toEqual(activeUnits);
    expect(planned.propagatesTo).toEqual(DONE_STEPS);
  });
});

describe('a start', () => {
  it('starting a unit whose dependencies are up starts no other unit, and lists the dependants that stay stopped', () => {
    const units: Units = { 'flaredb.service': STOPPED, 'iam.service': STOPPED };
    const planned = planVerb('start', serviceTarget('flaredb'), { units, down: ['flaredb@node02'] });
    expect(systemctlArgs(planned)).toEqual(['reset-failed -- flaredb.service', 'start -- flaredb.service']);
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

  it('the plan of a start lists the required and wanted units that systemd will pull in, including indirect dependencies', () => {
    const units: Units = {
      'chainfire.service': STOPPED,
      'flaredb.service': FAILED,
      'iam.service': STOPPED,
      'plasmavmc.service': STOPPED,
    };
    expect(planVerb('start', serviceTarget('iam'), { units }).starts).toEqual([
      'chainfire.service',
      'flaredb.service',
    ]);
    const planned = planVerb('start', serviceTarget('plasmavmc'), { units });
    expect(planned.starts).toEqual(['chainfire.service', 'flaredb.service', 'iam.service']);
    expect(systemctlArgs(planned)).toEqual([
      'reset-failed -- plasmavmc.service chainfire.service flaredb.service iam.service',
      'start -- plasmavmc.service',
    ]);
    expect(planned.expectedMs).toBeGreaterThan(planVerb('start', serviceTarget('plasmavmc')).expectedMs);
  });

  it('a start always runs reset-failed first, because systemd does not show whether the start limit is reached', () => {
    const atStartLimit = { ...FAILED, result: 'start-limit-hit' };
    for (const facts of [STOPPED, FAILED, atStartLimit]) {
      expect(
        systemctlArgs(planVerb('start', serviceTarget('fiberlb'), { units: { 'fiberlb.service': facts } })),
      ).toEqual(['reset-failed -- fiberlb.service', 'start -- fiberlb.service']);
    }
    expect(systemctlArgs(planVerb('start', joinStep, { units: { [JOIN_UNIT]: FAILED } }))).toEqual([
      `reset-failed -- ${JOIN_UNIT}`,
      `start -- ${JOIN_UNIT}`,
    ]);
  });

  it('starting a node starts its stopped and failed units, and lists masked, disabled and missing units as left down', () => {
    const units: Units = {
      'chainfire.service': STOPPED,
      'novanet.service': FAILED,
      'iam.service': { ...STOPPED, load: 'masked' },
      'fiberlb.service': { ...STOPPED, unitFile: 'disabled' },
      'k8shost.service': { ...STOPPED, load: 'not-found' },
    };
    const planned = planVerb('start', wholeNode, { units });
    expect(systemctlArgs(planned)).toEqual([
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

  it('a start that restores a lost quorum has no risk', () => {
    const setup: Setup = {
      down: ['chainfire@node02', 'chainfire@node03'],
      units: { 'chainfire.service': STOPPED },
    };
    const planned = planVerb('start', serviceTarget('chainfire'), setup);
    expect(planned.quorum).toMatchObject([{ now: 1, after: 2, breaks: false }]);
    expect(planned).not.toHaveProperty('risk');
  });
});

describe('a reset-failed', () => {
  it('reset-failed acts on the failed units of its target, and affects no other unit, quorum or user', () => {
    const units: Units = { 'fiberlb.service': FAILED, [JOIN_UNIT]: FAILED, 'iam.service': STOPPED };
    expect(planVerb('reset-failed', serviceTarget('fiberlb'), { units })).toMatchObject({
      units: ['fiberlb.service'],
      propagatesTo: [],
      starts: [],
      quorum: [],
      users: [],
      refusals: [],
      expectedMs: 0,
    });
    expect(systemctlArgs(planVerb('reset-failed', wholeNode, { units }))).toEqual([
      `reset-failed -- fiberlb.service ${JOIN_UNIT}`,
    ]);
  });
});

describe('a restart of a node', () => {
  it('the restart of a node names all its services in one command, and includes the finished first-boot steps', () => {
    const planned = planVerb('restart', wholeNode);
    expect(systemctlArgs(planned)).toEqual([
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

  it('a node restart that would break a quorum requires the name of the node to be typed', () => {
    expect(planVerb('restart', wholeNode, { down: ['flaredb@node03'] })).toMatchObject({
      risk: { kind: 'quorum' },
      confirmationText: node,
    });
  });
});

describe('an action that does not apply to the state of its target', () => {
  it.each<[label: string, verb: Verb, target: ActionTarget, units: Units, refusal: string]>([
    ['start', 'start', serviceTarget('iam'), {}, 'iam on node02 is already running'],
    [
      'start of a step',
      'start',
      joinStep,
      { [JOIN_UNIT]: { sub: 'exited' } },
      'flaredb-cluster-join on node02 has finished: a restart runs it again',
    ],
    [
      'start',
      'start',
      serviceTarget('iam'),
      { 'iam.service': { active: 'activating', sub: 'start' } },
      'iam on node02 is already starting',
    ],
    [
      'start',
      'start',
      serviceTarget('iam'),
      { 'iam.service': { active: 'deactivating', sub: 'stop-sigterm' } },
      'iam on node02 is stopping: wait until it ends',
    ],
    [
      'start',
      'start',
      serviceTarget('iam'),
      { 'iam.service': RETRYING },
      'systemd will start iam on node02 again: a restart starts it now',
    ],
    [
      'start',
      'start',
      serviceTarget('iam'),
      { 'iam.service': { ...STOPPED, job: 4 } },
      'iam on node02 is queued: systemd will start it',
    ],
    ['start of a node', 'start', wholeNode, {}, 'nothing is down on node02'],
    ['stop', 'stop', serviceTarget('iam'), { 'iam.service': STOPPED }, 'iam on node02 is already down'],
    [
      'stop',
      'stop',
      serviceTarget('iam'),
      { 'iam.service': FAILED },
      'iam on node02 has failed: it is already down',
    ],
    [
      'stop',
      'stop',
      serviceTarget('iam'),
      { 'iam.service': { active: 'deactivating', sub: 'stop' } },
      'iam on node02 is already stopping',
    ],
    [
      'stop of a step',
      'stop',
      joinStep,
      {},
      'flaredb-cluster-join on node02 is a first-boot step and runs once: stop does not apply',
    ],
    [
      'stop of a node',
      'stop',
      wholeNode,
      Object.fromEntries(services.map((unit) => [unit, STOPPED])),
      'nothing runs on node02',
    ],
    ['reset-failed', 'reset-failed', serviceTarget('iam'), {}, 'iam on node02 has not failed'],
    [
      'reset-failed',
      'reset-failed',
      serviceTarget('iam'),
      { 'iam.service': RETRYING },
      'iam on node02 keeps failing, and systemd is still retrying: restart it',
    ],
    ['reset-failed of a node', 'reset-failed', wholeNode, {}, 'nothing has failed on node02'],
    [
      'restart of a step',
      'restart',
      joinStep,
      {},
      'flaredb-cluster-join on node02 is a first-boot step: rerun it instead',
    ],
    ['rerun of a node', 'rerun', wholeNode, {}, 'node02 is a whole node: rerun works on one service or step'],
    [
      'bring-up of a service',
      'bring-up',
      serviceTarget('iam'),
      {},
      'iam on node02 is one service: bring-up works on a whole node',
    ],
  ])(
    'an action that does not apply to its target is refused with the reason: %s',
    (_name, verb, target, units, refusal) => {
      expect(planVerb(verb, target, { units }).refusals).toEqual([refusal]);
    },
  );

  it('the plan to start a node on which nothing is down has no commands', () => {
    expect(planVerb('start', wholeNode).commands).toEqual([]);
  });

  it.each<Verb>(['start', 'stop', 'reset-failed'])(
    'an action that depends on the unit state is refused until systemd has reported that state (action: %s)',
    (verb) => {
      expect(planVerb(verb, serviceTarget('iam'), { hasSnapshot: false }).refusals).toEqual([
        'no data from systemd on node02 yet',
      ]);
    },
  );
});

describe('a systemd job that has not ended', () => {
  const withSystemdJob = (
    unit: string,
    type: string,
    state: QueuedJob['state'],
    facts: Partial<UnitFacts> = {},
  ) => ({
    units: { [unit]: { ...facts, job: 812 } },
    jobs: [{ id: 812, unit, type, state }],
  });

  it('a plan lists a pending systemd job of an affected unit, but not a job of an unrelated unit', () => {
    const propagatingPlan = planVerb(
      'restart',
      serviceTarget('chainfire'),
      withSystemdJob('flaredb.service', 'start', 'waiting', STOPPED),
    );
    expect(propagatingPlan.pending).toEqual([
      { unit: 'flaredb.service', id: 812, type: 'start', state: 'waiting' },
    ]);
    expect(propagatingPlan.refusals).toEqual([]);
    expect(
      planVerb('restart', serviceTarget('fiberlb'), withSystemdJob('flaredb.service', 'start', 'waiting'))
        .pending,
    ).toEqual([]);
  });

  it('a pending systemd job without details is listed with its unit and job number', () => {
    const { pending } = planVerb('stop', serviceTarget('chainfire'), {
      units: { 'iam.service': { job: 7 } },
    });
    expect(pending).toEqual([{ unit: 'iam.service', id: 7 }]);
  });

  it.each<
    [verb: Verb, type: string, state: QueuedJob['state'], facts: Partial<UnitFacts>, collides: boolean]
  >([
    // The restart would wait for its turn with the connection open.
    ['restart', 'start', 'waiting', STOPPED, true],
    ['restart', 'stop', 'running', {}, true],
    // A restart ends a start that hangs.
    ['restart', 'start', 'running', { active: 'activating', sub: 'start' }, false],
    ['restart', 'restart', 'waiting', RETRYING, false],
    ['stop', 'start', 'waiting', STOPPED, false],
    ['stop', 'start', 'running', { active: 'activating', sub: 'start' }, false],
    ['stop', 'restart', 'running', {}, true],
  ])(
    'a %s is refused if the unit has a conflicting systemd job (job type: %s, job state: %s)',
    (verb, type, state, facts, collides) => {
      const { refusals } = planVerb(
        verb,
        serviceTarget('fiberlb'),
        withSystemdJob('fiberlb.service', type, state, facts),
      );
      expect(refusals).toEqual(
        collides ? [`${type} of fiberlb, job 812, ${state} on node02: wait until it ends`] : [],
      );
    },
  );
});

describe('a running action on another node', () => {
  const runningAction = (verb: Verb): Action => ({
    id: '1',
    plan: {
      ...planVerb(
        verb,
        serviceTarget('chainfire'),
        verb === 'start' ? { units: { 'chainfire.service': STOPPED } } : {},
      ),
    },
    phase: 'running',
    startedAtMs: NOW,
    message: '',
  });
  const planRestartDuring = (verb: Verb): Plan => {
    const action = runningAction(verb);
    const other = {
      ...action,
      plan: { ...action.plan, target: { ...serviceTarget('chainfire'), node: 'node01' } },
    };
    return planVerb('restart', serviceTarget('chainfire'), { running: [other] });
  };

  it('restarting one of three voters risks the quorum while a second voter is being stopped, but not while that voter is being started', () => {
    expect(planRestartDuring('stop')).toMatchObject({ risk: { kind: 'quorum' } });
    expect(planRestartDuring('stop').quorum[0]).toMatchObject({ during: 1, away: ['node01'] });
    expect(planRestartDuring('start')).not.toHaveProperty('risk');
  });
});

it('a stop or restart of chainfire does not propagate to iam on a node without flaredb, through which iam depends on chainfire', () => {
  const services = topology.services.flatMap(({ name }) => (name === 'flaredb' ? [] : [name]));
  for (const verb of ['restart', 'stop'] as const) {
    expect(planVerb(verb, serviceTarget('chainfire')).propagatesTo).toContain('iam.service');
    expect(planVerb(verb, serviceTarget('chainfire'), { services }).propagatesTo).not.toContain(
      'iam.service',
    );
  }
});

it('allows only a bring-up on a node whose systemd does not respond, and assumes its services are down', () => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.snapshotUnits(NOW, node, { 'novanet.service': { load: 'masked' } });
  const failure = { kind: 'no-systemd', detail: 'rescue mode', remedy: 'bring it up' } as const;
  world.setConnection(NOW, node, { state: 'failed', sinceMs: NOW, failure });
  const planned = (verb: Verb, target: ActionTarget): Plan =>
    planAction({
      verb,
      target,
      sudo: true,
      cluster: world.cluster(),
    });
  const bringUp = planned('bring-up', wholeNode);
  expect(bringUp.refusals).toEqual([]);
  expect(bringUp.starts).toEqual(
    expect.arrayContaining(services.filter((unit) => unit !== 'novanet.service')),
  );
  expect(bringUp.starts).not.toContain('novanet.service');
  expect(planned('restart', serviceTarget('iam')).refusals).toEqual([
    'no data from systemd on node02: rescue mode – bring it up',
  ]);
});
