/** Tests bring-ups: one command, then every unit that it starts is tracked until it is back. */
import { describe, expect, it } from 'vitest';
import type { ActionRequest } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { pattern, TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { type Bench, bench, waitFor } from './bench.ts';

const bringUp: ActionRequest = { verb: 'bring-up', target: { kind: 'node', node: 'node02' } };
const JOIN = 'flaredb-cluster-join.service';
const DEAD: Partial<UnitFacts> = { active: 'inactive', sub: 'dead' };
const UP: Partial<UnitFacts> = { invocation: 'after' };
const ALL = ['flaredb.service', 'iam.service', JOIN];
const COMMAND = `sudo -n systemctl start --no-block -- multi-user.target ${ALL.join(' ')}`;
const RESET = `sudo -n systemctl reset-failed -- ${ALL.join(' ')}`;

const all = (facts: Partial<UnitFacts>): Record<string, Partial<UnitFacts>> =>
  Object.fromEntries(ALL.map((unit) => [unit, facts]));

/** On node02, flaredb, iam and a first-boot step are down. */
const halfDead = async (changes: Parameters<typeof bench>[0] = {}): Promise<Bench> => {
  const made = await bench({ units: all(DEAD), ...changes });
  made.poller.down = ['flaredb@node02', 'iam@node02'];
  return made;
};

describe('the plan of a bring-up', () => {
  it('clears the start limits and starts the boot target and each unit, without a quorum forecast', async () => {
    const { planOf } = await halfDead();
    expect(planOf(bringUp)).toMatchObject({
      unit: 'multi-user.target',
      commands: [RESET.split(' '), COMMAND.split(' ')],
      commandLines: [`ssh node02 -- ${RESET}`, `ssh node02 -- ${COMMAND}`],
      starts: ALL,
      leftDown: [],
      propagatesTo: [],
      quorum: [],
      users: [],
      refusals: [],
    });
    expect(planOf(bringUp)).not.toHaveProperty('confirmationText');
  });

  it('is refused when nothing is down', async () => {
    const { server, runner, planOf } = await bench();
    expect(planOf(bringUp).refusals).toEqual(['nothing is down on node02']);
    expect(await runner.execute(planOf(bringUp))).toMatchObject({ outcome: 'refused' });
    expect(server.commands()).toEqual([]);
  });
});

describe('a bring-up', () => {
  it('ends when every unit is active and every service is healthy', async () => {
    const { server, runner, planOf, poller, actions, audited } = await halfDead();
    server.handle((_command, reply) => {
      poller.units = all({ ...DEAD, job: 3 });
      reply(0);
      poller.later(() => {
        poller.units = all(UP);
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
    expect([...(action.runs ?? [])]).toEqual(ALL.map((unit) => [unit, 'after']));
    const counts = new Set(actions.flatMap(({ message }) => /^\d of 3/u.exec(message) ?? []));
    expect([...counts]).toEqual(expect.arrayContaining(['0 of 3', '2 of 3']));
    expect(audited()).toMatchObject([
      {
        phase: 'intent',
        verb: 'bring-up',
        target: 'node02',
        commands: [RESET.split(' '), COMMAND.split(' ')],
      },
      { phase: 'outcome', outcome: 'succeeded', exitCode: 0 },
    ]);
  });

  it('succeeds when a restored member is a second leader, and reports both leaders', async () => {
    const { server, runner, planOf, poller, world } = await halfDead();
    server.handle((_command, reply) => {
      world.lead('node01', 'node02');
      poller.units = all(UP);
      poller.down = [];
      reply(0);
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'succeeded',
      message: expect.stringMatching(
        pattern`^brought back .* s; flaredb: ${TWO_LEADERS} still: node01, node02$`,
      ),
    });
  });

  it('counts a unit that came back by itself before the operator confirmed', async () => {
    const { server, runner, planOf, poller, world } = await halfDead();
    const plan = planOf(bringUp);
    const early = { 'flaredb.service': { invocation: 'early' } };
    poller.units = { ...all(DEAD), ...early };
    poller.down = ['iam@node02'];
    await waitFor(() => {
      const units = world.facts().units.get('node02')?.units;
      expect(units?.find(({ unit }) => unit === 'flaredb.service')?.active).toBe('active');
    });
    server.handle((_command, reply) => {
      poller.units = { ...all(UP), ...early };
      poller.down = [];
      reply(0);
    });
    expect(await runner.execute(plan)).toMatchObject({ outcome: 'succeeded' });
  });

  it('is refused when it would start a unit that the plan did not show', async () => {
    const { server, runner, planOf, poller, world } = await halfDead({
      units: { ...all(DEAD), 'flaredb.service': {} },
    });
    const plan = planOf(bringUp);
    poller.units = all(DEAD);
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

  it('ends at once when no missing unit can start, and says why', async () => {
    const { server, runner, planOf, poller } = await halfDead({ minWatchMs: 60_000 });
    server.handle((_command, reply) => {
      poller.units = {
        ...all(DEAD),
        'flaredb.service': { ...UP, active: 'failed', sub: 'failed', result: 'exit-code', exitCode: 3 },
      };
      reply(0);
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'failed',
      message: expect.stringMatching(/^flaredb: .*exit 3; iam and flaredb-cluster-join: /u),
    });
  });

  it('waits for a unit that systemd keeps restarting, and names it at the timeout', async () => {
    const { server, runner, planOf, poller } = await halfDead({ minWatchMs: 1500 });
    server.handle((_command, reply) => {
      poller.units = {
        ...all(UP),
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

  it('names the sudoers line for exactly its command', async () => {
    const { server, runner, planOf } = await halfDead();
    server.handle((_command, reply) => reply(1, '', 'sudo: a password is required\n'));
    expect((await runner.execute(planOf(bringUp))).message).toBe(
      `exit 1: sudo: a password is required – allow it in sudoers: NOPASSWD: /usr/bin/${COMMAND.replace('sudo -n ', '')}`,
    );
  });

  it('is still tracked by its units after the ssh connection was lost', async () => {
    const { server, runner, planOf, poller } = await halfDead();
    server.handle(() => {
      server.drop();
      poller.later(() => {
        poller.units = all(UP);
        poller.down = [];
      });
    });
    expect(await runner.execute(planOf(bringUp))).toMatchObject({ outcome: 'succeeded' });
  });

  it('has an unknown outcome when ssh was lost and no unit changed', async () => {
    const { server, runner, planOf } = await halfDead({ minWatchMs: 1500 });
    server.handle(() => server.drop());
    expect(await runner.execute(planOf(bringUp))).toMatchObject({
      outcome: 'unknown',
    });
  });

  it('blocks other actions on its node', async () => {
    const { server, runner, planOf, plan, poller } = await halfDead();
    server.handle((_command, reply) => {
      poller.units = all({ ...DEAD, job: 3 });
      reply(0);
    });
    const running = runner.execute(planOf(bringUp));
    await waitFor(() => expect(server.commands()).toEqual([RESET, COMMAND]));
    expect(plan().refusals).toEqual([]);
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'refused',
      message: 'bring-up node02 is still running',
    });
    poller.units = all(UP);
    poller.down = [];
    await running;
  });
});
