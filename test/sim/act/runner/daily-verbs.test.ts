/**
 * Tests that the unit's state, not the exit code, decides the outcome of reload, thaw, kill and similar actions. Each
 * test plays node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and failing
 * checks that later polls report. A unit's systemd invocation ID is 'before' until a test changes it to simulate a new
 * run.
 */
import { expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { setUpRunner } from './set-up-runner.ts';

const UNIT = 'fiberlb.service';
const RELOADABLE = { canReload: true };
type Facts = Partial<UnitFacts>;

it.each<[Verb, string, Facts, Facts]>([
  ['reload', 'unverified', RELOADABLE, RELOADABLE],
  ['reload', 'failed', RELOADABLE, { ...RELOADABLE, hasFailedReload: true }],
  ['reload', 'failed', RELOADABLE, { ...RELOADABLE, invocation: 'after' }],
  ['stop', 'failed', {}, { invocation: 'after', restarts: 0 }],
  ['daemon-reload', 'succeeded', { needsReload: true }, { needsReload: false }],
  ['thaw', 'succeeded', { isFrozen: true }, {}],
  ['kill', 'succeeded', {}, { active: 'failed', sub: 'failed', result: 'signal' }],
])('%s has the outcome %s when the unit changes from %j to %j', async (verb, outcome, before, after) => {
  const { server, runner, planOf, poller } = await setUpRunner({
    units: { [UNIT]: { invocation: 'before', ...before } },
    minWatchMs: 20_000,
  });
  server.handle((_command, reply) => {
    poller.units = { [UNIT]: { invocation: 'before', ...after } };
    reply(0);
  });
  const plan = planOf({ verb, target: { kind: 'instance', service: 'fiberlb', node: 'node02' } });
  expect(await runner.execute(plan)).toMatchObject({ outcome });
});

// systemd 255 sometimes prints the first error. The other errors are from systemd 257.
const PARTIAL_KILL_ERROR =
  'Failed to kill unit fiberlb.service: Failed to send signal SIGKILL to auxiliary processes: Invalid argument';
const BUS_LOST_ERROR =
  'D-Bus connection terminated while waiting for jobs.\nFailed to wait for response: Connection reset by peer';

it.each<[Verb, string, Facts, string]>([
  ['kill', PARTIAL_KILL_ERROR, { invocation: 'after' }, 'succeeded'],
  ['kill', PARTIAL_KILL_ERROR, {}, 'unknown'],
  // The command was denied, so it cannot have caused the new invocation.
  ['kill', 'Failed to kill unit fiberlb.service: Access denied', { invocation: 'after' }, 'failed'],
  ['restart', BUS_LOST_ERROR, { invocation: 'after' }, 'succeeded'],
])(
  'when %s exits with 1 and prints "%s", the unit state %j gives the outcome %s',
  async (verb, message, after, outcome) => {
    const { server, runner, planOf, poller, auditRecords } = await setUpRunner({
      units: { [UNIT]: { invocation: 'before' } },
      minWatchMs: 1000,
    });
    server.handle((command, reply) => {
      if (!command.includes(verb)) return reply(0);
      poller.units = { [UNIT]: { invocation: 'before', ...after } };
      reply(1, '', `${message}\n`);
    });
    const action = await runner.execute(
      planOf({ verb, target: { kind: 'instance', service: 'fiberlb', node: 'node02' } }),
    );
    expect(action).toMatchObject({
      outcome,
      message: expect.stringContaining(`exit 1: ${message.split('\n')[0]}`),
    });
    expect(action.message).not.toContain('ssh connection');
    expect(auditRecords().at(-1)).toMatchObject({ exitCode: 1 });
  },
);

it('a reboot command succeeds after a soft reboot, although the boot ID is unchanged', async () => {
  const { server, runner, planOf, world } = await setUpRunner();
  const customCommand = {
    name: 'soft',
    services: [],
    run: ['x'],
    changes: true,
    oneNode: false,
    reboots: true,
    timeoutMs: 5000,
  };
  const plan = planOf({ verb: 'run', customCommand, target: { kind: 'node', node: 'node02' } });
  server.handle((_command, reply) => reply(0));
  expect(await runner.execute(plan)).toMatchObject({ outcome: 'timeout' });
  server.handle((_command, reply) => {
    world.softReboot();
    reply(0);
  });
  expect(await runner.execute(plan)).toMatchObject({ outcome: 'succeeded' });
});

it('a custom command that loses its ssh connection has an unknown outcome, although the services are healthy', async () => {
  const { server, runner, planOf } = await setUpRunner();
  server.handle(() => server.drop());
  const customCommand = { ...REBOOT, name: 'upgrade', run: ['upgrade'], reboots: false };
  const plan = planOf({ verb: 'run', customCommand, target: { kind: 'node', node: 'node02' } });
  expect(await runner.execute(plan)).toMatchObject({
    outcome: 'unknown',
    message: expect.stringContaining('its end is not known'),
  });
});
