/** Tests actions that lose their connection, and those that meet the action of another operator. */
import { describe, expect, it } from 'vitest';
import { LEASE_MS } from '../../../src/act/run/lease-notes.ts';
import { pattern, READY_FOR_YES, RECOVERED_IN } from '../../helpers/screen-text.ts';
import { openSimulated, simulate } from '../harness/simulated.ts';
import { changing, plain, sayYes, selectOnNode02 } from './helpers.ts';

describe.each([
  ['restart', pattern`^${RECOVERED_IN} .*, although the ssh connection was lost$`],
  ['start', /^up in .*, although the ssh connection was lost/u],
  ['stop', /^stopped in .*; flaredb, iam and .* stopped with it, although/u],
])('a %s', (verb, afterCut) => {
  /** Resolves when the command has reached the node. It hangs there; `carryOut` does its work. */
  const begin = async () => {
    const cluster = simulate();
    if (verb === 'start') await cluster.onNode('node02', 'sudo systemctl stop chainfire');
    const command = `sudo -n systemctl ${verb} -- chainfire.service`;
    cluster.wires.intercept = ({ line }) => (line === command ? { out: '', err: '' } : undefined);
    const acting = cluster.start(verb, 'chainfire@node02', '--confirm', 'chainfire');
    await cluster.clock.until(() => expect(changing(cluster)).toContain(command));
    const carryOut = () => cluster.onNode('node02', `sudo systemctl ${verb} chainfire`);
    return { ...cluster, acting, carryOut };
  };

  it('gets its outcome from the node when its lost connection is back', async () => {
    const { wires, clock, acting, carryOut, audit } = await begin();
    wires.cut.set('node02', { kind: 'closed', detail: 'the connection ended', remedy: '' });
    await clock.until(() => expect(acting.stdout()).toContain('connection lost'));
    await carryOut();
    wires.cut.clear();
    expect(await acting.ended()).toMatchObject({ exitCode: 0 });
    expect(audit()).toMatchObject([
      { verb },
      { outcome: 'succeeded', message: expect.stringMatching(afterCut) },
    ]);
    expect(audit()[1]).not.toHaveProperty('exitCode');
  });
});

describe('the note of another operator who restarts a member of the quorum', () => {
  const NOTE =
    'verb=restart&target=chainfire%40node01&node=node01&user=bob&host=jump2&for=0&id=x&unit=chainfire.service';
  const LEAVE_NOTE = `ln -sfT -- '${NOTE}' /dev/shm/plasmatop-jump2-7-1`;
  const BOB = /bob on jump2 has been restarting chainfire@node01 for \d+ s/u;

  it('makes --yes too little for another member, until it expires', async () => {
    const { onNode, run, clock, audit } = simulate();
    await onNode('node01', LEAVE_NOTE);
    const restart = () => run('restart', 'chainfire@node02', '--yes');
    expect(await restart()).toMatchObject({ exitCode: 77, stdout: expect.stringMatching(BOB) });
    expect(audit()).toEqual([]);
    await clock.advance(2 * LEASE_MS);
    expect(await restart()).toMatchObject({ exitCode: 0 });
  });

  it('stops a restart whose confirmation was open before it', async () => {
    const { screen, onNode, clock, ...cluster } = await openSimulated();
    await selectOnNode02(screen, 'chainfire');
    await screen.press('r');
    await screen.until(READY_FOR_YES);
    await onNode('node01', LEAVE_NOTE);
    await screen.press('ctrl-y');
    await clock.until(() => expect(plain(screen.text())).toMatch(BOB));
    await clock.advance(2000);
    expect(changing(cluster).filter((line) => line.startsWith('sudo'))).toEqual([]);
    expect(cluster.audit()).toEqual([]);
  });

  it('does not stop a restart once the name is typed, even if it has changed since', async () => {
    const { screen, onNode } = await openSimulated();
    const onTarget = LEAVE_NOTE.replaceAll('node01', 'node02');
    await onNode('node01', onTarget);
    await selectOnNode02(screen, 'chainfire');
    await screen.press('r');
    await sayYes(screen);
    await screen.until(/bob on jump2/u);
    await screen.press('r');
    await screen.until(/Type chainfire/u);
    await onNode('node01', onTarget.replace('id=x', 'id=y'));
    await screen.press('chainfire');
    await sayYes(screen);
    await screen.until(RECOVERED_IN);
  });

  it('does not stop a rollout with --confirm that began before it', async () => {
    const { onNode, start, clock } = simulate();
    const restart = start('restart', 'chainfire', '--rolling', '--confirm', 'chainfire');
    await clock.until(() => expect(restart.stdout()).toMatch(/running +sudo/u));
    await onNode('node01', LEAVE_NOTE);
    expect(await restart.ended()).toMatchObject({ exitCode: 0 });
  });
});

it('leaves a note on the nodes while it runs, and removes it', async () => {
  const { start, clock, world } = simulate();
  const notes = () => world.nodes().flatMap(({ manager }) => [...(manager?.shared.values() ?? [])]);
  const restart = start('restart', 'chainfire@node02', '--yes');
  await clock.until(() => expect(restart.stdout()).toMatch(/running +sudo/u));
  expect(notes()[0]?.text).toContain('verb=restart&target=chainfire%40node02');
  await restart.ended();
  expect(notes()).toEqual([]);
});

it('names in a confirmation who has used sudo on the node, but not what this console did', async () => {
  const { screen, onNode, clock } = await openSimulated({ columns: 100, rows: 30, speed: 10 });
  await selectOnNode02(screen, 'fiberlb');
  await screen.press('r');
  await sayYes(screen);
  await screen.until(RECOVERED_IN);
  await onNode('node02', 'sudo -n systemctl reset-failed fiberlb', 'bob');
  await screen.press('r');
  await clock.until(() =>
    expect(plain(screen.text())).toMatch(/recent bob reset fiberlb@node02 .*with sudo/u),
  );
  expect(screen.text()).not.toContain('ops restarted');
});
