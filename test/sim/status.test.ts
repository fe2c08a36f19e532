/**
 * Tests the output of `plasmatop status` for the demo's scenarios and for network faults. It exits with 0 (ok), 1
 * (degraded), 2 (down) or 3 (unknown). The whole program runs against the simulated demo cluster in virtual time.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { ScenarioName } from '../../src/demo/sim/scenarios.ts';
import { createSchemaValidator } from '../helpers/schema-validator.ts';
import {
  CAUSE_LABEL,
  HEALTHY,
  LOST_QUORUM,
  notAffected,
  patternWith,
  TWO_LEADERS,
  voteCount,
} from '../helpers/screen-text.ts';
import { type Simulation, simulate } from './harness/simulated.ts';

const schemaErrors = createSchemaValidator('status');

/** The output of `status --json`. It must match the published schema. */
const statusJsonOf = async ({ run }: Simulation) => {
  const json = JSON.parse((await run('status', '--json')).stdout);
  expect(schemaErrors(json)).toEqual([]);
  return json;
};

it('describes a healthy cluster in JSON', async () => {
  const json = await statusJsonOf(simulate());
  expect(json).toMatchObject({ schema: 1, cluster: 'demo', verdict: 'ok', counts: { ok: 27, down: 0 } });
  expect(schemaErrors({ ...json, verdict: 'fine' })).not.toEqual([]);
});

it('sends a healthy node 22 different commands in five round trips', async () => {
  const { fakeSsh, clock, run } = simulate();
  const roundTripMs = 400;
  const commands: { readonly line: string; readonly atMs: number }[] = [];
  fakeSsh.roundTripMs = roundTripMs;
  fakeSsh.intercept = ({ node, line }) => {
    if (node === 'node02') commands.push({ line, atMs: clock.monotonic() });
    return undefined;
  };
  expect(await run('status')).toMatchObject({ exitCode: 0 });
  // Commands that are sent together arrive within a fraction of a round trip.
  const firstOfEachRound = commands.filter(
    ({ atMs }, index) => atMs - (commands[index - 1]?.atMs ?? -Infinity) > roundTripMs / 2,
  );
  expect([commands.length, new Set(commands.map(({ line }) => line)).size, firstOfEachRound.length]).toEqual([
    22, 22, 5,
  ]);
});

it.each<[ScenarioName, number, number, RegExp]>([
  [
    'quorum-loss',
    60,
    2,
    patternWith(
      'su',
    )`${LOST_QUORUM}: ${voteCount(1, 3, 2)}.*${notAffected('Running VMs')}.*${CAUSE_LABEL} {2}chainfire on node02, node03`,
  ],
  ['node-loss', 30, 1, patternWith('su')`^(?!.*${LOST_QUORUM}).*node0\d is unreachable`],
  ['split-brain', 30, 2, patternWith('iu')`${TWO_LEADERS}`],
  [
    'join-failure',
    200,
    1,
    patternWith(
      'su',
    )`FlareDB has not joined on node03.*${CAUSE_LABEL} {2}flaredb-cluster-join on node03 · .*join refused by leader.*flaredb@node03 +degraded +not joined`,
  ],
])('diagnoses the scenario %s after %d s, and exits with %d', async (scenario, seconds, exitCode, text) => {
  const simulation = simulate({ scenario });
  await simulation.clock.advance(seconds * 1000);
  expect(await simulation.run('status')).toMatchObject({ stdout: expect.stringMatching(text), exitCode });
});

it('prints commands that reach the same cluster when they are pasted into a shell', async () => {
  const { run, onNode, clock, directory, configure } = simulate();
  copyFileSync(join(directory, 'plasmatop.yaml'), join(directory, "ops' cluster.yaml"));
  // A command that falls back to the default configuration is refused.
  configure({ readOnly: true });
  await onNode('node02', 'sudo systemctl stop fiberlb');
  await clock.advance(20_000);
  const flags = ['--config', "ops' cluster.yaml", '--nodes', 'node0[1-3]'];
  const argsParsedByShell = (line: string): string[] =>
    execFileSync('sh', ['-c', `plasmatop() { printf '%s\\n' "$@"; }; ${line}`], { encoding: 'utf8' })
      .trimEnd()
      .split('\n');

  const { command } = JSON.parse((await run('status', '--json', ...flags)).stdout).next[0];
  expect(argsParsedByShell(command)).toEqual([...flags, 'restart', 'fiberlb@node02']);
  expect((await run('status', ...flags)).stdout).toContain(` ${command}`);
  const remedy = /plasmatop .*logs.*/u.exec((await run('doctor', ...flags)).stdout)?.[0] ?? '';
  expect(argsParsedByShell(remedy)).toEqual([...flags, 'logs', 'fiberlb@node02']);
  const { stderr } = await run('stop', 'iam-initial-setup@node01', ...flags);
  expect(argsParsedByShell(stderr.split('again: ')[1] ?? '')).toEqual([
    ...flags,
    'restart',
    'iam-initial-setup@node01',
  ]);

  expect(await run(...argsParsedByShell(remedy))).toMatchObject({ exitCode: 0 });
  expect(await run(...argsParsedByShell(command), '--confirm', 'fiberlb')).toMatchObject({ exitCode: 0 });
  expect(await run('status', ...flags)).toMatchObject({ exitCode: 0 });
});

it('reports one cause for all units that stay stopped after their dependency was stopped and started', async () => {
  const { run, onNode, clock } = simulate();
  await onNode('node02', 'sudo systemctl stop chainfire; sudo systemctl start chainfire');
  await clock.advance(20_000);
  const { stdout, exitCode } = await run('status');
  expect(stdout).toMatch(/5 units on node02 were not restarted after chainfire restarted/u);
  expect(stdout).toMatch(/flaredb and 4 other units on node02 · stopped, and not restarted/u);
  expect(exitCode).toBe(1);
});

it("blames the network of a node whose checks time out while ssh works, but the console's network if all nodes do so", async () => {
  const simulation = simulate();
  const { world, run } = simulation;
  const endpoint = world.endpoint.bind(world);
  const spy = vi.spyOn(world, 'endpoint');
  spy.mockImplementation((node, service) =>
    node === 'node02' ? { kind: 'silent' } : endpoint(node, service),
  );
  expect(await run('status')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(/node02 answers ssh, but none of its 10 checks.*<- node02: ssh answers/su),
  });
  expect(await statusJsonOf(simulation)).toMatchObject({
    causes: [{ kind: 'checks-timing-out', subjects: ['node02'], explains: { length: 9 } }],
    counts: { ok: 18, unknown: 0 },
    next: { 0: { message: 'measure the link to node02: ping, mtr' } },
  });
  spy.mockReturnValue({ kind: 'silent' });
  expect(await run('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringMatching(/suspect +all 3 nodes · link from this host: slow or filtered · /u),
  });
});

it('reports nothing as down if all ports refuse connections while the units are active', async () => {
  const { world, run } = simulate();
  vi.spyOn(world, 'endpoint').mockReturnValue({ kind: 'closed' });
  const { stdout, exitCode } = await run('status');
  expect(stdout).toContain('Every port on all 3 nodes refuses, but systemd reports active units.');
  expect(stdout).not.toMatch(/\b(?:down|lost|blocked)\b/u);
  expect(exitCode).toBe(3);
});

it('exits with 0 and reports the ssh failure when only the jump host is down', async () => {
  const { world, fakeSsh, run } = simulate();
  for (const { name } of world.nodes())
    fakeSsh.failures.set(name, { kind: 'refused', detail: 'connection refused', remedy: '', atJump: true });
  const { stdout, exitCode } = await run('status');
  expect(stdout).toMatch(HEALTHY);
  expect(stdout).toContain('ssh to all 3 nodes fails · connection refused at the jump host');
  expect(exitCode).toBe(0);
});

it('a per-service timeout fails only the slow check of that service', async () => {
  const simulation = simulate({ scenario: 'slow' });
  const failingChecks = async (): Promise<readonly unknown[]> =>
    (await statusJsonOf(simulation)).instances
      .flatMap(({ checks }: { checks: unknown[] }) => checks)
      .filter(({ verdict }: { verdict: string }) => verdict === 'failing');
  await simulation.clock.advance(10_000);
  expect(await failingChecks()).toEqual([]);
  simulation.configure({ services: { flaredb: { timeout: '400ms' } } });
  expect(await failingChecks()).toMatchObject([
    { id: expect.stringMatching(/^flaredb@node02/u), reason: 'timeout' },
  ]);
});

it('reads the connections again after checks have timed out, because only then do the waits show', async () => {
  const { fakeSsh, world, clock, run } = simulate();
  world.inject({ kind: 'slow', node: 'node02', service: 'k8shost', delayMs: 60_000 });
  const readingsMs: number[] = [];
  fakeSsh.intercept = ({ node, line }) => {
    if (node === 'node02' && line.includes('plasmatop:connections')) readingsMs.push(clock.monotonic());
    return undefined;
  };
  await run('status');
  expect(Math.max(...readingsMs) - Math.min(...readingsMs)).toBeGreaterThan(3000);
});

it('reports the causal chain from slow requests through each service to a CPU quota', async () => {
  const simulation = simulate({ scenario: 'slow' });
  await simulation.clock.advance(40_000);
  expect((await statusJsonOf(simulation)).causes).toMatchObject([
    {
      kind: 'cpu-limit',
      chain: [
        { subject: 'users', evidence: expect.stringContaining('instead of 36 ms') },
        { subject: 'fiberlb@node02', basis: 'observed-wait' },
        { subject: 'iam@node02', basis: 'observed-wait' },
        { subject: 'flaredb on node02', evidence: 'it is throttled by CPUQuota=5%' },
      ],
    },
  ]);
});

it('reports on a named service, whose state decides the exit code', async () => {
  const { run, onNode } = simulate();
  await onNode('node02', 'sudo systemctl stop fiberlb');
  expect(await run('status', 'fiberlb')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringMatching(
      /^SERVICE.*\nfiberlb +node01 +ok +active \(running\).*\nfiberlb +node02 +down.*FiberLB/su,
    ),
  });
  const exitCodeOf = async (...args: string[]) => (await run('status', ...args)).exitCode;
  expect([
    await exitCodeOf('iam'),
    await exitCodeOf('fiberlb@node02'),
    await exitCodeOf('node01', 'fiberlb'),
  ]).toEqual([0, 2, 0]);
  const json = JSON.parse((await run('status', 'iam', '--json')).stdout);
  expect([schemaErrors(json), json.verdict, json.services.length, json.instances.length]).toEqual([
    [],
    'ok',
    1,
    3,
  ]);
  expect((await run('status', 'fiberl')).stderr).toContain('did you mean fiberlb?');
});
