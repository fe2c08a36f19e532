/**
 * Tests the `shell` entry of the command palette, which opens an interactive ssh session on a node. The built program
 * runs in a pseudo-terminal, and reaches the demo cluster over real ssh.
 */

import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { countAlternateScreenEntries } from '../helpers/terminal-bytes.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';
import { confirmDialog, untilKeysAccepted } from './confirm.ts';
import type { ProcessSession } from './driver.ts';
import { childOf, sshClientsOf, sshMastersOf } from './processes.ts';
import {
  expectNormalScreen,
  openTestConsole,
  startTestCluster,
  untilProcessesAndSocketsGone,
} from './test-resources.ts';

/** Opens a shell on node02, and waits for its prompt. */
const openShell = async (session: ProcessSession): Promise<void> => {
  await session.press('2', 'g', 'down');
  await session.until(/❯node02.*ssh up/u);
  const bannerCount = (): number => session.output().split('This is node02').length;
  const before = bannerCount();
  await session.press(...paletteKeys('shell'));
  await confirmDialog(session);
  await session.until((text) => bannerCount() > before && text.trimEnd().endsWith('ops@node02:~$'));
  expectNormalScreen(session);
};

/** Kills the first process whose `ps` line contains the substring. */
const killFirstMatching = (clients: readonly string[], substring: string): void => {
  process.kill(Number.parseInt(clients.find((line) => line.includes(substring)) ?? '', 10), 'SIGKILL');
};

it('a node shell gets all typed keys, is audited, and on exit returns to the console at the current terminal size', async () => {
  const cluster = await startTestCluster('--speed', '5');
  const session = await openTestConsole(cluster);
  await openShell(session);
  const masters = await sshMastersOf(session.pid);
  const outputLengthBefore = session.output().length;
  await cluster.ssh('node03', 'sudo systemctl stop k8shost');
  session.resize(120, 40);
  session.type('systemctl is-active chainfire; echo ki""mono\r');
  await session.until(/^active\nkimono$/mu);
  // These are keys of the console, and Ctrl-C, which is a signal elsewhere.
  session.type('q!rS', 'ctrl-c');
  await session.until(/q!rS\^C/u);
  expect(session.output().slice(outputLengthBefore)).not.toContain('NODE');
  session.type('exit 3\r');
  const text = await session.until(/^ demo +3 nodes.*❯node02.*shell on node02 ended \(3\) after/su);
  expect(text).not.toMatch(/kimono|plasmatop: shell/u);
  expect(text).toMatch(/^─.{118}─$/mu);
  expect([session.isAlternateScreen(), session.isCursorVisible()]).toEqual([true, false]);
  await session.until(/node03 +(?:✖ down|◐ degraded)/u);
  expect(await sshMastersOf(session.pid)).toEqual(masters);
  await session.press('1', 'q');
  expect((await session.exited).code).toBe(0);
  expect(countAlternateScreenEntries(session.output())).toBe(2);
  const shell = { verb: 'shell', node: 'node02', commands: [expect.arrayContaining(['ssh', '-S', '-tt'])] };
  expect(await cluster.audit()).toMatchObject([
    { phase: 'intent', ...shell },
    { phase: 'outcome', ...shell, outcome: 'ended', exitCode: 3 },
  ]);
});

it('the console reports a killed or disconnected shell, and restores the terminal modes', async () => {
  const cluster = await startTestCluster();
  const session = await openTestConsole(cluster, { script: '"$@"; stty -a' });
  const pid = await childOf(session.pid);
  await openShell(session);
  killFirstMatching(await sshClientsOf(pid), ' -tt ');
  await session.until(/shell on node02: ssh was ended by SIGKILL/u);
  await untilKeysAccepted(session);
  await openShell(session);
  // This shell has found the terminal in cooked mode: its lines begin in the first column.
  expect(session.text().match(/^This is node02/gmu)).toHaveLength(2);
  killFirstMatching(await sshMastersOf(pid), 'node02');
  await session.until(/shell on node02 lost after/u);
  await untilKeysAccepted(session);
  await session.press('1', 'q');
  await session.until(/ icanon\b.* echo\b/su);
  expect((await cluster.audit()).at(-1)).toMatchObject({ outcome: 'failed', exitCode: 255 });
});

it.each(['a signal', 'the loss of the terminal'])(
  'an open shell exits together with the console after %s',
  async (trigger) => {
    const cluster = await startTestCluster();
    const session = await openTestConsole(cluster);
    await openShell(session);
    if (trigger === 'a signal') {
      session.kill('SIGTERM');
      expect((await session.exited).code).toBe(EXIT.sigterm);
      expectNormalScreen(session);
    } else session.hangUp();
    await untilProcessesAndSocketsGone(session.pid);
    expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome' }]);
  },
);
