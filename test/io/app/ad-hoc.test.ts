/** Runs ad hoc commands through a real sshd and real login shells. */
import { expect, it, onTestFinished } from 'vitest';
import { openAudit } from '../../../src/act/audit-file/audit.ts';
import { planRollout } from '../../../src/act/rollout/plan.ts';
import { createRollouts } from '../../../src/act/rollout/run.ts';
import { runAndShowOutput } from '../../../src/app/remote-pages/command-output.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { adHocCommand } from '../../../src/model/actions/custom-command.ts';
import type { Rollout } from '../../../src/model/rollout.ts';
import { createRunnerFixture } from '../../helpers/runner-fixture.ts';
import { openSshPool } from '../../helpers/ssh-pool.ts';
import { startSshd } from '../../helpers/sshd.ts';
import { missingToolReason } from '../../helpers/tool.ts';

const NODES = ['node01', 'node02'];

/** Runs a command line on both nodes. Returns the output page, and all data sent to the audit log and recording. */
const runAdHoc = async (line: string, { shell = 'sh', timeoutMs = 30_000, readOnly = false } = {}) => {
  const sshd = await startSshd(`ForceCommand SHELL=${shell} exec ${shell} -c "$SSH_ORIGINAL_COMMAND"`);
  onTestFinished(() => sshd.close());
  const { connections } = openSshPool(sshd.configFile, NODES);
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
  const customCommand = { ...adHocCommand(line), timeoutMs };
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
  await runAndShowOutput(rollouts, plan, {}, (lines) => {
    page = lines.slice(1).map(({ text }) => text);
  });
  return { page, stored: JSON.stringify([auditRecords(), actions, updates]) };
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

it('stops a pipeline at the time limit or the output limit, and does not wait for input', async () => {
  const { page } = await runAdHoc('tail -f /dev/null | cat', { timeoutMs: 1000 });
  expect(page[0]).toContain('ended after 1 s');
  expect((await runAdHoc('yes | cat')).page[0]).toContain('ended after 64 KiB of output');
  expect((await runAdHoc('cat')).page).toEqual(['node[01-02] (2): exit 0']);
});

it('refuses an ad hoc command in read-only mode', async () => {
  const { page } = await runAdHoc('echo ran', { readOnly: true });
  expect(page).toEqual(['node[01-02] (2): not run', expect.stringContaining('read-only')]);
});
