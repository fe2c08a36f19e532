/** Real journals of Debian 12, after a typo in a configuration file or the loss of a program. */

import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { parseRecords } from '../../../src/logs/journal-record.ts';
import {
  type AgedLine,
  type FaultOnset,
  sampleOf,
  templateOf,
  withFileLines,
} from '../../../src/logs/new-lines.ts';
import type { Observation, UnitFacts } from '../../../src/model/observation.ts';
import { agedLinesOf } from '../../../src/observe/journal/log-samples.ts';
import { READ_LOG, restartStep } from '../../helpers/screen-text.ts';
import { judged, looked, rounds, seen, silentOn, unit, type World, worldOf } from '../diagnose/world.ts';

/** As if iam had logged it just now. */
const journal = (
  name: string,
  id = `${name}.service`,
  edit = (text: string) => text,
): readonly AgedLine[] => {
  const text = readFileSync(new URL(`../../fixtures/journals/${name}.jsonl`, import.meta.url), 'utf8');
  const newest = JSON.parse(text.slice(0, text.indexOf('\n')));
  const now = { bootId: newest._BOOT_ID, monotonicMs: newest.__MONOTONIC_TIMESTAMP / 1000 };
  return agedLinesOf(parseRecords(edit(text)), { unit: 'iam.service', id }, now);
};

const told = (
  { nowMs }: World,
  node: string,
  read: readonly AgedLine[],
  unwell?: FaultOnset,
): Observation => ({
  kind: 'logSamples',
  node,
  response: [{ unit: 'iam.service', atMs: nowMs, ...sampleOf(read, unwell) }],
});

const down = (facts: Partial<UnitFacts>): World => {
  const world = rounds(rounds(worldOf(3), 3), 3, silentOn('iam@node02'));
  const units = world.topology.services.map(({ name }) => unit(name, name === 'iam' ? facts : {}));
  return looked(world, 'node02', units);
};

const FAILED = { active: 'failed', sub: 'failed', result: 'exit-code', inactiveExitMs: 990_000 };
const logOf = (world: World) => judged(world).causes[0]?.log;

describe('a unit that fails at its start', () => {
  test('gets its own line although the process had exited before journald could look up its invocation', () => {
    const withoutIds = (text: string) => text.replaceAll('_SYSTEMD_INVOCATION_ID', 'OTHER');
    const read = journal('nginx', 'nginx.service', withoutIds);
    const run = read.at(-1)?.line.invocation;
    const failed = down({ ...FAILED, invocation: run });
    const sampled = seen(failed, [told(failed, 'node02', read, { agoMs: undefined, run })]);
    expect(logOf(sampled)).toContain('unexpected "{"');

    // The feed may deliver each line on its own.
    const batches = read.map(({ line }): Observation => {
      const lines = [line.from === 'unit' ? { ...line, invocation: undefined } : line];
      return { kind: 'log', node: 'node02', lines, dropped: 0 };
    });
    expect(logOf(seen(failed, batches))).toContain('unexpected "{"');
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
  ])('gets its own line, and a step by hand before the rerun: %s', (name, id, exitCode, log, first) => {
    const read = journal(name, `${id}.service`);
    const run = read.at(-1)?.line.invocation;
    const failed = down({ ...FAILED, exitCode, invocation: run });
    const world = seen(failed, [told(failed, 'node02', read, { agoMs: undefined, run })]);
    expect(logOf(world)).toContain(log);
    expect(nextSteps(judged(world)).map(({ message }) => message)).toEqual([
      `${first}${first === READ_LOG ? '' : ':'} iam on node02`,
      restartStep('iam', 'node02'),
    ]);
  });

  test('is not explained by an error that it logs at every start', () => {
    const read = journal('sssd').filter(({ line }) => !line.text.includes('parsing'));
    const run = read.at(-1)?.line.invocation;
    const failed = down({ ...FAILED, exitCode: 4, invocation: run });
    const asked = (some: readonly AgedLine[]) =>
      seen(failed, [told(failed, 'node02', some, { agoMs: 100, run })]);
    const alone = asked(read.filter(({ line }) => line.invocation === run));
    expect(logOf(alone)).toContain('keyring');
    expect(logOf(asked(read))).toBeUndefined();
    expect(logOf(seen(alone, [told(alone, 'node01', journal('sssd-peer', 'sssd.service'))]))).toBeUndefined();
  });
});

test('a unit that was killed is another cause than its peer that fails at its start', () => {
  const both = rounds(down({ ...FAILED, exitCode: 1 }), 3, silentOn('iam@node02', 'iam@node03'));
  const killed = { ...FAILED, result: 'signal', exitCode: 9 };
  const units = both.topology.services.map(({ name }) => unit(name, name === 'iam' ? killed : {}));
  const cluster = judged(looked(both, 'node03', units));
  expect(cluster.causes.map(({ where }) => where)).toEqual(['iam on node02', 'iam on node03']);
});

describe('a unit that runs and fails its check', () => {
  const said = (text: string, agoMs: number): AgedLine => ({
    line: { unit: 'iam.service', atMs: -agoMs, priority: 6, text, from: 'unit', invocation: 'a' },
    agoMs,
  });
  const world = down({ invocation: 'a' });
  const read = [
    said('request 7f3a from 10.0.0.7 failed', 60_000),
    said('request beef from 10.0.0.9 failed', 3000),
    said('cannot lock the key store', 2000),
  ];

  test('gets the error that is new since it was healthy', () => {
    expect(logOf(seen(world, [told(world, 'node02', read, { agoMs: 4000, run: 'a' })]))).toBe(
      'cannot lock the key store',
    );
  });

  test('gets a known error, even if it has logged that before', () => {
    const twice = [60_000, 2000].map((agoMs) => said('No space left on device', agoMs));
    expect(logOf(seen(world, [told(world, 'node02', twice, { agoMs: 4000, run: 'a' })]))).toContain(
      'No space',
    );
  });

  test('gets the only error of its log, even if nothing is known to compare it with', () => {
    const only = [said('ERROR licence key was revoked', 30_000)];
    expect(logOf(seen(world, [told(world, 'node02', only, { agoMs: undefined, run: 'a' })]))).toBe(
      'licence key was revoked',
    );
  });

  test('gets it by its peers if the fault is older than the console, and none without them', () => {
    const late = seen(world, [told(world, 'node02', read, { agoMs: undefined, run: 'a' })]);
    expect(logOf(late)).toBeUndefined();
    expect(logOf(seen(late, [told(world, 'node01', read.slice(0, 1))]))).toBe('cannot lock the key store');
  });
});

test('a template keeps names and paths', () => {
  expect(templateOf('Dec 26 12:11:15 181#181: open /etc/a.conf on node02')).toBe('open etc a conf on');
});

test('a failure is explained by the log file, and not by a line of the healthy start', () => {
  const said = (agoMs: number, from: 'unit' | 'systemd', priority: number, text: string): AgedLine => ({
    line: { unit: 'iam.service', atMs: 1e6 - agoMs, priority, text, from, invocation: 'a' },
    agoMs,
  });
  const harmless = "AH00558: apache2: Could not reliably determine the server's fully qualified domain name";
  const log = [
    said(60_000, 'unit', 6, harmless),
    said(59_900, 'systemd', 6, 'Started apache2.service - The Apache HTTP Server.'),
    said(2000, 'unit', 6, harmless),
    said(1000, 'systemd', 4, "apache2.service: Failed with result 'exit-code'."),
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
  const failed = down({ ...FAILED, exitCode: 1, invocation: 'a' });
  const quoted = (read: readonly AgedLine[]) =>
    logOf(seen(failed, [told(failed, 'node02', read, { agoMs: undefined, run: 'a' })]));
  expect(quoted(log)).toBeUndefined();
  expect(quoted(withFileLines(log, [line], 1e6))).toContain('Address already in use');
});
