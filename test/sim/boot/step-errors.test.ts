/**
 * Tests that the real error of a first-boot step reaches the header of a small terminal, and the commands. The whole
 * program runs against the simulated demo cluster in virtual time.
 */

import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { simulate } from '../harness/simulated.ts';

const NODE = 'node03';
const STEP = 'flaredb-cluster-join.service';
const SMALL_TERMINAL = { columns: 80, rows: 24 };

/** A first boot in which each run of a step logs the output of a real program, and gives up after `afterMs`. */
const simulateFailingStep = (fixture: string, afterMs: number) => {
  const simulation = simulate({ scenario: 'first-boot' });
  const { world, clock, fakeSsh } = simulation;
  const output = readFileSync(new URL(`../../fixtures/logs/${fixture}.txt`, import.meta.url), 'utf8');
  const line = 'giving up after 30 tries';
  world.inject({
    kind: 'exits',
    node: NODE,
    unit: STEP,
    code: 1,
    afterMs,
    line,
    kills: false,
    heals: { by: 'reset-failed' },
  });
  const loggedInvocations = new Set(['', undefined]);
  const stop = clock.every(500, () => {
    fakeSsh.runner.sync();
    const run = world.node(NODE)?.manager?.unit(STEP)?.invocation;
    if (loggedInvocations.has(run)) return;
    loggedInvocations.add(run);
    for (const text of output.split('\n')) world.log(NODE, STEP, text);
  });
  onTestFinished(stop);
  return simulation;
};

/** The header's text, without its line breaks. */
const headerOf = (screen: string): string =>
  screen.split('\n').slice(0, 7).join(' ').replaceAll(/\s+/gu, ' ');

it.each([
  ['keystone', "Access denied for user 'keystone'@'localhost'"],
  ['rabbitmqctl-cookie', 'Erlang distribution failed; suggestion: check if the Erlang cookie'],
])('the header, status and wait quote the error of %s', async (fixture, error) => {
  const { clock, open, run } = simulateFailingStep(fixture, 3000);
  await clock.advance(200_000);
  const screen = await open([], SMALL_TERMINAL);
  const text = await screen.until(/flaredb-cluster-join on node03 failed.*cause .*(?:Operational|hare@)/su);
  expect(headerOf(text)).toContain(error);
  expect((await run('status')).stdout).toContain(error);
  expect((await run('wait', '--for', 'ready', '--timeout', '20s')).stdout).toContain(error);
});

it('the header quotes the log of a boot step that hangs', async () => {
  const screen = await simulateFailingStep('psql', 3_600_000).open([], SMALL_TERMINAL);
  const text = await screen.until(/Waiting for flaredb-cluster-join on node03.*Log: psql/su);
  expect(headerOf(text)).toContain('port 9 failed: Connection refused');
});
