/**
 * Tests restarts of units whose conditions are not met: systemd stops them, skips the start and reports success. Each
 * test plays node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and failing
 * checks that later polls report. A unit's systemd invocation ID is 'before' until a test changes it to simulate a new
 * run.
 */
import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import type { ActionRequest } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { type RunnerSetUp, setUpRunner } from './set-up-runner.ts';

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

const observeUnmetCondition = ({ world }: Pick<RunnerSetUp, 'world'>, ...units: readonly string[]): void =>
  world.observe(
    [
      {
        kind: 'conditions',
        node,
        testedUnits: units,
        unmet: new Map(units.map((unit) => [unit, CONDITION])),
      },
    ],
    Date.now(),
  );

describe('the restart plan of a unit with an unmet condition', () => {
  it('the restart of a unit with an unmet systemd condition is planned as a stop, and requires typing the service name', async () => {
    const fixture = await setUpRunner();
    const before = fixture.planOf(restart('chainfire'));
    expect(before).not.toHaveProperty('confirmationText');
    observeUnmetCondition(fixture, 'chainfire.service');
    const plan = fixture.planOf(restart('chainfire'));
    expect(plan).toMatchObject({
      refusals: [],
      confirmationText: 'chainfire',
      risk: { kind: 'stays-down' },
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

  it('the restart plan of a service predicts no skipped start when the unmet condition belongs to a dependent first-boot step', async () => {
    const fixture = await setUpRunner();
    observeUnmetCondition(fixture, 'chainfire-cluster-join.service');
    expect(fixture.planOf(restart('chainfire'))).not.toHaveProperty('skips');
  });
});

describe('a restart whose start is skipped', () => {
  it('a restart is refused if a systemd condition of the unit became unmet after the confirmation', async () => {
    const queriedUnits: string[] = [];
    const fixture: RunnerSetUp = await setUpRunner({
      readStartConditions: async ({ unit }) => {
        queriedUnits.push(unit);
        observeUnmetCondition(fixture, 'fiberlb.service');
      },
    });
    const { runner, plan, server } = fixture;
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('stop fiberlb and not start it again') as unknown,
    });
    expect(queriedUnits).toEqual(['fiberlb.service']);
    expect(server.commands()).toEqual([]);
  });

  it.each<[string, Partial<UnitFacts>, string]>([
    ['systemd reports an unmet condition', SKIPPED, 'a condition of its unit is not met'],
    [
      'systemd has unloaded the unit',
      { active: 'inactive', sub: 'dead', invocation: undefined },
      'a unit that it requires',
    ],
  ])(
    'a restart fails at once if systemd stops the unit and skips the start: %s',
    async (_name, unitAfter, expectedMessage) => {
      const { server, runner, plan, poller } = await setUpRunner({ minWatchMs: 60_000 });
      server.handle((_command, reply) => {
        poller.down = ['fiberlb@node02'];
        poller.units = { 'fiberlb.service': unitAfter };
        reply(0);
      });
      expect(await runner.execute(plan())).toMatchObject({
        outcome: 'failed',
        message: expect.stringContaining(expectedMessage),
      });
    },
  );

  it('when a restart is run despite an unmet systemd condition, the result names that condition', async () => {
    const fixture = await setUpRunner({ minWatchMs: 60_000 });
    const { server, runner, planOf, poller } = fixture;
    observeUnmetCondition(fixture, 'fiberlb.service');
    server.handle((_command, reply) => {
      poller.down = ['fiberlb@node02'];
      poller.units = { 'fiberlb.service': SKIPPED };
      reply(0);
    });
    expect((await runner.execute(planOf(restart('fiberlb')))).message).toContain(CONDITION);
  });
});
