/** Tests the starts that need the name, because they do more than restore the state before a failure. */

import { describe, expect, it } from 'vitest';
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

describe('the start of a local program without Restart=', () => {
  const settings = [settingsOf('app.service', {}, { isLocalWithoutRestart: true })];

  it.each([
    ['exited with an error', { ...FAILED, ...HAS_RUN }],
    ['failed at once', START_FAILED],
    ['was killed', { ...FAILED, ...HAS_RUN, result: 'signal' }],
    ['finished', { ...STOPPED, ...HAS_RUN }],
  ])('needs the name if it %s', (_, unit) => {
    expect(hazardsOfStart({ settings, units: { 'app@node01': unit } })).toContainEqual(
      expect.stringContaining('may be a job'),
    );
  });

  it('has no hazard if it keeps running on another node', () => {
    expect(hazardsOfStart({ settings, nodes: 2 })).toEqual([]);
  });

  it('has no hazard if it is a server', () => {
    const services = { app: { checks: [{ id: 'port', kind: 'tcp', port: 8080 }] } };
    expect(hazardsOfStart({ settings, services })).toEqual([]);
  });
});
