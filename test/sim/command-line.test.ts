/** Runs each example of `--help`, and the commands that must answer although no node can be read. */
import { expect, it } from 'vitest';
import { COMMANDS, loadCommand } from '../../src/commands/command-line/list.ts';
import { HEALTHY } from '../helpers/screen-text.ts';
import { simulate } from './harness/simulated.ts';

/** What happens in an example that does more than print and end with exit code 0. */
type Course = {
  /** The example does not end by itself, and shows this. */
  readonly shows?: RegExp;
  readonly code?: number;
  readonly says?: RegExp;
  /** Arguments of systemctl on node02 before the example. */
  readonly after?: string;
  /** A first-boot step has failed before the example. */
  readonly hasFailed?: true;
};

const asks: Course = { shows: /Continue\?/u };
const COURSES: Readonly<Record<string, Course>> = {
  '': { shows: HEALTHY },
  'node01 node02 node03': { shows: HEALTHY },
  '--view first-boot': { shows: /chainfire│join/u },
  '--read-only': { shows: /read-only/iu },
  '| tee changes.log': { shows: HEALTHY },
  record: { shows: /Recording into/u },
  replay: { shows: /PAST/u },
  'replay copied/ --speed 10': { code: 66, says: /copied: no such file/u },
  'logs chainfire -f': { shows: /node02/u },
  'logs node02 -b -1 -n 50': { code: 3, says: /no journal of the boot before is kept/u },
  'restart chainfire --rolling --reason "new certificate"': asks,
  'restart flaredb-cluster-join@node03 --yes --timeout 5m': {
    hasFailed: true,
    says: /as a rerun.*done in/su,
  },
  'start iam@node02': { after: 'stop iam', ...asks },
  'start node02 --yes --timeout 5m': { after: 'stop iam', says: /succeeded/u },
  'start node02 --dry-run': { after: 'stop fiberlb', says: /as a bring-up.*could run/su },
  'systemctl reset-failed node03 --yes': { hasFailed: true, says: /failed state cleared/u },
  'wait --for flaredb-cluster-join@node03 --json': { hasFailed: true, code: 2, says: /"failed"/u },
};

/** These open real sockets, depend on this host, or take no configuration. Their own tests run them. */
const ELSEWHERE = /^(?:demo|discover|doctor|trust|completion|source|metrics(?! --rules))/u;

const examples = (await Promise.all(COMMANDS.map(loadCommand)))
  .flatMap(({ examples }) => examples.map(([line]) => line.replace(/^plasmatop ?/u, '')))
  .filter((line) => !ELSEWHERE.test(line));

it.each(examples)('plasmatop %s', async (line) => {
  const { shows, code = 0, says = /^/u, after, hasFailed } = COURSES[line] ?? {};
  const { run, start, open, onNode, clock } = simulate(hasFailed && { scenario: 'join-failure' });
  if (hasFailed) await clock.advance(600_000);
  if (line.startsWith('maintenance remove')) await run('maintenance', 'add', 'node02', '--for', '1h');
  if (after) await onNode('node02', `sudo systemctl ${after}`);
  if (/^(?:replay|report)/u.test(line)) {
    const recorder = start('record');
    await clock.advance(5000);
    await recorder.stop();
  }
  const quoted = line.replace(/[|>&].*/u, '').match(/"[^"]*"|\S+/gu) ?? [];
  const words = quoted.map((word) => word.replaceAll('"', ''));
  if (shows) await (await open(words, { columns: 80, rows: 24 })).until(shows);
  else {
    const { exitCode, stdout, stderr } = await run(...words);
    expect([exitCode, stdout + stderr]).toEqual([code, expect.stringMatching(says)]);
  }
});

it('every course belongs to an example', () => {
  expect(examples).toEqual(expect.arrayContaining(Object.keys(COURSES)));
});

it('no command takes nodes that cannot be read for PlasmaCloud', async () => {
  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: 'node01' }];
  const { run, wires } = simulate({ config: { topology: undefined, nodes } });
  wires.cut.set('node01', { kind: 'refused', detail: 'connection refused', remedy: 'start sshd there' });
  expect(await run('status')).toMatchObject({
    exitCode: 3,
    stdout: expect.stringContaining('node01 cannot be read over ssh: connection refused'),
  });
  const stderr = expect.stringMatching(/no service was found.*connection refused/su);
  expect(await run('restart', 'iam@node01', '--yes')).toMatchObject({ exitCode: 78, stderr });
  const stdout = expect.stringContaining('"outcome":"timeout"');
  expect(await run('wait', '--timeout', '1s', '--json')).toMatchObject({ exitCode: 1, stdout, stderr });
});

it.each([
  ['help', '--help'],
  ['help status', 'status --help'],
  ['help watch', 'watch --help'],
  ['version', '--version'],
])('plasmatop %s is the same as plasmatop %s', async (words, flags) => {
  const { run } = simulate();
  const result = await run(...words.split(' '));
  expect(result).toEqual(await run(...flags.split(' ')));
  expect(result).toMatchObject({ exitCode: 0, stdout: expect.stringMatching(/^plasmatop/u) });
});
