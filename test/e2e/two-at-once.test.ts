/** Two operators restart members of one quorum at the same time, each with their own configuration and audit. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { sayYes } from './answer.ts';
import { type DemoCluster, type ProgramEnd, runProgram, startDemoCluster } from './demo-cluster.ts';
import { launch, program, type Session } from './driver.ts';
import { journalOf } from './journal.ts';
import { askRestart } from './select.ts';
import { patient, type Variant, variantOf } from './variant.ts';

const TEST_MS = 180_000;
const RIVAL = /\S+ has been restarting chainfire@node0[12] for \d+ s/u;

/** Polls more slowly: a busy machine may answer late, and no test here measures speed. */
const unhurried = (text: string): string =>
  patient(text, '').replace('interval: 2s', 'interval: 3s, timeout: 2900ms');

type Span = { readonly fromMs: number; readonly toMs: number };

/** The periods in which chainfire was down on a node, from its journal. */
const downOn = async (cluster: DemoCluster, node: string): Promise<readonly Span[]> => {
  const { output } = await cluster.ssh(node, 'journalctl -u chainfire -o json -n 100');
  const spans: Span[] = [];
  let fromMs: number | undefined;
  for (const line of output.split('\n').filter((text) => text.startsWith('{'))) {
    const { MESSAGE, __REALTIME_TIMESTAMP: us } = JSON.parse(line) as Readonly<Record<string, string>>;
    if (MESSAGE?.startsWith('Stopping ')) fromMs = Number(us) / 1000;
    if (MESSAGE?.startsWith('Started ') && fromMs !== undefined) {
      spans.push({ fromMs, toMs: Number(us) / 1000 });
      fromMs = undefined;
    }
  }
  return fromMs === undefined ? spans : [...spans, { fromMs, toMs: Number.POSITIVE_INFINITY }];
};

const bothDown = async (cluster: DemoCluster): Promise<readonly Span[]> => {
  const [one = [], other = []] = await Promise.all(['node01', 'node02'].map((node) => downOn(cluster, node)));
  return one.filter((a) => other.some((b) => a.fromMs < b.toMs && b.fromMs < a.toMs));
};

const recordsIn = ({ auditFile }: Variant): readonly string[] => {
  try {
    return readFileSync(auditFile, 'utf8').split('\n').filter(Boolean);
  } catch {
    return [];
  }
};

describe('two restarts at once', () => {
  let cluster: DemoCluster;
  const desks: Variant[] = [];
  beforeEach(async () => {
    cluster = await startDemoCluster();
    desks.push(variantOf(cluster, { config: unhurried }), variantOf(cluster, { config: unhurried }));
  }, TEST_MS);
  afterEach(async () => {
    for (const { remove } of desks.splice(0)) remove();
    await cluster?.stop();
  });

  const restartText = (desk: number, node: string, ...said: readonly string[]): readonly string[] => [
    ...['restart', `chainfire@${node}`, ...said, '--config', desks[desk]?.configFile ?? ''],
  ];
  const restart = (desk: number, node: string, ...said: readonly string[]): Promise<ProgramEnd> =>
    runProgram(restartText(desk, node, ...said));
  const lastLine = ({ stdout }: ProgramEnd): string => stdout.trim().split('\n').at(-1) ?? '';

  it(
    'from the command line: one runs, and the other is refused and names the first',
    async ({ signal }) => {
      // A busy machine may refuse one or both for lack of data. Such a pair does not count.
      for (let told = ''; !RIVAL.test(told) && !signal.aborted; ) {
        // Until FlareDB is back from the pair before, the second restart needs the name for that alone.
        const status = ['status', '--config', desks[0]?.configFile ?? ''];
        await waitFor(async () => expect((await runProgram(status)).exitCode).toBe(0), TEST_MS);
        const ends = await Promise.all([restart(0, 'node01', '--yes'), restart(1, 'node02', '--yes')]);
        const refused = ends.filter(({ exitCode }) => exitCode !== 0);
        expect(refused.length).toBeGreaterThan(0);
        expect(await bothDown(cluster)).toEqual([]);
        if (refused.length === 1) told = refused.map(lastLine).join('');
      }
    },
    TEST_MS,
  );

  it(
    'from two consoles with open dialogs: a yes in each restarts only one node',
    async () => {
      const consoles = desks.map(({ configFile }) => launch({ args: ['--config', configFile] }));
      onTestFinished(() => {
        for (const one of consoles) one.dispose();
      });
      const before = desks.flatMap(recordsIn).length;
      const ask = async (session: Session, node: string): Promise<void> => {
        await session.until(/All 9 services on 3 nodes are healthy/u);
        await askRestart(session, 'chainfire', node);
        await session.until(/Go on\?/u);
      };
      await Promise.all(consoles.map((one, index) => ask(one, `node0${index + 1}`)));
      await Promise.all(consoles.map((one) => sayYes(one)));
      await waitFor(() => expect(consoles.map((one) => one.text()).join('\n')).toMatch(RIVAL));
      await waitFor(() => expect(desks.flatMap(recordsIn).length).toBe(before + 2));
      // By then the notes of the restart are gone from the nodes, too. They would block the next test for a minute.
      await waitFor(() => expect(consoles.map((one) => one.text()).join('\n')).toMatch(/recovered in/u));
      expect(await bothDown(cluster)).toEqual([]);
    },
    TEST_MS,
  );

  it(
    'of which one is killed: its note blocks the other for a while, except with --confirm',
    async () => {
      const journal = await journalOf(cluster, 'node01');
      const isUnderWay = journal.says(/Stopping chainfire/u);
      for (;;) {
        const words = [program, ...restartText(0, 'node01', '--yes')];
        const child = spawn(process.execPath, words, { stdio: 'ignore' });
        const hasEnded = once(child, 'exit').then(() => true);
        if (await Promise.race([isUnderWay, hasEnded])) continue;
        child.kill('SIGKILL');
        break;
      }
      await waitFor(async () => expect(lastLine(await restart(1, 'node02', '--yes'))).toMatch(RIVAL));
      const confirmed = () => restart(1, 'node02', '--confirm', 'chainfire');
      await waitFor(async () => expect(await confirmed()).toMatchObject({ exitCode: 0 }));
    },
    TEST_MS,
  );
});
