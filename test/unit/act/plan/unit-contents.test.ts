import { describe, expect, it } from 'vitest';
import { nodesToCompare } from '../../../../src/act/plan/unit-contents.ts';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import type { UnitContents } from '../../../../src/model/unit-contents.ts';
import { FAILED, planOn, type Setup, STOPPED, settingsOf, smallCluster } from './small-cluster.ts';

const PLAIN: UnitContents = {
  unit: 'app.service',
  invocation: 'first',
  programs: ['app'],
  detached: [],
  listensOnNetwork: false,
  sockets: [],
};

const read = (node: string, ...units: readonly Partial<UnitContents>[]): Observation => ({
  kind: 'unitContents',
  node,
  response: { units: units.map((one) => ({ ...PLAIN, ...one })) },
});
const unread = (node: string): Observation => ({ kind: 'unitContents', node, response: {} });

/** Sets up one node for each of these contents of `app`. */
const instances = (...contents: readonly Partial<UnitContents>[]): Setup => ({
  nodes: contents.length,
  observations: contents.map((one, index) => read(`node0${index + 1}`, one)),
});

const hazards = (setup: Setup, verb: Verb = 'restart') => planOn(smallCluster(setup), verb).hazards ?? [];
const rebootHazards = (setup: Setup) =>
  planOn(smallCluster(setup), 'run', 'node01', { customCommand: REBOOT }).hazards ?? [];

describe('a detached process', () => {
  const WORKER = { programs: ['app', 'worker'], detached: ['worker'] };
  const LOST = 'the detached process "worker" would end with app on node01, and its peers do not run it';

  it('needs the name unless a peer runs the same program', () => {
    expect(planOn(smallCluster(instances(WORKER, {})), 'restart')).toMatchObject({
      confirmationText: 'app',
      hazards: [LOST],
    });
    expect(planOn(smallCluster(instances(WORKER, {}, WORKER)), 'restart').confirmationText).toBeUndefined();
  });

  it('survives a reload, but not a stop', () => {
    expect(hazards(instances(WORKER, {}), 'reload')).toEqual([]);
    expect(hazards(instances(WORKER, {}), 'stop')).toEqual([LOST]);
  });

  it('survives a restart with KillMode=process, but not a kill or a reboot', () => {
    const setup = {
      ...instances(WORKER, {}),
      settings: [settingsOf('app.service', { KillMode: ['process'] })],
    };
    expect([hazards(setup), hazards(setup, 'kill'), rebootHazards(setup)]).toEqual([[], [LOST], [LOST]]);
  });

  it('is not judged by the reading of an earlier run', () => {
    expect(hazards(instances({ ...WORKER, invocation: 'old' }, {}))).toEqual([]);
    expect(hazards(instances(WORKER, {}, { ...WORKER, invocation: 'old' }))).toEqual([LOST]);
  });

  it('is not confused with a process of another service', () => {
    const services = { app: {}, db: {} };
    const other = { ...WORKER, unit: 'db.service' };
    expect(hazards({ services, observations: [read('node01', WORKER), read('node02', other, {})] })).toEqual([
      LOST,
    ]);
    expect(hazards({ services, observations: [read('node01', other, {}), read('node02', {})] })).toEqual([]);
  });
});

describe('a port for other hosts', () => {
  const OPEN = { listensOnNetwork: true };

  it('is a hazard if no peer has one', () => {
    expect(hazards(instances(OPEN, {}))).toEqual([
      'app on node01 accepts connections from other hosts, and its peers do not',
    ]);
  });

  it('is no hazard if one peer has one, or there is no peer to compare', () => {
    expect(hazards(instances(OPEN, {}, OPEN))).toEqual([]);
    expect(hazards(instances({}, OPEN))).toEqual([]);
    expect(hazards(instances(OPEN))).toEqual([]);
  });
});

describe('a socket in a RuntimeDirectory=', () => {
  const shared = (path: string, unit = 'db.service', values = {}): Setup => ({
    services: { app: {}, db: {} },
    settings: [settingsOf('app.service', { RuntimeDirectory: ['db'], ...values })],
    observations: [read('node01', { unit, sockets: ['/run/other.sock', path] })],
  });
  const LOST = 'db loses its socket in /run/db, the RuntimeDirectory= of app';

  it('is a hazard only if it is inside, and belongs to another unit that keeps running', () => {
    expect(hazards(shared('/run/db/a.sock'))).toEqual([LOST]);
    expect(hazards(shared('/run/db2/a.sock'))).toEqual([]);
    expect(hazards(shared('/run/db/a.sock', 'app.service'))).toEqual([]);
    expect(hazards({ ...shared('/run/db/a.sock'), units: { 'db@node01': STOPPED } })).toEqual([]);
    expect(
      rebootHazards({ ...shared('/run/db/a.sock'), services: { app: {}, db: { system: true } } }),
    ).toEqual([]);
  });

  it('is kept by RuntimeDirectoryPreserve=restart, except at a stop', () => {
    const setup = shared('/run/db/a.sock', 'db.service', { RuntimeDirectoryPreserve: ['restart'] });
    expect([hazards(setup), hazards(setup, 'stop')]).toEqual([[], [LOST]]);
  });
});

describe('a failed reading', () => {
  it('of the node is a hazard only for a unit that runs', () => {
    const observations = [unread('node01')];
    expect(hazards({ observations })).toEqual(['the processes and sockets of node01 could not be read']);
    expect(hazards({ observations, units: { 'app@node01': FAILED } })).toEqual([]);
  });

  it('of a peer is a hazard unless another peer was read', () => {
    const observations = [read('node01', {}), unread('node02')];
    expect(hazards({ nodes: 3, observations })).toEqual([
      'the processes and sockets of node02 could not be read',
    ]);
    expect(hazards({ nodes: 3, observations: [...observations, read('node03', {})] })).toEqual([]);
  });
});

it('compares an interrupted unit with at most four healthy peers', () => {
  const cluster = smallCluster({ nodes: 7, units: { 'app@node02': FAILED } });
  const nodes = (verb: Verb) => [...nodesToCompare(cluster, planOn(cluster, verb).changes)];
  expect(nodes('restart')).toEqual(['node03', 'node04', 'node05', 'node06']);
  expect(nodes('reload')).toEqual([]);
});
