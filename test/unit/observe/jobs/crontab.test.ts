/** Tests the parsing of crontabs, and the search for errors in the output of their jobs. */

import { describe, expect, it } from 'vitest';
import { fileEntries } from '../../../../src/logs/file-lines.ts';
import { redactCronCommand } from '../../../../src/observe/jobs/cron-command.ts';
import { jobKey } from '../../../../src/observe/jobs/cron-log.ts';
import {
  isGuarded,
  lastDueTimes,
  outputPathOf,
  parseCrontab,
  rangeErrorOf,
} from '../../../../src/observe/jobs/crontab.ts';
import { errorOfRun } from '../../../../src/observe/jobs/run-error.ts';

it('finds a command in the log, where cron has escaped it and cut off its input', () => {
  const [entry] = parseCrontab('/etc/cron.d/x', [String.raw`* * * * * root date +\%F "${'é'}" % stdin text`]);
  expect(jobKey('root', entry?.command ?? '')).toBe(jobKey('root', String.raw`date +%F "\303\251" `));
});

it.each([
  ['0 3 * * *', 0, '2027-01-09T03:00:00Z'],
  ['0 1 * * *', 3_600_000, '2027-01-10T00:00:00Z'],
  ['0 4 1 * 5', 0, '2027-01-08T04:00:00Z'],
  ['0 4 */2 * mon', 0, '2026-12-21T04:00:00Z'],
  ['@reboot', 0, undefined],
  ['0~30 * * * *', 0, undefined],
])('knows when %s was last due', (schedule, zoneMs, time) => {
  expect(lastDueTimes(schedule, Date.parse('2027-01-10T00:12:30Z'), zoneMs)[0]).toBe(
    time && Date.parse(time),
  );
});

it('does not take a large step for a number out of range', () => {
  expect(['*/60 * * * *', '0 24 * * *', '@daily'].map(rangeErrorOf)).toEqual([
    undefined,
    'bad hour',
    undefined,
  ]);
});

it.each([
  ['job >> /var/log/x.log 2>&1', '/var/log/x.log'],
  ['job &>>/srv/job.txt', '/srv/job.txt'],
  ['pg_dump shop > /backup/shop.sql 2>> /var/log/dump.err', '/var/log/dump.err'],
  ['job 2>&1 | tee -a /var/log/x.log', '/var/log/x.log'],
  ['pg_dump shop > /backup/shop.sql', undefined],
  ['job >/dev/null 2>&1', undefined],
  ['job >> /var/log/x-$(date +%F).log 2>&1', undefined],
])('finds the output of %s', (command, path) => expect(outputPathOf(command)).toBe(path));

it.each([
  ['b >> ~/b.log', '/home/ops/b.log', undefined],
  ['b >> "$HOME/b.log" 2>&1', '/home/ops/b.log', undefined],
  ['b 2>&1 | tee -a b.log', '/home/ops/b.log', undefined],
  ['cd ~/app; ./b >> ./b.log', '/home/ops/app/b.log', undefined],
  ['cd /srv/app && ./b >> log/cron.log', '/srv/app/log/cron.log', '/srv/app/log/cron.log'],
  ['cd /srv && cd $APP && ./b >> b.log', undefined, undefined],
  ['b >> ~bob/b.log 2>&1', undefined, undefined],
  ['b >> $LOGS/b.log 2>&1', undefined, undefined],
])('resolves the output of %s, with and without a home', (command, ...paths) => {
  expect([outputPathOf(command, '/home/ops'), outputPathOf(command)]).toEqual(paths);
});

it.each([
  ['wget https://ex.com/cron/xkqzhwpfmvbt', 'wget https://ex.com/***'],
  ['curl https://h/c.php?a=1&Zx81token', 'curl https://h/***'],
  [
    'curl "https://h:8443/c.php?a=1&b=Zx81token" >/dev/null 2>&1',
    'curl "https://h:8443/***" >/dev/null 2>&1',
  ],
  ['curl h/c.php?a=1&Zx81token&other', 'curl ***&***&***'],
  ['curl https://h/ping&&backup&>/var/log/b.log', 'curl https://h/***&&backup&>/var/log/b.log'],
])('masks %s', (command, masked) => expect(redactCronCommand(command)).toBe(masked));

it('tells a test of the day from a test of the installation', () => {
  expect(
    ['[ $(date +%u) = 7 ] && job', 'test -x /bin/job && job', 'cd /srv && job'].map((line) =>
      isGuarded(line),
    ),
  ).toEqual([true, false, false]);
});

describe('the error of the last run', () => {
  const startMs = Date.parse('2027-01-10T03:00:01Z');
  const errorIn = (texts: readonly string[], writtenMs = startMs + 5000, isOk = false) => {
    const entries = fileEntries(
      { path: '/var/log/x.log', unit: 'cron.service', writtenMs, zone: '+0000' },
      texts,
    );
    return errorOfRun(
      entries.map(({ line }) => line),
      { startMs, isOk },
    );
  };
  const ERROR = "cp: cannot create regular file '/srv/exports/hosts.csv': No such file or directory";
  const run = (day: string, ...texts: readonly string[]) =>
    ['starting', ...texts, 'finished'].map((text) => `2027-01-${day} 03:00:02 ${text}`);

  it('is the one with which a log without dates ends', () => {
    expect(errorIn(['exported 1 host', ERROR])).toBe(ERROR);
    expect(errorIn([ERROR, ERROR])).toBe(ERROR);
  });

  it('is over once a later run has logged as usual, or has logged nothing', () => {
    expect(errorIn(['exported 1 host', ERROR, 'exported 1 host'])).toBeUndefined();
    expect(errorIn([ERROR, ERROR, 'export done'])).toBeUndefined();
    expect(errorIn(['export done', ERROR, 'export done', 'export done'])).toBeUndefined();
    expect(errorIn(['starting', 'done', 'starting', ERROR, 'starting', 'done'])).toBeUndefined();
    expect(errorIn([ERROR], startMs - 86_400_000)).toBeUndefined();
    expect(errorIn([...run('08'), ...run('09', ERROR), ...run('10')])).toBeUndefined();
  });

  it("is not excused by the script's closing line, unless every run has it", () => {
    const [tar, end] = ['tar: Exiting with failure status due to previous errors', 'Backup finished'];
    const rsync = 'rsync error: some files/attrs were not transferred (see previous errors) (code 23)';
    expect(errorIn([tar, end])).toBe(tar);
    expect(errorIn([end, end, tar, end])).toBe(tar);
    expect(errorIn([end, end, tar, end, tar, end])).toBe(tar);
    expect(errorIn([rsync, 'Backup not completed', rsync, 'Backup not completed'])).toBe(rsync);
    expect(errorIn([tar, end, tar, end])).toBeUndefined();
  });

  it('counts in the middle of a run for as long as it lasts, unless the first run had it too', () => {
    expect(errorIn([...run('08'), ...run('09'), ...run('10', ERROR)])).toBe(ERROR);
    expect(errorIn([...run('08'), ...run('09', ERROR), ...run('10', ERROR)])).toBe(ERROR);
    expect(errorIn([...run('08', ERROR), ...run('09', ERROR), ...run('10', ERROR)])).toBeUndefined();
  });

  it.each([
    'Deleted 12 expired sessions',
    'Dropped 2 old partitions',
    'Checked 40 files, 0 missing',
    'Cleaned up failed jobs table',
  ])('is not "%s", even in a new log', (text) => {
    expect([errorIn([text]), errorIn([text, text])]).toEqual([undefined, undefined]);
  });

  it('needs more than words if earlier runs had it too, or if the run has succeeded', () => {
    const text = 'found 3 invalid addresses';
    expect(errorIn(['exported 1 host', text])).toBe(text);
    expect(errorIn([text, text])).toBeUndefined();
    expect(errorIn(['exported 1 host', text], undefined, true)).toBeUndefined();
    expect(errorIn([...run('08'), ...run('09'), ...run('10', text)], undefined, true)).toBeUndefined();
    expect(errorIn([ERROR], undefined, true)).toBe(ERROR);
    const withLevel = [...run('08'), ...run('09'), ...run('10', 'ERROR upload incomplete')];
    expect(errorIn(withLevel, undefined, true)).toContain('upload incomplete');
  });

  it.each([
    '/bin/sh: 1: restic: not found',
    'pg_dump: error: database "shop" does not exist',
    'ERROR no snapshot',
    'Backup failed',
  ])('is "%s" in every run that has it', (text) => {
    expect(errorIn([text, text])).toBeDefined();
  });

  it('is not a summary without errors', () => {
    expect(errorIn(['copied 12 files, 0 errors'])).toBeUndefined();
  });
});
