/**
 * Tests the parsers of `systemctl show` and `list-jobs` on all recorded outputs: unchanged, with noise, truncated
 * and with odd values.
 */
import { readdirSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { linesOf } from '../../../../src/observe/collect/parts.ts';
import { parseJobs } from '../../../../src/observe/systemd/snapshot.ts';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { caseCount } from '../../../helpers/cases.ts';

const directory = new URL('../../../fixtures/systemd/', import.meta.url);
const readFixture = (name: string): string => readFileSync(new URL(name, directory), 'utf8');

/** File → its content: units as `Id ActiveState/SubState Result job N`, and jobs as printed if it lists any. */
type Manifest = Readonly<
  Record<string, { readonly units: readonly string[]; readonly jobs?: readonly string[] }>
>;
const manifest = JSON.parse(readFixture('manifest.json')) as Manifest;

const unitText = ({ unit, active, sub, result, job }: UnitFacts): string =>
  [unit, `${active}/${sub}`, result, job === undefined ? '' : `job ${job}`]
    .filter((word) => word !== '')
    .join(' ');
const jobSummary = (text: string): readonly string[] | undefined =>
  parseJobs(linesOf(text))?.map(({ id, unit, type, state }) => `${id} ${unit} ${type} ${state}`);

describe('recorded systemctl outputs', () => {
  it('the manifest lists every recorded output of systemctl show and list-jobs', () => {
    const files = readdirSync(directory).filter((name) => name.endsWith('.out'));
    expect(files.filter((name) => !/journal|clock|unit-list|unit-contents/u.test(name)).toSorted()).toEqual(
      Object.keys(manifest).toSorted(),
    );
  });

  it.each(Object.entries(manifest))(
    'a recorded systemctl output yields the units and jobs listed in the manifest: %s',
    (name, { units, jobs }) => {
      const text = readFixture(name);
      expect(parseShow(text).map(unitText)).toEqual(units);
      expect(jobSummary(text)).toEqual(jobs);
    },
  );
});

const unitFixtures = Object.keys(manifest).filter((name) => (manifest[name]?.units.length ?? 0) > 0);
const jobFixtures = Object.keys(manifest).filter((name) => manifest[name]?.jobs !== undefined);

/** What login scripts, systemctl's own warnings and older versions put between the lines. */
const NOISE = [
  'Welcome to node01!',
  '',
  'Last login: Mon Nov 23 09:00:00 2026 from 10.77.0.1',
  'Warning: The unit file, source configuration file or drop-ins of chainfire.service changed on disk.',
  "Run 'systemctl daemon-reload' to reload units.",
  '\u001b[1;31m*** authorised use only ***\u001b[0m',
  'bash: warning: setlocale: LC_ALL: cannot change locale (xx_XX.UTF-8)',
  'NUL\u0000NUL',
  'SomethingNew=of a later systemd',
  'ActiveEnterTimestamp=n/a',
  '=',
  'A==B',
  '\u2028',
];

/** Each of these facts must be in `whole`. Facts may be missing. */
const expectSubsetOf = (facts: readonly UnitFacts[], whole: readonly UnitFacts[]): void => {
  const known = new Map(whole.map((unit) => [unit.unit, unit]));
  for (const unit of facts) {
    const presentFields = Object.entries(unit).filter(([, value]) => value !== '' && value !== undefined);
    expect(known.get(unit.unit)).toMatchObject(Object.fromEntries(presentFields));
  }
};

/** Numbers must be finite and not negative, and strings short and printable. */
const expectSafeValues = (unit: UnitFacts): void => {
  for (const value of Object.values(unit)) {
    if (typeof value === 'number') expect(Number.isFinite(value) && value >= 0).toBe(true);
    if (typeof value !== 'string') continue;
    expect(value).not.toMatch(/[\u0000-\u001f\u007f-\u009f\u202e]/u);
    expect(value.length).toBeLessThanOrEqual(200);
  }
};

const randomNoise = fc.array(fc.tuple(fc.nat(400), fc.constantFrom(...NOISE)), { maxLength: 8 });
const withNoise = (text: string, noise: readonly (readonly [number, string])[]): string => {
  const lines = text.split('\n');
  for (const [position, line] of noise) lines.splice(position % lines.length, 0, line);
  return lines.join('\n');
};

describe('systemctl show outputs with noise lines', () => {
  it('parseShow returns no wrong value, wherever noise is inserted or the text is truncated', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...unitFixtures),
        randomNoise,
        fc.boolean(),
        fc.double({ min: 0, max: 1, noNaN: true }),
        (name, noise, crlf, share) => {
          const whole = withNoise(readFixture(name), noise);
          const text = crlf ? whole.replaceAll('\n', '\r\n') : whole;
          const truncated = text.slice(0, Math.floor(text.length * share));
          expectSubsetOf(parseShow(text), parseShow(readFixture(name)));
          expectSubsetOf(parseShow(truncated), parseShow(readFixture(name)));
        },
      ),
      { numRuns: caseCount(400) },
    );
  });

  it('non-empty noise lines in the output of systemctl show do not change the parsed units', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(...unitFixtures),
        randomNoise.map((noise) => noise.filter(([, line]) => line !== '')),
        (name, noise) => {
          expect(parseShow(withNoise(readFixture(name), noise))).toEqual(parseShow(readFixture(name)));
        },
      ),
    );
  });

  it('parseShow leaves out a unit whose last line is cut off', () => {
    for (const name of unitFixtures) {
      const text = readFixture(name).trimEnd();
      const last = /^Id=(.*)$/mu.exec(text.split('\n\n').at(-1) ?? '')?.[1];
      if (last === undefined) continue;
      expect(parseShow(`${text}\n`).at(-1)?.unit).toBe(last);
      expect(parseShow(text.slice(0, -1)).map(({ unit }) => unit)).not.toContain(last);
    }
  });

  it('parseShow returns no control characters or non-finite numbers, whatever the property values', async () => {
    const value = fc.oneof(
      fc.string({ unit: 'binary' }).map((text) => text.replaceAll('\n', '')),
      fc.constantFrom('', '0', 'n/a', '[not set]', 'infinity', '18446744073709551615', '-1', '1e308', 'NaN'),
      fc.integer().map(String),
      fc.constant('9'.repeat(500)),
      fc.constant('\u001b]0;owned\u0007\u001b[2J\u202e'),
    );
    await fc.assert(
      fc.property(
        fc.constantFrom(...unitFixtures),
        fc.array(fc.tuple(fc.nat(400), value)),
        (name, changes) => {
          const lines = readFixture(name).split('\n');
          for (const [position, next] of changes) {
            const index = position % lines.length;
            lines[index] = (lines[index] ?? '').replace(/=.*$/u, () => `=${next}`);
          }
          for (const unit of parseShow(lines.join('\n'))) expectSafeValues(unit);
        },
      ),
    );
  });
});

describe('a recorded list of jobs', () => {
  it('a list of systemd jobs is read correctly despite noise and CRLF', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(...jobFixtures), randomNoise, fc.boolean(), (name, noise, crlf) => {
        const text = withNoise(readFixture(name), noise);
        expect(jobSummary(crlf ? text.replaceAll('\n', '\r\n') : text)).toEqual(manifest[name]?.jobs);
      }),
    );
  });

  it('parseJobs returns undefined for a missing or incomplete list of jobs', () => {
    expect(parseJobs([])).toBeUndefined();
    expect(parseJobs([''])).toBeUndefined();
    expect(parseJobs(['Failed to list jobs: Access denied'])).toBeUndefined();
    expect(parseJobs(['2 a.service start running', '', '2 jobs listed.'])).toBeUndefined();
  });

  it('parseJobs reads a list of jobs in the format of systemd 239', () => {
    const old = ['JOB UNIT                 TYPE  STATE  ', ' 62 chainfire.service    start running'];
    expect(parseJobs([...old, '  7 multi-user.target    start waiting', '', '2 jobs listed.'])).toEqual([
      { id: 62, unit: 'chainfire.service', type: 'start', state: 'running' },
      { id: 7, unit: 'multi-user.target', type: 'start', state: 'waiting' },
    ]);
  });

  it('parseJobs never throws on random text, and returns unit names without control characters', async () => {
    await fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary' })), fc.string({ unit: 'binary' }), (lines, name) => {
        const jobs = parseJobs([...lines, `1 ${name}.service start waiting`]) ?? [];
        for (const { unit } of jobs) expect(unit).not.toMatch(/[\u0000-\u001f\u007f-\u009f]/u);
      }),
    );
  });
});
