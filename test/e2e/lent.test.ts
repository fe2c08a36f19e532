/** Tests the console while others use its terminal: a pager, or the operator's shell while the console is stopped. */
import { readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { sayYes, untilHeard } from './answer.ts';
import { alternateEntries } from './balance.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { launch, type ProcessSession, program } from './driver.ts';
import { childOf, isAlive, sshMastersOf } from './processes.ts';
import { askRestart } from './select.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;

let cluster: DemoCluster;
beforeAll(async () => {
  cluster = await startQuickCluster('--speed', '20');
});
afterAll(() => cluster?.stop());

const sessions: ProcessSession[] = [];
afterEach(() => {
  for (const session of sessions.splice(0)) session.dispose();
});

describe('the pager for an action', () => {
  /** Opens the actions view with one finished action. */
  const open = async (env: Record<string, string>): Promise<ProcessSession> => {
    const session = launch({ args: ['--config', cluster.configFile], columns: 160, env });
    sessions.push(session);
    await session.until(HEALTHY);
    await askRestart(session, 'fiberlb', 'node02');
    await sayYes(session);
    await session.until((text) => !text.includes('Restart fiberlb on node02'));
    session.type('4');
    await session.until(/outcome +recovered/);
    return session;
  };
  const pagesOf = (pid: number): string[] =>
    readdirSync(tmpdir()).filter((name) => name.startsWith(`plasmatop-page-${pid}-`));
  const quit = async (session: ProcessSession): Promise<void> => {
    session.type('1', 'q');
    expect((await session.exited).code).toBe(0);
  };

  it('is less by default, handles Ctrl-C itself, and leaves no file behind', async () => {
    const session = await open({ PAGER: '', LESS: '' });
    const masters = await sshMastersOf(session.pid);
    session.type('o');
    const text = await session.until(/fiberlb +listening on/);
    expect(text).toMatch(
      /^restart fiberlb@node02\n\nran +ssh .*systemctl reset-failed.*\nran +ssh .*node02 .*systemctl restart/m,
    );
    expect(pagesOf(session.pid)).toHaveLength(1);
    const before = session.output().length;
    session.type('ctrl-c');
    // less answers Ctrl-C with a bell or its prompt.
    await session.until(() => session.output().length > before);
    // less is still running, and in its secure mode: it refuses to start a shell. A key that arrives with the signal
    // may be lost, so it is pressed again.
    const refused = (): boolean => {
      const isSaid = session.text().includes('Command not available');
      if (!isSaid) session.type('!');
      return isSaid;
    };
    await expect.poll(refused, { interval: 1000 }).toBe(true);
    expect(isAlive(session.pid)).toBe(true);
    session.type('\r', 'q');
    await session.until((now) => /^─ .*4 actions/m.test(now) && now.includes('ACTION'));
    expect(pagesOf(session.pid)).toEqual([]);
    expect(await sshMastersOf(session.pid)).toEqual(masters);
    await quit(session);
    // less has switched to the alternate screen and back.
    expect(alternateEntries(session.output())).toBe(3);
  });

  it('is the shell command in PAGER, and typed text that it did not read is dropped', async () => {
    const session = await open({
      PAGER: 'echo "these words"; head -1 <"$1"; read line; echo "$line" >&2; :',
    });
    session.type('o');
    await session.until(/^these words\nrestart fiberlb@node02$/m);
    // The first line ends the pager; the rest would quit the console.
    session.type('go\rqq\u0003q');
    await session.until(/ACTION/);
    await untilHeard(session);
    session.type('?');
    await session.until(/HELP/);
    session.type('q');
    await session.until(/ACTION/);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(2);
  });

  it('is reported when it cannot be started', async () => {
    const session = await open({ PAGER: '/nowhere/pager' });
    session.type('o');
    await session.until(/cannot start the pager: .*\/nowhere\/pager.*set PAGER/);
    await untilHeard(session);
    await quit(session);
  });

  it('ends with the console', async () => {
    const session = await open({ PAGER: 'less', LESS: '' });
    session.type('o');
    await session.until(/fiberlb +listening on/);
    session.kill('SIGTERM');
    expect((await session.exited).code).toBe(143);
    expect(session.alternate()).toBe(false);
    expect(pagesOf(session.pid)).toEqual([]);
  });
});

it('SIGTSTP returns the terminal to the shell, and fg brings the console back', async () => {
  const session = launch({
    args: [],
    command: ['bash', '--norc', '--noprofile', '-i'],
    env: { PS1: 'shell> ', PROGRAM: program, CONFIG: cluster.configFile, NODE: process.execPath },
  });
  sessions.push(session);
  await session.until(/shell>/);
  session.type('"$NODE" "$PROGRAM" --config "$CONFIG"\r');
  await session.until(HEALTHY);
  const pid = await childOf(session.pid);
  for (const round of [1, 2]) {
    process.kill(pid, 'SIGTSTP');
    await session.until(/Stopped/);
    expect(session.alternate()).toBe(false);
    expect(session.cursorShown()).toBe(true);
    // The echo shows that the terminal is in cooked mode and that only the shell reads.
    session.type(`echo over"written" ${round}\r`);
    await session.until(new RegExp(`^overwritten ${round}`, 'm'));
    session.type('fg\r');
    await session.until((text) => HEALTHY.test(text) && !text.includes('overwritten'));
    expect(session.screen()[0]).toMatch(/^ demo +3 nodes/);
    expect(session.alternate()).toBe(true);
  }
  session.type('q');
  await session.until((text) => text.trimEnd().endsWith('shell>'));
  expect(alternateEntries(session.output())).toBe(3);
});

it('Ctrl-Z stops the console and the script around it, and fg redraws the page at the new size', async () => {
  const session = launch({
    args: [],
    command: ['bash', '--norc', '--noprofile', '-i'],
    env: { PS1: 'shell> ', PROGRAM: program, CONFIG: cluster.configFile, NODE: process.execPath },
  });
  sessions.push(session);
  await session.until(/shell>/);
  session.type('cooked=$(stty -a)\r');
  // A script that starts the console must stop, too, before the shell gets the terminal.
  session.type('sh -c \'"$0" "$@"; :\' "$NODE" "$PROGRAM" --config "$CONFIG"\r');
  await session.until(HEALTHY);
  session.type('?');
  await session.until(/HELP/);
  // The keys after Ctrl-Z were typed for the shell.
  session.type('\u001aqq');
  await session.until(/Stopped/);
  expect(session.alternate()).toBe(false);
  expect(session.cursorShown()).toBe(true);
  session.type('[ "$cooked" = "$(stty -a)" ] && echo same modes"" here\r');
  await session.until(/^same modes here/m);
  session.resize(100, 30);
  session.type('fg\r');
  await session.until((text) => /HELP/.test(text) && /^─ .*─{10}$/m.test(text));
  expect(session.screen().find((line) => line.startsWith('─ '))).toHaveLength(100);
  expect(session.alternate()).toBe(true);
  // A key counts from the first redrawn frame on.
  session.type('q');
  await session.until((text) => HEALTHY.test(text) && !/HELP/.test(text));
  session.type('q');
  await session.until((text) => text.trimEnd().endsWith('shell>'));
  expect(alternateEntries(session.output())).toBe(2);
});

it('the console continues after a stop signal when no shell could continue it', async () => {
  // The console leads its own session without a shell above it, so the system does not stop it.
  const session = launch({ args: ['--config', cluster.configFile] });
  sessions.push(session);
  await session.until(HEALTHY);
  session.kill('SIGTSTP');
  // The screen is away only for a moment, so a look at the screen may come too late. The recorded output shows it.
  const AWAY_AND_BACK = /\u001b\[\?1049l[\s\S]*\u001b\[\?1049h/;
  await session.until(
    (text) => AWAY_AND_BACK.test(session.output()) && session.alternate() && HEALTHY.test(text),
  );
  session.type('ctrl-z');
  await session.until(/there is no shell that could continue the console/);
  expect(session.alternate()).toBe(true);
  session.type('?');
  await session.until(/HELP/);
  session.type('q', 'q');
  expect((await session.exited).code).toBe(0);
});
