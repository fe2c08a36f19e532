/**
 * Tests the hazards that come from the processes and sockets inside a unit. An instance that runs or offers
 * something that its peers do not is not redundant. Plans target app on node01.
 */

import { describe, expect, it } from 'vitest';
import { nodesToCompare } from '../../../../src/act/plan/unit-contents.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { UnitContents } from '../../../../src/model/unit-contents.ts';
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

  it('makes the restart of its unit require a typed name, unless the same program also runs in that unit on another node', () => {
    expect(planOn(smallCluster(setupWithContents(WORKER, {})), 'restart')).toMatchObject({
      confirmationText: 'app',
      hazards: [HAZARD],
    });
    expect(
      planOn(smallCluster(setupWithContents(WORKER, {}, WORKER)), 'restart').confirmationText,
    ).toBeUndefined();
  });

  it('survives a reload, but not a stop', () => {
    expect(hazardsOf(setupWithContents(WORKER, {}), 'reload')).toEqual([]);
    expect(hazardsOf(setupWithContents(WORKER, {}), 'stop')).toEqual([HAZARD]);
  });

  it('survives a restart with KillMode=process, but not a kill or a reboot', () => {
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

  it('is ignored if it was observed in an earlier invocation of the unit', () => {
    expect(hazardsOf(setupWithContents({ ...WORKER, invocation: 'old' }, {}))).toEqual([]);
    expect(hazardsOf(setupWithContents(WORKER, {}, { ...WORKER, invocation: 'old' }))).toEqual([HAZARD]);
  });

  it('of db.service neither adds a hazard to a restart of app.service nor removes one', () => {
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

  it('is a hazard if no peer listens on the network', () => {
    expect(hazardsOf(setupWithContents(LISTENING, {}))).toEqual([
      'app on node01 accepts connections from other hosts, and its peers do not',
    ]);
  });

  it('is no hazard if a peer also listens, or if there is no peer', () => {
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

  it('is a hazard only if it is inside that directory and belongs to another unit that keeps running', () => {
    expect(hazardsOf(withSocketAt('/run/db/a.sock'))).toEqual([HAZARD]);
    expect(hazardsOf(withSocketAt('/run/db2/a.sock'))).toEqual([]);
    expect(hazardsOf(withSocketAt('/run/db/a.sock', 'app.service'))).toEqual([]);
    expect(hazardsOf({ ...withSocketAt('/run/db/a.sock'), units: { 'db@node01': STOPPED } })).toEqual([]);
    expect(
      rebootHazards({ ...withSocketAt('/run/db/a.sock'), services: { app: {}, db: { system: true } } }),
    ).toEqual([]);
  });

  it('is kept by RuntimeDirectoryPreserve=restart, except at a stop', () => {
    const setup = withSocketAt('/run/db/a.sock', 'db.service', { RuntimeDirectoryPreserve: ['restart'] });
    expect([hazardsOf(setup), hazardsOf(setup, 'stop')]).toEqual([[], [HAZARD]]);
  });
});

describe('a failure to read processes and sockets', () => {
  it('on the target node is a hazard only if the unit is running', () => {
    const observations = [failedReadOn('node01')];
    expect(hazardsOf({ observations })).toEqual(['the processes and sockets of node01 could not be read']);
    expect(hazardsOf({ observations, units: { 'app@node01': FAILED } })).toEqual([]);
  });

  it('on node02 is a hazard for a restart on node01, unless those of node03 are available for comparison', () => {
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
