/** Records with a real console, kills it, and looks at the past. */
import { readdirSync, rmSync, statSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openRecording } from '../../src/history/recording/reader.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { type DemoCluster, startQuickCluster } from './demo-cluster.ts';
import { launch } from './driver.ts';
import { recordingsOf } from './recordings.ts';

const HEALTHY = /All 9 services on 3 nodes are\s+healthy/u;
const PATIENT = { timeout: 60_000 };
const DEGRADED = /iam/iu;

describe('a console that was killed', () => {
  let cluster: DemoCluster;
  let home: string;
  const open = (...args: readonly string[]) =>
    launch({ args: [...args, '--config', cluster.configFile], env: { XDG_STATE_HOME: home } });
  const directory = (): string => recordingsOf(cluster.configFile, home);

  beforeAll(async () => {
    home = await mkdtemp(join(tmpdir(), 'pt-replay-'));
    cluster = await startQuickCluster();
    const session = open();
    await session.until(HEALTHY);
    await cluster.ssh('node02', 'sudo -n systemctl stop iam');
    await session.until((text) => !HEALTHY.test(text) && DEGRADED.test(text));
    await session.until(/iam .*stopped/u);
    // What was shown in the last second may not be on the disk yet.
    await waitFor(async () => {
      const recording = await openRecording([directory()]);
      const newest = await recording.at(recording.toMs);
      expect(newest?.cluster.instances.get('iam@node02')?.verdict).toBe('down');
    });
    session.kill('SIGKILL');
    await session.exited;
    session.dispose();
  });
  afterAll(async () => {
    await cluster?.stop();
    rmSync(home, { recursive: true, force: true });
  });

  it('leaves a recording that only its account can read', () => {
    const [name = ''] = readdirSync(directory());
    expect(statSync(join(directory(), name)).mode & 0o777).toBe(0o600);
    expect(statSync(directory()).mode & 0o777).toBe(0o700);
  });

  it('can be looked at again: step by step, and without changing anything', async () => {
    const session = open('replay');
    await session.until(/PAST \d{4}-\d\d-\d\d \d\d:\d\d:\d\d/u);
    // It begins while all is well; the trouble came later.
    session.type('b');
    await session.until(/iam@node02 was the first/u);
    // Forward to the last change, which the killed console had just shown.
    while (!/nothing changes after this/u.test(session.text())) {
      const before = session.text();
      session.type('>');
      await session.until((text) => text !== before);
    }
    expect(session.text()).toMatch(/PAUSED/u);
    // The refused check may have come before the news from systemd.
    expect(session.text()).toMatch(/iam .*✖/u);
    session.type('r');
    await session.until(/this is the past: nothing can be changed/u);
    while (!HEALTHY.test(session.text())) {
      const before = session.text();
      session.type('<');
      await session.until((text) => text !== before);
    }
    session.type('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
    session.dispose();
  });

  it('is not needed: a service records without a screen until it is stopped', async () => {
    const own = await mkdtemp(join(tmpdir(), 'pt-record-'));
    const session = launch({
      args: ['record', '--config', cluster.configFile],
      env: { XDG_STATE_HOME: own },
    });
    const recordings = recordingsOf(cluster.configFile, own);
    await session.until(/Recording into/u);
    await expect
      .poll(async () => (await openRecording([recordings]).catch(() => undefined))?.toMs ?? 0, PATIENT)
      .toBeGreaterThan(0);
    session.kill('SIGTERM');
    expect((await session.exited).code).toBe(143);
    const { fromMs, toMs } = await openRecording([recordings]);
    expect(toMs).toBeGreaterThanOrEqual(fromMs);
    session.dispose();
    rmSync(own, { recursive: true, force: true });
  });

  it('tells an operator who comes late how it began, while the console goes on watching', async () => {
    const session = open();
    await session.until(/iam .*stopped/u);
    session.type('b');
    await session.until(/iam@node02 was the first/u);
    expect(session.text()).toMatch(/PAST \d{4}-/u);
    session.type('<');
    // Before the first change, all was well.
    await session.until(
      (text) => /PAST/u.test(text) && HEALTHY.test(text.split('\n').slice(0, 3).join('\n')),
    );
    session.type('r');
    await session.until(/this is the past: nothing can be changed; 0 returns to now/u);
    const present = (text: string) => text.split('\n').find((line) => line.includes('0 returns'));
    const before = present(session.text());
    await cluster.ssh('node02', 'sudo -n systemctl start iam');
    await session.until((text) => ![undefined, before].includes(present(text)));
    session.type('0');
    await session.until((text) => !/PAST/u.test(text) && / live$/mu.test(text));
    expect(session.text()).not.toMatch(/iam .*stopped/u);
    session.type('q');
    expect(await session.exited).toEqual({ code: 0, signal: undefined });
    session.dispose();
  });

  it('says what to do when the time is none', async () => {
    const end = await cluster.run('replay', '--from', '25:00');
    expect(end).toMatchObject({ exitCode: 64 });
    expect(end.stderr).toContain('--from 25:00 is not a time of day\n  Write hours and minutes');
  });
});
