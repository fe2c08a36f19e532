/**
 * Tests actions that lose their ssh connection, or overlap with another operator's action. A running action is
 * announced by a lease note: a symlink in /dev/shm on the nodes. The whole program runs against the simulated demo
 * cluster in virtual time.
 */
import { describe, expect, it } from 'vitest';
import { LEASE_MS } from '../../../src/act/run/lease-notes.ts';
import { pattern, READY_FOR_YES, RECOVERED_IN } from '../../helpers/screen-text.ts';
import { EXIT } from '../harness/exit-codes.ts';
import { HANGING_COMMAND } from '../harness/fake-ssh.ts';
import { openSimulated, simulate } from '../harness/simulated.ts';
import { confirmDialog, mutatingCommands, selectOnNode02, withoutLayout } from './helpers.ts';

describe.each([
  ['restart', pattern`^${RECOVERED_IN} .*, although the ssh connection was lost$`],
  ['start', /^up in .*, although the ssh connection was lost/u],
  ['stop', /^stopped in .*; flaredb, iam and .* stopped with it, although/u],
])('a %s whose ssh connection drops', (verb, expectedMessage) => {
  /** Resolves when the command has reached the node. It hangs there; `applyOnNode` does its work. */
  const startHangingAction = async () => {
    const cluster = simulate();
    if (verb === 'start') await cluster.onNode('node02', 'sudo systemctl stop chainfire');
    const command = `sudo -n systemctl ${verb} -- chainfire.service`;
    cluster.fakeSsh.intercept = ({ line }) => (line === command ? HANGING_COMMAND : undefined);
    const action = cluster.start(verb, 'chainfire@node02', '--confirm', 'chainfire');
    await cluster.clock.until(() => expect(mutatingCommands(cluster)).toContain(command));
    const applyOnNode = () => cluster.onNode('node02', `sudo systemctl ${verb} chainfire`);
    return { ...cluster, action, applyOnNode };
  };

  it('an action whose ssh connection drops reads its outcome from the node after ssh reconnects', async () => {
    const { fakeSsh, clock, action, applyOnNode, audit } = await startHangingAction();
    fakeSsh.failures.set('node02', { kind: 'closed', detail: 'the connection ended', remedy: '' });
    await clock.until(() => expect(action.stdout()).toContain('connection lost'));
    await applyOnNode();
    fakeSsh.failures.clear();
    expect(await action.ended()).toMatchObject({ exitCode: 0 });
    expect(audit()).toMatchObject([
      { verb },
      { outcome: 'succeeded', message: expect.stringMatching(expectedMessage) },
    ]);
    expect(audit()[1]).not.toHaveProperty('exitCode');
  });
});

describe('the lease note of another operator who restarts a member of the quorum', () => {
  const NOTE =
    'verb=restart&target=chainfire%40node01&node=node01&user=bob&host=jump2&for=0&id=x&unit=chainfire.service';
  const WRITE_NOTE_COMMAND = `ln -sfT -- '${NOTE}' /dev/shm/plasmatop-jump2-7-1`;
  const OTHER_OPERATOR_WARNING = /bob on jump2 has been restarting chainfire@node01 for \d+ s/u;

  it('while another operator holds a lease on a quorum member, --yes cannot confirm the restart of a second member', async () => {
    const { onNode, run, clock, audit } = simulate();
    await onNode('node01', WRITE_NOTE_COMMAND);
    const restart = () => run('restart', 'chainfire@node02', '--yes');
    expect(await restart()).toMatchObject({
      exitCode: EXIT.notPermitted,
      stdout: expect.stringMatching(OTHER_OPERATOR_WARNING),
    });
    expect(audit()).toEqual([]);
    await clock.advance(2 * LEASE_MS);
    expect(await restart()).toMatchObject({ exitCode: 0 });
  });

  it('a restart is blocked if another operator takes a lease on another quorum member while the confirmation is open', async () => {
    const { screen, onNode, clock, ...cluster } = await openSimulated();
    await selectOnNode02(screen, 'chainfire');
    await screen.press('r');
    await screen.until(READY_FOR_YES);
    await onNode('node01', WRITE_NOTE_COMMAND);
    await screen.press('ctrl-y');
    await clock.until(() => expect(withoutLayout(screen.text())).toMatch(OTHER_OPERATOR_WARNING));
    await clock.advance(2000);
    expect(mutatingCommands(cluster).filter((line) => line.startsWith('sudo'))).toEqual([]);
    expect(cluster.audit()).toEqual([]);
  });

  it("a restart confirmed by typing the service name runs even if another operator's lease changes during the confirmation", async () => {
    const { screen, onNode } = await openSimulated();
    const writeNoteForNode02 = WRITE_NOTE_COMMAND.replaceAll('node01', 'node02');
    await onNode('node01', writeNoteForNode02);
    await selectOnNode02(screen, 'chainfire');
    await screen.press('r');
    await confirmDialog(screen);
    await screen.until(/bob on jump2/u);
    await screen.press('r');
    await screen.until(/Type "chainfire"/u);
    await onNode('node01', writeNoteForNode02.replace('id=x', 'id=y'));
    await screen.press('chainfire');
    await confirmDialog(screen);
    await screen.until(RECOVERED_IN);
  });

  it('a running rolling restart with --confirm completes even if another operator takes a lease on a member', async () => {
    const { onNode, start, clock } = simulate();
    const restart = start('restart', 'chainfire', '--rolling', '--confirm', 'chainfire');
    await clock.until(() => expect(restart.stdout()).toMatch(/running +sudo/u));
    await onNode('node01', WRITE_NOTE_COMMAND);
    expect(await restart.ended()).toMatchObject({ exitCode: 0 });
  });
});

it('an action writes a lease note on the nodes while it runs, and removes it afterwards', async () => {
  const { start, clock, world } = simulate();
  const notes = () => world.nodes().flatMap(({ manager }) => [...(manager?.shared.values() ?? [])]);
  const restart = start('restart', 'chainfire@node02', '--yes');
  await clock.until(() => expect(restart.stdout()).toMatch(/running +sudo/u));
  expect(notes()[0]?.text).toContain('verb=restart&target=chainfire%40node02');
  await restart.ended();
  expect(notes()).toEqual([]);
});

describe('the lease note of a restart', () => {
  const RESTART = 'sudo -n systemctl restart -- chainfire.service';
  const notesIn = ({ world }: ReturnType<typeof simulate>) =>
    world.nodes().flatMap(({ manager }) => [...(manager?.shared.values() ?? [])].map(({ text }) => text));

  const startHangingRestart = async (...flags: string[]) => {
    const cluster = simulate();
    cluster.fakeSsh.intercept = ({ line }) => (line === RESTART ? HANGING_COMMAND : undefined);
    const restart = cluster.start('restart', 'chainfire@node02', '--yes', ...flags);
    await cluster.clock.until(() => expect(mutatingCommands(cluster)).toContain(RESTART));
    return { cluster, restart };
  };

  it('a lease note is renewed on every node while its command runs', async () => {
    const { cluster } = await startHangingRestart();
    await cluster.clock.advance(LEASE_MS / 2);
    expect(notesIn(cluster)).toEqual(Array(3).fill(expect.stringContaining('&for=20&')));
  });

  it('a lease note stays on the nodes without renewal after the console stops watching the command', async () => {
    const { cluster, restart } = await startHangingRestart('--timeout', '10s');
    await restart.ended();
    await cluster.clock.advance(LEASE_MS / 2);
    expect(notesIn(cluster)).toEqual(Array(3).fill(expect.stringContaining('&for=0&')));
  });
});

it('a confirmation lists recent sudo commands of other users, but not the commands of this console', async () => {
  const { screen, onNode, clock } = await openSimulated({ columns: 100, rows: 30, speed: 10 });
  await selectOnNode02(screen, 'fiberlb');
  await screen.press('r');
  await confirmDialog(screen);
  await screen.until(RECOVERED_IN);
  await onNode('node02', 'sudo -n systemctl reset-failed fiberlb', 'bob');
  await screen.press('r');
  await clock.until(() =>
    expect(withoutLayout(screen.text())).toMatch(
      /bob cleared the failed state of fiberlb@node02 .*with sudo/u,
    ),
  );
  expect(screen.text()).not.toContain('ops restarted');
});
