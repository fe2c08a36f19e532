/**
 * Tests everyday tasks in the whole program: processes, the job of a timer, reboots, and the search in a log. The
 * whole program runs against the simulated demo cluster in virtual time.
 */

import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { HEALTHY, READY_FOR_YES } from '../helpers/screen-text.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const CTRL_U = '\u0015';

const TERMINAL_SIZE = { columns: 120, rows: 60 };

it('lists the processes of a node and of a service, and reads them only while the page is open', async () => {
  const cluster = simulate();
  let processQueryCount = 0;
  cluster.fakeSsh.intercept = ({ line }) => {
    // Only the `ps` command that lists processes has the column "uunit".
    processQueryCount += Number(line.includes('uunit'));
    return undefined;
  };
  const screen = await cluster.open([], TERMINAL_SIZE);
  await screen.until(HEALTHY);
  await screen.press('2');
  expect(processQueryCount).toBe(0);
  await screen.press('enter');
  const page = await screen.until(/iam +\d+ +[\d.]+ % +\d+ MiB +sleeping +\/usr\/bin\/iam /u);
  expect(page).toMatch(
    /pressure +Time that tasks wait.*uptime +\d.*kernel +6\.1.*eth0 receives \d+ KiB\/s.*vda reads/su,
  );
  await screen.press('1', 'enter');
  expect(await screen.until(/node03 +\d+ +[\d.]+ % .*bin\/chainfire/u)).not.toContain('bin/iam');
  await screen.press('esc');
  const before = processQueryCount;
  await cluster.clock.advance(20_000);
  expect(processQueryCount).toBe(before);
});

it('"run now" on a timer starts its service unit, not the timer unit', async () => {
  const { screen, audit } = await openSimulated({ ...TERMINAL_SIZE, args: ['--view', 'units'] });
  await screen.until('backup.timer');
  expect(await screen.press('/', 'backup.timer', 'enter')).toContain('r run now');
  await screen.press('l', 'j', 'r');
  await screen.until('Type "backup"');
  await screen.press(...'backup');
  const confirmation = await screen.until(READY_FOR_YES);
  expect(confirmation).toMatch(/Run backup on node01 now\?.* -- backup\.service/su);
  await screen.press('ctrl-y');
  await screen.until(/done in \d s, exit 0/u);
  expect(JSON.stringify(audit())).not.toContain('backup.timer');
});

it('reboots all nodes in turn, the leader last, and keeps the quorum', async () => {
  const cluster = simulate({ speed: 4 });
  const reboots: string[] = [];
  cluster.fakeSsh.intercept = ({ node, line }) => {
    const others = cluster.world.nodes().filter(({ name }) => name !== node);
    const areOthersUp = others.every(({ manager }) => manager?.unit('flaredb.service')?.serving);
    if (line.endsWith('sudo -n systemctl reboot')) reboots.push(`${node} ${areOthersUp}`);
    return undefined;
  };
  const screen = await cluster.open([], TERMINAL_SIZE);
  await screen.until(HEALTHY);
  await screen.press(...paletteKeys('reboot 3 nodes'));
  expect(await screen.until(READY_FOR_YES)).toMatch(/Reboot 3 nodes.* 3 node01 \(leader\)/su);
  await screen.press('ctrl-y');
  await screen.until('3 of 3 done');
  expect(reboots).toEqual(['node02 true', 'node03 true', 'node01 true']);
});

it('shows the missing sudoers rule when sudo refuses a reboot', async () => {
  const cluster = simulate();
  const refusal = { out: '', err: 'sudo: a password is required', code: 1 };
  cluster.fakeSsh.intercept = ({ line }) => (line.endsWith('sudo -n systemctl reboot') ? refusal : undefined);
  const screen = await cluster.open([], { columns: 200, rows: 40 });
  await screen.until(HEALTHY);
  await screen.press('2', ...paletteKeys('reboot'));
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  await screen.until(/NOPASSWD: \S*systemctl reboot/u);
});

it('the first-boot view shows every attempt of a failing join step, and reports that the step delayed the boot', async () => {
  const screen = await simulate({ scenario: 'join-failure', speed: 4 }).open([], TERMINAL_SIZE);
  await screen.until(/is not ready without it.*✖ flaredb-cluster-join +[─✖]*✖─*✖/su);
  await screen.press('n', 'r');
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  const summary = await screen.until(
    /Delayed by flaredb-cluster-join on node03, which took .* with its failed attempts/u,
  );
  const [, total] = /Ready after (\d:\d\d)/u.exec(summary) ?? [];
  expect(summary).toMatch(new RegExp(`node03 .* ready at ${total}`, 'u'));
});

it('the log view jumps to a typed time, and G resumes following', async () => {
  const cluster = simulate({ scenario: 'first-boot' });
  const lines: string[] = [];
  cluster.fakeSsh.intercept = ({ line }) => void lines.push(line);
  const screen = await cluster.open([], TERMINAL_SIZE);
  await screen.until(HEALTHY);
  await screen.press('1', 'g', 'L');
  await screen.until('listening on :2379');
  expect(await screen.press('/', '!listening|raft', 'enter')).not.toMatch(/:2379|raft: term/u);
  expect(await screen.press('/', CTRL_U, '@03:00:10', 'enter')).toMatch(/paused.*❯03:00:1/su);
  await screen.press('/', '@01:00', 'enter');
  await screen.until('not following');
  expect(lines.findLast((line) => line.startsWith('journalctl'))).toContain(
    `--until=@${Date.UTC(2026, 2, 2, 1, 1) / 1000}`,
  );
  await screen.press('G');
  await screen.until(/ following.*listening on :2379/su);
});

it('the detail pane does not push the top of the tree off the screen when a node is lost', async () => {
  const screen = await simulate({ scenario: 'node-loss' }).open([], { columns: 120, rows: 30 });
  expect(await screen.until('Node node02 · unreachable')).toContain('Level 1');
});
