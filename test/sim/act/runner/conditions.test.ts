/** Tests restarts of units whose conditions are not met: systemd stops them, skips the start and reports success. */
import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { type Bench, bench } from './bench.ts';

const node = 'node02';
const restart = (service: string): ActionRequest => ({
  verb: 'restart',
  target: { kind: 'instance', service, node },
});
const CONDITION = 'ConditionPathExists=/etc/chainfire.toml';
const SKIPPED: Partial<UnitFacts> = {
  ...{ active: 'inactive', sub: 'dead', invocation: 'before' },
  ...{ condition: false, conditionMs: 90_000 },
};

const findUnmet = ({ world }: Pick<Bench, 'world'>, ...units: readonly string[]): void =>
  world.observe(
    [{ kind: 'conditions', node, asked: units, unmet: new Map(units.map((unit) => [unit, CONDITION])) }],
    Date.now(),
  );

describe('the plan of a restart that systemd would only half do', () => {
  it('counts as a stop, which needs a typed name', async () => {
    const tools = await bench();
    const before = tools.planOf(restart('chainfire'));
    expect(before).not.toHaveProperty('confirmationText');
    findUnmet(tools, 'chainfire.service');
    const plan = tools.planOf(restart('chainfire'));
    expect(plan).toMatchObject({
      ...{ refusals: [], typed: 'chainfire', risk: { kind: 'stays-down' } },
      skips: [{ unit: 'chainfire.service', condition: CONDITION }],
    });
    expect(plan.quorum).toMatchObject([
      { service: 'chainfire', during: 2, after: 2 },
      { service: 'flaredb', during: 2, after: 2 },
    ]);
    expect(objectionsSinceConfirmation(before, plan, 0)).toEqual([
      `systemd would stop chainfire and not start it again: ${CONDITION} is not met: check the plan again`,
    ]);
    expect(objectionsSinceConfirmation(plan, plan, 0)).toEqual([]);
  });

  it('does not count first-boot steps that restart along: their condition says that their work is done', async () => {
    const tools = await bench();
    findUnmet(tools, 'chainfire-cluster-join.service');
    expect(tools.planOf(restart('chainfire'))).not.toHaveProperty('skips');
  });
});

describe('a restart whose start is skipped', () => {
  it('is refused when the condition has failed since the question', async () => {
    const asked: string[] = [];
    const tools: Bench = await bench({
      readObstacles: async ({ unit }) => {
        asked.push(unit);
        findUnmet(tools, 'fiberlb.service');
      },
    });
    const { runner, plan, server } = tools;
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('stop fiberlb and not start it again') as unknown,
    });
    expect(asked).toEqual(['fiberlb.service']);
    expect(server.commands()).toEqual([]);
  });

  it.each<[string, Partial<UnitFacts>, string]>([
    ['systemd says so', SKIPPED, 'a condition of its unit is not met'],
    [
      'systemd has forgotten the unit',
      { active: 'inactive', sub: 'dead', invocation: undefined },
      'a unit that it requires',
    ],
  ])('has failed at once when %s', async (_name, now, why) => {
    const { server, runner, plan, poller } = await bench({ minWatchMs: 60_000 });
    server.handle((_command, reply) => {
      poller.down = ['fiberlb@node02'];
      poller.units = { 'fiberlb.service': now };
      reply(0);
    });
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'failed',
      message: expect.stringContaining(why),
    });
  });

  it('names the condition if it was known before', async () => {
    const tools = await bench({ minWatchMs: 60_000 });
    const { server, runner, planOf, poller } = tools;
    findUnmet(tools, 'fiberlb.service');
    server.handle((_command, reply) => {
      poller.down = ['fiberlb@node02'];
      poller.units = { 'fiberlb.service': SKIPPED };
      reply(0);
    });
    expect((await runner.execute(planOf(restart('fiberlb')))).message).toContain(CONDITION);
  });
});
