/** Tests that a clean stop counts as somebody's decision, which neither a plain yes nor the fix undoes. */

import { describe, expect, it } from 'vitest';
import { hasProvedStep } from '../../../../src/act/plan/fix-steps.ts';
import { planRequest } from '../../../../src/act/rollout/fix.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation, UnitFacts } from '../../../../src/model/observation.ts';
import { startedUnits } from '../../../../src/model/planned-change.ts';
import { reportingRoles, WITH_ROLES } from './situations.ts';
import { FAILED, ownStopOf, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const NOW_MS = 600_000;
const HAS_RUN = { inactiveExitMs: 1000, activeEnterMs: 2000 };
const HAZARD = 'app on node01 was stopped, and somebody may need it to stay down';

/** The times of a unit that began to go down at `fromMs` on the node's clock, and was down at `toMs`. */
const ended = (fromMs: number, toMs = fromMs + 100): Partial<UnitFacts> => ({
  ...HAS_RUN,
  activeExitMs: fromMs,
  inactiveEnterMs: toMs,
});
const stopped = (fromMs = 590_000, toMs?: number): Partial<UnitFacts> => ({
  ...STOPPED,
  ...ended(fromMs, toMs),
});
const crashed = (atMs = 590_000): Partial<UnitFacts> => ({ ...FAILED, ...ended(atMs) });
const backSince = (upMs: number, downMs: number): Partial<UnitFacts> => ({
  ...ended(downMs),
  inactiveExitMs: upMs,
  activeEnterMs: upMs,
});

const clusterWith = (unit: Partial<UnitFacts>, setup: Setup = {}) =>
  smallCluster({
    nodes: 1,
    snapshot: { monotonicMs: NOW_MS, systemState: 'running' },
    ...setup,
    units: { 'app@node01': unit, ...setup.units },
  });

const hazardsOfStart = (unit: Partial<UnitFacts>, setup?: Setup) =>
  planOn(clusterWith(unit, setup), 'start').hazards ?? [];

const sudoLog = (command: string, atMs = clusterWith({}).atMs - 10_000): Observation => ({
  kind: 'changes',
  node: 'node01',
  response: { atMs, hasJournal: true, changes: [{ kind: 'sudo', atMs, who: 'mara', command }] },
});

describe('a stop that no log attributes to anybody', () => {
  it.each<[string, Partial<UnitFacts>, Setup]>([
    ['the only instance', stopped(), {}],
    ['one instance of two', stopped(), { nodes: 2 }],
    ['a program that reports SIGTERM as an error', { ...crashed(), execMainCode: 1, exitCode: 143 }, {}],
    ['a program that systemd had to kill', { ...crashed(), result: 'timeout' }, {}],
    ['a part of the operating system', stopped(), { services: { app: { system: true } } }],
  ])('of %s is undone only with the name, and never by the fix', (_, unit, setup) => {
    const cluster = clusterWith(unit, setup);
    for (const verb of ['start', 'restart'] as const)
      expect(planOn(cluster, verb)).toMatchObject({ confirmationText: 'app', hazards: [HAZARD] });
    expect(planRequest({ verb: 'fix', cluster, sudo: false }).steps).toEqual([]);
  });

  it('is undone by a reboot too', () => {
    expect(planOn(clusterWith(stopped()), 'run', 'node01', { customCommand: REBOOT }).hazards).toEqual([
      HAZARD,
    ]);
  });

  it.each<[string, Partial<UnitFacts>]>([
    ['has crashed', crashed()],
    ['has failed to start since', { ...crashed(), inactiveExitMs: 595_000 }],
    ['has been skipped by a condition since', { ...stopped(), condition: false, conditionMs: 590_200 }],
    ['has not run since the boot', STOPPED],
    ['exits as soon as it starts', { ...stopped(2100), type: 'simple', execMainCode: 1, exitCode: 0 }],
  ])('is not assumed for a unit that %s', (_, unit) => {
    expect(hazardsOfStart(unit)).toEqual([]);
  });
});

describe("a stop in sudo's log", () => {
  it.each(['systemctl stop app', 'systemctl stop -- app.service', 'service app stop'])(
    'counts after "%s", even if the program failed while it stopped',
    (command) => {
      expect(planOn(clusterWith(crashed(), { observations: [sudoLog(command)] }), 'start')).toMatchObject({
        hazards: [HAZARD],
        effects: ['mara stopped app on node01 with sudo'],
      });
    },
  );

  it.each([
    ['another unit', sudoLog('systemctl stop apparmor')],
    ['an earlier run', sudoLog('systemctl stop app', 1)],
  ])('does not count if it was that of %s', (_, log) => {
    expect(hazardsOfStart(crashed(), { observations: [log] })).toEqual([]);
  });
});

describe("a stop in the operator's own audit log", () => {
  const observations = [ownStopOf('node01')];

  it('is undone on a plain yes, but not by the fix', () => {
    const cluster = clusterWith(stopped(), { observations });
    expect(planOn(cluster, 'start').confirmationText).toBeUndefined();
    expect(hasProvedStep(cluster)).toContain(HAZARD);
  });

  it('does not cover the stop of a later run', () => {
    expect(hazardsOfStart({ ...stopped(), invocation: 'second' }, { observations })).toEqual([HAZARD]);
  });

  it('still needs the name for a primary whose peer has taken over', () => {
    const hazards = hazardsOfStart(stopped(), {
      observations,
      nodes: 2,
      services: { app: { ...WITH_ROLES, replication: 'async' } },
      responses: reportingRoles('down', 'leader'),
    });
    expect(hazards).toEqual([expect.stringContaining('may start as a second primary beside node02')]);
  });
});

describe('a unit that requires another one', () => {
  const requires = { requires: ['db.service'], after: ['db.service'] };
  const services = { db: {}, app: requires, web: requires };
  const withDb = (db: Partial<UnitFacts>, web: Partial<UnitFacts> = {}): Setup => ({
    services,
    units: { 'db@node01': db, 'web@node01': web },
  });

  it.each<[string, Setup]>([
    ['has failed ten seconds before', withDb(crashed(490_000))],
    ['had failed, and is back', withDb(backSince(580_000, 490_000))],
    ['has failed again since, and another dependant stopped too', withDb(crashed(580_000), stopped(500_000))],
    ['stopped after it', withDb(backSince(580_000, 500_200))],
    ['stopped after a slower dependant', withDb(backSince(580_000, 560_100), stopped(500_000, 560_000))],
  ])('was not stopped on purpose if that one %s', (_, setup) => {
    expect(hazardsOfStart(stopped(500_000), setup)).toEqual([]);
  });

  it.each<[string, Setup]>([
    ['has failed only later', withDb(crashed(510_000))],
    ['was restarted later', withDb(backSince(580_000, 579_000))],
    ['was back before', withDb(backSince(480_000, 470_000))],
  ])('was stopped on purpose if that one %s', (_, setup) => {
    expect(hazardsOfStart(stopped(500_000), setup)).toEqual([HAZARD]);
  });

  it('is not started on a plain yes if that would start a stopped dependency behind its socket', () => {
    const db = { ...stopped(500_200), triggers: [{ unit: 'db.socket', active: 'active' }] };
    const settings = [settingsOf('app.service', { Requires: ['db.service'] })];
    expect(hazardsOfStart(stopped(500_000), { ...withDb(db), settings })).toEqual([
      HAZARD.replace('app', 'db'),
    ]);
    expect(hazardsOfStart(crashed(), { ...withDb(db), settings })).toEqual([]);
  });

  it('is started by the fix if it went down with its dependency, while one that was stopped before stays down', () => {
    const cluster = clusterWith(stopped(400_000), withDb(backSince(580_000, 490_000), stopped(500_000)));
    const { steps } = planRequest({ verb: 'fix', cluster, sudo: false });
    expect(steps.flatMap(({ plan }) => startedUnits(plan.changes))).toEqual(['web.service']);
  });
});
