/**
 * Tests the findings of `plasmatop doctor` on the simulated demo cluster. Real logins and certificates are tested in
 * test/io.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { EXIT } from './harness/exit-codes.ts';
import { simulate } from './harness/simulated.ts';

it('prints the chosen nodes in the order of the configuration, each finding on one line, and changes nothing', async () => {
  const { run, audit } = simulate();
  const { stdout } = await run('doctor', '--ascii', '--node', 'node03', '--node', 'node01');
  expect(stdout.match(/^(?:here|node\d\d)$/gmu)).toEqual(['here', 'node01', 'node03']);
  for (const check of ['systemd', 'units', 'clock', 'sudo', 'journal', 'signals', 'chainfire', 'flashdns'])
    expect(stdout).toContain(`\n  + ${check} `);
  expect(stdout).toMatch(/\n\d+ ok,.* 0 failed/u);
  expect(stdout).not.toMatch(/[^\n -~]/u);
  expect(audit()).toEqual([]);
  expect(await run('doctor', '--node', 'nod02')).toMatchObject({
    exitCode: EXIT.usage,
    stderr: 'plasmatop: no node is called "nod02"\n  did you mean node02?',
  });
});

const findingsOn = async ({ run }: ReturnType<typeof simulate>, node: string, ...flags: string[]) =>
  JSON.parse((await run('doctor', '--json', '--node', node, ...flags)).stdout).nodes[0].findings;
const finding = (check: string, state: string, messagePattern = /./u) =>
  expect.objectContaining({ check, state, message: expect.stringMatching(messagePattern) });

it('reports missing sudo rights for each node, except with --read-only', async () => {
  const cluster = simulate({ scenario: 'no-sudo' });
  expect(await findingsOn(cluster, 'node02')).toContainEqual(finding('sudo', 'failed'));
  expect(await findingsOn(cluster, 'node03')).toContainEqual(finding('sudo', 'warning', /^sudo: restart/u));
  expect(await findingsOn(cluster, 'node02', '--read-only')).toContainEqual(finding('rights', 'ok'));
});

it('reports a unit that is not installed', async () => {
  const cluster = simulate();
  await cluster.clock.advance(10_000);
  writeFileSync(
    join(cluster.directory, 'other.yaml'),
    `name: other
title: Other
levels: [{ number: 1, title: Base, description: base }]
services: [{ name: absent, title: A, level: 1, purpose: none, unit: absent.service, type: notify, start: 1s }]`,
  );
  cluster.configure({
    topology: 'other.yaml',
    nodes: [{ name: 'node01', address: '127.0.0.1', ssh: 'node01' }],
  });
  expect(await findingsOn(cluster, 'node01')).toContainEqual(finding('units', 'failed', /absent\.service/u));
});
