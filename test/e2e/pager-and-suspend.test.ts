/**
 * Tests that the console hands its terminal to a pager, or to the shell when it is suspended, and gets it back. The
 * built program runs in a pseudo-terminal, and reaches the demo cluster over real ssh.
 */

import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, it } from 'vitest';
import { paletteKeys } from '../helpers/keys.ts';
import { countAlternateScreenEntries } from '../helpers/terminal-bytes.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';
import { untilKeysAccepted } from './confirm.ts';
import type { ProcessSession } from './driver.ts';
import { childOf, sshMastersOf } from './processes.ts';
import {
  expectNormalScreen,
  HEALTHY,
  openTestBash,
  openTestConsole,
  startTestCluster,
} from './test-resources.ts';

const CTRL_Z = '\u001a';

const LOG_VIEW = /\? help$/mu;

/** Opens the log of an instance, and presses the key for the pager. */
const openPager = async (PAGER: string): Promise<ProcessSession> => {
  const cluster = await startTestCluster('--speed', '20');
  const session = await openTestConsole(cluster, { columns: 160, env: { PAGER, LESS: '' } });
  await session.press('/', 'fiberlb', 'enter', 'g', 'right', 'down', 'down', 'L');
  await session.until(/listening on :9092/u);
  await session.press(...paletteKeys('pager'));
  return session;
};

const pagerTempFiles = ({ pid }: ProcessSession): string[] =>
  readdirSync(tmpdir()).filter((name) => name.startsWith(`plasmatop-page-${pid}-`));

it('the default pager is less with shell escapes disabled, leaves no temporary file, and exits with the console', async () => {
  const session = await openPager('');
  const PAGE = /listening on :9092.*\(END\)/su;
  await session.until(PAGE);
  expect(pagerTempFiles(session)).toHaveLength(1);
  session.type('!');
  await session.until(/Command not available/u);
  session.type('enter', 'q');
  await session.until(LOG_VIEW);
  expect(pagerTempFiles(session)).toEqual([]);

  await session.press(...paletteKeys('pager'));
  await session.until(PAGE);
  session.kill('SIGTERM');
  expect((await session.exited).code).toBe(EXIT.sigterm);
  expectNormalScreen(session);
  expect(pagerTempFiles(session)).toEqual([]);
});

it('a custom PAGER command receives Ctrl-C, and its unread input does not reach the console', async () => {
  const session = await openPager(
    'trap "echo interrupted; read line; exit 0" INT; echo "page: $(grep -c listening "$1")"; cat; :',
  );
  await session.until(/^page: [1-9]/mu);
  const masters = await sshMastersOf(session.pid);
  session.type('ctrl-c');
  await session.until(/interrupted/u);
  // The first line ends the pager; the rest would quit the console.
  session.type('go\rqqq');
  await session.until(LOG_VIEW);
  await untilKeysAccepted(session);
  expect(await session.press('?')).toContain('HELP');
  expect(await sshMastersOf(session.pid)).toEqual(masters);
  await session.press('ctrl-c');
  expect((await session.exited).code).toBe(0);
  expect(countAlternateScreenEntries(session.output())).toBe(2);
});

it('Ctrl-Z stops the console and the script around it, and fg redraws the page at the new size', async () => {
  const bash = await openTestBash(await startTestCluster());
  // A script that starts the console must stop, too, before the shell gets the terminal.
  bash.type(`sh -c '$CONSOLE; :'\r`);
  await bash.until(HEALTHY);
  await bash.press('?');
  // The keys after Ctrl-Z were typed for the shell.
  bash.type(`${CTRL_Z}qq`);
  await bash.until(/Stopped/u);
  await bash.untilRestored();
  expectNormalScreen(bash);
  bash.resize(100, 30);
  bash.type('fg\r');
  await bash.until((text) => text.includes('HELP') && /^─ .{97}─$/mu.test(text));
  expect(await bash.press('q')).not.toContain('HELP');
  await bash.press('q');
  expect(await bash.untilRestored()).toBe(0);
  expect(countAlternateScreenEntries(bash.output())).toBe(2);
});

it('fg brings the console back after SIGTSTP, and after SIGSTOP, when the shell has written over its screen', async () => {
  const bash = await openTestBash(await startTestCluster());
  bash.type('$CONSOLE\r');
  await bash.until(HEALTHY);
  const pid = await childOf(bash.pid);
  for (const signal of ['SIGTSTP', 'SIGSTOP']) {
    process.kill(pid, signal);
    await bash.until(/Stopped/u);
    expect(bash.isAlternateScreen()).toBe(signal === 'SIGSTOP');
    bash.type('echo over"written"\r');
    await bash.until(/^overwritten/mu);
    bash.type('fg\r');
    await bash.until((text) => HEALTHY.test(text) && !text.includes('overwritten'));
    expect([bash.isAlternateScreen(), bash.isCursorVisible()]).toEqual([true, false]);
    // The terminal is in raw mode again: keys arrive one by one.
    expect(await bash.press('?')).toContain('HELP');
    await bash.press('q');
  }
  await bash.press('q');
  expect(await bash.untilRestored()).toBe(0);
});

it('the console keeps running after Ctrl-Z when there is no shell to resume it', async () => {
  // The console leads its own session without a shell above it, so the system does not stop it.
  const session = await openTestConsole(await startTestCluster());
  session.type('ctrl-z');
  await session.until(/cannot suspend: no shell could resume the console/u);
  await untilKeysAccepted(session);
  expect(await session.press('?')).toContain('HELP');
  expect(session.isAlternateScreen()).toBe(true);
});
