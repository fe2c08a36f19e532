/** Runs rolling restarts from the keyboard with the real ssh client: one that completes, and one that gets stuck. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { sayYes } from './answer.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';

const healthy = (text: string): boolean => /All 9 services on 3 nodes are healthy/.test(text);
const RESTART_MS = 120_000;

type AuditLine = Readonly<Record<string, unknown>>;

const ofPhase = (records: readonly AuditLine[], phase: string): readonly AuditLine[] =>
  records.filter((record) => record.phase === phase);

/** Opens the restart dialog on the row of a service, which covers all its nodes. */
const roll = async (session: Session): Promise<void> => {
  await session.until(healthy);
  session.type('g', 'down', 'up');
  await session.until(/❯.*chainfire/);
  session.type('r');
  await session.until(/Restart chainfire on 3 nodes/);
};

/** Waits for the audit records until the end of the rollout is among them. The screen shows the end earlier. */
const ended = async (cluster: DemoCluster): Promise<readonly AuditLine[]> => {
  for (;;) {
    const records = await cluster.audit();
    if (ofPhase(records, 'rollout-end').length > 0) return records;
    await new Promise((resolve) => setImmediate(resolve));
  }
};

describe('a rolling restart', () => {
  let cluster: DemoCluster;
  let session: Session;
  beforeAll(async () => {
    cluster = await startDemoCluster('--speed', '20');
    session = openConsole({ args: ['--config', cluster.configFile], columns: 100, rows: 30 });
  });
  afterAll(async () => {
    session?.dispose();
    await cluster?.stop();
  });

  it('shows the order of the nodes and the votes before it asks', async () => {
    await roll(session);
    const dialog = await session.until(/Go on\?/);
    expect(dialog).toMatch(/1 node02 follower {2}2 node03 follower {2}3 node01 leader, last/);
    expect(dialog).toMatch(/chainfire now 3\/3 · during 2\/3 holds/);
    session.type('enter');
    await session.until((now) => !now.includes('Restart chainfire on 3 nodes'));
    expect(await cluster.audit()).toEqual([]);
  });

  it(
    'restarts one node at a time, the leader last, and never loses the quorum',
    async () => {
      await roll(session);
      await sayYes(session);
      await session.until(/restart chainfire on 3 nodes +0 of 3/);
      session.type('4');
      const lost: string[] = [];
      await session.until((now) => {
        if (/lost its quorum/.test(now)) lost.push(now);
        return /3 of 3 done in/.test(now);
      }, RESTART_MS);
      expect(lost).toEqual([]);
      const records = await ended(cluster);
      expect(ofPhase(records, 'intent').map(({ target, step }) => [target, step])).toEqual([
        ['chainfire@node02', 'step 1 of 3'],
        ['chainfire@node03', 'step 2 of 3'],
        ['chainfire@node01', 'step 3 of 3'],
      ]);
      expect(ofPhase(records, 'outcome').map(({ outcome }) => outcome)).toEqual(
        Array.from({ length: 3 }, () => 'succeeded'),
      );
      // Each restart has ended before the next one begins.
      expect(records.map(({ phase }) => phase)).toEqual([
        'rollout-begin',
        ...Array.from({ length: 3 }, () => ['intent', 'outcome']).flat(),
        'rollout-end',
      ]);
      const [begin] = ofPhase(records, 'rollout-begin');
      expect(new Set(records.map(({ rollout, id }) => rollout ?? id))).toEqual(new Set([begin?.id]));
    },
    RESTART_MS + 30_000,
  );
});

describe('a rolling restart whose second node does not come back', () => {
  let cluster: DemoCluster;
  let session: Session;
  beforeAll(async () => {
    cluster = await startDemoCluster('--speed', '20', '--scenario', 'stuck-restart');
    session = openConsole({ args: ['--config', cluster.configFile], columns: 120, rows: 40 });
  });
  afterAll(async () => {
    session?.dispose();
    await cluster?.stop();
  });

  it(
    'stops there, shows which nodes are done and which are not, and keeps the quorum',
    async () => {
      await roll(session);
      await sayYes(session);
      await session.until(/restart chainfire on 3 nodes +0 of 3/);
      session.type('4');
      await session.until(/stopped: node03/, RESTART_MS);
      const records = await ended(cluster);
      expect(ofPhase(records, 'intent').map(({ target }) => target)).toEqual([
        'chainfire@node02',
        'chainfire@node03',
      ]);
      const [end] = ofPhase(records, 'rollout-end');
      expect(end).toMatchObject({ outcome: 'stopped' });
      expect(end?.words).toMatch(/^stopped: node03: .+; done node02; not started node01 \(leader\)$/);
      const text = await session.until(/node01 +· not started/);
      expect(text).not.toContain('lost its quorum');
    },
    RESTART_MS + 30_000,
  );
});
