/** Tests that `plasmatop status` finds disconnected replicas in the recorded answers of a real Patroni. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { pause } from '../../src/lib/pause.ts';
import { knownSoftwareNamed, recordedResult } from '../helpers/known-software.ts';
import { simulate } from './harness/simulated.ts';

/** With this delay of each ssh command, all checks have been polled twice before systemd answers. */
const SSH_DELAY_MS = 400;
const TIMEOUT_FAILURE = { kind: 'timeout', detail: 'no answer' } as const;

/**
 * Runs `status` on recorded Patroni responses: "three" is a healthy cluster, and in "unfed" the replicas receive no
 * data. `isLost` selects the polls of the primary, counted from 1, that time out.
 */
const runStatus = async (recording: string, isLost = (_poll: number) => false) => {
  const { clock, network, directory, configure, run } = simulate();
  const { quorum, checks } = knownSoftwareNamed('patroni');
  const services = [{ name: 'db', unit: 'iam.service', quorum, checks: checks.slice(0, 1) }];
  writeFileSync(join(directory, 'db.yaml'), JSON.stringify({ name: 'db', services }), { mode: 0o600 });
  configure({ topology: 'db.yaml', nodes: ['node01', 'node02', 'node03'] });

  let polls = 0;
  vi.spyOn(network, 'createProber').mockReturnValue({
    probe: async ({ node, spec }) => {
      const role = node === 'node03' ? 'primary' : 'replica';
      const result = { ...(await recordedResult(spec, `patroni-${recording}-${role}`)), atMs: clock.now() };
      if (role === 'primary') polls += 1;
      if (role === 'replica' || !isLost(polls)) return result;
      return { ok: false, atMs: result.atMs, phases: result.phases, failure: TIMEOUT_FAILURE };
    },
    close: async () => {},
  });
  const { createSshPool } = network;
  vi.spyOn(network, 'createSshPool').mockImplementation((options) => {
    const connections = createSshPool(options);
    for (const connection of options.nodes.flatMap(({ name }) => connections.connection(name) ?? [])) {
      const { runLine } = connection;
      vi.spyOn(connection, 'runLine').mockImplementation(async (...args) => {
        await pause(SSH_DELAY_MS, new AbortController().signal);
        return runLine(...args);
      });
    }
    return connections;
  });
  return run('status');
};

it.each(['unfed', 'unfed-idle'])(
  'status reports disconnected replicas although ssh responds later than the health checks (recording %s)',
  async (recording) => {
    const { stdout, exitCode } = await runStatus(recording);
    expect(stdout).toContain('replica lacks writes of node03');
    expect(exitCode).toBe(1);
  },
);

it.each([2, 3])('finds disconnected replicas although poll %i of the primary is lost', async (lostPoll) => {
  const { stdout, exitCode } = await runStatus('unfed', (poll) => poll === lostPoll);
  expect(stdout).toContain('replica lacks writes of node03');
  expect(exitCode).toBe(1);
});

it('finds a primary that stops answering after its first poll', async () => {
  const { stdout, exitCode } = await runStatus('three', (poll) => poll > 1);
  expect(stdout).toContain('db is down on node03: timeout');
  expect(exitCode).toBe(1);
});

it('status exits with 0 while the replicas stream', async () => {
  expect(await runStatus('three')).toMatchObject({ exitCode: 0 });
  expect(await runStatus('three', (poll) => poll === 2)).toMatchObject({ exitCode: 0 });
});
