/**
 * Tests a manual run of a slow timer-triggered service (a job): other actions still run, and a rollout waits for its
 * end. Each test plays node02: `server` replies to the runner's ssh commands, and `poller` sets the unit states and
 * failing checks that later polls report. A unit's systemd invocation ID is 'before' until a test changes it to
 * simulate a new run.
 */
import { expect, it } from 'vitest';
import type { ExecuteOptions } from '../../../../src/act/run/run.ts';
import { pause } from '../../../../src/lib/pause.ts';
import { setUpRunner, waitFor } from './set-up-runner.ts';

const TIMEOUT_MS = 1000;
const TIMER_JOB = {
  type: 'oneshot',
  triggers: [{ unit: 'fiberlb.timer', active: 'active', sub: 'waiting' }],
};
const DEAD = { active: 'inactive', sub: 'dead' };
const instanceOnNode02 = (service: string) => ({ kind: 'instance', service, node: 'node02' }) as const;

/** Starts a job that runs until the test changes it, and lets its timeout pass in virtual time. */
const startLongJob = async (request: ExecuteOptions = { awaitsJobEnd: new AbortController().signal }) => {
  const fixture = await setUpRunner({
    units: { 'fiberlb.service': { ...TIMER_JOB, ...DEAD }, 'flashdns.service': DEAD },
    minCommandMs: TIMEOUT_MS,
  });
  const setJob = (facts: object): void => {
    fixture.poller.units = {
      ...fixture.poller.units,
      'fiberlb.service': { ...TIMER_JOB, invocation: 'after', ...facts },
    };
  };
  fixture.server.handle((_command, reply) => {
    setJob({ active: 'activating', sub: 'start', job: 7 });
    reply(0);
  });
  const ended = fixture.runner.execute(
    fixture.planOf({ verb: 'rerun', target: instanceOnNode02('fiberlb') }),
    request,
  );
  await waitFor(() => expect(fixture.actions.at(-1)?.phase).toBe('watching'));
  await pause(2 * TIMEOUT_MS, new AbortController().signal);
  return { ...fixture, setJob, ended };
};

it.each([
  ['start', 'flashdns'],
  ['stop', 'fiberlb'],
] as const)('sends the %s of %s while a long timer job runs on the same node', async (verb, service) => {
  const { runner, planOf, server } = await startLongJob();
  void runner.execute(planOf({ verb, target: instanceOnNode02(service) }));
  await waitFor(() => expect(server.commands().at(-1)).toContain(` ${verb} -- ${service}`));
  expect((await runner.close())[0]?.plan.isJob).toBe(true);
});

it.each([
  ['succeeded', { ...DEAD, result: 'success' }],
  ['failed', { active: 'failed', sub: 'failed', result: 'exit-code' }],
])('a rollout step waits beyond the command timeout until its timer job has %s', async (outcome, facts) => {
  const { runner, setJob, ended } = await startLongJob();
  expect(runner.running()).toHaveLength(1);
  setJob(facts);
  expect(await ended).toMatchObject({ outcome });
});

it('stops waiting for a timer job when the rollout is aborted', async () => {
  const abort = new AbortController();
  const { ended } = await startLongJob({ awaitsJobEnd: abort.signal });
  abort.abort();
  expect(await ended).toMatchObject({ outcome: 'cancelled' });
});
