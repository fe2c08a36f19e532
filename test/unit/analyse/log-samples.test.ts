/**
 * Tests which log line is quoted as the cause when the service iam fails on node02 of a simulated cluster. The
 * fixtures are real journals of Debian 12, after a typo in a configuration file or the loss of an executable.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { addJournalLines, addSummary, newLogHistory } from '../../../src/analyse/log-history/history.ts';
import {
  type AgedLine,
  agedLinesOf,
  type FaultOnset,
  sampleOf,
  withFileLines,
} from '../../../src/analyse/log-samples.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { parseRecords } from '../../../src/logs/journal-record.ts';
import { templateOf } from '../../../src/logs/line-kind.ts';
import type { LogLine, Observation, UnitFacts } from '../../../src/model/observation.ts';
import { journalExcerptOf } from '../../../src/observe/journal/log-samples.ts';
import { READ_LOG, restartStep } from '../../helpers/screen-text.ts';
import {
  afterPolls,
  evaluateWorld,
  makeUnit,
  refuseConnections,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../diagnose/world.ts';

/** Reads a recorded journal as if iam had just logged it. */
const journalFixture = (
  name: string,
  id = `${name}.service`,
  edit = (text: string) => text,
): readonly AgedLine[] => {
  const text = readFileSync(new URL(`../../fixtures/journals/${name}.jsonl`, import.meta.url), 'utf8');
  const newest = JSON.parse(text.slice(0, text.indexOf('\n')));
  const now = { bootId: newest._BOOT_ID, monotonicMs: newest.__MONOTONIC_TIMESTAMP / 1000 };
  return agedLinesOf(
    journalExcerptOf(parseRecords(edit(text)), { unit: 'iam.service', id }, now),
    now.monotonicMs,
  );
};

/** An observation with a log sample of iam. `onset` says when the fault began, and is absent on a healthy node. */
const logSample = (
  { nowMs }: World,
  node: string,
  agedLines: readonly AgedLine[],
  onset?: FaultOnset,
): Observation => ({
  kind: 'logSamples',
  node,
  response: [{ unit: 'iam.service', atMs: nowMs, ...sampleOf(newLogHistory(), agedLines, onset) }],
});

const worldWithIamDown = (facts: Partial<UnitFacts>): World => {
  const world = afterPolls(afterPolls(worldWithNodes(3), 3), 3, refuseConnections('iam@node02'));
  const units = world.topology.services.map(({ name }) => makeUnit(name, name === 'iam' ? facts : {}));
  return withSnapshot(world, 'node02', units);
};

const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', inactiveExitMs: 990_000 };
const quotedLogLine = (world: World) => evaluateWorld(world).causes[0]?.log;

describe('a unit that fails at its start', () => {
  test('the error of a failed start is quoted even if journald recorded no invocation id for the line', () => {
    const withoutIds = (text: string) => text.replaceAll('_SYSTEMD_INVOCATION_ID', 'OTHER');
    const agedLines = journalFixture('nginx', 'nginx.service', withoutIds);
    const run = agedLines.at(-1)?.line.invocation;
    const failed = worldWithIamDown({ ...FAILED, invocation: run });
    const sampled = withObservations(failed, [
      logSample(failed, 'node02', agedLines, { agoMs: undefined, run }),
    ]);
    expect(quotedLogLine(sampled)).toContain('unexpected "{"');

    // The feed may deliver each line on its own.
    const batches = agedLines.map(({ line }): Observation => {
      const lines = [line.from === 'unit' ? { ...line, invocation: undefined } : line];
      return { kind: 'log', node: 'node02', lines, dropped: 0 };
    });
    expect(quotedLogLine(withObservations(failed, batches))).toContain('unexpected "{"');
  });

  test.each([
    [
      'nginx',
      'nginx',
      0,
      'unexpected "{" in /etc/nginx/nginx.conf:1',
      'correct line 1 of /etc/nginx/nginx.conf',
    ],
    [
      'slurmd',
      'slurmd',
      1,
      'Parse error in file /etc/slurm/slurm.conf line 1',
      'correct line 1 of /etc/slurm/slurm.conf',
    ],
    [
      'patroni',
      'patroni@15-shop',
      1,
      'while parsing a flow mapping in "/etc/',
      'correct line 1 of /etc/patroni/15-shop.yml',
    ],
    ['sssd', 'sssd', 4, 'Error while parsing configuration file', READ_LOG],
    ['chrony', 'chrony', 0, 'locate executable /usr/sbin/chronyd', 'restore its program /usr/sbin/chronyd'],
    [
      'redis',
      'redis-server@cart',
      226,
      'redis-server: No such file',
      'restore its program /usr/bin/redis-server',
    ],
  ])(
    'when a unit fails to start, the logged error is quoted and a manual step is suggested before the restart: %s',
    (name, id, exitCode, log, firstStep) => {
      const agedLines = journalFixture(name, `${id}.service`);
      const run = agedLines.at(-1)?.line.invocation;
      const failed = worldWithIamDown({ ...FAILED, exitCode, invocation: run });
      const world = withObservations(failed, [
        logSample(failed, 'node02', agedLines, { agoMs: undefined, run }),
      ]);
      expect(quotedLogLine(world)).toContain(log);
      expect(nextSteps(evaluateWorld(world)).map(({ message }) => message)).toEqual([
        `${firstStep}${firstStep === READ_LOG ? '' : ':'} iam on node02`,
        restartStep('iam', 'node02'),
      ]);
    },
  );

  test('an error that a unit logs at every start is not quoted as the cause of a failed start', () => {
    const agedLines = journalFixture('sssd').filter(({ line }) => !line.text.includes('parsing'));
    const run = agedLines.at(-1)?.line.invocation;
    const failed = worldWithIamDown({ ...FAILED, exitCode: 4, invocation: run });
    const withSample = (sampleLines: readonly AgedLine[]) =>
      withObservations(failed, [logSample(failed, 'node02', sampleLines, { agoMs: 100, run })]);
    const lastRunOnly = withSample(agedLines.filter(({ line }) => line.invocation === run));
    expect(quotedLogLine(lastRunOnly)).toContain('keyring');
    expect(quotedLogLine(withSample(agedLines))).toBeUndefined();
    expect(
      quotedLogLine(
        withObservations(lastRunOnly, [
          logSample(lastRunOnly, 'node01', journalFixture('sssd-peer', 'sssd.service')),
        ]),
      ),
    ).toBeUndefined();
  });
});

test('a killed unit and a peer that fails at its start are reported as separate causes', () => {
  const twoNodesDown = afterPolls(
    worldWithIamDown({ ...FAILED, exitCode: 1 }),
    3,
    refuseConnections('iam@node02', 'iam@node03'),
  );
  const killed = { ...FAILED, result: 'signal', exitCode: 9 };
  const units = twoNodesDown.topology.services.map(({ name }) =>
    makeUnit(name, name === 'iam' ? killed : {}),
  );
  const cluster = evaluateWorld(withSnapshot(twoNodesDown, 'node03', units));
  expect(cluster.causes.map(({ where }) => where)).toEqual(['iam on node02', 'iam on node03']);
});

describe('a unit that runs and fails its check', () => {
  const agedLine = (text: string, agoMs: number): AgedLine => ({
    line: { unit: 'iam.service', atMs: -agoMs, priority: 6, text, from: 'unit', invocation: 'a' },
    agoMs,
  });
  const world = worldWithIamDown({ invocation: 'a' });
  const agedLines = [
    agedLine('request 7f3a from 10.0.0.7 failed', 60_000),
    agedLine('request beef from 10.0.0.9 failed', 3000),
    agedLine('cannot lock the key store', 2000),
  ];

  test('when a running unit fails its check, the quoted error is an error that the unit did not log while healthy', () => {
    expect(
      quotedLogLine(
        withObservations(world, [logSample(world, 'node02', agedLines, { agoMs: 4000, run: 'a' })]),
      ),
    ).toBe('cannot lock the key store');
  });

  test('when a running unit fails its check, "No space left on device" is quoted even if the unit logged that error before the fault', () => {
    const twice = [60_000, 2000].map((agoMs) => agedLine('No space left on device', agoMs));
    expect(
      quotedLogLine(withObservations(world, [logSample(world, 'node02', twice, { agoMs: 4000, run: 'a' })])),
    ).toContain('No space');
  });

  test('if a failing unit has logged a single error, that error is quoted even when the start of the fault is unknown', () => {
    const only = [agedLine('ERROR licence key was revoked', 30_000)];
    expect(
      quotedLogLine(
        withObservations(world, [logSample(world, 'node02', only, { agoMs: undefined, run: 'a' })]),
      ),
    ).toBe('licence key was revoked');
  });

  test('if the start of a fault is unknown, an error that healthy peers do not log is quoted as the cause', () => {
    const withUnknownOnset = withObservations(world, [
      logSample(world, 'node02', agedLines, { agoMs: undefined, run: 'a' }),
    ]);
    expect(quotedLogLine(withUnknownOnset)).toBeUndefined();
    expect(
      quotedLogLine(withObservations(withUnknownOnset, [logSample(world, 'node01', agedLines.slice(0, 1))])),
    ).toBe('cannot lock the key store');
  });
});

test('the template of a log line keeps words and path segments, and drops dates and numbers', () => {
  expect(templateOf('Dec 26 12:11:15 181#181: open /etc/a.conf on node02')).toBe('open etc a conf on');
});

test('a failed unit is explained by the error in its log file, not by a warning that it also logged when healthy', () => {
  const agedLine = (agoMs: number, from: 'unit' | 'systemd', priority: number, text: string): AgedLine => ({
    line: { unit: 'iam.service', atMs: 1e6 - agoMs, priority, text, from, invocation: 'a' },
    agoMs,
  });
  const harmless = "AH00558: apache2: Could not reliably determine the server's fully qualified domain name";
  const log = [
    agedLine(60_000, 'unit', 6, harmless),
    agedLine(59_900, 'systemd', 6, 'Started apache2.service - The Apache HTTP Server.'),
    agedLine(2000, 'unit', 6, harmless),
    agedLine(1000, 'systemd', 4, "apache2.service: Failed with result 'exit-code'."),
  ];
  const text = '(98)Address already in use: AH00072: make_sock: could not bind to address [::]:8090';
  const line = {
    unit: 'iam.service',
    atMs: 1e6 - 1500,
    priority: 6,
    text,
    from: 'unit',
    file: '/e.log',
  } as const;
  const failed = worldWithIamDown({ ...FAILED, exitCode: 1, invocation: 'a' });
  const quoteFor = (agedLines: readonly AgedLine[]) =>
    quotedLogLine(
      withObservations(failed, [logSample(failed, 'node02', agedLines, { agoMs: undefined, run: 'a' })]),
    );
  expect(quoteFor(log)).toBeUndefined();
  expect(quoteFor(withFileLines(log, [line], 1e6))).toContain('Address already in use');
});

test('gives a line of a file to the next run only if its time may have been rounded down', () => {
  const common = { unit: 'db.service', priority: 6, text: '' };
  const log = [1000, 5900].map((atMs) => ({
    line: { ...common, atMs, from: 'systemd', invocation: `run at ${atMs}` } as const,
    agoMs: 0,
  }));
  const runOf = (atMs: number) =>
    withFileLines(log, [{ ...common, atMs, from: 'unit', file: '/db.log' }], 1e6).find(
      ({ line }) => line.file,
    )?.line.invocation;
  expect([5000, 5250].map(runOf)).toEqual(['run at 5900', 'run at 1000']);
});

test.each([
  ['Started db.service.', 1],
  ['db.service: start operation timed out. Terminating.', undefined],
])('the lines of a run are usual only if its start has ended well (%s)', (end, usualCount) => {
  const common = { unit: 'db.service', priority: 6, invocation: 'a' };
  const log = [
    { ...common, from: 'systemd', atMs: 1000, text: 'Starting db.service...' },
    { ...common, from: 'unit', atMs: 2000, text: 'error: cannot join' },
    { ...common, from: 'systemd', atMs: 3000, text: end },
  ] as const;
  const agedLines = log.map((line) => ({ line, agoMs: 60_000 - line.atMs }));
  expect(sampleOf(newLogHistory(), agedLines, { agoMs: 1000, run: 'a' }).usual?.length).toBe(usualCount);
});

describe('the lines that good starts have too', () => {
  const NOW_MS = 1e9;
  /** systemd 257 has logged these two remarks. The first comes from the process that prepares the command. */
  const UNSET = 'iam.service: Referenced but unset environment variable evaluates to an empty string: OPTS';
  const UNSAFE =
    "/etc/systemd/system/iam.service:2: Unit uses KillMode=none. This is unsafe, as it disables systemd's process lifecycle management for the service.";
  const NO_PLUGINS = 'cannot open /etc/iam/plugins.d: No such file or directory';
  const NO_CACHE = 'error: the cache of keys is invalid';
  const SCHEMA = 'ERROR schema version 12 is newer than this release';

  const lineOf = (
    invocation: string,
    agoS: number,
    text: string,
    fields: Partial<LogLine> = {},
  ): LogLine => ({
    unit: 'iam.service',
    atMs: NOW_MS - agoS * 1000,
    priority: 6,
    from: 'unit',
    invocation,
    text,
    ...fields,
  });
  const startOf = (run: string, agoS: number, texts: readonly string[]): readonly LogLine[] => [
    lineOf(run, agoS, 'Started iam.service.', { from: 'systemd' }),
    lineOf(run, agoS - 0.05, UNSET, { priority: 4 }),
    ...texts.map((text) => lineOf(run, agoS - 0.1, text)),
  ];
  const failureOf = (run: string, agoS: number): LogLine =>
    lineOf(run, agoS, "iam.service: Failed with result 'exit-code'.", { from: 'systemd', priority: 4 });
  const stopOf = (run: string, agoS: number): LogLine =>
    lineOf(run, agoS, 'Stopping iam.service...', { from: 'systemd' });
  const failedRun = (...texts: readonly string[]) => [...startOf('bad', 2, texts), failureOf('bad', 1.8)];

  const quoteFor = (lines: readonly LogLine[], history = newLogHistory()) => {
    const failed = worldWithIamDown({ ...FAILED, exitCode: 1, invocation: 'bad' });
    const agedLines = lines.map((line) => ({ line, agoMs: NOW_MS - line.atMs }));
    const sample = {
      unit: 'iam.service',
      atMs: failed.nowMs,
      ...sampleOf(history, agedLines, { run: 'bad' }),
    };
    return quotedLogLine(
      withObservations(failed, [{ kind: 'logSamples', node: 'node02', response: [sample] }]),
    );
  };

  test('a remark of systemd is no cause, even at the first start', () => {
    expect(quoteFor(failedRun('the licence ran out on Friday'))).toBeUndefined();
  });

  test.each([
    ['was stopped', [stopOf('good', 10)]],
    ['crashed after two minutes', [failureOf('good', 10)]],
    [
      'had a remark on its unit file',
      [lineOf('good', 120, UNSAFE, { from: 'systemd', priority: 4 }), stopOf('good', 10)],
    ],
  ])('the errors of a good start displace no new one, if that run %s', (_, end) => {
    const harmless = [NO_CACHE, NO_PLUGINS];
    expect(quoteFor([...startOf('good', 130, harmless), ...end, ...failedRun(...harmless, SCHEMA)])).toBe(
      'schema version 12 is newer than this release',
    );
  });

  test('a known error of a good start is quoted if the failed run has no other', () => {
    expect(
      quoteFor([...startOf('good', 130, [NO_PLUGINS]), stopOf('good', 10), ...failedRun(NO_PLUGINS)]),
    ).toBe(NO_PLUGINS);
  });

  test('a start that has failed after half a minute was not a good one', () => {
    const lines = [...startOf('slow', 40, [NO_CACHE]), failureOf('slow', 10), ...failedRun(NO_CACHE)];
    expect(quoteFor(lines)).toBe('the cache of keys is invalid');
  });

  test('an error that a run has logged from its start until its end is no line of a good start', () => {
    const retries = [90, 50, 11].map((agoS) => lineOf('slow', agoS, NO_CACHE));
    const lines = [...startOf('slow', 130, [NO_CACHE]), ...retries, failureOf('slow', 10)];
    expect(quoteFor([...lines, ...failedRun(NO_CACHE)])).toBe('the cache of keys is invalid');
  });

  test('a good start counts although only the summary of the journal reaches back to it', () => {
    const history = newLogHistory();
    const episodes = [...startOf('good', 90_000, [NO_CACHE]), stopOf('good', 10)].map(
      ({ invocation: _, ...line }) => ({ line, count: 1, lastMs: line.atMs }),
    );
    addSummary(history, { kind: 'journal-summary', untilMs: NOW_MS, episodes });
    expect(quoteFor(failedRun(NO_CACHE, SCHEMA))).toContain('cache');
    expect(quoteFor(failedRun(NO_CACHE, SCHEMA), history)).toContain('schema');
  });

  test('a long restart loop displaces no good start, and does not make its own error usual', () => {
    const history = newLogHistory();
    const loop = Array.from({ length: 600 }, (_, index) => [
      ...startOf(`run ${index}`, 3005 - 5 * index, [NO_CACHE, SCHEMA]),
      failureOf(`run ${index}`, 3004 - 5 * index),
    ]);
    const lines = [...startOf('good', 9000, [NO_CACHE]), stopOf('good', 3010), ...loop.flat()];
    addJournalLines(history, { kind: 'journal-lines', lines, logs: new Map() });
    expect(quoteFor([...lines.slice(-50), ...failedRun(NO_CACHE, SCHEMA)], history)).toContain('schema');
  });
});
