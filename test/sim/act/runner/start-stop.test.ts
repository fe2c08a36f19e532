/**
 * Tests start, stop and reset-failed, on one unit and on a node. systemd's data decides the outcome. Each test plays
 * node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and failing checks that
 * later polls report. A unit's systemd invocation ID is 'before' until a test changes it to simulate a new run.
 */
import { describe, expect, it } from 'vitest';
import type { ActionRequest } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { topology } from '../../../unit/act/world.ts';
import { setUpRunner, waitFor } from './set-up-runner.ts';

const node = 'node02';
const instanceRequest = (verb: ActionRequest['verb'], service: string): ActionRequest => ({
  verb,
  target: { kind: 'instance', service, node },
});
const nodeRequest = (verb: ActionRequest['verb']): ActionRequest => ({
  verb,
  target: { kind: 'node', node },
});
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const FAILED: Partial<UnitFacts> = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 };
const UP: Partial<UnitFacts> = { active: 'active', sub: 'running', invocation: 'after' };
const IAM = 'iam.service';
const SETUP = 'iam-initial-setup.service';
const serviceUnits = topology.services.map(({ unit }) => unit);
const allServicesIn = (changes: Partial<UnitFacts>): Record<string, Partial<UnitFacts>> =>
  Object.fromEntries(serviceUnits.map((unit) => [unit, changes]));

describe('a stop', () => {
  it('a stop ends when the unit and its dependents are down, and names the dependents', async () => {
    const { server, runner, planOf, poller, auditRecords, actions } = await setUpRunner();
    server.handle((_command, reply) => {
      poller.units = { [IAM]: { active: 'deactivating', sub: 'stop-sigterm' }, [SETUP]: DEAD };
      poller.down = ['iam@node02'];
      reply(0);
      poller.later(() => {
        poller.units = { [IAM]: DEAD, [SETUP]: DEAD };
      });
    });
    const action = await runner.execute(planOf(instanceRequest('stop', 'iam')));
    expect(action.outcome).toBe('succeeded');
    expect(action.message).toMatch(/^stopped in (?:<1|\d+) s; iam-initial-setup stopped with it$/);
    expect(actions.map(({ message }) => message)).toContainEqual(expect.stringContaining('stop-sigterm'));
    expect(server.commands()).toEqual([`sudo -n systemctl stop -- ${IAM}`]);
    expect(auditRecords()).toMatchObject([
      { phase: 'intent', verb: 'stop', target: 'iam@node02', unit: IAM, units: [IAM] },
      { phase: 'outcome', outcome: 'succeeded', units: [IAM], message: action.message, exitCode: 0 },
    ]);
  });

  it('a stop does not claim to have stopped a dependent whose state systemctl cannot show', async () => {
    const { server, runner, planOf, poller } = await setUpRunner();
    server.handle((_command, reply) => {
      poller.units = { [IAM]: DEAD, [SETUP]: { load: 'unreadable' } };
      reply(0);
    });
    const { message } = await runner.execute(planOf(instanceRequest('stop', 'iam')));
    expect(message).toMatch(/ s; the state of iam-initial-setup could not be read$/u);
  });

  it.each([
    ['timeout', 'succeeded', /; iam reached systemd's stop timeout$/u],
    ['core-dump', 'failed', /^iam: stopped, but failed/u],
  ])(
    'a stop succeeds if the unit reaches the stop timeout, but fails if the unit dumps core (Result=%s, outcome: %s)',
    async (result, outcome, expectedMessage) => {
      const { server, runner, planOf, poller } = await setUpRunner();
      server.handle((_command, reply) => {
        poller.units = { [IAM]: { ...FAILED, result }, [SETUP]: DEAD };
        reply(0);
      });
      expect(await runner.execute(planOf(instanceRequest('stop', 'iam')))).toMatchObject({
        outcome,
        message: expect.stringMatching(expectedMessage),
      });
    },
  );

  it('a stop times out when the unit stays active', async () => {
    const { runner, planOf } = await setUpRunner({ minCommandMs: 3000 });
    expect(await runner.execute(planOf(instanceRequest('stop', 'fiberlb')))).toMatchObject({
      outcome: 'timeout',
    });
  });

  it.each([
    ['stop', {}],
    ['reset-failed', { [IAM]: FAILED }],
  ] as const)(
    'an action has an unknown outcome when the next snapshot lacks the target unit (%s)',
    async (verb, units) => {
      const { handleAll, runner, planOf, poller, world } = await setUpRunner({
        units,
        minCommandMs: 3000,
        minWatchMs: 1500,
      });
      const plan = planOf(instanceRequest(verb, 'iam'));
      handleAll((_command, reply) => {
        poller.on = false;
        const snapshot = world.facts().units.get(node);
        const others = (snapshot?.units ?? []).filter(({ unit }) => unit !== IAM && unit !== SETUP);
        const atMs = Date.now() + 1000;
        world.observe([{ kind: 'units', node, snapshot: { atMs, units: others } }], atMs);
        reply(0);
      });
      expect(await runner.execute(plan)).toMatchObject({
        outcome: 'unknown',
      });
    },
  );

  it('a stop that loses its ssh connection succeeds once a later poll shows the unit as stopped', async () => {
    const { server, runner, planOf, poller, world } = await setUpRunner();
    server.handle(() => {
      server.drop();
      poller.later(() => {
        poller.units = { [IAM]: DEAD, [SETUP]: DEAD };
      });
    });
    expect(world.cluster().nodes.get(node)?.connection.state).toBe('up');
    expect(await runner.execute(planOf(instanceRequest('stop', 'iam')))).toMatchObject({
      outcome: 'succeeded',
      message: expect.stringMatching(/^stopped in/),
    });
  });

  it('a stop has an unknown outcome when the connection ended and the unit did not change', async () => {
    const { server, runner, planOf } = await setUpRunner({ minCommandMs: 3000 });
    server.handle(() => server.drop());
    expect(await runner.execute(planOf(instanceRequest('stop', 'iam')))).toMatchObject({
      outcome: 'unknown',
    });
  });

  it('a stop of a whole node succeeds when all its services and steps are down', async () => {
    const { server, runner, planOf, poller } = await setUpRunner();
    const steps = { ...allServicesIn(DEAD), 'chainfire-cluster-join.service': DEAD, [SETUP]: DEAD };
    server.handle((_command, reply) => {
      poller.active = 'inactive';
      poller.units = { ...steps, 'flaredb-cluster-join.service': { sub: 'exited' } };
      reply(0);
      poller.later(() => {
        poller.units = { ...steps, 'flaredb-cluster-join.service': DEAD };
      });
    });
    const action = await runner.execute(planOf(nodeRequest('stop')));
    expect(action).toMatchObject({ outcome: 'succeeded' });
    expect(action.message).toMatch(/; 3 steps stopped with it$/);
    expect(server.commands()).toEqual([`sudo -n systemctl stop -- ${serviceUnits.join(' ')}`]);
  });

  it('a stop is refused when it would stop more units than the plan showed', async () => {
    const { server, runner, planOf, poller, world } = await setUpRunner({
      units: { [IAM]: DEAD, [SETUP]: DEAD },
    });
    const plan = planOf(instanceRequest('stop', 'flaredb'));
    expect(plan.propagatesTo).not.toContain(IAM);
    poller.units = {};
    await waitFor(() => {
      const units = world.facts().units.get(node)?.units;
      expect(units?.find(({ unit }) => unit === IAM)?.active).toBe('active');
    });
    expect(await runner.execute(plan)).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining(
        'it would stop iam and iam-initial-setup as well now: check the plan again',
      ),
    });
    expect(server.commands()).toEqual([]);
  });
});

describe('a start', () => {
  const RESET = `sudo -n systemctl reset-failed -- ${IAM}`;
  const START = `sudo -n systemctl start -- ${IAM}`;

  it('a start waits until the instance is healthy, not just until the unit is active, before reporting success', async () => {
    const { server, runner, planOf, poller } = await setUpRunner({ units: { [IAM]: DEAD } });
    poller.down = ['iam@node02'];
    server.handle((_command, reply) => {
      poller.units = { [IAM]: UP };
      reply(0);
      poller.later(() => {
        poller.down = [];
      });
    });
    const action = await runner.execute(planOf(instanceRequest('start', 'iam')));
    expect(action).toMatchObject({ outcome: 'succeeded' });
    expect(action.runs).toEqual(new Map([[IAM, 'after']]));
    expect(poller.down).toEqual([]);
    expect(server.commands()).toEqual([RESET, START]);
  });

  it('a start is reported as not healthy when the instance never becomes healthy', async () => {
    const { server, runner, planOf, poller } = await setUpRunner({
      units: { [IAM]: DEAD },
      minWatchMs: 1500,
    });
    poller.down = ['iam@node02'];
    server.handle((_command, reply) => {
      poller.units = { [IAM]: UP };
      reply(0);
    });
    expect(await runner.execute(planOf(instanceRequest('start', 'iam')))).toMatchObject({
      outcome: 'not-healthy',
    });
  });

  it('a start that fails on the start limit advises reset-failed when sudo refused to clear the limit', async () => {
    const { server, handleAll, runner, planOf } = await setUpRunner({
      units: { [IAM]: { ...FAILED, result: 'start-limit-hit' } },
    });
    handleAll((command, reply) =>
      command === RESET
        ? reply(1, '', 'sudo: a password is required\n')
        : reply(1, '', `Job for ${IAM} failed because start of the service was attempted too often.\n`),
    );
    expect(await runner.execute(planOf(instanceRequest('start', 'iam')))).toMatchObject({
      outcome: 'failed',
      message: `exit 1: Job for ${IAM} failed because start of the service was attempted too often. – systemctl reset-failed ${IAM} first, which docs/rights.md allows`,
    });
    expect(server.commands()).toEqual([RESET, START]);
  });

  it('a start of a service whose dependency is also stopped succeeds once both units are active', async () => {
    const { server, runner, planOf, poller } = await setUpRunner({
      units: { [IAM]: DEAD, 'flaredb.service': DEAD, [SETUP]: DEAD },
    });
    server.handle((_command, reply) => {
      poller.units = { [IAM]: UP, 'flaredb.service': { active: 'activating', sub: 'start' }, [SETUP]: DEAD };
      reply(0);
      poller.later(() => {
        poller.units = { [IAM]: UP, 'flaredb.service': UP, [SETUP]: DEAD };
      });
    });
    expect(await runner.execute(planOf(instanceRequest('start', 'iam')))).toMatchObject({
      outcome: 'succeeded',
      message: expect.stringMatching(/iam and flaredb.*iam-initial-setup$/),
    });
  });

  it('a start of a first-boot step succeeds when the step has finished', async () => {
    const { server, runner, planOf, poller } = await setUpRunner({ units: { [SETUP]: DEAD } });
    server.handle((_command, reply) => {
      poller.units = { [SETUP]: { ...UP, sub: 'exited', execMainCode: 1, exitCode: 0 } };
      reply(0);
    });
    const step = { kind: 'step', step: 'iam-initial-setup', node } as const;
    expect(await runner.execute(planOf({ verb: 'start', target: step }))).toMatchObject({
      outcome: 'succeeded',
      message: expect.stringMatching(/^done in .*, exit 0/),
    });
  });

  it('a start of a whole node reports which services are not up', async () => {
    const { server, runner, planOf, poller } = await setUpRunner({
      units: { [IAM]: DEAD, 'novanet.service': DEAD },
      minWatchMs: 1500,
    });
    server.handle((_command, reply) => {
      poller.units = { [IAM]: UP, 'novanet.service': { ...FAILED, invocation: 'after' } };
      reply(0);
    });
    expect(await runner.execute(planOf(nodeRequest('start')))).toMatchObject({
      outcome: 'failed',
      message: expect.stringMatching(/^novanet: .*exit 3/u),
    });
    expect(server.commands()).toEqual([
      `sudo -n systemctl reset-failed -- ${IAM} novanet.service`,
      `sudo -n systemctl start -- ${IAM} novanet.service`,
    ]);
  });

  it.each([
    [
      'no sudo',
      1,
      'sudo: a password is required\n',
      /allow it in sudoers: NOPASSWD: .*systemctl start -- iam/,
    ],
    ['no such unit', 5, `Failed to start ${IAM}: Unit ${IAM} not found.\n`, /check the unit name/],
  ])(
    'a start whose command fails reports a remedy for the error: %s',
    async (_name, code, stderr, expectedMessage) => {
      const { server, runner, planOf } = await setUpRunner({ units: { [IAM]: DEAD } });
      server.handle((_command, reply) => reply(code, '', stderr));
      expect(await runner.execute(planOf(instanceRequest('start', 'iam')))).toMatchObject({
        outcome: 'failed',
        message: expect.stringMatching(expectedMessage),
      });
    },
  );
});

describe('a restart of a node', () => {
  it('a restart of a node ends when every service has restarted and is healthy', async () => {
    const { server, runner, planOf, poller } = await setUpRunner();
    server.handle((_command, reply) => {
      poller.invocation = 'after';
      poller.units = { ...allServicesIn(UP), 'chainfire.service': { active: 'activating', sub: 'start' } };
      reply(0);
      poller.later(() => {
        const steps = ['chainfire-cluster-join.service', 'flaredb-cluster-join.service', SETUP];
        poller.units = { ...allServicesIn(UP), ...Object.fromEntries(steps.map((unit) => [unit, UP])) };
      });
    });
    const action = await runner.execute(planOf(nodeRequest('restart')));
    expect(action).toMatchObject({ outcome: 'succeeded' });
    expect(action.runs?.size).toBe(serviceUnits.length + 3);
  });

  it('a restart of a node is reported as not healthy when a service has not restarted', async () => {
    const { runner, planOf } = await setUpRunner({ minWatchMs: 1500 });
    expect(await runner.execute(planOf(nodeRequest('restart')))).toMatchObject({
      outcome: 'not-healthy',
    });
  });
});

describe('a reset-failed', () => {
  it('a reset-failed ends when the unit is no longer failed', async () => {
    const { server, handleAll, runner, planOf, poller } = await setUpRunner({ units: { [IAM]: FAILED } });
    handleAll((_command, reply) => {
      reply(0);
      poller.later(() => {
        poller.units = { [IAM]: DEAD };
      });
    });
    expect(await runner.execute(planOf(instanceRequest('reset-failed', 'iam')))).toMatchObject({
      outcome: 'succeeded',
    });
    expect(server.commands()).toEqual([`sudo -n systemctl reset-failed -- ${IAM}`]);
  });

  it('a reset-failed is reported as failed when the unit stays failed', async () => {
    const { handleAll, runner, planOf } = await setUpRunner({ units: { [IAM]: FAILED }, minWatchMs: 1500 });
    handleAll((_command, reply) => reply(0));
    expect(await runner.execute(planOf(instanceRequest('reset-failed', 'iam')))).toMatchObject({
      outcome: 'failed',
    });
  });
});
