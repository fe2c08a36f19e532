/** Tests reload, thaw, kill and their kin. systemd's data decides the outcome, not the exit code. */
import { expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { bench } from './bench.ts';

const UNIT = 'fiberlb.service';
const RELOADS = { canReload: true };
type Facts = Partial<UnitFacts>;

it.each<[Verb, string, Facts, Facts]>([
  ['reload', 'unverified', RELOADS, RELOADS],
  ['reload', 'failed', RELOADS, { ...RELOADS, hasFailedReload: true }],
  ['reload', 'failed', RELOADS, { ...RELOADS, invocation: 'after' }],
  ['stop', 'failed', {}, { invocation: 'after', restarts: 0 }],
  ['daemon-reload', 'succeeded', { needsReload: true }, { needsReload: false }],
  ['thaw', 'succeeded', { isFrozen: true }, {}],
  ['kill', 'succeeded', {}, { active: 'failed', sub: 'failed', result: 'signal' }],
])('%s ends as %s, from %j to %j', async (verb, outcome, before, after) => {
  const { server, runner, planOf, poller } = await bench({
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

// The first is what systemd 255 prints now and then; the others are from 257.
const PARTLY =
  'Failed to kill unit fiberlb.service: Failed to send signal SIGKILL to auxiliary processes: Invalid argument';
const LOST =
  'D-Bus connection terminated while waiting for jobs.\nFailed to wait for response: Connection reset by peer';

it.each<[Verb, string, Facts, string]>([
  ['kill', PARTLY, { invocation: 'after' }, 'succeeded'],
  ['kill', PARTLY, {}, 'unknown'],
  // The new run is not of this command.
  ['kill', 'Failed to kill unit fiberlb.service: Access denied', { invocation: 'after' }, 'failed'],
  ['restart', LOST, { invocation: 'after' }, 'succeeded'],
])('%s with exit 1 and "%s" is judged by %j: %s', async (verb, message, after, outcome) => {
  const { server, runner, planOf, poller, audited } = await bench({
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
  expect(audited().at(-1)).toMatchObject({ exitCode: 1 });
});

it('takes a soft reboot, which keeps the boot id, for a new boot', async () => {
  const { server, runner, planOf, world } = await bench();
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
