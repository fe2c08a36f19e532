/** Tests the starts that need the name, because they do more than restore the state before a failure. */

import { describe, expect, it } from 'vitest';
import { hasProvedStep, hasUnsafeStart } from '../../../../src/act/plan/fix-steps.ts';
import { reportingRoles, WITH_ROLES } from './situations.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const HAS_RUN = { inactiveExitMs: 1000, activeEnterMs: 2000, activeExitMs: 590_000 };
const START_FAILED = { ...FAILED, ...HAS_RUN, inactiveExitMs: 595_000 };

/** `app` runs only on node01, and has crashed ten seconds ago. */
const clusterWith = (setup: Setup) =>
  smallCluster({
    nodes: 1,
    snapshot: { monotonicMs: 600_000 },
    units: { 'app@node01': { ...FAILED, ...HAS_RUN } },
    ...setup,
  });

const hazardsOfStart = (setup: Setup) => planOn(clusterWith(setup), 'start').hazards ?? [];

describe('the start of a service that a person has stopped', () => {
  const ran = (command: string, atMs = clusterWith({}).atMs - 10_000, account = 'ops'): Setup => ({
    observations: [
      {
        kind: 'changes',
        node: 'node01',
        response: {
          atMs,
          hasJournal: true,
          account,
          changes: [{ kind: 'sudo', atMs, who: 'mara', command }],
        },
      },
    ],
  });

  it.each(['systemctl stop app', 'systemctl stop -- app.service', 'service app stop'])(
    'is left out of the fix after "%s"',
    (command) => {
      expect(hasProvedStep(clusterWith(ran(command)))).toMatch(/mara stopped app on node01 with sudo/u);
    },
  );

  it("takes a plain yes after a stop of the operator's own account, but not after a colleague's", () => {
    const nameFor = (account: string) =>
      planOn(clusterWith(ran('systemctl stop app', undefined, account)), 'start').confirmationText;
    expect([nameFor('mara'), nameFor('ops')]).toEqual([undefined, 'app']);
  });

  it("needs the name after the operator's own stop of a primary if a peer has taken over", () => {
    const hazards = hazardsOfStart({
      ...ran('systemctl stop app', undefined, 'mara'),
      nodes: 2,
      services: { app: { ...WITH_ROLES, replication: 'async' } },
      units: { 'app@node01': { ...STOPPED, ...HAS_RUN } },
      responses: reportingRoles('down', 'leader'),
    });
    expect(hazards).toEqual([expect.stringContaining('may start as a second primary beside node02')]);
  });

  it('is marked as unsafe among the next steps, unlike the start after a crash', () => {
    const start = { verb: 'start', target: { kind: 'instance', service: 'app', node: 'node01' } } as const;
    expect([ran('systemctl stop app'), {}].map((setup) => hasUnsafeStart(clusterWith(setup), start))).toEqual(
      [true, false],
    );
  });

  it.each<[string, Setup]>([
    ['another unit was stopped', ran('systemctl stop apparmor')],
    ['the stop was that of an earlier run', ran('systemctl stop app', 1)],
    ['another instance serves anyway', { ...ran('systemctl stop app'), nodes: 2 }],
    [
      'somebody has tried to start it since',
      { ...ran('systemctl stop app'), units: { 'app@node01': START_FAILED } },
    ],
  ])('has no hazard if %s', (_, setup) => {
    expect(hazardsOfStart(setup)).toEqual([]);
  });
});

describe('a start with a configuration that has never been used', () => {
  const parts = [{ path: '/etc/app.conf', role: 'configuration', isUntried: true }] as const;
  const edited: Setup = {
    observations: [
      { kind: 'manifest', node: 'node01', response: { atMs: 0, units: [{ unit: 'app.service', parts }] } },
    ],
  };
  const database = { ...edited, services: { app: { replication: 'async' } } };
  const HAZARD =
    '/etc/app.conf has changed since app last started on node01, so it may not load the same data';

  it('is a hazard for a database, but not for another service', () => {
    expect(hazardsOfStart(database)).toContain(HAZARD);
    expect(hazardsOfStart(edited)).toEqual([]);
  });

  it('is no hazard if the file is one that a start writes to /run', () => {
    const units = [
      { unit: 'app.service', parts: [{ ...parts[0], path: '/run/mysqld/wsrep-start-position' }] },
    ];
    const observations = [{ kind: 'manifest', node: 'node01', response: { atMs: 0, units } }] as const;
    expect(hazardsOfStart({ ...database, observations })).toEqual([]);
  });

  it('remains a hazard if the file was corrected after a failed start', () => {
    expect(hazardsOfStart({ ...database, units: { 'app@node01': START_FAILED } })).toContain(HAZARD);
  });
});

describe('the start of a service with its own set-up commands', () => {
  const settings = [settingsOf('app.service', {}, { hasSetupCommands: true, commands: ['docker rm app'] })];

  it('needs the name', () => {
    expect(hazardsOfStart({ settings })).toEqual([expect.stringContaining('starts with set-up commands')]);
  });

  it.each<[string, Setup]>([
    ['they are declared safe', { services: { app: { safeToRepeat: true } } }],
    ['it has not run since the boot', { units: { 'app@node01': FAILED } }],
  ])('has no hazard if %s', (_, setup) => {
    expect(hazardsOfStart({ settings, ...setup })).toEqual([]);
  });
});

it('a database that was shut down cleanly needs the name while the log of sudo is unread, unlike a crashed one', () => {
  const services = { app: { replication: 'async' } };
  const units = { 'app@node01': { ...STOPPED, ...HAS_RUN } };
  expect(hazardsOfStart({ services, units }).join()).toContain('was shut down cleanly');
  expect([...hazardsOfStart({ services }), ...hazardsOfStart({ units })]).toEqual([]);
});

it.each([
  [true, undefined],
  [false, 'app'],
])(
  "the fix never starts a database that an unknown person has shut down (sudo's log readable: %s, name for a start: %s)",
  (hasJournal, name) => {
    const response = { atMs: clusterWith({}).atMs, hasJournal, changes: [] };
    const cluster = clusterWith({
      services: { app: { replication: 'async' } },
      units: { 'app@node01': { ...STOPPED, ...HAS_RUN } },
      observations: [{ kind: 'changes', node: 'node01', response }],
    });
    const { confirmationText, hazards = [], effects = [] } = planOn(cluster, 'start');
    expect(confirmationText).toBe(name);
    expect([...hazards, ...effects]).toEqual([expect.stringContaining('was shut down cleanly')]);
    expect(hasProvedStep(cluster)).toMatch(/was shut down cleanly/u);
  },
);

describe('the start of a local program without Restart=', () => {
  const settings = [settingsOf('app.service', {}, { isLocalWithoutRestart: true })];

  it.each([
    ['exited with an error', { ...FAILED, ...HAS_RUN }],
    ['failed at once', START_FAILED],
    ['was killed', { ...FAILED, ...HAS_RUN, result: 'signal' }],
    ['finished', { ...STOPPED, ...HAS_RUN }],
  ])('needs the name if it %s', (_, unit) => {
    expect(hazardsOfStart({ settings, units: { 'app@node01': unit } })).toEqual([
      expect.stringContaining('may be a job'),
    ]);
  });

  it('has no hazard if it keeps running on another node', () => {
    expect(hazardsOfStart({ settings, nodes: 2 })).toEqual([]);
  });

  it('has no hazard if it is a server', () => {
    const services = { app: { checks: [{ id: 'port', kind: 'tcp', port: 8080 }] } };
    expect(hazardsOfStart({ settings, services })).toEqual([]);
  });
});
