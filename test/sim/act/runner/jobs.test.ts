/** Tests the long job of a timer: it blocks no repair, and does not overlap with the next job of its rollout. */
import { expect, it } from 'vitest';
import type { ExecuteOptions } from '../../../../src/act/run/run.ts';
import { pause } from '../../../../src/lib/pause.ts';
import { bench, waitFor } from './bench.ts';

const TIMEOUT_MS = 1000;
const JOB = { type: 'oneshot', triggers: [{ unit: 'fiberlb.timer', active: 'active', sub: 'waiting' }] };
const DEAD = { active: 'inactive', sub: 'dead' };
const on = (service: string) => ({ kind: 'instance', service, node: 'node02' }) as const;

/** Starts a job that runs until the test changes it, and lets its timeout pass in virtual time. */
const longJob = async (request: ExecuteOptions = { awaitsJobEnd: new AbortController().signal }) => {
  const at = await bench({
    units: { 'fiberlb.service': { ...JOB, ...DEAD }, 'flashdns.service': DEAD },
    minCommandMs: TIMEOUT_MS,
  });
  const setJob = (facts: object): void => {
    at.poller.units = { ...at.poller.units, 'fiberlb.service': { ...JOB, invocation: 'after', ...facts } };
  };
  at.server.handle((_command, reply) => {
    setJob({ active: 'activating', sub: 'start', job: 7 });
    reply(0);
  });
  const ended = at.runner.execute(at.planOf({ verb: 'rerun', target: on('fiberlb') }), request);
  await waitFor(() => expect(at.actions.at(-1)?.phase).toBe('watching'));
  await pause(2 * TIMEOUT_MS, new AbortController().signal);
  return { ...at, setJob, ended };
};

it.each([
  ['start', 'flashdns'],
  ['stop', 'fiberlb'],
] as const)('sends the %s of %s while the job runs', async (verb, service) => {
  const { runner, planOf, server } = await longJob();
  void runner.execute(planOf({ verb, target: on(service) }));
  await waitFor(() => expect(server.commands().at(-1)).toContain(` ${verb} -- ${service}`));
  expect((await runner.close())[0]?.plan.isJob).toBe(true);
});

it.each([
  ['succeeded', { ...DEAD, result: 'success' }],
  ['failed', { active: 'failed', sub: 'failed', result: 'exit-code' }],
])('waits beyond the timeout until the job has %s', async (outcome, facts) => {
  const { runner, setJob, ended } = await longJob();
  expect(runner.running()).toHaveLength(1);
  setJob(facts);
  expect(await ended).toMatchObject({ outcome });
});

it('stops waiting when the rollout is aborted', async () => {
  const abort = new AbortController();
  const { ended } = await longJob({ awaitsJobEnd: abort.signal });
  abort.abort();
  expect(await ended).toMatchObject({ outcome: 'cancelled' });
});
