/** Tests what the collector of jobs reads from real answers, and how often it asks. */

import { describe, expect, it } from 'vitest';
import type { NodeJobs } from '../../../../src/model/job-schema.ts';
import { answerAfter, jobsFixture, jobsIn, jobsNode } from '../../../helpers/jobs.ts';
import { makeUnit } from '../../diagnose/world.ts';

const DEBIAN_13 = jobsFixture('debian-13-after-reboot');
const DEBIAN_12 = jobsFixture('debian-12-with-failures');
const CRONIE = jobsFixture('cronie');

const jobIn = ({ jobs }: NodeJobs, name: string) => jobs.find((job) => job.name === name);
const outcomesOf = (jobs: NodeJobs, name: string) => jobIn(jobs, name)?.runs.map(({ outcome }) => outcome);
const missedIn = ({ jobs }: NodeJobs) => jobs.flatMap(({ name, cron }) => (cron?.missedMs ? name : []));

describe('timers', () => {
  it('have their last failure and their last success from an earlier boot', async () => {
    const { schedule, runs = [] } = jobIn(await jobsIn(DEBIAN_13), 'backup') ?? {};
    expect(schedule).toBe('daily 00:00');
    expect(runs.slice(0, 2)).toMatchObject([
      { outcome: 'failed', end: { result: 'exit-code', exitCode: 2 } },
      { outcome: 'ok' },
    ]);
  });

  it('are left out if they are masked, and marked if a package has installed them', async () => {
    const timers = (await jobsIn(DEBIAN_13)).jobs.filter(({ timer }) => timer);
    expect(timers.map(({ name, isPackaged = false }) => [name, isPackaged])).toEqual([
      ['systemd-tmpfiles-clean', true],
      ['backup', false],
      ['fstrim', true],
    ]);
  });

  it.each([
    ['skip', { outcome: 'skipped', condition: 'ConditionPathIsMountPoint=/mnt/usb' }],
    ['execskip', { outcome: 'skipped' }],
    ['dep', { outcome: 'failed', end: { result: 'dependency' } }],
    ['good', { outcome: 'ok' }],
    ['simple', { outcome: 'ok' }],
  ])('have the last run of %s', async (name, run) => {
    expect(jobIn(await jobsIn(jobsFixture('timers')), name)?.runs[0]).toMatchObject(run);
  });

  it('are asked for again if a frequent one has filled the answer', async () => {
    const { node, read } = jobsNode(DEBIAN_13.replace('plasmatop:end', 'more\nplasmatop:end'));
    await read();
    expect(node.asked[1]).toBe('systemd-tmpfiles-clean.service fstrim.service');
  });
});

describe("Debian's cron", () => {
  it('has "ran" without an exit status, and "running" while the process exists', async () => {
    const jobs = await jobsIn(DEBIAN_13);
    expect(outcomesOf(jobs, 'weekly')).toEqual(['ran', 'ran']);
    expect(outcomesOf(jobs, 'slow')).toEqual(['running', 'ran']);
    expect(jobIn(jobs, 'slow.bak')).toBeUndefined();
  });

  it('has failures and successes with -L 5', async () => {
    expect(jobIn(await jobsIn(DEBIAN_12), 'backup')?.runs).toMatchObject([
      { outcome: 'failed', end: { exitCode: 1 } },
    ]);
    expect(outcomesOf(await jobsIn(DEBIAN_12.replace(/^failure .*\n/mu, '')), 'backup')).toEqual(['ok']);
  });

  it('has a rejection until the file changes', async () => {
    const insecure = DEBIAN_12.replace('0 25', '0 2');
    expect((await jobsIn(insecure)).rejections).toMatchObject([
      { source: '/etc/cron.d/export', why: 'bad hour' },
    ]);
    const edited = insecure.replace(/\d+(?= \/etc\/cron.d\/export\n)/u, (time) => `${Number(time) + 9}`);
    expect((await jobsIn(edited)).rejections).toEqual([]);
  });

  it('has a rejection that the journal no longer has, if a number is out of range', async () => {
    expect((await jobsIn(DEBIAN_12.replace(/^other .*\n/gmu, ''))).rejections).toMatchObject([
      { why: 'bad hour' },
    ]);
  });

  describe("with another account's job, which only the log has", () => {
    const LOGGED = DEBIAN_12.replace(/^.*\/etc\/cron.d\/backup.*\n/gmu, '');
    const changed = (path: string, answer = LOGGED) =>
      answer.replace(new RegExp(String.raw`\d+(?= ${path}\n)`, 'u'), '1799541200');
    const edited = (text: string) => LOGGED.replace('plasmatop:cron\n', `$&edit 1799541200.1 9 ${text}\n`);
    const isListed = async (answer: string) => jobIn(await jobsIn(answer), 'pg_dump') !== undefined;

    it('knows its runs', async () => {
      const { schedule, cron, runs } = jobIn(await jobsIn(LOGGED), 'pg_dump') ?? {};
      expect([schedule, cron?.user, runs?.[0]?.outcome]).toEqual([undefined, 'postgres', 'failed']);
    });

    it('keeps it after a change of other crontabs', async () => {
      expect(await isListed(changed('/etc/cron.d/export', changed('/etc/cron.d')))).toBe(true);
      expect(await isListed(changed('/var/spool/cron/crontabs', edited('(bob) REPLACE (bob)')))).toBe(true);
    });

    it.each(['REPLACE', 'DELETE'])('drops it after a %s of its own crontab', async (verb) => {
      expect(await isListed(edited(`(root) ${verb} (postgres)`))).toBe(false);
    });

    it('drops it if a changed file has another version of it, or no job any more', async () => {
      const answer = changed('/etc/cron.d/export');
      expect(await isListed(answer.replace('root /usr/local/bin/export', 'postgres pg_dump b'))).toBe(false);
      expect(await isListed(answer.replace(/^\/etc\/cron.d\/export:.*\n/mu, ''))).toBe(false);
    });

    it('drops it after a change if no account has had a crontab, or if its runs have stopped', async () => {
      const answer = changed('/etc/cron.d');
      expect(await isListed(answer.replace('1799541177 /var', '1799539876 /var'))).toBe(false);
      const twice = answer.replace(/^start 1799541181(.*\n)failure.*\n/mu, '$&start 1799541121$1');
      expect([await isListed(twice), await isListed(answerAfter(twice, 300))]).toEqual([true, false]);
    });

    it('drops it if an earlier reading had it in a file', async () => {
      const { node, read } = jobsNode(DEBIAN_12);
      await read();
      node.nowMs += 60_000;
      node.answer = answerAfter(changed('/etc/cron.d'), 60);
      expect((await read()).jobs.filter(({ cron }) => cron?.user === 'postgres')).toEqual([]);
    });
  });

  it('masks secrets, and keeps the path of the output', async () => {
    const jobs = await jobsIn(DEBIAN_13);
    expect(JSON.stringify(jobs)).not.toContain('hunter');
    expect(jobIn(jobs, 'nightly')?.cron?.output?.path).toBe('/var/log/nightly.log');
  });

  it('knows the home of the account that reads', async () => {
    const answer = DEBIAN_12.replace('+0000 ops', '+0000 postgres /var/lib/postgresql');
    const jobs = await jobsIn(answer.replaceAll('shop.sql', 'shop.sql 2>> ~/b.log'));
    expect(jobIn(jobs, 'backup')?.cron?.output?.path).toBe('/var/lib/postgresql/b.log');
  });

  it('has missed a start only after a delay, and not before the daemon has started', async () => {
    expect(missedIn(await jobsIn(answerAfter(DEBIAN_13, 120)))).toEqual([]);
    const later = answerAfter(DEBIAN_13, 300);
    expect(missedIn(await jobsIn(later))).toEqual(['slow', 'weekly']);
    expect(missedIn(await jobsIn(later.replace('00:30:51 UTC', '00:37:00 UTC')))).toEqual([]);
  });

  it('has missed nothing if starts are not logged, or the log cannot be read', async () => {
    const later = answerAfter(DEBIAN_13, 300);
    expect(missedIn(await jobsIn(later.replace('cron -f', 'cron -f -L 0')))).toEqual([]);
    expect(missedIn(await jobsIn(later.replace(/^(?:alive|start|oldest) .*\n/gmu, '')))).toEqual([]);
  });
});

describe('cronie', () => {
  it('has runs without an exit status, also from a file with a dot in its name', async () => {
    expect(outcomesOf(await jobsIn(CRONIE), 'app.v2')).toEqual(['ran', 'ran']);
  });

  it('has rejections of lines and of files', async () => {
    expect((await jobsIn(CRONIE)).rejections.map(({ source, why }) => `${source}: ${why}`)).toEqual([
      '/etc/cron.d/mixed: bad minute',
      '/etc/cron.d/mode: bad file mode',
    ]);
  });

  it('misses no start of a line that it does not log', async () => {
    const missed = missedIn(await jobsIn(answerAfter(CRONIE, 600)));
    expect([missed.includes('homeless'), missed.includes('quiet')]).toEqual([true, false]);
  });
});

it('sends nothing while nothing happens, and only reads the log after a usual run of cron', async () => {
  const quiet = DEBIAN_13.replace(/^\{.*\n/gmu, '').replace('alive', 'start');
  const { node, read } = jobsNode(quiet);
  const snapshotAt = (stateChangeMs: number) => ({
    snapshot: { atMs: 0, units: [makeUnit('cron', { stateChangeMs })] },
  });
  const first = await read(snapshotAt(1));
  node.nowMs += 70_000;
  expect(await read(snapshotAt(1))).toBe(first);
  node.answer = answerAfter(quiet, 70).replace(/plasmatop:daemon.*(?=plasmatop:cron\n)/su, '');
  expect(jobIn(await read(snapshotAt(2)), 'slow')?.schedule).toBe('* * * * *');
  expect(node.asked).toEqual(['crontabs packages cron timers', 'cron']);
});

it('lists the outputs below /var/log in a command of their own, which a read-only key allows', async () => {
  const { node, read } = jobsNode(
    DEBIAN_13.replaceAll('echo slept', 'echo slept >> /srv/slow.log').replaceAll(
      '&& /bin/weekly',
      '&& /bin/weekly >> /var/log/weekly.log',
    ),
  );
  await read();
  const starts = node.others.flatMap((command) => /find -H (.*?) -maxdepth/u.exec(command)?.[1] ?? []);
  expect(starts.toSorted()).toEqual(['/srv/slow.log', '/var/log/weekly.log']);
});
