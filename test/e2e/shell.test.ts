/** Tests the key `S`: it runs a shell on a node in the foreground, and the console always gets the terminal back. */
import { mkdirSync, readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { PROMPT_MS, waitFor } from '../helpers/wait-for.ts';
import { sayYes, untilHeard } from './answer.ts';
import { alternateEntries, drawnFromHome } from './balance.ts';
import { type DemoCluster, runProgram, startDemoCluster } from './demo-cluster.ts';
import { launch, type ProcessSession, program } from './driver.ts';
import { childOf, isAlive, socketDirectoriesOf, sshClientsOf, sshMastersOf } from './processes.ts';
import { type Variant, variantOf, wireTo } from './variant.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;
const PROMPT = /ops@node02:~\$ *$/m;
const BACK = /❯node02/;

describe('a shell on a node', () => {
  let cluster: DemoCluster;
  beforeAll(async () => {
    cluster = await startDemoCluster('--speed', '5');
  });
  afterAll(() => cluster?.stop());

  const cleanups: (() => unknown)[] = [];
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });
  const variant = (edits?: Parameters<typeof variantOf>[1]): Variant => {
    const made = variantOf(cluster, edits);
    cleanups.push(made.remove);
    return made;
  };
  /** Opens the nodes view with the cursor on node02. */
  const open = async (
    { configFile }: Variant,
    options: { env?: Record<string, string>; args?: string[] } = {},
  ) => {
    const session = launch({
      args: ['--config', configFile, ...(options.args ?? [])],
      ...(options.env && { env: options.env }),
    });
    cleanups.push(session.dispose);
    await session.until(HEALTHY);
    session.type('2', 'down');
    await session.until(/❯node02.*ssh up/);
    return session;
  };
  const enter = async (session: ProcessSession): Promise<void> => {
    session.type('S');
    await sayYes(session);
    await session.until(PROMPT);
    expect(session.text()).toContain('plasmatop: shell on node02, exit or Ctrl-D to return');
    expect(session.alternate()).toBe(false);
    expect(session.cursorShown()).toBe(true);
  };
  const quit = async (session: ProcessSession): Promise<void> => {
    session.type('1', 'q');
    expect((await session.exited).code).toBe(0);
  };
  const records = ({ auditFile }: Variant): unknown[] =>
    readFileSync(auditFile, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown);

  it('runs typed commands, returns to the same view on a clean screen, and is recorded', async () => {
    const files = variant();
    const session = await open(files);
    // The bars of the hosts move, and narrow the cells when they come.
    const rows = (text: string): readonly string[] =>
      text
        .split('\n')
        .filter((line) => line.includes('ssh up'))
        .map((line) => line.replace(/ +/g, ' ').replace(/ [█░].*/, ''));
    // Wait until every row is ok: on a busy machine a service may count as slow for a moment.
    const isHealthy = (text: string): boolean =>
      HEALTHY.test(text) && rows(text).filter((line) => / ● ok +ssh up(?: +●){9}$/.test(line)).length === 3;
    const before = rows(await session.until(isHealthy));
    const masters = await sshMastersOf(session.pid);
    await enter(session);
    session.type('systemctl is-active chainfire; echo ki""mono\r');
    await session.until(/^active\nkimono$/m);
    // These are keys of the console, and Ctrl-C, which is a signal elsewhere.
    session.type('q!rS', 'ctrl-c');
    await session.until(/q!rS\^C/);
    expect(isAlive(session.pid)).toBe(true);
    session.type('exit 3\r');
    const text = await session.until(/shell on node02 ended \(3\) after 0:\d\d/);
    expect(session.alternate()).toBe(true);
    expect(session.cursorShown()).toBe(false);
    expect(text).not.toMatch(/kimono|plasmatop: shell/);
    expect(session.screen()[0]).toMatch(/^ demo +3 nodes .* live$/);
    expect(rows(await session.until(isHealthy))).toEqual(before);
    expect(await sshMastersOf(session.pid)).toEqual(masters);
    session.type('?');
    await session.until(/HELP/);
    session.type('q');
    await session.until(BACK);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(2);
    expect(drawnFromHome(session.output())).toBe(2);
    const commands = [expect.arrayContaining(['ssh', '-S', '-tt', 'node02'])];
    const common = {
      verb: 'shell',
      node: 'node02',
      target: 'node02',
      commands,
      user: { name: expect.any(String) },
    };
    expect(records(files)).toMatchObject([
      { phase: 'intent', ...common },
      { phase: 'outcome', ...common, outcome: 'ended', exitCode: 3, durationMs: expect.any(Number) },
    ]);
    const { stdout } = await runProgram(['audit', '--config', files.configFile]);
    expect(stdout).toMatch(/shell node02.*shell on node02 ended \(3\)/s);
  });

  it('stops the console from drawing, and the console shows new data afterwards', async () => {
    const session = await open(variant());
    await enter(session);
    const written = session.output().length;
    await cluster.ssh('node03', 'sudo systemctl stop k8shost');
    session.type('hostname\r');
    await session.until(/^node02$/m);
    expect(session.output().slice(written)).not.toContain('NODE');
    session.type('exit\r');
    await session.until(/node03 +(?:✖ down|◐ degraded)/);
    await cluster.ssh('node03', 'sudo systemctl start k8shost');
    await session.until(HEALTHY);
    await quit(session);
  });

  it('returns to a console that has the current size of the terminal', async () => {
    const session = await open(variant());
    await enter(session);
    for (let step = 0; step < 50; step += 1)
      session.resize(40 + ((step * 37) % 100), 15 + ((step * 23) % 40));
    session.resize(120, 40);
    session.type('hostname\r');
    await session.until(/^node02$/m);
    session.type('exit\r');
    await session.until(/shell on node02 ended \(0\)/);
    const lines = session.screen();
    expect(lines.filter((line) => /^─.*─$/.test(line) && line.length === 120)).toHaveLength(2);
    expect(lines.at(-1)).toMatch(/shell on node02 ended/);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(2);
  });

  it('ends when its connection is lost, and the console shows why', async () => {
    const way = await wireTo(cluster, 'node02');
    cleanups.push(way.close);
    const files = variant({ ssh: way.edit });
    const session = await open(files);
    await enter(session);
    way.cut();
    await session.until(/shell on node02 lost after 0:\d\d: /);
    expect(session.alternate()).toBe(true);
    await session.until(/❯node02.*ssh (?:fails|connecting)/);
    await untilHeard(session);
    session.type('S');
    await session.until(/no shell on node02: |ssh to node02 is still connecting/);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(2);
    expect(records(files)).toMatchObject([
      { phase: 'intent' },
      { phase: 'outcome', outcome: 'failed', exitCode: 255 },
    ]);
  });

  it.each([
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ])('ends when %s ends the console', async (signal, code) => {
    const files = variant();
    const session = await open(files);
    await enter(session);
    session.kill(signal);
    expect((await session.exited).code).toBe(code);
    expect(session.alternate()).toBe(false);
    expect(session.cursorShown()).toBe(true);
    expect(alternateEntries(session.output())).toBeGreaterThan(0);
    expect(await sshClientsOf(session.pid)).toEqual([]);
    expect(socketDirectoriesOf(session.pid)).toEqual([]);
    expect(records(files)).toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'failed' }]);
  });

  it('ends when the terminal of the console goes away', async () => {
    const files = variant();
    const session = await open(files);
    await enter(session);
    session.hangUp();
    await waitFor(() => expect(isAlive(session.pid)).toBe(false), PROMPT_MS);
    await waitFor(async () => expect(await sshClientsOf(session.pid)).toEqual([]), PROMPT_MS);
    expect(socketDirectoriesOf(session.pid)).toEqual([]);
    expect(records(files)).toMatchObject([{ phase: 'intent' }, { phase: 'outcome' }]);
  });

  it('returns the terminal in its old modes when ssh was killed', async () => {
    const { configFile } = variant();
    const console = [process.execPath, program, '--config', configFile];
    const session = launch({ args: [], command: ['sh', '-c', '"$@"; stty -a', 'sh', ...console] });
    cleanups.push(session.dispose);
    await session.until(HEALTHY);
    session.type('2', 'down');
    await session.until(/❯node02.*ssh up/);
    await enter(session);
    const clients = await sshClientsOf(await childOf(session.pid));
    const shell = clients.find((line) => line.includes(' -tt '));
    process.kill(Number(shell?.trim().split(' ')[0]), 'SIGKILL');
    await session.until(/shell on node02: ssh was ended by SIGKILL/);
    // The next shell finds the terminal in cooked mode: its lines begin in the first column.
    await untilHeard(session);
    session.type('S');
    await sayYes(session);
    await session.until((text) => text.split('This is node02').length === 3 && PROMPT.test(text));
    expect(session.text().match(/^This is node02/gm)).toHaveLength(2);
    session.type('exit\r');
    await session.until(/shell on node02 ended \(0\)/);
    session.type('q', 'q');
    await session.exited;
    expect(session.text()).toMatch(/(?<!-)\bicanon\b/);
    expect(session.text()).toMatch(/(?<!-)\becho\b/);
  });

  it.each(['xterm', 'screen-256color', 'linux'])('works on TERM=%s', async (TERM) => {
    const session = await open(variant(), { env: { TERM } });
    await enter(session);
    session.type('exit\r');
    await session.until(/shell on node02 ended \(0\)/);
    await session.until(BACK);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(2);
  });

  it('is refused in a read-only console', async () => {
    const files = variant();
    const session = await open(files, { args: ['--read-only'] });
    session.type('S');
    await session.until(/read-only: nothing can be changed/);
    expect(session.alternate()).toBe(true);
    await quit(session);
    expect(() => records(files)).toThrow('ENOENT');
    expect(alternateEntries(session.output())).toBe(1);
  });

  it('is refused when the audit cannot be written', async () => {
    const files = variant();
    mkdirSync(files.auditFile);
    const session = await open(files);
    session.type('S');
    await sayYes(session);
    await session.until(/no shell: the audit cannot be written/);
    await untilHeard(session);
    session.type('?');
    await session.until(/HELP/);
    session.type('q');
    await session.until(BACK);
    await quit(session);
    expect(alternateEntries(session.output())).toBe(1);
  });

  it('asks for one node when the selected row has several', async () => {
    const session = await open(variant());
    session.type('1');
    await session.until(/SERVICE/);
    session.type('S');
    await session.until(/this row has 3 nodes; choose one/);
    await quit(session);
  });
});
