/**
 * Tests the incident summary that is derived from a recording: its period, faults, user impact, changes and actions. A
 * recording is built from phases with a length in seconds. The healthy phase lasts 20 s, polls are 2 s apart, and a
 * fault is detected at its second failed poll.
 */

import { describe, expect, it } from 'vitest';
import { cluesOf } from '../../../src/diagnose/clues/clues.ts';
import { withOperatorActions } from '../../../src/history/incident/incident.ts';
import { splitIntoIncidents } from '../../../src/history/incident/incident-times.ts';
import { totalMs } from '../../../src/history/incident/tracker.ts';
import type { Change } from '../../../src/model/node-changes.ts';
import { shopWithoutCapabilities } from '../../unit/diagnose/shop.ts';
import { type Answers, fail, pass, worldOf } from '../../unit/diagnose/world.ts';
import {
  at,
  HEALTHY,
  incidentOf,
  onNodeAt,
  type Phase,
  POLL_MS,
  play,
  QUORUM,
  refusing,
  restart,
  running,
  STOPPED,
} from '../../unit/history/incident/story.ts';

const IAM = 'iam@node02';
const onNode02And03 = (...services: readonly string[]) =>
  services.flatMap((name) => [`${name}@node02`, `${name}@node03`]);
const faultSubjectsOf = (...phases: readonly Phase[]) =>
  incidentOf(...phases).faults.map(({ subjects }) => subjects);
/** A phase in which the checks of the matching instances time out. */
const timingOut = (seconds: number, matches: (instance: string) => boolean): Phase => ({
  seconds,
  answers: ({ instance }, atMs) => (matches(instance) ? fail(atMs, 'timeout') : undefined),
});

describe('the period of an incident', () => {
  it('matches the period that is derived from the recorded events', () => {
    const { incident, events } = play([HEALTHY, refusing(60, ...QUORUM), HEALTHY]);
    expect(incident).toMatchObject({ fromMs: at(24), toMs: at(82), healthyMs: at(82), isOpen: false });
    expect(splitIntoIncidents(events)).toEqual([{ fromMs: at(24), toMs: at(82) }]);
  });

  const minorInstance = 'novanet@node01';
  it.each([
    ['ended before it', [refusing(30, minorInstance), { seconds: 50 }, refusing(66, ...QUORUM)]],
    ['came after it', [refusing(66, ...QUORUM), { seconds: 50 }, refusing(30, minorInstance)]],
    [
      'outlasted it',
      [refusing(40, minorInstance), refusing(66, minorInstance, ...QUORUM), refusing(40, minorInstance)],
    ],
    ['had already removed one quorum member', [refusing(80, 'chainfire@node02'), refusing(66, ...QUORUM)]],
  ])('covers only the outage, and not a minor fault that %s', (_, phases) => {
    const incident = incidentOf(HEALTHY, ...phases, HEALTHY);
    expect(totalMs([incident])).toBe(64_000);
    expect(incident.faults[0]?.subjects).toEqual(QUORUM);
  });

  it('stays open if the recording ends before the recovery', () => {
    const incident = incidentOf(HEALTHY, refusing(20, ...QUORUM));
    expect(incident).toMatchObject({ toMs: at(40), isOpen: true, healthyMs: undefined });
    expect(incident.faults).toMatchObject([{ isOpen: true, recovery: undefined }]);
  });

  it('does not include a time without a recording', () => {
    const incident = incidentOf(
      HEALTHY,
      refusing(20, ...QUORUM),
      { seconds: 86_400, isUnrecorded: true },
      HEALTHY,
    );
    expect(incident.losses.length).toBeGreaterThan(0);
    for (const period of [incident, ...incident.losses])
      expect(period).toMatchObject({ toMs: at(40), isOpen: true });
  });

  it('ends between two outages, although a minor fault lasts', () => {
    const withoutOutage = refusing(240, minorInstance);
    const outage = refusing(60, minorInstance, ...QUORUM);
    const { events } = play([
      refusing(20, minorInstance),
      outage,
      withoutOutage,
      outage,
      refusing(10, minorInstance),
    ]);
    expect(splitIntoIncidents(events)).toMatchObject([{ toMs: at(82) }, { fromMs: at(324) }]);
  });
});

describe('the main fault', () => {
  const novanet = ['novanet@node01', ...onNode02And03('novanet')];

  it('is the most severe fault, even if a milder fault lasted longer', () => {
    expect(faultSubjectsOf(HEALTHY, refusing(10, ...QUORUM), refusing(200, ...novanet), HEALTHY)).toEqual([
      QUORUM,
      novanet,
    ]);
  });

  const stopped = (seconds: number, ...services: readonly string[]): Phase => ({
    ...refusing(seconds, ...onNode02And03(...services)),
    units: running(Object.fromEntries(services.map((name) => [name, 'stopped']))),
  });
  it.each([
    ['is detected first', [stopped(8, 'flaredb'), stopped(6, 'chainfire', 'flaredb')]],
    ['lasts longer', [stopped(10, 'chainfire', 'flaredb'), stopped(80, 'flaredb')]],
  ])('is the cause, although its symptom %s', (_, phases) => {
    expect(faultSubjectsOf(HEALTHY, ...phases)[0]).toEqual(QUORUM);
  });

  it('comes before the units that stayed stopped after its repair', () => {
    const dependants = onNode02And03('flaredb', 'iam');
    const repaired = STOPPED.map((unit, index) =>
      unit.unit === 'chainfire.service' ? (running()[index] ?? unit) : unit,
    );
    const outage = { ...refusing(10, ...QUORUM, ...dependants), units: STOPPED };
    expect(faultSubjectsOf(HEALTHY, outage, { ...refusing(60, ...dependants), units: repaired })).toEqual([
      QUORUM,
      expect.arrayContaining(dependants),
    ]);
  });

  it('is a short failure, although a harmless step is left undone for longer', () => {
    const units = running({ 'iam-initial-setup': 'stopped', 'cluster-health-check': 'stopped' });
    const withoutOutage = { seconds: 60, units };
    const incident = incidentOf(withoutOutage, { ...refusing(8, 'novanet@node01'), units }, withoutOutage);
    expect(incident).toMatchObject({ toMs: at(70), isOpen: false, healthyMs: undefined });
    expect(incident.faults).toMatchObject([
      { subjects: ['novanet@node01'] },
      { subjects: onNode02And03('iam-initial-setup'), isOpen: true },
    ]);
  });

  it('is an unreachable node, from the time when all of its checks failed', () => {
    const { faults } = incidentOf(
      HEALTHY,
      timingOut(20, (id) => id === 'novanet@node02'),
      timingOut(30, (id) => id.endsWith('@node02')),
      HEALTHY,
    );
    expect(faults).toMatchObject([
      { subjects: ['node02'], hidesInstances: true, onset: { fromMs: at(40) } },
      { subjects: ['novanet@node02'], hidesInstances: false },
    ]);
  });
});

describe('a fault', () => {
  it('began between the last good poll and the first bad one', () => {
    const [{ onset } = {}] = incidentOf(HEALTHY, refusing(20, IAM), HEALTHY).faults;
    expect(onset?.fromMs).toBe(at(20));
    expect(onset?.toMs).toBeGreaterThanOrEqual(at(22));
    expect(onset?.toMs).toBeLessThanOrEqual(at(22) + POLL_MS);
  });

  it('never has an onset later than its detection', () => {
    const ended = {
      active: 'inactive',
      sub: 'dead',
      activeExitMs: onNodeAt(21),
      inactiveEnterMs: onNodeAt(21),
    };
    const [stopped] = incidentOf(
      { ...HEALTHY, units: running() },
      { ...refusing(20, ...QUORUM), units: running({ chainfire: ended }) },
    ).faults;
    expect(stopped?.onset?.toMs).toBeLessThanOrEqual(stopped?.fromMs ?? 0);
  });

  it('has its onset at the first slow response, or at the election of a second leader', () => {
    const slow: Answers = (target, atMs) =>
      target.instance === IAM ? pass(target, atMs, {}, 1400) : undefined;
    const secondLeader: Answers = (target, atMs) =>
      target.instance === 'chainfire@node02' ? pass(target, atMs, { raft: 'leader' }) : undefined;
    for (const answers of [slow, secondLeader]) {
      expect(incidentOf(HEALTHY, { seconds: 20, answers }).faults).toMatchObject([
        { onset: { fromMs: at(20) } },
      ]);
    }
  });

  it('has no onset if it is older than the recording', () => {
    expect(incidentOf(refusing(20, IAM)).faults).toMatchObject([{ onset: undefined, isOlder: true }]);
    expect(incidentOf({ seconds: 2 }, refusing(20, IAM)).faults).toMatchObject([
      { onset: { fromMs: at(2) } },
    ]);
  });

  it('is listed once if it spreads, is repaired in parts, or returns', () => {
    const first = refusing(10, 'chainfire@node03');
    const both = refusing(10, ...QUORUM);
    const { faults } = incidentOf(HEALTHY, first, both, first, { seconds: 16 }, both, HEALTHY);
    expect(faults).toMatchObject([{ subjects: QUORUM, fromMs: at(24), toMs: at(78) }]);
  });

  it('is not listed if another fault explains it, or if it lasted for one poll', () => {
    const symptom = refusing(6, ...onNode02And03('flaredb'));
    const outage = refusing(20, ...onNode02And03('chainfire', 'flaredb'));
    expect(faultSubjectsOf(HEALTHY, symptom, outage, HEALTHY, refusing(4, IAM), HEALTHY)).toEqual([QUORUM]);
  });

  it('is separate from a different fault of the same instance that ended before', () => {
    const earlier = { ...refusing(40, IAM), log: 'bad magic' };
    const later = timingOut(20, (id) => id === IAM);
    const { faults } = incidentOf(HEALTHY, earlier, { seconds: 16 }, later, HEALTHY);
    expect(faults).toMatchObject([{ log: 'bad magic' }, { log: undefined }]);
  });

  it('uses its longest-lasting summary, while shorter-lived summaries remain in the headlines', () => {
    const exits = (seconds: number, exitCode: number): Phase => ({
      ...refusing(seconds, ...onNode02And03('novanet')),
      units: running({
        novanet: { active: 'failed', sub: 'failed', result: 'exit-code', execMainCode: 1, exitCode },
      }),
    });
    const { faults, headlines } = incidentOf(HEALTHY, exits(4, 2), exits(20, 3), exits(4, 4));
    expect(faults).toMatchObject([{ summary: expect.stringContaining('exit 3') }]);
    expect(headlines.map(({ sentence }) => sentence)).toContainEqual(expect.stringContaining('exit 2'));
  });

  it.each([
    [
      'came after a partial repair',
      [refusing(10, ...QUORUM), { ...refusing(10, 'chainfire@node02'), log: 'bad magic' }],
    ],
    ['disappeared again', [{ ...refusing(10, ...QUORUM), log: 'bad magic' }, refusing(20, ...QUORUM)]],
  ])('keeps a log line that %s', (_, phases) => {
    expect(incidentOf(HEALTHY, ...phases, HEALTHY).faults).toMatchObject([{ log: 'bad magic' }]);
  });

  it.each([
    ['start', { inactiveExitMs: onNodeAt(38) }],
    ['automatic-restart', { inactiveExitMs: onNodeAt(38), restarts: 1 }],
    ['no-restart', {}],
    [undefined, { inactiveExitMs: onNodeAt(55) }],
  ])('has the recovery kind %s when its unit afterwards reports %j', (recovery, novanet) => {
    const units = running();
    const { faults } = incidentOf(
      { ...HEALTHY, units },
      { ...refusing(20, 'novanet@node02'), units },
      { ...HEALTHY, units: running({ novanet }) },
    );
    expect(faults).toMatchObject([{ recovery }]);
  });

  it.each([
    ['second', 'reboot'],
    ['first', undefined],
  ])('of a node that returns with the boot id %s has the recovery %s', (bootId, recovery) => {
    const before = { ...HEALTHY, units: running() };
    const { faults } = incidentOf(
      before,
      timingOut(60, (id) => id.endsWith('@node02')),
      { ...before, bootId },
    );
    expect(faults[0]).toMatchObject({ subjects: ['node02'], recovery });
  });
});

describe('the impact on users', () => {
  it('has one period for each time that a capability was lost', () => {
    const outage = refusing(20, 'iam@node01', ...onNode02And03('iam'));
    const { losses } = incidentOf(HEALTHY, outage, HEALTHY, outage, HEALTHY);
    expect(losses.filter(({ title }) => title === 'API logins')).toMatchObject([
      { state: 'lost', fromMs: at(24), toMs: at(42) },
      { state: 'lost', fromMs: at(64), toMs: at(82) },
    ]);
  });

  it.each([
    [IAM, undefined, true],
    ['nginx@node02', shopWithoutCapabilities, false],
  ])(
    'is rated harmless only if the topology describes capabilities: failure of %s',
    (instance, topology, isHarmless) => {
      const { incident } = play([HEALTHY, refusing(20, instance)], worldOf(3, undefined, topology));
      expect(incident).toMatchObject({ losses: [], isHarmless });
    },
  );
});

describe('the changes and actions of an incident', () => {
  const path = '/etc/systemd/system/chainfire.service.d/hardening.conf';
  const edit: Change = { kind: 'file', path, atMs: at(19) };
  const sudo = (seconds: number, command: string): Change => ({
    kind: 'sudo',
    atMs: at(seconds),
    who: 'ops',
    command,
  });
  const outageWith = (...changes: readonly Change[]) =>
    play([HEALTHY, refusing(6, ...QUORUM), { ...refusing(40, ...QUORUM), changes }]);

  it('include the changes of the hour before, although the node reported them later', () => {
    const { incident, cluster } = outageWith({ kind: 'boot', atMs: at(-86_400) }, edit);
    expect(incident.changes).toEqual([{ ...edit, node: 'node02' }]);
    expect(incident.changeSources).toEqual([{ node: 'node02', hasJournal: false }]);
    expect(incident.faults.map(({ clues }) => clues)).toEqual(
      cluster.causes.map((one) => cluesOf(one, cluster)),
    );
  });

  it('do not list a node as a source of changes if it was last read before the fault', () => {
    expect(incidentOf({ ...HEALTHY, changes: [edit] }, refusing(10, ...QUORUM)).changeSources).toEqual([]);
  });

  it('do not list the commands of an action as changes', () => {
    const others = [sudo(5, 'systemctl restart iam'), sudo(42, 'vi /etc/chainfire.toml')];
    const { incident } = outageWith(...others, sudo(41, 'systemctl restart -- chainfire.service'));
    expect(withOperatorActions(incident, [restart('chainfire@node02', 40)]).changes).toMatchObject(others);
    expect(withOperatorActions(incident, [restart('chainfire@node03', 40)]).changes).toHaveLength(3);
  });

  it('include the actions that ran from just before the fault until the recovery', () => {
    const incident = incidentOf(HEALTHY, refusing(20, IAM), HEALTHY);
    const actions = [
      restart('early', -10),
      restart('overlapping', 10),
      restart('during', 30),
      restart('late', 70),
    ];
    expect(withOperatorActions(incident, actions).actions.map(({ id }) => id)).toEqual([
      'overlapping',
      'during',
    ]);
  });
});
