/**
 * Tests the verdict on units that systemd calls active although they do no work: timers that never fire again, and
 * services whose main process is gone. The names in the tables are units in recorded output of systemd 257.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import { parseSnapshot } from '../../../src/observe/systemd/snapshot.ts';
import { afterPolls, evaluateWorld, instanceStateIn, withSnapshot, worldWithTopology } from './world.ts';

const recordedOutput = readFileSync(
  new URL('../../fixtures/systemd/active-not-alive/trixie.txt', import.meta.url),
  'utf8',
);
/** The node's monotonic clock at the time of the recording. */
const RECORDED_CLOCK_MS = 6_628_810;
const unitNames = [...recordedOutput.matchAll(/^Id=(.*\.service)$/gmu)].map(([, name = '']) => name);
const parsed = parseSnapshot(recordedOutput, unitNames, 0, ['any.timer']);

/** One node on which the service fiberlb has no checks, and has the state of this recorded unit. */
const worldWithRecordedUnit = (name: string) => {
  const found = parsed.ok ? parsed.snapshot.units.find(({ unit }) => unit === `${name}.service`) : undefined;
  if (found === undefined) throw new Error(`no ${name}`);
  const builtin = builtinTopology();
  const services = builtin.services.map((one) => (one.name === 'fiberlb' ? { ...one, checks: [] } : one));
  const world = afterPolls(worldWithTopology({ ...builtin, services }, { nodes: 1 }), 3);
  return withSnapshot(world, 'node01', [{ ...found, unit: 'fiberlb.service' }], RECORDED_CLOCK_MS);
};

const PROCESS_GONE = 'active, but its main process is gone';

it.each([
  ...['no-first-run', 'no-first-end', 'no-such-day', 'remains', 'daily-remains'].map((name) => [
    name,
    `degraded ${name}.timer will not fire again`,
  ]),
  ...['once', 'once-remains', 'past-date', 'fine', 'busy', 'by-hand', 'two-timers'].map((name) => [
    name,
    'ok',
  ]),
  ['killed', `degraded ${PROCESS_GONE}`],
  ['quitter', `degraded ${PROCESS_GONE}`],
  ['terminated', `down ${PROCESS_GONE}`],
  ['launcher', 'ok'],
  ['forks', 'ok'],
])('evaluates the recorded unit %s as "%s"', (name = '', expected) => {
  const { verdict, reason } = instanceStateIn(worldWithRecordedUnit(name), 'fiberlb@node01');
  expect(`${verdict} ${reasonText(reason)}`.trim()).toBe(expected);
});

it.each([
  ['no-first-run', /^give its timer a next time/u],
  ['remains', /^remove RemainAfterExit=yes/u],
  ['killed', /^restart fiberlb/u],
])(
  'proposes the matching remedy for a unit that looks active but does no work (fixture %s)',
  (name, expectedStep) => {
    expect(nextSteps(evaluateWorld(worldWithRecordedUnit(name)))[0]?.message).toMatch(expectedStep);
  },
);
