/**
 * Tests the console on real terminals: their sizes, their pasted text, and tmux, where most consoles run. The built
 * program runs in a pseudo-terminal, and reaches the demo cluster over real ssh.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it, onTestFinished } from 'vitest';
import { pattern, READY_FOR_YES } from '../helpers/screen-text.ts';
import { newStateHome } from '../helpers/state-home.ts';
import { missingToolReason } from '../helpers/tool.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { sshClientsOf } from './processes.ts';
import {
  consoleArgv,
  createTestDirectory,
  HEALTHY,
  launchTestSession,
  openTestConsole,
  startTestCluster,
  untilProcessesAndSocketsGone,
} from './test-resources.ts';

/** The help page of a screen. It has no clock or counter, so two frames can be compared. */
const helpOf = (text: string): string => /^.*HELP[\s\S]*/mu.exec(text)?.[0].trimEnd() ?? '';

it('the console restores its screen after 200 resizes, and after a resize has erased it', async () => {
  // Where CI is set, Ink would draw only its last frame.
  const session = await openTestConsole(await startTestCluster(), { env: { CI: 'true' } });
  const help = helpOf(await session.press('?'));
  expect(help).not.toBe('');
  session.resize(20, 5);
  await session.until(/^20x5 is too small: …$/mu);
  for (let step = 0; step < 200; step += 1) {
    session.resize(1 + ((step * 37) % 210), 1 + ((step * 23) % 65));
    await new Promise((resolve) => setImmediate(resolve));
  }
  session.resize(80, 24);
  await session.until((text) => helpOf(text) === help);

  session.terminal.resize(1, 1);
  session.terminal.resize(80, 24);
  expect(helpOf(session.text())).toBe('');
  session.kill('SIGWINCH');
  await session.until((text) => helpOf(text) === help);
});

it('an action ends while the terminal takes no output, and the screen catches up afterwards', async () => {
  const cluster = await startTestCluster('--speed', '20');
  const session = await openTestConsole(cluster);
  // In raw mode, Ctrl-S is an ordinary key, so the output is suspended from outside.
  const setFlow = (action: 'TCOOFF' | 'TCOON') =>
    execa('perl', [
      '-MPOSIX',
      '-e',
      `tcflow(POSIX::open(shift, O_WRONLY | O_NOCTTY), ${action}) or die $!`,
      `/proc/${session.pid}/fd/1`,
    ]);
  await session.press('/', ...'fiberlb', 'enter', 'g', 'right', 'down', 'r');
  await session.until(pattern`${READY_FOR_YES}`);
  await setFlow('TCOOFF');
  session.type('ctrl-y');
  await waitFor(async () => expect((await cluster.audit()).at(-1)).toMatchObject({ outcome: 'succeeded' }));
  expect(session.text()).toMatch(READY_FOR_YES);
  await setFlow('TCOON');
  await session.until(/● restart fiberlb@node01/u);
});

it('--version prints no warning about unknown V8 flags', async () => {
  const session = launchTestSession({ args: ['--version'] });
  expect((await session.exited.then(session.text)).trim()).toMatch(/^plasmatop [\d.]+$/u);
});

it('reads the configuration from an inherited file descriptor, as with `--config <(…)`', async () => {
  const argv = consoleArgv({ configFile: '/dev/fd/3' });
  const file = join(createTestDirectory(), 'plasmatop.yaml');
  writeFileSync(file, 'misspelt: true\n');
  const session = launchTestSession({ command: ['sh', '-c', '"$@" 3<"$0"', file, ...argv] });
  expect(await session.exited.then(session.text)).toContain('misspelt');
});

it('accepts a paste of two megabytes into the filter', async () => {
  const session = await openTestConsole(await startTestCluster());
  await session.press('/');
  expect(await session.press(`\u001b[200~${'rm -rf / \r\n'.repeat(180_000)}\u001b[201~`)).toContain('rm -rf');
  expect(await session.press('esc')).not.toContain('rm -rf');
});

it.skipIf(missingToolReason('tmux'))(
  'the console draws the same screen inside and outside tmux, and exits when its pane closes',
  async () => {
    const cluster = await startTestCluster();
    const help = helpOf(await (await openTestConsole(cluster)).press('?'));
    const socket = join(createTestDirectory(), 'socket');
    const env = { PATH: process.env.PATH, LC_ALL: 'C.UTF-8', XDG_STATE_HOME: newStateHome() };
    const tmux = async (line: string, ...more: readonly string[]): Promise<string> => {
      const argv = ['-S', socket, '-f', '/dev/null', ...line.split(' '), ...more];
      return (await execa('tmux', argv, { env, extendEnv: false, stdin: 'ignore', reject: false })).stdout;
    };
    const untilPaneMatches = (expected: RegExp) =>
      waitFor(async () => expect(await tmux('capture-pane -p')).toMatch(expected));
    const untilHelp = () => waitFor(async () => expect(helpOf(await tmux('capture-pane -p'))).toBe(help));
    onTestFinished(async () => void (await tmux('kill-server')));
    await tmux(
      'set-option -g default-terminal screen-256color ; new-session -d -x 80 -y 24',
      ...consoleArgv(cluster),
    );
    await untilPaneMatches(HEALTHY);
    expect(await tmux('capture-pane -p -e')).toMatch(/38[;:][25][;:][\d;:]*m●/u);
    expect(await tmux('display-message -p #{alternate_on},#{cursor_flag}')).toBe('1,0');
    await tmux('send-keys ?');
    await untilHelp();
    await tmux('resize-window -x 20 -y 5');
    await untilPaneMatches(/20x5 is too small/u);
    await tmux('resize-window -x 300 -y 100 ; resize-window -x 1 -y 1 ; resize-window -x 80 -y 24');
    await untilHelp();

    const pid = Number(await tmux('display-message -p #{pane_pid}'));
    expect(await sshClientsOf(pid)).not.toEqual([]);
    await tmux('kill-server');
    await untilProcessesAndSocketsGone(pid);
  },
);
