/** Tests that `status`, `wait` and `logs -p` give the answers of the console, on the simulated demo cluster. */

import { describe, expect, it, onTestFinished } from 'vitest';
import { type Simulation, simulate } from './harness/simulated.ts';

const ERROR_LINE = 'FATAL: sorry, too many clients already';

const log = ({ world, fakeSsh }: Simulation, ...lines: readonly string[]): void => {
  fakeSsh.runner.sync();
  for (const line of lines) world.log('node02', 'flaredb.service', line);
  // The feeds look at the journal only after a change of the world.
  world.clearFaults();
  fakeSsh.runner.sync();
};

/** Lets flaredb on node02 log a new error each second, for 30 s so far. Returns the function that ends this. */
const startAnomaly = async (simulation: Simulation): Promise<() => void> => {
  await simulation.clock.advance(60_000);
  const stop = simulation.clock.every(1000, () => log(simulation, ERROR_LINE));
  onTestFinished(stop);
  await simulation.clock.advance(30_000);
  return stop;
};

describe('while the header shows an anomaly in place of "healthy"', () => {
  it.each([
    ['status', 3],
    ['status flaredb', 3],
    ['status flaredb@node01', 0],
    ['status chainfire', 0],
    ['wait --for healthy --timeout 0', 1],
    ['wait --for healthy --timeout 20s', 1],
    ['wait --for flaredb --timeout 0', 1],
    ['wait --for chainfire --timeout 0', 0],
  ])('%s exits with %d', async (command, exitCode) => {
    const simulation = simulate();
    await startAnomaly(simulation);
    expect(await simulation.run(...command.split(' '))).toMatchObject({ exitCode });
  });

  it('the JSON has the verdict of the exit code', async () => {
    const simulation = simulate();
    await startAnomaly(simulation);
    expect(JSON.parse((await simulation.run('status', '--json')).stdout).verdict).toBe('unknown');
  });

  it('wait names the anomaly, and passes once it has ended', async () => {
    const simulation = simulate();
    const stop = await startAnomaly(simulation);
    expect((await simulation.run('wait', '--for', 'healthy', '--timeout', '0')).stdout).toMatch(
      /logs new errors/u,
    );
    stop();
    expect(await simulation.run('wait', '--for', 'healthy')).toMatchObject({ exitCode: 0 });
    expect(await simulation.run('status')).toMatchObject({ exitCode: 0 });
  });
});

it('wait for one service is not held up by another one that does not answer', async () => {
  const simulation = simulate();
  await simulation.clock.advance(60_000);
  simulation.world.inject({ kind: 'slow', node: 'node03', service: 'k8shost', delayMs: 60_000 });
  expect(await simulation.run('wait', '--for', 'flaredb', '--timeout', '4s')).toMatchObject({
    exitCode: 0,
  });
});

describe('logs --priority', () => {
  const LINES = ['ERROR row 7 was lost', '{"level":"fatal","msg":"row 8 was lost"}', 'WARNING row 9 is late'];
  const rowsIn = (stdout: string): readonly string[] => stdout.match(/row \d+/gu) ?? [];

  it.each([
    ['flaredb -p err', ['row 7', 'row 8']],
    ['flaredb -p err -n 1', ['row 8']],
    ['flaredb -p warning', ['row 7', 'row 8', 'row 9']],
    ['flaredb -p crit', []],
    ['-p err', ['row 7', 'row 8']],
    ['-p err --grep row.[79]', ['row 7']],
  ])('finds the levels in the text, behind many lines that only look like errors: %s', async (args, rows) => {
    const simulation = simulate();
    log(simulation, ...LINES, ...Array.from({ length: 270 }, () => 'INFO checked a row: 0 errors'));
    const { stdout, exitCode } = await simulation.run('logs', ...args.split(' '));
    expect([exitCode, rowsIn(stdout)]).toEqual([0, rows]);
  });

  it('follows the errors, and prints each once', async () => {
    const simulation = simulate();
    log(simulation, ...LINES);
    const { stdout } = simulation.start('logs', 'flaredb', '-p', 'err', '-f');
    await simulation.clock.until(() => expect(stdout()).toContain('row 8'));
    log(simulation, 'INFO row 10 was sent', 'ERROR row 11 was lost');
    await simulation.clock.until(() => expect(rowsIn(stdout())).toEqual(['row 7', 'row 8', 'row 11']));
  });
});
