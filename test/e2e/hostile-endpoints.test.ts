/**
 * Tests answers that are attacks. Each gets a verdict, sends no escape code to the terminal, and does not fill the
 * memory.
 */
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { PATIENCE_MS } from '../helpers/patience.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { runProgram } from './demo-cluster.ts';
import { launch, openConsole, type Session } from './driver.ts';
import { ANSWERS, FLOODS, HEAVY } from './hostile-answers.ts';
import { type HostileCluster, startHostileCluster } from './hostile-cluster.ts';
import { HANDSHAKES } from './hostile-handshakes.ts';
import { NAMES } from './hostile-names.ts';
import { residentMiB } from './processes.ts';
import { readTerminal, unprintable } from './terminal-bytes.ts';

const ATTACKS = { ...ANSWERS, ...HANDSHAKES, ...NAMES };

/** Attacks whose own text is shown on a page. They are tested at every window size. */
const WORDY = ['x-body', 'x-fields', 'x-reason', 'x-certificate', 'x-encoded', 'd-alias'];

/** The rows that the terminal had to wrap because they were too wide. */
const brokenLines = ({ terminal }: Session): readonly number[] =>
  Array.from({ length: terminal.rows }, (_, row) => row).filter(
    (row) => terminal.buffer.active.getLine(terminal.buffer.active.viewportY + row)?.isWrapped,
  );

const rowOf = (text: string, name: string): string =>
  text.split('\n').find((line) => new RegExp(`[▸▾] ${name} `).test(line)) ?? '';

/** The services whose row is not as expected, each with that row. */
const wrong = (rows: (name: string) => string): readonly string[] =>
  Object.entries(ATTACKS).flatMap(([name, { says }]) =>
    says.test(rows(name)) ? [] : [`${name}: ${rows(name)}`],
  );

let session: Session | undefined;
let cluster: HostileCluster;
afterEach(() => session?.dispose());

describe('hostile answers', () => {
  beforeAll(async () => {
    cluster = await startHostileCluster(ATTACKS);
  });
  afterAll(() => cluster?.stop());

  it('get a verdict each, and none of their escape codes reaches the terminal', async () => {
    const rows = Object.keys(ATTACKS).length + 25;
    session = openConsole({ args: ['--config', cluster.configFile], columns: 160, rows });
    const screen = session;
    await screen
      .until((text) => wrong((name) => rowOf(text, name)).length === 0, 2 * PATIENCE_MS)
      .catch(() => expect(wrong((name) => rowOf(screen.text(), name))).toEqual([]));
    for (const [columns, lines, names] of [
      [160, rows, WORDY],
      [80, 24, Object.keys(ATTACKS)],
      [40, 15, WORDY],
    ] as const) {
      screen.resize(columns, lines);
      // The pages of the instances show the last answer, the certificate and the texts from systemd.
      for (const name of names) {
        screen.type('/', '\u0015', name, 'enter', 'g', 'right', 'down', 'enter');
        await screen.until(new RegExp(`${name} on node01|─ ${name}@node01 `));
        screen.type('G');
        await screen.until(/About |of \d+|Depends|if it stops|round trip/);
        screen.type('1');
        await screen.until((text) => text.includes('❯') && text.includes(name));
        expect(brokenLines(screen)).toEqual([]);
      }
      screen.type('2');
      await screen.until(/NODE/);
      screen.type('3');
      await screen.until(/TIME +AGE|─ events ─/);
      expect(brokenLines(screen)).toEqual([]);
      screen.type('1');
      await screen.until(/SERVICE|only|filter/);
    }
    screen.type('q');
    expect((await screen.exited).code).toBe(0);
    expect(readTerminal(screen.output())).toEqual({ foreign: [], copied: [] });
  }, 300_000);

  it('get the same verdicts from status, as text and as JSON, without escape codes', async () => {
    const signs: Readonly<Record<string, string>> = { ok: '●', degraded: '◐', down: '✖' };
    type Told = { readonly service: string; readonly verdict: string; readonly reason: string };
    const told = async (...flags: readonly string[]): Promise<string> => {
      const { exitCode, stdout, stderr } = await runProgram([
        'status',
        ...flags,
        '--config',
        cluster.configFile,
      ]);
      expect(exitCode).toBe(2);
      expect(unprintable(`${stdout}${stderr}`)).toEqual([]);
      return stdout;
    };
    const expectRight = (all: readonly Told[]): void =>
      expect(
        wrong((name) => {
          const { verdict = '', reason = '' } = all.find(({ service }) => service === name) ?? {};
          return `${signs[verdict]} ${verdict} ${reason}`;
        }),
      ).toEqual([]);
    // On a busy machine an honest answer may be late; status then runs again.
    await waitFor(
      async () => expectRight((JSON.parse(await told('--json')) as { instances: Told[] }).instances),
      60_000,
    );
    await waitFor(
      async () =>
        expectRight(
          (await told()).split('\n').map((line) => {
            const [service = '', verdict = '', reason = ''] = line.split(/ {2,}/);
            return { service, verdict, reason };
          }),
        ),
      60_000,
    );
  }, 130_000);
});

describe('large answers', () => {
  beforeAll(async () => {
    cluster = await startHostileCluster(HEAVY, { interval: '400ms', timeout: '300ms' });
  });
  afterAll(() => cluster?.stop());

  it('do not make memory grow over many polls', async () => {
    const own = launch({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
    const { pid } = own;
    session = own;
    const rounds = (count: number): Promise<void> =>
      waitFor(() => {
        for (const name of Object.keys(HEAVY)) expect(cluster.asked(name)).toBeGreaterThanOrEqual(count);
      });
    await rounds(8);
    const before = await residentMiB(pid);
    await rounds(24);
    expect((await residentMiB(pid)) - before).toBeLessThan(80);
    expect(session.text()).toContain('x-huge');
  });
});

describe('endless answers', () => {
  beforeAll(async () => {
    cluster = await startHostileCluster(FLOODS, { interval: '1100ms', timeout: '1s' });
  });
  afterAll(() => cluster?.stop());

  it('do not make memory grow, however much is sent', async () => {
    const own = launch({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
    const { pid } = own;
    session = own;
    const names = Object.keys(FLOODS);
    let most = 0;
    /** Waits until the console has read that many MiB of each answer, and measures its memory meanwhile. */
    const served = (mebibytes: number): Promise<void> =>
      waitFor(async () => {
        most = Math.max(most, await residentMiB(pid));
        const little = names.filter((name) => cluster.served(name) < mebibytes * 1024 ** 2);
        expect(little).toEqual([]);
      }, 110_000);
    await session.until(/x-endless/);
    const before = await residentMiB(pid);
    await served(10);
    // The limit includes the memory that a console of this size takes as it warms up: about 70 MiB.
    expect(most - before).toBeLessThan(110);
    expect(session.text()).toContain('x-endless');
  }, 150_000);
});
