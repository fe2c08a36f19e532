/**
 * Tests the hazards that come from the processes and sockets inside a unit. An instance that runs or offers
 * something that its peers do not is not redundant. Plans target app on node01.
 */

import { describe, expect, it } from 'vitest';
import { nodesToCompare } from '../../../../src/act/plan/unit-contents.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { UnitContents } from '../../../../src/model/unit-contents-schema.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const DEFAULT_CONTENTS: UnitContents = {
  unit: 'app.service',
  invocation: 'first',
  programs: ['app'],
  detached: [],
  listensOnNetwork: false,
  sockets: [],
};

const contentsOn = (node: string, ...units: readonly Partial<UnitContents>[]): Observation => ({
  kind: 'unitContents',
  node,
  response: { units: units.map((one) => ({ ...DEFAULT_CONTENTS, ...one })) },
});
const failedReadOn = (node: string): Observation => ({ kind: 'unitContents', node, response: {} });

/** Sets up one node for each of these contents of `app`. */
const setupWithContents = (...contents: readonly Partial<UnitContents>[]): Setup => ({
  nodes: contents.length,
  observations: contents.map((one, index) => contentsOn(`node0${index + 1}`, one)),
});

const hazardsOf = (setup: Setup, verb: Verb = 'restart') => planOn(smallCluster(setup), verb).hazards ?? [];
const rebootHazards = (setup: Setup) =>
  planOn(smallCluster(setup), 'run', 'node01', { customCommand: REBOOT }).hazards ?? [];

describe('a detached process', () => {
  const WORKER = { programs: ['app', 'worker'], detached: ['worker'] };
  const HAZARD = 'the detached process "worker" would end with app on node01, and its peers do not run it';

  it('restarting a unit with a detached process requires a typed name, unless a peer runs the same program', () => {
    expect(planOn(smallCluster(setupWithContents(WORKER, {})), 'restart')).toMatchObject({
      confirmationText: 'app',
      hazards: [HAZARD],
    });
    expect(
      planOn(smallCluster(setupWithContents(WORKER, {}, WORKER)), 'restart').confirmationText,
    ).toBeUndefined();
  });

  it('a detached process is a hazard for a stop of its unit, but not for a reload', () => {
    expect(hazardsOf(setupWithContents(WORKER, {}), 'reload')).toEqual([]);
    expect(hazardsOf(setupWithContents(WORKER, {}), 'stop')).toEqual([HAZARD]);
  });

  it('with KillMode=process, a detached process is a hazard for a kill or a reboot, but not for a restart', () => {
    const setup = {
      ...setupWithContents(WORKER, {}),
      settings: [settingsOf('app.service', { KillMode: ['process'] })],
    };
    expect([hazardsOf(setup), hazardsOf(setup, 'kill'), rebootHazards(setup)]).toEqual([
      [],
      [HAZARD],
      [HAZARD],
    ]);
  });

  it('a detached process that was seen in an earlier invocation of its unit is ignored', () => {
    expect(hazardsOf(setupWithContents({ ...WORKER, invocation: 'old' }, {}))).toEqual([]);
    expect(hazardsOf(setupWithContents(WORKER, {}, { ...WORKER, invocation: 'old' }))).toEqual([HAZARD]);
  });

  it('a detached process of db.service does not affect the hazards of restarting app.service', () => {
    const services = { app: {}, db: {} };
    const other = { ...WORKER, unit: 'db.service' };
    expect(
      hazardsOf({ services, observations: [contentsOn('node01', WORKER), contentsOn('node02', other, {})] }),
    ).toEqual([HAZARD]);
    expect(
      hazardsOf({ services, observations: [contentsOn('node01', other, {}), contentsOn('node02', {})] }),
    ).toEqual([]);
  });
});

describe('a listening network port of the restarted instance', () => {
  const LISTENING = { listensOnNetwork: true };

  it('restarting an instance that listens on the network is a hazard if none of its peers listens', () => {
    expect(hazardsOf(setupWithContents(LISTENING, {}))).toEqual([
      'app on node01 accepts connections from other hosts, and its peers do not',
    ]);
  });

  it('a listening network port is no hazard for a restart if a peer listens too, or if the instance has no peer', () => {
    expect(hazardsOf(setupWithContents(LISTENING, {}, LISTENING))).toEqual([]);
    expect(hazardsOf(setupWithContents({}, LISTENING))).toEqual([]);
    expect(hazardsOf(setupWithContents(LISTENING))).toEqual([]);
  });
});

describe('a socket in a RuntimeDirectory=', () => {
  /** Sets up app with `RuntimeDirectory=db`, and a socket of `unit` at this path. */
  const withSocketAt = (path: string, unit = 'db.service', values = {}): Setup => ({
    services: { app: {}, db: {} },
    settings: [settingsOf('app.service', { RuntimeDirectory: ['db'], ...values })],
    observations: [contentsOn('node01', { unit, sockets: ['/run/other.sock', path] })],
  });
  const HAZARD = 'db loses its socket in /run/db, the RuntimeDirectory= of app';

  it('restarting a unit is a hazard if its RuntimeDirectory= contains the socket of another running unit', () => {
    expect(hazardsOf(withSocketAt('/run/db/a.sock'))).toEqual([HAZARD]);
    expect(hazardsOf(withSocketAt('/run/db2/a.sock'))).toEqual([]);
    expect(hazardsOf(withSocketAt('/run/db/a.sock', 'app.service'))).toEqual([]);
    expect(hazardsOf({ ...withSocketAt('/run/db/a.sock'), units: { 'db@node01': STOPPED } })).toEqual([]);
    expect(
      rebootHazards({ ...withSocketAt('/run/db/a.sock'), services: { app: {}, db: { system: true } } }),
    ).toEqual([]);
  });

  it("with RuntimeDirectoryPreserve=restart, another unit's socket in the runtime directory is a hazard for a stop, but not for a restart", () => {
    const setup = withSocketAt('/run/db/a.sock', 'db.service', { RuntimeDirectoryPreserve: ['restart'] });
    expect([hazardsOf(setup), hazardsOf(setup, 'stop')]).toEqual([[], [HAZARD]]);
  });
});

describe('a failure to read processes and sockets', () => {
  it('when the processes of a node cannot be read, restarting a running unit there is a hazard, but restarting a failed unit is not', () => {
    const observations = [failedReadOn('node01')];
    expect(hazardsOf({ observations })).toEqual(['the processes and sockets of node01 could not be read']);
    expect(hazardsOf({ observations, units: { 'app@node01': FAILED } })).toEqual([]);
  });

  it('a restart is a hazard if the processes of a peer cannot be read, unless another peer is available for comparison', () => {
    const observations = [contentsOn('node01', {}), failedReadOn('node02')];
    expect(hazardsOf({ nodes: 3, observations })).toEqual([
      'the processes and sockets of node02 could not be read',
    ]);
    expect(hazardsOf({ nodes: 3, observations: [...observations, contentsOn('node03', {})] })).toEqual([]);
  });
});

it('a restart plan compares the processes and sockets of its unit with at most four healthy peers', () => {
  const cluster = smallCluster({ nodes: 7, units: { 'app@node02': FAILED } });
  const comparedNodes = (verb: Verb) => [...nodesToCompare(cluster, planOn(cluster, verb).changes)];
  expect(comparedNodes('restart')).toEqual(['node03', 'node04', 'node05', 'node06']);
  expect(comparedNodes('reload')).toEqual([]);
});
