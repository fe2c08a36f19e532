/** Judges what systemd 257 answered about units that are active and do no work, and about their innocent neighbours. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { builtinTopology } from '../../../src/config/topology/builtin.ts';
import { nextSteps } from '../../../src/diagnose/next-steps.ts';
import { reasonText } from '../../../src/diagnose/reasons/text.ts';
import { parseSnapshot } from '../../../src/observe/systemd/snapshot.ts';
import { instanceIn, judged, looked, rounds, worldOf } from './world.ts';

const answer = readFileSync(
  new URL('../../fixtures/systemd/active-not-alive/trixie.txt', import.meta.url),
  'utf8',
);
const names = [...answer.matchAll(/^Id=(.*\.service)$/gmu)].map(([, name = '']) => name);
const parsed = parseSnapshot(answer, names, 0, ['any.timer']);

/** A node on which fiberlb has no check, and the facts of this unit. */
const worldWith = (name: string) => {
  const found = parsed.ok ? parsed.snapshot.units.find(({ unit }) => unit === `${name}.service`) : undefined;
  if (found === undefined) throw new Error(`no ${name}`);
  const builtin = builtinTopology();
  const services = builtin.services.map((one) => (one.name === 'fiberlb' ? { ...one, checks: [] } : one));
  const world = rounds(worldOf(1, undefined, { ...builtin, services }), 3);
  return looked(world, 'node01', [{ ...found, unit: 'fiberlb.service' }], 6_628_810);
};

const GONE = 'active, but its main process is gone';

it.each([
  ...['no-first-run', 'no-first-end', 'no-such-day', 'remains', 'daily-remains'].map((name) => [
    name,
    `degraded ${name}.timer will not fire again`,
  ]),
  ...['once', 'once-remains', 'past-date', 'fine', 'busy', 'by-hand', 'two-timers'].map((name) => [
    name,
    'ok',
  ]),
  ['killed', `degraded ${GONE}`],
  ['quitter', `degraded ${GONE}`],
  ['terminated', `down ${GONE}`],
  ['launcher', 'ok'],
  ['forks', 'ok'],
])('%s is %s', (name = '', expected) => {
  const { verdict, reason } = instanceIn(worldWith(name), 'fiberlb@node01');
  expect(`${verdict} ${reasonText(reason)}`.trim()).toBe(expected);
});

it.each([
  ['no-first-run', /^give its timer a next time/u],
  ['remains', /^remove RemainAfterExit=yes/u],
  ['killed', /^restart fiberlb/u],
])('has a step for %s', (name, words) => {
  expect(nextSteps(judged(worldWith(name)))[0]?.message).toMatch(words);
});
