/** Tests the verdicts, findings and rows of scheduled jobs, on the answers of real nodes. */

import { describe, expect, it } from 'vitest';
import { jobsJson, jobTable } from '../../../src/commands/status/jobs.ts';
import type { Cluster } from '../../../src/model/cluster.ts';
import type { NodeUnits, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { MESSAGE_IDS } from '../../../src/observe/jobs/script.ts';
import { causeRow, treeRows } from '../../../src/state/tree/rows.ts';
import { jobsFixture, jobsIn, timeOf } from '../../helpers/jobs.ts';
import { topologyFromYaml } from './shop.ts';
import {
  evaluateWorld,
  makeUnit,
  NODE_CLOCK_MS,
  nodeName,
  withObservations,
  worldWithTopology,
} from './world.ts';

const AFTER_REBOOT = jobsFixture('debian-13-after-reboot');
const FAILING_CRON = jobsFixture('debian-12-with-failures');
const TIMERS = jobsFixture('timers');
const FAILED_BOOT = 'b6d0b83c400f4b6e81003c0365559b13';

const WAITING = {
  active: 'inactive',
  sub: 'dead',
  type: 'oneshot',
  triggers: [{ unit: 'backup.timer', active: 'active' }],
};

type Options = {
  readonly backup?: Partial<UnitFacts>;
  readonly snapshot?: Partial<NodeUnits>;
  readonly journal?: string;
};

/** A cluster with one node for each answer. With `backup`, that unit is watched. */
const clusterOf = async (
  answers: readonly string[],
  { backup, snapshot, journal }: Options = {},
): Promise<Cluster> => {
  const names = backup ? ['web', 'backup'] : ['web'];
  const topology = topologyFromYaml(
    `name: host\nservices: [${names.map((name) => `{ name: ${name}, unit: ${name}.service }`)}]`,
  );
  const nowMs = timeOf(answers[0] ?? '');
  const units = [makeUnit('web'), ...(backup ? [makeUnit('backup', { ...WAITING, ...backup })] : [])];
  const observations = await Promise.all(
    answers.map(async (answer, index): Promise<Observation[]> => {
      const node = nodeName(index + 1);
      const common = {
        atMs: nowMs,
        monotonicMs: NODE_CLOCK_MS,
        bootId: 'next',
        systemState: 'running',
        units,
      };
      return [
        { kind: 'units', node, snapshot: { ...common, ...snapshot } },
        { kind: 'jobs', node, response: await jobsIn(answer, journal) },
      ];
    }),
  );
  const world = { ...worldWithTopology(topology, { nodes: answers.length }), nowMs };
  return evaluateWorld(withObservations(world, observations.flat()));
};

const summariesOf = ({ findings }: Cluster): readonly string[] =>
  findings.flatMap(({ role, summary }) => (role === 'warning' ? summary : []));

describe('a backup that has failed before a reboot', () => {
  const verdictWith = async (backup: Partial<UnitFacts>, snapshot?: Partial<NodeUnits>) =>
    (await clusterOf([AFTER_REBOOT], { backup, snapshot })).instances.get('backup@node01')?.verdict;
  const SUCCESS = { inactiveExitMs: 900_000, inactiveEnterMs: 901_000, execMainCode: 1, exitCode: 0 };

  it('is down', async () => {
    const { headline, causes } = await clusterOf([AFTER_REBOOT], { backup: {} });
    expect(headline.sentence).toBe('backup is down on node01: failed, exit 2.');
    expect(headline.verdict).not.toBe('ok');
    expect(causes).toHaveLength(1);
  });

  it('stays down during the next run, and is ok as soon as one succeeds', async () => {
    expect(await verdictWith({ active: 'activating', sub: 'start', inactiveExitMs: 999_000 })).toBe('down');
    expect(await verdictWith(SUCCESS)).toBe('ok');
  });

  it('stays down after reset-failed, and after a success that came before the failure', async () => {
    expect(await verdictWith({ ...SUCCESS, exitCode: 2 })).toBe('down');
    expect(await verdictWith(SUCCESS, { bootId: FAILED_BOOT })).toBe('down');
  });

  it('is a warning if its unit is not watched', async () => {
    expect(summariesOf(await clusterOf([AFTER_REBOOT]))).toEqual([
      'Job backup has failed on node01: exit 2.',
    ]);
  });

  it('stays a warning when the next run has started', async () => {
    const start = JSON.stringify({
      __CURSOR: 's=1',
      __REALTIME_TIMESTAMP: `${timeOf(AFTER_REBOOT) * 1000}`,
      UNIT: 'backup.service',
      MESSAGE_ID: MESSAGE_IDS.startDone,
      MESSAGE: 'Started backup.service.',
    });
    const answer = AFTER_REBOOT.replace('plasmatop:runs\n', `$&${start}\n`);
    expect((await jobsIn(answer)).jobs.find(({ name }) => name === 'backup')?.runs[0]?.outcome).toBe(
      'running',
    );
    expect(summariesOf(await clusterOf([answer]))).toEqual(['Job backup has failed on node01: exit 2.']);
  });

  it.each([
    ['timeout', 1],
    ['oom-kill', 1],
    ['signal', 0],
  ])('with the result %s has %i warnings if it came with a package', async (result, count) => {
    const answer = AFTER_REBOOT.replace('/etc/systemd/system/backup', '/usr/lib/systemd/system/backup');
    expect(summariesOf(await clusterOf([answer.replaceAll("'exit-code'", `'${result}'`)]))).toHaveLength(
      count,
    );
  });

  it.each(['man-db', 'dnf-makecache', 'motd-news', 'mdmonitor-oneshot'])(
    'is no alarm if it is the stock job %s',
    async (name) => {
      const answer = AFTER_REBOOT.replace('/etc/systemd/system/backup', '/usr/lib/systemd/system/backup');
      expect((await clusterOf([answer.replaceAll('backup.', `${name}.`)])).headline.verdict).toBe('ok');
    },
  );
});

describe('a timer', () => {
  it('is reported if it is stopped or always skipped, or if a requirement of its unit fails', async () => {
    expect(summariesOf(await clusterOf([TIMERS])).toSorted()).toEqual([
      'Job dep has failed on node01: a required unit has failed.',
      'Job execskip is skipped every time on node01: its condition is not met.',
      'Job good is overdue on node01: good.timer is stopped.',
      'Job skip is skipped every time on node01: ConditionPathIsMountPoint=/mnt/usb is not met.',
    ]);
  });

  it('has a finding with an id of its own', async () => {
    const { findings } = await clusterOf([TIMERS]);
    expect(new Set(findings.map(({ id }) => id)).size).toBe(findings.length);
  });

  it('is not overdue during the boot', async () => {
    const cluster = await clusterOf([TIMERS], { snapshot: { systemState: 'starting' } });
    expect(cluster.findings.map(({ kind }) => kind)).not.toContain('job-overdue');
  });

  it('may be skipped if another node runs its job', async () => {
    const primary = TIMERS.replace(/^.*\bskip\.service.*\n/gmu, '').replaceAll('simple.', 'skip.');
    expect(summariesOf(await clusterOf([TIMERS, primary])).join()).not.toContain('Job skip');
  });
});

describe('cron', () => {
  const STOPPED = FAILING_CRON.replace('ActiveState=active', 'ActiveState=inactive').replace(
    /^failure .*\n/mu,
    '',
  );

  it('has one finding for a job that fails on several nodes, and one for a rejected crontab', async () => {
    const cluster = await clusterOf([FAILING_CRON, FAILING_CRON]);
    expect(cluster.headline.verdict).toBe('degraded');
    expect(summariesOf(cluster)).toEqual([
      'Cron job backup has failed on both nodes: exit 1.',
      'cron rejects /etc/cron.d/export on both nodes: bad hour.',
    ]);
  });

  it('tells jobs apart that differ only in a masked path', async () => {
    const answer = FAILING_CRON.replaceAll(
      'pg_dump shop -f /backup/shop.sql',
      'wget https://ex.com/one',
    ).replace(/^\/etc\/cron.d\/backup:.*\n/mu, (line) => line + line.replace('/one', '/two'));
    const rows = jobTable(await clusterOf([answer])).filter((line) => line.startsWith('wget'));
    expect(rows.map((line) => line.split(/ +/u)[1]).toSorted()).toEqual(['failed', 'idle']);
  });

  it("reports a package's job, unless only its test has failed", async () => {
    const packaged = FAILING_CRON.replace('/etc/cron.d/.placeholder', '/etc/cron.d/backup');
    const guarded = packaged.replaceAll('pg_dump shop', 'test -x /usr/bin/pg_dump && pg_dump shop');
    const hasFailed = async (answer: string) =>
      summariesOf(await clusterOf([answer]))
        .join()
        .includes('has failed');
    expect(await hasFailed(packaged)).toBe(true);
    expect(await hasFailed(guarded)).toBe(false);
    expect(await hasFailed(guarded.replace('exit status 1', 'exit status 2'))).toBe(true);
  });

  it('has no finding for exit 1 of a line that begins with a test', async () => {
    const guarded = FAILING_CRON.replaceAll('pg_dump shop', 'test -f /run/primary && pg_dump shop');
    expect(summariesOf(await clusterOf([guarded])).join()).not.toContain('has failed');
  });

  it("is reported if it does not run, unless all jobs are the distribution's", async () => {
    expect(summariesOf(await clusterOf([STOPPED]))).toContain(
      'Cron job backup is overdue on node01: cron is not running.',
    );
    const fresh = await clusterOf([STOPPED.replace(/^.*(?:cron\.d\/|postgres).*\n/gmu, '')]);
    expect([fresh.headline.verdict, jobTable(fresh)]).toEqual(['ok', []]);
  });
});

describe('an account whose jobs cron refuses', () => {
  const REFUSALS = jobsFixture('debian-13-refusals');
  const refusalsIn = async (answer: string) =>
    summariesOf(await clusterOf([answer]))
      .flatMap((summary) => /^cron has refused the jobs of .* on node01: (.*)\.$/u.exec(summary)?.[1] ?? [])
      .toSorted();

  it('has a finding, also without a known job, but not after a later start', async () => {
    expect(REFUSALS).toContain('expired password for user forced');
    expect(await refusalsIn(REFUSALS)).toEqual([
      'pam_access denies denied',
      'the account gone has expired',
      'the password of billing has expired',
      'the password of inactive has expired',
      'there is no account deleted',
    ]);
  });

  it('has the reason in the rows of its jobs', async () => {
    const rows = jobTable(await clusterOf([REFUSALS])).filter((line) => /^(?:report|ls) /u.test(line));
    expect(rows).toEqual([
      expect.stringMatching(/^ls +ran /u),
      expect.stringMatching(/^report +rejected .* the password of billing has expired$/u),
    ]);
  });

  it('has no finding once its crontab is removed, or for a copy of a crontab', async () => {
    const answer = REFUSALS.replace(
      'plasmatop:cron\n',
      '$&edit 1799545622.5 700 (root) DELETE (gone)\n',
    ).replace('(deleted) ORPHAN', '(root.bak) ORPHAN');
    expect((await refusalsIn(answer)).join()).not.toMatch(/gone|no account/u);
  });

  it("has a finding with cronie, which still starts root's jobs in /etc", async () => {
    const answer = jobsFixture('cronie-refusals');
    expect(await refusalsIn(answer)).toEqual([
      'PAM says "Permission denied"',
      'the password of billing has expired',
      'the password of root has expired',
      'there is no account deleted',
      'there is no account nosuch',
    ]);
    expect(jobTable(await clusterOf([answer]))).toContainEqual(expect.stringMatching(/^etcjob +ran /u));
  });

  it('has a finding if the log does not name it', async () => {
    expect(await refusalsIn(jobsFixture('debian-13-no-session'))).toContain(
      'PAM says "Cannot make/remove an entry for the specified session"',
    );
  });
});

it("warns of a timer's job that has logged an error and exited with 0", async () => {
  const cluster = await clusterOf([jobsFixture('hidden-error')], {
    journal: jobsFixture('hidden-error-journal'),
  });
  expect(summariesOf(cluster)).toEqual([
    expect.stringMatching(/^Job db-backup has failed on node01: pg_dump: error/u),
  ]);
  expect(jobTable(cluster).at(-1)).toMatch(/^db-backup +failed .* ago +- +node01/u);
});

describe('the rows', () => {
  it("list the jobs of timers and of cron together, without the distribution's", async () => {
    const cluster = await clusterOf([AFTER_REBOOT], { backup: {} });
    expect(jobTable(cluster).map((line) => line.replace(/ {2,}/gu, ' | '))).toEqual([
      '',
      'JOB | STATE | SCHEDULE | LAST RUN | LAST SUCCESS | NODES | REASON',
      'backup | failed | daily 00:00 | 2 min ago | 2 min ago | node01 | exit 2',
      'nightly | idle | 30 2 * * * | - | - | node01 | -',
      'slow | running | * * * * * | <1 min ago | - | node01 | -',
      'weekly | ran | * * * * * | <1 min ago | - | node01 | -',
    ]);
    expect(jobsJson(cluster).filter(({ isSystem }) => isSystem)).toHaveLength(6);
    const rows = treeRows({ cluster, mode: 'levels', unfolded: new Set(), filter: '' });
    const names = rows.flatMap((row) => ('job' in row && row.job?.name) || []);
    expect(names).toEqual(['backup', 'nightly', 'slow', 'weekly']);
  });

  it("lead the cursor to the job that the header names, and have no row for the job's node", async () => {
    const cluster = await clusterOf([FAILING_CRON.replace('cron.d/export:0 25', 'cron.d/a:0 25')]);
    const rows = treeRows({ cluster, mode: 'levels', unfolded: new Set(), filter: '' });
    expect(causeRow(rows, cluster)).toMatchObject({ kind: 'job', job: { name: 'backup' } });
    expect(rows.map(({ kind }) => kind)).not.toContain('node');
  });
});
