/**
 * Tests the action runner, which audits an action, sends its commands and watches for the recovery. The default plan
 * restarts fiberlb on node02. Each test plays node02: `server` replies to the runner's ssh commands, and `poller` sets
 * the unit states and failing checks that later polls report. A unit's systemd invocation ID is 'before' until a test
 * changes it to simulate a new run.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { pattern, RECOVERED_IN, TWO_LEADERS } from '../../../helpers/screen-text.ts';
import { options } from '../../../unit/act/world.ts';
import { type Reply, setUpRunner, waitFor } from './set-up-runner.ts';

/** The commands of one restart. */
const RESTART_COMMANDS = [
  'sudo -n systemctl reset-failed -- fiberlb.service',
  'sudo -n systemctl restart -- fiberlb.service',
];

describe('a restart that works', () => {
  it('a successful restart is audited before its commands are sent, and again after the instance has stayed healthy', async () => {
    const { server, runner, plan, poller, auditRecords, actions } = await setUpRunner();
    let auditedBefore: unknown[] = [];
    server.handle((_command, reply) => {
      auditedBefore = auditRecords().map((record) => record.phase);
      poller.down = ['fiberlb@node02'];
      poller.invocation = 'after';
      reply(0);
      poller.later(() => {
        poller.down = [];
      });
    });
    const action = await runner.execute(plan());
    expect(action).toMatchObject({
      phase: 'done',
      outcome: 'succeeded',
    });
    expect(auditedBefore).toEqual(['intent']);
    expect(server.commands()).toEqual(RESTART_COMMANDS);
    expect(auditRecords()).toMatchObject([
      {
        phase: 'intent',
        id: action.id,
        cluster: 'test',
        node: 'node02',
        unit: 'fiberlb.service',
        user: { name: 'tester' },
      },
      { phase: 'outcome', id: action.id, outcome: 'succeeded', message: action.message, exitCode: 0 },
    ]);
    expect([...new Set(actions.map((one) => one.phase))]).toEqual(['audit', 'running', 'watching', 'done']);
    expect(runner.running()).toEqual([]);
  });

  it('a restart requests extra polls of its node while the instance is not healthy', async () => {
    const polledNodes: string[] = [];
    const { server, runner, plan, poller } = await setUpRunner({
      pollNow: (node) => polledNodes.push(node),
      minWatchMs: 20_000,
    });
    server.handle((_command, reply) => {
      poller.down = ['fiberlb@node02'];
      poller.invocation = 'after';
      reply(0);
    });
    const done = runner.execute(plan());
    await waitFor(() => expect(polledNodes.length).toBeGreaterThan(1));
    poller.down = [];
    expect(await done).toMatchObject({ outcome: 'succeeded' });
    expect(new Set(polledNodes)).toEqual(new Set(['node02']));
  });
});

it('the restart of one of two leaders succeeds, and reports that two leaders remain', async () => {
  const { server, runner, plan, poller, world, auditRecords } = await setUpRunner();
  world.setLeaders('node01', 'node02');
  await waitFor(() =>
    expect(world.cluster().instances.get('chainfire@node02')?.conditions.group?.reason?.kind).toBe(
      'two-leaders',
    ),
  );
  server.handle((_command, reply) => {
    poller.units = { 'chainfire.service': { invocation: 'after' } };
    reply(0);
  });
  const action = await runner.execute(plan('chainfire@node02'));
  expect(action).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringMatching(pattern`^${RECOVERED_IN} .*; ${TWO_LEADERS} still: node01, node02$`),
  });
  expect(auditRecords().at(-1)).toMatchObject({ outcome: 'succeeded', message: action.message });
});

it('a restart is verified by the health check alone when there is no systemd data', async () => {
  const { runner, plan } = await setUpRunner({ hasSnapshots: false });
  expect(await runner.execute(plan())).toMatchObject({ outcome: 'succeeded' });
});

/** A short timeout for recoveries that never happen. */
const SHORT_WATCH = { minWatchMs: 1500 };

describe('a restart without a recovery', () => {
  it('a restart has an unknown outcome when the last health check is older than the restart', async () => {
    const { server, runner, plan, poller } = await setUpRunner(SHORT_WATCH);
    server.handle((_command, reply) => {
      poller.on = false;
      reply(0);
    });
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'unknown',
    });
  });

  it('a restart has the outcome not-healthy if the endpoint keeps refusing connections', async () => {
    const { server, runner, plan, poller, auditRecords } = await setUpRunner(SHORT_WATCH);
    server.handle((_command, reply) => {
      poller.down = ['fiberlb@node02'];
      poller.invocation = 'after';
      reply(0);
    });
    const action = await runner.execute(plan());
    expect(action).toMatchObject({ outcome: 'not-healthy', message: expect.stringContaining('refused') });
    expect(auditRecords().at(-1)).toMatchObject({ outcome: 'not-healthy', exitCode: 0 });
  });

  it('a restart fails if the unit ends in the failed state, even though the endpoint answers', async () => {
    const { server, runner, plan, poller } = await setUpRunner(SHORT_WATCH);
    server.handle((_command, reply) => {
      poller.active = 'failed';
      poller.invocation = 'after';
      reply(0);
    });
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'failed',
    });
  });

  it('a restart has the outcome not-healthy if the invocation ID of the unit does not change', async () => {
    const { runner, plan } = await setUpRunner(SHORT_WATCH);
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'not-healthy',
    });
  });

  it('a restart has the outcome not-healthy if the health check alternately passes and fails', async () => {
    const { server, runner, plan, poller } = await setUpRunner({ ...SHORT_WATCH, stableMs: () => 20_000 });
    server.handle((_command, reply) => {
      poller.invocation = 'after';
      reply(0);
    });
    const timer = setInterval(() => {
      poller.down = poller.down.length === 0 ? ['fiberlb@node02'] : [];
    }, 400);
    onTestFinished(() => clearInterval(timer));
    expect(await runner.execute(plan())).toMatchObject({ outcome: 'not-healthy' });
  });
});

describe('a command that fails', () => {
  it('when the ssh session is refused, an action fails with "nothing was sent"', async () => {
    const { server, runner, plan } = await setUpRunner();
    server.refuseSessions();
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'failed',
      message: 'nothing was sent: session refused',
    });
  });

  it('when sudo demands a password, an action fails with the advice to allow the command in sudoers', async () => {
    const { server, runner, plan, auditRecords } = await setUpRunner();
    server.handle((_command, reply) => reply(1, '', 'sudo: a password is required\n'));
    const action = await runner.execute(plan());
    expect(action).toMatchObject({
      outcome: 'failed',
      message: expect.stringContaining('allow it in sudoers'),
    });
    expect(auditRecords().at(-1)).toMatchObject({ phase: 'outcome', outcome: 'failed', exitCode: 1 });
  });
});

describe('a restart whose command does not return', () => {
  it('a restart succeeds after a lost connection when the unit recovers with a new invocation', async () => {
    const { server, runner, plan, poller } = await setUpRunner();
    server.handle(() => {
      poller.invocation = 'after';
      server.drop();
    });
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'succeeded',
      message: expect.stringContaining('although the ssh connection was lost'),
    });
  });

  it('a restart has an unknown outcome after a lost connection when the unit shows no restart', async () => {
    const { server, runner, plan, auditRecords } = await setUpRunner(SHORT_WATCH);
    server.handle(() => server.drop());
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'unknown',
    });
    expect(auditRecords().at(-1)).toMatchObject({ outcome: 'unknown' });
    expect(auditRecords().at(-1)).not.toHaveProperty('exitCode');
  });

  it('a restart that loses ssh on a node without systemd data has an unknown outcome, even if the endpoint is healthy', async () => {
    const { server, runner, plan } = await setUpRunner({ ...SHORT_WATCH, hasSnapshots: false });
    server.handle(() => server.drop());
    expect(await runner.execute(plan())).toMatchObject({ outcome: 'unknown' });
  });

  it('a restart times out if its command hangs while the ssh connection stays up', async () => {
    const { server, runner, plan } = await setUpRunner({ ...SHORT_WATCH, minCommandMs: 3000 });
    server.handle(() => {});
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'timeout',
    });
  });
});

describe('a confirmed action', () => {
  it('a confirmed action is refused when the console is read-only', async () => {
    const { server, runner, plan, auditRecords, actions } = await setUpRunner({ readOnly: true });
    const action = await runner.execute(plan());
    expect(action).toMatchObject({
      phase: 'done',
      outcome: 'refused',
      message: expect.stringContaining('read-only'),
    });
    expect(actions).toEqual([action]);
    expect(server.commands()).toEqual([]);
    expect(auditRecords()).toEqual([]);
  });

  it('a confirmed action is refused if the ssh connection has gone since the confirmation', async () => {
    const { server, runner, plan, world, auditRecords } = await setUpRunner();
    const confirmed = plan();
    world.setConnection(Date.now(), 'node02', { state: 'none' });
    expect(await runner.execute(confirmed)).toMatchObject({
      outcome: 'refused',
      message: 'there is no ssh connection to node02 yet',
    });
    expect(server.commands()).toEqual([]);
    expect(auditRecords()).toEqual([]);
  });

  it('a confirmed restart is refused if another member has failed since the confirmation, so that the quorum would break', async () => {
    const { server, runner, plan, poller, world } = await setUpRunner();
    const confirmed = plan('chainfire@node02');
    expect(confirmed.confirmationText).toBeUndefined();
    poller.down = ['chainfire@node03'];
    await waitFor(() => expect(world.cluster().services.get('chainfire')?.quorum?.votes).toBe(2));
    expect(await runner.execute(confirmed)).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('break a quorum now'),
    });
    expect(server.commands()).toEqual([]);
  });

  it('when an overloaded local host slows down polling, a restart is allowed with poll results that are ten intervals old', async () => {
    const { server, runner, plan, poller, world } = await setUpRunner();
    poller.on = false;
    world.setEvaluationOptions({ ...options, lag: { slackMs: 60_000, stretch: 3, isCpuBound: false } });
    world.observe([], Date.now() + 10 * options.intervalMs);
    const confirmed = plan('chainfire@node02');
    expect(confirmed).toMatchObject({ refusals: [], quorum: [{ now: 3, during: 2 }, {}] });
    const done = runner.execute(confirmed);
    await waitFor(() => expect(server.commands().at(-1)).toContain('restart'));
    await runner.close();
    expect(await done).not.toMatchObject({ outcome: 'refused' });
  });

  it('a stop confirmed by typing the service name is refused if a later failure means that the stop would break the quorum', async () => {
    const { server, runner, planOf, poller, world } = await setUpRunner();
    const confirmed = planOf({
      verb: 'stop',
      target: { kind: 'instance', service: 'chainfire', node: 'node02' },
    });
    expect(confirmed).toMatchObject({ confirmationText: 'chainfire', risk: { kind: 'stays-down' } });
    poller.down = ['chainfire@node03'];
    await waitFor(() => expect(world.cluster().services.get('chainfire')?.quorum?.votes).toBe(2));
    expect(await runner.execute(confirmed)).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('break a quorum now'),
    });
    expect(server.commands()).toEqual([]);
  });

  it('a confirmed stop is refused if it would break capabilities that the confirmation did not list', async () => {
    const { server, runner, planOf, poller, world } = await setUpRunner();
    poller.down = ['novanet@node01', 'novanet@node03'];
    await waitFor(() => expect(world.cluster().instances.get('novanet@node03')?.verdict).toBe('down'));
    const target = { kind: 'instance', service: 'novanet', node: 'node02' } as const;
    const confirmed = planOf({ verb: 'stop', target });
    expect(confirmed.risk).toMatchObject({ kind: 'capability' });
    expect(runner.objections(confirmed, {})).toEqual([]);
    const confirmedForOtherRisk = {
      ...confirmed,
      risk: { kind: 'capability', titles: ['something else'] },
    } as const;
    expect(await runner.execute(confirmedForOtherRisk)).toMatchObject({
      outcome: 'refused',
      message: expect.stringMatching(/^it would interrupt .* now: check the plan again$/u) as unknown,
    });
    expect(server.commands()).toEqual([]);
  });

  it('a start or reset-failed of a whole node remains allowed if another unit on that node fails after the confirmation', async () => {
    const failedUnit = { active: 'failed', sub: 'failed', result: 'exit-code' };
    const { runner, planOf, poller, world } = await setUpRunner({ units: { 'iam.service': failedUnit } });
    const target = { kind: 'node', node: 'node02' } as const;
    const confirmed = (['start', 'reset-failed'] as const).map((verb) => planOf({ verb, target }));
    poller.units = { 'iam.service': failedUnit, 'flashdns.service': failedUnit };
    await waitFor(() =>
      expect(
        world
          .facts()
          .units.get('node02')
          ?.units.filter(({ active }) => active === 'failed'),
      ).toHaveLength(2),
    );
    for (const plan of confirmed) expect(runner.objections(plan, {})).toEqual([]);
  });

  it('the restart of one of three quorum members is refused if the restart of another member has begun since the confirmation', async () => {
    const { server, runner, plan } = await setUpRunner();
    const first = plan('chainfire@node01');
    const second = plan('chainfire@node02');
    server.handle(() => {});
    const running = runner.execute(first);
    expect(await runner.execute(second)).toMatchObject({
      outcome: 'refused',
      message: expect.stringContaining('break a quorum now'),
    });
    await runner.close();
    await running;
    expect(server.commands().every((command) => command.includes('chainfire'))).toBe(true);
    expect(server.commands().length).toBeLessThan(3);
  });

  it('an action is refused when the audit log cannot be written', async () => {
    const { server, runner, plan } = await setUpRunner({ auditFile: '/dev/full' });
    expect(await runner.execute(plan())).toMatchObject({
      outcome: 'refused',
      message: expect.stringMatching(/^nothing ran: .*no space left on device.*free space/u),
    });
    expect(server.commands()).toEqual([]);
  });

  it('a confirmed action is refused while another action runs on the node', async () => {
    const { server, runner, plan, poller } = await setUpRunner();
    let release = (): void => {};
    server.handle((_command, reply) => {
      poller.invocation = 'after';
      release = () => reply(0);
    });
    const first = runner.execute(plan());
    await waitFor(() => expect(server.commands()).toEqual(RESTART_COMMANDS));
    expect(runner.running()).toMatchObject([{ phase: 'running', plan: { target: { service: 'fiberlb' } } }]);
    expect(await runner.execute(plan('novanet@node02'))).toMatchObject({
      outcome: 'refused',
      message: 'restart fiberlb@node02 is still running',
    });
    release();
    expect(await first).toMatchObject({ outcome: 'succeeded' });
    expect(server.commands()).toEqual(RESTART_COMMANDS);
  });
});

describe('an action submitted while an earlier action awaits recovery', () => {
  /** Starts a restart that does not recover yet, and queues a second restart of the same instance. */
  const queueSecondRestart = async () => {
    const fixture = await setUpRunner();
    const { runner, plan, poller, actions } = fixture;
    poller.down = ['fiberlb@node02'];
    const first = runner.execute(plan());
    await waitFor(() => expect(actions.at(-1)?.phase).toBe('watching'));
    const second = runner.execute(plan());
    await waitFor(() => expect(runner.running()).toHaveLength(2));
    expect(runner.running()[1]).toMatchObject({
      phase: 'waiting',
      message: 'waits until restart fiberlb@node02 ends',
    });
    return { ...fixture, first, second };
  };
  const phases = (audited: () => Record<string, unknown>[]) => audited().map(({ id, phase }) => [id, phase]);

  it('a second restart of a recovering instance is queued, and is sent and audited after the first restart has ended', async () => {
    const { server, poller, auditRecords, first, second } = await queueSecondRestart();
    expect(server.commands()).toEqual(RESTART_COMMANDS);
    expect(auditRecords()).toHaveLength(1);
    server.handle((_command, reply) => {
      poller.invocation = 'again';
      reply(0);
    });
    poller.invocation = 'after';
    poller.down = [];
    const [one, other] = await Promise.all([first, second]);
    expect([one.outcome, other.outcome]).toEqual(['succeeded', 'succeeded']);
    expect(server.commands()).toEqual([...RESTART_COMMANDS, ...RESTART_COMMANDS]);
    expect(phases(auditRecords)).toEqual([
      [one.id, 'intent'],
      [one.id, 'outcome'],
      [other.id, 'intent'],
      [other.id, 'outcome'],
    ]);
  });

  it('a queued action that is cancelled is not sent, not audited and not reported as unfinished', async () => {
    const { server, runner, auditRecords, first, second } = await queueSecondRestart();
    runner.cancel(runner.running()[1]?.id ?? '');
    expect(await second).toMatchObject({ outcome: 'cancelled', message: 'cancelled: nothing was sent' });
    const third = runner.execute((await second).plan);
    const unfinished = await runner.close();
    expect(unfinished).toEqual([await first]);
    expect(await third).toMatchObject({ outcome: 'cancelled' });
    expect(server.commands()).toEqual(RESTART_COMMANDS);
    expect(auditRecords()).toHaveLength(2);
  });

  it.each([
    ['its unit is masked by then', 'masked', 'is masked on node02'],
    ['the console is read-only by then', 'read-only', 'read-only'],
  ])(
    'a queued action is checked again when its turn comes, and is refused if no longer allowed: %s',
    async (_, change, expectedMessage) => {
      let isReadOnly = false;
      const { server, runner, plan, poller, actions, auditRecords } = await setUpRunner({
        isReadOnly: () => isReadOnly,
      });
      poller.down = ['fiberlb@node02'];
      const first = runner.execute(plan());
      await waitFor(() => expect(actions.at(-1)?.phase).toBe('watching'));
      const second = runner.execute(plan());
      await waitFor(() => expect(runner.running()).toHaveLength(2));
      if (change === 'read-only') isReadOnly = true;
      else poller.units = { 'fiberlb.service': { load: 'masked', active: 'active', invocation: 'after' } };
      poller.invocation = 'after';
      poller.down = [];
      await first;
      expect(await second).toMatchObject({
        outcome: 'refused',
        message: expect.stringContaining(expectedMessage),
      });
      expect(server.commands()).toEqual(RESTART_COMMANDS);
      expect(auditRecords()).toHaveLength(2);
    },
  );

  it('two restarts queued behind a node restart are sent one at a time after the node restart is cancelled', async () => {
    const { server, runner, plan, planOf, poller, actions } = await setUpRunner();
    poller.down = ['fiberlb@node02', 'novanet@node02'];
    const nodeRestart = runner.execute(planOf({ verb: 'restart', target: { kind: 'node', node: 'node02' } }));
    await waitFor(() => expect(actions.at(-1)?.phase).toBe('watching'));
    const others = [runner.execute(plan()), runner.execute(plan('novanet@node02'))];
    await waitFor(() =>
      expect(
        runner
          .running()
          .map(({ phase }) => phase)
          .slice(1),
      ).toEqual(['waiting', 'waiting']),
    );
    const pendingReplies: Reply[] = [];
    server.handle((_command, reply) => pendingReplies.push(reply));
    runner.cancel(runner.running()[0]?.id ?? '');
    await nodeRestart;
    await waitFor(() => expect(pendingReplies).toHaveLength(1));
    expect(runner.running().map(({ phase }) => phase)).toEqual(['running', 'waiting']);
    server.handle((_command, reply) => reply(0));
    for (const reply of pendingReplies) reply(0);
    await waitFor(() => expect(server.commands()).toHaveLength(6));
    await runner.close();
    for (const { outcome } of await Promise.all(others)) expect(outcome).not.toBe('refused');
  });

  it('while one service recovers from a restart, the restart of another service on the same node is sent at once', async () => {
    const { server, runner, plan, poller, actions } = await setUpRunner();
    poller.down = ['fiberlb@node02'];
    const first = runner.execute(plan());
    await waitFor(() => expect(actions.at(-1)?.phase).toBe('watching'));
    const other = runner.execute(plan('novanet@node02'));
    await waitFor(() => expect(server.commands()).toHaveLength(4));
    await runner.close();
    await Promise.all([first, other]);
  });
});

describe('cancelling an action', () => {
  it('an action cancelled while its command runs ends as cancelled, with a message that the node continues', async () => {
    const { server, runner, plan, auditRecords } = await setUpRunner();
    server.handle(() => {});
    const running = runner.execute(plan());
    await waitFor(() => expect(server.commands()).toEqual(RESTART_COMMANDS));
    for (const action of runner.running()) runner.cancel(action.id);
    expect(await running).toMatchObject({
      outcome: 'cancelled',
      message: expect.stringContaining('the node continues'),
    });
    expect(auditRecords().at(-1)).toMatchObject({ outcome: 'cancelled' });
  });

  it('closing the runner audits a running action as cancelled, and returns that action as unfinished', async () => {
    const { server, runner, plan, auditRecords } = await setUpRunner();
    server.handle(() => {});
    const running = runner.execute(plan());
    await waitFor(() => expect(server.commands()).toEqual(RESTART_COMMANDS));
    expect(await runner.close()).toEqual([await running]);
    expect(auditRecords().at(-1)).toMatchObject({ phase: 'outcome', outcome: 'cancelled' });
    expect(await runner.close()).toEqual([]);
  });

  it('an action that is cancelled while waiting for the recovery has the outcome cancelled', async () => {
    const { runner, plan, actions } = await setUpRunner({ minWatchMs: 20_000 });
    const running = runner.execute(plan());
    await waitFor(() => expect(actions.at(-1)?.phase).toBe('watching'));
    for (const action of runner.running()) runner.cancel(action.id);
    expect(await running).toMatchObject({ outcome: 'cancelled' });
    runner.cancel('no such action');
  });
});

it('a restart succeeds, with "not in the audit" in its message, if the audit file becomes unwritable while it runs', async () => {
  const { server, runner, plan, poller, auditFile } = await setUpRunner();
  server.handle((_command, reply) => {
    rmSync(auditFile);
    mkdirSync(auditFile);
    poller.invocation = 'after';
    reply(0);
  });
  expect(await runner.execute(plan())).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringMatching(
      pattern`^${RECOVERED_IN} .*\(not in the audit: .*illegal operation on a directory`,
    ),
  });
});
