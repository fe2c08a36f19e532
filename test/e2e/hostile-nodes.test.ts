/**
 * Tests nodes that attack through sshd, systemd or the journal. Each is reported as it is, none gets its own bytes to
 * the terminal, and none delays the keys.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { runProgram } from './demo-cluster.ts';
import { launch, type ProcessSession } from './driver.ts';
import {
  floodsSoFar,
  HOSTILE_NODES,
  type HostileNodes,
  QUIET_NODES,
  startHostileNodes,
} from './hostile-nodes.ts';
import { timeWord } from './keystrokes.ts';
import { residentMiB } from './processes.ts';
import { readTerminal, unprintable } from './terminal-bytes.ts';

const names = Object.keys(HOSTILE_NODES);
/** Some of the hostile nodes never answer. */
const READY = /x-unit on \d+ nodes? is healthy|The services answer, but ssh does not/;

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});
const open = async (configFile: string): Promise<ProcessSession> => {
  const session = launch({ args: ['--config', configFile], columns: 120, rows: 45 });
  cleanups.push(session.dispose);
  await session.until(READY, 60_000);
  return session;
};

/** Moves the cursor from the first row of the nodes down to this node. */
const downTo = async (session: ProcessSession, name: string, from: number): Promise<void> => {
  for (const next of names.slice(from, names.indexOf(name) + 1)) {
    session.type('down');
    await session.until(new RegExp(`❯\\W*${next} `));
  }
};

const onNode = async (session: ProcessSession, name: string): Promise<void> => {
  session.type('2');
  await session.until(/NODE +STATE/);
  session.type('g');
  await session.until(new RegExp(`❯${names[0]} `));
  await downTo(session, name, 1);
};

const onInstance = async (session: ProcessSession, name: string): Promise<void> => {
  session.type('1', '/', '\u0015', 'x-unit', 'enter', 'g');
  const text = await session.until(/❯..[▸▾] x-unit[\s\S]* enter open/);
  if (text.includes('─▸ x-unit')) session.type('right');
  await session.until(/❯..▾ x-unit/);
  await downTo(session, name, 0);
};

describe('hostile nodes', () => {
  let cluster: HostileNodes;
  let quiet: HostileNodes;
  beforeAll(async () => {
    [cluster, quiet] = await Promise.all([startHostileNodes(), startHostileNodes(QUIET_NODES)]);
  });
  afterAll(() => Promise.all([cluster?.stop(), quiet?.stop()]));

  it('are reported with their real status, and none of their escape codes reaches the terminal', async () => {
    const session = await open(cluster.configFile);
    for (const [name, { fails }] of Object.entries(HOSTILE_NODES)) {
      await onNode(session, name);
      // A failing connection is tried again and again, so it may be connecting at this moment.
      await session.until(
        fails === undefined
          ? new RegExp(`❯${name} .*(?:ssh up|polled)`)
          : (text) => fails.test(text.split(`Node ${name} `)[1] ?? ''),
        60_000,
      );
    }

    // The description of a unit, its status text and its log.
    await onInstance(session, 'n-texts');
    session.type('enter');
    await session.until(/x-unit on n-texts[\s\S]*active \(running\).* for 1 h[\s\S]*says +·LIVE/);
    session.type('G');
    await session.until(/end of the hostile lines/);
    session.type('y');
    session.type('L');
    await session.until(/LOG [\s\S]*Started ·LIVE[\s\S]*end of the hostile lines/);
    session.type('q');

    // With a clock two hours off, ages and the order of the lines are right, and the console reports the offset.
    for (const [name, way] of [
      ['n-ahead', 'ahead'],
      ['n-behind', 'behind'],
    ] as const) {
      await onInstance(session, name);
      session.type('enter');
      await session.until(new RegExp(`x-unit on ${name}[\\s\\S]*active \\(running\\).* for 1 h`));
      await session.until(new RegExp(`${name} +its clock is 2 h ${way}; its lines are in the right order`));
      session.type('L');
      await session.until(
        new RegExp(`LOG [\\s\\S]*${name} +its clock is 2 h ${way}; its lines are in the right order`),
      );
      session.type('q');
    }
    await onInstance(session, 'n-texts');
    session.type('g', 'L');
    await session.until(/first ahead[\s\S]*middle behind[\s\S]*last ahead[\s\S]*Started ·LIVE/);
    session.type('q', 'q');
    expect((await session.exited).code).toBe(0);
    const { foreign, copied } = readTerminal(session.output());
    expect(foreign).toEqual([]);
    expect(copied).toHaveLength(1);
    expect(unprintable(copied.join())).toEqual([]);
  }, 180_000);

  it('have the same connection status in status --json', async () => {
    type Node = {
      readonly name: string;
      readonly link: { readonly state: string; readonly failure?: { readonly detail: string } };
    };
    const expectRight = async (): Promise<void> => {
      const args = ['status', '--json', '--config', cluster.configFile];
      const { exitCode, stdout, stderr } = await runProgram(args);
      expect(unprintable(`${stdout}${stderr}`)).toEqual([]);
      const { nodes } = JSON.parse(stdout) as { readonly nodes: readonly Node[] };
      const links = new Map(nodes.map(({ name, link }) => [name, link]));
      for (const [name, { fails }] of Object.entries(HOSTILE_NODES)) {
        const link = links.get(name);
        if (fails === undefined) expect({ name, ...link }).toMatchObject({ name, state: 'up' });
        // A snapshot from the command line has another timeout.
        else expect(link?.failure?.detail.replace('10 s', '5 s'), name).toMatch(fails);
      }
      // A busy host does not blame them for their silence.
      expect([0, 1]).toContain(exitCode);
    };
    // On a busy machine an honest answer may be late; status then runs again.
    await waitFor(expectRight, 90_000);
  });

  it('neither slow down the keys nor make memory grow over many polls', async () => {
    const attacked = await open(cluster.configFile);
    const atRest = await open(quiet.configFile);
    const round = floodsSoFar();
    await waitFor(() => expect(floodsSoFar()).toBeGreaterThanOrEqual(round + 2));
    const before = await residentMiB(attacked.pid);
    // Measure in turns, so that any other load on this machine is the same for both.
    const samples = { attacked: [] as number[], atRest: [] as number[] };
    for (let word = 0; word < 10; word += 1) {
      samples.atRest.push(...(await timeWord(atRest)));
      samples.attacked.push(...(await timeWord(attacked)));
    }
    await waitFor(() => expect(floodsSoFar()).toBeGreaterThanOrEqual(round + 8), 60_000);
    expect((await residentMiB(attacked.pid)) - before).toBeLessThan(80);
    const median = (values: readonly number[]): number =>
      values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
    // On a busy machine, the limit is three times the delay of a console without attacks.
    expect(median(samples.attacked)).toBeLessThan(Math.max(100, 3 * median(samples.atRest)));
  });
});
