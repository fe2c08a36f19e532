/** Records real incidents, copies them for strangers, and compares the copies with the originals. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Moment } from '../../src/history/recording/moment.ts';
import { openRecording } from '../../src/history/recording/reader.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { withoutNames } from '../unit/history/recording/replayed.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { recordingsOf } from './recordings.ts';

const home = mkdtempSync(join(tmpdir(), 'pt-anonymise-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const textOf = (directory: string): string =>
  readdirSync(directory)
    .map((name) => gunzipSync(readFileSync(join(directory, name))).toString())
    .join('\n');

const momentsIn = async (directory: string): Promise<readonly Moment[]> => {
  const moments: Moment[] = [];
  for await (const moment of (await openRecording([directory])).moments()) moments.push(moment);
  return moments;
};

/** What nodes have said, and how they are called and reached. */
const privateTexts = ({ inventory, facts }: Moment): ReadonlySet<string> => {
  const answers = [...facts.checks.values()].flatMap(({ last }) => {
    const body = last?.answer?.kind === 'http' ? last.answer.body : '';
    const { serial = '', notBeforeMs = '', notAfterMs = '' } = last?.certificate ?? {};
    return [JSON.stringify(body).slice(1, -1), serial, `${notBeforeMs}`, `${notAfterMs}`];
  });
  const lines = [...facts.pushed.values()].flatMap(({ logs }) => [...logs.values()].flat());
  return new Set([
    ...inventory.nodes.flatMap(({ name, ssh = name }) => [name, ssh]),
    ...lines.map(({ text }) => text),
    // "ok" says nothing.
    ...answers.filter((one) => one.length > 2),
  ]);
};

describe.each(['quorum-loss', 'join-failure', 'cert-expiry'])('the copy of a recorded %s', (scenario) => {
  const state = join(home, scenario);
  let recorded: string;
  const copy = join(home, `${scenario}-copy`);
  let cluster: DemoCluster;
  let said: string;

  beforeAll(async () => {
    cluster = await startQuickCluster('--scenario', scenario);
    recorded = recordingsOf(cluster.configFile, state);
    const session = launch({
      args: ['record', '--config', cluster.configFile],
      env: { XDG_STATE_HOME: state },
    });
    await waitFor(async () => {
      const recording = await openRecording([recorded]);
      const newest = await recording.at(recording.toMs);
      expect(newest?.cluster.causes).not.toEqual([]);
      expect(newest?.cluster.counts.unknown).toBe(0);
    }, 60_000);
    session.kill('SIGTERM');
    await session.exited;
    session.dispose();
    said = (await cluster.run('replay', recorded, '--anonymise', copy)).stderr;
  });
  afterAll(() => cluster?.stop());

  it('shows the same states, causes and order of changes', async () => {
    const [before, after] = [await momentsIn(recorded), await momentsIn(copy)];
    expect(after.map((moment) => withoutNames(moment.cluster))).toEqual(
      before.map((moment) => withoutNames(moment.cluster)),
    );
    const changesOf = ({ changes }: Moment) => changes.map(({ atMs, to, from }) => [atMs, from, to]);
    expect(after.map(changesOf)).toEqual(before.map(changesOf));
  });

  it('has no name, address, answer or log line', async () => {
    const text = textOf(copy);
    const recording = await openRecording([recorded]);
    const newest = await recording.at(recording.toMs);
    const found = newest === undefined ? [] : [...privateTexts(newest)];
    expect(found.length).toBeGreaterThan(10);
    expect(found.filter((one) => text.includes(one))).toEqual([]);
  });

  it('is explained, and never written over another one', async () => {
    expect(said).toMatch(/Replaced: the cluster, 3 nodes/u);
    const again = await cluster.run('replay', recorded, '--anonymise', copy);
    expect(again).toMatchObject({ exitCode: 73, stderr: expect.stringContaining('holds such a copy') });
    const cut = await cluster.run('replay', recorded, '--from', '03:00', '--anonymise', `${copy}-cut`);
    expect(cut).toMatchObject({ exitCode: 64, stderr: expect.stringContaining('copies whole files') });
  });
});
