/** Tests the key `S`: it runs a shell on a node in the foreground, and the console always gets the terminal back. */

import { expect, it } from 'vitest';
import { palette } from '../helpers/keys.ts';
import { alternateEntries } from '../helpers/terminal-bytes.ts';
import { sayYes, untilHeard } from './answer.ts';
import type { ProcessSession } from './driver.ts';
import { expectNormalScreen, ownCluster, ownConsole, untilNothingLeft } from './owned.ts';
import { childOf, sshClientsOf, sshMastersOf } from './processes.ts';

/** Opens a shell on node02, and waits for its prompt. */
const enter = async (session: ProcessSession): Promise<void> => {
  await session.press('2', 'g', 'down');
  await session.until(/❯node02.*ssh up/u);
  const banners = (): number => session.output().split('This is node02').length;
  const before = banners();
  await session.press(...palette('shell'));
  await sayYes(session);
  await session.until((text) => banners() > before && text.trimEnd().endsWith('ops@node02:~$'));
  expectNormalScreen(session);
};

const killFirst = (clients: readonly string[], mark: string): void => {
  process.kill(Number.parseInt(clients.find((line) => line.includes(mark)) ?? '', 10), 'SIGKILL');
};

it('runs typed commands while nothing is drawn, returns to the view at the new size, and is audited', async () => {
  const cluster = await ownCluster('--speed', '5');
  const session = await ownConsole(cluster);
  await enter(session);
  const masters = await sshMastersOf(session.pid);
  const written = session.output().length;
  await cluster.ssh('node03', 'sudo systemctl stop k8shost');
  session.resize(120, 40);
  session.type('systemctl is-active chainfire; echo ki""mono\r');
  await session.until(/^active\nkimono$/mu);
  // These are keys of the console, and Ctrl-C, which is a signal elsewhere.
  session.type('q!rS', 'ctrl-c');
  await session.until(/q!rS\^C/u);
  expect(session.output().slice(written)).not.toContain('NODE');
  session.type('exit 3\r');
  const text = await session.until(/^ demo +3 nodes.*❯node02.*shell on node02 ended \(3\) after/su);
  expect(text).not.toMatch(/kimono|plasmatop: shell/u);
  expect(text).toMatch(/^─.{118}─$/mu);
  expect([session.alternate(), session.cursorShown()]).toEqual([true, false]);
  await session.until(/node03 +(?:✖ down|◐ degraded)/u);
  expect(await sshMastersOf(session.pid)).toEqual(masters);
  await session.press('1', 'q');
  expect((await session.exited).code).toBe(0);
  expect(alternateEntries(session.output())).toBe(2);
  const shell = { verb: 'shell', node: 'node02', commands: [expect.arrayContaining(['ssh', '-S', '-tt'])] };
  expect(await cluster.audit()).toMatchObject([
    { phase: 'intent', ...shell },
    { phase: 'outcome', ...shell, outcome: 'ended', exitCode: 3 },
  ]);
});

it('says that ssh was killed or has lost its connection, and restores the modes of the terminal', async () => {
  const cluster = await ownCluster();
  const session = await ownConsole(cluster, { script: '"$@"; stty -a' });
  const pid = await childOf(session.pid);
  await enter(session);
  killFirst(await sshClientsOf(pid), ' -tt ');
  await session.until(/shell on node02: ssh was ended by SIGKILL/u);
  await untilHeard(session);
  await enter(session);
  // This shell has found the terminal in cooked mode: its lines begin in the first column.
  expect(session.text().match(/^This is node02/gmu)).toHaveLength(2);
  killFirst(await sshMastersOf(pid), 'node02');
  await session.until(/shell on node02 lost after/u);
  await untilHeard(session);
  await session.press('1', 'q');
  await session.until(/ icanon\b.* echo\b/su);
  expect((await cluster.audit()).at(-1)).toMatchObject({ outcome: 'failed', exitCode: 255 });
});

it.each(['a signal', 'the loss of the terminal'])('ends with the console at %s', async (how) => {
  const cluster = await ownCluster();
  const session = await ownConsole(cluster);
  await enter(session);
  if (how === 'a signal') {
    session.kill('SIGTERM');
    expect((await session.exited).code).toBe(143);
    expectNormalScreen(session);
  } else session.hangUp();
  await untilNothingLeft(session.pid);
  expect(await cluster.audit()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome' }]);
});
