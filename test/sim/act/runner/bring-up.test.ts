/**
 * Tests the bring-up action, which starts all stopped units of a node and tracks them until they are healthy. Each
 * test plays node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and failing
 * checks that later polls report. A unit's systemd invocation ID is 'before' until a test changes it to simulate a new
 * run.
 */
import { describe, expect, it } from 'vitest';
import type { ActionRequest } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { pattern, TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { type RunnerSetUp, setUpRunner, waitFor } from './set-up-runner.ts';

const bringUp: ActionRequest = { verb: 'bring-up', target: { kind: 'node', node: 'node02' } };
const JOIN = 'flaredb-cluster-join.service';
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const UP: Partial<UnitFacts> = { invocation: 'after' };
const STOPPED_UNITS = ['flaredb.service', 'iam.service', JOIN];
const START_COMMAND = `sudo -n systemctl start --no-block -- ${STOPPED_UNITS.join(' ')}`;
const RESET_COMMAND = `sudo -n systemctl reset-failed -- ${STOPPED_UNITS.join(' ')}`;

const allUnitsIn = (facts: Partial<UnitFacts>): Record<string, Partial<UnitFacts>> =>
  Object.fromEntries(STOPPED_UNITS.map((unit) => [unit, facts]));

/** On node02, flaredb, iam and a first-boot step are down. */
const setUpStoppedUnits = async (changes: Parameters<typeof setUpRunner>[0] = {}): Promise<RunnerSetUp> => {
  const fixture = await setUpRunner({ units: allUnitsIn(DEAD), ...changes });
  fixture.poller.down = ['flaredb@node02', 'iam@node02'];
  return fixture;
};

describe('the plan of a bring-up', () => {
  it('the plan of a bring-up clears the start limits and starts each unit, without a quorum forecast', async () => {
    const { planOf } = await setUpStoppedUnits();
    expect(planOf(bringUp)).toMatchObject({
      unit: 'multi-user.target',
      commands: [RESET_COMMAND.split(' '), START_COMMAND.split(' ')],
      commandLines: [`ssh node02 -- ${RESET_COMMAND}`, `ssh node02 -- ${START_COMMAND}`],
      starts: STOPPED_UNITS,
      leftDown: [],
      propagatesTo: [],
      quorum: [],
      users: [],
      refusals: [],
    });
    expect(planOf(bringUp)).not.toHaveProperty('confirmationText');
  });

  it('a bring-up is refused when nothing is down on the node', async () => {
    const { server, runner, planOf } = await setUpRunner();
    expect(planOf(bringUp).refusals).toEqual(['nothing is down on node02']);
    expect(await runner.execute(planOf(bringUp))).toMatchObject({ outcome: 'refused' });
    expect(server.commands()).toEqual([]);
  });
});

describe('a bring-up', () => {
  it('a bring-up ends when every unit is active and every service is healthy', async () => {
    const { server, runner, planOf, poller, actions, auditRecords } = await setUpStoppedUnits();
    server.handle((_command, reply) => {
      poller.units = allUnitsIn({ ...DEAD, job: 3 });
      reply(0);
      poller.later(() => {
        poller.units = allUnitsIn(UP);
      });
      poller.later(() => {
        poller.down = ['iam@node02'];
      });
      poller.later(() => {
        poller.down = [];
      });
    });
    const action = await runner.execute(planOf(bringUp));
    expect(action).toMatchObject({
      outcome: 'succeeded',
    });
    expect([...(action.runs ?? [])]).toEqual(STOPPED_UNITS.map((unit) => [unit, 'after']));
    const counts = new Set(actions.flatMap(({ message }) => /^\d of 3/u.exec(message) ?? []));
    expect([...counts]).toEqual(expect.arrayContaining(['0 of 3', '2 of 3']));
    expect(auditRecords()).toMatchObject([
      {
        phase: 'intent',
        verb: 'bring-up',
        target: 'node02',
        commands: [RESET_COMMAND.split(' '), START_COMMAND.split(' ')],
      },
      { phase: 'outcome', outcome: 'succeeded', exitCode: 0 },
    ]);
  });

  it('a bring-up is not healthy if, after its join step, the started member claims leadership beside the existing leader', async () => {
    const { server, runner, planOf, poller, world } = await setUpStoppedUnits();
    server.handle((_command, reply) => {
      world.setLeaders('node01', 'node02');
      poller.units = allUnitsIn(UP);
      poller.down = [];
      reply(0);
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'not-healthy',
      message: expect.stringMatching(
        pattern`^the step ran, but flaredb has ${TWO_LEADERS}: node01, node02; role of flaredb on node02 changed from follower to leader$`,
      ),
    });
  });

  it('a bring-up succeeds if one unit has started by itself before the confirmation', async () => {
    const { server, runner, planOf, poller, world } = await setUpStoppedUnits();
    const plan = planOf(bringUp);
    const alreadyStarted = { 'flaredb.service': { invocation: 'early' } };
    poller.units = { ...allUnitsIn(DEAD), ...alreadyStarted };
    poller.down = ['iam@node02'];
    await waitFor(() => {
      const units = world.facts().units.get('node02')?.units;
      expect(units?.find(({ unit }) => unit === 'flaredb.service')?.active).toBe('active');
    });
    server.handle((_command, reply) => {
      poller.units = { ...allUnitsIn(UP), ...alreadyStarted };
      poller.down = [];
      reply(0);
    });
    expect(await runner.execute(plan)).toMatchObject({ outcome: 'succeeded' });
  });

  it('a bring-up is refused when it would start a unit that the plan did not show', async () => {
    const { server, runner, planOf, poller, world } = await setUpStoppedUnits({
      units: { ...allUnitsIn(DEAD), 'flaredb.service': {} },
    });
    const plan = planOf(bringUp);
    poller.units = allUnitsIn(DEAD);
    await waitFor(() => {
      const units = world.facts().units.get('node02')?.units;
      expect(units?.find(({ unit }) => unit === 'flaredb.service')?.active).toBe('inactive');
    });
    expect(await runner.execute(plan)).toMatchObject({
      outcome: 'refused',
      message: 'it would start flaredb as well now: check the plan again',
    });
    expect(server.commands()).toEqual([]);
  });

  it('a bring-up fails at once, with the reason, when none of the stopped units can start', async () => {
    const { server, runner, planOf, poller } = await setUpStoppedUnits({ minWatchMs: 60_000 });
    server.handle((_command, reply) => {
      poller.units = {
        ...allUnitsIn(DEAD),
        'flaredb.service': { ...UP, active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 },
      };
      reply(0);
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'failed',
      message: expect.stringMatching(/^flaredb: .*exit 3; iam and flaredb-cluster-join: /u),
    });
  });

  it('when a unit keeps crashing during a bring-up, the action ends as not-healthy and names that unit', async () => {
    const { server, runner, planOf, poller } = await setUpStoppedUnits({ minWatchMs: 1500 });
    server.handle((_command, reply) => {
      poller.units = {
        ...allUnitsIn(UP),
        'iam.service': { ...UP, active: 'activating', sub: 'auto-restart', result: 'exit-code', exitCode: 3 },
      };
      poller.down = ['iam@node02'];
      reply(0);
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'not-healthy',
      message: expect.stringMatching(/iam: .*exit 3/u),
    });
  });

  it('a bring-up reports the required sudoers rule when sudo refuses its command', async () => {
    const { server, runner, planOf } = await setUpStoppedUnits();
    server.handle((_command, reply) => reply(1, '', 'sudo: a password is required\n'));
    expect((await runner.execute(planOf(bringUp))).message).toBe(
      `exit 1: sudo: a password is required – allow it in sudoers: NOPASSWD: /usr/bin/${START_COMMAND.replace('sudo -n ', '')}`,
    );
  });

  it('a bring-up succeeds if its units start after the ssh connection was lost', async () => {
    const { server, runner, planOf, poller } = await setUpStoppedUnits();
    server.handle(() => {
      server.drop();
      poller.later(() => {
        poller.units = allUnitsIn(UP);
        poller.down = [];
      });
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({ outcome: 'succeeded' });
  });

  it('a bring-up has an unknown outcome when ssh was lost and no unit changed', async () => {
    const { server, runner, planOf } = await setUpStoppedUnits({ minWatchMs: 1500 });
    server.handle(() => server.drop());
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'unknown',
    });
  });

  it('a bring-up blocks other actions on its node', async () => {
    const { server, runner, planOf, plan, poller } = await setUpStoppedUnits();
    server.handle((_command, reply) => {
      poller.units = allUnitsIn({ ...DEAD, job: 3 });
      reply(0);
    });
    const running = runner.execute(planOf(bringUp));
    await waitFor(() => expect(server.commands()).toEqual([RESET_COMMAND, START_COMMAND]));
    expect(plan().refusals).toEqual([]);
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'refused',
      message: 'bring-up node02 is still running',
    });
    poller.units = allUnitsIn(UP);
    poller.down = [];
    await running;
  });
});
