/**
 * Tests actions from the command line: plan, confirmation, output and exit code. An action exits with 1 if it fails, 2
 * if it is refused, and 3 if its result is unknown. The whole program runs against the simulated demo cluster in
 * virtual time.
 */
import { describe, expect, it } from 'vitest';
import { pattern, restartTitle } from '../../helpers/screen-text.ts';
import { EXIT } from '../harness/exit-codes.ts';
import { simulate } from '../harness/simulated.ts';
import { expectNoActionRan, mutatingCommands, readUnitProperty, untilUnitState } from './helpers.ts';

const parseJsonLines = (stdout: string): Record<string, unknown>[] =>
  stdout.split('\n').map((line) => JSON.parse(line));

describe('an action', () => {
  it('a restart with --dry-run prints the plan, and changes neither the node nor the audit log', async () => {
    const cluster = simulate();
    const { exitCode, stdout } = await cluster.run('restart', 'chainfire@node02', '--dry-run', '--yes');
    expect(exitCode).toBe(0);
    expect(stdout).toMatch(pattern`^${restartTitle('chainfire', 'node02')}\n`);
    expect(stdout).toMatch(
      /^ {2}✓ Quorum will hold for chainfire and flaredb: 3 votes now, 2 during the action/m,
    );
    expect(stdout).toMatch(/^ {2}\$ ssh node02 -- sudo -n systemctl restart -- chainfire\.service$/m);
    expect(stdout).toMatch(/^ {4}flaredb, .*iam.* will restart, too/m);
    expect(stdout).toMatch(/^could-run: restart chainfire@node02: .*nothing was sent$/m);
    expectNoActionRan(cluster);
  });

  it('a restart with --yes is audited before its commands are sent, and is tracked until the service is healthy', async () => {
    const cluster = simulate();
    const before = await readUnitProperty(cluster, 'node02', 'fiberlb', 'InvocationID');
    const auditCountsWhenSent: number[] = [];
    cluster.fakeSsh.intercept = ({ line }) =>
      void (line.startsWith('sudo -n systemctl') && auditCountsWhenSent.push(cluster.audit().length));
    const { exitCode, stdout, stderr } = await cluster.run('restart', 'fiberlb', '--node', 'node02', '--yes');
    expect({ exitCode, stderr, recordsAtCommands: auditCountsWhenSent }).toEqual({
      exitCode: 0,
      stderr: '',
      recordsAtCommands: [1, 1],
    });
    expect(stdout).toMatch(/^\d\d:\d\d:\d\d {2}fiberlb@node02 {2}running +sudo -n systemctl restart/m);
    expect(stdout).toMatch(/\nsucceeded: restart fiberlb@node02: /);
    expect(await readUnitProperty(cluster, 'node02', 'fiberlb', 'InvocationID')).not.toBe(before);
    expect(cluster.audit()).toMatchObject([
      { phase: 'intent', verb: 'restart', target: 'fiberlb@node02' },
      { phase: 'outcome', verb: 'restart', target: 'fiberlb@node02', outcome: 'succeeded' },
    ]);
  });

  it('a restart with --json prints the plan, every state change and the result as JSON lines', async () => {
    const lines = parseJsonLines(
      (await simulate().run('restart', 'novanet.service@node01', '--yes', '--json')).stdout,
    );
    expect(lines.every(({ v, verb }) => v === 1 && verb === 'restart')).toBe(true);
    expect(lines.map(({ kind }) => kind).join(' ')).toMatch(/^plan (?:change )+end$/);
    expect(lines[0]).toMatchObject({
      steps: [
        {
          target: 'novanet@node01',
          commands: ['reset-failed', 'restart'].map((verb) =>
            `sudo -n systemctl ${verb} -- novanet.service`.split(' '),
          ),
        },
      ],
      refusals: [],
    });
    expect(lines.at(-1)).toMatchObject({
      title: 'novanet@node01',
      outcome: 'succeeded',
      exitCode: 0,
      actions: [{ target: 'novanet@node01', outcome: 'succeeded' }],
    });
  });

  it.each([
    [
      'restart novanet@node02',
      EXIT.notPermitted,
      /\nunconfirmed: restart novanet@node02: .*nothing was sent/,
    ],
    ['restart novanet@node02 --confirm fiberlb', EXIT.notPermitted, /--confirm names "fiberlb"/],
    ['restart chainfire --all-at-once --yes', EXIT.notPermitted, /--yes is not enough for this/],
    ['stop chainfire@node02 --yes', EXIT.notPermitted, /--yes is not enough for this/],
    ['start node02 --yes', 2, /\nrefused: bring-up node02: nothing is down on node02; nothing was sent/],
    ['start node02 --dry-run', 2, /^(?![\s\S]*Refused)[\s\S]*\nrefused: .*: nothing is down on node02;/],
    ['restart --yes', EXIT.usage, /^[^\n]*restart needs a target/],
    [
      'restart chainfire --yes',
      EXIT.usage,
      /this matches 3 targets\n {2}Add --rolling \(one after the other\)/,
    ],
    [
      'restart chainfir@node02 --yes',
      EXIT.usage,
      /no service or step is called "chainfir"\n {2}did you mean chainfire\?/,
    ],
    ['restart chainfire@node2 --yes', EXIT.usage, /no node is called "node2"\n {2}did you mean node0\d\?/],
    ['systemctl kill node02 --yes', EXIT.usage, /does not work on a whole node/],
    ['restart iam-initial-setup@node02 iam@node02 --yes', EXIT.usage, /Use one command for each/],
    ['systemctl --yes', EXIT.usage, /systemctl needs a verb/],
    ['restart chainfire@node02 --timeout soon --yes', EXIT.usage, /--timeout soon is not a duration/],
  ])(
    'an invalid, unneeded or unconfirmed action is rejected with an explanation, and nothing runs: `%s`',
    async (line, code, expectedOutput) => {
      const cluster = simulate();
      const { exitCode, stdout, stderr } = await cluster.run(...line.split(' '));
      expect(stdout + stderr).toMatch(expectedOutput);
      expect(exitCode).toBe(code);
      expectNoActionRan(cluster);
    },
  );

  it.each([
    [{ ssh: { enabled: false } }, EXIT.badConfig, /ssh is off/],
    [{ audit: { file: 'audit.jsonl', reason: true } }, EXIT.usage, /requires a reason/],
  ])(
    'a restart is rejected if the configuration disables ssh or requires a reason that was not given: %j',
    async (config, exitCode, expectedOutput) => {
      const result = await simulate({ config }).run('restart', 'iam@node02', '--yes');
      expect(result).toEqual({ exitCode, stdout: '', stderr: expect.stringMatching(expectedOutput) });
    },
  );

  it.each([
    ['', EXIT.notPermitted],
    ['n', EXIT.notPermitted],
    ['y', 0],
  ])(
    'a restart runs if the confirmation prompt is answered with y, and not otherwise (answer: "%s", exit code: %i)',
    async (answer, code) => {
      const cluster = simulate();
      const screen = await cluster.open(['restart', 'fiberlb@node03']);
      await screen.until('Continue? [y/N]');
      await screen.press(`${answer}\n`);
      expect(await cluster.clock.resolve(screen.exited)).toBe(code);
      expect(mutatingCommands(cluster).length > 0).toBe(code === 0);
    },
  );

  it('a restart that breaks a quorum must be confirmed with the service name, not just with --yes', async () => {
    const cluster = simulate({ speed: 10 });
    await cluster.onNode('node03', 'sudo systemctl stop chainfire');
    const restart = ['restart', 'chainfire@node02'];
    expect(await cluster.run(...restart, '--yes')).toEqual({
      exitCode: EXIT.notPermitted,
      stdout: expect.stringContaining('LOST for chainfire and flaredb: 2 votes now, 1 during the action'),
      stderr: expect.stringMatching(/--yes is not enough.*\n.*add --confirm chainfire/),
    });
    const wrongName = await cluster.run(...restart, '--confirm', 'iam', '--json');
    expect(wrongName.exitCode).toBe(EXIT.notPermitted);
    expect(parseJsonLines(wrongName.stdout)[0]).toMatchObject({ kind: 'plan', risk: { kind: 'quorum' } });
    const exitCodeAfterTyping = async (text: string): Promise<number> => {
      const screen = await cluster.open([...restart, '--yes']);
      await screen.until('This would break the quorum. Type "chainfire" to continue:');
      await screen.press(`${text}\n`);
      return cluster.clock.resolve(screen.exited);
    };
    expect(await exitCodeAfterTyping('y')).toBe(EXIT.notPermitted);
    expectNoActionRan(cluster);
    expect(await exitCodeAfterTyping('chainfire')).toBe(0);
    expect(await cluster.run(...restart, '--confirm', 'chainfire')).toMatchObject({ exitCode: 0 });
  });

  it('plasmatop restart runs a failed first-boot step again', async () => {
    const cluster = simulate({ scenario: 'join-failure', speed: 10 });
    await untilUnitState(cluster, 'node03', 'flaredb-cluster-join', 'failed');
    const { exitCode, stdout } = await cluster.run('restart', 'flaredb-cluster-join@node03', '--yes');
    expect(stdout).toMatch(/ {2}\$ ssh .*systemctl restart --no-block -- flaredb-cluster-join/);
    expect(stdout).toMatch(/\nsucceeded: .*done in .*exit 0/);
    expect(exitCode).toBe(0);
  });

  it('a restart that exceeds --timeout exits with code 3, and is audited as cancelled', async () => {
    const { run, audit } = simulate();
    expect(await run('restart', 'plasmavmc@node02', '--yes', '--timeout', '1s')).toMatchObject({
      exitCode: 3,
      stdout: expect.stringMatching(/\ncancelled after 0:01: .*no longer watched/),
    });
    expect(audit()).toMatchObject([{ phase: 'intent' }, { outcome: 'cancelled' }]);
  });

  it('a restart fails if someone stops the unit while the unit is starting', async () => {
    const cluster = simulate();
    const restart = cluster.start('restart', 'plasmavmc@node02', '--yes');
    await untilUnitState(cluster, 'node02', 'plasmavmc', 'activating');
    await cluster.onNode('node02', 'sudo systemctl stop plasmavmc');
    expect(await restart.ended()).toMatchObject({
      exitCode: 1,
      stdout: expect.stringMatching(/\nfailed after 0:\d\d: restart plasmavmc@node02: exit 1: Job for/),
    });
  });
});

describe('a rolling restart', () => {
  it('a rolling restart restarts all members, with the leader last', async () => {
    const { run, audit } = simulate({ speed: 10 });
    const dryRun = await run('restart', 'chainfire', '--rolling', '--dry-run');
    expect(dryRun.stdout).toMatch(
      /1 node02 \(follower\).*\n +2 node03 \(follower\).*\n +3 node01 \(leader\)/,
    );
    const lines = parseJsonLines((await run('restart', 'chainfire', '--rolling', '--yes', '--json')).stdout);
    expect(lines[0]).toMatchObject({ kind: 'plan', gated: true, batch: 1, refusals: [] });
    expect(lines.at(-1)).toMatchObject({
      title: 'chainfire on 3 nodes',
      outcome: 'succeeded',
      exitCode: 0,
      actions: ['node02', 'node03', 'node01'].map((node) => ({ node, outcome: 'succeeded' })),
    });
    expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'done' });
  });

  it('a rolling restart stops at the first node that does not recover, and names the node that is left', async () => {
    const { run, audit } = simulate({ scenario: 'stuck-restart', speed: 10 });
    const { exitCode, stdout } = await run('restart', 'chainfire', '--rolling', '--yes');
    expect(stdout).toMatch(/\nincomplete after .*nodes: node03: .+; node01 was not touched$/);
    expect(exitCode).toBe(1);
    expect(audit().flatMap(({ phase, node }) => (phase === 'intent' ? [node] : []))).toEqual([
      'node02',
      'node03',
    ]);
    expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'stopped' });
  });

  it('after a hang-up, the running step of a rolling restart finishes, and no further one begins', async () => {
    const cluster = simulate();
    const rollout = cluster.start('restart', 'plasmavmc', '--rolling', '--yes');
    await untilUnitState(cluster, 'node01', 'plasmavmc', 'activating');
    rollout.hangUp();
    await rollout.ended();
    expect(cluster.audit()).toMatchObject([
      { phase: 'rollout-begin' },
      { phase: 'intent' },
      { phase: 'outcome', outcome: 'succeeded' },
      { phase: 'rollout-end', outcome: 'stopped', interrupted: true },
    ]);
  });

  it('a rolling restart that is interrupted by a signal does not go on to the next node', async () => {
    const cluster = simulate();
    const rollout = cluster.start('restart', 'plasmavmc', '--rolling', '--yes');
    await untilUnitState(cluster, 'node01', 'plasmavmc', 'activating');
    await rollout.stop();
    expect(rollout.stdout()).toMatch(/\ncancelled after .*node02 and node03 were not touched/);
    expect(cluster.audit()).toMatchObject([
      { phase: 'rollout-begin' },
      { phase: 'intent' },
      { phase: 'outcome', outcome: 'cancelled' },
      { phase: 'rollout-end', outcome: 'stopped' },
    ]);
  });
});
