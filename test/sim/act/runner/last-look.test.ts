/** Tests that a success is the state at the end. Each fault begins while the restarted unit's ports are compared. */
import { expect, it, onTestFinished } from 'vitest';
import { type RunnerSetUp, setUpRunner } from './set-up-runner.ts';

type Poller = RunnerSetUp['poller'];

const restartWithLateFault = async (inject: (poller: Poller) => void) => {
  const { server, runner, plan, poller }: RunnerSetUp = await setUpRunner({
    readUnits: () => {
      if (poller.invocation === 'after') inject(poller);
      return { processes: new Map(), sockets: [], lines: [] };
    },
  });
  server.handle((_command, reply) => {
    poller.invocation = 'after';
    reply(0);
  });
  return runner.execute(plan());
};

it.each<[string, Partial<Poller>, string, RegExp]>([
  ['keeps working', {}, 'succeeded', /^[^;]*$/u],
  ['fails', { active: 'failed' }, 'not-healthy', /but fiberlb has failed/u],
  ['is stopped', { active: 'inactive' }, 'not-healthy', /but fiberlb has stopped/u],
  ['is started again', { invocation: 'third' }, 'not-healthy', /but fiberlb has ended and started again/u],
  ['stops answering', { down: ['fiberlb@node02'] }, 'not-healthy', /but it is no longer healthy/u],
  ['can no longer be polled', { on: false }, 'unknown', /no new data/u],
])('a restart whose service %s at the last moment', async (_, fault, outcome, message) => {
  const action = await restartWithLateFault((poller) => Object.assign(poller, fault));
  expect(action).toMatchObject({ outcome, message: expect.stringMatching(message) });
});

it('one failed check at the last moment does not fail a restart', async () => {
  const action = await restartWithLateFault((poller) => {
    poller.down = ['fiberlb@node02'];
    poller.later(() => {
      poller.down = [];
    });
  });
  expect(action.outcome).toBe('succeeded');
});

it.each([
  ['since the command', 0, 'not-healthy'],
  ['before the command', 60_000, 'succeeded'],
])('a restart of a process manager whose program has crashed %s', async (_, agoMs, outcome) => {
  const { server, runner, plan, poller, world }: RunnerSetUp = await setUpRunner({
    readPrograms: async (node) => {
      const crashedMs = Date.now() - agoMs;
      const response = [{ unit: 'fiberlb.service', name: 'mailer', state: 'running', crashedMs } as const];
      world.observe([{ kind: 'programs', node, response }], Date.now());
    },
  });
  server.handle((_command, reply) => {
    poller.invocation = 'after';
    reply(0);
  });
  expect(await runner.execute(plan())).toMatchObject({ outcome });
});

it('a success names a peer that has gone down during the action', async () => {
  const { server, runner, plan, poller } = await setUpRunner();
  server.handle((_command, reply) => {
    Object.assign(poller, { invocation: 'after', down: ['fiberlb@node03'] });
    reply(0);
  });
  expect(await runner.execute(plan())).toMatchObject({
    outcome: 'succeeded',
    message: expect.stringContaining('fiberlb on node03 has gone down meanwhile'),
  });
});

it.each<[string, readonly string[], string]>([
  ['one of them', ['node03'], 'succeeded'],
  ['none of them', ['node01', 'node03'], 'unknown'],
])('the result of a stop waits for its peers, of which %s answers', async (_, lostNodes, outcome) => {
  const { server, runner, planOf, poller, world } = await setUpRunner();
  server.handle((_command, reply) => {
    poller.on = false;
    const answering = ['node01', 'node03'].filter((node) => !lostNodes.includes(node));
    const timer = setInterval(() => {
      const atMs = Date.now();
      world.snapshotUnits(atMs, 'node02', { 'fiberlb.service': { active: 'inactive', sub: 'dead' } });
      if (answering.length > 0) world.poll(atMs, ['fiberlb@node02']);
    }, 20);
    onTestFinished(() => clearInterval(timer));
    reply(0);
  });
  const plan = planOf({ verb: 'stop', target: { kind: 'instance', service: 'fiberlb', node: 'node02' } });
  expect(await runner.execute(plan)).toMatchObject({ outcome });
});
