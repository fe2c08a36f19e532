/** Runs ad hoc commands through a real sshd and real login shells. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openAudit } from '../../../src/act/audit-file/audit.ts';
import { planRollout } from '../../../src/act/rollout/plan.ts';
import { createRollouts } from '../../../src/act/rollout/run.ts';
import { runAdHocLine } from '../../../src/act/run/ad-hoc.ts';
import { runAndShowOutput } from '../../../src/app/remote-pages/command-output.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { adHocCommand } from '../../../src/model/actions/custom-command.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { createRunnerFixture } from '../../helpers/runner-fixture.ts';
import { openSshPool } from '../../helpers/ssh-pool.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { WAIT_TIMEOUT_MS } from '../../helpers/timeouts.ts';
import { missingToolReason } from '../../helpers/tool.ts';
import { waitFor } from '../../helpers/wait-for.ts';

const NODES = ['node01', 'node02'];

/** Starts a command line on both nodes. `stored` returns the audit log and the states of the actions. */
const startAdHoc = async (line: string, { shell = 'sh', readOnly = false, atLogin = 'true' } = {}) => {
  const sshd = await startSshd(
    `ForceCommand ${atLogin}; SHELL=${shell} exec ${shell} -c "$SSH_ORIGINAL_COMMAND"`,
  );
  onTestFinished(() => sshd.close());
  const { connections } = openSshPool(sshd.configFile, NODES);
  await Promise.all(
    NODES.map((node) => connections.connection(node)?.run(['true'], { timeoutMs: WAIT_TIMEOUT_MS })),
  );
  const { world, runner, actions, auditFile, auditRecords } = await createRunnerFixture(connections, {
    readOnly,
  });
  const updates: Rollout[] = [];
  const rollouts = createRollouts({
    clusterName: 'test',
    runner,
    cluster: world.cluster,
    subscribe: world.subscribe,
    pollNow: () => {},
    clock: systemClock,
    audit: openAudit(auditFile, { name: 'tester' }),
    onRollout: (rollout) => updates.push(rollout),
  });
  const targets = NODES.map((node) => ({ kind: 'node', node }) as const);
  const customCommand = adHocCommand(line);
  const plan = planRollout({
    verb: 'run',
    customCommand,
    targets,
    name: 'test',
    batch: 1,
    cluster: world.cluster(),
    sudo: true,
  });
  let page: readonly string[] = [];
  const ended = runAndShowOutput(
    rollouts,
    plan,
    {},
    {
      clock: systemClock,
      rows: () => 8,
      show: (lines) => {
        page = lines.slice(1).map(({ text }) => text);
      },
    },
  );
  return {
    ended,
    connections,
    page: () => page,
    stored: () => JSON.stringify([auditRecords(), actions, updates]),
    untilPrinted: (text: string) =>
      waitFor(() => expect([page[0], page.at(-1)]).toEqual(['node[01-02] (2): running', text])),
    cancel: () => rollouts.steer(updates[0]?.id ?? '', 'abort'),
    quit: () => Promise.all([rollouts.close(), runner.close()]),
  };
};

const runAdHoc = async (...args: Parameters<typeof startAdHoc>) => {
  const { ended, page, stored } = await startAdHoc(...args);
  await ended;
  return { page: page(), stored: stored() };
};

/** Returns a shell loop that waits until `release` is called or the test ends, and a file for its results. */
const createHold = () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-hold-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const holdFile = join(directory, 'hold');
  writeFileSync(holdFile, '');
  return {
    wait: `while [ -e ${holdFile} ]; do sleep 0.1; done`,
    release: () => rmSync(holdFile),
    resultFile: join(directory, 'result'),
  };
};

it.each(['bash', 'fish'].filter((shell) => missingToolReason(shell) === undefined))(
  'passes pipes and quotes to sh unchanged if the login shell is %s',
  async (shell) => {
    const line = String.raw`x=$(echo "it's"); printf '%s\n' "$x" 'a\\b !c $d' | tr a-z A-Z # comment`;
    expect((await runAdHoc(line, { shell })).page).toEqual([
      'node[01-02] (2): exit 0',
      "IT'S",
      String.raw`A\\B !C $D`,
    ]);
  },
);

it.each([0, 3, 255])(
  'shows the output of an ad hoc command that exits with %i, and stores the command but not the output',
  async (code) => {
    const line = `echo hunter$((1+1)); echo hunter$((1+1)) >&2; exit ${code}`;
    const { page, stored } = await runAdHoc(line);
    expect(page).toEqual([`node[01-02] (2): exit ${code}`, 'hunter2', 'hunter2']);
    expect(stored).toContain(line);
    expect(stored).not.toContain('hunter2');
  },
);

it('ends normally if the login prints a warning to stderr', async () => {
  const { page } = await runAdHoc('echo done', { atLogin: 'echo warning >&2' });
  expect(page).toContain('done');
  expect(page[0]).toMatch(/: exit 0$/u);
});

it('gives the command no input, and does not wait for a background process that has left the output', async () => {
  const { page } = await runAdHoc(`(${createHold().wait}) >/dev/null 2>&1 & cat`);
  expect(page).toEqual(['node[01-02] (2): exit 0']);
});

it('shows the newest lines while the command runs, and lets it finish after much output', async () => {
  const { wait, release } = createHold();
  const { page, ended, untilPrinted } = await startAdHoc(`seq 300000; ${wait}; echo finished`);
  await untilPrinted('300000');
  expect(page().slice(2)).toEqual(['299998', '299999', '300000']);
  release();
  await ended;
  expect(page().slice(0, 2)).toEqual(['node[01-02] (2): exit 0', 'Earlier lines are left out.']);
  expect(page().at(-1)).toBe('finished');
});

it.each([
  ['the console quits', true, 'the command continues'],
  ['the connection ends', false, 'the ssh session was lost'],
])('a command that still prints runs to its end when %s', async (_, quits, message) => {
  const { wait, release, resultFile } = createHold();
  const command = await startAdHoc(
    `echo started; ${wait}; seq 300000 && seq 300000 >&2 && echo done >>${resultFile}`,
  );
  await command.untilPrinted('started');
  if (quits) await command.quit();
  await command.connections.close();
  await command.ended;
  expect(command.page()).toEqual([expect.stringContaining(message), 'started']);
  release();
  await waitFor(() => expect(readFileSync(resultFile, 'utf8')).toBe('done\ndone\n'));
});

it.each(['bash', 'fish'].filter((shell) => missingToolReason(shell) === undefined))(
  'a cancellation sends SIGTERM to the children of the command if the login shell is %s',
  async (shell) => {
    const line = `(trap 'echo cleaned up; exit' TERM; echo started; ${createHold().wait}) 2>/dev/null; echo not reached`;
    const { page, ended, cancel, untilPrinted } = await startAdHoc(line, { shell });
    await untilPrinted('started');
    cancel();
    await ended;
    expect(page()).toEqual(['node[01-02] (2): exit 143 after SIGTERM', 'started', 'cleaned up']);
  },
);

it('a command takes the session of a feed if sshd has no other', async () => {
  const sshd = await startSshd('MaxSessions 1');
  onTestFinished(() => sshd.close());
  const { connection } = openSshPool(sshd.configFile);
  await connection.run(['true'], { timeoutMs: WAIT_TIMEOUT_MS });
  const feed = await connection.open(['cat'], 'view');
  const { signal } = new AbortController();
  expect(await runAdHocLine('exit 7', connection, systemClock, { signal, terminate: signal })).toMatchObject({
    exitCode: 7,
  });
  expect(feed.ok && (await feed.command.ended).kind).toBe('failed');
});

it('refuses an ad hoc command in read-only mode', async () => {
  const { page } = await runAdHoc('echo ran', { readOnly: true });
  expect(page).toEqual(['node[01-02] (2): not run', expect.stringContaining('read-only')]);
});
