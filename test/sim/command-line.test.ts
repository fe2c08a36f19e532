/**
 * Runs each example of `--help`, and the commands that must answer although no node can be read. The whole program
 * runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import { COMMANDS, loadCommand } from '../../src/commands/command-line/list.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { EXIT } from './harness/exit-codes.ts';
import { simulate } from './harness/simulated.ts';

/** What happens in an example that does more than print and end with exit code 0. */
type Expectation = {
  /** The example does not end by itself, and shows this. */
  readonly shows?: RegExp;
  readonly code?: number;
  readonly output?: RegExp;
  /** The service that the operator stops on node02 before the example. */
  readonly stopsBefore?: string;
  /** A first-boot step has failed before the example. */
  readonly hasFailedStep?: true;
};

const SHOWS_PROMPT: Expectation = { shows: /Continue\?/u };
const EXPECTATIONS: Readonly<Record<string, Expectation>> = {
  '': { shows: HEALTHY },
  'node01 node02 node03': { shows: HEALTHY },
  '--view first-boot': { shows: /chainfire +flaredb +iam/u },
  '--read-only': { shows: /read-only/iu },
  '| tee changes.log': { shows: HEALTHY },
  record: { shows: /Recording into/u },
  replay: { shows: /PAST/u },
  'replay copied/ --speed 10': { code: EXIT.noInput, output: /copied: no such file/u },
  'logs chainfire -f': { shows: /node02/u },
  'logs node02 -b -1 -n 50': { code: 3, output: /no journal of the boot before is kept/u },
  'restart chainfire --rolling --reason "new certificate"': SHOWS_PROMPT,
  'restart flaredb-cluster-join@node03 --yes --timeout 5m': {
    hasFailedStep: true,
    output: /as a rerun.*done in/su,
  },
  'start iam@node02': { stopsBefore: 'iam', ...SHOWS_PROMPT },
  'start node02 --yes --timeout 5m': { stopsBefore: 'iam', output: /succeeded/u },
  'start node02 --dry-run': { stopsBefore: 'fiberlb', output: /as a bring-up.*could run/su },
  // The demo has no load balancer. The stories of the shop drain real ones.
  'drain node02 --dry-run': { code: 2, output: /no load balancer is known/u },
  'undrain node02 --yes': { code: 2, output: /no load balancer is known/u },
  'systemctl reset-failed node03 --yes': { hasFailedStep: true, output: /failed state cleared/u },
  'wait --for flaredb-cluster-join@node03 --json': { hasFailedStep: true, code: 2, output: /"failed"/u },
};

/** These open real sockets, depend on this host, or take no configuration. Their own tests run them. */
const TESTED_ELSEWHERE = /^(?:demo|discover|doctor|trust|completion|source|metrics(?! --rules))/u;

const examples = (await Promise.all(COMMANDS.map(loadCommand)))
  .flatMap(({ examples }) => examples.map(([line]) => line.replace(/^plasmatop ?/u, '')))
  .filter((line) => !TESTED_ELSEWHERE.test(line));

it.each(examples)('the help example `plasmatop %s` gives its expected output', async (line) => {
  const { shows, code = 0, output = /^/u, stopsBefore, hasFailedStep } = EXPECTATIONS[line] ?? {};
  const { run, start, open, clock } = simulate(hasFailedStep && { scenario: 'join-failure' });
  if (hasFailedStep) await clock.advance(600_000);
  if (line.startsWith('maintenance remove')) await run('maintenance', 'add', 'node02', '--for', '1h');
  if (stopsBefore) await run('stop', `${stopsBefore}@node02`, '--confirm', stopsBefore);
  if (/^(?:replay|report)/u.test(line)) {
    const recorder = start('record');
    await clock.advance(5000);
    await recorder.stop();
  }
  const tokens = line.replace(/[|>&].*/u, '').match(/"[^"]*"|'[^']*'|\S+/gu) ?? [];
  const args = tokens.map((token) => token.replace(/["']/gu, ''));
  if (shows) await (await open(args, { columns: 80, rows: 24 })).until(shows);
  else {
    const { exitCode, stdout, stderr } = await run(...args);
    expect([exitCode, stdout + stderr]).toEqual([code, expect.stringMatching(output)]);
  }
});

it('every entry in EXPECTATIONS matches an example in the help', () => {
  expect(examples).toEqual(expect.arrayContaining(Object.keys(EXPECTATIONS)));
});

it('status, restart and wait report the ssh error, and assume no built-in topology, when no node can be read', async () => {
  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: 'node01' }];
  const { run, fakeSsh } = simulate({ config: { topology: undefined, nodes } });
  fakeSsh.failures.set('node01', {
    kind: 'refused',
    detail: 'connection refused',
    remedy: 'start sshd there',
  });
  expect(await run('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining('node01 cannot be read over ssh: connection refused'),
  });
  const stderr = expect.stringMatching(/no service was found.*connection refused/su);
  expect(await run('restart', 'iam@node01', '--yes')).toMatchObject({ exitCode: EXIT.badConfig, stderr });
  const stdout = expect.stringContaining('"outcome":"timeout"');
  expect(await run('wait', '--timeout', '1s', '--json')).toMatchObject({ exitCode: 1, stdout, stderr });
});

it.each([
  ['help', '--help'],
  ['help status', 'status --help'],
  ['help watch', 'watch --help'],
  ['version', '--version'],
])('plasmatop %s prints the same output as plasmatop %s', async (args, flags) => {
  const { run } = simulate();
  const result = await run(...args.split(' '));
  expect(result).toEqual(await run(...flags.split(' ')));
  expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^plasmatop/u) });
});
